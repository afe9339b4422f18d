package io.argosy.broker.leader.retention;

import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * What one check of the leader's storage has found.
 *
 * @param usedRatio the size of the log and the history files, as a fraction of {@link #usableBytes}
 * @param expiryIsDue whether messages are deleted by age in this check
 * @param indexBySize the end of the last segment that must be trimmed if nothing is moved; 0 while there is enough space
 * @param indexByAge the last entry that is too old for the log; 0 if there is none, or if it was not looked up
 * @param deletableIndex the last entry that the backup lets a trim delete
 * @param copyBytesMax the bytes that may be copied through the log before a trim
 * @param isCurrent tests whether the term and the rules of retention are still those of this check
 */
public record RetentionCheck(
        long nowMillis,
        long appliedIndex,
        StorageCapacity capacity,
        double usedRatio,
        boolean expiryIsDue,
        long indexBySize,
        long indexByAge,
        long deletableIndex,
        long copyBytesMax,
        BooleanSupplier isCurrent) {

    long usableBytes() {
        return capacity.usableBytes();
    }

    boolean isNearlyFull() {
        return usedRatio >= StorageThresholds.THRESHOLDS.nearlyFull();
    }

    /** Acts on a check. */
    public interface Handler {

        /** Starts the work. It may block on the disk. The result tells whether the next check may find more to do at once. */
        CompletableFuture<Boolean> handle(RetentionCheck check);
    }
}
