package io.argosy.broker.restore;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.saved.SavedQueue;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.LostEntries;
import io.argosy.proto.v1.SyncStandbyResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log entries and history files that a salvage has lost, and the retained messages in them.
 *
 * @param queueLossDescriptions a description of the lost messages of each affected queue
 */
record SalvageLoss(List<LostEntries> lostEntries, List<HistoryFile> lostFiles, List<String> queueLossDescriptions) {

    static final SalvageLoss NONE = new SalvageLoss(List.of(), List.of(), List.of());

    private static final Logger log = LoggerFactory.getLogger(SalvageLoss.class);

    /** Bounds the size of a promotion's report. */
    private static final int REPORTED_CHARS_MAX = 64 << 10;

    private record QueueKey(int topicId, int queueId) {}

    /** Looks up the messages of the lost entries and files in the state, and logs them. */
    static SalvageLoss of(List<LostEntries> entries, List<HistoryFile> files, ReplicatedState state) {
        if (entries.isEmpty() && files.isEmpty()) {
            return NONE;
        }
        Map<QueueKey, Long> pending = new HashMap<>();
        for (LostEntries range : entries) {
            state.pending().scanMessagesInLog(range.getFirstIndex(), range.getLastIndex() + 1, message -> {
                pending.merge(new QueueKey(message.topicId(), message.queueId()), 1L, Long::sum);
                return true;
            });
        }
        Map<QueueKey, List<HistoryExtent>> extents = files.stream()
                .flatMap(file -> state.history().extentsOf(file.id()).stream())
                .sorted(Comparator.comparingLong(HistoryExtent::firstOffset))
                .collect(Collectors.groupingBy(extent -> new QueueKey(extent.topicId(), extent.queueId())));
        List<String> queues = new ArrayList<>();
        for (TopicView topic : Stream.concat(
                        state.topics().all().stream(), state.topics().softDeletedTopics())
                .toList()) {
            for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
                List<String> parts = describeLostExtents(
                        extents.getOrDefault(new QueueKey(topic.topicId(), queueId), List.of()),
                        state.queues().minOffset(topic.topicId(), queueId));
                parts.addAll(describeLostOffsets(entries, state.queues(), topic.topicId(), queueId));
                Long waiting = pending.get(new QueueKey(topic.topicId(), queueId));
                if (waiting != null) {
                    parts.add(waiting + " delayed or uncommitted");
                }
                if (!parts.isEmpty()) {
                    queues.add("topic " + topic.name() + " queue " + queueId + ": " + String.join(", ", parts));
                }
            }
        }
        queues.forEach(queue -> log.warn("the salvage loses messages of {}", queue));
        return new SalvageLoss(entries, files, queues);
    }

    private static List<String> describeLostExtents(List<HistoryExtent> sorted, long startOffset) {
        List<String> parts = new ArrayList<>();
        long from = startOffset;
        long end = startOffset;
        for (HistoryExtent extent : sorted) {
            if (extent.firstOffset() > end) {
                appendOffsetRangeText(parts, from, end);
                from = extent.firstOffset();
            }
            end = Math.max(end, extent.endOffset());
        }
        appendOffsetRangeText(parts, from, end);
        return parts;
    }

    private static List<String> describeLostOffsets(
            List<LostEntries> entries, QueueIndex index, int topicId, int queueId) {
        // Moved messages have a copy in a history file, which must not be opened here because it may be lost too.
        if (index.history().endOffset(topicId, queueId) >= index.maxOffset(topicId, queueId)) {
            return List.of();
        }
        // Saved messages have a copy in the state.
        Optional<SavedQueue> saved = index.savedMessages().find(topicId, queueId);
        long savedFrom = saved.map(SavedQueue::firstOffset).orElse(0L);
        long savedEnd = saved.map(SavedQueue::endOffset).orElse(0L);
        List<String> parts = new ArrayList<>();
        for (LostEntries range : entries) {
            long from = index.firstOffsetFromLogIndex(
                    topicId, queueId, Math.max(range.getFirstIndex(), index.movedIndex(topicId) + 1));
            long end = index.firstOffsetFromLogIndex(
                    topicId, queueId, Math.max(range.getLastIndex(), index.movedIndex(topicId)) + 1);
            appendOffsetRangeText(parts, from, Math.min(end, savedFrom));
            appendOffsetRangeText(parts, Math.max(from, savedEnd), end);
        }
        return parts;
    }

    private static void appendOffsetRangeText(List<String> parts, long from, long end) {
        if (from < end) {
            parts.add(end - from == 1 ? "offset " + from : "offsets " + from + " to " + (end - 1));
        }
    }

    /** Returns the text for the operator, given the ID of the replica that has logged the list. */
    String describe(int replica) {
        String all = String.join("; ", queueLossDescriptions);
        return "damaged objects held these messages: "
                + (all.length() <= REPORTED_CHARS_MAX
                        ? all
                        : all.substring(0, all.lastIndexOf(' ', REPORTED_CHARS_MAX)) + " ... (the log of replica "
                                + replica + " lists all " + queueLossDescriptions.size() + " queues)");
    }

    /** Returns why another replica prevents the promotion of this one, whose last entry is {@code endIndex}. */
    Optional<String> promotionConflictWith(SyncStandbyResponse other, int self, long endIndex) {
        String replica = "replica " + other.getReplicaId();
        if (!lostEntries.isEmpty() && !other.getInfo().getChecksPromotion()) {
            return Optional.of(replica + " runs an older version, which cannot read a salvaged log: upgrade it");
        }
        if (lostFiles.stream()
                .anyMatch(file -> file.commitIndex() <= other.getInfo().getReplayedIndex()
                        && !other.getRecord().getLostFilesList().contains(file.id()))) {
            return Optional.of(replica + " has history files that replica " + self + " has lost. Stop replica " + self
                    + " until the promotion is done");
        }
        // The promotion discards the data of a replica with other losses, so that data must hold nothing that this
        // replica lacks.
        List<LostEntries> others = other.getRecord().getLostList();
        long lacksFrom = lostEntries.stream()
                .filter(range -> !others.contains(range))
                .mapToLong(LostEntries::getFirstIndex)
                .findFirst()
                .orElse(endIndex + 1);
        return others.equals(lostEntries) || other.getInfo().getReplayedIndex() < lacksFrom
                ? Optional.empty()
                : Optional.of(
                        "the replicas have lost different entries: " + countEntries(lostEntries) + " at replica " + self
                                + ", and "
                                + countEntries(others) + " at " + replica
                                + ". Stop the replica that has lost more until the promotion is done, or empty its data directory");
    }

    private static long countEntries(List<LostEntries> ranges) {
        return ranges.stream()
                .mapToLong(range -> range.getLastIndex() - range.getFirstIndex() + 1)
                .sum();
    }
}
