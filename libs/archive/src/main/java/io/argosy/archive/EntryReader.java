package io.argosy.archive;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Reads backed-up log entries in order. Each call returns entries from one backup object. Only a limited number of
 * objects is downloaded ahead, so memory use does not depend on the size of the backup. After an exception, the next
 * call continues at the same entry. Not thread-safe.
 */
public final class EntryReader {

    private static final int READ_AHEAD_CHUNKS = 16;
    private static final long READ_AHEAD_BYTES = 3L * ChunkBuilder.TARGET_BYTES;

    public sealed interface Result {}

    /** A nonempty list of consecutive log entries, with the position of the entry just before them. */
    public record Entries(LogPosition previousPosition, List<ArchivedEntry> entries) implements Result {}

    /** The whole range has been read. */
    public record Finished() implements Result {}

    /** Every archived entry has been read. A later call may find more. */
    public record UpToDate() implements Result {}

    /** Every archived entry has been read, and no more will follow. */
    public record Sealed(Seal seal) implements Result {}

    /**
     * The backup does not contain the next entry, because it expired or was never uploaded. A restore can continue only
     * from a later checkpoint.
     */
    public record Unavailable(long index) implements Result {}

    /** A chunk that is being downloaded, and the index range to take from it. */
    private record Pending(long fromIndex, long toIndex, int sizeBytes, Download<Chunk> download) {}

    private final Timeline timeline;
    private final long toIndex;
    private final Executor executor;
    private final Deque<Pending> pending = new ArrayDeque<>();
    private @Nullable ChunkCursor cursor;
    /** The index of the first log entry whose download has not been started. */
    private long nextDownloadIndex;

    EntryReader(Timeline timeline, long fromIndex, long toIndex, Executor executor) {
        this.timeline = timeline;
        this.nextDownloadIndex = fromIndex;
        this.toIndex = toIndex;
        this.executor = executor;
    }

    /**
     * Returns the next log entries, or the reason why there are none. If all known entries have been read, it first
     * checks the object store once for newer ones.
     */
    public Result next() throws IOException {
        try {
            return read();
        } catch (DamagedObjectException e) {
            cancelReadAhead();
            JournalHead head = timeline.refresh();
            if (nextDownloadIndex <= head.start().index()) {
                return new Unavailable(nextDownloadIndex);
            }
            if (!head.containsRange(nextDownloadIndex, nextDownloadIndex, head.gaps())) {
                throw e;
            }
            Entries salvaged = timeline.salvageReaderOrThrow(e).read(nextDownloadIndex, toIndex);
            nextDownloadIndex += salvaged.entries().size();
            return salvaged;
        } catch (IOException e) {
            cancelReadAhead();
            throw e;
        }
    }

    private Result read() throws IOException {
        JournalHead head = timeline.head();
        requestChunks(head);
        if (pending.isEmpty()
                && nextDownloadIndex <= toIndex
                && nextDownloadIndex > head.lastPosition().index()) {
            head = timeline.refresh();
            requestChunks(head);
        }
        Pending first = pending.peekFirst();
        if (first != null) {
            Chunk chunk = first.download().await();
            pending.removeFirst();
            return chunk.entriesBetween(first.fromIndex(), first.toIndex());
        }
        if (nextDownloadIndex > toIndex) {
            return new Finished();
        }
        if (nextDownloadIndex <= head.lastPosition().index()) {
            return new Unavailable(nextDownloadIndex);
        }
        return head.seal().<Result>map(Sealed::new).orElseGet(UpToDate::new);
    }

    private void requestChunks(JournalHead head) throws IOException {
        while (nextDownloadIndex <= toIndex
                && head.containsRange(nextDownloadIndex, nextDownloadIndex, head.gaps())
                && pending.size() < READ_AHEAD_CHUNKS
                && pending.stream().mapToLong(Pending::sizeBytes).sum() < READ_AHEAD_BYTES) {
            JournalSection section = head.sectionOf(nextDownloadIndex);
            ChunkRef chunk;
            try {
                if (cursor == null || !cursor.timeline().equals(section.timeline())) {
                    cursor = new ChunkCursor(timeline.journal(), section, nextDownloadIndex, executor);
                }
                chunk = cursor.chunkOf(nextDownloadIndex, section);
            } catch (IOException e) {
                if (pending.isEmpty()) {
                    throw e;
                }
                // Do not throw yet, so that the caller first gets the entries that are already being downloaded. A
                // later call repeats the failed read.
                cursor = null;
                return;
            }
            long lastIndex = Math.min(chunk.lastPosition().index(), Math.min(section.lastIndex(), toIndex));
            Download<Chunk> download = new Download<>(executor, () -> timeline.readChunk(chunk));
            pending.add(new Pending(nextDownloadIndex, lastIndex, chunk.object().contentBytes(), download));
            nextDownloadIndex = lastIndex + 1;
        }
    }

    private void cancelReadAhead() {
        if (!pending.isEmpty()) {
            nextDownloadIndex = pending.getFirst().fromIndex();
        }
        pending.forEach(chunk -> chunk.download().cancel());
        pending.clear();
        cursor = null;
    }
}
