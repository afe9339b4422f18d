package io.argosy.raft.node;

import io.argosy.raft.RaftAdminRejection;
import io.argosy.raft.RaftAdminRejection.Reason;
import io.argosy.raft.RaftAdminResult;
import io.argosy.raft.RaftRole;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.RaftAdminDecision;
import io.argosy.raft.core.RaftCore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Tracks the membership changes and leadership transfers in progress. Owned by the event loop. */
final class PendingAdminRequests {

    private final RaftCore core;
    /** If no new leader is known this long after this leader stepped down, its outcome is reported as unknown. */
    private final long leadershipTransferTimeoutNanos;

    private final List<PendingChange> changes = new ArrayList<>();
    private Optional<PendingTransfer> transfer = Optional.empty();

    private record PendingChange(long index, long term, CompletableFuture<RaftAdminResult> response) {}

    private record PendingTransfer(ReplicaId target, long deadlineNanos, CompletableFuture<RaftAdminResult> response) {}

    PendingAdminRequests(RaftCore core, long leadershipTransferTimeoutNanos) {
        this.core = core;
        this.leadershipTransferTimeoutNanos = leadershipTransferTimeoutNanos;
    }

    void track(RaftAdminDecision decision, CompletableFuture<RaftAdminResult> response, long nowNanos) {
        switch (decision) {
            case RaftAdminDecision.Appended appended ->
                changes.add(new PendingChange(appended.index(), appended.term(), response));
            case RaftAdminDecision.TransferStarted handing -> {
                transfer.ifPresent(older -> older.response.complete(new RaftAdminResult.Unknown()));
                transfer = Optional.of(
                        new PendingTransfer(handing.target(), nowNanos + leadershipTransferTimeoutNanos, response));
            }
            case RaftAdminDecision.Allowed _ -> response.complete(new RaftAdminResult.Done());
            case RaftAdminDecision.NotLeader notLeader ->
                response.complete(new RaftAdminResult.NotLeader(notLeader.leader()));
            case RaftAdminDecision.Rejected rejected ->
                response.complete(new RaftAdminResult.Rejected(rejected.reason()));
        }
    }

    /** Completes the requests whose outcome is known. Called at the end of each event loop iteration. */
    void completeFinishedRequests(long nowNanos) {
        if (!changes.isEmpty()) {
            changes.removeIf(this::tryComplete);
        }
        if (transfer.isPresent() && tryComplete(transfer.get(), nowNanos)) {
            transfer = Optional.empty();
        }
    }

    /**
     * Completes the membership change if its outcome is known. While the term is unchanged, no other entry can replace
     * the change, so it has succeeded once its index is committed.
     */
    private boolean tryComplete(PendingChange change) {
        if (core.term() == change.term && core.commitIndex() >= change.index) {
            change.response.complete(new RaftAdminResult.Done());
            return true;
        }
        if (core.term() != change.term || core.role() != RaftRole.LEADER) {
            change.response.complete(new RaftAdminResult.Unknown());
            return true;
        }
        return false;
    }

    private boolean tryComplete(PendingTransfer begun, long nowNanos) {
        Optional<ReplicaId> leader = core.leader();
        if (core.role() == RaftRole.LEADER) {
            if (core.transferTarget().isPresent()) {
                transfer = Optional.of(
                        new PendingTransfer(begun.target, nowNanos + leadershipTransferTimeoutNanos, begun.response));
                return false;
            }
            begun.response.complete(new RaftAdminResult.Rejected(new RaftAdminRejection(
                    Reason.NO_ANSWER,
                    "replica " + begun.target
                            + " did not take over within an election timeout, so the leader is unchanged: try again, or"
                            + " choose another replica")));
        } else if (leader.filter(begun.target::equals).isPresent()) {
            begun.response.complete(new RaftAdminResult.Done());
        } else if (leader.isPresent()) {
            begun.response.complete(new RaftAdminResult.Rejected(new RaftAdminRejection(
                    Reason.NO_ANSWER,
                    "replica " + leader.get() + " was elected instead of " + begun.target
                            + ": repeat the transfer if you need that replica as the leader")));
        } else if (nowNanos - begun.deadlineNanos >= 0) {
            begun.response.complete(new RaftAdminResult.Unknown());
        } else {
            return false;
        }
        return true;
    }

    List<CompletableFuture<RaftAdminResult>> removeAll() {
        List<CompletableFuture<RaftAdminResult>> undecided = new ArrayList<>();
        changes.forEach(change -> undecided.add(change.response));
        changes.clear();
        transfer.ifPresent(begun -> undecided.add(begun.response));
        transfer = Optional.empty();
        return undecided;
    }
}
