package io.argosy.broker.leader.core;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.state.command.Command;
import io.argosy.raft.Entry;
import io.argosy.raft.ProposeResult;
import io.argosy.raft.RaftNode;
import io.argosy.raft.ReplicaId;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The way from a decision of the leader into the log. A proposer hears what its command led to, as the replicated floor
 * says it, or why it led to nothing.
 */
public final class Proposals {

    /** Knows what an entry led to, on the applier thread, right after the run that holds it. */
    @FunctionalInterface
    public interface Results {
        <R> R result(long logIndex, Class<R> type);
    }

    /** What became of a command. */
    public sealed interface Outcome<R> {

        /** A majority has it, and it is applied here. */
        record Done<R>(R result) implements Outcome<R> {}

        /** Not stored anywhere: the log takes no entries now. */
        record Later<R>(String reason) implements Outcome<R> {}

        /** Not stored anywhere: another replica leads, if any is known. */
        record NotLeader<R>(Optional<ReplicaId> leader) implements Outcome<R> {}

        /** It may still take effect. */
        record Unknown<R>() implements Outcome<R> {}

        /** Not stored anywhere: it never came to the log. */
        record Refused<R>(BrokerError why) implements Outcome<R> {}

        /** What that led to in turn, if it was done. */
        default <S> Outcome<S> then(Function<R, Outcome<S>> next) {
            return this instanceof Done<R> done ? next.apply(done.result) : undone();
        }

        /** The same, of something that needed this first. */
        @SuppressWarnings("unchecked") // Only what is done has a result.
        default <S> Outcome<S> undone() {
            if (isDone()) {
                throw new IllegalStateException("it was done: " + this);
            }
            return (Outcome<S>) this;
        }

        /** What the caller hears if nothing was done, and no other replica can do it. */
        default Optional<BrokerError> refusal() {
            return this instanceof Later<R> busy
                    ? Optional.of(BrokerError.later(busy.reason))
                    : this instanceof Refused<R> refused ? Optional.of(refused.why) : Optional.empty();
        }

        default boolean isDone() {
            return this instanceof Done;
        }

        default boolean isLater() {
            return this instanceof Later;
        }

        /** Ends a request with this outcome. */
        default void complete(Completion<R> completion) {
            if (this instanceof Done<R> done) {
                completion.complete(done.result);
            } else {
                end(completion);
            }
        }

        /**
         * Ends a call whose command was not done: the router goes on with it at another leader, or the client hears why
         * it should come later.
         */
        default void end(PendingRequest sink) {
            Optional<BrokerError> refusal = refusal();
            if (refusal.isPresent()) {
                sink.reject(refusal.get());
            } else if (this instanceof Unknown) {
                sink.outcomeUnknown();
            } else if (this instanceof NotLeader) {
                sink.notLeader();
            } else {
                throw new IllegalStateException("it was done: " + this);
            }
        }
    }

    private final RaftNode raft;
    private final Results results;

    public Proposals(RaftNode raft, Results results) {
        this.raft = raft;
        this.results = results;
    }

    /** For commands whose only result is that they were applied. */
    public void propose(Command command, Consumer<Outcome<Object>> listener) {
        propose(command.encode(), Object.class, listener);
    }

    public <R> void propose(Command command, Class<R> type, Consumer<Outcome<R>> listener) {
        propose(command.encode(), type, listener);
    }

    /**
     * Calls the listener once: on the applier thread if the command was applied, else on any thread, maybe before this
     * returns. The caller holds no lock that the listener takes.
     *
     * @param payload of one command; must not change any more
     * @param type of what this kind of command leads to
     */
    public <R> void propose(ByteBuffer payload, Class<R> type, Consumer<Outcome<R>> listener) {
        raft.propose(payload, Entry.crcOf(payload), result -> listener.accept(outcome(result, type)));
    }

    /** Completes once it is certain that this replica leads, and has applied all that was stored before; else fails. */
    public CompletableFuture<Long> confirm() {
        return raft.readIndex();
    }

    private <R> Outcome<R> outcome(ProposeResult result, Class<R> type) {
        if (result instanceof ProposeResult.Committed committed) {
            return new Outcome.Done<>(results.result(committed.index(), type));
        }
        if (result instanceof ProposeResult.Busy busy) {
            return new Outcome.Later<>(busy.reason());
        }
        if (result instanceof ProposeResult.NotLeader elsewhere) {
            return new Outcome.NotLeader<>(elsewhere.leader());
        }
        return new Outcome.Unknown<>();
    }
}
