package io.argosy.cli.config;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.TextFormatting;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.regex.Pattern;

/** Collects validation errors, so that the user can fix several of them after one run. */
final class Problems {

    private static final int COUNT_MAX = 50;
    private static final int CHARS_MAX = 600;

    /** Characters that look like a space or like nothing, or that control a terminal. */
    private static final Pattern INVISIBLE_CHARS = Pattern.compile("[\\p{Z}\\p{Cc}\\p{Cf}&&[^ ]]");

    private final int exitCode;
    private final Set<String> lines = new LinkedHashSet<>();

    Problems(int exitCode) {
        this.exitCode = exitCode;
    }

    /** Records a validation error. When the maximum number of errors is reached, stops the validation by throwing. */
    void add(String problem) {
        String shortened = problem.length() > CHARS_MAX ? problem.substring(0, CHARS_MAX) + "..." : problem;
        lines.add(INVISIBLE_CHARS
                .matcher(shortened)
                .replaceAll(
                        found -> TextFormatting.format("<U+%04X>", found.group().codePointAt(0))));
        if (lines.size() == COUNT_MAX) {
            lines.add("validation stopped after " + COUNT_MAX + " errors");
            throwIfAny();
        }
    }

    void throwIfAny() {
        if (!lines.isEmpty()) {
            String separator = System.lineSeparator() + "  ";
            throw new CommandFailure(exitCode, "nothing was changed:" + separator + String.join(separator, lines));
        }
    }
}
