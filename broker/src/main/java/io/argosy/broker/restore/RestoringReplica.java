package io.argosy.broker.restore;

import io.argosy.archive.LogPosition;
import io.argosy.broker.restore.BackupReplayer.Progress;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.PassedOnBy;
import io.argosy.proto.v1.Promotion;
import io.argosy.proto.v1.RestoreInfo;
import io.argosy.proto.v1.RestoreRecord;
import io.argosy.proto.v1.RestoreState;
import io.argosy.proto.v1.SyncStandbyResponse;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.storage.Disk;
import io.argosy.server.config.HostPort;
import io.argosy.server.process.ServerVersion;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.DaemonThreads;
import io.argosy.wire.route.DescribeClusterService;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the restore of one replica on background threads, until its data directory is ready for an ordinary start. */
public final class RestoringReplica implements Closeable {

    private static final Logger log = LoggerFactory.getLogger(RestoringReplica.class);

    private static final Duration POLL = Duration.ofMillis(250);
    private static final Duration RETRY = Duration.ofSeconds(2);

    /**
     * How long this replica pauses its replay of the backup when another replica asks it to. That replica is preparing
     * to end the restore (a promotion).
     */
    private static final Duration PAUSE = Duration.ofSeconds(30);

    private static final int READ_AHEAD_THREADS = 3;

    /**
     * The settings and components that a restore from a backup needs.
     *
     * @param writesBackup whether {@code backup.url} is set
     * @param stateBytes the native memory of the state store
     * @param adminAddresses the admin addresses of all replicas, including this one
     * @param reloadCredentials reads a changed cluster secret or certificate; called periodically
     */
    public record Dependencies(
            RestoreConfig config,
            boolean writesBackup,
            ArchiveOpener archive,
            RaftConfig raft,
            long stateBytes,
            Disk disk,
            SortedMap<Integer, HostPort> adminAddresses,
            PeerProver prover,
            Runnable reloadCredentials,
            InstantSource clock,
            LongSupplier nanoClock,
            RandomGenerator random) {}

    private final Dependencies dependencies;
    private final RestoreFile file;
    private final RestorePeers peers;
    private final RestoreAgreement agreement;
    private final BackupReplayer replayer;
    private final Promoter promoter;
    private final ExecutorService readAhead;
    private final long startedMillis;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private volatile long pausedUntilNanos;

    /** Reads the restore's state from the data directory. {@link #start} begins the work. */
    public RestoringReplica(Dependencies dependencies) throws IOException {
        this.dependencies = dependencies;
        RaftConfig raft = dependencies.raft;
        file = RestoreFile.open(dependencies.disk, raft.dataFolder());
        SortedMap<Integer, HostPort> others = new TreeMap<>(dependencies.adminAddresses);
        others.remove(raft.self().value());
        peers = new RestorePeers(others, dependencies.prover);
        agreement = new RestoreAgreement(raft, file, UUID::randomUUID);
        readAhead = Executors.newFixedThreadPool(READ_AHEAD_THREADS, DaemonThreads.numbered("restore-reader"));
        replayer = new BackupReplayer(
                dependencies.config,
                dependencies.archive,
                file,
                new ReplayedStore.Location(dependencies.disk, raft, dependencies.stateBytes),
                readAhead,
                dependencies.nanoClock);
        promoter = new Promoter(
                dependencies.config,
                dependencies.writesBackup,
                dependencies.archive,
                file,
                peers,
                agreement,
                replayer,
                dependencies.clock,
                dependencies.random);
        startedMillis = dependencies.clock.millis();
        pausedUntilNanos = dependencies.nanoClock.getAsLong();
    }

    public void start() {
        repeat("restore-peers", this::poll);
        repeat("restore-replay", this::replay);
    }

    /**
     * Returns a future that completes when an ordinary broker can start on the data directory. It fails if a thread of
     * the restore ends with an error.
     */
    public CompletableFuture<Void> done() {
        return done;
    }

    private interface Step {
        /** Runs one step of a background task, and returns how long to wait before the next step. */
        Duration run() throws IOException;
    }

    private void repeat(String name, Step step) {
        Runnable loop = () -> {
            try {
                Duration wait = Duration.ZERO;
                while (!done.isDone() && !closed.await(wait.toNanos(), TimeUnit.NANOSECONDS)) {
                    wait = runOrRetry(step);
                }
            } catch (Throwable e) {
                if (closed.getCount() > 0) {
                    done.completeExceptionally(e);
                }
            }
        };
        DaemonThreads.named(name + "-" + dependencies.raft.self())
                .newThread(loop)
                .start();
    }

    private static Duration runOrRetry(Step step) {
        try {
            return step.run();
        } catch (IOException e) {
            log.error("the restore cannot write to the data directory, and will retry reason={}", e.toString());
            return RETRY;
        }
    }

    private Duration poll() throws IOException {
        dependencies.reloadCredentials.run();
        // While this replica is preparing to end the restore, each poll asks the other replicas to keep their replay
        // paused.
        var responses = peers.ask(replayer.isHeld());
        synchronized (agreement) {
            // Do not write to the data directory after close(), because the broker may be using it by then.
            if (closed.getCount() > 0) {
                agreement.update(responses);
            }
        }
        if (agreement.groupExists()) {
            done.complete(null);
        }
        return POLL;
    }

    private Duration replay() throws IOException {
        RestoreRecord record = file.record();
        if (record.getDecided()) {
            if (record.getFinished() || replayer.stepTo(record.getPromotion())) {
                done.complete(null);
            }
            return Duration.ZERO;
        }
        boolean paused = dependencies.nanoClock.getAsLong() - pausedUntilNanos < 0;
        return record.getMembership().isEmpty() || record.hasPromotion() || paused ? POLL : replayer.step();
    }

    /**
     * Promotes the broker group: ends the restore, so that its replicas start as ordinary brokers. Returns once this
     * replica has accepted the promotion. The remaining steps run in the background.
     *
     * @param takeOver whether to stop the original broker group and continue its backup
     * @param caller the operator, for the audit log
     * @throws IOException if the backup or the data directory is inaccessible; the call can be repeated
     */
    public Promotion promote(boolean takeOver, PassedOnBy caller) throws PromotionRejectedException, IOException {
        synchronized (promoter) {
            return RestoreFile.withoutCommands(promoter.promote(takeOver, caller));
        }
    }

    /** Returns the state of the restore. Does not block. */
    public RestoreInfo info() {
        return info(replayer.progress());
    }

    private RestoreInfo info(Progress progress) {
        RestoreRecord record = file.record();
        RestoreConfig config = dependencies.config;
        RestoreInfo.Builder info = RestoreInfo.newBuilder()
                .setState(progress.state())
                .setSource(config.from())
                .setTargetMillis(config.to().map(Instant::toEpochMilli).orElse(0L))
                .setPercent(progress.percent())
                .setProblem(progress.problem());
        progress.position()
                .ifPresent(last -> info.setReplayedIndex(last.index()).setReplayedMillis(last.timeMillis()));
        if (config.to().isEmpty()) {
            long sinceMillis = progress.loadedMillis() == 0 ? startedMillis : progress.loadedMillis();
            info.setLagMillis(Math.max(0, dependencies.clock.millis() - sinceMillis));
        }
        dependencies.adminAddresses.forEach((id, address) -> info.putAdminAddresses(id, address.toString()));
        if (record.getMembership().isEmpty()) {
            info.setState(RestoreState.RESTORE_STATE_WAITING).setProblem(agreement.waitingFor());
        } else if (record.hasPromotion()) {
            info.setState(RestoreState.RESTORE_STATE_PROMOTING)
                    .setPromotion(RestoreFile.withoutCommands(record.getPromotion()));
        }
        return info.build();
    }

    /** Returns why the replica serves no clients, for the readiness endpoint and for rejected admin requests. */
    public String whyNotServing() {
        RestoreInfo info = info();
        String promote = "; 'argosy backup promote' starts the broker group";
        return switch (info.getState()) {
            case RESTORE_STATE_WAITING -> info.getProblem();
            case RESTORE_STATE_REPLAYING -> "replaying " + info.getSource() + ", " + info.getPercent() + " % done";
            case RESTORE_STATE_FOLLOWING ->
                "a standby of " + info.getSource() + ", " + info.getLagMillis() / 1000 + " s behind" + promote;
            case RESTORE_STATE_READY -> "restored to " + Instant.ofEpochMilli(info.getTargetMillis()) + promote;
            case RESTORE_STATE_FAILED -> "the replay has stopped: " + info.getProblem();
            case RESTORE_STATE_PROMOTING, RESTORE_STATE_PROMOTED, UNRECOGNIZED -> "the broker group is being promoted";
        };
    }

    DescribeReplicaResponse.Builder describe() {
        DescribeReplicaResponse.Builder response = DescribeReplicaResponse.newBuilder()
                .setGroupName(dependencies.raft.groupName())
                .setReplicaId(dependencies.raft.self().value())
                .setRole("RESTORING")
                .setUptimeMillis(dependencies.clock.millis() - startedMillis)
                .setVersion(ServerVersion.current())
                .setRestore(info());
        file.membership().ifPresent(group -> response.setGroupUuid(DescribeClusterService.bytes(group.groupUuid())));
        return response;
    }

    SyncStandbyResponse sync(boolean pause) {
        if (pause) {
            pausedUntilNanos = dependencies.nanoClock.getAsLong() + PAUSE.toNanos();
        }
        Progress progress = replayer.progress();
        return SyncStandbyResponse.newBuilder()
                .setGroupName(dependencies.raft.groupName())
                .setReplicaId(dependencies.raft.self().value())
                .setRecord(file.record())
                .setInfo(info(progress))
                .setReplayedTerm(progress.position().map(LogPosition::term).orElse(0L))
                .build();
    }

    /** Stops the restore, and releases the data directory. */
    @Override
    public void close() throws IOException {
        synchronized (agreement) {
            closed.countDown();
        }
        peers.close();
        try {
            replayer.close();
        } finally {
            readAhead.shutdownNow();
        }
    }
}
