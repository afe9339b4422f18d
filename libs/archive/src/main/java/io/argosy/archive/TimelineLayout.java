package io.argosy.archive;

import java.util.OptionalLong;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Builds the object store keys for one backup timeline (log history). Numbers in keys are padded to 19 digits, so that
 * keys sort in numerical order.
 *
 * @param groupDirectory the directory of the broker group, with a slash at its end
 */
record TimelineLayout(String groupDirectory, UUID timeline) {

    static final String JOURNAL_DIRECTORY = "journal";
    static final String HEAD_MARKER_DIRECTORY = "head";
    static final String LOG_DIRECTORY = "log";
    static final String STATE_DIRECTORY = "state";
    static final String MANIFEST_DIRECTORY = "manifest";
    static final String USERS_DIRECTORY = "users";
    static final String SCRUB_DIRECTORY = "scrub";

    private static final Pattern NUMBERS_IN_KEY_PATTERN =
            Pattern.compile("/([0-8]\\d{18})(?:-([0-8]\\d{18}))?(?:-[0-9a-f-]+)?$");

    /** Returns the layout of another timeline of the same broker group. */
    TimelineLayout forTimeline(UUID other) {
        return new TimelineLayout(groupDirectory, other);
    }

    String timelineDirectory() {
        return groupDirectory + timeline + "/";
    }

    String directory(String kind) {
        return timelineDirectory() + kind + "/";
    }

    String journalRecordKey(long number) {
        return directory(JOURNAL_DIRECTORY) + zeroPad(number);
    }

    String headMarkerKey(long number) {
        return directory(HEAD_MARKER_DIRECTORY) + zeroPad(number);
    }

    String scrubPositionKey(long number) {
        return directory(SCRUB_DIRECTORY) + zeroPad(number);
    }

    String expiredMarkerKey() {
        return timelineDirectory() + "expired";
    }

    String chunkPrefix(long firstIndex, long lastIndex, long writerTerm) {
        return directory(LOG_DIRECTORY) + zeroPad(firstIndex) + "-" + zeroPad(lastIndex) + "-" + writerTerm + "-";
    }

    /** Returns the key prefix of a checkpoint piece, a manifest or a user table. */
    String prefix(String kind, long index) {
        return directory(kind) + zeroPad(index) + "-";
    }

    /**
     * Returns the number in an object's key. This is the record number for a journal record or head marker, the last
     * log index for a chunk, and the log index for any other object. Returns empty for a key that this class did not
     * produce.
     */
    static OptionalLong recordNumberOrLogIndexOf(String key) {
        Matcher numbers = NUMBERS_IN_KEY_PATTERN.matcher(key);
        if (!numbers.find()) {
            return OptionalLong.empty();
        }
        return OptionalLong.of(Long.parseLong(numbers.group(numbers.group(2) == null ? 1 : 2)));
    }

    /** Returns the first log index in the key of a chunk; empty for a key that this class did not produce. */
    static OptionalLong firstIndexOf(String key) {
        Matcher numbers = NUMBERS_IN_KEY_PATTERN.matcher(key);
        return numbers.find() ? OptionalLong.of(Long.parseLong(numbers.group(1))) : OptionalLong.empty();
    }

    private static String zeroPad(long number) {
        String digits = Long.toString(number);
        return "0".repeat(19 - digits.length()) + digits;
    }
}
