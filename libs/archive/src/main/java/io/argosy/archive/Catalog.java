package io.argosy.archive;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * The metadata of a backup timeline (one continuous history of the Raft log), such as its owner and checkpoints. It
 * does not list the uploaded log entries. Every change writes a complete copy of the catalog to the backup's journal,
 * so a reader needs only the newest copy.
 *
 * @param retained where the unexpired log entries begin
 * @param checkpoints the checkpoints in ascending order of their index; the log entries that they need have not expired
 * @param handOverIndex the index of the active {@link HandOverMark}
 */
record Catalog(
        Origin origin,
        RetainedLog retained,
        List<Gap> gaps,
        List<Checkpoint> checkpoints,
        Optional<UserTable> users,
        Optional<Seal> seal,
        OptionalLong handOverIndex) {

    /** The properties of a timeline that are fixed when it is created. */
    record Origin(TimelineOwner owner, long createdMillis, Optional<ForkPoint> parent) {}

    /**
     * Where the unexpired part of a backup timeline begins.
     *
     * @param start the log entry before the first unexpired entry
     * @param cumulativeChunkBytesAtStart the value of {@link JournalRecord#cumulativeChunkBytes()} at {@code start}
     * @param ancestorTimelineSections the parts of earlier timelines that hold this timeline's oldest entries, oldest first
     * @param firstRecordNumber the first unexpired record of this timeline's own journal
     */
    record RetainedLog(
            LogPosition start,
            long cumulativeChunkBytesAtStart,
            List<JournalSection> ancestorTimelineSections,
            long firstRecordNumber) {}

    /** The newest backed-up copy of the cluster's user accounts, and the log index at which it was taken. */
    record UserTable(long index, ObjectRef object) {}

    Catalog withGap(Gap gap) {
        return new Catalog(origin, retained, append(gaps, gap), checkpoints, users, seal, handOverIndex);
    }

    Catalog withCheckpoint(Checkpoint checkpoint) {
        return new Catalog(origin, retained, gaps, append(checkpoints, checkpoint), users, seal, handOverIndex);
    }

    Catalog withUserTable(UserTable table) {
        return new Catalog(origin, retained, gaps, checkpoints, Optional.of(table), seal, handOverIndex);
    }

    Catalog withSeal(Seal newSeal) {
        // After a reset or a recovery, the owner continues in another timeline and can no longer withdraw the mark.
        OptionalLong mark = newSeal.reason() == Seal.Reason.TAKE_OVER ? handOverIndex : OptionalLong.empty();
        return new Catalog(origin, retained, gaps, checkpoints, users, Optional.of(newSeal), mark);
    }

    Catalog withHandOverIndex(OptionalLong index) {
        return new Catalog(origin, retained, gaps, checkpoints, users, seal, index);
    }

    Catalog withRetainedRange(RetainedLog newRetained, List<Checkpoint> keptCheckpoints) {
        List<Gap> keptGaps = gaps.stream()
                .filter(gap ->
                        gap.lastBeforeGap().index() >= newRetained.start().index())
                .toList();
        return new Catalog(origin, newRetained, keptGaps, keptCheckpoints, users, seal, handOverIndex);
    }

    void encode(FieldWriter out) {
        out.putUuid(origin.owner().groupUuid())
                .putLong(origin.owner().recoveryEpoch())
                .putLong(origin.createdMillis())
                .putOptional(
                        origin.parent(),
                        (parent, to) -> to.putUuid(parent.timeline()).putLong(parent.index()));
        retained.start().encode(out);
        out.putLong(retained.cumulativeChunkBytesAtStart())
                .putList(retained.ancestorTimelineSections(), JournalSection::encode)
                .putLong(retained.firstRecordNumber())
                .putList(gaps, Gap::encode)
                .putList(checkpoints, Checkpoint::encode)
                .putOptional(users, (table, to) -> table.object().encode(to.putLong(table.index())))
                .putOptional(seal, Seal::encode);
        // The catalog ends its record, so a catalog without a mark keeps the layout of the feature levels below 17.
        handOverIndex.ifPresent(out::putLong);
    }

    static Catalog decode(FieldReader in) {
        return new Catalog(
                new Origin(
                        new TimelineOwner(in.getUuid(), in.getLong()),
                        in.getLong(),
                        in.getOptional(parent -> new ForkPoint(parent.getUuid(), parent.getLong()))),
                new RetainedLog(LogPosition.decode(in), in.getLong(), in.getList(JournalSection::decode), in.getLong()),
                in.getList(Gap::decode),
                in.getList(Checkpoint::decode),
                in.getOptional(table -> new UserTable(table.getLong(), ObjectRef.decode(table))),
                in.getOptional(Seal::decode),
                in.hasRemaining() ? OptionalLong.of(in.getLong()) : OptionalLong.empty());
    }

    private static <T> List<T> append(List<T> list, T element) {
        return Stream.concat(list.stream(), Stream.of(element)).toList();
    }
}
