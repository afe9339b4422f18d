package io.argosy.cli.dlq;

import io.argosy.admin.change.ClusterChange;
import io.argosy.admin.change.RedriveDeadLetters;
import io.argosy.cli.connection.ClusterChangeCommand;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy dlq redrive}: sends a consumer group's dead-letter messages back to their original topics. */
@Command(
        name = "redrive",
        description = {
            "Redrives the dead-letter messages of a consumer group to their original topics.",
            "With --only-this-group, only that consumer group receives the messages. Without the"
                    + " option, every consumer group of the original topics receives the messages again. The"
                    + " command then lists the other consumer groups that are affected.",
            "If a remoting consumer has retried a message, the redrive sends the message to the topic"
                    + " %%RETRY%%GROUP. Only the remoting consumers of GROUP read that topic.",
            "Each message is redriven only once, so you can safely run the command again after an"
                    + " interruption. Messages from one queue return in their original order. If a redriven message"
                    + " fails again, it returns to the dead-letter queue until the next redrive.",
            "A copy of each redriven message stays in the dead-letter queue until the queue's"
                    + " retention period ends."
        },
        footer = {
            "argosy dlq redrive billing --only-this-group",
            "argosy dlq redrive billing --only-this-group --tag refund --rate 100",
            "argosy dlq redrive billing --dry-run"
        })
final class DlqRedriveCommand extends ClusterChangeCommand {

    @Parameters(paramLabel = "GROUP", description = "Consumer group that failed to process the messages")
    private String group = "";

    @Option(
            names = "--only-this-group",
            description = "Deliver the messages only to GROUP. All other consumer groups skip the messages")
    private boolean onlyThisGroup;

    @Option(
            names = {"-t", "--tag"},
            paramLabel = "TAGS",
            description = "Redrive only messages with this tag. To match any of several tags, write 'a || b'")
    private String tags = "";

    @Option(
            names = "--where",
            paramLabel = "CONDITION",
            description =
                    "Redrive only messages whose properties match this SQL92 condition, such as \"DLQ_ORIGIN_TOPIC = 'orders'\"")
    private String filter = "";

    @Option(names = "--rate", paramLabel = "N", description = "Maximum messages per second (default: no limit)")
    private @Nullable Integer rate;

    @Option(
            names = "--dry-run",
            description = "Show the number of messages and the affected consumer groups, and change nothing")
    private boolean dryRun;

    @Override
    protected ClusterChange change() {
        return new RedriveDeadLetters(group, onlyThisGroup, tags, filter, rate, dryRun);
    }
}
