package io.argosy.raft.core;

import io.argosy.raft.ReplicaId;
import java.util.UUID;

/**
 * Settings of a {@link RaftCore}.
 *
 * @param storeUuid the UUID of this replica's store; a voter is identified by (ID, store UUID) (R36)
 * @param heartbeatNanos the leader's heartbeat interval
 * @param electionMinNanos the minimum election timeout, which is also the leader stickiness period
 * @param electionMaxNanos the maximum election timeout, exclusive
 * @param batchBytesMax the maximum size of an append request
 * @param windowBytes the maximum bytes in flight to one peer
 * @param uncommittedBytesMax the maximum size of the uncommitted entries
 * @param tailBytesMax the maximum size of the newest committed entries that are kept in memory for followers
 */
public record RaftCoreConfig(
        ReplicaId self,
        UUID storeUuid,
        long heartbeatNanos,
        long electionMinNanos,
        long electionMaxNanos,
        int batchBytesMax,
        int windowBytes,
        long uncommittedBytesMax,
        long tailBytesMax) {}
