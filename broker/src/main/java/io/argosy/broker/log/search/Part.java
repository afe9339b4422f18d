package io.argosy.broker.log.search;

/**
 * A stretch of the log for which there is a filter.
 *
 * @param from log index of the first entry
 * @param to of the last one
 * @param firstMillis time of the first command; 0 if there is none
 * @param lastMillis of the last one
 * @param logBytes of these entries
 * @param place where its filter is
 */
record Part(long from, long to, long firstMillis, long lastMillis, long logBytes, Place place) {

    /**
     * In a file of the index.
     *
     * @param file number in its name
     * @param position of the filter, which the moments follow
     * @param keysByTopic it has the first format, in which the mark of a key differs from topic to topic
     */
    record Place(long file, long position, int filterBytes, int momentsBytes, int crc, boolean keysByTopic) {}

    /** Whether a command of it may be from this time; clocks of leaders may differ a little. */
    boolean mayHave(long fromMillis, long toMillis) {
        return firstMillis == 0 || (lastMillis >= fromMillis - SLACK_MILLIS && firstMillis <= toMillis + SLACK_MILLIS);
    }

    private static final long SLACK_MILLIS = 60_000;
}
