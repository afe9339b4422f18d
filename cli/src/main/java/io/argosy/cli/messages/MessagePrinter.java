package io.argosy.cli.messages;

import io.argosy.admin.query.ShownMessage;
import io.argosy.cli.output.Output;
import io.argosy.cli.output.OutputOptions;
import io.argosy.client.ReceivedMessage;

/** Prints messages one by one, and knows of each whether it was written. */
final class MessagePrinter {

    private final OutputOptions options;
    private final Output output;
    private final boolean oneLineEach;
    private boolean namesBrokerGroups;
    private String firstBrokerGroup = "";

    /**
     * @param raw whether control characters and line ends in a body reach a terminal, and are not shown as text
     * @param inSeveral the topic lies in several broker groups, each of which numbers its queues from 0
     */
    MessagePrinter(OutputOptions options, boolean raw, boolean inSeveral) {
        this.namesBrokerGroups = inSeveral;
        this.options = options;
        this.oneLineEach = !raw && options.isTerminal();
        this.output = oneLineEach ? options.output() : options.rawOutput();
    }

    /** @return false if the output does not take it; nothing more can be printed then */
    boolean print(ReceivedMessage message) {
        ShownMessage shown = ShownMessage.of(message);
        output.item("Message", shown, ShownMessage.FIELDS, () -> line(shown));
        return !options.isOutputBroken();
    }

    private String line(ShownMessage message) {
        String body = oneLineEach ? message.bodyInLine() : message.body();
        if (firstBrokerGroup.isEmpty()) {
            firstBrokerGroup = message.brokerGroup();
        }
        // The topic may be spread while it is read.
        namesBrokerGroups |= !firstBrokerGroup.equals(message.brokerGroup());
        return (namesBrokerGroups ? message.brokerGroup() + ":" : "") + message.queueId() + "/"
                + message.offset().orElse(-1L) + "  " + body + System.lineSeparator();
    }
}
