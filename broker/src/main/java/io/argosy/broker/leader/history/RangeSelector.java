package io.argosy.broker.leader.history;

import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.queue.MessagePosition;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.TopicIndexScanner;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Lists the input of a job by topic, queue and offset. It omits only messages below an applied start offset, so a setting that
 * changes meanwhile cannot make a job lose messages. Not thread-safe; it blocks on the disk.
 */
public final class RangeSelector {

    /** Bounds a job's memory to about 40 MiB. */
    private static final int RANGES_MAX = 1 << 18;

    private static final long[] NONE = {};

    /**
     * @param upToIndex the log index up to which the retained messages are moved once these are
     * @param omitsMessages whether a part of the input files is not selected
     */
    public record Selection(List<SelectedRange> ranges, long upToIndex, boolean omitsMessages) {}

    private final QueueIndex queues;

    /** The number of log entries that the next job tries. It follows the previous job, so that few ranges are listed in vain. */
    private long entriesPerJob = Integer.MAX_VALUE;

    /**
     * By topic ID and queue ID, the first offset after {@link #cachedMovedIndex} plus one, or 0 if it is unknown. Looking it up for
     * every queue would take longer than moving the messages.
     */
    private Map<Integer, long[]> unmovedOffsets = Map.of();

    private long cachedMovedIndex;

    public RangeSelector(QueueIndex queues) {
        this.queues = queues;
    }

    /**
     * Selects the retained messages of the oldest entries that are not moved yet.
     *
     * @param topics all topics, listed after the entry at the index was applied
     */
    public Selection fromLog(List<TopicView> topics, long wantedIndex, long bytesMax) {
        long movedIndex = queues.movedIndex();
        var prefix = new LogPrefix(Math.min(wantedIndex, movedIndex + entriesPerJob), bytesMax);
        Map<Integer, long[]> known = cachedMovedIndex == movedIndex ? unmovedOffsets : Map.of();
        Map<Integer, long[]> offsets = new HashMap<>();
        for (TopicView topic : topics) {
            int topicId = topic.topicId();
            // Compaction moves its topic between two jobs.
            long[] unmoved = Arrays.copyOf(
                    queues.hasGaps(topicId) ? NONE : known.getOrDefault(topicId, NONE), topic.queueCount());
            offsets.put(topicId, unmoved);
            TopicIndexScanner scanner = queues.scanner(topicId);
            for (int id = 0; id < topic.queueCount(); id++) {
                int queueId = id;
                if (unmoved[queueId] == 0) {
                    MessagePosition first =
                            queues.firstMessageAtOrAfter(topicId, queueId, 0).orElse(null);
                    if (first != null && first.logIndex() > prefix.upToIndex) {
                        continue;
                    }
                    unmoved[queueId] = first != null && first.logIndex() <= queues.movedIndex(topicId)
                            ? queues.history().endOffset(topicId, queueId) + 1
                            : 0;
                }
                scanner.visitRanges(
                        queueId,
                        Math.max(unmoved[queueId] - 1, queues.minOffset(topicId, queueId)),
                        range -> prefix.add(new SelectedRange(topic, queueId, range)));
            }
        }
        prefix.ranges.forEach(
                each -> Objects.requireNonNull(offsets.get(each.topic().topicId()))[each.queueId()] =
                        each.range().endOffset() + 1);
        unmovedOffsets = offsets;
        cachedMovedIndex = prefix.upToIndex;
        long fitting = (long) ((prefix.upToIndex - movedIndex) * 0.9 / Math.max(prefix.fullness(), 1e-6));
        entriesPerJob =
                prefix.upToIndex == wantedIndex ? Integer.MAX_VALUE : Math.max(1, Math.min(Integer.MAX_VALUE, fitting));
        return new Selection(prefix.ranges, prefix.upToIndex, false);
    }

    /** Selects the oldest retained ranges of one topic, wherever they are stored, from the given offset of each queue on. */
    Selection fromOffsets(TopicView topic, long[] offsets, long wantedIndex, long bytesMax) {
        var prefix = new LogPrefix(wantedIndex, bytesMax);
        int topicId = topic.topicId();
        for (int id = 0; id < offsets.length; id++) {
            int queueId = id;
            queues.visitStoredRanges(
                    topicId,
                    queueId,
                    Math.max(offsets[queueId], queues.minOffset(topicId, queueId)),
                    queues.maxOffset(topicId, queueId),
                    range -> prefix.add(new SelectedRange(topic, queueId, range)));
        }
        return new Selection(prefix.ranges, prefix.upToIndex, false);
    }

    /** The ranges up to a log index, which is lowered whenever they do not fit into a job. */
    private static final class LogPrefix {

        final List<SelectedRange> ranges = new ArrayList<>();
        long upToIndex;
        private long bytesMax;
        private long bytes;

        LogPrefix(long upToIndex, long bytesMax) {
            this.upToIndex = upToIndex;
            this.bytesMax = bytesMax;
        }

        double fullness() {
            return Math.max((double) bytes / bytesMax, (double) ranges.size() / RANGES_MAX);
        }

        /** Returns whether the queue's next range may belong to the prefix too. */
        boolean add(SelectedRange selected) {
            if (selected.range().logIndex() > upToIndex) {
                return false;
            }
            ranges.add(selected);
            bytes += selected.estimatedBytes();
            if (fullness() > 1) {
                long[] indexes = ranges.stream()
                        .mapToLong(each -> each.range().logIndex())
                        .sorted()
                        .toArray();
                upToIndex = Math.max(indexes[0], indexes[indexes.length * 2 / 3] - 1);
                ranges.removeIf(each -> each.range().logIndex() > upToIndex);
                bytes = ranges.stream().mapToLong(SelectedRange::estimatedBytes).sum();
                bytesMax = Math.max(bytesMax, upToIndex == indexes[0] ? 2 * bytes : 0); // One entry is never split.
            }
            return true;
        }
    }

    /** Selects the retained messages of live files. */
    public Selection fromFiles(TopicCatalog topics, List<HistoryFile> files) {
        List<HistoryExtent> extents = files.stream()
                .flatMap(file -> queues.history().extentsOf(file.id()).stream())
                .sorted(Comparator.comparingInt(HistoryExtent::topicId)
                        .thenComparingInt(HistoryExtent::queueId)
                        .thenComparingLong(HistoryExtent::firstOffset))
                .toList();
        List<SelectedRange> ranges = new ArrayList<>();
        for (HistoryExtent extent : extents) {
            long from = Math.max(extent.firstOffset(), queues.minOffset(extent.topicId(), extent.queueId()));
            topics.topicIncludingDeleted(extent.topicId())
                    .ifPresent(topic -> queues.visitStoredRanges(
                            extent.topicId(),
                            extent.queueId(),
                            from,
                            extent.endOffset(),
                            range -> ranges.add(new SelectedRange(topic, extent.queueId(), range))));
        }
        long messages = extents.stream()
                .mapToLong(extent -> extent.endOffset() - extent.firstOffset())
                .sum();
        return new Selection(
                ranges,
                queues.movedIndex(),
                ranges.stream().mapToLong(each -> each.range().count()).sum() < messages);
    }
}
