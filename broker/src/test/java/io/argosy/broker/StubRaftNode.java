package io.argosy.broker;

import io.argosy.raft.Membership;
import io.argosy.raft.RaftNode;
import io.argosy.raft.RaftRole;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.RaftStatus.PeerStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.ScrubStatus;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** The base of Raft test doubles: no disk, no membership changes, and a minimal status. */
public abstract class StubRaftNode implements RaftNode {

    protected static final ReplicaId SELF = new ReplicaId(1);
    protected static final UUID GROUP_UUID = new UUID(2, 2);
    private static final UUID STORE_UUID = new UUID(1, 1);

    /** @param lastIndex of a log that is durable, committed and applied up to there */
    protected static RaftStatus status(
            boolean leading,
            long term,
            Optional<ReplicaId> leader,
            long firstIndex,
            long lastIndex,
            long logBytes,
            boolean full,
            Optional<Membership> membership,
            List<PeerStatus> peers) {
        return status(leading, term, leader, firstIndex, lastIndex, lastIndex, logBytes, full, membership, peers);
    }

    /** @param appliedIndex the index up to which the log is committed and applied */
    protected static RaftStatus status(
            boolean leading,
            long term,
            Optional<ReplicaId> leader,
            long firstIndex,
            long lastIndex,
            long appliedIndex,
            long logBytes,
            boolean full,
            Optional<Membership> membership,
            List<PeerStatus> peers) {
        return new RaftStatus(
                SELF,
                STORE_UUID,
                Optional.of(membership.map(Membership::groupUuid).orElse(GROUP_UUID)),
                membership,
                false,
                leading ? RaftRole.LEADER : RaftRole.FOLLOWER,
                term,
                leader,
                Optional.empty(),
                firstIndex,
                lastIndex,
                lastIndex,
                appliedIndex,
                appliedIndex,
                logBytes,
                0,
                peers,
                List.of(),
                false,
                full,
                false,
                Optional.empty(),
                Optional.empty());
    }

    @Override
    public void scrub(long bytesPerSecond) {}

    @Override
    public ScrubStatus scrubStatus() {
        return ScrubStatus.NONE;
    }

    @Override
    public AdminOperations operations() {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<UUID> bootstrap() {
        return CompletableFuture.completedFuture(GROUP_UUID);
    }

    @Override
    public LogReader log() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void setRejectsWrites(boolean rejects) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void trim(long upToIndex) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
}
