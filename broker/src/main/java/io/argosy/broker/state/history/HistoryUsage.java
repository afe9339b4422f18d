package io.argosy.broker.state.history;

import io.argosy.broker.state.history.HistoryFile.TopicPart;
import io.argosy.broker.state.history.HistoryFileSet.TopicTotals;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Measures how much of the live files is retained: the manifest's totals, minus the extents below the start offsets. Within an
 * extent, every message counts with the average size. Thread-safe; methods may block on the state store.
 */
public final class HistoryUsage {

    /**
     * A topic's moved messages.
     *
     * @param storedBytes its part of the live files, including deleted messages
     * @param retainedBytes the part of {@code storedBytes} that is not deleted
     * @param retainedLogBytes the size that the retained messages had in the log
     * @param offloadedBytes the part of {@code retainedBytes} that is in offloaded files
     */
    public record TopicUsage(long storedBytes, long retainedBytes, long retainedLogBytes, long offloadedBytes) {
        public static final TopicUsage NONE = new TopicUsage(0, 0, 0, 0);
    }

    /**
     * A truncation can delete years of offloaded files, and dropping them takes long. Meanwhile, each measurement of the topic visits only
     * this many extents, and at least a few per queue, and then estimates.
     */
    private static final int OFFLOADED_EXTENTS_VISITED_MAX = 2048;

    private static final int OFFLOADED_EXTENTS_PER_QUEUE_MIN = 4;

    /**
     * A topic's usage for the given start offsets and files.
     *
     * @param deletedBytes by file ID; null if the usage is an estimate
     */
    @SuppressWarnings("ArrayRecordComponent") // The array is never changed, and is compared by identity.
    private record Measurement(
            long[] startOffsets,
            TopicTotals totals,
            @Nullable Map<Long, Long> deletedBytes,
            TopicUsage usage) {}

    private final HistoryTable table;
    private final StartOffsets startOffsets;
    private final TopicCatalog topics;
    private final Map<Integer, Measurement> measurements = new ConcurrentHashMap<>();

    public HistoryUsage(HistoryTable table, StartOffsets startOffsets, TopicCatalog topics) {
        this.table = table;
        this.startOffsets = startOffsets;
        this.topics = topics;
        table.onChange(() -> measurements
                .keySet()
                .removeIf(id -> table.manifest().fileSet().totalsOf(id).fileCount() == 0));
    }

    public TopicUsage of(int topicId) {
        return measure(topicId).map(Measurement::usage).orElse(TopicUsage.NONE);
    }

    /** Returns the bytes of a live file that its retained messages take; 0 only if it has none. */
    public long retainedBytes(HistoryFile file) {
        long bytes = 0;
        for (TopicPart part : file.topics()) {
            if (topics.topicIncludingDeleted(part.topicId()).isPresent()) {
                bytes += part.fileBytes() - deletedBytes(file, part.topicId());
            }
        }
        return bytes;
    }

    private long deletedBytes(HistoryFile file, int topicId) {
        Measurement measurement = measure(topicId).orElse(null);
        if (measurement == null) {
            return 0;
        }
        if (measurement.deletedBytes != null) {
            return measurement.deletedBytes.getOrDefault(file.id(), 0L);
        }
        long bytes = 0;
        for (HistoryExtent extent : table.extentsOf(file.id())) {
            if (extent.topicId() == topicId) {
                bytes += extent.fileBytes() - extent.fileBytesFrom(startOffsets.get(topicId, extent.queueId()));
            }
        }
        return bytes;
    }

    @SuppressWarnings("ReferenceEquality") // Other files can have equal totals, but not the same instance.
    private Optional<Measurement> measure(int topicId) {
        HistoryManifest manifest = table.manifest();
        TopicTotals totals = manifest.fileSet().totalsOf(topicId);
        if (totals.fileCount() == 0) {
            return Optional.empty();
        }
        long[] offsets = startOffsets.ofTopic(topicId);
        Measurement known = measurements.get(topicId);
        if (known == null || known.startOffsets != offsets || known.totals != totals) {
            known = measure(manifest, topicId, offsets, totals);
            measurements.put(topicId, known);
        }
        return Optional.of(known);
    }

    private Measurement measure(HistoryManifest manifest, int topicId, long[] offsets, TopicTotals totals) {
        int extentsMax = totals.offloadedBytes() == 0
                ? Integer.MAX_VALUE
                : Math.max(OFFLOADED_EXTENTS_VISITED_MAX, OFFLOADED_EXTENTS_PER_QUEUE_MIN * offsets.length);
        if (totals.fileCount() > extentsMax && Arrays.stream(offsets).anyMatch(start -> start > 0)) {
            // Each dropped file causes a new measurement, whose visit would be in vain while this many files remain to
            // be dropped.
            TopicUsage usage = estimate(topicId, totals);
            double deletedShare = 1 - (double) usage.retainedBytes / Math.max(1, usage.storedBytes);
            if (deletedShare * totals.fileCount() >= extentsMax) {
                return new Measurement(offsets, totals, null, usage);
            }
        }
        var deleted = new DeletedExtents();
        for (int queueId = 0; queueId < offsets.length; queueId++) {
            long start = offsets[queueId];
            if (start > 0) {
                table.visitExtents(
                        manifest,
                        topicId,
                        queueId,
                        located -> deleted.add(located, start) && deleted.count < extentsMax);
            }
            if (deleted.count >= extentsMax) {
                return new Measurement(offsets, totals, null, estimate(topicId, totals));
            }
        }
        return new Measurement(offsets, totals, deleted.bytesByFileId, deleted.subtractFrom(totals));
    }

    /** The first and the last retained extent of a queue give the size in the log. It is converted with the topic's average. */
    private TopicUsage estimate(int topicId, TopicTotals totals) {
        int queueCount =
                topics.topicIncludingDeleted(topicId).map(TopicView::queueCount).orElse(0);
        long logBytes = 0;
        for (int queueId = 0; queueId < queueCount; queueId++) {
            long start = startOffsets.get(topicId, queueId);
            HistoryExtent first = table.extentAtOrAfter(topicId, queueId, start)
                    .map(HistoryTable.Located::extent)
                    .orElse(null);
            if (first != null) {
                long endBytes = table.lastExtent(topicId, queueId).orElse(first).queueBytesAtEnd();
                logBytes +=
                        endBytes - first.queueBytesBefore() - (long) (first.fractionBelow(start) * first.logBytes());
            }
        }
        long fileBytes = (long) (totals.fileBytes() * Math.min(1, (double) logBytes / Math.max(1, totals.logBytes())));
        return new TopicUsage(totals.fileBytes(), fileBytes, logBytes, Math.min(fileBytes, totals.offloadedBytes()));
    }

    private static final class DeletedExtents {
        int count;
        final Map<Long, Long> bytesByFileId = new HashMap<>();
        private long fileBytes;
        private long logBytes;
        private long offloadedBytes;

        /** Adds the part of the extent below the start offset, and returns whether the queue's next extent has such a part too. */
        boolean add(HistoryTable.Located located, long startOffset) {
            count++;
            HistoryExtent extent = located.extent();
            double fraction = extent.fractionBelow(startOffset);
            long bytes = (long) (fraction * extent.fileBytes());
            bytesByFileId.merge(located.file().id(), bytes, Long::sum);
            fileBytes += bytes;
            logBytes += (long) (fraction * extent.logBytes());
            offloadedBytes += located.file().isOffloaded() ? bytes : 0;
            return extent.endOffset() < startOffset;
        }

        TopicUsage subtractFrom(TopicTotals totals) {
            return new TopicUsage(
                    totals.fileBytes(),
                    totals.fileBytes() - fileBytes,
                    totals.logBytes() - logBytes,
                    totals.offloadedBytes() - offloadedBytes);
        }
    }
}
