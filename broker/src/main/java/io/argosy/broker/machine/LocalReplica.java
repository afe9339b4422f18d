package io.argosy.broker.machine;

import io.argosy.raft.storage.Disk;
import io.argosy.server.ops.ServerStatus;
import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ProcessShare;
import io.argosy.wire.grpc.BrokerGroupLogContext;
import io.argosy.wire.grpc.DaemonThreads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts, stops and supervises one replica of the machine. Its own thread makes all transitions, so a replica that
 * starts or stops slowly delays no other.
 */
final class LocalReplica {

    private static final Logger log = LoggerFactory.getLogger(LocalReplica.class);

    private static final Duration RETRY_DELAY_MIN = Duration.ofSeconds(1);
    private static final Duration RETRY_DELAY_MAX = Duration.ofSeconds(16);

    enum State {
        STARTING,
        RUNNING,
        STOPPED,
        FAILED
    }

    /** @param failure present in the state {@code FAILED} */
    record Condition(State state, Optional<ReplicaFailure> failure) {

        Condition(State state) {
            this(state, Optional.empty());
        }

        boolean isActive() {
            return state == State.STARTING || state == State.RUNNING;
        }
    }

    /** The parts of the process that all replicas use. */
    interface Host {

        Disk newDisk();

        ReplicaResources newResources(
                String brokerGroup, ProcessShare share, Function<ServerStatus, AutoCloseable> statusPublisher);

        /** Reads the configuration again, and throws if it does not place the replica here. Returns the argument if it is invalid. */
        ReplicaDefinition currentDefinition(ReplicaDefinition latest);
    }

    /** One start of the replica. */
    private static final class Run {
        final LockTrackingDisk disk;
        final ProcessShare share = ProcessShare.whole();
        final AtomicReference<Optional<ServerStatus>> status = new AtomicReference<>(Optional.empty());
        Optional<AutoCloseable> server = Optional.empty();

        Run(Disk disk) {
            this.disk = new LockTrackingDisk(disk);
        }

        AutoCloseable publish(ServerStatus published) {
            status.set(Optional.of(published));
            return () -> status.set(Optional.empty());
        }
    }

    private final String brokerGroup;
    private final Host host;
    private final ScheduledThreadPoolExecutor thread;

    private volatile ReplicaDefinition definition;
    private volatile Condition condition = new Condition(State.STOPPED);
    private volatile Optional<Run> latestRun = Optional.empty();
    private volatile double shareFraction = 1;

    // Only this replica's thread uses these.
    private Duration retryDelay = RETRY_DELAY_MIN;
    private boolean closed;

    LocalReplica(ReplicaDefinition definition, Host host) {
        this.brokerGroup = definition.brokerGroup();
        this.definition = definition;
        this.host = host;
        ThreadFactory threads = DaemonThreads.named("replica-" + brokerGroup);
        thread = new ScheduledThreadPoolExecutor(
                1, task -> threads.newThread(BrokerGroupLogContext.wrap(brokerGroup, task)));
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    String brokerGroup() {
        return brokerGroup;
    }

    /** Returns the definition of the latest start. */
    ReplicaDefinition definition() {
        return definition;
    }

    Condition condition() {
        return condition;
    }

    /** Returns the metrics and the readiness of the replica, while it has them. */
    Optional<ServerStatus> status() {
        return condition.isActive() ? latestRun.flatMap(run -> run.status.get()) : Optional.empty();
    }

    long heapBytes() {
        return new ProcessShare(shareFraction).heapBytes();
    }

    synchronized void setShare(double fraction) {
        shareFraction = fraction;
        latestRun.ifPresent(run -> run.share.set(fraction));
    }

    /**
     * Marks the replica as starting with the process, unless an operator has stopped it. Call this before the health
     * endpoints open, because they count a stopped replica as no problem.
     */
    void markStartingUnlessStopped() {
        StopMarker marker = StopMarker.of(definition.dataDir());
        if (marker.exists()) {
            log.warn("the replica stays stopped until 'argosy replica start {}' marker={}", brokerGroup, marker.file());
        } else {
            condition = new Condition(State.STARTING);
        }
    }

    /** Starts the replica with the process, if it is marked as starting. Completes after the first attempt. */
    CompletableFuture<Void> startIfMarked() {
        return submit(() -> {
            if (condition.state() == State.STARTING) {
                launch(this::definition);
            }
        });
    }

    /** Starts the replica for an operator, unless it is running. Completes after the first attempt. */
    CompletableFuture<Void> start(ReplicaDefinition current) {
        return submit(() -> {
            if (!condition.isActive()) {
                startForOperator(current);
            }
        });
    }

    CompletableFuture<Void> restart(ReplicaDefinition current) {
        return submit(() -> {
            if (isStoppedByOperator()) {
                return; // The stop was still in progress when the restart was requested.
            }
            if (condition.isActive()) {
                condition = new Condition(State.STARTING);
                closeServer();
            }
            startForOperator(current);
        });
    }

    /** Stops the replica for an operator. Completes when its data directory is released. */
    CompletableFuture<Void> stop() {
        return submit(() -> {
            StopMarker marker = StopMarker.of(definition.dataDir());
            try {
                marker.create();
            } catch (IOException e) {
                throw new ReplicaControlException(
                        brokerGroup + " was not stopped, because the file that keeps it stopped cannot be written (" + e
                                + "). Let the broker write to the parent of the data directory, or stop the process",
                        e);
            }
            log.info("stopping the replica at an operator's request");
            closeServer();
            requireReleasedDirectory();
            condition = new Condition(State.STOPPED);
            requireNoOtherProcess();
        });
    }

    /** Stops the replica with the process, or because the configuration no longer has it. */
    CompletableFuture<Void> close() {
        return submit(() -> {
            closed = true;
            closeServer();
            thread.shutdown();
        });
    }

    /** A closed replica makes no more transitions. */
    private CompletableFuture<Void> submit(Runnable transition) {
        try {
            return CompletableFuture.runAsync(transition, thread);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.completedFuture(null);
        }
    }

    private void startForOperator(ReplicaDefinition current) {
        requireReleasedDirectory();
        requireNoOtherProcess();
        try {
            StopMarker.of(definition.dataDir()).delete();
            StopMarker.of(current.dataDir()).delete();
        } catch (IOException e) {
            throw new ReplicaControlException(
                    brokerGroup + " was not started, because the file that keeps it stopped cannot be deleted: " + e,
                    e);
        }
        retryDelay = RETRY_DELAY_MIN;
        launch(() -> current);
    }

    private boolean isStoppedByOperator() {
        return condition.state() == State.STOPPED
                && StopMarker.of(definition.dataDir()).exists();
    }

    /** Returns whether an operator has stopped the replica here, and runs it in a process of its own. */
    boolean runsSeparately() {
        Path dataDir = definition.dataDir();
        if (!isStoppedByOperator() || !Files.exists(dataDir.resolve("LOCK"))) {
            return false;
        }
        try {
            host.newDisk().lock(dataDir).close();
            return false;
        } catch (Disk.StoreLockedException e) {
            return true;
        } catch (IOException e) {
            throw new ReplicaControlException("cannot tell whether another process runs " + brokerGroup + ": " + e, e);
        }
    }

    void requireNoOtherProcess() {
        if (runsSeparately()) {
            throw new ReplicaControlException(
                    brokerGroup + " runs in another process, which this command does not control; use"
                            + " 'systemctl stop argosy-broker@" + brokerGroup + "'");
        }
    }

    private void requireReleasedDirectory() {
        if (holdsDirectory()) {
            var failure = new ReplicaFailure(
                    ExitCode.DATA_FOLDER_IN_USE.value(),
                    "one of its threads has not ended, so it holds its data directory until the disk responds or the process restarts");
            condition = new Condition(State.FAILED, Optional.of(failure));
            throw new ReplicaControlException(brokerGroup + ": " + failure.reason());
        }
    }

    private boolean holdsDirectory() {
        return latestRun.filter(run -> run.disk.holdsLock()).isPresent();
    }

    private void launch(Supplier<ReplicaDefinition> definitions) {
        if (closed) {
            return;
        }
        Run run = newRun();
        condition = new Condition(State.STARTING);
        try {
            definition = definitions.get();
            run.server = Optional.of(definition.start(
                    run.disk, host.newResources(brokerGroup, run.share, run::publish), (exitCode, cause) -> {
                        var _ = submit(() -> onFatalError(run, exitCode, cause));
                    }));
            condition = new Condition(State.RUNNING);
        } catch (RuntimeException | Error e) {
            log.debug("start failed", e);
            fail(ReplicaFailure.ofStart(e));
        }
    }

    private synchronized Run newRun() {
        Run run = new Run(host.newDisk());
        run.share.set(shareFraction);
        latestRun = Optional.of(run);
        return run;
    }

    /** Several threads of a replica can report an error, also after the replica has been replaced. */
    private void onFatalError(Run run, int exitCode, Throwable cause) {
        if (run.server.isPresent()) {
            fail(ReplicaFailure.ofFatalError(exitCode, cause));
        }
    }

    private void fail(ReplicaFailure failure) {
        Condition failed = new Condition(State.FAILED, Optional.of(failure));
        condition = failed;
        log.error("the replica has {}", failure.describe(brokerGroup));
        closeServer();
        if (failure.isRetried()) {
            var _ = thread.schedule(() -> retry(failed), retryDelay.toMillis(), TimeUnit.MILLISECONDS);
            retryDelay = retryDelay.compareTo(RETRY_DELAY_MAX) < 0 ? retryDelay.multipliedBy(2) : retryDelay;
        }
    }

    /** Reads the configuration again, because a reload may have raised the storage limit since the last start. */
    @SuppressWarnings("ReferenceEquality") // An equal condition can belong to a later failure, which has its own retry.
    private void retry(Condition failed) {
        if (condition != failed) {
            return;
        }
        try {
            requireReleasedDirectory();
            launch(() -> host.currentDefinition(definition));
        } catch (ReplicaControlException e) {
            log.error("the replica cannot be started again", e);
        }
    }

    private void closeServer() {
        Optional<AutoCloseable> server = latestRun.flatMap(run -> run.server);
        latestRun.ifPresent(run -> run.server = Optional.empty());
        if (server.isPresent()) {
            try {
                server.get().close();
            } catch (Exception e) {
                log.error("stop failed", e);
            }
        }
    }
}
