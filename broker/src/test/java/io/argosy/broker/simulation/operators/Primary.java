package io.argosy.broker.simulation.operators;

import io.argosy.broker.SingleNodeRaft;
import io.argosy.broker.leader.backup.Archiver;
import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.broker.leader.backup.BackupControl;
import io.argosy.broker.leader.backup.BackupEnvironment;
import io.argosy.broker.leader.core.BackupFence;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.timer.ScheduledTaskThread;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.simulation.operators.History.Message;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.BackupTimeline;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureBackup.Action;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.command.SettingsVersion;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.Offloading;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateLayoutVersion;
import io.argosy.proto.v1.BackupInfo;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftMember;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.FaultyDisk;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/** The leader of a running broker group, from its start until it stops or restarts. */
final class Primary implements ScheduledTaskThread {
    static final Duration BACKUP_INTERVAL = Duration.ofSeconds(2);
    private static final Duration CHECKPOINT_INTERVAL = Duration.ofSeconds(15);
    private static final long TIMER_MILLIS_MIN = 500;
    private static final String TOPIC = "orders";

    /** A hand-over mark as the operator sees it, with the broker group that printed it and its store. */
    record IssuedHandOverMark(String text, History issuerHistory, ObservedStore store) {}

    final Site site;
    final ObservedStore store;
    final History history;
    final HistoryJobs jobs;

    private final Simulation simulation;
    private final Membership membership;
    private final InMemoryStateStore stateStore;
    private final FaultyDisk disk;
    private final ReplicatedState state;
    private final SingleNodeRaft raft;
    private final CommandProposer proposer;
    private final BackupEnvironment environment;
    private final Archiver archiver;

    private boolean stopped;

    private Primary(
            Site site,
            ObservedStore store,
            History history,
            Membership membership,
            InMemoryStateStore stateStore,
            FaultyDisk disk,
            List<LogEntry> log) {
        this.site = site;
        this.store = store;
        this.history = history;
        this.simulation = site.simulation;
        this.membership = membership;
        this.stateStore = stateStore;
        this.disk = disk;
        stateStore.flush();
        state = ReplicatedState.of(stateStore, ReplicaData.historyOn(disk));
        raft = new SingleNodeRaft(state.machine(), log);
        raft.setMembers(membership);
        raft.becomeLeaderInTerm(log.isEmpty() ? 1 : log.get(log.size() - 1).term() + 1);
        BackupFence fence =
                new BackupFence(Simulation.GROUP, () -> state.backup().current().mode());
        proposer = new CommandProposer(raft, state.machine()::result, fence);
        environment = new BackupEnvironment(
                new BackupConfig(
                        Optional.of(store.url()),
                        Optional.empty(),
                        BACKUP_INTERVAL,
                        CHECKPOINT_INTERVAL,
                        0,
                        BackupConfig.S3.DEFAULT),
                () -> store.openForPrimary(site.network, history, this::onBackupSealDetected),
                Optional.empty(),
                state.machine()::snapshot,
                simulation.directory,
                task -> schedule(simulation.random.nextInt(simulation.oneIn(20) ? 400 : 10), task),
                () -> {},
                () -> 0,
                simulation::newUuid);
        var view = new LeadershipView.View(
                raft.status().term(), Optional.of(raft.status().self()), true);
        LeadershipView leading = new LeadershipView() {
            @Override
            public LeadershipView.View view() {
                return view;
            }

            @Override
            public void onChange(Runnable listener) {
                execute(listener);
            }
        };
        archiver = new Archiver(
                new Archiver.Dependencies(
                        raft,
                        new MessageLog(raft::log),
                        state,
                        proposer,
                        leading,
                        fence,
                        () -> false,
                        environment,
                        () -> Instant.ofEpochMilli(site.medianClockMillis()),
                        simulation::nanos),
                this);
        jobs = new HistoryJobs(this, state, raft, proposer, archiver.offloadStore());
        // A new leader begins with an entry of its own.
        propose(new RaiseFeatureLevel(site.medianClockMillis(), StateLayoutVersion.SUPPORTED));
        // A salvage can end before the topic was created.
        if (state.topics().topic(TOPIC).isEmpty()) {
            propose(new CreateTopic(site.medianClockMillis(), TOPIC, 1, Duration.ofDays(3)));
        }
    }

    static Primary bootstrap(Site site) {
        Simulation simulation = site.simulation;
        var membership =
                new Membership(simulation.newUuid(), List.of(new RaftMember(new ReplicaId(1), simulation.newUuid())));
        Primary primary = new Primary(
                site,
                new ObservedStore(simulation),
                new History(),
                membership,
                new InMemoryStateStore(Feature.LEVEL_FIRST),
                ReplicaData.newDisk(),
                List.of());

        primary.changeUsers();
        return primary;
    }

    static Primary fromPromotion(Site site, ObservedStore store, ReplicaData data) {
        return new Primary(
                site, store, new History(), data.membership, data.store, data.disk, data.logWithSnapshotPlaceholder());
    }

    Primary restart(ObservedStore backup) {
        site.log("restarts with backup.url " + backup.url());
        raft.resumeCommits();
        return site.replaceClusterWith(
                new Primary(site, backup, history, membership, stateStore, disk, raft.entries()));
    }

    /** Puts one send in flight, and starts another before the leader can have replicated what it has read. */
    private void onBackupSealDetected() {
        if (!history.hasDetectedBackupSeal) {
            site.log("has read the seal");
            history.hasDetectedBackupSeal = true;
            delayCommits();
            send();
            schedule(1, this::send);
        }
    }

    private void delayCommits() {
        raft.pauseCommits();
        schedule(simulation.random.nextInt(20), raft::resumeCommits);
    }

    private void propose(Command command) {
        proposer.propose(command, outcome -> {});
    }

    private int topicId() {
        return state.topics().topic(TOPIC).orElseThrow().topicId();
    }

    long lastIndex() {
        return stateStore.appliedIndex();
    }

    void send() {
        int id = simulation.nextUniqueNumber();
        long millis = site.medianClockMillis();
        long sentMillis = Math.max(millis, simulation.millis());

        PublishBatch batch = new PublishBatch.Builder(
                        topicId(), 0, millis, PublishBatch.ClientHash.NONE, 1, Integer.BYTES)
                .add(ByteBuffer.allocate(Integer.BYTES).putInt(0, id), 0, Integer.BYTES, 0)
                .build();
        proposer.propose(batch, outcome -> {
            simulation.recordOutcomeIf(history.hasDetectedBackupSeal, Outcome.SEND_REJECTED_AFTER_SEAL);
            if (outcome.isDone()) {
                site.log("acknowledges message " + id + " in entry " + lastIndex());
                long offset = state.queues().maxOffset(topicId(), 0) - 1;
                Message message = new Message(id, lastIndex(), offset, sentMillis);
                simulation.acknowledgedMessages.add(message);
                simulation.recordFailureOf(() -> history.onAcknowledged(message));
            }
        });
    }

    /** Sends a message, and leaves time for its upload. */
    void sendAndUpload() {
        send();
        simulation.advanceTime(BACKUP_INTERVAL.toMillis());
    }

    /** Returns whether a consumer would find the message at its offset. */
    boolean hasMessage(Message message) {
        if (message.offset() < state.queues().minOffset(topicId(), 0)) {
            return false;
        }
        if (message.offset() < state.history().endOffset(topicId(), 0)) {
            return jobs.readMessage(topicId(), message.offset(), store)
                    .filter(bytes -> bytes.getInt(bytes.position()) == message.id())
                    .isPresent();
        }
        return state.queues().locate(topicId(), 0, message.offset(), 1).stream()
                .map(range -> raft.log().readBlocking(range.logIndex(), 1).get(0))
                .anyMatch(entry -> entry.type() == EntryType.COMMAND
                        && Command.kindOf(entry.payload()) == Command.Kind.PUBLISH
                        && PublishBatch.of(entry.payload()).message(0).getInt() == message.id());
    }

    /** Deletes the oldest entries as retention does when the log is full, even if they are not uploaded yet. */
    void trim() {
        long index = simulation.oneIn(2) ? lastIndex() : simulation.random.nextLong(lastIndex());
        proposer.propose(new TrimLog(site.medianClockMillis(), index), outcome -> {
            if (outcome.isDone()) {
                site.log("trims its log up to entry " + index);
                history.trimIndex = Math.max(history.trimIndex, index);
                raft.trim(index - 1); // The term of the last deleted entry stays readable.
                simulation.recordOutcomeIf(backupStatus().getGapsCount() > 0, Outcome.BACKUP_GAP);
            }
        });
    }

    /** Deletes the messages up to a random one. */
    void truncate() {
        if (!history.messages.isEmpty()) {
            Message last = simulation.pick(history.messages);
            site.log("deletes the messages up to entry " + last.index());
            history.trimIndex = Math.max(history.trimIndex, last.index());
            var start = new DeleteBefore.StartOffset(topicId(), 0, last.offset() + 1);
            propose(new DeleteBefore(site.medianClockMillis(), List.of(start), DeleteBefore.Cause.TRUNCATION));
        }
    }

    void setOffloading(boolean enabled) {
        awaitCommand(
                enabled ? "OFFLOAD_ON" : "OFFLOAD_OFF",
                archiver.control()
                        .changeOffloading(
                                new Offloading(enabled, 0, 0), false, archiver.storeProbe()::probeAsFollower));
    }

    Optional<UUID> timeline() {
        return state.backup().current().timeline().map(BackupTimeline::id);
    }

    void changeUsers() {
        site.log("changes its users");
        var version = new SettingsVersion(new UUID(1, 1), 1, Simulation.GROUP, simulation.nextUniqueNumber());
        propose(new ReplaceClusterSettings(
                site.medianClockMillis(), ReplaceClusterSettings.NO_BASE_VERSION, version, ByteBuffer.allocate(0)));
    }

    /** Runs an operator's command while sends are in flight, and returns whether it has succeeded. */
    boolean runBackupCommand(Action action) {
        return runBackupCommand(action, Duration.ZERO);
    }

    boolean runBackupCommand(Action action, Duration restoreWindow) {
        if (simulation.oneIn(2)) {
            delayCommits();
            schedule(simulation.random.nextInt(10), this::send);
        }
        var response = archiver.control()
                .applyChangeRequest(
                        new BackupControl.Request(
                                action, restoreWindow, simulation.bug == PlantedBug.FENCE_LIFTS_WITHOUT_A_WRITE),
                        archiver.storeProbe()::probeAsFollower);
        return awaitCommand(action.name(), response);
    }

    private boolean awaitCommand(String action, CompletableFuture<CommandProposer.Outcome<Optional<String>>> response) {
        Rule.CORRECT_PROCEDURE_SUCCEEDS.require(
                simulation.await(Duration.ofMinutes(1), response::isDone), () -> action + " gets no response");
        Optional<String> error = ((CommandProposer.Outcome.Done<Optional<String>>) response.join()).result();
        site.log("runs " + action
                + error.map(reason -> ", which is rejected: " + reason).orElse(""));
        return error.isEmpty();
    }

    Optional<IssuedHandOverMark> handOverMark() {
        return Optional.of(backupStatus().getHandOverMark())
                .filter(text -> !text.isEmpty())
                .map(text -> new IssuedHandOverMark(text, history, store));
    }

    BackupInfo backupStatus() {
        return archiver.status();
    }

    boolean hasBackupState(BackupInfo.State wanted) {
        return backupStatus().getState() == wanted;
    }

    boolean isFenced() {
        return state.backup().current().mode().isFenced();
    }

    void deleteCheckpointFiles() {
        Archiver.deleteStaleSnapshots(environment);
    }

    @Override
    public void execute(Runnable task) {
        schedule(0, task);
    }

    /** Timers fire late, because idle ticks of the archiver would take most of a seed's time. */
    @Override
    public Runnable scheduleAfter(long millis, Runnable task) {
        return schedule(Math.max(millis, TIMER_MILLIS_MIN), task);
    }

    private Runnable schedule(long millis, Runnable task) {
        AtomicBoolean cancelled = new AtomicBoolean();
        simulation.schedule(millis, () -> {
            if (!stopped && !cancelled.get()) {
                task.run();
            }
        });
        return () -> cancelled.set(true);
    }

    @Override
    public void close() {
        stopped = true;
    }
}
