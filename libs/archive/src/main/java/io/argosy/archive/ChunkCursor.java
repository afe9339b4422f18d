package io.argosy.archive;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.UUID;
import java.util.concurrent.Executor;

/**
 * Finds the backup objects (chunks) that hold given log entries, by reading a range of journal records in order. Checks
 * that each record contains the hash of its predecessor. Not thread-safe.
 */
final class ChunkCursor {

    private static final int READ_AHEAD_RECORDS = 8;

    private final Journal journal;
    private final Executor executor;
    private final Deque<Download<JournalRecord>> downloads = new ArrayDeque<>();
    private JournalRecord record;

    /** Positions the cursor at the journal record that covers the given log index. */
    ChunkCursor(Journal journal, JournalSection section, long index, Executor executor) throws IOException {
        this.journal = journal.forSection(section);
        this.executor = executor;
        this.record = this.journal.findFirstMatchingRecord(section, last -> last.index() >= index);
    }

    UUID timeline() {
        return journal.layout().timeline();
    }

    /**
     * Returns the chunk that holds the log entry with this index. The index must not be lower than in the previous
     * call. The cursor must not be used again after an exception.
     *
     * @param section the range of journal records to search, which must cover the entry; it may have grown since the
     *     last call
     */
    ChunkRef chunkOf(long index, JournalSection section) throws IOException {
        while (record.lastPosition().index() < index && record.number() < section.lastRecordNumber()) {
            while (downloads.size() < READ_AHEAD_RECORDS
                    && record.number() + downloads.size() < section.lastRecordNumber()) {
                long number = record.number() + downloads.size() + 1;
                downloads.add(new Download<>(executor, () -> journal.read(number)));
            }
            JournalRecord next = downloads.removeFirst().await();
            journal.checkHashChain(record, next);
            record = next;
        }
        for (ChunkRef chunk : record.chunks()) {
            if (chunk.previousPosition().index() < index
                    && index <= chunk.lastPosition().index()) {
                return chunk;
            }
        }
        throw new DamagedObjectException(
                journal.layout().journalRecordKey(record.number()), "does not list entry " + index);
    }
}
