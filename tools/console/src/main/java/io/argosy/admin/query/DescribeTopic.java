package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.HeldBackFormat;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.format.TextFormatting;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.BlockingTransaction;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.QueueInfo;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.wire.route.TopicPlacementPolicy;
import io.argosy.wire.topic.TopicSetting;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Describes the settings, space and queues of a topic in all broker groups that host it. */
public record DescribeTopic(String name) implements ClusterQuery.Admin<DescribeTopic.Result> {

    /**
     * The offset range of one queue.
     *
     * @param hasMultipleBrokerGroups whether the topic spans several broker groups
     */
    public record Queue(
            QueueInfo info, String brokerGroup, boolean hasMultipleBrokerGroups, Optional<Integer> partition) {}

    public static final OutputFields<Queue> QUEUE_FIELDS = new OutputFields<Queue>()
            .columnAndJson("PARTITION", "partition", Queue::partition, ColumnLayout.SPARSE)
            .columnAndJson("QUEUE", "queueId", queue -> queue.info.getQueueId())
            .columnAndJson(
                    "MIN OFFSET", "minOffset", queue -> queue.info.getMinOffset(), ColumnLayout.PLAIN.withHideOrder(1))
            .columnAndJson("MAX OFFSET", "maxOffset", queue -> queue.info.getMaxOffset())
            .columnAndJson(
                    "STABLE OFFSET",
                    "stableOffset",
                    queue -> Optional.of(queue.info)
                            .filter(QueueInfo::hasStableOffset)
                            .map(QueueInfo::getStableOffset),
                    ColumnLayout.SPARSE)
            .columnAndJson(
                    "MESSAGES",
                    "messages",
                    queue -> queue.info.getMaxOffset() - queue.info.getMinOffset(),
                    ColumnLayout.PLAIN.withHideOrder(2))
            .json("brokerGroup", Queue::brokerGroup)
            .column(
                    "BROKER GROUP",
                    queue -> queue.hasMultipleBrokerGroups ? queue.brokerGroup : "",
                    ColumnLayout.SPARSE);

    public record StorageUsage(String brokerGroup, TopicUsage usage) {}

    public static final OutputFields<StorageUsage> USAGE_FIELDS = new OutputFields<StorageUsage>()
            .columnAndJson("BROKER GROUP", "brokerGroup", StorageUsage::brokerGroup)
            .json(StorageUsage::usage, TopicUsage.JSON_FIELDS)
            .column("STORED", space -> space.usage.formatStoredBytes())
            .column("RETAINED", space -> space.usage.formatRetainedBytes(), ColumnLayout.SPARSE.withHideOrder(3))
            .column("UNREAD", space -> space.usage.formatUnreadBytes())
            .column("MOVED", space -> space.usage.formatMovedBytes(), ColumnLayout.PLAIN.withHideOrder(1))
            .column(
                    "OFFLOADED",
                    space -> space.usage.offloadedBytes().map(TextFormatting::formatSize),
                    ColumnLayout.SPARSE.withHideOrder(3))
            .column("SHARE", space -> space.usage.formatProtectedBytesMax(), ColumnLayout.PLAIN.withHideOrder(2))
            .column("PROTECTED", space -> space.usage.formatUnreadProtection())
            .column("LAST LOSS", space -> space.usage.recentLossAt(), ColumnLayout.SPARSE.withHideOrder(5))
            .column("OLDEST MESSAGE", space -> space.usage.oldestMessageAt(), ColumnLayout.SPARSE.withHideOrder(4));

    /** @param lastPassMillis the end of the last compaction pass; 0 if there was none */
    public record Compaction(TopicInfo settings, long dirtyBytes, long lastPassMillis) {}

    public static final OutputFields<Compaction> COMPACTION_FIELDS = new OutputFields<Compaction>()
            .column("DELETE RETENTION", row -> TopicSetting.DELETE_RETENTION.textIn(row.settings))
            .column(
                    "MIN LAG",
                    row -> TopicSetting.MIN_COMPACTION_LAG.textIn(row.settings),
                    ColumnLayout.PLAIN.withHideOrder(2))
            .column(
                    "MAX LAG",
                    row -> TopicSetting.MAX_COMPACTION_LAG.textIn(row.settings),
                    ColumnLayout.PLAIN.withHideOrder(1))
            .column(
                    "MIN RATIO",
                    row -> TopicSetting.MIN_DIRTY_RATIO.textIn(row.settings),
                    ColumnLayout.PLAIN.withHideOrder(3))
            .json("dirtyBytes", Compaction::dirtyBytes)
            .column("DIRTY", row -> TextFormatting.formatSize(row.dirtyBytes))
            .columnAndJson(
                    "LAST COMPACTION",
                    "lastCompactionAt",
                    row -> Optional.of(row.lastPassMillis)
                            .filter(millis -> millis != 0)
                            .map(DeletedResource::toInstant));

    /**
     * The description of the topic.
     *
     * @param logUsages the logs of the topic's broker groups; empty if the caller may not describe the cluster
     * @param compaction empty unless the topic is compacted
     * @param hasGaps whether a queue may have fewer messages than offsets
     */
    public record Result(
            TopicSettingsByBrokerGroup topic,
            List<Queue> queues,
            List<StorageUsage> storageUsages,
            List<LogUsage> logUsages,
            List<GroupResult<BlockingTransaction>> blocking,
            Optional<Compaction> compaction,
            boolean hasGaps)
            implements QueryResult {

        public Stream<String> blockingTexts() {
            Partitions partitions = Partitions.of(topic.results());
            return blocking.stream()
                    .map(held -> partitions.relabel(
                            HeldBackFormat.describe(held.response()),
                            held.response().getTopic(),
                            held.group().name(),
                            held.response().getQueueId()));
        }

        private TopicUsage totalUsage() {
            return TopicUsage.sum(
                    storageUsages.stream().map(StorageUsage::usage).toList());
        }

        /** Returns a row for each broker group, and a row with the sums if there are several. */
        public List<StorageUsage> usageRows() {
            return storageUsages.size() == 1
                    ? storageUsages
                    : Stream.concat(storageUsages.stream(), Stream.of(new StorageUsage("(total)", totalUsage())))
                            .toList();
        }

        @Override
        public String kind() {
            return "TopicDescription";
        }

        @Override
        public ObjectNode json() {
            ObjectNode json = TopicUsage.JSON_FIELDS.addTo(topic.json(), totalUsage());
            compaction.ifPresent(state -> COMPACTION_FIELDS.addTo(json, state));
            json.put("hasGaps", hasGaps);
            ObjectNode settings = json.putObject("settings");
            for (TopicSetting setting : TopicSetting.values()) {
                settings.put(setting.key(), setting.textIn(topic.newestSettings()));
            }
            json.set("spaceList", USAGE_FIELDS.toJsonArray(storageUsages));
            json.set("logList", LogUsage.FIELDS.toJsonArray(logUsages));
            json.set(
                    "blockingTransactions",
                    HeldBackFormat.FIELDS.toJsonArray(
                            blocking.stream().map(GroupResult::response).toList()));
            return json.set("queueList", QUEUE_FIELDS.toJsonArray(queues));
        }
    }

    @Override
    public Result run(AdminClient admin, BrokerGroupFanOut fanOut) {
        var request = DescribeTopicRequest.newBuilder()
                .setName(name)
                .setWithSpace(true)
                .build();
        var parts = fanOut.queryWithLeaderCheck(
                admin,
                fanOut.groups(admin),
                brokerGroup -> admin.forGroup(brokerGroup).call(AdminGrpc.getDescribeTopicMethod(), request));
        List<StorageUsage> spaces = new ArrayList<>();
        List<LogUsage> logs = new ArrayList<>();
        for (var part : parts) {
            DescribeTopicResponse response = part.response();
            String brokerGroup = part.group().name();
            spaces.add(new StorageUsage(
                    brokerGroup,
                    new TopicUsage(response.hasSpace() ? Optional.of(response.getSpace()) : Optional.empty())));
            if (response.hasLogSpace()) {
                logs.add(new LogUsage(brokerGroup, response.getLogSpace()));
            }
        }
        var topic = TopicSettingsByBrokerGroup.of(parts, DescribeTopicResponse::getTopic);
        Partitions partitions = Partitions.of(topic.results());
        boolean spans = parts.size() > 1 || !partitions.byQueue().isEmpty();
        List<Queue> queues = BrokerGroupFanOut.toRows(
                parts,
                DescribeTopicResponse::getQueuesList,
                (queue, group) -> new Queue(queue, group, spans, partitions.find(name, group, queue.getQueueId())));
        queues.sort(Comparator.comparing(queue -> queue.partition.orElse(-1)));
        return new Result(
                topic,
                queues,
                spaces,
                logs,
                parts.stream()
                        .flatMap(part -> part.response().getBlockingTransactionsList().stream()
                                .map(held -> new GroupResult<>(part.group(), held)))
                        .toList(),
                parts.stream()
                        .map(part -> part.response())
                        .filter(response -> TopicPlacementPolicy.isCompacted(
                                response.getTopic().getCompaction()))
                        .map(response -> new Compaction(
                                response.getTopic(), response.getDirtyBytes(), response.getLastCompactionMillis()))
                        .reduce((one, other) -> new Compaction(
                                one.settings,
                                one.dirtyBytes + other.dirtyBytes,
                                Math.min(one.lastPassMillis, other.lastPassMillis))),
                parts.stream().anyMatch(part -> part.response().getHasGaps()));
    }
}
