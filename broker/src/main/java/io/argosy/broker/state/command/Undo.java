package io.argosy.broker.state.command;

import java.time.Duration;

/** For how long what destroys messages can be taken back (docs/adr/0024). Entries name the ends of these times. */
public final class Undo {

    /** A deleted topic or consumer group can come back for so long. */
    public static final Duration DELETION = Duration.ofDays(1);

    /** A shorter retention counts so much later. */
    public static final Duration RETENTION = Duration.ofHours(1);

    /**
     * So many deleted topics can come back, and as many consumer groups; one more ends the oldest. Replicas must agree
     * on it: another number needs a feature level.
     */
    public static final int DELETED_MAX = 10_000;

    private Undo() {}

    /** What becomes of something that was deleted for a day. Codes are stored. */
    public enum Step {
        GONE(0),
        /** Unless its name is taken. */
        BACK(1),
        /** What has its name is deleted for a day. */
        REPLACE(2);

        private final byte code;

        Step(int code) {
            this.code = (byte) code;
        }

        public byte code() {
            return code;
        }

        /** @throws IllegalArgumentException if no step has this code */
        public static Step ofCode(byte code) {
            for (Step step : values()) {
                if (step.code == code) {
                    return step;
                }
            }
            throw new IllegalArgumentException("unknown step after a deletion: " + code);
        }
    }

    /** What such a step did. */
    public enum Result {
        /** Now, or before: it has the name. */
        DONE,
        NAME_TAKEN,
        /** No such deletion can be taken back. */
        MISSING
    }
}
