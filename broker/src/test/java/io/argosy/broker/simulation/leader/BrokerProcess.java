package io.argosy.broker.simulation.leader;

import static io.argosy.broker.BrokerFixtures.ALLOW_ALL;

import io.argosy.broker.leader.LeaderExecutors;
import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.core.CommitLatencyMeter;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.retention.LogCapacity;
import io.argosy.broker.leader.retention.RetentionConfig;
import io.argosy.broker.leader.session.TransactionCheckSource;
import io.argosy.broker.leader.timer.ScheduledTaskThread;
import io.argosy.broker.leader.upgrade.FeatureLevelHold;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.protocol.kafka.EmbeddedKafkaPort;
import io.argosy.broker.protocol.rocketmq.LeaderMethodTable;
import io.argosy.broker.protocol.rocketmq.LeaderOnlyRpcMethod;
import io.argosy.broker.protocol.rocketmq.LeaderRpcHandler;
import io.argosy.broker.protocol.rocketmq.ProducerRpcMethods;
import io.argosy.broker.simulation.checker.CapacityModel;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicCatalog.AutoCreate;
import io.argosy.broker.state.topic.TopicDefaults;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.topic.TraceSettings;
import io.argosy.proto.v1.ClientReport;
import io.argosy.proto.v1.ProducerQuestion;
import io.argosy.raft.LogEntry;
import io.argosy.raft.MajorityWallClock;
import io.argosy.raft.ProposeResult;
import io.argosy.raft.ReplicaId;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.process.ComponentLifecycle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One broker process until it exits: the production state and leader layers, in virtual time. */
final class BrokerProcess implements LeaderExecutors, MonotonicScheduler {

    private static final long SCHEDULING_JITTER_NANOS = 100_000;
    private static final long HOUSEKEEPING_INTERVAL_NANOS = 500 * VirtualTime.MILLI;
    private static final long CLIENT_REPORT_INTERVAL_NANOS = VirtualTime.SECOND;
    private static final long RETENTION_RECHECK_NANOS = 20 * VirtualTime.MILLI;

    private final BrokerSimulation simulation;
    private final Machine machine;
    private final SplittableRandom random;
    private final ReplicaLog log;
    private final ReplicatedState state;
    private final ComponentLifecycle lifecycle = new ComponentLifecycle();
    private final LeaderWiring leader;
    private final Map<String, LeaderOnlyRpcMethod> rpcMethods;
    private final MajorityWallClock clock;
    private final ClockEvidence clockEvidence = new ClockEvidence();
    private final long nanoTimeOffset;
    private final Deque<Runnable> deferredTasks = new ArrayDeque<>();
    private final List<Consumer<ProposeResult>> waitingOperators = new ArrayList<>();
    private boolean alive = true;
    private boolean retentionCheckRequested;
    private String lastScrubbedFile = "";
    private @Nullable EmbeddedKafkaPort kafkaPort;
    private TransactionCheckSource checkSource = (report, callback) -> callback.accept(List.of());
    /** The transaction checks that this replica has delivered since its last report. */
    private List<Long> checkedTransactionTickets = List.of();

    private LeadershipView.View leadershipAtLastReport = LeadershipView.View.NONE;

    BrokerProcess(
            BrokerSimulation simulation,
            Machine machine,
            InMemoryStateStore store,
            long firstIndex,
            SplittableRandom random) {
        this.simulation = simulation;
        this.machine = machine;
        this.random = random;
        this.nanoTimeOffset = random.nextLong(1L << 40);
        this.log = new ReplicaLog(simulation.group(), this, random.split());
        this.state = ReplicatedState.of(store, machine.openHistoryDirectory());
        this.clock = new MajorityWallClock(machine, this::nanoTime);
        state.machine().reportEntryTimeTo(clock::recordLastKnownTime);
        this.leader = new LeaderWiring(
                new LeaderWiring.Dependencies(
                        "g1",
                        machine.id(),
                        log,
                        new CommitLatencyMeter(),
                        new MessageLog(log::log),
                        state,
                        ALLOW_ALL,
                        topicDefaults(simulation.script()),
                        simulation.script().groupExpiry(),
                        retentionConfig(machine.capacity()),
                        this,
                        this,
                        new ByteBudget(64 << 20, Integer.MAX_VALUE),
                        new LeaderMemoryBudget(64 << 20),
                        unpinnedFeatureLevel(),
                        simulation.backup().environmentOf(this),
                        clock,
                        this::nanoTime,
                        random::nextLong),
                lifecycle);
        this.rpcMethods = LeaderMethodTable.of(leader.api(), "g1", clock);
        log.start(state.machine(), firstIndex);
    }

    private static TopicDefaults topicDefaults(Script script) {
        return new TopicDefaults(
                new AutoCreate(script.autoCreatesTopics(), 2),
                script.retention(),
                FullLogPolicy.DELETE_OLDEST,
                script.hasSpaceWorkload() ? TopicDefaults.Toggle.TRUE : TopicDefaults.Toggle.AUTO,
                TopicDefaults.Toggle.AUTO,
                TraceSettings.DEFAULT);
    }

    private static RetentionConfig retentionConfig(LogCapacity capacity) {
        return new RetentionConfig(
                capacity, RetentionConfig.of(capacity).ageCheckInterval(), CapacityModel.GRACE_PERIOD);
    }

    private static FeatureLevelHold unpinnedFeatureLevel() {
        try {
            return FeatureLevelHold.open(Path.of("/no/such/folder"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void start() {
        if (simulation.script().hasSpaceWorkload()) {
            state.machine().onApplied(entries -> simulation.spaceObserver().onApplied(this, entries));
        } else {
            state.queues()
                    .addAppendListener((topicId, queueId, end) ->
                            simulation.offsetObserver().onEndOffsetAdvanced(this, topicId, queueId, end));
        }
        leader.startSchedulers(source -> checkSource = source, ProducerRpcMethods::encodeTransactionCheck, lifecycle);
        leader.leadership()
                .onChange(() -> runAfter(0, () -> simulation.connections().onLeadershipChanged(this)));
        leader.startHistoryFetcher(lifecycle);
        leader.retention().setCheckRequester(this::requestRetentionCheck);
        if (simulation.script().fillsStorage()) {
            // As in production, growth triggers a check. A flood could otherwise fill the log between two checks.
            state.machine().onApplied(entries -> {
                if (leader.retention().isCheckDueAfterApplying(entries)) {
                    requestRetentionCheck();
                }
            });
        }
        runAfter(random.nextLong(HOUSEKEEPING_INTERVAL_NANOS), this::runHousekeeping);
        runAfter(random.nextLong(CLIENT_REPORT_INTERVAL_NANOS), this::reportClientsToLeader);
        runAfter(random.nextLong(CLIENT_REPORT_INTERVAL_NANOS), this::sendTransactionChecks);
        runAfter(0, this::compareClockWithPeers);
        reportPermittedClockLag();
        state.machine().onApplied(entries -> reportPermittedClockLag());
    }

    MajorityWallClock clock() {
        return clock;
    }

    private void compareClockWithPeers() {
        clock.compareWithPeers();
        List<Machine> reachable = simulation.group().machines().stream()
                .filter(this::canReadClockOf)
                .toList();
        reachable.stream()
                .filter(other -> other != machine)
                .forEach(other -> clock.recordSample(other.id(), other.millis(), nanoTime(), nanoTime()));
        clockEvidence.onClocksRead(
                reachable.stream().mapToLong(other -> simulation.timeOfDayMillis() - other.millis()));
        reportPermittedClockLag();
        runAfter(simulation.periodicTaskIntervalNanos(VirtualTime.SECOND), this::compareClockWithPeers);
    }

    private boolean canReadClockOf(Machine other) {
        return other == machine
                || (simulation.reachableProcess(machine, other.id()).isPresent() && !other.isPaused());
    }

    private void reportPermittedClockLag() {
        clockEvidence.onEntryTimeRead(
                simulation.timeOfDayMillis() - state.machine().entryTimeMillis());
        long lagMillis = alive && leadershipView().isLeader() ? clockEvidence.permittedLagMillis() : 0;
        simulation.checker().expiry().permitClockLag(machine.id().value(), lagMillis);
    }

    void terminate() {
        alive = false;
        reportPermittedClockLag();
        simulation.connections().onBrokerDied(this);
        waitingOperators.forEach(listener -> listener.accept(new ProposeResult.Indeterminate(log.term())));
    }

    /** Proposes an operator's command. If this process dies first, the operator learns that the outcome is unknown. */
    void proposeAsOperator(ByteBuffer payload, Consumer<ProposeResult> listener) {
        waitingOperators.add(listener);
        log.propose(payload, LogEntry.crcOf(payload), result -> {
            waitingOperators.remove(listener);
            listener.accept(result);
        });
    }

    long logBytesMax() {
        return simulation.script().logBytesMax();
    }

    boolean isAlive() {
        return alive;
    }

    BrokerSimulation simulation() {
        return simulation;
    }

    Machine machine() {
        return machine;
    }

    ReplicaLog log() {
        return log;
    }

    ReplicatedState state() {
        return state;
    }

    LeaderWiring leader() {
        return leader;
    }

    LeadershipView.View leadershipView() {
        return leader.leadership().view();
    }

    EmbeddedKafkaPort kafkaPort() {
        if (kafkaPort == null) {
            kafkaPort = new EmbeddedKafkaPort(leader, workers(), this);
        }
        return kafkaPort;
    }

    LeaderRpcHandler handlerFor(String method) {
        if (method.equals(MultiQueueSend.METHOD)) {
            return MultiQueueSend.rpcHandlerOf(leader);
        }
        if (method.equals(PendingBatchSend.METHOD)) {
            return PendingBatchSend.rpcHandlerOf(leader);
        }
        return Optional.ofNullable(rpcMethods.get(method))
                .orElseThrow(() -> new IllegalArgumentException(method))
                .handler();
    }

    private void runHousekeeping() {
        if (random.nextInt(8) == 0) {
            state.machine().flush();
        }
        if (random.nextInt(6) == 0
                || simulation.script().hasSpaceWorkload()
                || simulation.script().offloads()
                || leader.retention().isShortOfSpace()) {
            checkRetention();
        }
        scrubNextFile();
        if (leadershipView().isLeader()
                && (log.isBackfilling() || log.hasLongBeenFull())
                && simulation.group().hasTransferTarget()) {
            simulation.transferLeadership();
        }
        leader.runPeriodicTasks(peer -> CompletableFuture.completedFuture(simulation.featureLevelSupportedBy(peer)));
        runAfter(simulation.periodicTaskIntervalNanos(HOUSEKEEPING_INTERVAL_NANOS), this::runHousekeeping);
    }

    /** The scrubber is slow, so that readers usually find a damaged file first. */
    private void scrubNextFile() {
        if (state.localHistory().sizeBytes() > 0 && random.nextInt(4) == 0) {
            lastScrubbedFile = state.localHistory()
                    .verifyNextFile(lastScrubbedFile)
                    .map(file -> file.name())
                    .orElse("");
        }
    }

    private void requestRetentionCheck() {
        if (!retentionCheckRequested) {
            retentionCheckRequested = true;
            runAfter(random.nextLong(SCHEDULING_JITTER_NANOS), () -> {
                retentionCheckRequested = false;
                checkRetention();
            });
        }
    }

    private void checkRetention() {
        simulation.backup().onRetentionCheck(log.usedFraction());
        leader.retention().check();
        if (leader.retention().isDeletingSegments()) {
            runAfter(RETENTION_RECHECK_NANOS, this::checkRetention);
        }
    }

    /** As replicas tell the leader of their clients. */
    private void reportClientsToLeader() {
        leader.clients().expire();
        LeadershipView.View view = leadershipView();
        Optional<ReplicaId> leader = view.leader().filter(id -> !view.isLeader());
        if (leader.isPresent()) {
            boolean everything = !view.equals(leadershipAtLastReport);
            var report = this.leader.clients().buildReport(everything);
            Optional<BrokerProcess> to = simulation.reachableProcess(machine, leader.get());
            leadershipAtLastReport = to.isPresent() ? view : LeadershipView.View.NONE;
            to.ifPresent(process -> process.runAfter(
                    simulation.group().networkDelayNanos(),
                    () -> process.leader.clients().mergeReplicaReport(report)));
        }
        runAfter(simulation.periodicTaskIntervalNanos(CLIENT_REPORT_INTERVAL_NANOS), this::reportClientsToLeader);
    }

    /** Fetches the transaction checks for the producers that are connected here, as production does. */
    private void sendTransactionChecks() {
        runAfter(simulation.periodicTaskIntervalNanos(CLIENT_REPORT_INTERVAL_NANOS), this::sendTransactionChecks);
        LeadershipView.View view = leadershipView();
        Optional<BrokerProcess> leader = view.isLeader()
                ? Optional.of(this)
                : view.leader().flatMap(id -> simulation.reachableProcess(machine, id));
        List<Producer> producers = simulation.producersConnectedTo(this);
        if (leader.isEmpty() || producers.isEmpty()) {
            return;
        }
        ClientReport report = ClientReport.newBuilder()
                .setTellsAsked(true)
                .addAllProducerTopics(
                        state.topics().all().stream().map(TopicView::name).toList())
                .addAllAsked(checkedTransactionTickets)
                .build();
        checkedTransactionTickets = List.of();
        leader.get()
                .runAfter(
                        simulation.group().networkDelayNanos(),
                        () -> leader.get()
                                .checkSource
                                .nextChecks(
                                        report,
                                        due -> runAfter(simulation.group().networkDelayNanos(), () -> {
                                            checkedTransactionTickets = due.stream()
                                                    .map(ProducerQuestion::getNumber)
                                                    .toList();
                                            due.forEach(question -> simulation.checkTransaction(
                                                    producers.get(random.nextInt(producers.size())), question));
                                        })));
    }

    // ---- time

    /** Runs the action as this process would: later if it is stopped, never if it has died by then. */
    void runAfter(long delayNanos, Runnable action) {
        simulation.time().schedule(delayNanos, () -> runOrDefer(action));
    }

    private void runOrDefer(Runnable action) {
        if (!alive) {
            return;
        }
        if (deferredTasks.isEmpty() && !machine.isPaused()) {
            action.run();
            machine.onTaskEnded();
            return;
        }
        deferredTasks.add(action);
        if (deferredTasks.size() == 1) {
            simulation
                    .time()
                    .schedule(machine.pausedUntilNanos() - simulation.time().nanos(), this::runDeferredTasks);
        }
    }

    private void runDeferredTasks() {
        if (machine.isPaused()) {
            simulation
                    .time()
                    .schedule(machine.pausedUntilNanos() - simulation.time().nanos(), this::runDeferredTasks);
            return;
        }
        while (alive && !deferredTasks.isEmpty()) {
            deferredTasks.removeFirst().run();
            machine.onTaskEnded();
        }
    }

    @Override
    public long nanoTime() {
        return simulation.time().nanos() + nanoTimeOffset;
    }

    @Override
    public Handle schedule(long delayNanos, Runnable action) {
        boolean[] cancelled = {false};
        runAfter(delayNanos, () -> {
            if (!cancelled[0]) {
                action.run();
            }
        });
        return () -> cancelled[0] = true;
    }

    @Override
    public EventLoop newEventLoop(String name) {
        return new VirtualLoop();
    }

    @Override
    public ScheduledTaskThread newTimer(String name) {
        return new ScheduledTaskThread() {
            @Override
            public void execute(Runnable task) {
                scheduleAfter(0, task);
            }

            @Override
            public Runnable scheduleAfter(long millis, Runnable task) {
                return schedule(millis * VirtualTime.MILLI + random.nextLong(SCHEDULING_JITTER_NANOS), task)::cancel;
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public Executor workers() {
        return task -> runAfter(random.nextLong(5 * SCHEDULING_JITTER_NANOS), task);
    }

    /** As the thread of production: tasks, then alarms, then the end of the turn. */
    private final class VirtualLoop implements EventLoop {

        private record ScheduledTask(long dueNanos, long sequence, Runnable task) {}

        private final Deque<Runnable> tasks = new ArrayDeque<>();
        private final TreeSet<ScheduledTask> scheduledTasks = new TreeSet<>(
                Comparator.comparingLong(ScheduledTask::dueNanos).thenComparingLong(ScheduledTask::sequence));
        private Runnable onIterationEnd = () -> {};
        private long nextSequence;
        private boolean started;
        private long nextIterationNanos = Long.MAX_VALUE;

        @Override
        public void start() {
            started = true;
            scheduleIteration(nanoTime());
        }

        @Override
        public void close() {}

        @Override
        public long nanoTime() {
            return BrokerProcess.this.nanoTime();
        }

        @Override
        public void onIterationEnd(Runnable action) {
            onIterationEnd = action;
        }

        @Override
        public void execute(Runnable task) {
            tasks.addLast(task);
            scheduleIteration(nanoTime() + random.nextLong(SCHEDULING_JITTER_NANOS));
        }

        @Override
        public EventLoop.Timer scheduleAt(long atNanos, Runnable task) {
            ScheduledTask alarm = new ScheduledTask(atNanos, nextSequence++, task);
            scheduledTasks.add(alarm);
            scheduleIteration(atNanos);
            return () -> scheduledTasks.remove(alarm);
        }

        private void scheduleIteration(long atNanos) {
            if (started && atNanos < nextIterationNanos) {
                nextIterationNanos = atNanos;
                runAfter(atNanos - nanoTime(), () -> {
                    if (nextIterationNanos == atNanos) {
                        nextIterationNanos = Long.MAX_VALUE;
                        runTasks();
                    }
                });
            }
        }

        private void runTasks() {
            while (!tasks.isEmpty()) {
                tasks.removeFirst().run();
            }
            while (!scheduledTasks.isEmpty() && scheduledTasks.first().dueNanos <= nanoTime()) {
                scheduledTasks.pollFirst().task.run();
            }
            onIterationEnd.run();
            if (!tasks.isEmpty()) {
                scheduleIteration(nanoTime());
            } else if (!scheduledTasks.isEmpty()) {
                scheduleIteration(scheduledTasks.first().dueNanos);
            }
        }
    }
}
