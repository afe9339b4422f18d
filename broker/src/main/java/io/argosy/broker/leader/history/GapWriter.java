package io.argosy.broker.leader.history;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.group.OffsetSet;
import io.argosy.broker.state.history.CompactionProgress;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryFileWriter;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.MessagePosition;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * One job that replaces messages of a topic by gaps, and keeps the other messages at their offsets. It rewrites history files, or else
 * moves the topic's oldest messages out of the log. Runs on the thread of its {@link JobSteps}.
 */
public final class GapWriter {

    private final QueueIndex queues;
    private final TopicView topic;
    private final Map<Integer, OffsetSet> removedByQueue;
    private final List<HistoryFile> retiredFiles;
    private final List<SelectedRange> ranges;
    private final CompactionProgress progress;

    /**
     * Selects about the given number of bytes. May block on the disk.
     *
     * @param removedByQueue the offsets to remove. They are below the stable offset, and the newest one stays unless it is aborted
     * @param files live files that hold such offsets, in the order in which they are rewritten
     */
    public GapWriter(
            ReplicatedState state,
            TopicView topic,
            Map<Integer, OffsetSet> removedByQueue,
            List<HistoryFile> files,
            long appliedIndex,
            long bytesMax) {
        this.queues = state.queues();
        this.topic = topic;
        this.removedByQueue = removedByQueue;
        this.retiredFiles = firstFiles(files, Math.min(bytesMax, HistoryFileWriter.FILE_BYTES_MAX));
        CompactionProgress before = state.history().manifest().compactionOf(topic.topicId());
        var selector = new RangeSelector(queues);
        if (retiredFiles.isEmpty()) {
            long[] unmoved = new long[topic.queueCount()];
            Arrays.setAll(unmoved, queueId -> state.history().endOffset(topic.topicId(), queueId));
            RangeSelector.Selection part =
                    selector.fromOffsets(topic, unmoved, Math.min(appliedIndex, lastRemovedLogIndex()), bytesMax);
            ranges = part.ranges();
            progress = before.withMovedIndex(Math.max(before.movedIndex(), part.upToIndex()));
        } else {
            ranges = selector.fromFiles(state.topics(), retiredFiles).ranges();
            progress = before;
        }
    }

    private static List<HistoryFile> firstFiles(List<HistoryFile> files, long bytesMax) {
        List<HistoryFile> first = new ArrayList<>();
        long bytes = 0;
        for (HistoryFile file : files) {
            bytes += file.name().sizeBytes();
            if (!first.isEmpty() && bytes > bytesMax) {
                break;
            }
            first.add(file);
        }
        return first;
    }

    private long lastRemovedLogIndex() {
        long logIndex = 0;
        for (Map.Entry<Integer, OffsetSet> queue : removedByQueue.entrySet()) {
            Optional<MessagePosition> last = queues.firstMessageAtOrAfter(
                    topic.topicId(), queue.getKey(), queue.getValue().endOffset() - 1);
            logIndex = Math.max(logIndex, last.map(MessagePosition::logIndex).orElse(0L));
        }
        return logIndex;
    }

    /** Returns by queue ID the offset after the topic's last selected message. The result is empty if the job has no work. */
    public Map<Integer, Long> endOffsets() {
        Map<Integer, Long> ends = new TreeMap<>();
        for (SelectedRange selected : ranges) {
            if (selected.topic().topicId() == topic.topicId()) {
                ends.merge(selected.queueId(), selected.range().endOffset(), Math::max);
            }
        }
        return ends;
    }

    /** @param beforeCommit runs once the new files are durable, and cancels the job by throwing an exception */
    public CompletableFuture<?> run(HistoryJob job, Runnable beforeCommit) {
        return job.compact(ranges, retiredFiles, progress, this::removeMessages, beforeCommit);
    }

    private List<JobRow> removeMessages(JobRow row) {
        SelectedRange selected = row.selected();
        ConsecutiveMessageRange range = selected.range();
        OffsetSet removed = removedByQueue.get(selected.queueId());
        if (selected.topic().topicId() != topic.topicId()
                || removed == null
                || removed.count(range.baseOffset(), range.endOffset()) == 0) {
            return List.of(row);
        }
        if (queues.isAborted(topic.topicId(), selected.queueId(), range)) {
            return List.of(JobRow.ofAborted(selected, queues.stableOffset(topic.topicId(), selected.queueId())));
        }
        if (removed.count(range.baseOffset(), range.endOffset()) == range.count()) {
            return List.of(JobRow.ofGap(selected.with(range.toGap())));
        }
        var opened = new OpenedRow(row);
        for (int position : range.positions()) {
            if (removed.contains(range.baseOffset() + position)) {
                opened.remove(range.baseOffset() + position);
            }
        }
        return opened.remainder(/* mayBeSparse= */ true);
    }
}
