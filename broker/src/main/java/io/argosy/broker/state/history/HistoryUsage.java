package io.argosy.broker.state.history;

import io.argosy.broker.state.history.HistoryFile.TopicPart;
import io.argosy.broker.state.topic.TopicCatalog;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Measures how much of the live files is retained, from their extents. Within an extent, every message counts with the average
 * size. Thread-safe; methods may block on the state store.
 */
public final class HistoryUsage {

    /**
     * A topic's moved messages.
     *
     * @param storedBytes its part of the live files, including deleted messages
     * @param retainedBytes the part of {@code storedBytes} that is not deleted
     * @param retainedLogBytes the size that the retained messages had in the log
     */
    public record TopicUsage(long storedBytes, long retainedBytes, long retainedLogBytes) {

        public static final TopicUsage NONE = new TopicUsage(0, 0, 0);
    }

    /** The retained part of each of a topic's files, by file ID, for the given start offsets. */
    @SuppressWarnings("ArrayRecordComponent") // The array is never changed, and is compared by identity.
    private record Measurement(
            long[] startOffsets, List<HistoryFile> files, Map<Long, TopicPart> retained, TopicUsage total) {}

    private final HistoryTable table;
    private final StartOffsets startOffsets;
    private final TopicCatalog topics;
    private final Map<Integer, Measurement> measurements = new ConcurrentHashMap<>();
    private volatile FilesByTopic filesByTopic;

    private record FilesByTopic(HistoryManifest manifest, Map<Integer, List<HistoryFile>> files) {

        static FilesByTopic of(HistoryManifest manifest) {
            Map<Integer, List<HistoryFile>> files = new HashMap<>();
            for (HistoryFile file : manifest.files().values()) {
                if (file.hasLiveExtents()) {
                    file.topics()
                            .forEach(part -> files.computeIfAbsent(part.topicId(), id -> new ArrayList<>())
                                    .add(file));
                }
            }
            return new FilesByTopic(manifest, files);
        }
    }

    public HistoryUsage(HistoryTable table, StartOffsets startOffsets, TopicCatalog topics) {
        this.table = table;
        this.startOffsets = startOffsets;
        this.topics = topics;
        this.filesByTopic = FilesByTopic.of(table.manifest());
    }

    public TopicUsage of(int topicId) {
        return measure(topicId).map(Measurement::total).orElse(TopicUsage.NONE);
    }

    /** Returns the bytes of a live file that its retained messages take; 0 only if it has none. */
    public long retainedBytes(HistoryFile file) {
        long bytes = 0;
        for (TopicPart part : file.topics()) {
            if (topics.topicIncludingDeleted(part.topicId()).isPresent()) {
                bytes += measure(part.topicId())
                        .map(found -> found.retained.get(file.id()))
                        .orElse(part)
                        .fileBytes();
            }
        }
        return bytes;
    }

    @SuppressWarnings("ReferenceEquality") // A change replaces the manifest, and only then can its files differ.
    private Optional<Measurement> measure(int topicId) {
        FilesByTopic current = filesByTopic;
        if (current.manifest != table.manifest()) {
            current = FilesByTopic.of(table.manifest());
            filesByTopic = current;
            measurements.keySet().retainAll(current.files.keySet());
        }
        List<HistoryFile> files = current.files.get(topicId);
        if (files == null) {
            return Optional.empty();
        }
        long[] offsets = startOffsets.ofTopic(topicId);
        Measurement known = measurements.get(topicId);
        if (known == null || known.startOffsets != offsets || !known.files.equals(files)) {
            known = measure(current.manifest, topicId, offsets, files);
            measurements.put(topicId, known);
        }
        return Optional.of(known);
    }

    private Measurement measure(HistoryManifest manifest, int topicId, long[] offsets, List<HistoryFile> files) {
        Map<Long, TopicPart> parts = new HashMap<>();
        files.forEach(file -> file.topics().stream()
                .filter(part -> part.topicId() == topicId)
                .forEach(part -> parts.put(file.id(), part)));
        long storedBytes =
                parts.values().stream().mapToLong(TopicPart::fileBytes).sum();
        for (int queueId = 0; queueId < offsets.length; queueId++) {
            long start = offsets[queueId];
            if (start > 0) {
                table.visitExtents(manifest, topicId, queueId, located -> {
                    HistoryExtent extent = located.extent();
                    double deleted = extent.fractionBelow(start);
                    parts.computeIfPresent(
                            located.file().id(),
                            (id, part) -> new TopicPart(
                                    topicId,
                                    part.fileBytes() - (long) (deleted * extent.fileBytes()),
                                    part.logBytes() - (long) (deleted * extent.logBytes())));
                    return extent.endOffset() < start;
                });
            }
        }
        return new Measurement(
                offsets,
                files,
                parts,
                new TopicUsage(
                        storedBytes,
                        parts.values().stream().mapToLong(TopicPart::fileBytes).sum(),
                        parts.values().stream().mapToLong(TopicPart::logBytes).sum()));
    }
}
