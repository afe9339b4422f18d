package io.argosy.broker.restore;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.saved.SavedQueue;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.LostEntries;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Names the retained messages in log entries and history files that a restore cannot read. */
final class LostMessages {

    /** Bounds the size of a promotion's report. */
    private static final int REPORTED_CHARS_MAX = 64 << 10;

    private record QueueKey(int topicId, int queueId) {}

    private LostMessages() {}

    /** Returns a description for each affected queue. */
    static List<String> describeByQueue(List<LostEntries> entries, List<HistoryFile> files, ReplicatedState state) {
        Map<QueueKey, Long> pending = new HashMap<>();
        for (LostEntries range : entries) {
            state.pending().scanMessagesInLog(range.getFirstIndex(), range.getLastIndex() + 1, message -> {
                pending.merge(new QueueKey(message.topicId(), message.queueId()), 1L, Long::sum);
                return true;
            });
        }
        Map<QueueKey, NavigableMap<Long, Long>> ranges = offsetRangesOf(files, state);
        List<String> queues = new ArrayList<>();
        for (TopicView topic : Stream.concat(
                        state.topics().all().stream(), state.topics().softDeletedTopics())
                .toList()) {
            for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
                List<String> parts = describeRanges(
                        ranges.getOrDefault(new QueueKey(topic.topicId(), queueId), Collections.emptyNavigableMap()),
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
        return queues;
    }

    /** Returns the end offsets by first offset. Adjacent extents are merged at once, because a lost store can have millions. */
    private static Map<QueueKey, NavigableMap<Long, Long>> offsetRangesOf(
            List<HistoryFile> files, ReplicatedState state) {
        Map<QueueKey, NavigableMap<Long, Long>> rangesByQueue = new HashMap<>();
        for (HistoryFile file : files) {
            for (HistoryExtent extent : state.history().extentsOf(file.id())) {
                NavigableMap<Long, Long> ranges = rangesByQueue.computeIfAbsent(
                        new QueueKey(extent.topicId(), extent.queueId()), queue -> new TreeMap<>());
                Map.Entry<Long, Long> before = ranges.floorEntry(extent.firstOffset());
                if (before != null && before.getValue() >= extent.firstOffset()) {
                    ranges.merge(before.getKey(), extent.endOffset(), Math::max);
                } else {
                    ranges.put(extent.firstOffset(), extent.endOffset());
                }
            }
        }
        return rangesByQueue;
    }

    private static List<String> describeRanges(NavigableMap<Long, Long> endByFirstOffset, long startOffset) {
        List<String> parts = new ArrayList<>();
        long from = startOffset;
        long end = startOffset;
        for (Map.Entry<Long, Long> range : endByFirstOffset.entrySet()) {
            if (range.getKey() > end) {
                appendOffsetRangeText(parts, from, end);
                from = range.getKey();
            }
            end = Math.max(end, range.getValue());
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

    /** Returns the text for the operator, given the ID of the replica that has logged the descriptions. */
    static String join(List<String> queues, int replica) {
        String all = String.join("; ", queues);
        if (all.length() <= REPORTED_CHARS_MAX) {
            return all;
        }
        return all.substring(0, all.lastIndexOf(' ', REPORTED_CHARS_MAX)) + " ... (the log of replica " + replica
                + " lists all " + queues.size() + " queues)";
    }
}
