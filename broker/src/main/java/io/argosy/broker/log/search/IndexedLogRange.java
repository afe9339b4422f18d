package io.argosy.broker.log.search;

/**
 * A range of the log that one Bloom filter covers.
 *
 * @param fromIndex the index of the first entry
 * @param toIndex the index of the last entry
 * @param firstMillis the earliest command timestamp; 0 if the range has no command
 * @param lastMillis the latest command timestamp
 * @param logBytes the total size of the entries
 * @param location the location of the filter on disk
 */
record IndexedLogRange(
        long fromIndex, long toIndex, long firstMillis, long lastMillis, long logBytes, BloomFilterLocation location) {

    /**
     * The location of a Bloom filter in a file of the search index.
     *
     * @param fileNumber the number in the file's name
     * @param position the byte position of the filter. In the file, the filter is followed by the commit times of the
     *     log entries that it covers
     * @param keyHashesIncludeTopic whether the filter has the old format, in which the hash of a message key depends on the topic
     */
    record BloomFilterLocation(
            long fileNumber,
            long position,
            int filterBytes,
            int commitTimesBytes,
            int crc,
            boolean keyHashesIncludeTopic) {}
}
