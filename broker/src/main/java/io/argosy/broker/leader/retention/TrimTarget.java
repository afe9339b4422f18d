package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import java.util.function.DoubleToLongFunction;

/**
 * How far the log must be trimmed for its size, and how far the backup permits that. While backup is on, a trim stops at the last
 * entry in the backup, until the storage is nearly full. Applying a longer trim records a gap (docs/adr/0054). Slow followers never
 * delay a trim, and get a snapshot instead.
 *
 * @param indexBySize the end of the last segment that must be trimmed if nothing is moved; 0 while there is enough space
 * @param deletableIndex the last entry that a trim may delete
 * @param copyBytesMax the bytes that may be copied through the log before the trim, so that the log grows before it shrinks
 */
record TrimTarget(long indexBySize, long deletableIndex, boolean waitsForBackup, long copyBytesMax) {

    /** How far below its threshold a trim shrinks a nearly full storage, as a fraction of the limit. */
    private static final double NEARLY_FULL_MARGIN = 0.25;

    private static final double COPY_RATIO_MIN = 0.01;
    private static final double COPY_RATIO_MAX = 0.04;
    private static final long COPY_BYTES_MAX = 256L << 20;

    /** How long a trim of more than half of the log waits for the backup. Even a healthy one lacks the newest entries. */
    private static final long BACKUP_WAIT_MILLIS = 5000;

    /**
     * @param unarchivedFileIndex the entry that made the newest file live, if the file must stay until that entry is backed up or trimmed
     * @param waitedMillis the time for which earlier targets have waited for the backup
     */
    static TrimTarget of(
            LogSegments log,
            long usedBytes,
            long limitBytes,
            long archivedIndex,
            long unarchivedFileIndex,
            long waitedMillis) {
        double usedRatio = (double) usedBytes / limitBytes;
        long halfIndex = log.indexToFreeAtMost(log.bytes() / 2);
        DoubleToLongFunction indexToShrinkTo = ratio -> Math.min(
                log.indexToFreeAtLeast(usedBytes - (long) (ratio * limitBytes)),
                Math.max(halfIndex, log.indexToFreeAtLeast(1)));
        long bySize = usedRatio < THRESHOLDS.reclaim()
                ? 0
                : log.sealed().isEmpty() ? unarchivedFileIndex : indexToShrinkTo.applyAsLong(THRESHOLDS.retained());
        boolean waits = bySize > archivedIndex;
        boolean nearlyFull = usedRatio >= THRESHOLDS.nearlyFull();
        if (nearlyFull && !waits) {
            // The larger margin is not worth a gap in the backup.
            bySize = Math.min(indexToShrinkTo.applyAsLong(THRESHOLDS.nearlyFull() - NEARLY_FULL_MARGIN), archivedIndex);
        }
        boolean passesBackup = waits && nearlyFull && (bySize <= halfIndex || waitedMillis >= BACKUP_WAIT_MILLIS);
        // A trim that waits for the backup begins late, so its copies must leave the remaining space to sends.
        double copyRatio = waits
                ? Math.min(COPY_RATIO_MAX, Math.max(COPY_RATIO_MIN, THRESHOLDS.nearlyFull() - usedRatio))
                : COPY_RATIO_MAX;
        return new TrimTarget(bySize, passesBackup ? bySize : archivedIndex, waits, Math.min(COPY_BYTES_MAX, (long)
                (copyRatio * limitBytes)));
    }

    /**
     * Returns the target of a broker group that offloads. Its messages can leave the disk only through the store, so a trim gains nothing
     * from passing the backup.
     *
     * @param offloadIndex the end of the segments that are due to be offloaded
     */
    TrimTarget withoutGap(long archivedIndex, long offloadIndex) {
        return new TrimTarget(indexBySize, archivedIndex, waitsForBackup || offloadIndex > archivedIndex, copyBytesMax);
    }
}
