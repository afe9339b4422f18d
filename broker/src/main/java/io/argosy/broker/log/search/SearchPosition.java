package io.argosy.broker.log.search;

import java.util.Optional;

/**
 * A position in a search of the log: a message, or the boundary before or after a log entry. Its text form is the log
 * index and the message's position within that entry, such as {@code 123:4}.
 */
record SearchPosition(long logIndex, int ordinalInEntry) implements Comparable<SearchPosition> {

    private static final int END_ORDINAL = 1 << 16;

    static SearchPosition before(long logIndex) {
        return new SearchPosition(logIndex, -1);
    }

    static SearchPosition after(long logIndex) {
        return new SearchPosition(logIndex, END_ORDINAL);
    }

    static Optional<SearchPosition> parse(String text) {
        if (!text.matches("\\d{1,18}:-?\\d{1,5}")) {
            return Optional.empty();
        }
        int colon = text.indexOf(':');
        return Optional.of(new SearchPosition(
                Long.parseLong(text.substring(0, colon)), Integer.parseInt(text.substring(colon + 1))));
    }

    @Override
    public int compareTo(SearchPosition other) {
        return logIndex == other.logIndex
                ? Integer.compare(ordinalInEntry, other.ordinalInEntry)
                : Long.compare(logIndex, other.logIndex);
    }

    @Override
    public String toString() {
        return logIndex + ":" + ordinalInEntry;
    }
}
