package io.argosy.admin.change;

import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.query.DeletedResource;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CleanupPolicy;
import io.argosy.proto.v1.CompactionSettings;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.wire.name.ShellQuoting;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.util.ArrayList;
import java.util.List;

/** Explains what the cleanup policy means for a change of a topic. */
final class CompactionNotes {

    private CompactionNotes() {}

    static boolean appliesRetention(TopicInfo topic) {
        return topic.getCompaction().getCleanupPolicy() != CleanupPolicy.CLEANUP_POLICY_COMPACT;
    }

    /** Returns a note if the command has set a retention or a size limit that the topic does not apply. */
    static List<String> unusedRetention(TopicInfo topic, boolean setsRetention) {
        return setsRetention && !appliesRetention(topic)
                ? List.of("note: --retention and --retention-bytes do not apply to topic " + topic.getName()
                        + " while its cleanup policy is compact. To apply them, use --cleanup-policy compact,delete")
                : List.of();
    }

    /** Returns a note if the command has set a compaction option of a topic that is not compacted. */
    static List<String> unusedCompaction(TopicInfo topic, CompactionSettings given) {
        boolean setsOption = given.hasDeleteRetentionMillis()
                || given.hasMinLagMillis()
                || given.hasMaxLagMillis()
                || given.hasMinDirtyRatio();
        return setsOption && !TopicPlacementPolicy.isCompacted(topic.getCompaction())
                ? List.of(
                        "note: the compaction options do not apply to topic " + topic.getName()
                                + " while its cleanup policy is delete. To apply them, use --cleanup-policy compact or compact,delete")
                : List.of();
    }

    static List<String> afterChange(AlterTopicRequest change, TopicInfo topic) {
        List<String> notes = new ArrayList<>(
                unusedRetention(topic, change.getRetentionMillis() != 0 || change.getRetentionBytes() != 0));
        notes.addAll(unusedCompaction(topic, change.getCompaction()));
        String name = topic.getName();
        if (TopicPlacementPolicy.isCompacted(change.getCompaction())) {
            boolean waits = topic.getCompactsFromMillis() != 0;
            notes.add(TextFormatting.format(
                    "note: topic %s now rejects messages without a key. From %s on, compaction deletes each message, even an"
                            + " unread one, whose key has a newer message in the same queue%s",
                    name,
                    waits ? DeletedResource.toInstant(topic.getCompactsFromMillis()) : "now",
                    waits ? undoAdvice("delete", name) : ""));
        }
        if (change.hasCompaction() && topic.getDeletesFromMillis() != 0) {
            notes.add("note: from " + DeletedResource.toInstant(topic.getDeletesFromMillis())
                    + " on, the retention and the size limit of topic " + name
                    + (TopicPlacementPolicy.isCompacted(topic.getCompaction()) ? "" : ", or a lack of space,")
                    + " delete its old messages, even the newest message of a key" + undoAdvice("compact", name));
        }
        if (change.getQueueCount() != 0 && TopicPlacementPolicy.isCompacted(topic.getCompaction())) {
            notes.add("warning: topic " + name + " is compacted, and added queues move keys to other queues. The last"
                    + " message of such a key stays in its old queue, even after a tombstone");
        }
        return notes;
    }

    private static String undoAdvice(String policy, String topic) {
        return "; to prevent this, run 'argosy topic alter --cleanup-policy " + policy + " "
                + ShellQuoting.quoteLastArgument(topic) + "'";
    }
}
