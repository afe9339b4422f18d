package io.argosy.client;

import io.argosy.client.TopicOptions.CleanupPolicy;
import io.argosy.client.TopicOptions.Permission;
import io.argosy.client.TopicOptions.WhenFull;
import io.argosy.client.internal.admin.TopicChangePlanner;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.wire.protocol.SettingDefaults;
import io.argosy.wire.protocol.TopicRetention;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The state and settings of a topic, combined over all broker groups that host it.
 *
 * @param brokerGroups the names of the broker groups that host the topic
 * @param queues the total number of queues, or the number of levels of a priority topic
 * @param messages the number of messages that can currently be read
 * @param retention how long messages are kept; longer than any finite setting if the topic {@link #retainsForever}
 * @param reserveBytes the topic's reserve in each broker group; 0 if it has none
 * @param ttl the time to live of new messages that have none of their own
 * @param dedupWindow how long a message ID that the application chose is deduplicated; zero with older brokers
 * @param retentionBytes the most bytes that each queue keeps; empty if there is no limit
 */
public record TopicDescription(
        String name,
        List<String> brokerGroups,
        int queues,
        long messages,
        Duration retention,
        TopicOptions.Type type,
        Permission permission,
        WhenFull whenFull,
        long reserveBytes,
        Optional<Duration> ttl,
        Duration dedupWindow,
        OptionalLong retentionBytes,
        CleanupPolicy cleanupPolicy) {

    /** Creates the description of a topic that is not compacted. */
    public TopicDescription(
            String name,
            List<String> brokerGroups,
            int queues,
            long messages,
            Duration retention,
            TopicOptions.Type type,
            Permission permission,
            WhenFull whenFull,
            long reserveBytes,
            Optional<Duration> ttl,
            Duration dedupWindow,
            OptionalLong retentionBytes) {
        this(
                name,
                brokerGroups,
                queues,
                messages,
                retention,
                type,
                permission,
                whenFull,
                reserveBytes,
                ttl,
                dedupWindow,
                retentionBytes,
                CleanupPolicy.DELETE);
    }

    /** Creates the description of a topic without a size limit. */
    public TopicDescription(
            String name,
            List<String> brokerGroups,
            int queues,
            long messages,
            Duration retention,
            TopicOptions.Type type,
            Permission permission,
            WhenFull whenFull,
            long reserveBytes,
            Optional<Duration> ttl,
            Duration dedupWindow) {
        this(
                name,
                brokerGroups,
                queues,
                messages,
                retention,
                type,
                permission,
                whenFull,
                reserveBytes,
                ttl,
                dedupWindow,
                OptionalLong.empty());
    }

    /** Creates the description of a topic without a time to live, and with the default deduplication window. */
    public TopicDescription(
            String name,
            List<String> brokerGroups,
            int queues,
            long messages,
            Duration retention,
            TopicOptions.Type type,
            Permission permission,
            WhenFull whenFull,
            long reserveBytes) {
        this(
                name,
                brokerGroups,
                queues,
                messages,
                retention,
                type,
                permission,
                whenFull,
                reserveBytes,
                Optional.empty(),
                SettingDefaults.DEDUP_WINDOW);
    }

    /** Creates the description of a topic without a reserve. */
    public TopicDescription(
            String name,
            List<String> brokerGroups,
            int queues,
            long messages,
            Duration retention,
            TopicOptions.Type type,
            Permission permission,
            WhenFull whenFull) {
        this(name, brokerGroups, queues, messages, retention, type, permission, whenFull, 0);
    }

    public TopicDescription {
        brokerGroups = List.copyOf(brokerGroups);
    }

    /** Returns whether the topic keeps its messages without a time limit. */
    public boolean retainsForever() {
        return retention.equals(TopicRetention.FOREVER);
    }

    static TopicDescription of(String brokerGroup, TopicInfo topic, long messages) {
        return new TopicDescription(
                topic.getName(),
                List.of(brokerGroup),
                topic.getQueueCount(),
                messages,
                Duration.ofMillis(topic.getRetentionMillis()),
                switch (topic.getType()) {
                    case TOPIC_TYPE_NORMAL, TOPIC_TYPE_UNSPECIFIED, UNRECOGNIZED -> TopicOptions.Type.NORMAL;
                    case TOPIC_TYPE_FIFO -> TopicOptions.Type.FIFO;
                    case TOPIC_TYPE_PRIORITY -> TopicOptions.Type.PRIORITY;
                },
                switch (topic.getPermission()) {
                    case TOPIC_PERMISSION_READ -> Permission.READ;
                    case TOPIC_PERMISSION_WRITE -> Permission.WRITE;
                    case TOPIC_PERMISSION_NONE -> Permission.NONE;
                    case TOPIC_PERMISSION_READ_WRITE, TOPIC_PERMISSION_UNSPECIFIED, UNRECOGNIZED ->
                        Permission.READ_WRITE;
                },
                topic.getWhenFull() == io.argosy.proto.v1.WhenFull.WHEN_FULL_REFUSE
                        ? WhenFull.REFUSE
                        : WhenFull.DELETE_OLDEST,
                topic.getReserveBytes(),
                Optional.of(Duration.ofMillis(topic.getTtlMillis())).filter(time -> !time.isZero()),
                Duration.ofMillis(topic.getDedupWindowMillis()),
                topic.getRetentionBytes() == 0 ? OptionalLong.empty() : OptionalLong.of(topic.getRetentionBytes()),
                switch (topic.getCompaction().getCleanupPolicy()) {
                    case CLEANUP_POLICY_DELETE, CLEANUP_POLICY_UNSPECIFIED, UNRECOGNIZED -> CleanupPolicy.DELETE;
                    case CLEANUP_POLICY_COMPACT -> CleanupPolicy.COMPACT;
                    case CLEANUP_POLICY_COMPACT_DELETE -> CleanupPolicy.COMPACT_DELETE;
                });
    }

    /**
     * Combines this description with another broker group's description of the same topic. Queue and message counts are
     * added, and the settings are taken from this description.
     */
    TopicDescription merge(TopicDescription other) {
        return new TopicDescription(
                name,
                Stream.concat(brokerGroups.stream(), other.brokerGroups.stream())
                        .sorted()
                        .toList(),
                TopicChangePlanner.queueCount(type == TopicOptions.Type.PRIORITY, IntStream.of(queues, other.queues)),
                messages + other.messages,
                retention,
                type,
                permission,
                whenFull,
                reserveBytes,
                ttl,
                dedupWindow,
                retentionBytes,
                cleanupPolicy);
    }
}
