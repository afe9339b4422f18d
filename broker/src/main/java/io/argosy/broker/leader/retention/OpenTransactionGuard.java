package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.transaction.TransactionAborter;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.DeleteBefore.StartOffset;
import io.argosy.broker.state.queue.TransactionalRanges.Oldest;
import io.argosy.broker.state.queue.TransactionalRanges.Queue;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.ProducerTransactionTable;
import io.argosy.broker.state.transaction.TransactionalProducer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps retention from deleting the records of an open Kafka transaction, which could otherwise commit without them (docs/adr/0113).
 * The transaction is aborted first. A branch keeps its records until its coordinator has ended it.
 *
 * <p>Planned offsets never exceed the end of their queue, so a transaction that begins later has no record below them. Only the thread
 * of the retention jobs uses this class.
 */
public final class OpenTransactionGuard {

    private static final long REQUEST_INTERVAL_MILLIS = 1000;

    private final ReplicatedState state;
    private final ProducerTransactionTable transactions;
    private final TransactionAborter aborter;
    private final BlockedCuts blockedCuts;
    private final InstantSource clock;

    /** The branches that must end, with the time of the last request to their coordinator. */
    private final Map<BranchCommand, Long> requestMillisByBranch = new LinkedHashMap<>();

    public OpenTransactionGuard(
            ReplicatedState state, TransactionAborter aborter, TopicBacklogs backlogs, InstantSource clock) {
        this.state = state;
        this.transactions = state.transactions();
        this.aborter = aborter;
        this.blockedCuts = backlogs.blockedCuts();
        this.clock = clock;
    }

    /**
     * Aborts the transactions that have records below the offsets, and repeats the requests for branches that are still open. The future
     * never fails, and does not wait for another broker group.
     */
    CompletableFuture<Void> abortBelow(List<StartOffset> planned, DeleteBefore.Cause cause) {
        Map<Queue, Long> starts = new HashMap<>();
        for (StartOffset start : planned) {
            if (firstOpenOffset(start) < start.offset()) {
                starts.put(new Queue(start.topicId(), start.queueId()), start.offset());
            }
        }
        List<CompletableFuture<Void>> aborts = new ArrayList<>();
        if (!starts.isEmpty()) {
            Map<Queue, Long> reachableStarts = awaitBranchesBelow(starts, cause);
            for (TransactionalProducer open : transactions.open().values()) {
                if (branchOf(open).isEmpty()
                        && !recordsBelow(reachableStarts, open).isEmpty()) {
                    aborts.add(aborter.abort(open));
                }
            }
        }
        sendDueRequests();
        return CompletableFuture.allOf(aborts.toArray(CompletableFuture<?>[]::new));
    }

    /** Returns the offsets, lowered to the first record of a branch. A transaction behind that record need not be aborted yet. */
    private Map<Queue, Long> awaitBranchesBelow(Map<Queue, Long> starts, DeleteBefore.Cause cause) {
        Map<Queue, Long> reachableStarts = new HashMap<>(starts);
        for (TransactionalProducer open : transactions.open().values()) {
            Optional<BranchCommand> branch = branchOf(open);
            if (branch.isEmpty()) {
                continue;
            }
            recordsBelow(starts, open).forEach((queue, firstOffset) -> {
                reachableStarts.merge(queue, firstOffset, Math::min);
                requestMillisByBranch.putIfAbsent(branch.get(), clock.millis() - REQUEST_INTERVAL_MILLIS);
                if (cause == DeleteBefore.Cause.SPACE) {
                    blockedCuts.add(queue.topicId(), open.beginIndex());
                }
            });
        }
        return reachableStarts;
    }

    private void sendDueRequests() {
        long nowMillis = clock.millis();
        requestMillisByBranch
                .keySet()
                .removeIf(branch -> !transactions.branches().exists(branch));
        blockedCuts.removeEnded();
        for (Map.Entry<BranchCommand, Long> request : requestMillisByBranch.entrySet()) {
            if (Math.abs(nowMillis - request.getValue()) >= REQUEST_INTERVAL_MILLIS) {
                request.setValue(nowMillis);
                aborter.requestAbort(request.getKey());
            }
        }
    }

    /** Returns the offsets, lowered so that they pass no record of a transaction that is still open. */
    List<StartOffset> keepOpenRecords(List<StartOffset> planned) {
        List<StartOffset> allowed = new ArrayList<>();
        for (StartOffset start : planned) {
            long offset = Math.min(start.offset(), firstOpenOffset(start));
            if (offset > state.queues().storedStartOffset(start.topicId(), start.queueId())) {
                allowed.add(new StartOffset(start.topicId(), start.queueId(), offset));
            }
        }
        return allowed;
    }

    /** A user who deletes a topic gives up its records, so they neither abort a transaction nor wait for one. */
    private long firstOpenOffset(StartOffset start) {
        Optional<Oldest> oldest = state.queues().transactions().oldestOpen(start.topicId(), start.queueId());
        if (oldest.isEmpty() || state.topics().topic(start.topicId()).isEmpty()) {
            return Long.MAX_VALUE;
        }
        return oldest.get().firstOffset();
    }

    private Optional<BranchCommand> branchOf(TransactionalProducer open) {
        return transactions.branches().find(open.producerId());
    }

    /** Returns the offset of the transaction's first record in each queue where that lies below the start offset. */
    private Map<Queue, Long> recordsBelow(Map<Queue, Long> starts, TransactionalProducer open) {
        Map<Queue, Long> below = new HashMap<>();
        transactions.firstOffsetsOf(open).forEach((queue, firstOffset) -> {
            if (firstOffset < starts.getOrDefault(queue, 0L)) {
                below.put(queue, firstOffset);
            }
        });
        return below;
    }
}
