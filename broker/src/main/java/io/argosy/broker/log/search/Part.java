package io.argosy.broker.log.search;

/**
 * A range of the log that one Bloom filter covers.
 *
 * @param from the index of the first entry
 * @param to the index of the last entry
 * @param firstMillis the earliest command timestamp; 0 if the range has no command
 * @param lastMillis the latest command timestamp
 * @param logBytes the total size of the entries
 * @param place the location of the filter on disk
 */
record Part(long from, long to, long firstMillis, long lastMillis, long logBytes, Place place) {

    /**
     * The location of a Bloom filter in an index file.
     *
     * @param file the number in the file's name
     * @param position the byte position of the filter, which is followed by the commit times
     * @param keysByTopic whether the filter has the first format, in which a key's hash depends on the topic
     */
    record Place(long file, long position, int filterBytes, int momentsBytes, int crc, boolean keysByTopic) {}

    /**
     * Returns whether the range may contain a command from the given period, allowing for clock skew between leaders.
     */
    boolean mayHave(long fromMillis, long toMillis) {
        return firstMillis == 0 || (lastMillis >= fromMillis - SLACK_MILLIS && firstMillis <= toMillis + SLACK_MILLIS);
    }

    private static final long SLACK_MILLIS = 60_000;
}
