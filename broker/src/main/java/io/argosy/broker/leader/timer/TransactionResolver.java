package io.argosy.broker.leader.timer;

import io.argosy.broker.api.EndTransactionApi.TicketRange;
import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.PendingReleaseCondition.Commit;
import io.argosy.broker.state.command.ReleasePendingBatch;
import io.argosy.broker.state.pending.PendingEnqueueBatcher;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessageReader;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.broker.state.store.StoreClosedException;
import io.argosy.wire.batch.CompactBatch;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits and rolls back transactions at the leader. A commit appends the transaction's message to its queue, and a
 * rollback discards the message. If both are requested, the first one in the log wins. For some minutes afterward, a
 * retry of that request succeeds and the opposite request is rejected. Thread-safe.
 *
 * <p>Requests are proposed in batches, called rounds, because log entries are the main cost of ending a transaction. A
 * lone request starts a round immediately. While the maximum number of rounds is in flight, requests wait and then
 * share the next one.
 */
public final class TransactionResolver {

    private static final int DECISION_BATCHES_IN_FLIGHT_MAX = 4;
    private static final int DECISIONS_PER_ROUND_MAX = 1024;
    /** Further commits and rollbacks are rejected, which happens while the log or the state machine is stalled. */
    private static final int QUEUED_DECISIONS_MAX = 100_000;

    private static final Logger log = LoggerFactory.getLogger(TransactionResolver.class);

    /** The result of a commit or rollback. */
    public enum EndResult {
        DONE,
        /** A commit was requested for a transaction that is already rolled back, or the reverse. */
        CONFLICTING_OUTCOME,
        UNKNOWN_TRANSACTION,
        /** The transaction belongs to another broker group. */
        OTHER_BROKER_GROUP,
        BUSY,
        /** This leader currently cannot read the transaction's message from its log. */
        UNREADABLE,
        NOT_LEADER,
        OUTCOME_UNKNOWN
    }

    private record Decision(int topicId, long halfMessageTicket, boolean commit) {}

    private record QueuedDecision(Decision decision, Consumer<EndResult> callback) {}

    private final String brokerGroup;
    private final CommandProposer proposer;
    private final PendingMessageTable pendingTable;
    private final PendingMessageReader pendingReader;
    private final InstantSource clock;
    private final Executor workers;

    // Guarded by this.
    private final Deque<QueuedDecision> queuedDecisions = new ArrayDeque<>();
    private int decisionBatchesInFlight;

    /** @param workers an executor whose tasks may read the state store and the log */
    public TransactionResolver(
            String brokerGroup,
            CommandProposer proposer,
            PendingMessageTable pendingTable,
            PendingMessageReader pendingReader,
            InstantSource clock,
            Executor workers) {
        this.brokerGroup = brokerGroup;
        this.proposer = proposer;
        this.pendingTable = pendingTable;
        this.pendingReader = pendingReader;
        this.clock = clock;
        this.workers = workers;
    }

    /** Commits or rolls back one transaction for a client or an operator. Thread-safe. */
    public void resolve(RecallHandle id, boolean commit, Consumer<EndResult> callback) {
        // Reject a transaction ID from another broker group. Each broker group numbers its own transactions, so the ID
        // could match an unrelated transaction here.
        if (!id.brokerGroup().equals(brokerGroup)) {
            callback.accept(EndResult.OTHER_BROKER_GROUP);
            return;
        }
        OptionalLong ticket = pendingTable.ticketNumbering().fromClientTicket(id.delayedMessageTicket());
        if (ticket.isEmpty()) {
            callback.accept(EndResult.UNKNOWN_TRANSACTION);
            return;
        }
        boolean full;
        synchronized (this) {
            full = queuedDecisions.size() == QUEUED_DECISIONS_MAX;
            if (!full) {
                queuedDecisions.add(
                        new QueuedDecision(new Decision(id.topicId(), ticket.getAsLong(), commit), callback));
                if (decisionBatchesInFlight == DECISION_BATCHES_IN_FLIGHT_MAX) {
                    return;
                }
                decisionBatchesInFlight++;
            }
        }
        if (full) {
            callback.accept(EndResult.BUSY);
        } else {
            workers.execute(this::processNextDecisionBatch);
        }
    }

    /**
     * Commits or rolls back a range of transactions with consecutive IDs. If the range commits all messages of one
     * producer batch, the batch is enqueued unchanged.
     *
     * @param response called once per transaction, with its index in the range
     */
    void resolve(String ofGroup, TicketRange run, ObjIntConsumer<EndResult> response) {
        Runnable singly = () -> {
            for (int i = 0; i < run.count(); i++) {
                int number = i;
                RecallHandle id = new RecallHandle(ofGroup, run.topicId(), new Commit(), run.firstTicket() + i, "");
                resolve(id, run.commit(), ended -> response.accept(ended, number));
            }
        };
        // Use a dedicated log entry only to commit several transactions at once. A single commit is cheaper to batch
        // with other requests.
        if (run.commit() && run.count() > 1 && ofGroup.equals(brokerGroup)) {
            workers.execute(() -> commitWholeBatch(run, response, singly));
        } else {
            singly.run();
        }
    }

    /** Tries to commit a producer's batch with one log entry, and otherwise commits each transaction separately. */
    private void commitWholeBatch(TicketRange run, ObjIntConsumer<EndResult> response, Runnable singly) {
        OptionalLong firstTicket = pendingTable.ticketNumbering().fromClientTicket(run.firstTicket());
        Optional<CompactBatch> batch =
                firstTicket.isPresent() ? findHalfMessageBatch(run, firstTicket.getAsLong()) : Optional.empty();
        if (batch.isEmpty()) {
            singly.run();
            return;
        }
        proposer.propose(
                new ReleasePendingBatch(clock.millis(), firstTicket.getAsLong(), batch.get()),
                Integer.class,
                outcome -> workers.execute(() -> {
                    if (outcome instanceof CommandProposer.Outcome.Done<Integer> waited
                            && waited.result() < run.count()) {
                        singly.run();
                        return;
                    }
                    EndResult all = outcome.isDone() ? EndResult.DONE : failureResult(outcome);
                    IntStream.range(0, run.count()).forEach(number -> response.accept(all, number));
                }));
    }

    private Optional<CompactBatch> findHalfMessageBatch(TicketRange run, long firstTicket) {
        try {
            return pendingTable
                    .find(firstTicket)
                    .filter(first -> first.state() == PendingMessage.State.HALF
                            && first.topicId() == run.topicId()
                            && first.isPayloadInLog()
                            && first.ticket() == PendingMessage.ticket(first.logIndex(), 0))
                    .flatMap(first -> pendingReader.batch(first.logIndex()).asCompactBatch())
                    .filter(batch -> batch.count() == run.count());
        } catch (RuntimeException e) {
            // Fall back to ending each transaction separately. That succeeds if retention has moved the messages to the
            // state store, and otherwise reports this error.
            log.debug("a batch cannot be released unchanged ticket={}", firstTicket, e);
            return Optional.empty();
        }
    }

    private void processNextDecisionBatch() {
        Map<Decision, List<Consumer<EndResult>>> ends = new LinkedHashMap<>();
        synchronized (this) {
            while (!queuedDecisions.isEmpty() && ends.size() < DECISIONS_PER_ROUND_MAX) {
                QueuedDecision end = queuedDecisions.remove();
                ends.computeIfAbsent(end.decision, first -> new ArrayList<>(1)).add(end.callback);
            }
            if (ends.isEmpty()) {
                decisionBatchesInFlight--;
                return;
            }
        }
        new DecisionBatch(ends).start();
    }

    /** Commits and rollbacks that are proposed together. In flight until all its entries are applied or fail. */
    private final class DecisionBatch {

        private final List<Decision> decisions;
        private final Map<Decision, List<Consumer<EndResult>>> pendingCallbacks;
        private final long nowMillis = clock.millis();
        private final PendingMessageBodyReader bodyReader = new PendingMessageBodyReader(pendingReader);
        /** The unfinished log entries, plus 1 while entries are being proposed, so that it cannot reach 0 early. */
        private final AtomicInteger outstandingEntries = new AtomicInteger(1);

        DecisionBatch(Map<Decision, List<Consumer<EndResult>>> ends) {
            this.decisions = List.copyOf(ends.keySet());
            this.pendingCallbacks = new ConcurrentHashMap<>(ends);
        }

        void start() {
            try {
                PendingEnqueueBatcher commits = new PendingEnqueueBatcher(
                        nowMillis,
                        (release, messages) -> propose(
                                release,
                                messages.stream()
                                        .map(message -> new Decision(message.topicId(), message.ticket(), true))
                                        .toList()));
                for (Decision decision : decisions) {
                    runSafely(decision, () -> addDecision(decision, commits));
                }
                commits.flush();
                bodyReader
                        .failure()
                        .ifPresent(reason -> log.warn("transactions cannot be committed now reason={}", reason));
            } finally {
                onOutstandingEntryFinished();
            }
        }

        private void addDecision(Decision decision, PendingEnqueueBatcher commits) {
            Optional<PendingMessage> found =
                    decision.commit ? find(decision).flatMap(bodyReader::withBody) : find(decision);
            if (found.isEmpty()) {
                respondAfterLeadershipConfirmed(decision);
            } else if (found.get().state() != PendingMessage.State.HALF) {
                respond(decision, resultOf(found, decision.commit));
            } else if (decision.commit) {
                commits.add(found.get());
            } else {
                propose(found.get().cancelCommand(nowMillis), List.of(decision));
            }
        }

        /**
         * Responds with "unknown transaction", but only after a quorum has confirmed that this replica is still the
         * leader. A deposed leader may lack the newest transactions. A wrong response would be final, because producers
         * do not retry after this error.
         */
        private void respondAfterLeadershipConfirmed(Decision decision) {
            outstandingEntries.incrementAndGet();
            var _ = proposer.confirmLeadership()
                    .whenCompleteAsync((index, failure) -> onLeadershipChecked(decision, failure == null), workers);
        }

        private void onLeadershipChecked(Decision decision, boolean confirmed) {
            try {
                runSafely(decision, () -> {
                    // NOT_LEADER makes the request be retried, which is also right if the transaction exists by now.
                    boolean retry = !confirmed || find(decision).isPresent();
                    respond(decision, retry ? EndResult.NOT_LEADER : EndResult.UNKNOWN_TRANSACTION);
                });
            } finally {
                onOutstandingEntryFinished();
            }
        }

        private Optional<PendingMessage> find(Decision decision) {
            return pendingTable
                    .find(decision.halfMessageTicket)
                    .filter(message -> message.topicId() == decision.topicId);
        }

        /** Reports a failure of the task for this transaction only, so that the others still get a response. */
        private void runSafely(Decision decision, Runnable task) {
            try {
                task.run();
            } catch (PendingMessageReader.UnreadableException e) {
                respond(decision, EndResult.UNREADABLE); // The error is logged once for the whole round.
            } catch (StoreClosedException e) {
                respond(decision, EndResult.OUTCOME_UNKNOWN);
            } catch (RuntimeException e) {
                log.error("a transaction cannot be ended now ticket={}", decision.halfMessageTicket, e);
                respond(decision, EndResult.OUTCOME_UNKNOWN);
            }
        }

        private void propose(Command command, List<Decision> decisions) {
            outstandingEntries.incrementAndGet();
            proposer.propose(command, outcome -> workers.execute(() -> onOutcome(decisions, outcome)));
        }

        private void onOutcome(List<Decision> decisions, CommandProposer.Outcome<?> outcome) {
            try {
                for (Decision decision : decisions) {
                    // Another log entry may have ended the transaction first, so read the outcome from the state store.
                    runSafely(
                            decision,
                            () -> respond(
                                    decision,
                                    outcome.isDone()
                                            ? resultOf(find(decision), decision.commit)
                                            : failureResult(outcome)));
                }
            } finally {
                onOutstandingEntryFinished();
            }
        }

        private void respond(Decision decision, EndResult ended) {
            List<Consumer<EndResult>> responses = pendingCallbacks.remove(decision);
            if (responses != null) {
                responses.forEach(callback -> callback.accept(ended));
            }
        }

        private void onOutstandingEntryFinished() {
            if (outstandingEntries.decrementAndGet() == 0) {
                workers.execute(TransactionResolver.this::processNextDecisionBatch);
            }
        }
    }

    private static EndResult failureResult(CommandProposer.Outcome<?> outcome) {
        if (outcome instanceof CommandProposer.Outcome.Busy) {
            return EndResult.BUSY;
        }
        return outcome instanceof CommandProposer.Outcome.Unknown ? EndResult.OUTCOME_UNKNOWN : EndResult.NOT_LEADER;
    }

    private static EndResult resultOf(Optional<PendingMessage> found, boolean commit) {
        if (found.isEmpty()) {
            return EndResult.UNKNOWN_TRANSACTION;
        }
        boolean committed = found.get().state() == PendingMessage.State.COMMITTED;
        return committed == commit ? EndResult.DONE : EndResult.CONFLICTING_OUTCOME;
    }
}
