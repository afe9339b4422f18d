package io.argosy.broker.state.command;

/**
 * Computes the modification time of topic and consumer group settings, in epoch milliseconds. The time is 0 if the
 * settings were never changed, or were changed below feature level 9. When broker groups disagree, the newest settings
 * win (docs/adr/0021).
 */
public final class SettingsTimestamp {
    /**
     * The modification time given to the settings of an explicitly created topic. The value is low, so that they
     * override only the defaults of an auto-created topic and never an operator's change. This matters if a topic is
     * created again while the broker group that has it is unresponsive.
     */
    public static final long CREATION = 1;

    private SettingsTimestamp() {}

    /**
     * Returns the modification time after an operator's change. The result is later than the stored time even if clocks
     * are skewed.
     *
     * @param requested the modification time in the command
     */
    public static long after(long stored, long requested, long entryTimeMillis) {
        return requested == 0 && stored == 0 ? 0 : Math.max(stored + 1, requested == 0 ? entryTimeMillis : requested);
    }

    /**
     * Returns the modification time for the settings of a restored topic or consumer group that replaces another of the
     * same name. The result is later than the times of both, so that a broker group that still has the replaced one
     * cannot overwrite the restored settings.
     *
     * @param requested the time in the command. For a topic it is the same in all broker groups, so that the longest
     *     retention wins if their retentions differ.
     */
    public static long ofReplacement(long own, long replaced, long requested) {
        return Math.max(Math.max(own, replaced) + 1, requested);
    }
}
