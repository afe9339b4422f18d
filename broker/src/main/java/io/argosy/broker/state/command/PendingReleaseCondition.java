package io.argosy.broker.state.command;

/**
 * The condition on which a pending message is enqueued: a delivery time or a transaction commit. Messages that are
 * enqueued immediately have no condition.
 */
public sealed interface PendingReleaseCondition {

    /** Returns the encoded condition, as it is persisted and as it appears in identifiers of pending messages. */
    long code();

    static PendingReleaseCondition ofCode(long code) {
        return code == Commit.CODE ? new Commit() : new Time(code);
    }

    /** The condition of a half message: the commit of its transaction. */
    record Commit() implements PendingReleaseCondition {

        /** The reserved value that is stored instead of a delivery time. */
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
