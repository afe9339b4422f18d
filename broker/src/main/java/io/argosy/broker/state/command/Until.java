package io.argosy.broker.state.command;

/** What a message waits for before it comes into its queue. One that comes at once has none. */
public sealed interface Until {

    /** As it is stored, and as it stands in the names of what waits. */
    long code();

    static Until ofCode(long code) {
        return code == Commit.CODE ? new Commit() : new Time(code);
    }

    /** The commit of its transaction: until then it is a half message. */
    record Commit() implements Until {

        /** In place of a time. */
        private static final long CODE = 0;

        @Override
        public long code() {
            return CODE;
        }
    }

    /** @param millis since 1970 */
    record Time(long millis) implements Until {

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
