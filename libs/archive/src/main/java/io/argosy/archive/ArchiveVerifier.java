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
import java.util.SortedMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Checks the backup of one broker group for missing and damaged objects. It may run while the backup is being written,
 * and does not report objects that expire during the check. Its memory use does not grow with the length of the
 * backed-up log.
 */
final class ArchiveVerifier {

    private final boolean verifiesContents;

    /** If present, the pieces of the newest checkpoint and the objects with these keys are always downloaded. */
    private final Optional<Predicate<String>> alwaysDownloadKeyFilter;

    private final VerificationProgress progress;

    /** The problems found, by object key. An object that several timelines share is thus reported only once. */
    private final Map<String, VerificationReport.Problem> problems = new LinkedHashMap<>();

    /** Spares the timelines that share a history file a second download. */
    private final Set<String> intactHistoryFiles = new HashSet<>();

    private long omittedProblemCount;

    ArchiveVerifier(
            boolean verifiesContents,
            Optional<Predicate<String>> alwaysDownloadKeyFilter,
            VerificationProgress progress) {
        this.verifiesContents = verifiesContents;
        this.alwaysDownloadKeyFilter = alwaysDownloadKeyFilter;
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
                reportCorruption(e, "the whole timeline " + journal.layout().timeline());
            } catch (ExpiredTimelineException e) {
                // The timeline was deleted during the check, so it is no longer part of the backup.
                problems.keySet()
                        .removeIf(key -> key.startsWith(journal.layout().timelineDirectory()));
            }
        }
        timelines.sort(Comparator.comparingLong(timeline -> timeline.head().createdMillis()));
        return new VerificationReport(timelines, List.copyOf(problems.values()), problems.size() + omittedProblemCount);
    }

    private void reportCorruption(DamagedObjectException damage, String affects) {
        if (problems.size() < VerificationReport.PROBLEMS_MAX) {
            problems.putIfAbsent(damage.key(), new VerificationReport.Problem(damage.key(), damage.problem(), affects));
        } else if (!problems.containsKey(damage.key())) {
            omittedProblemCount++;
        }
    }

    private static String describeEntryRange(LogPosition previous, LogPosition last) {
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
        private final List<Gap> lostRanges = new ArrayList<>();

        private final Map<String, Long> checkpointPieceSizes = new HashMap<>();
        private final Set<String> listedDirectories = new HashSet<>();
        private final Map<String, Optional<DamagedObjectException>> checkpointPieceResultsByKey = new HashMap<>();
        /** The history files that checkpoints list, each with the newest of them. */
        private final Map<String, Checkpoint> listedHistoryFiles = new HashMap<>();

        private long doneSteps;
        private long objectCount;
        private long historyBytes;

        TimelineCheck(Timeline timeline) {
            this.timeline = timeline;
            this.head = timeline.head();
            this.store = timeline.journal().store();
            this.totalSteps = head.checkpoints().size()
                    + head.sections().stream()
                            .mapToLong(section -> section.lastRecordNumber() - section.firstRecordNumber() + 1)
                            .sum();
        }

        VerificationReport.VerifiedTimeline run() throws IOException {
            checkHeadMarkers();
            LogPosition previous = head.start();
            for (JournalSection section : head.sections()) {
                previous = checkSection(section, previous);
            }
            Predicate<String> download = checkpointPieceDownloadFilter();
            List<Checkpoint> intact = new ArrayList<>();
            for (Checkpoint checkpoint : head.checkpoints()) {
                if (checkCheckpoint(checkpoint, download)) {
                    intact.add(checkpoint);
                }
                progress.onProgress(timeline.id(), ++doneSteps, totalSteps);
            }
            checkHistoryFiles(intact);
            try {
                objectCount += timeline.newestUserTable().isPresent() ? 1 : 0;
            } catch (DamagedObjectException e) {
                reportCorruption(e, "the newest user table");
            }
            List<RestorablePeriod> periods = head.restorablePeriods(intact, allLostRanges()).stream()
                    .filter(period -> period.from().timeMillis() <= period.to().timeMillis())
                    .toList();
            return new VerificationReport.VerifiedTimeline(head, periods, objectCount, historyBytes);
        }

        private void checkHeadMarkers() throws IOException {
            Journal journal = timeline.journal();
            String affects = "no data, but a loss of the newest journal records would go unnoticed";
            List<Long> markers = journal.headMarkerNumbers();
            // A head marker is an empty object that names the newest journal record. List the markers a second time
            // before reporting that there is none. The writer creates a new marker and then deletes the old one, and a
            // concurrent directory listing can miss both.
            if (markers.isEmpty()
                    && journal.headMarkerNumbers().isEmpty()
                    && timeline.refresh().recordNumber() == head.recordNumber()) {
                String key = journal.layout().headMarkerKey(head.recordNumber());
                reportCorruption(DamagedObjectException.missing(key), affects);
            }
            for (long number : markers) {
                try {
                    objectCount +=
                            store.find(journal.layout().headMarkerKey(number)).isPresent() ? 1 : 0;
                } catch (DamagedObjectException e) {
                    reportCorruption(e, affects);
                }
            }
        }

        /**
         * Checks a range of journal records, and the chunks of log entries that they list. Returns the last log
         * position that an intact record covers.
         */
        private LogPosition checkSection(JournalSection section, LogPosition start) throws IOException {
            Journal journal = timeline.journal().forSection(section);
            VerifiedStore.Listing chunks = store.list(journal.layout().directory(TimelineLayout.LOG_DIRECTORY));
            LogPosition position = start;
            Optional<JournalRecord> previous = Optional.empty();
            List<DamagedObjectException> damagedRecords = new ArrayList<>();
            for (long number = section.firstRecordNumber(); number <= section.lastRecordNumber(); number++) {
                Optional<JournalRecord> record = Optional.empty();
                try {
                    JournalRecord read = journal.read(number);
                    if (previous.isPresent()) {
                        journal.checkHashChain(previous.get(), read);
                    }
                    record = Optional.of(read);
                } catch (DamagedObjectException e) {
                    if (damagedRecords.size() < VerificationReport.PROBLEMS_MAX) {
                        damagedRecords.add(e);
                    } else {
                        omittedProblemCount += isJournalRecordRetained(section, number) ? 1 : 0;
                    }
                }
                if (record.isPresent()) {
                    reportCorruptRecords(
                            damagedRecords, section, position, record.get().start());
                    for (ChunkRef chunk : record.get().chunks()) {
                        if (chunk.previousPosition().index() < section.lastIndex()) {
                            checkChunk(chunk, chunks, section);
                        }
                    }
                    position = clampToSection(record.get().lastPosition(), section);
                }
                previous = record;
                objectCount++;
                progress.onProgress(timeline.id(), ++doneSteps, totalSteps);
            }
            reportCorruptRecords(damagedRecords, section, position, head.lastPosition());
            return position;
        }

        /**
         * Reports consecutive damaged journal records. The affected log entries lie between {@code before} and
         * {@code after}, two positions that are taken from the neighboring intact records.
         */
        private void reportCorruptRecords(
                List<DamagedObjectException> damaged, JournalSection section, LogPosition before, LogPosition after)
                throws IOException {
            if (damaged.isEmpty()) {
                return;
            }
            timeline.refresh();
            LogPosition last = clampToSection(after, section);
            // A restore cannot read across a damaged journal record, even if that record lists no log entries. It can
            // still start from a checkpoint after the record.
            recordLostRange(before, last);
            for (DamagedObjectException damage : damaged) {
                if (isJournalRecordRetained(
                        section,
                        TimelineLayout.recordNumberOrLogIndexOf(damage.key()).orElseThrow())) {
                    reportCorruption(
                            damage,
                            last.index() > before.index()
                                    ? describeEntryRange(before, last)
                                    : "the journal at entry " + before.index() + ", " + before.time());
                }
            }
            damaged.clear();
        }

        private boolean isJournalRecordRetained(JournalSection section, long number) {
            return timeline.head().sections().stream()
                    .anyMatch(now -> now.timeline().equals(section.timeline()) && number >= now.firstRecordNumber());
        }

        private void checkChunk(ChunkRef chunk, VerifiedStore.Listing listing, JournalSection section)
                throws IOException {
            objectCount++;
            String key = chunk.object().key();
            try {
                if (verifiesContents
                        || alwaysDownloadKeyFilter
                                .filter(suspect -> suspect.test(key))
                                .isPresent()) {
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
                recordLostRange(chunk.previousPosition(), clampToSection(chunk.lastPosition(), section));
                if (chunk.lastPosition().index() > timeline.head().start().index()
                        && chunk.lastPosition().index()
                                > timeline.refresh().start().index()) {
                    reportCorruption(e, describeEntryRange(chunk.previousPosition(), chunk.lastPosition()));
                }
            }
        }

        /** Selects, by key, the checkpoint pieces whose hash is checked, and not only their size. */
        private Predicate<String> checkpointPieceDownloadFilter() throws IOException {
            if (alwaysDownloadKeyFilter.isEmpty() || head.checkpoints().isEmpty()) {
                return key -> verifiesContents;
            }
            Checkpoint newest = head.checkpoints().get(head.checkpoints().size() - 1);
            Set<String> reusable = new HashSet<>();
            try {
                CheckpointManifest.read(store, newest).pieces().forEach(piece -> reusable.add(piece.key()));
            } catch (DamagedObjectException e) {
                // The check of that checkpoint reads the manifest again, and reports the damage.
                return alwaysDownloadKeyFilter.get();
            }
            return alwaysDownloadKeyFilter.get().or(reusable::contains);
        }

        private boolean checkCheckpoint(Checkpoint checkpoint, Predicate<String> download) throws IOException {
            List<DamagedObjectException> damaged = new ArrayList<>();
            objectCount++;
            try {
                for (ObjectRef piece :
                        CheckpointManifest.read(store, checkpoint).pieces()) {
                    verifyCheckpointPiece(piece, download.test(piece.key())).ifPresent(damaged::add);
                }
                if (damaged.isEmpty()) {
                    timeline.history().listedBy(checkpoint).forEach(name -> listedHistoryFiles.put(name, checkpoint));
                }
            } catch (DamagedObjectException e) {
                damaged.add(e);
            }
            if (!damaged.isEmpty() && timeline.refresh().checkpoints().contains(checkpoint)) {
                String affects = "the checkpoint at entry " + checkpoint.index() + ", "
                        + checkpoint.position().time();
                damaged.forEach(damage -> reportCorruption(damage, affects));
            }
            return damaged.isEmpty();
        }

        /**
         * Checks the files that checkpoints list, and the stored files that the entries may add. Removes the checkpoints that
         * need a damaged file from the list.
         */
        private void checkHistoryFiles(List<Checkpoint> intact) throws IOException {
            SortedMap<String, List<ObjectStore.ListedObject>> files =
                    timeline.history().copiesByName();
            files.keySet().removeIf(name -> !listedHistoryFiles.containsKey(name) && !mayAdd(head, name));
            listedHistoryFiles.keySet().forEach(name -> files.putIfAbsent(name, List.of()));
            for (Map.Entry<String, List<ObjectStore.ListedObject>> file : files.entrySet()) {
                String name = file.getKey();
                objectCount++;
                historyBytes += HistoryObjects.storedBytesOf(name);
                progress.onProgress(timeline.id(), doneSteps, totalSteps);
                Optional<DamagedObjectException> damage = checkHistoryFile(name, file.getValue());
                if (damage.isEmpty()) {
                    continue;
                }
                Checkpoint newest = listedHistoryFiles.get(name);
                JournalHead now = timeline.refresh();
                if (mayAdd(now, name) || (newest != null && now.checkpoints().contains(newest))) {
                    reportCorruption(damage.get(), "the messages in history file " + name);
                }
                long id = HistoryObjects.idOf(name);
                intact.removeIf(checkpoint ->
                        id <= checkpoint.index() && newest != null && checkpoint.index() <= newest.index());
                if (head.restorablePeriods(intact, allLostRanges()).stream()
                        .anyMatch(period ->
                                period.from().index() < id && id <= period.to().index())) {
                    LogPosition before = timeline.positionAt(id - 1);
                    lostRanges.add(new Gap(before, before));
                }
            }
        }

        private List<Gap> allLostRanges() {
            return Stream.concat(lostRanges.stream(), head.gaps().stream()).toList();
        }

        /** Returns whether the entry that adds the file is one that a restore from the journal's checkpoints reads. */
        private boolean mayAdd(JournalHead journal, String name) {
            long id = HistoryObjects.idOf(name);
            return id <= head.lastPosition().index()
                    && journal.checkpoints().stream().anyMatch(checkpoint -> checkpoint.firstRequiredLogIndex() <= id);
        }

        private Optional<DamagedObjectException> checkHistoryFile(String name, List<ObjectStore.ListedObject> copies)
                throws IOException {
            Predicate<String> suspect = alwaysDownloadKeyFilter.orElse(key -> verifiesContents);
            if (intactHistoryFiles.contains(name) || copies.stream().noneMatch(copy -> suspect.test(copy.key()))) {
                return timeline.history().checkSize(name, copies);
            }
            try {
                timeline.history().read(name, block -> {});
                intactHistoryFiles.add(name);
                return Optional.empty();
            } catch (DamagedObjectException e) {
                return Optional.of(e);
            }
        }

        private Optional<DamagedObjectException> verifyCheckpointPiece(ObjectRef piece, boolean download)
                throws IOException {
            Optional<DamagedObjectException> damage = checkpointPieceResultsByKey.get(piece.key());
            if (damage != null) {
                return damage;
            }
            objectCount++;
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
            checkpointPieceResultsByKey.put(piece.key(), damage);
            return damage;
        }

        private Optional<Long> listedSize(String key) throws IOException {
            String directory = key.substring(0, key.lastIndexOf('/') + 1);
            if (listedDirectories.add(directory)) {
                VerifiedStore.Listing listing = store.list(directory);
                for (var object = listing.next(); object.isPresent(); object = listing.next()) {
                    checkpointPieceSizes.put(object.get().key(), object.get().sizeBytes());
                }
            }
            return Optional.ofNullable(checkpointPieceSizes.get(key));
        }

        private void checkSize(ObjectRef object, Optional<Long> listedBytes) throws DamagedObjectException {
            if (listedBytes.isEmpty()) {
                throw DamagedObjectException.missing(object.key());
            }
            if (listedBytes.get() != object.storedBytes()) {
                throw Envelope.sizeMismatch(object.key(), listedBytes.get(), object.storedBytes());
            }
        }

        /**
         * Records that a range of log entries is unreadable. Adjacent ranges are merged. To bound memory, only a
         * limited number of ranges is kept; after that, each new range extends the last one.
         */
        private void recordLostRange(LogPosition previous, LogPosition last) {
            int newest = lostRanges.size() - 1;
            if (newest >= 0
                    && (lostRanges.get(newest).resumeAfter().index() >= previous.index()
                            || newest >= VerificationReport.PROBLEMS_MAX)) {
                lostRanges.set(newest, new Gap(lostRanges.get(newest).lastBeforeGap(), last));
            } else {
                // End the restorable period 1 ms before the last readable entry. A restore to exactly that entry's time
                // would need the next entry, which may have the same time but is unreadable.
                LogPosition end = new LogPosition(
                        previous.index(), previous.term(), previous.timeMillis() - 1, previous.payloadCrc());
                lostRanges.add(new Gap(end, last));
            }
        }

        /** Returns the given log position, capped at the last log index that this range of journal records covers. */
        private LogPosition clampToSection(LogPosition position, JournalSection section) {
            return position.index() <= section.lastIndex()
                    ? position
                    : new LogPosition(section.lastIndex(), position.term(), position.timeMillis(), 0);
        }
    }
}
