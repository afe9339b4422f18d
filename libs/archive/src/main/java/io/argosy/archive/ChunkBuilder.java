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

    private final LogPosition previousPosition;
    private final List<ArchivedEntry> entries = new ArrayList<>();
    private LogPosition lastPosition;
    private int sizeBytes;

    /** Starts an empty chunk whose first log entry will be the one after {@code previousPosition}. */
    public ChunkBuilder(LogPosition previousPosition) {
        this.previousPosition = previousPosition;
        this.lastPosition = previousPosition;
    }

    /**
     * Adds the next entry, and raises its time to that of the preceding entry if necessary. The payload is not copied,
     * and must not change until the chunk is uploaded.
     */
    public void add(ArchivedEntry entry) {
        if (entry.index() != lastPosition.index() + 1) {
            throw new IllegalArgumentException(
                    "entry " + entry.index() + " does not follow entry " + lastPosition.index());
        }
        ByteBuffer payload = entry.payload();
        long timeMillis = Math.max(lastPosition.timeMillis(), entry.timeMillis());
        ArchivedEntry added =
                new ArchivedEntry(entry.index(), entry.term(), entry.type(), timeMillis, entry.payloadCrc(), payload);
        entries.add(added);
        lastPosition = added.position();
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

    public LogPosition previousPosition() {
        return previousPosition;
    }

    /** Returns the last entry that was added, or {@link #previousPosition()} if the chunk is empty. */
    public LogPosition lastPosition() {
        return lastPosition;
    }

    Chunk build() {
        return new Chunk(previousPosition, List.copyOf(entries));
    }
}
