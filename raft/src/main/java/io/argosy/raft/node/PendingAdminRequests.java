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
    /**
     * How long after the start of a leadership transfer a new leader must be known. After that, the transfer's outcome
     * is reported as unknown.
     */
    private final long transferNanosMax;

    private final List<PendingChange> changes = new ArrayList<>();
    private Optional<PendingTransfer> transfer = Optional.empty();

    private record PendingChange(long index, long term, CompletableFuture<RaftAdminResult> answer) {}

    private record PendingTransfer(ReplicaId target, long untilNanos, CompletableFuture<RaftAdminResult> answer) {}

    PendingAdminRequests(RaftCore core, long transferNanosMax) {
        this.core = core;
        this.transferNanosMax = transferNanosMax;
    }

    void begun(RaftAdminDecision decision, CompletableFuture<RaftAdminResult> answer, long nowNanos) {
        if (decision instanceof RaftAdminDecision.Appended appended) {
            changes.add(new PendingChange(appended.index(), appended.term(), answer));
        } else if (decision instanceof RaftAdminDecision.TransferStarted handing) {
            transfer.ifPresent(older -> older.answer.complete(new RaftAdminResult.Unknown()));
            transfer = Optional.of(new PendingTransfer(handing.target(), nowNanos + transferNanosMax, answer));
        } else if (decision instanceof RaftAdminDecision.Allowed) {
            answer.complete(new RaftAdminResult.Done());
        } else if (decision instanceof RaftAdminDecision.NotLeader notLeader) {
            answer.complete(new RaftAdminResult.NotLeader(notLeader.leader()));
        } else if (decision instanceof RaftAdminDecision.Rejected rejected) {
            answer.complete(new RaftAdminResult.Rejected(rejected.why()));
        } else {
            throw new AssertionError(decision);
        }
    }

    /** Completes the requests whose outcome is known. Called at the end of each event loop iteration. */
    void review(long nowNanos) {
        if (!changes.isEmpty()) {
            changes.removeIf(this::isDecided);
        }
        if (transfer.isPresent() && isDecided(transfer.get(), nowNanos)) {
            transfer = Optional.empty();
        }
    }

    /**
     * Completes the membership change if its outcome is known. While the term is unchanged, no other entry can replace
     * the change, so it has succeeded once its index is committed.
     */
    private boolean isDecided(PendingChange change) {
        if (core.term() == change.term && core.commitIndex() >= change.index) {
            change.answer.complete(new RaftAdminResult.Done());
            return true;
        }
        if (core.term() != change.term || core.role() != RaftRole.LEADER) {
            change.answer.complete(new RaftAdminResult.Unknown());
            return true;
        }
        return false;
    }

    private boolean isDecided(PendingTransfer begun, long nowNanos) {
        Optional<ReplicaId> leader = core.leader();
        if (core.role() == RaftRole.LEADER) {
            if (core.transferTarget().isPresent()) {
                return false;
            }
            begun.answer.complete(new RaftAdminResult.Rejected(new RaftAdminRejection(
                    Reason.NO_ANSWER,
                    "replica " + begun.target
                            + " did not take over within an election timeout, so the leader is unchanged: try again, or"
                            + " choose another replica")));
        } else if (leader.filter(begun.target::equals).isPresent()) {
            begun.answer.complete(new RaftAdminResult.Done());
        } else if (leader.isPresent()) {
            begun.answer.complete(new RaftAdminResult.Rejected(new RaftAdminRejection(
                    Reason.NO_ANSWER,
                    "replica " + leader.get() + " was elected instead of " + begun.target
                            + ": repeat the transfer if you need that replica as the leader")));
        } else if (nowNanos - begun.untilNanos >= 0) {
            begun.answer.complete(new RaftAdminResult.Unknown());
        } else {
            return false;
        }
        return true;
    }

    /** Removes and returns the futures of all pending requests, on shutdown. */
    List<CompletableFuture<RaftAdminResult>> abandon() {
        List<CompletableFuture<RaftAdminResult>> undecided = new ArrayList<>();
        changes.forEach(change -> undecided.add(change.answer));
        changes.clear();
        transfer.ifPresent(begun -> undecided.add(begun.answer));
        transfer = Optional.empty();
        return undecided;
    }
}
