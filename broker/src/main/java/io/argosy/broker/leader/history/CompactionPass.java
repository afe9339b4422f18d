package io.argosy.broker.leader.history;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.CompactionProgress;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryFileWriter;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Compacts one topic up to a log index. A round maps the keys of the messages that are not compacted yet, and then rewrites the
 * topic's files and its part of the log. Each job leaves a valid state, and other jobs may run between the steps. Only the last
 * commit records the pass as finished, so an interrupted pass starts again. Runs on the thread of its {@link JobSteps}.
 */
final class CompactionPass {

    /** Each round has the first three phases. Rewriting the log takes space, which only the next trim frees. */
    enum Phase {
        MAPPING_KEYS,
        REWRITING_FILES,
        REWRITING_LOG,
        FINISHED
    }

    /** Fits into one run of the {@link PayloadSorter}, so that mapping writes no temporary file. */
    private static final long MAPPED_BYTES_PER_STEP = 8 << 20;

    private final ReplicatedState state;
    private final QueueIndex queues;
    private final HistoryJob job;
    private final JobSteps steps;
    private final InstantSource clock;
    private final TopicView topic;
    private final DirtySection dirty;
    private final KeyOffsetMap map;
    private final long expiredTombstoneIndex;

    private final long startMillis;
    private boolean leavesTombstones;

    // The progress of the current round.
    private long[] unmappedOffsets;
    private Phase phase = Phase.MAPPING_KEYS;
    private final Set<Long> doneFileIds = new HashSet<>();

    CompactionPass(Compactor.Dependencies dependencies, TopicView topic, DirtySection dirty, long jobBytes) {
        this.state = dependencies.state();
        this.queues = state.queues();
        this.job = dependencies.job();
        this.steps = dependencies.steps();
        this.clock = dependencies.clock();
        this.topic = topic;
        this.dirty = dirty;

        this.startMillis = clock.millis();
        this.map = new KeyOffsetMap(topic.queueCount(), dirty.offsetCount(), jobBytes);
        this.expiredTombstoneIndex = progress()
                .expiredTombstoneIndex(clock.millis(), topic.compaction().deleteRetention());
        this.unmappedOffsets = dirty.firstOffsets().clone();
    }

    long elapsedMillis() {
        return clock.millis() - startMillis;
    }

    boolean isFinished() {
        return phase == Phase.FINISHED;
    }

    private CompactionProgress progress() {
        return state.history().manifest().compactionOf(topic.topicId());
    }

    /** Reads or rewrites about the given number of bytes. */
    CompletableFuture<Void> runStep(long bytesMax) throws IOException {
        if (phase == Phase.MAPPING_KEYS) {
            return mapKeys(bytesMax);
        }
        // Files come first, because rewriting them frees space.
        var selector = new RangeSelector(queues);
        List<HistoryFile> files = nextFiles(Math.min(bytesMax, HistoryFileWriter.FILE_BYTES_MAX));
        phase = files.isEmpty() ? Phase.REWRITING_LOG : Phase.REWRITING_FILES;
        if (!files.isEmpty()) {
            return rewrite(selector.fromFiles(state.topics(), files).ranges(), files, progress());
        }
        if (queues.movedIndex(topic.topicId()) < dirty.endIndex()) {
            long[] unmoved = new long[topic.queueCount()];
            Arrays.setAll(unmoved, queueId -> state.history().endOffset(topic.topicId(), queueId));
            RangeSelector.Selection part = selector.fromOffsets(topic, unmoved, dirty.endIndex(), bytesMax);
            return rewrite(part.ranges(), List.of(), progress().withMovedIndex(part.upToIndex()));
        }
        if (map.startNextRound()) {
            unmappedOffsets = dirty.firstOffsets().clone();
            phase = Phase.MAPPING_KEYS;
            doneFileIds.clear();
            return mapKeys(bytesMax);
        }
        return rewrite(List.of(), List.of(), finalProgress()).thenRun(() -> phase = Phase.FINISHED);
    }

    private CompletableFuture<Void> mapKeys(long bytesLeft) throws IOException {
        Arrays.setAll(
                unmappedOffsets, queueId -> map.coversPartOf(queueId) ? unmappedOffsets[queueId] : Long.MAX_VALUE);
        RangeSelector.Selection part =
                new RangeSelector(queues).fromOffsets(topic, unmappedOffsets, dirty.endIndex(), MAPPED_BYTES_PER_STEP);
        try (PayloadSorter payloads = job.sorterOf(part.ranges())) {
            while (payloads.hasUnreadEntries()) {
                payloads.readRun();
            }
            for (int i = 0; i < part.ranges().size(); i++) {
                SelectedRange next = part.ranges().get(i);
                if (!next.range().isGap() && !queues.isAborted(topic.topicId(), next.queueId(), next.range())) {
                    new OpenedRow(new JobRow(next, payloads.payloadAt(i))).forEachRecord((record, offset) -> {
                        ByteBuffer key = record.key();
                        if (key != null) {
                            map.put(map.keyOf(next.queueId(), key), offset);
                        }
                    });
                }
                unmappedOffsets[next.queueId()] = next.range().endOffset();
            }
        }
        boolean mapped = part.upToIndex() == dirty.endIndex();
        phase = mapped ? Phase.REWRITING_FILES : Phase.MAPPING_KEYS;
        return mapped || bytesLeft <= MAPPED_BYTES_PER_STEP
                ? CompletableFuture.completedFuture(null)
                : steps.runAfter(0, () -> mapKeys(bytesLeft - MAPPED_BYTES_PER_STEP));
    }

    /** Looks at the current manifest, because other jobs can have moved or merged the topic's messages. */
    private List<HistoryFile> nextFiles(long bytesMax) {
        List<HistoryFile> files = new ArrayList<>();
        long bytes = 0;
        for (HistoryFile file : state.history().manifest().localFilesIn(HistoryFile.State.LIVE)) {
            if (doneFileIds.contains(file.id()) || !hasCoveredMessages(file)) {
                doneFileIds.add(file.id());
            } else if (!files.isEmpty() && bytes + file.name().sizeBytes() > bytesMax) {
                break;
            } else {
                doneFileIds.add(file.id());
                files.add(file);
                bytes += file.name().sizeBytes();
            }
        }
        return files;
    }

    private boolean hasCoveredMessages(HistoryFile file) {
        return file.topics().stream().anyMatch(part -> part.topicId() == topic.topicId())
                && state.history().extentsOf(file.id()).stream()
                        .anyMatch(extent -> extent.topicId() == topic.topicId()
                                && extent.firstLogIndex() <= dirty.endIndex()
                                && map.coversPartOf(extent.queueId()));
    }

    private CompletableFuture<Void> rewrite(
            List<SelectedRange> ranges, List<HistoryFile> retired, CompactionProgress next) {
        return job.compact(ranges, retired, next, this::removeReplacedMessages, () -> {})
                .thenAccept(doneFileIds::addAll);
    }

    private List<JobRow> removeReplacedMessages(JobRow row) {
        SelectedRange selected = row.selected();
        ConsecutiveMessageRange range = selected.range();
        if (selected.topic().topicId() != topic.topicId()
                || range.logIndex() > dirty.endIndex()
                || !map.coversPartOf(selected.queueId())) {
            return List.of(row);
        }
        // Every gap is followed by a message, so that each reader reaches the end of the queue.
        long newestOffset = queues.stableOffset(topic.topicId(), selected.queueId()) - 1;
        if (queues.isAborted(topic.topicId(), selected.queueId(), range)) {
            return List.of(JobRow.ofAborted(selected, newestOffset + 1));
        }
        var opened = new OpenedRow(row);
        opened.forEachRecord((record, offset) -> {
            ByteBuffer bytes = record.key();
            KeyOffsetMap.Key key = bytes == null ? null : map.keyOf(selected.queueId(), bytes);
            if (key != null && map.covers(key) && offset < newestOffset) {
                boolean isTombstone = record.valueBytes() < 0;
                if (map.get(key) > offset || (isTombstone && range.logIndex() <= expiredTombstoneIndex)) {
                    opened.remove(offset);
                } else {
                    leavesTombstones |= isTombstone;
                }
            }
        });
        return opened.remainder(state.features().isOn(Feature.SPARSE_BATCHES));
    }

    /** Tombstones that already wait keep their time. Otherwise frequent passes would postpone their removal forever. */
    private CompactionProgress finalProgress() {
        CompactionProgress before = progress();
        long nowMillis = clock.millis();
        boolean earlierOnesWait = leavesTombstones && before.tombstoneIndex() > expiredTombstoneIndex;
        return new CompactionProgress(
                topic.topicId(),
                before.movedIndex(),
                dirty.endIndex(),
                dirty.endBytes(),
                nowMillis,
                earlierOnesWait ? before.tombstoneIndex() : leavesTombstones ? dirty.endIndex() : 0,
                earlierOnesWait ? before.tombstoneMillis() : nowMillis);
    }
}
