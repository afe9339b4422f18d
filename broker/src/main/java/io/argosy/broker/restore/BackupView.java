package io.argosy.broker.restore;

import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveException;
import io.argosy.archive.JournalHead;
import io.argosy.archive.Timeline;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;

/**
 * The timelines of a backup, as read for one run of the promotion checks.
 *
 * @param restoredTimeline the timeline that the replica has replayed
 * @param currentTimeline the timeline that the original broker group writes or last wrote, which a take-over seals
 * @param highestTerm the highest Raft term in any readable timeline
 * @param hasOwnSeal whether the restored broker group has sealed any readable timeline
 * @param isCurrentTimelineSealed whether the restored broker group has sealed the current timeline
 * @param ambiguousTimelineReason why another timeline could be the current one; empty if none can
 */
record BackupView(
        Timeline restoredTimeline,
        Timeline currentTimeline,
        long highestTerm,
        boolean hasOwnSeal,
        boolean isCurrentTimelineSealed,
        Optional<String> ambiguousTimelineReason) {

    /** Reads the backup for the restored broker group {@code self}. */
    static BackupView read(Archive archive, UUID restoredId, UUID self) throws IOException {
        Timeline restored = archive.timeline(restoredId)
                .orElseThrow(() -> new IOException("restore.from does not contain timeline " + restoredId));
        JournalHead head = restored.head();
        long highestTerm = head.lastPosition().term();
        boolean hasOwnSeal = head.isSealedBy(self);
        try {
            for (Timeline timeline : archive.timelines()) {
                highestTerm =
                        Math.max(highestTerm, timeline.head().lastPosition().term());
                hasOwnSeal |= timeline.head().isSealedBy(self);
            }
            Timeline current = head.seal().isEmpty()
                    ? restored
                    : currentTimeline(archive, self).orElse(restored);
            return new BackupView(
                    restored, current, highestTerm, hasOwnSeal, current.head().isSealedBy(self), Optional.empty());
        } catch (ArchiveException e) {
            return new BackupView(
                    restored,
                    restored,
                    highestTerm,
                    hasOwnSeal,
                    head.isSealedBy(self),
                    Optional.of(BackupReplayer.describeFailure(e)));
        }
    }

    /**
     * Returns the open timeline, or else the one that the broker group {@code self} has sealed, or else the newest. The
     * second case keeps a take-over on its timeline even if a wrong clock makes another one look newer.
     */
    static Optional<Timeline> currentTimeline(Archive archive, UUID self) throws IOException {
        Optional<Timeline> newest = archive.currentTimeline();
        if (newest.isEmpty()
                || newest.get().head().seal().isEmpty()
                || newest.get().head().isSealedBy(self)) {
            return newest;
        }
        return archive.timelines().stream()
                .filter(timeline -> timeline.head().isSealedBy(self))
                .findFirst()
                .or(() -> newest);
    }

    boolean restoresCurrentTimeline() {
        return restoredTimeline.id().equals(currentTimeline.id());
    }

    /**
     * Returns the newest users and permissions in the backup; empty if the entries up to the index contain them.
     *
     * @param self the restored broker group
     */
    Optional<ReplaceClusterSettings> userSettingsAfter(long index, UUID self) throws IOException {
        JournalHead head = restoredTimeline.head();
        if (ambiguousTimelineReason.isPresent() && head.seal().isPresent() && !head.isSealedBy(self)) {
            throw new ArchiveException(ambiguousTimelineReason.get());
        }
        // The users that a timeline inherits enter its log with the second entry after the fork.
        long containedFrom = Math.max(
                head.userTableLogIndex().orElse(0),
                head.parent().map(fork -> fork.index() + 2).orElse(0L));
        Timeline source = currentTimeline.head().userTableLogIndex().isPresent() ? currentTimeline : restoredTimeline;
        try {
            return source.newestUserTable().map(ReplaceClusterSettings::decode);
        } catch (ArchiveException e) {
            if (restoresCurrentTimeline()
                    && containedFrom <= index
                    && source.head().userTableLogIndex().equals(head.userTableLogIndex())) {
                return Optional.empty();
            }
            throw e;
        }
    }
}
