package io.argosy.broker.state.history;

import io.argosy.broker.state.history.HistoryFile.TopicPart;
import io.argosy.broker.state.history.HistoryFileSet.TopicTotals;
import io.argosy.broker.state.topic.TopicCatalog;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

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

    /** The deleted bytes of a topic by file ID, for the given start offsets and files. */
    @SuppressWarnings("ArrayRecordComponent") // The array is never changed, and is compared by identity.
    private record Measurement(
            long[] startOffsets, TopicTotals totals, Map<Long, Long> deletedBytes, TopicUsage usage) {}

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
                bytes += part.fileBytes()
                        - measure(part.topicId())
                                .map(found -> found.deletedBytes.get(file.id()))
                                .orElse(0L);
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
            var deleted = new DeletedExtents();
            for (int queueId = 0; queueId < offsets.length; queueId++) {
                long start = offsets[queueId];
                if (start > 0) {
                    table.visitExtents(manifest, topicId, queueId, located -> deleted.add(located, start));
                }
            }
            known = new Measurement(offsets, totals, deleted.bytesByFileId, deleted.subtractFrom(totals));
            measurements.put(topicId, known);
        }
        return Optional.of(known);
    }

    private static final class DeletedExtents {
        final Map<Long, Long> bytesByFileId = new HashMap<>();
        private long fileBytes;
        private long logBytes;
        private long offloadedBytes;

        /** Adds the part of the extent below the start offset, and returns whether the queue's next extent has such a part too. */
        boolean add(HistoryTable.Located located, long startOffset) {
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
