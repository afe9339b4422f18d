package io.argosy.broker;

import io.argosy.broker.machine.ReplicaResources;
import io.argosy.broker.restore.RestoreConfig;
import io.argosy.broker.restore.RestoreFile;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.raft.storage.CorruptStoreException;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.raft.storage.ImportedStores;
import io.argosy.server.process.ComponentLifecycle;
import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ServerStartException;
import io.argosy.wire.grpc.DaemonThreads;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A broker that is configured with {@code restore.from}. It first restores its data directory, if that is empty or
 * contains an unfinished restore, and then starts as an ordinary broker in the same process.
 *
 * @param <B> the ordinary broker
 */
public final class RestoringBroker<B extends AutoCloseable> implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(RestoringBroker.class);

    private final ComponentLifecycle lifecycle = new ComponentLifecycle();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private volatile Optional<B> broker = Optional.empty();

    private RestoringBroker() {}

    /**
     * Starts restoring the data directory from a backup, after which the broker starts. If there is nothing to restore,
     * the broker starts immediately.
     *
     * @param passed how far the wall clock runs ahead of real time, for tests
     * @param fatalErrors called if the restore fails, or if the broker fails to start after the restore
     * @throws ServerStartException if the startup fails before this method returns
     */
    public static RestoringBroker<Broker> start(
            BrokerConfig config, RestoreConfig restore, Duration passed, FatalErrorHandler fatalErrors) {
        return start(
                config,
                restore,
                new FileSystemDisk(),
                InstantSource.offset(InstantSource.system(), passed),
                ReplicaResources.ofOwnProcess(),
                fatalErrors,
                () -> Broker.start(withOrigin(config, restore), passed, fatalErrors));
    }

    /** Returns the configuration of the restored broker, which reads offloaded files from {@code restore.from}. */
    static BrokerConfig withOrigin(BrokerConfig config, RestoreConfig restore) {
        return config.withBackup(config.backup().withOrigin(Optional.of(restore.backupUrl())));
    }

    static <B extends AutoCloseable> RestoringBroker<B> start(
            BrokerConfig config,
            RestoreConfig restore,
            Disk disk,
            InstantSource clock,
            ReplicaResources resources,
            FatalErrorHandler fatalErrors,
            Supplier<B> ordinary) {
        RestoringBroker<B> started = new RestoringBroker<>();
        if (!needsRestore(config, disk)) {
            started.startBroker(ordinary);
            return started;
        }
        ReplicaRestore restoring =
                started.lifecycle.add("restore", ReplicaRestore.start(config, restore, disk, clock, resources));
        Thread thread = DaemonThreads.named("restore-end")
                .newThread(() -> started.startAfterRestore(restoring, ordinary, fatalErrors));
        // Between the end of the restore and the start of the broker, only this thread keeps the JVM alive.
        thread.setDaemon(false);
        thread.start();
        return started;
    }

    private static boolean needsRestore(BrokerConfig config, Disk disk) {
        RestoreFile file = BrokerDataDirectory.restoreFile(config, disk);
        try {
            if (file.isUnfinished() || !ImportedStores.belongsToGroup(disk, config.dataDir())) {
                return true;
            }
        } catch (CorruptStoreException e) {
            throw BrokerDataDirectory.unusableDirectoryError(config, e);
        } catch (IOException e) {
            throw ServerStartException.badFile("the data directory", e);
        }
        if (file.finishedRestore().isEmpty()) {
            log.warn(
                    "no restore begins, because the data directory belongs to a broker group. restore.from only"
                            + " supplies offloaded files. A restore needs empty data directories data={}",
                    config.dataDir().toAbsolutePath());
        }
        return false;
    }

    private void startAfterRestore(ReplicaRestore restoring, Supplier<B> ordinary, FatalErrorHandler fatalErrors) {
        try {
            CompletableFuture.anyOf(restoring.replica().done(), closed).join();
            synchronized (this) {
                if (!closed.isDone()) {
                    restoring.close();
                    startBroker(ordinary);
                }
            }
        } catch (RuntimeException | Error e) {
            log.error("the restored broker cannot start", e);
            ExitCode code = e instanceof ServerStartException start ? start.exitCode() : ExitCode.START_FAILED;
            fatalErrors.onFatalError(code.value(), e);
        }
    }

    private void startBroker(Supplier<B> ordinary) {
        broker = Optional.of(lifecycle.add("broker", ordinary.get()));
    }

    /** Returns the running broker; empty while its data directory is still being restored from a backup. */
    public Optional<B> broker() {
        return broker;
    }

    /** Stops the restore or the broker. Waits for a start that is in progress. */
    @Override
    public synchronized void close() {
        closed.complete(null);
        lifecycle.close();
    }
}
