package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * The progress of the backup, as last confirmed by a leader. It describes one timeline, which is one continuous history
 * of the Raft log. The timeline's journal records which log entries are in the backup. Times are in epoch milliseconds,
 * and 0 means none.
 *
 * @param lastJournalRecordNumber the number of the newest journal record; 0 if the journal is empty
 * @param archivedIndex the last log entry in the journal
 * @param archivedMillis the time of that entry
 * @param checkpointIndex the log index of the newest restorable checkpoint; 0 if there is none
 * @param checkpointMillis the time of that checkpoint
 * @param restorableFromMillis the earliest time to which the broker group can be restored
 * @param sizeBytes the size of the timeline's objects
 * @param verifiedMillis the time of the last daily verification
 * @param detectedCorruption the problem that this verification found; empty if it found none
 */
public record BackupProgress(
        long lastJournalRecordNumber,
        long archivedIndex,
        long archivedMillis,
        long checkpointIndex,
        long checkpointMillis,
        long restorableFromMillis,
        long sizeBytes,
        long verifiedMillis,
        String detectedCorruption) {

    public static final BackupProgress NONE = new BackupProgress(0, 0, 0, 0, 0, 0, 0, 0, "");

    /** Returns a copy with the time and the result of the latest daily verification of the backup. */
    public BackupProgress withVerificationResult(long millis, String found) {
        return new BackupProgress(
                lastJournalRecordNumber,
                archivedIndex,
                archivedMillis,
                checkpointIndex,
                checkpointMillis,
                restorableFromMillis,
                sizeBytes,
                millis,
                found);
    }

    /** Returns the number of bytes that {@link #writeTo} writes. */
    public int encodedBytes() {
        return 8 * 8 + CommandStringCodec.encode(detectedCorruption).length;
    }

    public ByteBuffer writeTo(ByteBuffer target) {
        return target.putLong(lastJournalRecordNumber)
                .putLong(archivedIndex)
                .putLong(archivedMillis)
                .putLong(checkpointIndex)
                .putLong(checkpointMillis)
                .putLong(restorableFromMillis)
                .putLong(sizeBytes)
                .putLong(verifiedMillis)
                .put(CommandStringCodec.encode(detectedCorruption));
    }

    /** Reads the bytes that {@link #writeTo} wrote. */
    public static BackupProgress readFrom(ByteBuffer source) {
        return new BackupProgress(
                source.getLong(),
                source.getLong(),
                source.getLong(),
                source.getLong(),
                source.getLong(),
                source.getLong(),
                source.getLong(),
                source.getLong(),
                CommandStringCodec.get(source));
    }
}
