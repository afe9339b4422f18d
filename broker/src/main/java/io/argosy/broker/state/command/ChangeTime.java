package io.argosy.broker.state.command;

/**
 * When the settings of a topic or a consumer group were changed, in milliseconds since 1970; 0 for never, and for
 * changes below feature level 9. Among broker groups the newest win (docs/adr/0021).
 */
public final class ChangeTime {
    /**
     * Of settings that a topic was created with. They win over the defaults of a place that a first message made, and
     * lose to every change: a topic may be created once more while the broker group that has it is silent.
     */
    public static final long CREATION = 1;

    private ChangeTime() {}

    /**
     * Of settings after an operator's change. It is newer than what it changes, whatever the clocks say.
     *
     * @param said by the command
     */
    public static long after(long stored, long said, long entryTimeMillis) {
        return said == 0 && stored == 0 ? 0 : Math.max(stored + 1, said == 0 ? entryTimeMillis : said);
    }

    /**
     * Of the settings of what comes back in place of something else. They are the newest: another broker group may
     * still have the other one, and its settings must not be copied over these.
     *
     * @param said for a topic the same in all its broker groups: they may differ in retention, and with equal times
     *     the longest wins
     */
    public static long ofReplacement(long own, long replaced, long said) {
        return Math.max(Math.max(own, replaced) + 1, said);
    }
}
