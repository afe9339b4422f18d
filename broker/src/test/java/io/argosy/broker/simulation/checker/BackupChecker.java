package io.argosy.broker.simulation.checker;

import java.util.BitSet;

/** Checks the guarantees of the continuous backup against facts that the simulation observes. */
public final class BackupChecker {

    /** How long a trim can take from its decision to its effect, including a paused or slow leader. */
    private static final long TRIM_DELAY_MILLIS_MAX = 25_000;

    /** How long the broker group may take to react once all faults are over. */
    public static final long RECOVERY_TIMEOUT_MILLIS = 30_000;

    private final BitSet archivedIndexes = new BitSet();
    private final BitSet reportedGaps = new BitSet();
    private long gapAllowedUntilMillis = -1;
    private long acknowledgedIndex;

    BackupChecker() {}

    private static void require(boolean kept, Rule rule, String what) {
        if (!kept) {
            throw new RuleViolation(rule, "", what);
        }
    }

    /** @param committed whether the entry in the journal equals the committed entry of that index */
    public void onEntryFoundInJournal(long index, boolean committed) {
        require(committed, Rule.BACKUP_PREFIX, "entry " + index + " of the journal is not the committed entry");
        archivedIndexes.set((int) index);
    }

    public void onJournalUnreadable(String reason) {
        require(false, Rule.BACKUP_PREFIX, "the journal cannot be read: " + reason);
    }

    /** The log is at the hard threshold, so a trim may pass the backup. */
    public void allowBackupGap(long nowMillis) {
        gapAllowedUntilMillis = nowMillis + TRIM_DELAY_MILLIS_MAX;
    }

    /** A replica lists a gap. */
    public void onGapReported(long firstIndex, long lastIndex, long nowMillis) {
        if (!reportedGaps.get((int) lastIndex)) {
            require(
                    nowMillis <= gapAllowedUntilMillis,
                    Rule.BACKUP_RETAINED,
                    "entries up to " + lastIndex + " were deleted before their backup, although the log had space");
        }
        reportedGaps.set((int) firstIndex, (int) lastIndex + 1);
    }

    /** Retention has deleted these entries, which were written after backup was enabled. */
    public void onEntriesDeleted(long firstIndex, long lastIndex) {
        for (int index = (int) firstIndex; index <= lastIndex; index++) {
            require(
                    archivedIndexes.get(index) || reportedGaps.get(index),
                    Rule.BACKUP_GAP,
                    "entry " + index + " is deleted, and is neither in the backup nor in a reported gap");
        }
    }

    /** A time within the window was restorable at the previous observation. */
    public void checkStillRestorable(long timeMillis, boolean stillIs) {
        require(stillIs, Rule.BACKUP_WINDOW, "time " + timeMillis + " is within the window, but has expired");
    }

    /** The leader has rejected sends for so long while the store is down. */
    public void onSendsRejected(long forMillis) {
        require(
                forMillis < RECOVERY_TIMEOUT_MILLIS / 2,
                Rule.BACKUP_NO_WAIT,
                "the log stays full while the store is down");
    }

    /** {@link #RECOVERY_TIMEOUT_MILLIS} after the last fault. */
    public void checkRestorable(long index, boolean restorable) {
        require(restorable, Rule.BACKUP_RESUMES, "entry " + index + " is still not restorable");
    }

    /** A command that changes data was acknowledged. */
    public void onWriteAcked(long index) {
        acknowledgedIndex = Math.max(acknowledgedIndex, index);
    }

    /** The hand-over was reported complete when the backup was restorable up to this index. */
    public void onHandOver(long restorableIndex) {
        require(
                restorableIndex >= acknowledgedIndex,
                Rule.BACKUP_HAND_OVER,
                "entry " + acknowledgedIndex + " was acknowledged, but the hand-over ended at " + restorableIndex);
    }

    /** {@link #RECOVERY_TIMEOUT_MILLIS} after a take-over. */
    public void checkFenced(boolean rejectsClients) {
        require(rejectsClients, Rule.BACKUP_FENCED, "the broker group still serves clients after a take-over");
    }
}
