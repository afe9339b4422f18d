package io.argosy.raft.core;

import io.argosy.raft.LogEntry;

/**
 * Hashes the applied log entries, so that replicas can detect that they applied different entries. There is one hash
 * for each block of 1,024 consecutive entries: {@code 1024 k + 1} to {@code 1024 (k + 1)}. The hashes are independent
 * of each other, so replicas that started at different indexes can still compare them. Payloads are not reread, because
 * their existing checksums are hashed instead.
 */
public final class AppliedEntryHasher {

    /** The number of consecutive log entries that one hash covers. */
    public static final int WINDOW_ENTRIES = 1024;

    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    private long nextIndex;
    private long hash;
    /**
     * Whether hashing started at the first entry of the current block of 1,024 entries. Otherwise, the hash is partial
     * and cannot be compared with other replicas.
     */
    private boolean windowComplete;

    /** Creates a hash whose first input is the entry after {@code appliedIndex}. */
    public AppliedEntryHasher(long appliedIndex) {
        this.nextIndex = appliedIndex + 1;
        this.windowComplete = appliedIndex % WINDOW_ENTRIES == 0;
    }

    /**
     * Adds the next applied entry to the hash.
     *
     * @return whether the entry completes a fully hashed block of 1,024 entries; {@link #hash()} returns that block's
     *     hash until the next call
     */
    public boolean add(LogEntry entry) {
        long index = entry.index();
        if (index != nextIndex) {
            throw new InvariantViolation("applied entry " + index + " where " + nextIndex + " was due");
        }
        nextIndex++;
        if (index % WINDOW_ENTRIES == 1) {
            hash = 0;
            windowComplete = true;
        }
        long content = ((long) entry.type().code() << 32 | (entry.payloadCrc() & 0xFFFFFFFFL)) ^ index * MULTIPLIER;
        hash = Long.rotateLeft((hash ^ content) * MULTIPLIER + entry.term(), 29);
        return windowComplete && index % WINDOW_ENTRIES == 0;
    }

    public long hash() {
        return hash;
    }
}
