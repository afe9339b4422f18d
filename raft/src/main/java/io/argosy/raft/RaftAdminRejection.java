package io.argosy.raft;

/**
 * The reason why a membership change or leadership transfer was rejected. The request had no effect and can be retried
 * once the cause is resolved.
 *
 * @param text a message for the operator that names the cause and how to fix it
 */
public record RaftAdminRejection(Reason reason, String text) {

    public enum Reason {
        /** The leader has not committed an entry in its term yet (R49). Transient. */
        TERM_NOT_OPEN,
        /**
         * A voter has not yet told this leader which log entries it stores. Until it does, removing another voter could
         * lose the last copy of an entry (D2). Transient.
         */
        NOT_HEARD_YET,
        /** The previous membership change is not committed yet (R50). */
        CHANGE_UNDER_WAY,
        TRANSFER_UNDER_WAY,
        /** An existing member has this replica ID. */
        ID_TAKEN,
        /** This replica ID belonged to a removed member and cannot be reused (R37). */
        ID_RETIRED,
        /** The data directory of the new replica already belongs to a member with another replica ID. */
        STORE_TAKEN,
        /**
         * The server at the new replica's address does not have an empty data directory, or is not the expected
         * replica.
         */
        WRONG_STORE,
        /** The replica's software version is too old to apply the entries in the Raft log. */
        OLDER_PROGRAM,
        UNKNOWN_REPLICA,
        ALREADY_VOTER,
        /** The target of the leadership transfer is a learner, and only a voter can be the leader. */
        NOT_A_VOTER,
        ALREADY_LEADER,
        /** The replica lags too far behind the leader. */
        NOT_CAUGHT_UP,
        /**
         * A replica that installed a snapshot is still fetching the log entries from before that snapshot (D2). Until
         * it has them, it cannot be promoted or made the leader. No other voter can be removed either, because that
         * voter may have the last copy of those entries.
         */
        HOLLOW,
        UNREACHABLE,
        DISK_SLOW,
        LAST_VOTER,
        /**
         * Too few voters of the new membership respond to form a quorum. After the change, nothing could be committed,
         * not even a change back.
         */
        QUORUM_AT_RISK,
        /** No voter is eligible to become the leader. */
        NO_SUCCESSOR,
        /** The target of a leadership transfer did not become the leader. */
        NO_ANSWER,
        TOO_LARGE
    }
}
