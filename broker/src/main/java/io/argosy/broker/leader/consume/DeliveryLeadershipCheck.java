package io.argosy.broker.leader.consume;

import io.argosy.broker.leader.core.ProposalTracker;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeasedBatch;
import io.argosy.raft.RaftNode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Confirms, before messages are delivered, that this replica was the leader after the receive request arrived (D21).
 * This normally takes a heartbeat round. If new messages wake a waiting request, the commit of an entry that was
 * proposed after its arrival replaces the round. Backlogs and redeliveries always take a round, because the last commit
 * may be old, and another leader may have delivered them since. Runs on the event loop.
 */
final class DeliveryLeadershipCheck {

    /**
     * How long the round is postponed for a proposal in flight. The applier wakes requests just before it completes the
     * proposals of the same entries. Safety does not depend on this time.
     */
    private static final long ROUND_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final ProposalTracker proposals;
    private final LeaderSubscriptions subscriptions;
    private final EventLoop loop;
    private boolean deliveringNewMessages;

    DeliveryLeadershipCheck(ProposalTracker proposals, LeaderSubscriptions subscriptions, EventLoop loop) {
        this.proposals = proposals;
        this.subscriptions = subscriptions;
        this.loop = loop;
    }

    /** Returns the value that a request records on arrival, and later passes to {@link #confirm}. Thread-safe. */
    long lastProposal() {
        return proposals.lastNumber();
    }

    /** Delivers a queue's newly committed messages to waiting requests. */
    void deliverNewMessages(int topicId, int queueId, long maxOffset) {
        deliveringNewMessages = true;
        subscriptions.onAppended(topicId, queueId, maxOffset);
        deliveringNewMessages = false;
    }

    /** Returns a future that completes when the newly leased messages may be sent, and fails if they must not be. */
    CompletableFuture<Void> confirm(LeasedBatch delivery, long lastProposalAtArrival) {
        if (!deliveringNewMessages || hasRedeliveries(delivery)) {
            return subscriptions.leadershipConfirmation();
        }
        long term = subscriptions.raftTerm();
        CompletableFuture<Void> confirmed = proposals.commitAfter(lastProposalAtArrival, term);
        if (proposals.lastNumber() == lastProposalAtArrival) {
            confirmByRound(confirmed, term);
        } else if (!confirmed.isDone()) {
            loop.scheduleAt(loop.nanoTime() + ROUND_DELAY_NANOS, () -> confirmByRound(confirmed, term));
        }
        return confirmed;
    }

    /**
     * Like {@link #confirm}, for a request that waits for a commit anyway. If its entry is proposed after this call, and thus
     * after the leases, that commit replaces the round.
     *
     * @param commit completes on the event loop
     */
    CompletableFuture<Void> confirmDuring(CompletableFuture<Void> commit) {
        long term = subscriptions.raftTerm();
        CompletableFuture<Void> confirmed = proposals.commitAfter(proposals.lastNumber(), term);
        var _ = commit.whenComplete((done, failure) -> confirmByRound(confirmed, term));
        return confirmed;
    }

    private static boolean hasRedeliveries(LeasedBatch delivery) {
        return delivery.resent()
                || delivery.ranges().stream().anyMatch(range -> range.lease().attempt() > 1);
    }

    private void confirmByRound(CompletableFuture<Void> confirmed, long term) {
        if (subscriptions.raftTerm() != term) {
            confirmed.completeExceptionally(new RaftNode.NotLeaderException("the term of the leases has ended"));
        } else if (!confirmed.isDone()) {
            CompletableFuture<Boolean> _ = subscriptions
                    .leadershipConfirmation()
                    .handle((done, failure) ->
                            failure == null ? confirmed.complete(null) : confirmed.completeExceptionally(failure));
        }
    }
}
