package io.argosy.broker.state.command;

/**
 * Computes the modification time of topic and consumer group settings, in epoch milliseconds. The time is 0 if the
 * settings were never changed, or were changed below feature level 9. When broker groups disagree, the newest settings
 * win (docs/adr/0021).
 */
public final class SettingsTimestamp {
    /**
     * The initial modification time of the settings of a topic that an operator has created. When broker groups
     * synchronize a topic's settings, the later time wins. This value wins over the defaults of an auto-created topic
     * (time 0), but loses to any later change. That matters if an operator creates a topic again while the broker group
     * that has it is unresponsive: the earlier changes survive.
     */
    public static final long INITIAL_CHANGE_MILLIS = 1;

    private SettingsTimestamp() {}

    /**
     * Returns the new modification time of a topic's or consumer group's settings after an operator's change. The
     * result is later than the stored time even if clocks are skewed. It stays 0 if both the stored and the requested
     * time are 0.
     *
     * @param requested the modification time in the command
     */
    public static long afterOperatorChange(long stored, long requested, long entryTimeMillis) {
        return requested == 0 && stored == 0 ? 0 : Math.max(stored + 1, requested == 0 ? entryTimeMillis : requested);
    }

    /**
     * Returns the modification time for the settings of a restored topic or consumer group that replaces another one of
     * the same name. The result is later than the modification times of both. Otherwise, a broker group that still has
     * the replaced settings could overwrite the restored ones.
     *
     * @param requested the modification time in the command. For a topic, it is the same in all broker groups. If their
     *     retentions differ, the times therefore tie, and the longest retention wins
     */
    public static long changeMillisOfReplacement(long own, long replaced, long requested) {
        return Math.max(Math.max(own, replaced) + 1, requested);
    }
}
