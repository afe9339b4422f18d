package io.argosy.raft.core;

import io.argosy.raft.ReplicaId;
import java.util.Optional;

/**
 * The term and vote of a replica, which must be durable before any message reveals them (Raft paper, figure 2; R1).
 *
 * @param highestLogEnd where the log ended before this replica lost entries, or {@link LogEnd#NONE}. The replica may have
 *     acknowledged those entries. So it votes as if it still had them, until its log reaches that point again
 */
public record HardState(long term, Optional<ReplicaId> votedFor, LogEnd highestLogEnd) {
    /**
     * Returns a copy that records that this replica may have lost any number of acknowledged entries of the current
     * term. This can happen with asynchronous flush, which acknowledges before fsync (D3).
     */
    public HardState withUnknownLogEnd() {
        return new HardState(term, votedFor, new LogEnd(term, Long.MAX_VALUE));
    }

    public static final HardState INITIAL = new HardState(0, Optional.empty());

    public HardState(long term, Optional<ReplicaId> votedFor) {
        this(term, votedFor, LogEnd.NONE);
    }
}
