package io.argosy.archive;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * How far a pass of the {@link ArchiveScrubber} has come.
 *
 * @param startedMillis when the pass began
 * @param timeline the timeline of the journal record, which may be an ancestor
 * @param recordNumber the journal record that is being checked; 0 if the pass has ended
 * @param checkedObjects how many of that record's objects are checked
 */
record ScrubPosition(long startedMillis, UUID timeline, long recordNumber, int checkedObjects) {

    ScrubPosition withRecord(UUID newTimeline, long newRecord) {
        return new ScrubPosition(startedMillis, newTimeline, newRecord, 0);
    }

    ScrubPosition nextObject() {
        return new ScrubPosition(startedMillis, timeline, recordNumber, checkedObjects + 1);
    }

    /** Returns the newest stored position; empty if there is none, or if it is unreadable, which only repeats a pass. */
    static Optional<ScrubPosition> load(Journal journal) throws IOException {
        String key =
                journal.layout().scrubPositionKey(highestNumber(journal.objectNumbers(TimelineLayout.SCRUB_DIRECTORY)));
        try {
            return Optional.of(FieldReader.decode(
                    key,
                    journal.store().read(key),
                    in -> new ScrubPosition(in.getLong(), in.getUuid(), in.getLong(), in.getInt())));
        } catch (DamagedObjectException | MissingKeyException e) {
            return Optional.empty();
        }
    }

    /** Stores this position under the next number, and deletes the older ones. */
    void save(Journal journal) throws IOException {
        List<Long> older = journal.objectNumbers(TimelineLayout.SCRUB_DIRECTORY);
        journal.store()
                .create(
                        journal.layout().scrubPositionKey(highestNumber(older) + 1),
                        new FieldWriter()
                                .putLong(startedMillis)
                                .putUuid(timeline)
                                .putLong(recordNumber)
                                .putInt(checkedObjects)
                                .toBuffer());
        for (long number : older) {
            journal.store().delete(journal.layout().scrubPositionKey(number));
        }
    }

    private static long highestNumber(List<Long> numbers) {
        return numbers.isEmpty() ? 0 : numbers.get(numbers.size() - 1);
    }
}
