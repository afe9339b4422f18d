package io.argosy.broker.leader.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.timer.ScheduledTaskThread;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.backup.BackupState.Mode;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.ConfigureBackup.Action;
import io.argosy.proto.v1.BackupInfo;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks and proposes an operator's changes to the backup. The changes run one at a time on the backup's event loop,
 * so that none lifts a fence that was closed after its checks.
 */
public final class BackupControl {

    private static final Logger log = LoggerFactory.getLogger(BackupControl.class);

    /** Shorter than the timeout of a forwarded admin request, so that the operator gets a specific error. */
    private static final Duration STORE_TIMEOUT = Duration.ofSeconds(9);

    /**
     * A change to the backup.
     *
     * @param restoreWindow zero keeps the current window
     * @param acceptTwoPrimaries whether to lift a fence even if the store cannot rule out a take-over
     */
    public record Request(Action action, Duration restoreWindow, boolean acceptTwoPrimaries) {}

    private final Archiver archiver;
    private final Archiver.Dependencies dependencies;
    private final ScheduledTaskThread loop;

    /** Completes when the newest change has ended. Guarded by this. */
    private CompletableFuture<?> lastChange = completedFuture(true);

    BackupControl(Archiver archiver, Archiver.Dependencies dependencies, ScheduledTaskThread loop) {
        this.archiver = archiver;
        this.dependencies = dependencies;
        this.loop = loop;
    }

    /**
     * Changes the backup. Callable from any thread.
     *
     * @param others asks the other replicas to call {@link StoreProbe#probeAsFollower}
     * @return the outcome; {@code Done} holds the reason if the change was rejected
     */
    public synchronized CompletableFuture<Outcome<Optional<String>>> applyChangeRequest(
            Request request, Function<UUID, CompletableFuture<Optional<String>>> others) {
        Change change = new Change(request, others);
        var outcome = lastChange
                .handle((result, failure) -> change)
                .thenComposeAsync(Change::confirmLeadership, loop::execute)
                .whenCompleteAsync((result, failure) -> change.cancelTimeoutAndResumeArchiver(), loop::execute);
        lastChange = outcome;
        return outcome;
    }

    /** The steps of one change, in order. */
    private final class Change {
        private final Request request;
        private final Function<UUID, CompletableFuture<Optional<String>>> followerProbe;
        private final long term = dependencies.leadership().view().term();
        private final CompletableFuture<Optional<String>> timeout = new CompletableFuture<>();
        private final Runnable cancelTimeout;

        Change(Request request, Function<UUID, CompletableFuture<Optional<String>>> followerProbe) {
            this.request = request;
            this.followerProbe = followerProbe;
            this.cancelTimeout = loop.scheduleAfter(
                    STORE_TIMEOUT.toMillis(),
                    () -> timeout.complete(Optional.of("the store or a replica did not respond within "
                            + STORE_TIMEOUT.toSeconds() + " s; check backup.url and the network, and try again")));
        }

        /** A new leader may not have applied a hand-over yet. */
        CompletableFuture<Outcome<Optional<String>>> confirmLeadership() {
            return dependencies
                    .proposer()
                    .confirmLeadership()
                    .handle((index, failure) -> failure == null)
                    .thenComposeAsync(leading -> leading ? checkPreconditions() : notLeader(), loop::execute);
        }

        private CompletableFuture<Outcome<Optional<String>>> checkPreconditions() {
            Optional<String> obstacle = rejectionReason(
                            request.action, dependencies.fence().mode())
                    .or(() -> request.action == Action.HAND_OVER ? handOverRejectionReason() : Optional.empty());
            if (obstacle.isPresent()) {
                return rejected(obstacle.get());
            }
            if (request.action != Action.ENABLE && request.action != Action.RESET) {
                return cancelHandOver();
            }
            UUID groupUuid = dependencies.raft().status().groupUuid().orElseThrow();
            return withTimeout(archiver.storeProbe().probeAsLeader(groupUuid, followerProbe))
                    .thenCompose(problem -> problem.isPresent()
                            ? rejected("the backup store cannot be used: " + problem.get())
                            : cancelHandOver());
        }

        private CompletableFuture<Outcome<Optional<String>>> cancelHandOver() {
            Mode mode = dependencies.fence().mode();
            if (!mode.isFenced() || (request.action != Action.RESET && request.action != Action.CANCEL_HAND_OVER)) {
                return propose();
            }
            // A session would write the mark again between the withdrawal and the command.
            archiver.setSuspended(true);
            CompletableFuture<Optional<String>> withdrawal = mode == Mode.TAKEN_OVER
                    ? completedFuture(Optional.of("another cluster has taken it over"))
                    : archiver.storeProbe()
                            .cancelHandOver(dependencies.state().backup().current());
            return withTimeout(withdrawal).thenCompose(problem -> {
                if (dependencies.fence().mode() == Mode.TAKEN_OVER && mode != Mode.TAKEN_OVER) {
                    return rejected(takenOverByOtherClusterText());
                }
                if (problem.isPresent() && !request.acceptTwoPrimaries) {
                    return rejected(group() + " keeps rejecting clients, because it cannot write to its backup"
                            + " timeline: " + problem.get() + ". If you are sure that no other cluster serves its"
                            + " clients or will be promoted, add --accept-two-primaries");
                }
                problem.ifPresent(reason -> log.warn("lifting the fence without a write to the backup: {}", reason));
                return propose();
            });
        }

        private CompletableFuture<Outcome<Optional<String>>> propose() {
            // The leader of a term in between may have written a mark.
            if (dependencies.leadership().view().term() != term) {
                return notLeader();
            }
            CompletableFuture<Outcome<BackupState>> proposed = new CompletableFuture<>();
            var command = new ConfigureBackup(dependencies.clock().millis(), request.action, request.restoreWindow);
            dependencies.proposer().propose(command, BackupState.class, proposed::complete);
            // Check again, because a take-over may have been applied before the command.
            return proposed.thenApply(outcome ->
                    outcome.then(state -> new Outcome.Done<>(rejectionReason(request.action, state.mode()))));
        }

        void cancelTimeoutAndResumeArchiver() {
            cancelTimeout.run();
            archiver.setSuspended(false);
        }

        private CompletableFuture<Optional<String>> withTimeout(CompletableFuture<Optional<String>> problem) {
            return problem.applyToEitherAsync(timeout, Function.identity(), loop::execute);
        }
    }

    private static CompletableFuture<Outcome<Optional<String>>> rejected(String reason) {
        return completedFuture(new Outcome.Done<>(Optional.of(reason)));
    }

    private static CompletableFuture<Outcome<Optional<String>>> notLeader() {
        return completedFuture(new Outcome.NotLeader<>(Optional.empty()));
    }

    /** Returns why the action is impossible in this mode. An action that has already taken effect can be repeated. */
    private Optional<String> rejectionReason(Action action, Mode mode) {
        return switch (mode) {
            case OFF ->
                action == Action.ENABLE || action == Action.DISABLE || action == Action.CANCEL_HAND_OVER
                        ? Optional.empty()
                        : Optional.of(group() + " has no backup: run 'argosy backup enable' first");
            case ON -> Optional.empty();
            case HANDING_OVER ->
                action == Action.ENABLE || action == Action.DISABLE
                        ? Optional.of(group() + " is being handed over: run 'argosy backup hand-over --cancel' first")
                        : Optional.empty();
            case TAKEN_OVER -> action == Action.RESET ? Optional.empty() : Optional.of(takenOverByOtherClusterText());
        };
    }

    private String takenOverByOtherClusterText() {
        return group() + " was taken over by another cluster. Stop its brokers; or, if the other cluster must not be"
                + " used, stop that cluster, give this one a new backup.url, and run 'argosy backup reset"
                + " --accept-two-primaries'";
    }

    /** Returns why a hand-over could not complete now. It locks out all clients, so it must not start in that case. */
    private Optional<String> handOverRejectionReason() {
        BackupInfo status = archiver.status();
        return switch (status.getState()) {
            case STARTING ->
                Optional.of("the backup is not restorable yet: wait until 'argosy backup status' shows archiving");
            case FAILING, DIVERGED -> Optional.of("the backup makes no progress: " + status.getProblem());
            case OFF, ARCHIVING, HANDING_OVER, HANDED_OVER, TAKEN_OVER, UNRECOGNIZED -> Optional.empty();
        };
    }

    private String group() {
        return "broker group " + dependencies.fence().group();
    }
}
