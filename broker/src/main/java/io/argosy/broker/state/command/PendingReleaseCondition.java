package io.argosy.broker.state.command;

/**
 * The event that a delayed or transactional message waits for before it is appended to its queue: a delivery time or a
 * transaction commit. Ordinary messages have no such condition.
 */
public sealed interface PendingReleaseCondition {

    /** The delivery time in epoch milliseconds, or 0 for a commit. Persisted, and part of pending message IDs. */
    long code();

    static PendingReleaseCondition ofCode(long code) {
        return code == Commit.CODE ? new Commit() : new Time(code);
    }

    /** The condition of a transactional message, which is appended to its queue when its transaction commits. */
    record Commit() implements PendingReleaseCondition {

        /** Stored in place of a delivery time for a message that waits for a transaction commit. */
        private static final long CODE = 0;

        @Override
        public long code() {
            return CODE;
        }
    }

    /** The condition of a delayed message: its delivery time, in epoch milliseconds. */
    record Time(long millis) implements PendingReleaseCondition {

        public Time {
            if (millis == Commit.CODE) {
                throw new IllegalArgumentException("this time value is reserved for transaction commits");
            }
        }

        @Override
        public long code() {
            return millis;
        }
    }
}
