package io.argosy.archive;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Collects consecutive log entries for one chunk, which is uploaded as one backup object. Not thread-safe. */
public final class ChunkBuilder {

    /** The size at which a chunk is full. The entry that reaches this size still belongs to the chunk. */
    public static final int TARGET_BYTES = 8 << 20;

    /** Bounds the memory of a chunk that consists of very small entries. */
    static final int ENTRIES_MAX = 32_768;

    private final LogPosition previous;
    private final List<ArchivedEntry> entries = new ArrayList<>();
    private LogPosition last;
    private int sizeBytes;

    /** Starts an empty chunk whose first log entry will be the one after {@code previous}. */
    public ChunkBuilder(LogPosition previous) {
        this.previous = previous;
        this.last = previous;
    }

    /**
     * Adds the next entry, and raises its time to that of the preceding entry if necessary. The payload is not copied,
     * and must not change until the chunk is uploaded.
     */
    public void add(ArchivedEntry entry) {
        if (entry.index() != last.index() + 1) {
            throw new IllegalArgumentException("entry " + entry.index() + " does not follow entry " + last.index());
        }
        ByteBuffer payload = entry.payload();
        long timeMillis = Math.max(last.timeMillis(), entry.timeMillis());
        ArchivedEntry added =
                new ArchivedEntry(entry.index(), entry.term(), entry.type(), timeMillis, entry.payloadCrc(), payload);
        entries.add(added);
        last = added.position();
        sizeBytes += Chunk.ENTRY_HEADER_BYTES + payload.remaining();
    }

    public boolean isEmpty() {
        return entries.isEmpty();
    }

    /** Returns whether the chunk must be uploaded before more entries are added. */
    public boolean isFull() {
        return sizeBytes >= TARGET_BYTES || entries.size() >= ENTRIES_MAX;
    }

    public int sizeBytes() {
        return sizeBytes;
    }

    public LogPosition previous() {
        return previous;
    }

    /** Returns the last entry that was added, or {@link #previous()} if the chunk is empty. */
    public LogPosition last() {
        return last;
    }

    Chunk build() {
        return new Chunk(previous, List.copyOf(entries));
    }
}
