package io.argosy.archive;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;

/**
 * Reads and writes the journal of one backup timeline: the numbered records that list which objects belong to the
 * backup.
 *
 * <p>After each record, the writer creates a <em>head marker</em>, an empty object with the record's number, and
 * deletes the older markers. A reader uses the marker to find the newest record without listing the journal, and to
 * notice if that record has been deleted. After a crash the marker may be outdated, so readers also look for later
 * records.
 */
final class Journal {

    /** The maximum number of consecutive damaged records that a search skips before it fails. */
    private static final int DAMAGED_RECORDS_MAX = 64;

    private final VerifiedStore store;
    private final TimelineLayout layout;
    private final BiConsumer<TimelineOwner, Seal> sealListener;

    Journal(VerifiedStore store, TimelineLayout layout, BiConsumer<TimelineOwner, Seal> sealListener) {
        this.store = store;
        this.layout = layout;
        this.sealListener = sealListener;
    }

    VerifiedStore store() {
        return store;
    }

    TimelineLayout layout() {
        return layout;
    }

    Journal forSection(JournalSection section) {
        return new Journal(store, layout.forTimeline(section.timeline()), sealListener);
    }

    /** Creates a record, or returns false if its number is taken. */
    boolean tryCreateRecord(JournalRecord record) throws IOException {
        return store.create(layout.journalRecordKey(record.number()), record.encode());
    }

    /**
     * Like {@link #tryCreateRecord}, for any record but the first. A journal that continued in an empty mount point would pass all
     * later checks.
     */
    boolean tryAppendRecord(JournalRecord record) throws IOException {
        try {
            return store.createInExistingDirectory(layout.journalRecordKey(record.number()), record.encode());
        } catch (NoSuchFileException e) {
            var lost = new LostJournalException(layout.journalRecordKey(record.number() - 1));
            lost.addSuppressed(e);
            throw lost;
        }
    }

    /**
     * Creates a head marker, an empty object that tells readers the number of the newest record. The number is 0 before
     * the first record is written.
     */
    void writeHeadMarker(long number) throws IOException {
        store.create(layout.headMarkerKey(number), ByteBuffer.allocate(0));
    }

    /**
     * Advances the head marker, which tells readers the number of the newest record, to at least {@code number}.
     * Deletes the markers with lower numbers.
     */
    void moveHeadMarkerTo(long number) throws IOException {
        List<Long> markers = headMarkerNumbers();
        if (markers.stream().noneMatch(marker -> marker >= number)) {
            writeHeadMarker(number);
        }
        for (long marker : markers) {
            if (marker < number) {
                store.delete(layout.headMarkerKey(marker));
            }
        }
    }

    /**
     * Returns, in ascending order, the record numbers of the head markers. A head marker is an empty object that points
     * readers to the newest journal record.
     */
    List<Long> headMarkerNumbers() throws IOException {
        return objectNumbers(TimelineLayout.HEAD_MARKER_DIRECTORY);
    }

    /** Returns, in ascending order, the numbers of the objects of one kind. */
    List<Long> objectNumbers(String kind) throws IOException {
        List<Long> numbers = new ArrayList<>();
        forEachObjectNumber(kind, numbers::add);
        return numbers;
    }

    boolean hasRecord(long number) throws IOException {
        return store.exists(layout.journalRecordKey(number));
    }

    /** Returns false if the store has lost the record, even if another record, such as a seal, has taken its number. */
    boolean contains(JournalRecord record) throws IOException {
        try {
            return find(record.number())
                    .filter(stored -> stored.hash().equals(record.hash()))
                    .isPresent();
        } catch (DamagedObjectException e) {
            // The scrub reports the damage, and later records remain restorable from the next checkpoint.
            return true;
        }
    }

    Optional<JournalRecord> find(long number) throws IOException {
        String key = layout.journalRecordKey(number);
        Optional<ByteBuffer> content = store.find(key);
        if (content.isEmpty()) {
            return Optional.empty();
        }
        JournalRecord record = FieldReader.decode(key, content.get(), JournalRecord::decode);
        record.catalog()
                .ifPresent(catalog -> catalog.seal()
                        .ifPresent(seal -> sealListener.accept(catalog.origin().owner(), seal)));
        return Optional.of(record);
    }

    JournalRecord read(long number) throws IOException {
        return find(number).orElseThrow(() -> DamagedObjectException.missing(layout.journalRecordKey(number)));
    }

    /** Throws unless {@code next} contains the hash of {@code previous}, which proves that it is the successor. */
    void checkHashChain(JournalRecord previous, JournalRecord next) throws DamagedObjectException {
        if (!next.previousHash().equals(previous.hash())) {
            throw brokenHashChainError(previous.number(), next.number());
        }
    }

    /**
     * Reads the newest record and its catalog.
     *
     * @param known an earlier result, which saves requests if the journal has not grown much
     * @return empty if the timeline has no record
     */
    Optional<JournalHead> readHead(Optional<JournalHead> known) throws IOException {
        long hint = newestRecordNumberHint();
        while (true) {
            try {
                checkNotExpired();
                return readHeadFrom(hint, known);
            } catch (DamagedObjectException e) {
                // The record that could not be read may have just been deleted by a concurrent writer, because it
                // expired. So if the journal has newer records by now, try again from there.
                long newHint = newestRecordNumberHint();
                if (newHint <= hint) {
                    checkNotExpired();
                    throw e;
                }
                hint = newHint;
            }
        }
    }

    boolean isExpired() throws IOException {
        return store.exists(layout.expiredMarkerKey());
    }

    /**
     * Finds, by binary search, the first record in the section whose last log entry satisfies the condition. Once the
     * condition is true for a record, it must be true for all later ones. It must be true for the section's last
     * record. A damaged record fails the search only if it could be the result.
     */
    JournalRecord findFirstMatchingRecord(JournalSection section, Predicate<LogPosition> condition) throws IOException {
        long low = section.firstRecordNumber();
        long high = section.lastRecordNumber();
        while (low < high) {
            long middle = (low + high) >>> 1;
            Optional<JournalRecord> probe = firstIntactRecord(middle, high);
            if (probe.isEmpty() || condition.test(probe.get().lastPosition())) {
                high = middle;
            } else {
                low = Math.min(high, probe.get().number() + 1);
            }
        }
        try {
            return read(low);
        } catch (DamagedObjectException e) {
            return firstIntactRecord(low + 1, section.lastRecordNumber())
                    .filter(record -> !condition.test(record.start()))
                    .orElseThrow(() -> e);
        }
    }

    private Optional<JournalRecord> firstIntactRecord(long from, long to) throws IOException {
        for (long number = from; number <= to; number++) {
            try {
                return Optional.of(read(number));
            } catch (DamagedObjectException e) {
                if (number - from >= DAMAGED_RECORDS_MAX) {
                    throw e;
                }
            }
        }
        return Optional.empty();
    }

    private Optional<JournalHead> readHeadFrom(long hint, Optional<JournalHead> known) throws IOException {
        JournalHead head;
        if (known.isPresent() && known.get().recordNumber() >= hint - 1) {
            head = known.get();
        } else {
            Optional<JournalRecord> record = hint == 0 ? find(1) : Optional.of(read(hint));
            if (record.isEmpty()) {
                return Optional.empty();
            }
            head = new JournalHead(layout.timeline(), record.get(), catalogOf(record.get()));
        }
        while (true) {
            long number = head.recordNumber() + 1;
            Optional<JournalRecord> next = number <= hint ? Optional.of(read(number)) : find(number);
            if (next.isEmpty()) {
                return Optional.of(head);
            }
            checkHashChain(head.record(), next.get());
            head = head.withRecord(next.get());
        }
    }

    private Catalog catalogOf(JournalRecord record) throws IOException {
        if (record.catalog().isPresent()) {
            return record.catalog().get();
        }
        JournalRecord holder = read(record.catalogRecordNumber());
        if (holder.catalog().isEmpty() || !holder.hash().equals(record.catalogHash())) {
            throw brokenHashChainError(holder.number(), record.number());
        }
        return holder.catalog().get();
    }

    /**
     * Returns the record number at which to start looking for the end of the journal. It is normally read from the
     * newest head marker, an empty object that names a recent record. If the markers were deleted, it is the highest
     * record number in a directory listing. Returns 0 if there are no records either.
     */
    private long newestRecordNumberHint() throws IOException {
        List<Long> markers = headMarkerNumbers();
        if (!markers.isEmpty()) {
            return markers.get(markers.size() - 1);
        }
        AtomicLong newest = new AtomicLong();
        forEachObjectNumber(TimelineLayout.JOURNAL_DIRECTORY, newest::set);
        return newest.get();
    }

    private void forEachObjectNumber(String kind, LongConsumer action) throws IOException {
        VerifiedStore.Listing listing = store.list(layout.directory(kind));
        for (var object = listing.next(); object.isPresent(); object = listing.next()) {
            TimelineLayout.recordNumberOrLogIndexOf(object.get().key()).ifPresent(action);
        }
    }

    private void checkNotExpired() throws IOException {
        if (isExpired()) {
            throw new ExpiredTimelineException(layout.timeline());
        }
    }

    private DamagedObjectException brokenHashChainError(long earlier, long later) {
        return new DamagedObjectException(
                layout.journalRecordKey(later),
                "does not continue " + layout.journalRecordKey(earlier) + ": one of the two comes from another backup");
    }
}
