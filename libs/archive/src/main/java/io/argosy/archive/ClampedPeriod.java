package io.argosy.archive;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A period in which the writer's clock was behind an earlier entry, because one of the two times was wrong. Entry times
 * never decrease, so all entries of the period carry its end as their time, and a restore into the period lacks them.
 *
 * @param startExclusive the last time before the period
 * @param until the time of the period's entries
 */
public record ClampedPeriod(Instant startExclusive, Instant until) {

    /** The distance between two sampled journal records, as a fraction of their distance from the restored entry. */
    private static final int RECORD_SAMPLING_STRIDE_DIVISOR = 16;

    /**
     * Returns the period that contains a time. Such a period lasts at least as long as its distance from the restored
     * entry, so the journal is sampled with a growing stride: about 200 records for a week.
     *
     * @param end the last entry that is not after the time
     * @param toleranceMillis the difference up to which two clocks count as equal
     */
    public static Optional<ClampedPeriod> containing(
            Timeline timeline, long timeMillis, LogPosition end, long toleranceMillis) throws IOException {
        OptionalLong nextMillis = OptionalLong.empty();
        for (JournalSection section : timeline.head().sections()) {
            if (section.lastIndex() <= end.index()) {
                continue;
            }
            Journal journal = timeline.journal().forSection(section);
            JournalRecord first = journal.findFirstMatchingRecord(section, last -> last.index() > end.index());
            nextMillis = OptionalLong.of(nextMillis.orElse(first.lastPosition().timeMillis()));
            long jumpMillis = nextMillis.getAsLong() - end.timeMillis();
            long previous = first.number() - 1;
            while (previous < section.lastRecordNumber()) {
                long number = Math.min(
                        section.lastRecordNumber(),
                        previous + 1 + (previous - first.number()) / RECORD_SAMPLING_STRIDE_DIVISOR);
                Optional<JournalRecord> found =
                        firstRecordWithClampedTimestamp(journal, previous + 1, number, toleranceMillis);
                previous = number;
                if (found.isEmpty()) {
                    continue;
                }
                LogPosition clamped = found.get().lastPosition();
                long writtenMillis = found.get().writtenMillis();
                // If the clock jumped ahead right after the restored entry, the period begins with that jump.
                boolean jumped = clamped.timeMillis() - Math.min(writtenMillis, nextMillis.getAsLong())
                        <= jumpMillis + toleranceMillis;
                long afterMillis = jumped ? end.timeMillis() : writtenMillis - 1;
                if (afterMillis < timeMillis && timeMillis < clamped.timeMillis()) {
                    return Optional.of(new ClampedPeriod(Instant.ofEpochMilli(afterMillis), clamped.time()));
                }
            }
        }
        return Optional.empty();
    }

    /** If record {@code to} is clamped, returns the first record from {@code from} on that is clamped too. */
    private static Optional<JournalRecord> firstRecordWithClampedTimestamp(
            Journal journal, long from, long to, long toleranceMillis) throws IOException {
        Optional<JournalRecord> found = readRecordIfTimestampClamped(journal, to, toleranceMillis);
        long low = from;
        while (found.isPresent() && low < found.get().number()) {
            long middle = (low + found.get().number()) >>> 1;
            Optional<JournalRecord> earlier = readRecordIfTimestampClamped(journal, middle, toleranceMillis);
            if (earlier.isPresent()) {
                found = earlier;
            } else {
                low = middle + 1;
            }
        }
        return found;
    }

    private static Optional<JournalRecord> readRecordIfTimestampClamped(
            Journal journal, long number, long toleranceMillis) throws IOException {
        try {
            // A seal is dated by another broker group's clock, which has stamped no entry of this timeline.
            return journal.find(number)
                    .filter(record -> record.catalog().flatMap(Catalog::seal).isEmpty())
                    .filter(record -> record.writtenMillis() + toleranceMillis
                            < record.lastPosition().timeMillis());
        } catch (DamagedObjectException e) {
            // Corruption after the restored entry must not prevent the restore.
            return Optional.empty();
        }
    }
}
