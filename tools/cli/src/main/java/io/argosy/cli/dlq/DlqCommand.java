package io.argosy.cli.dlq;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.TopicBrowser;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.query.CountDeadLetters;
import io.argosy.admin.query.DeadLetterQueueReader;
import io.argosy.admin.query.DisplayMessage;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.cli.connection.MultiBrokerGroupCommand;
import io.argosy.client.ReceivedMessage;
import io.argosy.wire.name.DeadLetterProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy dlq}: inspects and redrives dead-letter messages. */
@Command(
        name = "dlq",
        description = {
            "Inspects and redrives dead-letter messages: messages that a consumer group failed to process in all delivery attempts.",
            "The dead-letter queue of a consumer group is the topic %%DLQ%%GROUP, which can be read like any other topic."
        },
        subcommands = {
            DlqCommand.ListAll.class,
            DlqCommand.Show.class,
            DlqReasonsCommand.class,
            DlqRedriveCommand.class,
            MoveToDlqCommand.class
        },
        footer = {"argosy dlq list", "argosy dlq redrive billing --only-this-group"})
public final class DlqCommand extends ParentCommand {

    private static final int BODY_CHARS_MAX = 60;

    @Command(
            name = "list",
            description = {
                "Lists the consumer groups that have dead-letter messages.",
                "The MESSAGES column counts all stored dead-letter messages. WAITING counts the messages"
                        + " that have not been redriven. FAILED AGAIN counts the WAITING messages that were redriven"
                        + " earlier and then failed again."
            },
            footer = {"argosy dlq list", "argosy dlq list --waiting"})
    static final class ListAll extends MultiBrokerGroupCommand {
        @Parameters(arity = "0..1", paramLabel = "GROUP", description = "List only this consumer group")
        private String group = "";

        @Option(names = "--waiting", description = "Omit consumer groups whose messages have all been redriven")
        private boolean pendingOnly;

        @Override
        protected void run(AdminClient admin, BrokerGroupFanOut fanOut) {
            var rows = new CountDeadLetters(group).run(admin, fanOut);
            rows.items()
                    .removeIf(row -> pendingOnly && row.pendingRedriveCount().orElse(row.total()) == 0);
            connection.output().printList(rows);
        }
    }

    @Command(
            name = "show",
            description = {
                "Shows the dead-letter messages of a consumer group and why each one failed. No message is removed.",
                "With -o json, the output contains each complete message."
            },
            footer = {"argosy dlq show billing", "argosy dlq show billing --count 10 -o json"})
    static final class Show extends ClusterClientCommand implements Callable<Integer> {
        @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the consumer group")
        private String group = "";

        @Parameters(index = "1", arity = "0..1", paramLabel = "ID", description = "Show only the message with this ID")
        private @Nullable String id;

        @Option(
                names = {"-n", "--count"},
                paramLabel = "N",
                description = "Maximum number of messages, oldest first (default: 100)")
        private int count = 100;

        @Override
        public Integer call() {
            BrokerGroupFanOut fanOut = new BrokerGroupFanOut(connection::printNote);
            List<ReceivedMessage> deadLetters = readDeadLetters(fanOut);
            if (id != null && deadLetters.isEmpty()) {
                fanOut.requireAllAvailable("may have the message", "or check 'argosy cluster status'");
            }
            CommandFailure.rejectIfPresent(
                    id != null && deadLetters.isEmpty(),
                    "consumer group " + group + " has no dead-letter message with the ID " + id);
            if (deadLetters.isEmpty()
                    && fanOut.missingGroups().isEmpty()
                    && connection.output().isTable()) {
                connection.printNote("argosy: there are no dead-letter messages for consumer group " + group);
            }
            connection
                    .output()
                    .printList(
                            "DeadLetter",
                            deadLetters.stream().map(DisplayMessage::of).toList(),
                            FIELDS);
            connection.warnIfLimitReached(deadLetters.size(), "--count", count);
            return fanOut.exitCode();
        }

        private List<ReceivedMessage> readDeadLetters(BrokerGroupFanOut fanOut) {
            List<ReceivedMessage> deadLetters = new ArrayList<>();
            DeadLetterQueueReader.read(
                    connection.config(), fanOut, group, TopicBrowser.start("beginning"), deadLetter -> {
                        if (deadLetters.size() < count && (id == null || id.equalsIgnoreCase(deadLetter.messageId()))) {
                            deadLetters.add(deadLetter);
                        }
                        return deadLetters.size() < count;
                    });
            return deadLetters;
        }

        private static final OutputFields<DisplayMessage> FIELDS = new OutputFields<DisplayMessage>()
                .column("ID", DisplayMessage::id)
                .column("WHEN", DisplayMessage::storedAt, ColumnLayout.PLAIN.withHideOrder(2))
                .column(
                        "ATTEMPTS",
                        deadLetter -> deadLetter.property(DeadLetterProperties.ATTEMPTS),
                        ColumnLayout.PLAIN.withHideOrder(1))
                .column(
                        "REASON",
                        deadLetter -> deadLetter.property(DeadLetterProperties.REASON),
                        ColumnLayout.PLAIN.withHideOrder(4))
                .column("FROM", Show::formatOrigin, ColumnLayout.PLAIN.withHideOrder(3))
                .column("BODY", Show::formatBody, ColumnLayout.PLAIN.wrapped())
                .column("FAILURE", DisplayMessage::failureText, ColumnLayout.SPARSE.wrapped())
                .json(deadLetter -> deadLetter, DisplayMessage.FIELDS);

        /** A dead letter that was migrated from RocketMQ has only its topic. */
        private static String formatOrigin(DisplayMessage deadLetter) {
            String topic = deadLetter.property(DeadLetterProperties.ORIGIN_TOPIC);
            return deadLetter.content().properties().containsKey(DeadLetterProperties.ORIGIN_OFFSET)
                    ? topic + " " + deadLetter.property(DeadLetterProperties.ORIGIN_QUEUE) + "/"
                            + deadLetter.property(DeadLetterProperties.ORIGIN_OFFSET)
                    : topic;
        }

        private static String formatBody(DisplayMessage deadLetter) {
            String body = deadLetter.body();
            return body.length() <= BODY_CHARS_MAX ? body : body.substring(0, BODY_CHARS_MAX) + "...";
        }
    }
}
