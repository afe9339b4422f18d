package io.argosy.archive;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Reads the log entries of a damaged part of a timeline. An unreadable entry is returned as
 * {@linkplain ArchivedEntry#isLost lost}, with the term and time of the nearest known position at or after it, so that
 * neither decreases. A failing store or a missing key is never taken for damage.
 */
record EntrySalvage(Timeline timeline, JournalHead head) {

    /** Returns at least the first entry of the inclusive range. The timeline must cover that entry. */
    EntryReader.Entries read(long fromIndex, long toIndex) throws IOException {
        JournalSection section = head.sectionOf(fromIndex);
        return chunkOf(fromIndex, section).entriesBetween(fromIndex, Math.min(toIndex, section.lastIndex()));
    }

    /** Returns the last entry at or before a restorable time; empty if an entry since the preceding checkpoint is lost. */
    Optional<LogPosition> lastEntryAtOrBefore(long timeMillis) throws IOException {
        LogPosition end = head.checkpoints().stream()
                .map(Checkpoint::position)
                .filter(position -> position.timeMillis() <= timeMillis)
                .reduce((older, newer) -> newer)
                .orElseThrow();
        EntryReader reader = timeline.read(end.index() + 1, head.lastPosition().index(), Runnable::run);
        while (reader.next() instanceof EntryReader.Entries read) {
            for (ArchivedEntry entry : read.entries()) {
                if (entry.isLost()) {
                    return Optional.empty();
                }
                if (entry.timeMillis() > timeMillis) {
                    return Optional.of(end);
                }
                end = entry.position();
            }
        }
        return Optional.empty();
    }

    private Chunk chunkOf(long index, JournalSection section) throws IOException {
        LogPosition known = head.lastContiguousEntryFrom(index, head.gaps());
        Optional<JournalRecord> record = firstJournalRecordFrom(index);
        if (record.isPresent()) {
            for (ChunkRef ref : record.get().chunks()) {
                if (ref.previousPosition().index() < index
                        && index <= ref.lastPosition().index()) {
                    return readChunkWithoutCorruptPayloads(ref)
                            .orElseGet(() -> placeholderChunk(ref.previousPosition(), ref.lastPosition()));
                }
            }
            known = record.get().start().index() < known.index() ? record.get().start() : known;
        } else if (new JournalSalvage(timeline.journal()).isEmpty()) {
            throw new IOException(
                    "the store no longer has the timeline " + timeline.id() + ": check that it is mounted");
        }
        Optional<Chunk> unlisted = journalSalvageFor(section).firstChunk(index, known.index());
        if (unlisted.isPresent() && unlisted.get().previousPosition().index() < index) {
            return unlisted.get();
        }
        LogPosition last = unlisted.map(Chunk::previousPosition).orElse(known);
        return placeholderChunk(
                ArchivedEntry.placeholderForLostEntry(index - 1, last).position(), last);
    }

    private Optional<JournalRecord> firstJournalRecordFrom(long index) throws IOException {
        Optional<JournalRecord> found = Optional.empty();
        for (JournalSection section : head.sections()) {
            if (found.isEmpty() && index <= section.lastIndex()) {
                found = journalSalvageFor(section).firstRecord(section, index);
            }
        }
        return found;
    }

    /** Returns the chunk without the payloads in damaged blocks; empty if its headers are unreadable. */
    private Optional<Chunk> readChunkWithoutCorruptPayloads(ChunkRef ref) throws IOException {
        Envelope.Blocks blocks;
        try {
            blocks = timeline.journal().store().readBlocks(ref.object());
        } catch (DamagedObjectException e) {
            return Optional.empty();
        }
        long position = Chunk.HEADER_BYTES
                + Chunk.ENTRY_HEADER_BYTES
                        * (ref.lastPosition().index() - ref.previousPosition().index());
        boolean exchanged = blocks.corruptBlocks().isEmpty()
                && !Sha256.of(List.of(blocks.content())).equals(ref.object().hash());
        if (exchanged || !blocks.isIntact(0, position)) {
            return Optional.empty();
        }
        List<ArchivedEntry> entries = new ArrayList<>();
        for (ArchivedEntry entry : FieldReader.decode(ref.object().key(), blocks.content(), Chunk::decode)
                .entries()) {
            int length = entry.payload().remaining();
            entries.add(
                    blocks.isIntact(position, length)
                            ? entry
                            : ArchivedEntry.placeholderForLostEntry(entry.index(), entry.position()));
            position += length;
        }
        return Optional.of(new Chunk(ref.previousPosition(), entries));
    }

    private static Chunk placeholderChunk(LogPosition previous, LogPosition last) {
        return new Chunk(
                previous,
                LongStream.rangeClosed(previous.index() + 1, last.index())
                        .limit(ChunkBuilder.ENTRIES_MAX)
                        .mapToObj(index -> ArchivedEntry.placeholderForLostEntry(index, last))
                        .toList());
    }

    private JournalSalvage journalSalvageFor(JournalSection section) {
        return new JournalSalvage(timeline.journal().forSection(section));
    }
}
