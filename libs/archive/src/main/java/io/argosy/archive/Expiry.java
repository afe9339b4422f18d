package io.argosy.archive;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Decides which objects a backup timeline (log history) still needs, and deletes the others.
 *
 * <p>An uploaded object becomes part of the backup when the journal lists it. An unlisted object is therefore either
 * garbage or about to be listed. The two cases are told apart without a clock. Each object's key contains a log index
 * or a record number, and the journal accepts these only in increasing order. Once the journal has passed an unlisted
 * object's number, that object is garbage.
 */
final class Expiry {

    private Expiry() {}

    /**
     * Returns the catalog without its expired parts. It keeps the newest checkpoint at or before the cutoff, all later
     * checkpoints, and the log entries that they need.
     */
    static Catalog catalogWithoutExpiredParts(Journal journal, JournalHead head, long cutoffMillis) throws IOException {
        List<Checkpoint> kept = head.checkpoints();
        while (kept.size() > 1 && kept.get(1).position().timeMillis() <= cutoffMillis) {
            kept = kept.subList(1, kept.size());
        }
        if (kept.size() == head.checkpoints().size()) {
            return head.catalog();
        }
        // Also keep the entry before the first needed one, because a restored Raft log must know that entry's term.
        long keepIndex =
                kept.stream().mapToLong(Checkpoint::firstRequiredLogIndex).min().orElseThrow() - 1;
        if (keepIndex <= head.start().index()) {
            return head.catalog().withRetainedRange(head.catalog().retained(), List.copyOf(kept));
        }
        JournalSection section = head.sectionOf(keepIndex);
        JournalRecord first =
                journal.forSection(section).findFirstMatchingRecord(section, last -> last.index() >= keepIndex);
        List<JournalSection> sections = new ArrayList<>(head.sections());
        sections.subList(0, sections.indexOf(section)).clear();
        sections.set(
                0,
                new JournalSection(
                        section.timeline(), first.number(), section.lastRecordNumber(), section.lastIndex()));
        JournalSection own = sections.remove(sections.size() - 1);
        return head.catalog()
                .withRetainedRange(
                        new Catalog.RetainedLog(
                                first.start(),
                                first.cumulativeChunkBytesAtStart(),
                                List.copyOf(sections),
                                own.firstRecordNumber()),
                        List.copyOf(kept));
    }

    static int deleteGarbage(Journal journal, JournalHead head, CheckpointObjects checkpointObjects, int objectsMax)
            throws IOException {
        // First update the marker that points readers to the newest journal record. An outdated marker could point to a
        // record that is about to be deleted.
        journal.moveHeadMarkerTo(head.recordNumber());
        Sweep sweep = new Sweep(journal, objectsMax);
        sweep.deleteUnreferencedObjectsUpTo(
                TimelineLayout.JOURNAL_DIRECTORY, head.catalog().retained().firstRecordNumber() - 1, Set.of());
        sweep.deleteUnreferencedObjectsUpTo(
                TimelineLayout.LOG_DIRECTORY, head.start().index(), Set.of());
        sweep.deleteUnreferencedObjectsUpTo(
                TimelineLayout.USERS_DIRECTORY, head.userTableLogIndex().orElse(0) - 1, Set.of());
        if (sweep.deletedCount < objectsMax && !head.checkpoints().isEmpty()) {
            Set<String> live = checkpointObjects.keysOf(head.checkpoints());
            long newestIndex =
                    head.checkpoints().get(head.checkpoints().size() - 1).index();
            sweep.deleteUnreferencedObjectsUpTo(TimelineLayout.MANIFEST_DIRECTORY, newestIndex, live);
            sweep.deleteUnreferencedObjectsUpTo(TimelineLayout.STATE_DIRECTORY, newestIndex, live);
        }
        return sweep.deletedCount;
    }

    /**
     * Deletes every object of a backup timeline, except the marker that records that the timeline has expired. Returns
     * the number of deleted objects.
     */
    static int deleteTimeline(Journal journal) throws IOException {
        Sweep sweep = new Sweep(journal, Integer.MAX_VALUE);
        for (String kind : journal.store().directories(journal.layout().timelineDirectory())) {
            sweep.deleteUnreferencedObjectsUpTo(kind, Long.MAX_VALUE, Set.of());
        }
        return sweep.deletedCount;
    }

    /**
     * One deletion pass over a backup, which deletes at most a given number of objects. It skips files whose names do
     * not follow the backup's naming scheme.
     */
    private static final class Sweep {
        private final Journal journal;
        private final int objectsMax;
        private int deletedCount;

        Sweep(Journal journal, int objectsMax) {
            this.journal = journal;
            this.objectsMax = objectsMax;
        }

        /** Deletes the objects of one kind numbered up to {@code numberMax}, except those in {@code live}. */
        void deleteUnreferencedObjectsUpTo(String kind, long numberMax, Set<String> live) throws IOException {
            VerifiedStore.Listing listing =
                    journal.store().list(journal.layout().directory(kind));
            while (deletedCount < objectsMax && listing.peek().isPresent()) {
                String key = listing.next().orElseThrow().key();
                OptionalLong number = TimelineLayout.recordNumberOrLogIndexOf(key);
                if (number.isPresent() && number.getAsLong() > numberMax) {
                    return;
                }
                if (number.isPresent() && !live.contains(key)) {
                    journal.store().delete(key);
                    deletedCount++;
                }
            }
        }
    }
}
