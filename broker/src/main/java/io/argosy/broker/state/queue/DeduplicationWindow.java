package io.argosy.broker.state.queue;

import java.util.Arrays;

/**
 * Remembers recently published message ids, to detect duplicates (D15). Each id is kept as a 128-bit hash with the
 * message's queue and offset. Ids are evicted one log entry at a time, when the entry is too old or more than
 * {@code messageIdsMax} messages are remembered. The contents depend only on the log, so they are the same on all replicas.
 * Applier thread only.
 *
 * <p>The ids are stored as numbered records in fixed-size arrays (chunks) in log order, so memory use follows the
 * traffic. An open-addressing hash table maps an id's hash to its record number. Each id takes 36 to 52 bytes.
 */
final class DeduplicationWindow {

    private static final int CHUNK_BITS = 10;
    private static final int RECORDS_PER_CHUNK = 1 << CHUNK_BITS;
    private static final int HASH_TABLE_SIZE_MIN = 1 << 8;

    /**
     * A slot stores a record number in these low bits. The other bits are a fingerprint of the hash, so that a lookup
     * rarely reads the record of another id, which would be a cache miss. A free slot is 0.
     */
    private static final int RECORD_NUMBER_BITS = 23;

    private static final int RECORD_NUMBER_MASK = (1 << RECORD_NUMBER_BITS) - 1;

    private static final Chunk NO_CHUNK = new Chunk(0);

    private final long windowMillis;
    private final int messageIdsMax;

    // A ring of fixed-size chunks that store the message id records. Record n is in chunks[(n >>> CHUNK_BITS) &
    // (chunks.length - 1)].
    private Chunk[] chunks = emptyChunkDirectory(16);
    private int firstRecord;
    private int recordCount;

    private final LogEntryRing entries = new LogEntryRing();
    private long totalMessageCount;
    private long evictedEntryCount;

    private int[] hashTable = new int[HASH_TABLE_SIZE_MIN];

    private int lastMatchQueueId;
    private long lastMatchOffset;

    DeduplicationWindow(long windowMillis, int messageIdsMax) {
        // The other half of the record numbers leaves room for the ids that a log entry adds before the eviction.
        if (messageIdsMax > RECORD_NUMBER_MASK / 2) {
            throw new IllegalArgumentException("a window cannot hold " + messageIdsMax + " message ids");
        }
        this.windowMillis = windowMillis;
        this.messageIdsMax = messageIdsMax;
    }

    DeduplicationWindow emptyCopy() {
        return new DeduplicationWindow(windowMillis, messageIdsMax);
    }

    /** Forgets the message ids of all log entries that are older than the deduplication period at the given time. */
    void expire(long nowMillis) {
        while (entries.size > 0 && entries.firstTimeMillis() + windowMillis <= nowMillis) {
            evictFirstEntry();
        }
    }

    /** Looks up a 128-bit id hash. On a hit, {@link #lastMatchQueueId} and {@link #lastMatchOffset} locate the original. */
    boolean find(long high, long low) {
        int mask = hashTable.length - 1;
        int fingerprint = fingerprintOf(low);
        for (int slot = (int) low & mask; hashTable[slot] != 0; slot = (slot + 1) & mask) {
            if ((hashTable[slot] & ~RECORD_NUMBER_MASK) != fingerprint) {
                continue;
            }
            int record = hashTable[slot] & RECORD_NUMBER_MASK;
            Chunk chunk = chunkOf(record);
            int at = record & (RECORDS_PER_CHUNK - 1);
            if (chunk.hashLow[at] == low && chunk.hashHigh[at] == high) {
                lastMatchQueueId = chunk.queueId[at];
                lastMatchOffset = chunk.offset[at];
                return true;
            }
        }
        return false;
    }

    int lastMatchQueueId() {
        return lastMatchQueueId;
    }

    long lastMatchOffset() {
        return lastMatchOffset;
    }

    /** Remembers a new message id's hash. Call {@link #finishLogEntry} after adding all ids of a log entry. */
    void add(long high, long low, int queueId, long offset) {
        int record = (firstRecord + recordCount) & RECORD_NUMBER_MASK;
        int at = record & (RECORDS_PER_CHUNK - 1);
        if (at == 0) {
            newChunk(record);
        }
        Chunk chunk = chunkOf(record);
        chunk.hashHigh[at] = high;
        chunk.hashLow[at] = low;
        chunk.queueId[at] = queueId;
        chunk.offset[at] = offset;
        recordCount++;
        if (recordCount * 2 > hashTable.length) {
            rehash(hashTable.length * 2);
        } else {
            addToHashTable(record, low);
        }
    }

    /**
     * Records that all message ids of a log entry have been added, and evicts the oldest entries if too many messages
     * are remembered.
     *
     * @param messageCount the number of messages in the entry. Duplicates are included, so that eviction does not
     *     depend on which ids were remembered earlier
     * @param added the number of ids added since the previous entry
     */
    void finishLogEntry(long timeMillis, int messageCount, int added) {
        entries.add(timeMillis, messageCount, added);
        totalMessageCount += messageCount;
        while (totalMessageCount > messageIdsMax) {
            evictFirstEntry();
        }
    }

    int size() {
        return recordCount;
    }

    /** Returns the number of log entries evicted since startup. Entries are evicted in log order. */
    long evictedEntryCount() {
        return evictedEntryCount;
    }

    private void evictFirstEntry() {
        totalMessageCount -= entries.firstMessageCount();
        for (int left = entries.firstRecordCount(); left > 0; left--) {
            evictFirstRecord();
        }
        entries.removeFirst();
        evictedEntryCount++;
        if (hashTable.length > HASH_TABLE_SIZE_MIN && recordCount * 16 < hashTable.length) {
            rehash(hashTable.length / 4);
        }
    }

    private void evictFirstRecord() {
        int record = firstRecord;
        Chunk chunk = chunkOf(record);
        int at = record & (RECORDS_PER_CHUNK - 1);
        removeFromHashTable(record, chunk.hashLow[at]);
        firstRecord = (record + 1) & RECORD_NUMBER_MASK;
        recordCount--;
        if (at == RECORDS_PER_CHUNK - 1) {
            chunks[chunkDirectorySlot(record)] = NO_CHUNK;
        }
    }

    // The following methods manage the chunks that store the message id records.

    private Chunk chunkOf(int record) {
        return chunks[chunkDirectorySlot(record)];
    }

    private int chunkDirectorySlot(int record) {
        return (record >>> CHUNK_BITS) & (chunks.length - 1);
    }

    private void newChunk(int record) {
        if (chunks[chunkDirectorySlot(record)] != NO_CHUNK) {
            growChunkDirectory();
        }
        chunks[chunkDirectorySlot(record)] = new Chunk(RECORDS_PER_CHUNK);
    }

    private void growChunkDirectory() {
        Chunk[] old = chunks;
        chunks = emptyChunkDirectory(old.length * 2);
        int first = firstRecord & -RECORDS_PER_CHUNK;
        for (int i = 0; i < old.length; i++) {
            int record = (first + i * RECORDS_PER_CHUNK) & RECORD_NUMBER_MASK;
            chunks[chunkDirectorySlot(record)] = old[(record >>> CHUNK_BITS) & (old.length - 1)];
        }
    }

    private static Chunk[] emptyChunkDirectory(int length) {
        Chunk[] directory = new Chunk[length];
        Arrays.fill(directory, NO_CHUNK);
        return directory;
    }

    private static final class Chunk {
        final long[] hashHigh;
        final long[] hashLow;
        final long[] offset;
        final int[] queueId;

        Chunk(int records) {
            hashHigh = new long[records];
            hashLow = new long[records];
            offset = new long[records];
            queueId = new int[records];
        }
    }

    // The following methods manage the hash table, which uses linear probing and is at most half full.

    /** Returns bits of the hash that do not select the slot. The result is never 0. */
    private static int fingerprintOf(long low) {
        return ((int) (low >>> Integer.SIZE) | Integer.MIN_VALUE) & ~RECORD_NUMBER_MASK;
    }

    private void addToHashTable(int record, long low) {
        int mask = hashTable.length - 1;
        int slot = (int) low & mask;
        while (hashTable[slot] != 0) {
            slot = (slot + 1) & mask;
        }
        hashTable[slot] = fingerprintOf(low) | record;
    }

    /** Shifts later records back into the freed slot, so that linear probing still finds them. */
    private void removeFromHashTable(int record, long low) {
        int mask = hashTable.length - 1;
        int gap = (int) low & mask;
        while (hashTable[gap] != (fingerprintOf(low) | record)) {
            gap = (gap + 1) & mask;
        }
        for (int slot = (gap + 1) & mask; hashTable[slot] != 0; slot = (slot + 1) & mask) {
            int other = hashTable[slot] & RECORD_NUMBER_MASK;
            int home = (int) chunkOf(other).hashLow[other & (RECORDS_PER_CHUNK - 1)] & mask;
            if (((slot - home) & mask) >= ((slot - gap) & mask)) {
                hashTable[gap] = hashTable[slot];
                gap = slot;
            }
        }
        hashTable[gap] = 0;
    }

    private void rehash(int length) {
        hashTable = new int[length];
        for (int i = 0; i < recordCount; i++) {
            int record = (firstRecord + i) & RECORD_NUMBER_MASK;
            addToHashTable(record, chunkOf(record).hashLow[record & (RECORDS_PER_CHUNK - 1)]);
        }
    }

    /**
     * A growable ring buffer with the timestamp, message count and number of remembered ids of each log entry. It lets
     * the ids be evicted one whole entry at a time.
     */
    private static final class LogEntryRing {

        private static final int LENGTH_MIN = 16;

        private long[] timeMillis = new long[LENGTH_MIN];
        private int[] messageCounts = new int[LENGTH_MIN];
        private int[] recordCounts = new int[LENGTH_MIN];
        private int head;
        private int size;

        void add(long time, int messageCount, int recordCount) {
            if (size == timeMillis.length) {
                resize(size * 2);
            }
            int at = (head + size++) & (timeMillis.length - 1);
            timeMillis[at] = time;
            messageCounts[at] = messageCount;
            recordCounts[at] = recordCount;
        }

        long firstTimeMillis() {
            return timeMillis[head];
        }

        int firstMessageCount() {
            return messageCounts[head];
        }

        int firstRecordCount() {
            return recordCounts[head];
        }

        void removeFirst() {
            head = (head + 1) & (timeMillis.length - 1);
            size--;
            if (timeMillis.length > LENGTH_MIN && size * 8 < timeMillis.length) {
                resize(timeMillis.length / 2);
            }
        }

        private void resize(int length) {
            long[] times = new long[length];
            int[] messageCounts = new int[length];
            int[] recordCounts = new int[length];
            for (int i = 0; i < size; i++) {
                int at = (head + i) & (timeMillis.length - 1);
                times[i] = timeMillis[at];
                messageCounts[i] = this.messageCounts[at];
                recordCounts[i] = this.recordCounts[at];
            }
            timeMillis = times;
            this.messageCounts = messageCounts;
            this.recordCounts = recordCounts;
            head = 0;
        }
    }
}
