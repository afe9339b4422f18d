package io.argosy.archive;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Downloads and checks the objects of a timeline, one per step, and replaces the damaged ones whose content the writer
 * still has. A pass runs from the newest journal record to the oldest, because the newest entries are the ones that can
 * be repaired. A step that throws may be repeated. Not thread-safe.
 */
public final class ArchiveScrubber {

    /** The time between the starts of two passes, unless a pass takes longer. */
    private static final long PASS_INTERVAL_MILLIS = Duration.ofDays(1).toMillis();

    private static final int REPAIR_ATTEMPTS = 3;

    /** The writer's own copy of the backed-up data. */
    public interface RepairSource {

        /** Returns the entries of the chunk; empty if the writer no longer has all of them. */
        Optional<ChunkBuilder> entries(ChunkRef chunk);

        Optional<ByteBuffer> userTable();

        /** Returns the content of a history file; empty if the writer has no intact copy. */
        Optional<List<ByteBuffer>> historyFile(String name);
    }

    /**
     * The outcome of one step.
     *
     * @param bytes the approximate number of transferred bytes
     * @param repaired whether the damaged object is intact again
     */
    public record ScrubStepResult(long bytes, Optional<DamagedObjectException> corruption, boolean repaired) {}

    /** An object to check, the test whether it has not expired, and the source of its content. */
    private record ScrubTarget(
            ObjectRef object,
            Predicate<JournalHead> isStillReferenced,
            Supplier<Optional<List<ByteBuffer>>> originalContent) {}

    private interface Check {
        ScrubStepResult run() throws IOException;
    }

    private final Timeline timeline;
    private final Journal journal;
    private final RepairSource originals;
    private ScrubPosition position;

    /** The objects of the current record; empty until that record has been read. */
    private Optional<List<Check>> objectsToScrub = Optional.empty();

    /** Continues at the position that this or an earlier writer has saved. Reads from the store. */
    public ArchiveScrubber(JournalWriter writer, RepairSource originals) throws IOException {
        this.timeline = writer.timeline();
        this.journal = timeline.journal();
        this.originals = originals;
        this.position = ScrubPosition.load(journal).orElse(new ScrubPosition(0, timeline.id(), 0, 0));
    }

    /** Returns whether a pass is unfinished, or the next one is due. Does not block. */
    public boolean isDue(long nowMillis) {
        return position.recordNumber() > 0 || Math.abs(nowMillis - position.startedMillis()) >= PASS_INTERVAL_MILLIS;
    }

    public void savePosition() throws IOException {
        timeline.requireJournalInStore();
        position.save(journal);
    }

    /** Checks the next object. If no pass is running, begins one with the user table. */
    public ScrubStepResult scrubNext(long nowMillis) throws IOException {
        JournalHead head = timeline.head();
        ScrubStepResult step = new ScrubStepResult(0, Optional.empty(), false);
        if (position.recordNumber() == 0) {
            Optional<Catalog.UserTable> users = head.catalog().users();
            if (users.isPresent()) {
                step = verifyObject(new ScrubTarget(
                        users.get().object(),
                        now -> now.catalog().users().equals(users),
                        () -> originals.userTable().map(List::of)));
            }
            position = new ScrubPosition(nowMillis, head.timeline(), head.recordNumber(), 0);
            return step;
        }
        Optional<JournalSection> section = currentSection(head);
        if (objectsToScrub.isEmpty()) {
            try {
                objectsToScrub =
                        Optional.of(section.isEmpty() ? List.of() : objectsToScrubInCurrentRecord(head, section.get()));
            } catch (DamagedObjectException e) {
                timeline.requireJournalInStore();
                step = new ScrubStepResult(
                        0, currentSection(storedJournalHead()).map(live -> e), false);
                objectsToScrub = Optional.of(List.of());
            }
        } else {
            step = objectsToScrub.get().get(position.checkedObjects()).run();
            position = position.nextObject();
        }
        if (position.checkedObjects() >= objectsToScrub.orElseThrow().size()) {
            objectsToScrub = Optional.empty();
            position = section.map(current -> positionOfPreviousJournalRecord(head, current))
                    .orElse(position.withRecord(head.timeline(), 0));
        }
        return step;
    }

    /** Returns the section of the current record; empty if that record has expired, and so have all older ones. */
    private Optional<JournalSection> currentSection(JournalHead head) {
        return head.sections().stream()
                .filter(section -> section.timeline().equals(position.timeline())
                        && section.firstRecordNumber() <= position.recordNumber())
                .findFirst();
    }

    private ScrubPosition positionOfPreviousJournalRecord(JournalHead head, JournalSection section) {
        if (position.recordNumber() > section.firstRecordNumber()) {
            return position.withRecord(section.timeline(), position.recordNumber() - 1);
        }
        int place = head.sections().indexOf(section);
        if (place == 0) {
            return position.withRecord(head.timeline(), 0);
        }
        JournalSection parent = head.sections().get(place - 1);
        return position.withRecord(parent.timeline(), parent.lastRecordNumber());
    }

    /** Returns the chunks of the current record, and the objects of the checkpoints at their entries. */
    private List<Check> objectsToScrubInCurrentRecord(JournalHead head, JournalSection section) throws IOException {
        JournalRecord record = journal.forSection(section).read(position.recordNumber());
        List<Check> found = new ArrayList<>();
        for (ChunkRef chunk : record.chunks()) {
            if (chunk.previousPosition().index() < section.lastIndex()) {
                found.add(() -> verifyObject(new ScrubTarget(
                        chunk.object(),
                        now -> chunk.lastPosition().index() > now.start().index(),
                        () -> originals
                                .entries(chunk)
                                .map(entries -> entries.build().encode()))));
            }
        }
        List<Checkpoint> checkpoints = head.checkpoints();
        for (int i = 0; i < checkpoints.size(); i++) {
            Checkpoint checkpoint = checkpoints.get(i);
            if (record.start().index() < checkpoint.index()
                    && checkpoint.index() <= Math.min(record.lastPosition().index(), section.lastIndex())) {
                // A shared piece is checked only with the oldest checkpoint that uses it.
                Set<ObjectRef> objects = objectsOf(checkpoint);
                objects.removeAll(i == 0 ? Set.of() : objectsOf(checkpoints.get(i - 1)));
                objects.forEach(object -> found.add(() -> verifyObject(
                        new ScrubTarget(object, now -> now.checkpoints().contains(checkpoint), Optional::empty))));
                Set<String> files = historyFilesOf(checkpoint);
                files.removeAll(i == 0 ? Set.of() : historyFilesOf(checkpoints.get(i - 1)));
                files.forEach(name -> found.add(() -> verifyHistoryFile(name, checkpoint)));
            }
        }
        return found;
    }

    private Set<ObjectRef> objectsOf(Checkpoint checkpoint) throws IOException {
        try {
            return new LinkedHashSet<>(
                    CheckpointManifest.read(journal.store(), checkpoint).pieces());
        } catch (DamagedObjectException e) {
            // The check of the manifest reports the damage.
            return new LinkedHashSet<>(List.of(checkpoint.manifest()));
        }
    }

    private Set<String> historyFilesOf(Checkpoint checkpoint) throws IOException {
        try {
            return new LinkedHashSet<>(timeline.history().listedBy(checkpoint));
        } catch (DamagedObjectException e) {
            return new LinkedHashSet<>(); // The check of the checkpoint's objects reports the damage.
        }
    }

    private ScrubStepResult verifyHistoryFile(String name, Checkpoint checkpoint) throws IOException {
        long bytes = HistoryObjects.storedBytesOf(name);
        try {
            timeline.history().read(name, block -> {});
            return new ScrubStepResult(bytes, Optional.empty(), false);
        } catch (DamagedObjectException damage) {
            timeline.requireJournalInStore();
            JournalHead stored = storedJournalHead();
            Optional<List<ByteBuffer>> content = originals.historyFile(name);
            if (stored.seal().isPresent()
                    || (content.isEmpty() && !stored.checkpoints().contains(checkpoint))) {
                return new ScrubStepResult(bytes, Optional.empty(), false);
            }
            return repair(bytes, damage, content, parts -> {
                timeline.history().upload(name, parts);
                return true;
            });
        }
    }

    private ScrubStepResult verifyObject(ScrubTarget target) throws IOException {
        long bytes = target.object.storedBytes();
        try {
            journal.store().read(target.object);
            return new ScrubStepResult(bytes, Optional.empty(), false);
        } catch (DamagedObjectException damage) {
            timeline.requireJournalInStore();
            // A sealed timeline belongs to its successor, which may be reading the object.
            JournalHead stored = storedJournalHead();
            return stored.seal().isEmpty() && target.isStillReferenced.test(stored)
                    ? repair(
                            bytes,
                            damage,
                            target.originalContent.get(),
                            content -> journal.store().replace(target.object, content))
                    : new ScrubStepResult(bytes, Optional.empty(), false);
        }
    }

    private interface Replacement {
        /** Returns false if the content is not the original. */
        boolean store(List<ByteBuffer> content) throws IOException;
    }

    private static ScrubStepResult repair(
            long objectBytes,
            DamagedObjectException damage,
            Optional<List<ByteBuffer>> content,
            Replacement replacement) {
        long bytes = objectBytes;
        String problem = damage.problem();
        // A replacement first deletes the object, so a failed one is retried at once. After that the pass continues,
        // because a store that forbids deletions must not keep the other objects from being checked.
        for (int attempt = 0; attempt < REPAIR_ATTEMPTS && content.isPresent(); attempt++) {
            bytes += 2 * objectBytes;
            try {
                return new ScrubStepResult(bytes, Optional.of(damage), replacement.store(content.get()));
            } catch (IOException e) {
                problem = damage.problem() + ", and cannot be uploaded again (" + e.getMessage() + ")";
            }
        }
        return new ScrubStepResult(bytes, Optional.of(new DamagedObjectException(damage.key(), problem)), false);
    }

    /** Reads the newest state without changing the writer's, which must check the records of other writers itself. */
    private JournalHead storedJournalHead() throws IOException {
        return journal.readHead(Optional.of(timeline.head())).orElseThrow();
    }
}
