package io.argosy.broker.leader.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.timer.ScheduledTaskThread;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.backup.BackupState.Mode;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.ConfigureBackup.Action;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.HistoryManifest;
import io.argosy.broker.state.history.Offloading;
import io.argosy.broker.state.history.SetOffloading;
import io.argosy.proto.v1.BackupInfo;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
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

    /** How long a repeated reset may use the listing that its first attempt has started. */
    private static final Duration LISTING_AGE_MAX = Duration.ofMinutes(30);

    private record Listing(CompletableFuture<Optional<String>> problem, long startNanos) {}

    private final Archiver archiver;
    private final Archiver.Dependencies dependencies;
    private final ScheduledTaskThread loop;

    /** Completes when the newest change has ended. Guarded by this. */
    private CompletableFuture<?> lastChange = completedFuture(true);

    /** The check of the offloaded files whose result no operator has received. A large store takes longer than one request. */
    private volatile @Nullable Listing unreportedListing;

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
        Change change = new Change(others);
        return enqueue(change, () -> change.checkPreconditions(request));
    }

    /**
     * Changes the settings of offloading, like {@link #applyChangeRequest}. The caller must check that the messages fit the new limits.
     *
     * @param dryRun whether to stop after the checks
     */
    public synchronized CompletableFuture<Outcome<Optional<String>>> changeOffloading(
            Offloading wanted, boolean dryRun, Function<UUID, CompletableFuture<Optional<String>>> others) {
        Change change = new Change(others);
        return enqueue(change, () -> change.checkOffloading(wanted, dryRun));
    }

    private CompletableFuture<Outcome<Optional<String>>> enqueue(
            Change change, Supplier<CompletableFuture<Outcome<Optional<String>>>> steps) {
        var outcome = lastChange
                .handle((result, failure) -> change)
                .thenComposeAsync(next -> next.confirmLeadership(steps), loop::execute)
                .whenCompleteAsync((result, failure) -> change.cancelTimeoutAndResumeArchiver(), loop::execute);
        lastChange = outcome;
        return outcome;
    }

    /** The steps of one change, in order. */
    private final class Change {

        private final Function<UUID, CompletableFuture<Optional<String>>> followerProbe;
        private final long term = dependencies.leadership().view().term();
        private final CompletableFuture<Optional<String>> timeout = new CompletableFuture<>();
        private final Runnable cancelTimeout;

        Change(Function<UUID, CompletableFuture<Optional<String>>> followerProbe) {
            this.followerProbe = followerProbe;
            this.cancelTimeout = loop.scheduleAfter(
                    STORE_TIMEOUT.toMillis(),
                    () -> timeout.complete(Optional.of("the store or a replica did not respond within "
                            + STORE_TIMEOUT.toSeconds() + " s; check backup.url and the network, and try again")));
        }

        /** A new leader may not have applied a hand-over yet. */
        CompletableFuture<Outcome<Optional<String>>> confirmLeadership(
                Supplier<CompletableFuture<Outcome<Optional<String>>>> steps) {
            return dependencies
                    .proposer()
                    .confirmLeadership()
                    .handle((index, failure) -> failure == null)
                    .thenComposeAsync(leading -> leading ? steps.get() : notLeader(), loop::execute);
        }

        CompletableFuture<Outcome<Optional<String>>> checkOffloading(Offloading wanted, boolean dryRun) {
            boolean switchesOn = wanted.enabled()
                    && !dependencies.state().history().manifest().offloading().enabled();
            Optional<String> obstacle = offloadingRejectionReason(switchesOn);
            if (obstacle.isPresent()) {
                return rejected(obstacle.get());
            }
            if (!switchesOn) {
                return proposeOffloading(wanted, dryRun);
            }
            // Every replica will read from the store.
            return withTimeout(probeStore())
                    .thenCompose(problem ->
                            problem.isPresent() ? rejectedByStore(problem.get()) : proposeOffloading(wanted, dryRun));
        }

        private CompletableFuture<Outcome<Optional<String>>> proposeOffloading(Offloading wanted, boolean dryRun) {
            if (dependencies.leadership().view().term() != term) {
                return notLeader();
            }
            if (dryRun
                    || wanted.equals(dependencies.state().history().manifest().offloading())) {
                return completedFuture(new Outcome.Done<>(Optional.empty()));
            }
            CompletableFuture<Outcome<Object>> proposed = new CompletableFuture<>();
            dependencies
                    .proposer()
                    .propose(
                            new SetOffloading(dependencies.clock().millis(), wanted), Object.class, proposed::complete);
            return proposed.thenApply(outcome -> outcome.then(done -> new Outcome.Done<>(Optional.empty())));
        }

        private CompletableFuture<Optional<String>> probeStore() {
            return archiver.storeProbe()
                    .probeAsLeader(dependencies.raft().status().groupUuid().orElseThrow(), followerProbe);
        }

        CompletableFuture<Outcome<Optional<String>>> checkPreconditions(Request request) {
            Optional<String> obstacle = rejectionReason(
                            request.action, dependencies.fence().mode())
                    .or(() -> request.action == Action.HAND_OVER ? notRestorableReason() : Optional.empty())
                    .or(() -> request.action == Action.DISABLE ? disableRejectionReason() : Optional.empty());
            if (obstacle.isPresent()) {
                return rejected(obstacle.get());
            }
            if (request.action != Action.ENABLE && request.action != Action.RESET) {
                return cancelHandOver(request);
            }
            CompletableFuture<Optional<String>> checked = probeStore();
            if (request.action == Action.RESET) {
                checked = checked.thenCompose(
                        problem -> problem.isPresent() ? completedFuture(problem) : checkOffloadedFiles());
            }
            return withTimeout(checked)
                    .thenCompose(
                            problem -> problem.isPresent() ? rejectedByStore(problem.get()) : cancelHandOver(request));
        }

        private CompletableFuture<Optional<String>> checkOffloadedFiles() {
            long nowNanos = dependencies.nanoClock().getAsLong();
            Listing listing = unreportedListing;
            if (listing == null || nowNanos - listing.startNanos > LISTING_AGE_MAX.toNanos()) {
                listing = new Listing(archiver.storeProbe().checkOffloadedFiles(), nowNanos);
                unreportedListing = listing;
            }
            return listing.problem.whenComplete((problem, failure) -> {
                if (!timeout.isDone()) {
                    unreportedListing = null;
                }
            });
        }

        private CompletableFuture<Outcome<Optional<String>>> cancelHandOver(Request request) {
            Mode mode = dependencies.fence().mode();
            if (!mode.isFenced() || (request.action != Action.RESET && request.action != Action.CANCEL_HAND_OVER)) {
                return propose(request);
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
                return propose(request);
            });
        }

        private CompletableFuture<Outcome<Optional<String>>> propose(Request request) {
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

    private static CompletableFuture<Outcome<Optional<String>>> rejectedByStore(String problem) {
        return rejected("the backup store cannot be used: " + problem);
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

    private Optional<String> offloadingRejectionReason(boolean switchesOn) {
        Mode mode = dependencies.fence().mode();
        if (mode.isFenced()) {
            return rejectionReason(Action.ENABLE, mode);
        }
        if (!switchesOn) {
            return Optional.empty();
        }
        return dependencies
                .state()
                .features()
                .disabledReason(Feature.OFFLOADING)
                .or(() -> rejectionReason(Action.ALTER, mode))
                .or(this::notRestorableReason);
    }

    private Optional<String> disableRejectionReason() {
        HistoryManifest manifest = dependencies.state().history().manifest();
        if (dependencies.fence().mode() == Mode.OFF
                || (!manifest.offloading().enabled() && manifest.fileSet().offloadedCount() == 0)) {
            return Optional.empty();
        }
        return Optional.of("the backup's store holds the only copy of old messages of " + group()
                + ": run 'argosy backup offload off', and wait until 'argosy backup status' shows nothing offloaded");
    }

    private String takenOverByOtherClusterText() {
        return group() + " was taken over by another cluster. Stop its brokers; or, if the other cluster must not be"
                + " used, stop that cluster, give this one a new backup.url, and run 'argosy backup reset"
                + " --accept-two-primaries'";
    }

    /** Returns why the backup is not current. A hand-over, which locks out all clients, could then not complete. */
    private Optional<String> notRestorableReason() {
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
