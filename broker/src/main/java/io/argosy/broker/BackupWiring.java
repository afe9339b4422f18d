package io.argosy.broker;

import io.argosy.archive.Archive;
import io.argosy.archive.ObjectStore;
import io.argosy.archive.ObjectStores;
import io.argosy.broker.leader.backup.Archiver;
import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.broker.leader.backup.BackupEnvironment;
import io.argosy.broker.state.store.BrokerStateMachine;
import io.argosy.raft.ReplicaId;
import io.argosy.wire.grpc.DaemonThreads;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the object store clients and the I/O threads of a broker's backup. Both are created on first use. A broker
 * without backup therefore has neither, and a broker can start while the object store is down.
 */
final class BackupWiring implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(BackupWiring.class);

    private static final long STOP_SECONDS = 5;

    /** The pauses stretch the upload of a full chunk to about 0.1 s. */
    private static final long UPLOAD_PAUSE_NANOS = 1_500_000;

    final BackupEnvironment environment;

    private final String group;
    private final ReplicaId self;
    private final ThreadPoolExecutor threads;

    private final LazyStore store = new LazyStore();
    private final LazyStore origin = new LazyStore();

    BackupWiring(
            String group,
            ReplicaId self,
            BackupConfig backup,
            Path dataDir,
            BrokerStateMachine machine,
            LongSupplier recoveryEpoch) {
        this.group = group;
        this.self = self;
        // The task queue needs no limit. A running backup submits only a fixed number of tasks at a time, and tasks
        // that are left over from a stopped backup return at once.
        threads = new ThreadPoolExecutor(
                BackupEnvironment.IO_THREADS,
                BackupEnvironment.IO_THREADS,
                1,
                TimeUnit.MINUTES,
                new LinkedBlockingQueue<>(),
                DaemonThreads.numbered("backup-io-" + self),
                new ThreadPoolExecutor.DiscardPolicy());
        threads.allowCoreThreadTimeOut(true);
        environment = new BackupEnvironment(
                backup,
                this::open,
                backup.originUrl().map(url -> () -> origin.open(url)),
                machine::snapshot,
                dataDir.resolve("backup-checkpoints"),
                threads,
                () -> LockSupport.parkNanos(UPLOAD_PAUSE_NANOS),
                recoveryEpoch,
                UUID::randomUUID);
        Archiver.deleteStaleSnapshots(environment);
    }

    private Archive open() throws IOException {
        return store.open(
                environment
                        .config()
                        .url()
                        .orElseThrow(
                                () -> new IOException(
                                        "replica " + self
                                                + " has no backup.url: set it in the configuration of every replica, and run 'argosy raft reload --all'")));
    }

    /** The client of one store. Several I/O threads may open it at once. */
    private final class LazyStore {
        private @Nullable ObjectStore client;
        private String urlOfClient = "";
        private BackupConfig configOfClient = BackupConfig.DEFAULT;

        /** Rereads the encryption key file on every call, so that a new leader picks up a new key without a restart. */
        synchronized Archive open(String url) throws IOException {
            BackupConfig backup = environment.config();
            if (!url.equals(urlOfClient) || !backup.equals(configOfClient)) {
                close();
            }
            if (client == null) {
                urlOfClient = url;
                configOfClient = backup;
                client = ObjectStores.open(url, backup.storeOptions());
            }
            return new Archive(client, backup.loadKeys(), group);
        }

        synchronized void close() throws IOException {
            ObjectStore outdated = client;
            client = null;
            if (outdated != null) {
                outdated.close();
            }
        }
    }

    @Override
    public void close() throws IOException {
        threads.shutdownNow();
        try {
            if (!threads.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS)) {
                log.warn("a request to the backup store is still running; the broker stops without waiting for it");
                return;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return;
        }
        Archiver.deleteStaleSnapshots(environment);
        try {
            store.close();
        } finally {
            origin.close();
        }
    }
}
