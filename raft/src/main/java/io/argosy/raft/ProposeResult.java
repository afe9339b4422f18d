package io.argosy.raft;

import java.util.Optional;

/** The result of a proposal, which was applied, was not applied, or has an unknown outcome (R54). */
public sealed interface ProposeResult {

    /** The entry is durable on a majority and applied on this replica. */
    record Committed(long index, long term) implements ProposeResult {}

    /** The entry was not appended to any log, so it is safe to retry at the leader. */
    record NotLeader(Optional<ReplicaId> leader) implements ProposeResult {}

    /**
     * The entry was not appended, because the leader has too many uncommitted bytes, has a full disk, or is not ready
     * yet. It is safe to retry later.
     */
    record Busy(String reason) implements ProposeResult {}

    /**
     * The outcome is unknown: the entry may or may not commit. A retry must carry the same deduplication ID as the
     * original, so that the command is not applied twice.
     */
    record Indeterminate(long term) implements ProposeResult {}
}
