package io.argosy.broker.state.backup;

import io.argosy.broker.state.command.BackupProgress;
import io.argosy.broker.state.command.BackupTimeline;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * An immutable value of the replicated backup state. Times are in epoch milliseconds.
 *
 * @param restoreWindow how far back the backup must be restorable
 * @param sinceMillis when backup was enabled, disabled or reset, or the broker group was restored; 0 if never
 * @param startIndex the last log entry that retention may delete without causing a gap, even if the current timeline
 *     lacks it. It was written before the backup was enabled, or was backed up before a reset.
 * @param timeline the timeline that the leader writes; empty until the leader has begun one
 * @param parent the timeline before the current one, if there was one
 * @param gaps the most recent gaps, oldest first
 * @param totalGapCount the number of gaps that the broker group has ever had
 * @param expirySuspendedUntilMillis nothing expires before this time, so that an operator can correct the window; 0 if never set
 * @param originExpiryMillis in a copy, the time from which the original may delete the objects of the restored offloaded files; 0
 *     in other broker groups, and once the copy's own backup has a checkpoint
 */
public record BackupState(
        Mode mode,
        Duration restoreWindow,
        long sinceMillis,
        long startIndex,
        Optional<BackupTimeline> timeline,
        Optional<TimelineFork> parent,
        BackupProgress progress,
        List<Gap> gaps,
        long totalGapCount,
        long expirySuspendedUntilMillis,
        long originExpiryMillis) {

    public static final Duration RESTORE_WINDOW_DEFAULT = Duration.ofDays(7);

    static final BackupState INITIAL = new BackupState(
            Mode.OFF,
            RESTORE_WINDOW_DEFAULT,
            0,
            0,
            Optional.empty(),
            Optional.empty(),
            BackupProgress.NONE,
            List.of(),
            0,
            0,
            0);

    public BackupState {
        gaps = List.copyOf(gaps);
    }

    /**
     * Whether the backup is on, and whether a standby cluster is replacing this broker group. The package documentation
     * lists the transitions. The codes are persisted and never change meaning.
     */
    public enum Mode {
        OFF(0),
        ON(1),
        HANDING_OVER(2),
        TAKEN_OVER(3);

        private final byte code;

        Mode(int code) {
            this.code = (byte) code;
        }

        /** Returns whether the broker group rejects sends and receives. */
        public boolean isFenced() {
            return this == HANDING_OVER || this == TAKEN_OVER;
        }

        /** Returns whether the leader writes to the object store. */
        public boolean isArchiving() {
            return this == ON || this == HANDING_OVER;
        }

        private static Mode ofCode(byte code) {
            for (Mode mode : values()) {
                if (mode.code == code) {
                    return mode;
                }
            }
            throw new IllegalArgumentException("unknown backup mode " + code);
        }
    }

    /**
     * The point at which a new timeline (a history of the log in the backup) branches off its parent timeline.
     *
     * @param timeline the ID of the parent
     * @param index the last log entry that both timelines share
     * @param parentObjectsReusable whether the new timeline may reuse the parent's objects; false if the backup was reset or disabled
     *     in between
     */
    public record TimelineFork(UUID timeline, long index, boolean parentObjectsReusable) {}

    /**
     * Log entries that retention deleted before the backup had confirmed them.
     *
     * @param fromMillis the last restorable time before the gap
     * @param lastDeletionMillis when retention last deleted entries of this gap
     * @param untilMillis the first restorable time after the gap; 0 while the backup has no checkpoint after it
     */
    public record Gap(long firstIndex, long lastIndex, long fromMillis, long lastDeletionMillis, long untilMillis) {

        public boolean isOpen() {
            return untilMillis == 0;
        }
    }

    /** Returns the last log entry that the backup no longer needs, which is {@link Long#MAX_VALUE} without a backup. */
    public long archivedIndex() {
        return mode.isArchiving() ? progress.archivedIndex() : Long.MAX_VALUE;
    }

    /**
     * Returns where a new backup timeline would branch off: at the last backed-up entry of the current timeline. If
     * nothing has been written to the current timeline yet, returns that timeline's own branch point.
     */
    public Optional<TimelineFork> forkPointForNewTimeline() {
        return timeline.filter(current -> progress.lastJournalRecordNumber() > 0)
                .map(current -> new TimelineFork(current.id(), progress.archivedIndex(), true))
                .or(() -> parent);
    }

    public boolean isInGracePeriod(long nowMillis) {
        return nowMillis < expirySuspendedUntilMillis;
    }

    BackupState withExpirySuspendedUntil(long next) {
        return new BackupState(
                mode,
                restoreWindow,
                sinceMillis,
                startIndex,
                timeline,
                parent,
                progress,
                gaps,
                totalGapCount,
                next,
                originExpiryMillis);
    }

    /**
     * Returns the time from which another cluster that continues this backup may delete the objects of today's live files. It
     * drops a file after the last entry that both clusters share, and keeps the object for one window from then.
     */
    public long earliestFileExpiryMillis() {
        return Math.max(progress.archivedMillis(), sinceMillis) + restoreWindow.toMillis();
    }

    BackupState withOriginExpiry(long next) {
        return new BackupState(
                mode,
                restoreWindow,
                sinceMillis,
                startIndex,
                timeline,
                parent,
                progress,
                gaps,
                totalGapCount,
                expirySuspendedUntilMillis,
                next);
    }

    BackupState withMode(Mode next) {
        return new BackupState(
                next,
                restoreWindow,
                sinceMillis,
                startIndex,
                timeline,
                parent,
                progress,
                gaps,
                totalGapCount,
                expirySuspendedUntilMillis,
                originExpiryMillis);
    }

    BackupState withRestoreWindow(Duration next) {
        return new BackupState(
                mode,
                next,
                sinceMillis,
                startIndex,
                timeline,
                parent,
                progress,
                gaps,
                totalGapCount,
                expirySuspendedUntilMillis,
                originExpiryMillis);
    }

    BackupState withStartIndex(long next) {
        return new BackupState(
                mode,
                restoreWindow,
                sinceMillis,
                next,
                timeline,
                parent,
                progress,
                gaps,
                totalGapCount,
                expirySuspendedUntilMillis,
                originExpiryMillis);
    }

    BackupState withProgress(BackupProgress next) {
        return new BackupState(
                mode,
                restoreWindow,
                sinceMillis,
                startIndex,
                timeline,
                parent,
                next,
                gaps,
                totalGapCount,
                expirySuspendedUntilMillis,
                originExpiryMillis);
    }

    BackupState withGaps(List<Gap> next, long total) {
        return new BackupState(
                mode,
                restoreWindow,
                sinceMillis,
                startIndex,
                timeline,
                parent,
                progress,
                next,
                total,
                expirySuspendedUntilMillis,
                originExpiryMillis);
    }

    BackupState withTimeline(Optional<BackupTimeline> next, Optional<TimelineFork> from, long nowMillis) {
        return new BackupState(
                mode,
                restoreWindow,
                nowMillis,
                startIndex,
                next,
                from,
                BackupProgress.NONE,
                gaps,
                totalGapCount,
                expirySuspendedUntilMillis,
                originExpiryMillis);
    }

    byte[] encode() {
        long[] optionalFields = {startIndex, expirySuspendedUntilMillis, originExpiryMillis};
        int optionalCount = optionalFields.length;
        while (optionalCount > 0 && optionalFields[optionalCount - 1] == 0) {
            optionalCount--;
        }
        int bytes = 1 + 8 + 8 + 1 + 1 + progress.encodedBytes() + 8 + 2 + 40 * gaps.size() + 8 * optionalCount;
        ByteBuffer out = ByteBuffer.allocate(
                bytes + (timeline.isPresent() ? BackupTimeline.ENCODED_BYTES : 0) + (parent.isPresent() ? 25 : 0));
        out.put(mode.code).putLong(restoreWindow.toMillis()).putLong(sinceMillis);
        out.put(encodeBoolean(timeline.isPresent()));
        timeline.ifPresent(present -> present.writeTo(out));
        out.put(encodeBoolean(parent.isPresent()));
        parent.ifPresent(fork -> BackupTimeline.putUuid(out, fork.timeline)
                .putLong(fork.index)
                .put(encodeBoolean(fork.parentObjectsReusable)));
        progress.writeTo(out).putLong(totalGapCount).putShort((short) gaps.size());
        gaps.forEach(gap -> out.putLong(gap.firstIndex)
                .putLong(gap.lastIndex)
                .putLong(gap.fromMillis)
                .putLong(gap.lastDeletionMillis)
                .putLong(gap.untilMillis));
        for (int i = 0; i < optionalCount; i++) {
            out.putLong(optionalFields[i]);
        }
        return out.array();
    }

    private static byte encodeBoolean(boolean set) {
        return (byte) (set ? 1 : 0);
    }

    static BackupState decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        Mode mode = Mode.ofCode(in.get());
        Duration window = Duration.ofMillis(in.getLong());
        long sinceMillis = in.getLong();
        Optional<BackupTimeline> timeline = in.get() == 0 ? Optional.empty() : Optional.of(BackupTimeline.readFrom(in));
        Optional<TimelineFork> parent = in.get() == 0
                ? Optional.empty()
                : Optional.of(new TimelineFork(BackupTimeline.getUuid(in), in.getLong(), in.get() != 0));
        BackupProgress progress = BackupProgress.readFrom(in);
        long gapsTotal = in.getLong();
        List<Gap> gaps = new ArrayList<>();
        for (int left = in.getShort(); left > 0; left--) {
            gaps.add(new Gap(in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong()));
        }
        long startIndex = in.hasRemaining() ? in.getLong() : 0;
        long graceUntilMillis = in.hasRemaining() ? in.getLong() : 0;
        long originExpiryMillis = in.hasRemaining() ? in.getLong() : 0;
        return new BackupState(
                mode,
                window,
                sinceMillis,
                startIndex,
                timeline,
                parent,
                progress,
                gaps,
                gapsTotal,
                graceUntilMillis,
                originExpiryMillis);
    }
}
