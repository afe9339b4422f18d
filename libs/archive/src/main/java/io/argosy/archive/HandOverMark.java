package io.argosy.archive;

import java.util.OptionalLong;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The end of a planned hand-over. While the mark is active in its timeline, the broker group rejects clients, and
 * everything that it has acknowledged is in the log entries up to {@code index}.
 *
 * @param group the name of the broker group
 */
public record HandOverMark(String group, UUID timeline, long index) {

    private static final Pattern TEXT_FORMAT = Pattern.compile(
            "(?<group>" + Archive.GROUP_DIRECTORY + "):(?<timeline>" + Archive.TIMELINE_ID + "):(?<index>[0-9]{1,18})");

    /** @throws IllegalArgumentException unless the text has the form of {@link #toString()} */
    public static HandOverMark parse(String text) {
        Matcher parts = TEXT_FORMAT.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException("'" + text + "' is not a hand-over mark of the form"
                    + " BROKER_GROUP:TIMELINE:INDEX. Copy it from the output of 'argosy backup hand-over'");
        }
        return new HandOverMark(
                Archive.unescape(parts.group("group")),
                UUID.fromString(parts.group("timeline")),
                Long.parseLong(parts.group("index")));
    }

    /** Returns whether the timeline has this mark, and the mark has not been withdrawn. */
    public boolean isActiveIn(JournalHead head) {
        return head.timeline().equals(timeline) && head.handOverIndex().equals(OptionalLong.of(index));
    }

    /** Returns {@code BROKER_GROUP:TIMELINE:INDEX}, which needs no quoting in a shell. */
    @Override
    public String toString() {
        return Archive.escape(group) + ":" + timeline + ":" + index;
    }
}
