package io.argosy.cli.dlq;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.QueueReading;
import io.argosy.admin.format.Fields;
import io.argosy.admin.format.Look;
import io.argosy.admin.query.CountDeadLetters;
import io.argosy.admin.query.LetterReading;
import io.argosy.admin.query.ShownMessage;
import io.argosy.cli.basics.CommandGroup;
import io.argosy.cli.connection.OnCluster;
import io.argosy.cli.connection.OnEachGroup;
import io.argosy.client.ReceivedMessage;
import io.argosy.wire.name.LetterProperties;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code argosy dlq}: inspects and redrives dead-letter messages, which are messages that have used up their delivery
 * attempts.
 */
@Command(
        name = "dlq",
        description = {
            "Inspects and redrives dead-letter messages: messages that a consumer group failed to process in all delivery attempts.",
            "The dead-letter queue of a consumer group is the topic %%DLQ%%GROUP, which can be read like any other topic."
        },
        subcommands = {
            DlqCommand.ListAll.class,
            DlqCommand.Show.class,
            ReasonsCommand.class,
            RedriveCommand.class,
            BuryCommand.class
        },
        footer = {"argosy dlq list", "argosy dlq redrive billing --only-this-group"})
public final class DlqCommand extends CommandGroup {

    private static final int BODY_CHARS_MAX = 60;

    /** {@code argosy dlq list}: lists the consumer groups that have dead-letter messages. */
    @Command(
            name = "list",
            description = {
                "Lists the consumer groups that have dead-letter messages.",
                "The LETTERS column counts all stored dead-letter messages. WAITING counts the messages"
                        + " that have not been redriven. FAILED AGAIN counts the WAITING messages that were redriven"
                        + " earlier and then failed again."
            },
            footer = {"argosy dlq list", "argosy dlq list --waiting"})
    static final class ListAll extends OnEachGroup {
        @Parameters(arity = "0..1", paramLabel = "GROUP", description = "List only this consumer group")
        private String group = "";

        @Option(names = "--waiting", description = "Omit consumer groups whose messages have all been redriven")
        private boolean waiting;

        @Override
        protected void run(AdminClient admin, EachBrokerGroup each) {
            var rows = new CountDeadLetters(group).run(admin, each);
            rows.items().removeIf(row -> waiting && row.waiting().orElse(row.all()) == 0);
            common.output().list(rows);
        }
    }

    /** {@code argosy dlq show}: shows a consumer group's dead-letter messages and why each failed. */
    @Command(
            name = "show",
            description = {
                "Shows the dead-letter messages of a consumer group and why each one failed. No message is removed.",
                "With -o json, the output contains each complete message."
            },
            footer = {"argosy dlq show billing", "argosy dlq show billing --count 10 -o json"})
    static final class Show extends OnCluster implements Runnable {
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
        public void run() {
            List<ReceivedMessage> letters = read();
            CommandFailure.refusedIf(
                    id != null && letters.isEmpty(),
                    "consumer group " + group + " has no dead-letter message with the ID " + id);
            if (letters.isEmpty() && common.output().isTable()) {
                common.say("argosy: there are no dead-letter messages for consumer group " + group);
            }
            common.output()
                    .list("DeadLetter", letters.stream().map(ShownMessage::of).toList(), FIELDS);
        }

        private List<ReceivedMessage> read() {
            List<ReceivedMessage> letters = new ArrayList<>();
            LetterReading.read(common.access(), group, QueueReading.start("beginning"), letter -> {
                if (letters.size() < count && (id == null || id.equalsIgnoreCase(letter.messageId()))) {
                    letters.add(letter);
                }
                return letters.size() < count;
            });
            return letters;
        }

        private static final Fields<ShownMessage> FIELDS = new Fields<ShownMessage>()
                .column("ID", ShownMessage::id)
                .column("WHEN", ShownMessage::storedAt, Look.PLAIN.leftOut(2))
                .column("ATTEMPTS", letter -> letter.property(LetterProperties.ATTEMPTS), Look.PLAIN.leftOut(1))
                .column("REASON", letter -> letter.property(LetterProperties.REASON), Look.PLAIN.leftOut(4))
                .column(
                        "FROM",
                        letter -> letter.property(LetterProperties.ORIGIN_TOPIC) + " "
                                + letter.property(LetterProperties.ORIGIN_QUEUE) + "/"
                                + letter.property(LetterProperties.ORIGIN_OFFSET),
                        Look.PLAIN.leftOut(3))
                .column("BODY", Show::body, Look.PLAIN.broken())
                .column("FAILURE", ShownMessage::failure, Look.SPARSE.broken())
                .json(letter -> letter, ShownMessage.FIELDS);

        private static String body(ShownMessage letter) {
            String body = letter.body();
            return body.length() <= BODY_CHARS_MAX ? body : body.substring(0, BODY_CHARS_MAX) + "...";
        }
    }
}
