package io.argosy.archive;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Checks the backup of one broker group for missing and damaged objects. It may run while the backup is being written,
 * and does not report objects that expire during the check. Its memory use does not grow with the length of the
 * backed-up log.
 */
final class ArchiveVerifier {

    private final boolean readContents;

    /** If present, the pieces of the newest checkpoint and the objects with these keys are always downloaded. */
    private final Optional<Predicate<String>> suspects;

    private final VerificationProgress progress;

    /** The problems found, by object key. An object that several timelines share is thus reported only once. */
    private final Map<String, VerificationReport.Problem> problems = new LinkedHashMap<>();

    private long unlistedProblems;

    ArchiveVerifier(boolean readContents, Optional<Predicate<String>> suspects, VerificationProgress progress) {
        this.readContents = readContents;
        this.suspects = suspects;
        this.progress = progress;
    }

    VerificationReport verify(List<Journal> journals) throws IOException {
        List<VerificationReport.VerifiedTimeline> timelines = new ArrayList<>();
        for (Journal journal : journals) {
            if (journal.isExpired()) {
                continue;
            }
            try {
                Optional<JournalHead> head = journal.readHead(Optional.empty());
                if (head.isPresent()) {
                    timelines.add(new TimelineCheck(new Timeline(journal, head.get())).run());
                }
            } catch (DamagedObjectException e) {
                report(e, "the whole timeline " + journal.layout().timeline());
            } catch (ExpiredTimelineException e) {
                // The timeline was deleted during the check, so it is no longer part of the backup.
                problems.keySet()
                        .removeIf(key -> key.startsWith(journal.layout().root()));
            }
        }
        timelines.sort(Comparator.comparingLong(timeline -> timeline.head().createdMillis()));
        return new VerificationReport(timelines, List.copyOf(problems.values()), problems.size() + unlistedProblems);
    }

    private void report(DamagedObjectException damage, String affects) {
        if (problems.size() < VerificationReport.PROBLEMS_MAX) {
            problems.putIfAbsent(damage.key(), new VerificationReport.Problem(damage.key(), damage.problem(), affects));
        } else if (!problems.containsKey(damage.key())) {
            unlistedProblems++;
        }
    }

    private static String describe(LogPosition previous, LogPosition last) {
        return "entries " + (previous.index() + 1) + " to " + last.index() + ", from " + previous.time() + " to "
                + last.time();
    }

    /** The check of one timeline, including the objects that it shares with the timelines that it branched off. */
    private final class TimelineCheck {
        private final Timeline timeline;
        private final JournalHead head;
        private final VerifiedStore store;
        private final long totalSteps;

        /** The ranges of log entries that cannot be restored, because a backup object is damaged or missing. */
        private final List<Gap> lost = new ArrayList<>();

        private final Map<String, Long> pieceSizes = new HashMap<>();
        private final Set<String> listedDirectories = new HashSet<>();
        private final Map<String, Optional<DamagedObjectException>> checkedPieces = new HashMap<>();
        private long doneSteps;
        private long objects;

        TimelineCheck(Timeline timeline) {
            this.timeline = timeline;
            this.head = timeline.head();
            this.store = timeline.journal().store();
            this.totalSteps = head.checkpoints().size()
                    + head.sections().stream()
                            .mapToLong(section -> section.lastRecord() - section.firstRecord() + 1)
                            .sum();
        }

        VerificationReport.VerifiedTimeline run() throws IOException {
            checkHeadMarkers();
            LogPosition previous = head.start();
            for (JournalSection section : head.sections()) {
                previous = checkSection(section, previous);
            }
            Predicate<String> download = piecesToDownload();
            List<Checkpoint> intact = new ArrayList<>();
            for (Checkpoint checkpoint : head.checkpoints()) {
                if (checkCheckpoint(checkpoint, download)) {
                    intact.add(checkpoint);
                }
                progress.onProgress(timeline.id(), ++doneSteps, totalSteps);
            }
            try {
                objects += timeline.newestUsers().isPresent() ? 1 : 0;
            } catch (DamagedObjectException e) {
                report(e, "the newest user table");
            }
            lost.addAll(head.gaps());
            List<RestorablePeriod> periods = head.periods(intact, lost).stream()
                    .filter(period -> period.from().timeMillis() <= period.to().timeMillis())
                    .toList();
            return new VerificationReport.VerifiedTimeline(head, periods, objects);
        }

        private void checkHeadMarkers() throws IOException {
            Journal journal = timeline.journal();
            String affects = "no data, but a loss of the newest journal records would go unnoticed";
            List<Long> markers = journal.markers();
            // A head marker is an empty object that names the newest journal record. List the markers a second time
            // before reporting that there is none. The writer creates a new marker and then deletes the old one, and a
            // concurrent directory listing can miss both.
            if (markers.isEmpty()
                    && journal.markers().isEmpty()
                    && timeline.refresh().number() == head.number()) {
                String key = journal.layout().headMarker(head.number());
                report(new DamagedObjectException(key, DamagedObjectException.MISSING), affects);
            }
            for (long number : markers) {
                try {
                    objects += store.find(journal.layout().headMarker(number)).isPresent() ? 1 : 0;
                } catch (DamagedObjectException e) {
                    report(e, affects);
                }
            }
        }

        /**
         * Checks a range of journal records, and the chunks of log entries that they list. Returns the last log
         * position that an intact record covers.
         */
        private LogPosition checkSection(JournalSection section, LogPosition start) throws IOException {
            Journal journal = timeline.journal().of(section);
            VerifiedStore.Listing chunks = store.list(journal.layout().directory(TimelineLayout.LOG));
            LogPosition position = start;
            Optional<JournalRecord> previous = Optional.empty();
            List<DamagedObjectException> damagedRecords = new ArrayList<>();
            for (long number = section.firstRecord(); number <= section.lastRecord(); number++) {
                Optional<JournalRecord> record = Optional.empty();
                try {
                    JournalRecord read = journal.read(number);
                    if (previous.isPresent()) {
                        journal.checkChain(previous.get(), read);
                    }
                    record = Optional.of(read);
                } catch (DamagedObjectException e) {
                    if (damagedRecords.size() < VerificationReport.PROBLEMS_MAX) {
                        damagedRecords.add(e);
                    } else {
                        unlistedProblems += isLive(section, number) ? 1 : 0;
                    }
                }
                if (record.isPresent()) {
                    reportRecords(
                            damagedRecords, section, position, record.get().start());
                    for (ChunkRef chunk : record.get().chunks()) {
                        if (chunk.previous().index() < section.lastIndex()) {
                            checkChunk(chunk, chunks, section);
                        }
                    }
                    position = clip(record.get().last(), section);
                }
                previous = record;
                objects++;
                progress.onProgress(timeline.id(), ++doneSteps, totalSteps);
            }
            reportRecords(damagedRecords, section, position, head.last());
            return position;
        }

        /**
         * Reports consecutive damaged journal records. The affected log entries lie between {@code before} and
         * {@code after}, two positions that are taken from the neighboring intact records.
         */
        private void reportRecords(
                List<DamagedObjectException> damaged, JournalSection section, LogPosition before, LogPosition after)
                throws IOException {
            if (damaged.isEmpty()) {
                return;
            }
            timeline.refresh();
            LogPosition last = clip(after, section);
            // A restore cannot read across a damaged journal record, even if that record lists no log entries. It can
            // still start from a checkpoint after the record.
            recordLost(before, last);
            for (DamagedObjectException damage : damaged) {
                if (isLive(section, TimelineLayout.numberOf(damage.key()).orElseThrow())) {
                    report(
                            damage,
                            last.index() > before.index()
                                    ? describe(before, last)
                                    : "the journal at entry " + before.index() + ", " + before.time());
                }
            }
            damaged.clear();
        }

        private boolean isLive(JournalSection section, long number) {
            return timeline.head().sections().stream()
                    .anyMatch(now -> now.timeline().equals(section.timeline()) && number >= now.firstRecord());
        }

        private void checkChunk(ChunkRef chunk, VerifiedStore.Listing listing, JournalSection section)
                throws IOException {
            objects++;
            String key = chunk.object().key();
            try {
                if (readContents
                        || suspects.filter(suspect -> suspect.test(key)).isPresent()) {
                    timeline.readChunk(chunk);
                    return;
                }
                // Chunk keys sort in journal order, so one pass over the listing finds them all.
                while (listing.peek()
                        .filter(next -> next.key().compareTo(key) < 0)
                        .isPresent()) {
                    listing.next();
                }
                checkSize(
                        chunk.object(),
                        listing.peek().filter(next -> next.key().equals(key)).map(ObjectStore.ListedObject::sizeBytes));
            } catch (DamagedObjectException e) {
                recordLost(chunk.previous(), clip(chunk.last(), section));
                if (chunk.last().index() > timeline.head().start().index()
                        && chunk.last().index() > timeline.refresh().start().index()) {
                    report(e, describe(chunk.previous(), chunk.last()));
                }
            }
        }

        /** Selects, by key, the checkpoint pieces whose hash is checked, and not only their size. */
        private Predicate<String> piecesToDownload() throws IOException {
            if (suspects.isEmpty() || head.checkpoints().isEmpty()) {
                return key -> readContents;
            }
            Checkpoint newest = head.checkpoints().get(head.checkpoints().size() - 1);
            Set<String> reusable = new HashSet<>();
            try {
                CheckpointManifest.read(store, newest).pieces().forEach(piece -> reusable.add(piece.key()));
            } catch (DamagedObjectException e) {
                // The check of that checkpoint reads the manifest again, and reports the damage.
                return suspects.get();
            }
            return suspects.get().or(reusable::contains);
        }

        private boolean checkCheckpoint(Checkpoint checkpoint, Predicate<String> download) throws IOException {
            List<DamagedObjectException> damaged = new ArrayList<>();
            objects++;
            try {
                for (ObjectRef piece :
                        CheckpointManifest.read(store, checkpoint).pieces()) {
                    checkPiece(piece, download.test(piece.key())).ifPresent(damaged::add);
                }
            } catch (DamagedObjectException e) {
                damaged.add(e);
            }
            if (!damaged.isEmpty() && timeline.refresh().checkpoints().contains(checkpoint)) {
                String affects = "the checkpoint at entry " + checkpoint.index() + ", "
                        + checkpoint.position().time();
                damaged.forEach(damage -> report(damage, affects));
            }
            return damaged.isEmpty();
        }

        private Optional<DamagedObjectException> checkPiece(ObjectRef piece, boolean download) throws IOException {
            Optional<DamagedObjectException> damage = checkedPieces.get(piece.key());
            if (damage != null) {
                return damage;
            }
            objects++;
            try {
                if (download) {
                    store.read(piece);
                } else {
                    checkSize(piece, listedSize(piece.key()));
                }
                damage = Optional.empty();
            } catch (DamagedObjectException e) {
                damage = Optional.of(e);
            }
            checkedPieces.put(piece.key(), damage);
            return damage;
        }

        private Optional<Long> listedSize(String key) throws IOException {
            String directory = key.substring(0, key.lastIndexOf('/') + 1);
            if (listedDirectories.add(directory)) {
                VerifiedStore.Listing listing = store.list(directory);
                for (var object = listing.next(); object.isPresent(); object = listing.next()) {
                    pieceSizes.put(object.get().key(), object.get().sizeBytes());
                }
            }
            return Optional.ofNullable(pieceSizes.get(key));
        }

        private void checkSize(ObjectRef object, Optional<Long> listedBytes) throws DamagedObjectException {
            if (listedBytes.isEmpty()) {
                throw new DamagedObjectException(object.key(), DamagedObjectException.MISSING);
            }
            if (listedBytes.get() != object.storedBytes()) {
                throw Envelope.wrongSize(object.key(), listedBytes.get(), object.storedBytes());
            }
        }

        /**
         * Records that a range of log entries is unreadable. Adjacent ranges are merged. To bound memory, only a
         * limited number of ranges is kept; after that, each new range extends the last one.
         */
        private void recordLost(LogPosition previous, LogPosition last) {
            int newest = lost.size() - 1;
            if (newest >= 0
                    && (lost.get(newest).resumeAfter().index() >= previous.index()
                            || newest >= VerificationReport.PROBLEMS_MAX)) {
                lost.set(newest, new Gap(lost.get(newest).last(), last));
            } else {
                // End the restorable period 1 ms before the last readable entry. A restore to exactly that entry's time
                // would need the next entry, which may have the same time but is unreadable.
                LogPosition end = new LogPosition(
                        previous.index(), previous.term(), previous.timeMillis() - 1, previous.payloadCrc());
                lost.add(new Gap(end, last));
            }
        }

        /** Returns the given log position, capped at the last log index that this range of journal records covers. */
        private LogPosition clip(LogPosition position, JournalSection section) {
            return position.index() <= section.lastIndex()
                    ? position
                    : new LogPosition(section.lastIndex(), position.term(), position.timeMillis(), 0);
        }
    }
}
