package io.argosy.broker.restore;

import io.argosy.archive.LogPosition;
import io.argosy.broker.leader.retention.LogCapacity;
import io.argosy.broker.restore.BackupReplayer.Progress;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.InspectStandbyRequest;
import io.argosy.proto.v1.PassedOnBy;
import io.argosy.proto.v1.PromoteStandbyRequest;
import io.argosy.proto.v1.Promotion;
import io.argosy.proto.v1.PromotionReport;
import io.argosy.proto.v1.ReplicaFacts;
import io.argosy.proto.v1.RestoreInfo;
import io.argosy.proto.v1.RestoreRecord;
import io.argosy.proto.v1.RestoreState;
import io.argosy.proto.v1.SyncStandbyResponse;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.storage.Disk;
import io.argosy.server.config.HostPort;
import io.argosy.server.process.ServerVersion;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.grpc.DaemonThreads;
import io.argosy.wire.route.DescribeClusterService;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the restore of one replica on background threads, until its data directory is ready for an ordinary start. */
public final class RestoringReplica implements Closeable {

    private static final Logger log = LoggerFactory.getLogger(RestoringReplica.class);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(2);

    /**
     * How long this replica pauses its replay of the backup when another replica asks it to. That replica is preparing
     * to end the restore (a promotion). The pause ends earlier if all other replicas report that they do not need it.
     */
    private static final Duration REPLAY_PAUSE_FOR_PROMOTION = Duration.ofSeconds(30);

    /**
     * The settings and components that a restore from a backup needs.
     *
     * @param archive the backup in {@code restore.from}
     * @param backupArchive the backup in {@code backup.url}, if that is set
     * @param disk stores the {@link RestoreFile}
     * @param capacity the capacity that the log will have after the promotion
     * @param adminAddresses the admin addresses of all replicas, including this one
     * @param reloadCredentials reads a changed cluster secret or certificate; called periodically
     */
    public record Dependencies(
            RestoreConfig config,
            ArchiveOpener archive,
            Optional<ArchiveOpener> backupArchive,
            Duration backupInterval,
            RaftConfig raft,
            Disk disk,
            ReplayStorage storage,
            LogCapacity capacity,
            ClusterSecret secret,
            SortedMap<Integer, HostPort> adminAddresses,
            RestorePeers peers,
            Executor readAheadExecutor,
            Runnable reloadCredentials,
            InstantSource clock,
            LongSupplier nanoClock,
            RandomGenerator random) {

        /** Returns the backup in {@code backup.url}, unless that is {@code restore.from}. */
        Optional<ArchiveOpener> separateBackupArchive() {
            return backupArchive.filter(own -> !own.equals(archive));
        }

        UUID newUuid() {
            return new UUID(random.nextLong(), random.nextLong());
        }
    }

    private final Dependencies dependencies;
    private final RestoreFile file;
    private final RestoreAgreement agreement;
    private final BackupReplayer replayer;
    private final Promoter promoter;
    private final ReplicaInspector inspector;
    private final long startedMillis;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private final AtomicLong replayPausedUntilNanos;

    /** Reads the restore's state from the data directory. {@link #start} begins the work. */
    public RestoringReplica(Dependencies dependencies) throws IOException {
        this.dependencies = dependencies;
        RaftConfig raft = dependencies.raft;
        file = RestoreFile.open(dependencies.disk, raft.dataDir());
        agreement = new RestoreAgreement(raft, file, dependencies::newUuid);
        replayer = new BackupReplayer(dependencies, file);
        inspector = new ReplicaInspector(dependencies, replayer);
        promoter = new Promoter(dependencies, file, agreement, replayer, inspector);
        startedMillis = dependencies.clock.millis();
        replayPausedUntilNanos = new AtomicLong(dependencies.nanoClock.getAsLong());
    }

    /** Starts the threads that repeat {@link #pollPeers} and {@link #replay}. */
    public void start() {
        startLoop("restore-peers", this::pollPeers);
        startLoop("restore-replay", this::replay);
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

    private void startLoop(String name, Step step) {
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
            return RETRY_DELAY;
        }
    }

    /** Polls the other replicas once, and returns the time until the next poll is due. */
    public Duration pollPeers() throws IOException {
        dependencies.reloadCredentials.run();
        long pauseBeforePoll = replayPausedUntilNanos.get();
        // While this replica is preparing to end the restore, each poll asks the other replicas to keep their replay
        // paused.
        var responses = dependencies.peers.queryState(replayer.isPausedForPromotion());
        synchronized (agreement) {
            // Do not write to the data directory after close(), because the broker may be using it by then.
            if (closed.getCount() > 0) {
                agreement.applyPeerResponses(responses);
            }
        }
        if (responses.stream()
                .allMatch(peer -> peer.restoreState()
                        .map(SyncStandbyResponse::getAllowsReplay)
                        .orElse(false))) {
            // Keep a pause that was requested during the poll, because the responses may be older than the request.
            replayPausedUntilNanos.compareAndSet(pauseBeforePoll, dependencies.nanoClock.getAsLong());
        }
        if (agreement.brokerGroupExists()) {
            done.complete(null);
        }
        return POLL_INTERVAL;
    }

    /** Takes one step of the replay, and returns the time until the next step is due. */
    public Duration replay() throws IOException {
        RestoreRecord record = file.record();
        if (record.getDecided()) {
            if (record.getFinished() || replayer.stepTowardPromotionIndex(record.getPromotion())) {
                done.complete(null);
            }
            return Duration.ZERO;
        }
        boolean paused = dependencies.nanoClock.getAsLong() - replayPausedUntilNanos.get() < 0;
        return record.getMembership().isEmpty() || record.hasPromotion() || paused
                ? POLL_INTERVAL
                : replayer.replayStep();
    }

    /**
     * Promotes the broker group: ends the restore, so that its replicas start as ordinary brokers. Returns once this
     * replica has accepted the promotion. The remaining steps run in the background.
     *
     * @param caller the operator, for the audit log
     * @throws IOException if the backup or the data directory is inaccessible; the call can be repeated
     */
    public Promotion promote(PromoteStandbyRequest request, PassedOnBy caller)
            throws PromotionRejectedException, IOException {
        synchronized (promoter) {
            return RestoreFile.withoutCommands(promoter.promote(request, caller));
        }
    }

    /** Runs the checks of a promotion without promoting. The report has no checks if the group is already promoted. */
    public PromotionReport checkPromotion(PromoteStandbyRequest request)
            throws PromotionRejectedException, IOException {
        synchronized (promoter) {
            return promoter.dryRunPromotion(request);
        }
    }

    /** Responds to {@link RestorePeers#inspect}. Blocks on the object store. */
    public ReplicaFacts inspect(InspectStandbyRequest request) {
        return inspector.inspect(request);
    }

    /** Returns the state of the restore. Does not block. */
    public RestoreInfo info() {
        return info(replayer.progress());
    }

    private RestoreInfo info(Progress progress) {
        RestoreRecord record = file.record();
        RestoreConfig config = dependencies.config;
        boolean stalled = progress.state() == RestoreState.RESTORE_STATE_FOLLOWING
                && !progress.problem().isEmpty();
        RestoreInfo.Builder info = RestoreInfo.newBuilder()
                .setState(stalled ? RestoreState.RESTORE_STATE_READY : progress.state())
                .setChecksPromotion(true)
                .setSource(config.backupUrl())
                .setTargetMillis(config.targetTime().map(Instant::toEpochMilli).orElse(0L))
                .setPercent(progress.percent())
                .setProblem(progress.problem());
        progress.position()
                .ifPresent(last -> info.setReplayedIndex(last.index()).setReplayedMillis(last.timeMillis()));
        if (config.targetTime().isEmpty()) {
            long sinceMillis =
                    progress.lastReplayedEntryMillis() == 0 ? startedMillis : progress.lastReplayedEntryMillis();
            info.setLagMillis(Math.max(0, dependencies.clock.millis() - sinceMillis));
        }
        dependencies.adminAddresses.forEach((id, address) -> info.putAdminAddresses(id, address.toString()));
        if (record.getMembership().isEmpty()) {
            info.setState(RestoreState.RESTORE_STATE_WAITING).setProblem(agreement.waitReason());
        } else if (record.hasPromotion()) {
            info.setState(RestoreState.RESTORE_STATE_PROMOTING)
                    .setPromotion(RestoreFile.withoutCommands(record.getPromotion()));
        }
        return info.build();
    }

    /** Returns why the replica serves no clients, for the readiness endpoint and for rejected admin requests. */
    public String notServingReason() {
        RestoreInfo info = info();
        String promote = "; 'argosy backup promote' starts the broker group";
        String standby = "a standby of " + info.getSource() + ", " + info.getLagMillis() / 1000 + " s behind";
        return switch (info.getState()) {
            case RESTORE_STATE_WAITING -> info.getProblem();
            case RESTORE_STATE_REPLAYING -> "replaying " + info.getSource() + ", " + info.getPercent() + " % done";
            case RESTORE_STATE_FOLLOWING -> standby + promote;
            case RESTORE_STATE_READY ->
                dependencies
                                .config
                                .targetTime()
                                .map(time -> "restored to " + Instant.ofEpochMilli(info.getTargetMillis()))
                                .orElse(standby + " and stalled, because " + info.getProblem())
                        + promote;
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
        file.membership()
                .ifPresent(group -> response.setGroupUuid(DescribeClusterService.uuidToBytes(group.groupUuid())));
        return response;
    }

    /** Responds to {@link RestorePeers#queryState}. Does not block. */
    public SyncStandbyResponse handlePeerStateQuery(boolean pause) {
        if (pause) {
            replayPausedUntilNanos.set(dependencies.nanoClock.getAsLong() + REPLAY_PAUSE_FOR_PROMOTION.toNanos());
        }
        // Read this before the record, so that a response that ends the pause includes a successful promotion.
        boolean allowsReplay = !replayer.isPausedForPromotion();
        Progress progress = replayer.progress();
        return SyncStandbyResponse.newBuilder()
                .setGroupName(dependencies.raft.groupName())
                .setReplicaId(dependencies.raft.self().value())
                .setRecord(file.record())
                .setInfo(info(progress))
                .setAllowsReplay(allowsReplay)
                .setReplayedTerm(progress.position().map(LogPosition::term).orElse(0L))
                .build();
    }

    /** Stops the restore, and releases the data directory. */
    @Override
    public void close() throws IOException {
        synchronized (agreement) {
            closed.countDown();
        }
        replayer.close();
    }
}
