package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.query.DescribeNamespaces;
import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedTopic;
import io.argosy.proto.v1.LogSpace;
import io.argosy.proto.v1.TopicFigures;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicSpace;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.name.ShellQuoting;
import io.argosy.wire.protocol.TopicRetention;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/** The space that pending messages need in one broker group. Its limits would otherwise reject them, or delete unread messages. */
final class PendingRoom {

    private final Migration migration;
    private final String brokerGroup;
    private final LongSummaryStatistics delayedSizes = new LongSummaryStatistics();
    private final Map<String, Long> dueBytesByTopic = new TreeMap<>();

    PendingRoom(Migration migration, String brokerGroup) {
        this.migration = migration;
        this.brokerGroup = brokerGroup;
    }

    void addDelayed(int sizeBytes) {
        delayedSizes.accept(sizeBytes);
    }

    /** Adds a message that is enqueued at once, such as a dead letter. */
    void addDue(String topic, long sizeBytes) {
        dueBytesByTopic.merge(topic, sizeBytes, Long::sum);
    }

    /** Fails unless the added messages fit. It changes nothing. */
    void require() {
        if (delayedSizes.getCount() > 0) {
            requireRoomForDelayedMessages();
        }
        List<ListedTopic> topics = migration.target().topicsWithSizes(brokerGroup);
        topics.forEach(topic -> requireNoSizeLimit(topic.settings()));
        if (dueBytes(topic -> !Namespaces.prefixOf(topic).isEmpty()) > 0) {
            migration.target().namespaces(migration.notes()).forEach(this::requireRoomIn);
        }
        requireStorage(topics);
    }

    private long dueBytes(Predicate<String> isTopic) {
        return dueBytesByTopic.entrySet().stream()
                .filter(entry -> isTopic.test(entry.getKey()))
                .mapToLong(Map.Entry::getValue)
                .sum();
    }

    private void requireRoomForDelayedMessages() {
        TargetCluster.PendingLimits limits = migration.target().pendingLimits(brokerGroup);
        if (delayedSizes.getCount() > limits.messages() || delayedSizes.getSum() > limits.bytes()) {
            throw CommandFailure.failed(
                    "RocketMQ has " + TextFormatting.formatCount(delayedSizes.getCount(), "delayed message")
                            + " of " + TextFormatting.formatSize(delayedSizes.getSum()) + " for broker group "
                            + brokerGroup
                            + ", which has room for " + TextFormatting.formatCount(limits.messages(), "message")
                            + " of "
                            + TextFormatting.formatSize(limits.bytes())
                            + ". A cut-over may fill an eighth of the storage limit; add disk space or raise raft.maxBytes, or wait until some are delivered");
        }
    }

    private void requireNoSizeLimit(TopicInfo topic) {
        String name = topic.getName();
        CommandFailure.rejectIfPresent(
                topic.getRetentionBytes() != 0
                        && ResourceNames.isInternalTopic(name)
                        && dueBytesByTopic.containsKey(name),
                "the size limit of topic " + name + " could delete imported messages; run 'argosy topic alter "
                        + ShellQuoting.quoteLastArgument(name)
                        + " --retention-bytes none', and set the limit after the cut-over");
    }

    /** At its limit, a namespace deletes its oldest messages, even unread ones. */
    private void requireRoomIn(DescribeNamespaces.Row namespace) {
        long limitBytes = namespace.storageLimitBytes();
        long bytes = dueBytes(topic -> Namespaces.prefixOf(topic).equals(namespace.name()));
        long usedBytes = namespace.uses().stream()
                .filter(use -> use.brokerGroup().equals(brokerGroup))
                .mapToLong(DescribeNamespaces.Use::retainedBytes)
                .sum();
        if (limitBytes > 0 && bytes > 0 && usedBytes + bytes > limitBytes) {
            throw CommandFailure.failed("RocketMQ has " + TextFormatting.formatSize(bytes)
                    + " of dead letters and due messages for namespace " + namespace.name()
                    + ", which already uses " + TextFormatting.formatSize(usedBytes) + " of its "
                    + TextFormatting.formatSize(limitBytes) + " in broker group " + brokerGroup
                    + ". The limit could delete unread messages; raise it with 'argosy namespace alter --storage SIZE "
                    + ShellQuoting.quoteLastArgument(namespace.name()) + "'");
        }
    }

    /** Until they are opened, copies can grow beyond the size from which a broker group deletes messages. */
    private void requireStorage(List<ListedTopic> topics) {
        long limitBytes = topics.stream()
                .flatMap(topic -> topic.log().stream())
                .mapToLong(LogSpace::getTrimBytes)
                .filter(trimBytes -> trimBytes != 0)
                .min()
                .orElse(Long.MAX_VALUE);
        long keptBytes = topics.stream().mapToLong(PendingRoom::keptBytesOf).sum();
        long bytes = dueBytes(topic -> true);
        if (keptBytes + bytes > limitBytes) {
            throw CommandFailure.failed(
                    "broker group " + brokerGroup + " has " + TextFormatting.formatSize(keptBytes)
                            + " of copies and unread messages, and RocketMQ has " + TextFormatting.formatSize(bytes)
                            + " of dead letters and due messages for it. Above " + TextFormatting.formatSize(limitBytes)
                            + ", it could delete unread messages; add disk space or raise raft.maxBytes, or with offloading its --limit");
        }
    }

    /** Returns the size without the read messages that a lack of space deletes first. */
    private static long keptBytesOf(ListedTopic topic) {
        TopicInfo settings = topic.settings();
        boolean keepsAll = settings.getImporting()
                || settings.getRetentionMillis() == TopicRetention.FOREVER.toMillis()
                || TopicPlacementPolicy.isCompacted(settings.getCompaction());
        TopicSpace space = topic.statistics().map(TopicFigures::getSpace).orElse(TopicSpace.getDefaultInstance());
        return keepsAll ? space.getRetainedBytes() : space.getUnreadBytes();
    }
}
