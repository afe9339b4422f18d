package io.argosy.archive;

import java.util.UUID;

/**
 * A range of unexpired records in the journal of one backup timeline. A timeline that branched off others reads one
 * section from each of those ancestors, and then a section of its own journal.
 *
 * @param lastIndex the last log entry to take from this section; an ancestor's later entries were written after the
 *     branch point
 */
record JournalSection(UUID timeline, long firstRecordNumber, long lastRecordNumber, long lastIndex) {

    void encode(FieldWriter out) {
        out.putUuid(timeline)
                .putLong(firstRecordNumber)
                .putLong(lastRecordNumber)
                .putLong(lastIndex);
    }

    static JournalSection decode(FieldReader in) {
        return new JournalSection(in.getUuid(), in.getLong(), in.getLong(), in.getLong());
    }
}
