package io.argosy.cli.topics;

import io.argosy.admin.change.AlterTopic;
import io.argosy.admin.change.ClusterChange;
import io.argosy.broker.state.topic.TimestampTypes;
import io.argosy.cli.basics.SizeLimitConverter;
import io.argosy.cli.connection.ClusterChangeCommand;
import io.argosy.cli.connection.ConsequenceReview;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.TopicPermission;
import io.argosy.proto.v1.TopicType;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy topic alter}: changes the settings of a topic. */
@Command(
        name = "alter",
        description = {
            "Changes the settings of a topic. Settings that you omit keep their values.",
            "The Argosy Java client starts using added queues within 1 second. RocketMQ gRPC clients"
                    + " start using them within 30 seconds."
        },
        footer = {
            "argosy topic alter orders --retention 7d",
            "argosy topic alter orders --retention forever --retention-bytes 10GiB",
            "argosy topic alter orders --queues +4",
            "argosy topic alter orders --when-full refuse --reserve 2GiB"
        })
final class AlterTopicCommand extends ClusterChangeCommand {

    @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
    private String name = "";

    @Option(
            names = "--retention",
            paramLabel = "DURATION",
            converter = TopicOptionConverters.RetentionConverter.class,
            description =
                    "Retention period, from 1m to 3660d, or 'forever'. If you shorten the period, the change takes effect"
                            + " after one hour, so that you can undo a mistake")
    private @Nullable Duration retention;

    @Option(
            names = "--retention-bytes",
            paramLabel = "SIZE",
            converter = SizeLimitConverter.class,
            description = "Size limit of each queue, such as 10GiB, or 'none'. A queue above the limit loses its oldest"
                    + " messages, even unread ones. A lower limit takes effect after one hour")
    private @Nullable Long retentionBytes;

    @Option(
            names = "--immediately",
            description =
                    "Apply a shorter --retention, a lower --retention-bytes or another --cleanup-policy"
                            + " immediately instead of after one hour. Messages that are deleted as a result cannot be restored")
    private boolean immediately;

    @Option(
            names = {"-q", "--queues"},
            paramLabel = "N",
            description =
                    "New total number of queues across all broker groups, or +N to add N queues. The number can only"
                            + " increase")
    private String queues = "";

    @Option(
            names = "--type",
            paramLabel = "TYPE",
            converter = TopicOptionConverters.TypeConverter.class,
            completionCandidates = TopicOptionConverters.TypeCompletions.class,
            description = "Topic type: normal, fifo for ordered delivery within each message group, or"
                    + " priority to deliver urgent messages first. For a priority topic, --queues is the number of"
                    + " levels, at most 256")
    private TopicType type = TopicType.TOPIC_TYPE_UNSPECIFIED;

    @Option(
            names = "--permission",
            paramLabel = "PERMISSION",
            converter = TopicOptionConverters.PermissionConverter.class,
            completionCandidates = TopicOptionConverters.PermissionCompletions.class,
            description = "What clients may do with the topic: read-write, read, write or none")
    private TopicPermission permission = TopicPermission.TOPIC_PERMISSION_UNSPECIFIED;

    @Option(
            names = "--unpin",
            description =
                    "Remove the partition numbers, so that the topic can be drained. Stop its Kafka clients first: their"
                            + " next request pins it again, which can renumber its partitions")
    private boolean unpin;

    @Option(names = "--force", description = "With --unpin: unpin the topic although it has unread records")
    private boolean force;

    @Option(
            names = "--pin",
            description =
                    "Give each queue a fixed partition number without waiting for a Kafka client. Compaction needs this on several broker groups")
    private boolean pin;

    @Option(names = "--timestamp-type", paramLabel = "TYPE", description = "Kafka's CreateTime or LogAppendTime")
    private @Nullable String timestampType;

    @Option(names = "--dry-run", description = "Show the consequences of the change without making it")
    private boolean dryRun;

    @Mixin
    private final ConsequenceReview consequences = new ConsequenceReview();

    @Option(
            names = "--reset-queue-list",
            description =
                    "Give remoting producers the queue list of a new topic, with one broker name per current replica."
                            + " This can move keys to other queues, so let orderly consumers catch up first")
    private boolean resetQueueList;

    @Mixin
    private final FullLogPolicyOption whenFull = new FullLogPolicyOption();

    @Mixin
    private final ReserveOption reserve = new ReserveOption();

    @Mixin
    private final PublishSettingsOptions messages = new PublishSettingsOptions();

    @Mixin
    private final CompactionOptions compaction = new CompactionOptions();

    @Override
    protected ClusterChange change() {
        var settings = AlterTopicRequest.newBuilder()
                .setWhenFull(whenFull.policy())
                .setType(type)
                .setPin(pin)
                .setUnpin(unpin)
                .setForceUnpin(force)
                .setResetQueueList(resetQueueList)
                .setPermission(permission);
        Optional.ofNullable(retentionBytes).ifPresent(settings::setRetentionBytes);
        Optional.ofNullable(timestampType).ifPresent(text -> settings.putKafkaSettings(TimestampTypes.SETTING, text));
        reserve.bytes().ifPresent(settings::setReserveBytes);
        messages.ttlMillis().ifPresent(settings::setTtlMillis);
        messages.dedupWindowMillis().ifPresent(settings::setDedupWindowMillis);
        messages.maxBytes().ifPresent(settings::setMaxMessageBytes);
        messages.ordered().ifPresent(settings::setOrdered);
        compaction.settings().ifPresent(settings::setCompaction);
        AlterTopic change = AlterTopic.of(name, settings, queues, retention, immediately);
        return dryRun ? change.dryRun() : change.reviewedBy(lines -> consequences.review(connection, lines, dryRun));
    }
}
