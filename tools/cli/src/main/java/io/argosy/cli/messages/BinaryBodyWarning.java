package io.argosy.cli.messages;

import io.argosy.admin.query.DisplayMessage;
import io.argosy.cli.output.OutputOptions;

/** Warns once if text output to a file or pipe has a placeholder instead of a binary body. */
final class BinaryBodyWarning {

    private boolean printed;

    /** Checks a message whose body is printed as text. */
    void warnIfBinary(DisplayMessage message, OutputOptions options) {
        if (!printed && message.content().bodyText().isEmpty() && !options.isTerminal()) {
            printed = true;
            options.printNote("argosy: the output omits bodies that are not UTF-8 text. To export them, use -o jsonl");
        }
    }
}
