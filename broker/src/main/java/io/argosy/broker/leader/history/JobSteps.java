package io.argosy.broker.leader.history;

import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.timer.ScheduledTaskThread;
import io.argosy.broker.state.command.Command;
import io.argosy.raft.RaftNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Runs the steps of one job at a time on one thread. Every returned future completes on that thread. A step fails with {@link
 * InterruptedJobException} once the job's plan is out of date.
 */
public final class JobSteps {

    /** Ends a job for an ordinary reason, such as a change of the leader. The next check starts again. */
    public static final class InterruptedJobException extends RuntimeException {

        private static final long serialVersionUID = 1L;

        public InterruptedJobException(String message) {
            super(message, null, false, false);
        }
    }

    /** A step that may block on the disk. */
    public interface Step<T> {
        CompletableFuture<T> run() throws IOException;
    }

    private final ScheduledTaskThread thread;
    private final CommandProposer proposer;
    private BooleanSupplier isCurrent = () -> false;

    public JobSteps(ScheduledTaskThread thread, CommandProposer proposer) {
        this.thread = thread;
        this.proposer = proposer;
    }

    RaftNode raft() {
        return proposer.raft();
    }

    /** Starts a job, from any thread. */
    public <T> CompletableFuture<T> start(BooleanSupplier planIsCurrent, Step<T> job) {
        isCurrent = planIsCurrent;
        return runAfter(0, job);
    }

    public <T> CompletableFuture<T> runAfter(long millis, Step<T> step) {
        return await(
                done -> {
                    if (millis == 0) {
                        done.complete(null);
                    } else {
                        var _ = thread.scheduleAfter(millis, () -> done.complete(null));
                    }
                },
                step);
    }

    /** Starts an operation that completes the given future on any thread. */
    public <T> CompletableFuture<T> await(Consumer<CompletableFuture<T>> operation) {
        CompletableFuture<T> result = new CompletableFuture<>();
        return await(
                done -> {
                    operation.accept(result);
                    var _ = result.whenComplete((value, failure) -> done.complete(null));
                },
                () -> result);
    }

    /** Continues on the job's thread after an operation that never fails. Call it on that thread, so that a finished one costs no step. */
    public CompletableFuture<Void> after(CompletableFuture<Void> operation) {
        if (operation.isDone()) {
            return operation;
        }
        return await(done -> {
            var _ = operation.thenAccept(done::complete);
        });
    }

    private <T> CompletableFuture<T> await(Consumer<CompletableFuture<Void>> operation, Step<T> next) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        CompletableFuture<T> result = done.thenComposeAsync(
                ignored -> {
                    if (!isCurrent.getAsBoolean()) {
                        throw new InterruptedJobException("the leader has changed");
                    }
                    try {
                        return next.run();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                thread::execute);
        operation.accept(done);
        return result;
    }

    public <R> CompletableFuture<R> propose(Command command, Class<R> type) {
        return awaitOutcome(listener -> proposer.propose(command, type, listener));
    }

    /** Starts a proposal, and returns its result. */
    public <R> CompletableFuture<R> awaitOutcome(Consumer<Consumer<Outcome<R>>> proposal) {
        return this.<Outcome<R>>await(done -> proposal.accept(done::complete)).thenApply(outcome -> {
            if (outcome instanceof Outcome.Done<R> done) {
                return done.result();
            }
            throw new InterruptedJobException("a command was not committed: " + outcome);
        });
    }
}
