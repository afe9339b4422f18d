package io.argosy.broker.leader.timer;

import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.api.Transactions.TicketRange;
import io.argosy.broker.leader.core.Proposals;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ReleaseCompact;
import io.argosy.broker.state.command.Until;
import io.argosy.broker.state.pending.Releases;
import io.argosy.broker.state.pending.WaitingBodies;
import io.argosy.broker.state.pending.WaitingMessage;
import io.argosy.broker.state.pending.WaitingMessages;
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
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits and rolls back transactions at the leader. A commit enqueues the half message, and a rollback discards it.
 * The first resolution in the log wins: for some minutes, the same resolution can be retried and the opposite one is
 * rejected. Thread-safe.
 *
 * <p>A lone request is processed immediately. While the maximum number of rounds is in flight, requests wait for the
 * next round and then share log entries, which are the main cost of ending a transaction.
 */
public final class TransactionEnds {

    private static final int ROUNDS_MAX = 4;
    private static final int ROUND_ENDS_MAX = 1024;
    /** The queue limit. Further requests are rejected while the log or the state machine is stalled. */
    private static final int ASKED_MAX = 100_000;

    private static final Logger log = LoggerFactory.getLogger(TransactionEnds.class);

    /** The result of a commit or rollback. */
    public enum Ended {
        DONE,
        /** The transaction has already ended with the opposite resolution. */
        OPPOSITE,
        UNKNOWN_TRANSACTION,
        /** The transaction belongs to another broker group. */
        ELSEWHERE,
        BUSY,
        /** This leader currently cannot read the half message. */
        UNREADABLE,
        NOT_LEADER,
        OUTCOME_UNKNOWN
    }

    private record Decision(int topicId, long ticket, boolean commit) {}

    private record End(Decision decision, Consumer<Ended> answer) {}

    private final String brokerGroup;
    private final Proposals proposals;
    private final WaitingMessages waiting;
    private final WaitingBodies bodies;
    private final InstantSource clock;
    private final Executor workers;

    // Guarded by this.
    private final Deque<End> asked = new ArrayDeque<>();
    private int rounds;

    /** @param workers an executor whose tasks may read the state store and the log */
    public TransactionEnds(
            String brokerGroup,
            Proposals proposals,
            WaitingMessages waiting,
            WaitingBodies bodies,
            InstantSource clock,
            Executor workers) {
        this.brokerGroup = brokerGroup;
        this.proposals = proposals;
        this.waiting = waiting;
        this.bodies = bodies;
        this.clock = clock;
        this.workers = workers;
    }

    /** Commits or rolls back one transaction for a client or an operator. Thread-safe. */
    public void end(RecallHandle id, boolean commit, Consumer<Ended> answer) {
        // In this broker group, the same ticket would identify a different transaction.
        if (!id.brokerGroup().equals(brokerGroup)) {
            answer.accept(Ended.ELSEWHERE);
            return;
        }
        boolean full;
        synchronized (this) {
            full = asked.size() == ASKED_MAX;
            if (!full) {
                asked.add(new End(new Decision(id.topicId(), id.ticket(), commit), answer));
                if (rounds == ROUNDS_MAX) {
                    return;
                }
                rounds++;
            }
        }
        if (full) {
            answer.accept(Ended.BUSY);
        } else {
            workers.execute(this::round);
        }
    }

    /**
     * Ends transactions with consecutive tickets. If the range commits a whole compact batch, the batch is enqueued
     * unchanged.
     *
     * @param answer called once per transaction, with its index in the range
     */
    void end(String ofGroup, TicketRange run, ObjIntConsumer<Ended> answer) {
        Runnable singly = () -> {
            for (int i = 0; i < run.count(); i++) {
                int number = i;
                RecallHandle id =
                        new RecallHandle(ofGroup, run.topicId(), new Until.Commit(), run.firstTicket() + i, "");
                end(id, run.commit(), ended -> answer.accept(ended, number));
            }
        };
        // A single transaction is cheaper in a log entry that it shares with others.
        if (run.commit() && run.count() > 1 && ofGroup.equals(brokerGroup)) {
            workers.execute(() -> commitWhole(run, answer, singly));
        } else {
            singly.run();
        }
    }

    /**
     * Tries to commit a whole batch with one entry. Unless that commits every message, each transaction is then
     * resolved individually.
     */
    private void commitWhole(TicketRange run, ObjIntConsumer<Ended> answer, Runnable singly) {
        Optional<CompactBatch> batch = wholeBatch(run);
        if (batch.isEmpty()) {
            singly.run();
            return;
        }
        proposals.propose(
                new ReleaseCompact(clock.millis(), run.firstTicket(), batch.get()),
                Integer.class,
                outcome -> workers.execute(() -> {
                    if (outcome instanceof Proposals.Outcome.Done<Integer> waited && waited.result() < run.count()) {
                        singly.run();
                        return;
                    }
                    Ended all = outcome.isDone() ? Ended.DONE : undone(outcome);
                    IntStream.range(0, run.count()).forEach(number -> answer.accept(all, number));
                }));
    }

    private Optional<CompactBatch> wholeBatch(TicketRange run) {
        try {
            return waiting.find(run.firstTicket())
                    .filter(first -> first.state() == WaitingMessage.State.HALF
                            && first.topicId() == run.topicId()
                            && first.isInLog()
                            && first.ticket() == WaitingMessage.ticket(first.logIndex(), 0))
                    .flatMap(first -> bodies.batch(first.logIndex()).compact())
                    .filter(batch -> batch.count() == run.count());
        } catch (RuntimeException e) {
            // Retention may have moved the messages to the state store. Otherwise each transaction hits this error
            // again and reports it.
            log.debug("a batch cannot be released unchanged ticket={}", run.firstTicket(), e);
            return Optional.empty();
        }
    }

    private void round() {
        Map<Decision, List<Consumer<Ended>>> ends = new LinkedHashMap<>();
        synchronized (this) {
            while (!asked.isEmpty() && ends.size() < ROUND_ENDS_MAX) {
                End end = asked.remove();
                ends.computeIfAbsent(end.decision, first -> new ArrayList<>(1)).add(end.answer);
            }
            if (ends.isEmpty()) {
                rounds--;
                return;
            }
        }
        new Round(ends).begin();
    }

    /**
     * A set of resolutions whose entries are proposed together. The next round may begin when all entries have an
     * outcome.
     */
    private final class Round {

        private final List<Decision> decisions;
        private final Map<Decision, List<Consumer<Ended>>> unanswered;
        private final long nowMillis = clock.millis();
        private final BodyReads reads = new BodyReads(bodies);
        /** The number of entries without an outcome, plus one until the round has proposed all its entries. */
        private final AtomicInteger open = new AtomicInteger(1);

        Round(Map<Decision, List<Consumer<Ended>>> ends) {
            this.decisions = List.copyOf(ends.keySet());
            this.unanswered = new ConcurrentHashMap<>(ends);
        }

        void begin() {
            try {
                Releases commits = new Releases(
                        nowMillis,
                        (release, messages) -> propose(
                                release,
                                messages.stream()
                                        .map(message -> new Decision(message.topicId(), message.ticket(), true))
                                        .toList()));
                for (Decision decision : decisions) {
                    carefully(decision, () -> take(decision, commits));
                }
                commits.end();
                reads.failure().ifPresent(why -> log.warn("transactions cannot be committed now reason={}", why));
            } finally {
                partIsOver();
            }
        }

        private void take(Decision decision, Releases commits) {
            Optional<WaitingMessage> found = decision.commit ? find(decision).flatMap(reads::whole) : find(decision);
            if (found.isEmpty()) {
                answerOnceConfirmed(decision);
            } else if (found.get().state() != WaitingMessage.State.HALF) {
                answer(decision, judge(found, decision.commit));
            } else if (decision.commit) {
                commits.add(found.get());
            } else {
                propose(found.get().withdrawal(nowMillis), List.of(decision));
            }
        }

        /**
         * Confirms the leadership before reporting an unknown transaction. The producer gives up on that error, and a
         * stale leader lacks the newest transactions.
         */
        private void answerOnceConfirmed(Decision decision) {
            open.incrementAndGet();
            var unused = proposals
                    .confirm()
                    .whenCompleteAsync(
                            (index, failure) -> {
                                try {
                                    carefully(decision, () -> {
                                        // If the transaction exists by now, the request is retried and finds it.
                                        boolean comesAgain = failure != null
                                                || find(decision).isPresent();
                                        answer(decision, comesAgain ? Ended.NOT_LEADER : Ended.UNKNOWN_TRANSACTION);
                                    });
                                } finally {
                                    partIsOver();
                                }
                            },
                            workers);
        }

        private Optional<WaitingMessage> find(Decision decision) {
            return waiting.find(decision.ticket).filter(message -> message.topicId() == decision.topicId);
        }

        /**
         * Runs the task for one transaction. A failure is reported for that transaction only, so the others still get a
         * response.
         */
        private void carefully(Decision decision, Runnable task) {
            try {
                task.run();
            } catch (WaitingBodies.UnreadableException e) {
                answer(decision, Ended.UNREADABLE); // Logged once for the round.
            } catch (StoreClosedException e) {
                answer(decision, Ended.OUTCOME_UNKNOWN);
            } catch (RuntimeException e) {
                log.error("a transaction cannot be ended now ticket={}", decision.ticket, e);
                answer(decision, Ended.OUTCOME_UNKNOWN);
            }
        }

        private void propose(Command command, List<Decision> decisions) {
            open.incrementAndGet();
            proposals.propose(command, outcome -> workers.execute(() -> decided(decisions, outcome)));
        }

        private void decided(List<Decision> decisions, Proposals.Outcome<?> outcome) {
            try {
                for (Decision decision : decisions) {
                    // Another entry may have ended the transaction first, so read the resolution from the state.
                    carefully(
                            decision,
                            () -> answer(
                                    decision,
                                    outcome.isDone() ? judge(find(decision), decision.commit) : undone(outcome)));
                }
            } finally {
                partIsOver();
            }
        }

        private void answer(Decision decision, Ended ended) {
            List<Consumer<Ended>> answers = unanswered.remove(decision);
            if (answers != null) {
                answers.forEach(answer -> answer.accept(ended));
            }
        }

        private void partIsOver() {
            if (open.decrementAndGet() == 0) {
                workers.execute(TransactionEnds.this::round);
            }
        }
    }

    private static Ended undone(Proposals.Outcome<?> outcome) {
        if (outcome instanceof Proposals.Outcome.Later) {
            return Ended.BUSY;
        }
        return outcome instanceof Proposals.Outcome.Unknown ? Ended.OUTCOME_UNKNOWN : Ended.NOT_LEADER;
    }

    private static Ended judge(Optional<WaitingMessage> found, boolean commit) {
        if (found.isEmpty()) {
            return Ended.UNKNOWN_TRANSACTION;
        }
        boolean committed = found.get().state() == WaitingMessage.State.COMMITTED;
        return committed == commit ? Ended.DONE : Ended.OPPOSITE;
    }
}
