package io.argosy.archive;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Reads a journal that has damaged or missing records. The chunks of such a record are found by their names, which
 * contain their indexes. Every uploaded chunk holds only committed entries, whether or not a record lists it.
 */
record JournalSalvage(Journal journal) {

    boolean isEmpty() throws IOException {
        return list(TimelineLayout.JOURNAL_DIRECTORY).peek().isEmpty();
    }

    /** Rebuilds the end of the journal from its newest intact catalog; empty if there is none. */
    Optional<JournalHead> rebuildHead() throws IOException {
        List<Long> numbers = journal.objectNumbers(TimelineLayout.JOURNAL_DIRECTORY);
        Optional<JournalRecord> newest = Optional.empty();
        for (int i = numbers.size() - 1; i >= 0; i--) {
            Optional<JournalRecord> record = find(numbers.get(i));
            newest = newest.or(() -> record);
            Optional<Catalog> catalog = record.flatMap(JournalRecord::catalog);
            if (catalog.isPresent()) {
                long lastNumber =
                        journal.headMarkerNumbers().stream().reduce(numbers.get(numbers.size() - 1), Math::max);
                return Optional.of(new JournalHead(
                        journal.layout().timeline(),
                        reconstructRecord(newest.orElseThrow(), lastNumber),
                        catalog.get()));
            }
        }
        return Optional.empty();
    }

    /** Returns a stand-in for the record {@code number}, which ends with the last chunk that follows an intact record. */
    private JournalRecord reconstructRecord(JournalRecord intact, long number) throws IOException {
        if (intact.number() == number) {
            return intact;
        }
        LogPosition last = intact.lastPosition();
        while (true) {
            Optional<Chunk> next = firstChunk(last.index() + 1, last.index() + 1);
            if (next.isEmpty() || !next.get().positionAt(last.index()).equals(last)) {
                return new JournalRecord(
                        number,
                        Sha256.ZERO,
                        intact.writtenMillis(),
                        last,
                        intact.cumulativeChunkBytes(),
                        0,
                        Sha256.ZERO,
                        List.of(),
                        Optional.empty());
            }
            last = next.get().lastPosition();
        }
    }

    /** Returns the first intact record of the section that ends at or after the log index. */
    Optional<JournalRecord> firstRecord(JournalSection section, long index) throws IOException {
        Optional<JournalRecord> found = Optional.empty();
        long low = section.firstRecordNumber();
        long high = section.lastRecordNumber();
        while (low <= high) {
            long middle = (low + high) >>> 1;
            Optional<JournalRecord> probe = Optional.empty();
            for (long number = middle; number <= high && probe.isEmpty(); number++) {
                probe = findHashVerifiedRecord(number);
            }
            if (probe.isPresent() && probe.get().lastPosition().index() < index) {
                low = probe.get().number() + 1;
            } else {
                found = probe.isPresent() ? probe : found;
                high = middle - 1;
            }
        }
        return found;
    }

    /**
     * Returns the first intact chunk that holds an entry of the inclusive range.
     *
     * @throws ArchiveException if another chunk contradicts it, because a clone of the broker group has uploaded one
     */
    Optional<Chunk> firstChunk(long fromIndex, long toIndex) throws IOException {
        Optional<Chunk> first = Optional.empty();
        long limit = toIndex;
        VerifiedStore.Listing listing = list(TimelineLayout.LOG_DIRECTORY);
        for (var object = listing.next(); object.isPresent(); object = listing.next()) {
            String key = object.get().key();
            if (TimelineLayout.firstIndexOf(key).orElse(0) > limit) {
                break;
            }
            Optional<Chunk> chunk = TimelineLayout.recordNumberOrLogIndexOf(key).orElse(0) < fromIndex
                    ? Optional.empty()
                    : findChunk(key);
            if (chunk.isPresent() && first.isEmpty()) {
                first = chunk;
                limit = chunk.get().lastPosition().index();
            } else if (chunk.isPresent()) {
                long from = chunk.get().previousPosition().index() + 1;
                if (!chunk.get()
                        .entriesBetween(from, limit)
                        .equals(first.orElseThrow()
                                .entriesBetween(from, chunk.get().lastPosition().index()))) {
                    throw new ArchiveException(
                            "The backup object " + key + " contradicts another one with the same entries,"
                                    + " and their journal record is damaged. Move the object that a clone of the broker group"
                                    + " has written out of the store.");
                }
            }
        }
        return first;
    }

    /** Like {@link #find}, but also distrusts a record that its successor does not continue. */
    private Optional<JournalRecord> findHashVerifiedRecord(long number) throws IOException {
        Optional<Sha256> expected = find(number + 1).map(JournalRecord::previousHash);
        return find(number).filter(record -> expected.map(record.hash()::equals).orElse(true));
    }

    /** Returns empty if the record is damaged or missing. */
    private Optional<JournalRecord> find(long number) throws IOException {
        try {
            return journal.find(number);
        } catch (DamagedObjectException e) {
            return Optional.empty();
        }
    }

    /** Returns empty if the chunk is damaged or missing. */
    private Optional<Chunk> findChunk(String key) throws IOException {
        try {
            return Optional.of(FieldReader.decode(key, journal.store().read(key), Chunk::decode));
        } catch (DamagedObjectException e) {
            return Optional.empty();
        }
    }

    private VerifiedStore.Listing list(String kind) {
        return journal.store().list(journal.layout().directory(kind));
    }
}
