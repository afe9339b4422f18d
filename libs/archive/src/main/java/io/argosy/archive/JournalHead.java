package io.argosy.archive;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/** The log entries and checkpoints that a timeline contains as of its newest known journal record. Immutable. */
public final class JournalHead {

    private final UUID timeline;
    private final JournalRecord record;
    private final Catalog catalog;

    JournalHead(UUID timeline, JournalRecord record, Catalog catalog) {
        this.timeline = timeline;
        this.record = record;
        this.catalog = catalog;
    }

    public UUID timeline() {
        return timeline;
    }

    public TimelineOwner owner() {
        return catalog.origin().owner();
    }

    public long createdMillis() {
        return catalog.origin().createdMillis();
    }

    public Optional<ForkPoint> parent() {
        return catalog.origin().parent();
    }

    /** Returns the number of the newest journal record. */
    public long recordNumber() {
        return record.number();
    }

    /** Returns when the newest journal record was written, by its writer's clock. */
    public long writtenMillis() {
        return record.writtenMillis();
    }

    /** Returns the position just before the oldest log entry that has not expired from the backup. */
    public LogPosition start() {
        return catalog.retained().start();
    }

    /** Returns the last log entry that the backup covers. The next upload must continue after it. */
    public LogPosition lastPosition() {
        return record.lastPosition();
    }

    public Optional<Seal> seal() {
        return catalog.seal();
    }

    public boolean isTakenOver() {
        return seal().filter(seal -> seal.reason() == Seal.Reason.TAKE_OVER).isPresent();
    }

    public boolean isSealedBy(UUID groupUuid) {
        return seal().filter(seal -> seal.successorGroupUuid().equals(groupUuid))
                .isPresent();
    }

    /** Returns whether the other timeline is known to follow this one. Uses no creation times, because a clock may have been wrong. */
    boolean isSucceededBy(JournalHead other) {
        if (other.parent().map(ForkPoint::timeline).equals(Optional.of(timeline))) {
            return true;
        }
        UUID otherGroup = other.owner().groupUuid();
        // A broker group that was taken over begins no further timeline. Its log indexes give no order, because a reset
        // can follow a return to older data.
        return isSealedBy(otherGroup) && (other.isTakenOver() || !otherGroup.equals(owner().groupUuid()));
    }

    /** Returns the index of the active {@link HandOverMark}. A take-over keeps the mark, and any other seal ends it. */
    public OptionalLong handOverIndex() {
        return catalog.handOverIndex();
    }

    /** Returns the ranges of log entries after {@link #start()} that are missing from the backup, oldest first. */
    public List<Gap> gaps() {
        return catalog.gaps();
    }

    /**
     * Returns the gaps that end a restorable period. A gap before the oldest checkpoint does not: it arises when
     * retention deletes old entries during the first upload.
     */
    public List<Gap> gapsEndingRestorablePeriods() {
        return gaps().stream()
                .filter(gap -> checkpoints().stream()
                        .anyMatch(checkpoint ->
                                checkpoint.index() <= gap.lastBeforeGap().index()))
                .toList();
    }

    /** Returns the retained checkpoints, oldest first. Each is restorable. */
    public List<Checkpoint> checkpoints() {
        return catalog.checkpoints();
    }

    /** Returns the log index at which the cluster's user accounts were last backed up, or empty if they never were. */
    public OptionalLong userTableLogIndex() {
        return catalog.users().stream().mapToLong(Catalog.UserTable::index).findFirst();
    }

    /** Returns the restorable periods, oldest first. */
    public List<RestorablePeriod> restorablePeriods() {
        return restorablePeriods(checkpoints(), gaps());
    }

    /** Returns whether a restore can end at this index. */
    public boolean isRestorable(long index) {
        return restorablePeriods().stream()
                .anyMatch(period ->
                        period.from().index() <= index && index <= period.to().index());
    }

    /**
     * Returns the approximate size of the unexpired log entries and checkpoints in the backup, including those shared
     * with earlier timelines (log histories).
     */
    public long sizeBytes() {
        long bytes = record.cumulativeChunkBytes() - catalog.retained().cumulativeChunkBytesAtStart();
        List<Checkpoint> checkpoints = checkpoints();
        for (int i = 0; i < checkpoints.size(); i++) {
            bytes +=
                    i == 0 ? checkpoints.get(i).sizeBytes() : checkpoints.get(i).incrementalBytes();
        }
        return bytes;
    }

    @Override
    public String toString() {
        return "timeline " + timeline + " at record " + recordNumber() + ", entry "
                + lastPosition().index();
    }

    /** Returns the periods that can be restored from the checkpoints, given the gaps in the log. */
    List<RestorablePeriod> restorablePeriods(List<Checkpoint> checkpoints, List<Gap> gaps) {
        List<RestorablePeriod> periods = new ArrayList<>();
        long coveredIndex = -1;
        for (Checkpoint checkpoint : checkpoints) {
            if (checkpoint.index() > coveredIndex
                    && containsRange(checkpoint.firstRequiredLogIndex(), checkpoint.index(), gaps)) {
                LogPosition end = lastContiguousEntryFrom(checkpoint.index(), gaps);
                periods.add(new RestorablePeriod(checkpoint.position(), end));
                coveredIndex = end.index();
            }
        }
        return periods;
    }

    /** Returns whether the backup contains every log entry from {@code fromIndex} to {@code toIndex}, inclusive. */
    boolean containsRange(long fromIndex, long toIndex, List<Gap> gaps) {
        return fromIndex > start().index()
                && toIndex <= lastPosition().index()
                && gaps.stream()
                        .noneMatch(gap -> gap.lastBeforeGap().index() < toIndex
                                && gap.resumeAfter().index() >= fromIndex);
    }

    /** Returns the last log entry that can be read from the given index onward without crossing a gap. */
    LogPosition lastContiguousEntryFrom(long index, List<Gap> gaps) {
        return gaps.stream()
                .map(Gap::lastBeforeGap)
                .filter(end -> end.index() >= index)
                .min(Comparator.comparingLong(LogPosition::index))
                .orElse(lastPosition());
    }

    /** Returns the ranges of journal records of this timeline: first those of its ancestors, then its own. */
    List<JournalSection> sections() {
        List<JournalSection> sections = new ArrayList<>(catalog.retained().ancestorTimelineSections());
        sections.add(new JournalSection(
                timeline,
                catalog.retained().firstRecordNumber(),
                recordNumber(),
                lastPosition().index()));
        return sections;
    }

    /** Returns the range of journal records that covers a log index. The index must not be after {@link #lastPosition()}. */
    JournalSection sectionOf(long index) {
        return sections().stream()
                .filter(section -> index <= section.lastIndex())
                .findFirst()
                .orElseThrow();
    }

    JournalHead withRecord(JournalRecord next) {
        return new JournalHead(timeline, next, next.catalog().orElse(catalog));
    }

    JournalRecord record() {
        return record;
    }

    Catalog catalog() {
        return catalog;
    }
}
