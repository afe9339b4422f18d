package io.argosy.admin.change;

import static io.argosy.wire.route.TopicPlacementPolicy.isCompacted;

import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.query.TopicSettingsByBrokerGroup;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.AlterTopicResponse;
import io.argosy.proto.v1.CleanupPolicy;
import io.argosy.proto.v1.CompactionSettings;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v1.WhenFull;
import io.argosy.wire.error.Notice;
import io.argosy.wire.name.ShellQuoting;
import io.argosy.wire.protocol.TopicRetention;
import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.route.PartitionedRoute;
import io.argosy.wire.text.Durations;
import io.argosy.wire.text.SizeLimits;
import io.argosy.wire.topic.TopicSetting;
import io.argosy.wire.topic.TopicValues;
import java.util.ArrayList;
import java.util.List;

/** Explains a change of a topic before it is made, for every tool and its dry run. */
public final class TopicConsequences {

    /** The default size limit of one batch of the Argosy Java client. */
    private static final long USEFUL_RESERVE_MIN = 1 << 20;

    private final TopicInfo before;
    private final AlterTopicRequest change;
    private final TopicInfo.Builder after;
    private final String topic;
    private final List<Notice> lines = new ArrayList<>();

    private TopicConsequences(TopicInfo before, AlterTopicRequest change) {
        this.before = before;
        this.change = change;
        topic = "topic " + change.getName();
        after = TopicValues.of(change).writeTo(before.toBuilder());
    }

    /**
     * @param previews the current topic and the estimates of each host that gets the change
     * @param otherCopies the topic in the hosts that copy the change later
     */
    public static List<Notice> of(
            AlterTopicRequest change,
            boolean addsQueues,
            List<GroupResult<AlterTopicResponse>> previews,
            List<TopicInfo> otherCopies) {
        var hosts = TopicSettingsByBrokerGroup.of(previews, AlterTopicResponse::getTopic);
        var all = new TopicConsequences(hosts.newestSettings(), change);
        all.addIneffectiveSettings();
        all.addCleanupPolicy();
        if (appliesRetention(all.after.getCompaction())) {
            long tooOld = previews.stream()
                    .mapToLong(host -> host.response().getTooOldThen())
                    .sum();
            all.addLowerLimits(tooOld);
            previews.forEach(
                    host -> all.addLowerLimitsOfOtherCopy(host.response().getTopic(), tooOld));
            otherCopies.forEach(copy -> all.addLowerLimitsOfOtherCopy(copy, tooOld));
        }
        all.addMovedKeys(addsQueues || change.getQueueCount() > hosts.totalQueueCount());
        all.addClientErrors();
        boolean spans = previews.size() > 1
                || (all.before.hasPartitionMap()
                        && new PartitionMap(all.before.getPartitionMap())
                                        .groups()
                                        .size()
                                > 1);
        all.addRejectedRocketMqProducers(spans, addsQueues || change.getQueueCount() > hosts.totalQueueCount());
        previews.stream()
                .filter(host -> !host.response().getSpaceWarning().isEmpty())
                .forEach(host -> all.warn(host.response().getSpaceWarning() + " in broker group "
                        + host.group().name()));
        return all.lines;
    }

    /** Explains only the settings that have no useful effect. A new topic has no other consequences. */
    public static List<Notice> ofSettings(TopicInfo before, AlterTopicRequest settings) {
        var all = new TopicConsequences(before, settings);
        all.addIneffectiveSettings();
        return all.lines;
    }

    /** Explains what a second broker group means for the topics, which may be none. */
    public static List<Notice> ofSecondHost(List<String> topics) {
        return topics.isEmpty()
                ? List.of()
                : List.of(Notice.warning(
                        "keys move to other queues when a topic spans several broker groups, as these will: "
                                + String.join(", ", topics)));
    }

    /** Copies without a change time can have different limits. */
    private void addLowerLimitsOfOtherCopy(TopicInfo copy, long tooOld) {
        boolean differs = copy.getRetentionMillis() != before.getRetentionMillis()
                || copy.getRetentionBytes() != before.getRetentionBytes();
        if (before.getChangedMillis() == 0 && differs) {
            var other = new TopicConsequences(copy, change);
            other.addLowerLimits(tooOld);
            other.lines.removeAll(lines);
            lines.addAll(other.lines);
        }
    }

    private static boolean appliesRetention(CompactionSettings settings) {
        return settings.getCleanupPolicy() != CleanupPolicy.CLEANUP_POLICY_COMPACT;
    }

    private boolean keepsAllWhenFull() {
        return isCompacted(after.getCompaction()) || after.getRetentionMillis() == TopicRetention.FOREVER.toMillis();
    }

    private void addIneffectiveSettings() {
        if (change.getReserveBytes() > 0 && change.getReserveBytes() < USEFUL_RESERVE_MIN) {
            warn("the reserve of " + topic + " is only " + TextFormatting.formatSize(change.getReserveBytes())
                    + ", which a single message or batch can fill. Use at least 1MiB: " + command("--reserve SIZE"));
        }
        if ((change.getRetentionMillis() != 0 || change.getRetentionBytes() != 0)
                && !appliesRetention(after.getCompaction())) {
            lines.add(Notice.note("--retention and --retention-bytes do not apply to " + topic
                    + " while its cleanup policy is compact. To apply them, use --cleanup-policy compact,delete"));
        }
        var options = change.getCompaction().toBuilder().clearCleanupPolicy().build();
        if (!options.equals(CompactionSettings.getDefaultInstance()) && !isCompacted(after.getCompaction())) {
            lines.add(
                    Notice.note(
                            "the compaction options do not apply to " + topic
                                    + " while its cleanup policy is delete. To apply them, use --cleanup-policy compact or compact,delete"));
        }
        if (change.getWhenFull() == WhenFull.WHEN_FULL_DELETE_OLDEST && keepsAllWhenFull()) {
            lines.add(Notice.note("--when-full delete-oldest does not apply to " + topic
                    + " while it is compacted or its retention is forever. It rejects sends when storage is full"));
        }
    }

    private void addCleanupPolicy() {
        CompactionSettings old = before.getCompaction();
        CompactionSettings wanted = after.getCompaction();
        boolean endsWait = change.getAtOnce() && change.getCompaction().getCleanupPolicyValue() != 0;
        String undo = undo("--cleanup-policy " + TopicSetting.CLEANUP_POLICY.textIn(before));
        if (isCompacted(wanted) && (!isCompacted(old) || (endsWait && before.getCompactsFromMillis() != 0))) {
            warn(topic + " will reject messages without a key. Starting " + start()
                    + ", compaction deletes each message, even an unread one, whose key has a newer message in the same queue"
                    + undo);
        }
        boolean deletesMore = isCompacted(old) && old.getCleanupPolicy() != wanted.getCleanupPolicy();
        if (appliesRetention(wanted) && (deletesMore || (endsWait && before.getDeletesFromMillis() != 0))) {
            warn("starting " + start() + ", the retention (" + Durations.format(after.getRetentionMillis())
                    + ") and the size limit (" + SizeLimits.format(after.getRetentionBytes()) + ") of " + topic
                    + (keepsAllWhenFull() ? "" : ", or a lack of space,")
                    + " delete its old messages, even the newest message of a key" + undo);
        }
    }

    /** Compares with the limits in effect, which are the previous ones while an earlier change waits. */
    private void addLowerLimits(long tooOld) {
        long millis = Math.max(before.getOldRetentionMillis(), before.getRetentionMillis());
        boolean setsRetention = change.getRetentionMillis() != 0
                && (change.getAtOnce() || after.getRetentionMillis() != before.getRetentionMillis());
        if (setsRetention && after.getRetentionMillis() < millis) {
            warn("the retention period of " + topic + " becomes " + Durations.format(after.getRetentionMillis()) + " "
                    + start()
                    + (tooOld == 0
                            ? ". Older messages are then deleted, even unread ones"
                            : TextFormatting.format(". Messages that will then be deleted: %,d", tooOld))
                    + undo("--retention " + Durations.format(millis)));
        }
        long bytes = before.getOldRetentionBytesUntilMillis() != 0
                ? before.getOldRetentionBytes()
                : before.getRetentionBytes();
        boolean setsLimit = change.getRetentionBytes() != 0
                && (change.getAtOnce() || after.getRetentionBytes() != before.getRetentionBytes());
        if (setsLimit && (bytes == 0 || after.getRetentionBytes() < bytes)) {
            warn("the size limit of each queue of " + topic + " becomes " + SizeLimits.format(after.getRetentionBytes())
                    + " " + start() + ". Larger queues then lose their oldest messages"
                    + undo("--retention-bytes " + SizeLimits.format(bytes)));
        }
        if (before.getWhenFull() == WhenFull.WHEN_FULL_REFUSE
                && change.getWhenFull() == WhenFull.WHEN_FULL_DELETE_OLDEST
                && !keepsAllWhenFull()) {
            warn(topic + " will lose its oldest messages when storage is full, even unread ones");
        }
    }

    private void addMovedKeys(boolean addsQueues) {
        String cause = addsQueues
                ? "added queues move keys to other queues, and cannot be removed"
                : "a new queue list can move keys to other queues";
        boolean movesKeys = addsQueues || change.getResetQueueList();
        if (movesKeys && isCompacted(after.getCompaction())) {
            warn(topic + " is compacted, and " + cause
                    + ". The last message of such a key stays in its old queue, even after a tombstone");
        } else if ((movesKeys && after.getOrdered()) || (addsQueues && before.getPinned())) {
            warn(topic + (after.getOrdered() ? " is ordered, and " : " is pinned for Kafka clients, and ") + cause
                    + ". New messages of such a key can overtake its unread ones");
        }
        if (change.getUnpin() && PartitionedRoute.hasSeveralParts(before.getPartitionMap())) {
            warn("without its partition map, " + topic + " lists its queues by broker group, which can move keys");
        }
        if (before.getOrdered() && !after.getOrdered()) {
            warn("the keys of " + topic
                    + " will move to other queues while one of its broker groups is down or drained");
        }
        if (before.getType() == TopicType.TOPIC_TYPE_FIFO && after.getType() != before.getType()) {
            warn(topic + " will no longer deliver the messages of a message group in order");
        }
    }

    private void addRejectedRocketMqProducers(boolean spans, boolean addsQueues) {
        boolean maySpan =
                change.getPartitionGroupsCount() > 0 || before.getPartitionMap().getGroupsCount() > 1;
        if (isCompacted(after.getCompaction())
                && (spans ? !isCompacted(before.getCompaction()) : addsQueues && maySpan)) {
            warn(topic + " will reject RocketMQ producers, because it is compacted and spans several broker groups");
        }
    }

    private void addClientErrors() {
        if (after.getType() == TopicType.TOPIC_TYPE_FIFO && after.getType() != before.getType()) {
            warn(topic + " will reject all Kafka producers, and every message without a message group");
        }
        if (after.getType() == TopicType.TOPIC_TYPE_PRIORITY && after.getType() != before.getType()) {
            warn(
                    "the queues of " + topic
                            + " become priority levels. Stored messages have the level of their queue, and sends without a priority are rejected");
        }
        String rejected = switch (change.getPermission()) {
            case TOPIC_PERMISSION_READ -> "producers";
            case TOPIC_PERMISSION_WRITE -> "consumers";
            case TOPIC_PERMISSION_NONE -> "producers and consumers";
            default -> "";
        };
        if (!rejected.isEmpty() && change.getPermission() != before.getPermission()) {
            warn(topic + " will reject all " + rejected);
        }
        if (change.getUnpin() && before.getPinned()) {
            warn("the next request of a Kafka client pins " + topic
                    + " again. If it then spans several broker groups, its partitions can get other numbers, and running"
                    + " consumers can skip records");
        }
    }

    private String start() {
        return change.getAtOnce() ? "now" : "in one hour";
    }

    private String undo(String option) {
        return change.getAtOnce() ? "" : "; to undo the change before then, run '" + command(option) + "'";
    }

    private String command(String option) {
        return "argosy topic alter " + option + " " + ShellQuoting.quoteLastArgument(change.getName());
    }

    private void warn(String text) {
        lines.add(Notice.warning(text));
    }
}
