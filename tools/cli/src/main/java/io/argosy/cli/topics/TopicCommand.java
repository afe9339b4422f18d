package io.argosy.cli.topics;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.change.ClusterChange;
import io.argosy.admin.change.CreateTopic;
import io.argosy.admin.query.DescribeTopic;
import io.argosy.admin.query.ListTopics;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.connection.ClusterChangeCommand;
import io.argosy.cli.connection.MultiBrokerGroupCommand;
import io.argosy.cli.output.TerminalTable;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy topic}: creates, lists, describes, changes and deletes topics. */
@Command(
        name = "topic",
        description = "Manages topics.",
        subcommands = {
            TopicCommand.Create.class,
            ListTopicsCommand.class,
            TopicCommand.Describe.class,
            DeleteTopicCommand.class,
            UndeleteTopicCommand.class,
            TruncateTopicCommand.class,
            AlterTopicCommand.class,
            SpreadTopicCommand.class
        },
        footer = {"argosy topic create orders --queues 8", "argosy topic list"})
public final class TopicCommand extends ParentCommand {

    @Command(
            name = "create",
            description = "Creates a topic. By default, one broker group hosts all queues of the topic. To use"
                    + " several broker groups, pass --groups or --broker-group.",
            footer = {
                "argosy topic create orders --queues 8 --retention 7d",
                "argosy topic create payments --type fifo",
                "argosy topic create prices --cleanup-policy compact",
                "argosy topic create jobs --type priority --queues 3 --ttl 1h"
            })
    static final class Create extends ClusterChangeCommand {
        @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
        private String name = "";

        @Option(
                names = {"-q", "--queues"},
                paramLabel = "N",
                description = "Total number of queues (partitions) across all broker groups, from "
                        + TopicLimits.QUEUES_MIN + " to " + TopicLimits.QUEUES_MAX
                        + " (default: the topic.queues setting of each broker group)")
        private @Nullable Integer queues;

        @Option(
                names = "--groups",
                paramLabel = "N",
                description = "Number of broker groups that host the topic (default: 1, or as many as --broker-group"
                        + " lists). With several broker groups, sends continue while one of them is down. However, a"
                        + " retry by a RocketMQ gRPC client can then store a message twice")
        private @Nullable Integer brokerGroupCount;

        @Mixin
        private final TopicSettingOptions settings = new TopicSettingOptions(/* creates= */ true);

        @Option(
                names = "--if-not-exists",
                description = "Succeed if the topic already exists. Only --pin then changes it")
        private boolean ifNotExists;

        @Option(
                names = "--pin",
                description =
                        "Give each queue a fixed partition number without waiting for a Kafka client. Compaction needs this on several broker"
                                + " groups. The default number of queues then applies to the whole topic")
        private boolean pin;

        @Override
        protected ClusterChange change() {
            var create = new CreateTopic(
                    name, queues, brokerGroupCount, settings.request().build(), ifNotExists);
            return pin ? create.pinned() : create;
        }
    }

    @Command(
            name = "describe",
            description = {
                "Shows the settings, sizes and queues of a topic, in all broker groups that host it.",
                "Exits with code 5 if a broker group could not be queried."
            },
            footer = "argosy topic describe orders")
    static final class Describe extends MultiBrokerGroupCommand {
        @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
        private String name = "";

        @Override
        protected void run(AdminClient admin, BrokerGroupFanOut fanOut) {
            var found = new DescribeTopic(name).run(admin, fanOut);
            if (found.topic().isPriority()
                    && Set.copyOf(found.topic().queueCounts()).size() > 1) {
                connection.printNote("warning: " + TopicPlacementPolicy.SAME_LEVELS_REASON
                        + ": run 'argosy topic alter' with --queues "
                        + found.topic().totalQueueCount());
            }
            connection.printResult(
                    found,
                    () -> TerminalTable.render(ListTopics.FIELDS, found.topic().rows())
                            + System.lineSeparator()
                            + TerminalTable.render(DescribeTopic.USAGE_FIELDS, found.usageRows())
                            + found.compaction()
                                    .map(state -> System.lineSeparator()
                                            + TerminalTable.render(DescribeTopic.COMPACTION_FIELDS, List.of(state)))
                                    .orElse("")
                            + ListTopicsCommand.formatLogUsageTable(found.logUsages())
                            + System.lineSeparator()
                            + TerminalTable.render(DescribeTopic.QUEUE_FIELDS, found.queues())
                            + found.blockingTexts()
                                    .map(text -> text + System.lineSeparator())
                                    .collect(Collectors.joining()));
            if (found.topic().isImporting()) {
                connection.printNote("argosy: the topic is being copied from RocketMQ, so clients cannot use it yet;"
                        + " see 'argosy migrate rocketmq status'");
            }
            ListTopicsCommand.explainCounts(
                    connection, found.topic().rows(), found.hasGaps() ? found.topic().rows().stream() : Stream.empty());
        }
    }
}
