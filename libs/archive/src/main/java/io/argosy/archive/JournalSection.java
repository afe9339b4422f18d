package io.argosy.archive;

import java.util.UUID;

/**
 * The live records of one journal, as a timeline reads them. A timeline consists of one section for each ancestor that
 * it inherits from, followed by the section of its own journal.
 *
 * @param lastIndex the last entry to take from this section; an ancestor's later entries belong to another history
 */
record JournalSection(UUID timeline, long firstRecord, long lastRecord, long lastIndex) {

    void encode(FieldWriter out) {
        out.putUuid(timeline).putLong(firstRecord).putLong(lastRecord).putLong(lastIndex);
    }

    static JournalSection decode(FieldReader in) {
        return new JournalSection(in.getUuid(), in.getLong(), in.getLong(), in.getLong());
    }
}
