package io.argosy.broker.simulation.leading;

import static io.argosy.broker.BrokerFixtures.ALLOW_ALL;

import io.argosy.broker.leader.LeaderExecutors;
import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.publish.TopicAutoCreateGuard;
import io.argosy.broker.leader.retention.LogCapacity;
import io.argosy.broker.leader.retention.RetentionConfig;
import io.argosy.broker.leader.session.TransactionCheckSource;
import io.argosy.broker.leader.timer.ScheduledTaskThread;
import io.argosy.broker.leader.upgrade.FeatureLevelHold;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.protocol.rocketmq.LeaderMethodTable;
import io.argosy.broker.protocol.rocketmq.LeaderOnlyRpcMethod;
import io.argosy.broker.protocol.rocketmq.LeaderRpcHandler;
import io.argosy.broker.protocol.rocketmq.ProducerRpcMethods;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicCatalog.AutoCreate;
import io.argosy.broker.state.topic.TopicDefaults;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.ClientReport;
import io.argosy.proto.v1.ProducerQuestion;
import io.argosy.raft.MajorityWallClock;
import io.argosy.raft.ReplicaId;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.process.ComponentLifecycle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * The process of one broker from its start to its death: production's state machine and leading floor, on virtual time.
 */
final class Life implements LeaderExecutors, MonotonicScheduler {

    private static final long REACTION_NANOS = 100_000;
    private static final long HOUSE_NANOS = 500 * VirtualTime.MILLI;
    private static final long REPORT_NANOS = VirtualTime.SECOND;
    private static final int SEGMENT_BYTES = 4 << 10;
    /** The size of a {@link ReplicaLog}'s file that holds messages of a {@link Flood}. */
    private static final int FLOOD_SEGMENT_BYTES = 17 << 10;

    private final World world;
    private final Machine machine;
    private final SplittableRandom random;
    private final ReplicaLog log;
    private final ReplicatedState state;
    private final ComponentLifecycle lifecycle = new ComponentLifecycle();
    private final LeaderWiring leading;
    private final Map<String, LeaderOnlyRpcMethod> calls;
    private final MajorityWallClock clock;
    private final long nanoOffset;
    private final Deque<Runnable> held = new ArrayDeque<>();
    private boolean alive = true;
    private TransactionCheckSource questions = (report, answer) -> answer.accept(List.of());
    /** Questions that producers got here since the last report. */
    private List<Long> asked = List.of();

    private LeadershipView.View reportedTo = LeadershipView.View.NONE;

    Life(World world, Machine machine, InMemoryStateStore store, long firstIndex, SplittableRandom random) {
        this.world = world;
        this.machine = machine;
        this.random = random;
        this.nanoOffset = random.nextLong(1L << 40);
        this.log = new ReplicaLog(world.group(), this, random.split());
        this.state = ReplicatedState.of(store);
        this.clock = new MajorityWallClock(machine, this::nanoTime);
        clock.remember(state.machine().entryTimeMillis());
        this.leading = new LeaderWiring(
                new LeaderWiring.Dependencies(
                        "g1",
                        machine.id(),
                        log,
                        new MessageLog(log::log),
                        state,
                        ALLOW_ALL,
                        new TopicDefaults(
                                new AutoCreate(world.plan().topicsAppear(), 2),
                                world.plan().retention()),
                        Duration.ofDays(7),
                        RetentionConfig.of(
                                LogCapacity.fixed(world.plan().logBytesMax()),
                                world.plan().hasFlood() ? FLOOD_SEGMENT_BYTES : SEGMENT_BYTES),
                        this,
                        this,
                        new ByteBudget(64 << 20, Integer.MAX_VALUE),
                        new LeaderMemoryBudget(64 << 20),
                        TopicAutoCreateGuard.NONE,
                        everything(),
                        world.backup().environmentOf(this),
                        clock,
                        clock::isCompared,
                        this::nanoTime),
                lifecycle);
        this.calls = LeaderMethodTable.of(leading.api(), "g1", clock);
        log.begin(state.machine(), firstIndex);
    }

    private static FeatureLevelHold everything() {
        try {
            return FeatureLevelHold.open(Path.of("/no/such/folder"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void begin() {
        state.queues().onAdvance((topicId, queueId, end) -> world.places().advanced(this, topicId, queueId, end));
        leading.begin(source -> questions = source, ProducerRpcMethods::statusCheck, lifecycle);
        leading.leadership().onChange(() -> run(0, () -> world.doors().leadershipChanged(this)));
        if (world.plan().hasFlood()) {
            // As in production, growth triggers a check. A flood could otherwise fill the log between two checks.
            state.machine().onApplied(entries -> {
                if (leading.retention().isCheckDueAfter(entries)) {
                    run(random.nextLong(REACTION_NANOS), this::checkRetention);
                }
            });
        }
        run(random.nextLong(HOUSE_NANOS), this::keepHouse);
        run(random.nextLong(REPORT_NANOS), this::report);
        run(random.nextLong(REPORT_NANOS), this::askProducers);
        run(0, this::compareClocks);
    }

    /** As replicas ask each other for their time. */
    private void compareClocks() {
        clock.compare();
        for (Machine other : world.group().machines()) {
            if (other != machine && world.reach(machine, other.id()).isPresent() && !other.isPaused()) {
                clock.recordSample(other.id(), other.millis(), nanoTime(), nanoTime());
            }
        }
        run(world.rest(VirtualTime.SECOND), this::compareClocks);
    }

    void end() {
        alive = false;
        world.doors().died(this);
    }

    long logBytesMax() {
        return world.plan().logBytesMax();
    }

    boolean isAlive() {
        return alive;
    }

    World world() {
        return world;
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

    LeaderWiring leading() {
        return leading;
    }

    LeadershipView.View view() {
        return leading.leadership().view();
    }

    LeaderRpcHandler call(String method) {
        if (method.equals(InManyBatches.METHOD)) {
            return InManyBatches.at(leading);
        }
        if (method.equals(InBatch.METHOD)) {
            return InBatch.at(leading);
        }
        return Optional.ofNullable(calls.get(method))
                .orElseThrow(() -> new IllegalArgumentException(method))
                .handler();
    }

    private void keepHouse() {
        if (random.nextInt(8) == 0) {
            state.machine().flush();
        }
        if (random.nextInt(6) == 0 || leading.retention().isShortOfSpace()) {
            checkRetention();
        }
        leading.runChecks(peer -> CompletableFuture.completedFuture(world.levelKnownTo(peer)));
        run(world.rest(HOUSE_NANOS), this::keepHouse);
    }

    private void checkRetention() {
        world.backup().retentionSees(log.share());
        leading.retention().check();
    }

    /** As replicas tell the leader of their clients. */
    private void report() {
        leading.clients().expire();
        LeadershipView.View view = view();
        Optional<ReplicaId> leader = view.leader().filter(id -> !view.self());
        if (leader.isPresent()) {
            boolean everything = !view.equals(reportedTo);
            var report = leading.clients().report(everything);
            Optional<Life> to = world.reach(machine, leader.get());
            reportedTo = to.isPresent() ? view : LeadershipView.View.NONE;
            to.ifPresent(life ->
                    life.run(world.group().delay(), () -> life.leading.clients().merge(report)));
        }
        run(world.rest(REPORT_NANOS), this::report);
    }

    /** Gets questions for the producers that are connected here, as production does. */
    private void askProducers() {
        run(world.rest(REPORT_NANOS), this::askProducers);
        LeadershipView.View view = view();
        Optional<Life> leader = view.self() ? Optional.of(this) : view.leader().flatMap(id -> world.reach(machine, id));
        List<Producer> producers = world.producersAt(this);
        if (leader.isEmpty() || producers.isEmpty()) {
            return;
        }
        ClientReport report = ClientReport.newBuilder()
                .setTellsAsked(true)
                .addAllProducerTopics(
                        state.topics().all().stream().map(TopicView::name).toList())
                .addAllAsked(asked)
                .build();
        asked = List.of();
        leader.get()
                .run(
                        world.group().delay(),
                        () -> leader.get()
                                .questions
                                .next(
                                        report,
                                        due -> run(world.group().delay(), () -> {
                                            asked = due.stream()
                                                    .map(ProducerQuestion::getNumber)
                                                    .toList();
                                            due.forEach(question -> world.ask(
                                                    producers.get(random.nextInt(producers.size())), question));
                                        })));
    }

    // ---- time

    /** Runs the action as this process would: later if it is stopped, never if it has died by then. */
    void run(long delayNanos, Runnable action) {
        world.time().after(delayNanos, () -> deliver(action));
    }

    private void deliver(Runnable action) {
        if (!alive) {
            return;
        }
        if (held.isEmpty() && !machine.isPaused()) {
            action.run();
            return;
        }
        held.add(action);
        if (held.size() == 1) {
            world.time().after(machine.pausedUntilNanos() - world.time().nanos(), this::release);
        }
    }

    private void release() {
        if (machine.isPaused()) {
            world.time().after(machine.pausedUntilNanos() - world.time().nanos(), this::release);
            return;
        }
        while (alive && !held.isEmpty()) {
            held.removeFirst().run();
        }
    }

    @Override
    public long nanoTime() {
        return world.time().nanos() + nanoOffset;
    }

    @Override
    public Handle schedule(long delayNanos, Runnable action) {
        boolean[] cancelled = {false};
        run(delayNanos, () -> {
            if (!cancelled[0]) {
                action.run();
            }
        });
        return () -> cancelled[0] = true;
    }

    @Override
    public EventLoop loop(String name) {
        return new VirtualLoop();
    }

    @Override
    public ScheduledTaskThread timer(String name) {
        return new ScheduledTaskThread() {
            @Override
            public void execute(Runnable task) {
                after(0, task);
            }

            @Override
            public Runnable after(long millis, Runnable task) {
                return schedule(millis * VirtualTime.MILLI + random.nextLong(REACTION_NANOS), task)::cancel;
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public Executor workers() {
        return task -> run(random.nextLong(5 * REACTION_NANOS), task);
    }

    /** As the thread of production: tasks, then alarms, then the end of the turn. */
    private final class VirtualLoop implements EventLoop {

        private record Alarm(long nanoTime, long number, Runnable task) {}

        private final Deque<Runnable> tasks = new ArrayDeque<>();
        private final TreeSet<Alarm> alarms =
                new TreeSet<>(Comparator.comparingLong(Alarm::nanoTime).thenComparingLong(Alarm::number));
        private Runnable turnEnd = () -> {};
        private long numbers;
        private boolean started;
        private long nextTurnNanos = Long.MAX_VALUE;

        @Override
        public void start() {
            started = true;
            turnBy(nanoTime());
        }

        @Override
        public void close() {}

        @Override
        public long nanoTime() {
            return Life.this.nanoTime();
        }

        @Override
        public void onTurnEnd(Runnable action) {
            turnEnd = action;
        }

        @Override
        public void execute(Runnable task) {
            tasks.addLast(task);
            turnBy(nanoTime() + random.nextLong(REACTION_NANOS));
        }

        @Override
        public EventLoop.Timer at(long atNanos, Runnable task) {
            Alarm alarm = new Alarm(atNanos, numbers++, task);
            alarms.add(alarm);
            turnBy(atNanos);
            return () -> alarms.remove(alarm);
        }

        private void turnBy(long atNanos) {
            if (started && atNanos < nextTurnNanos) {
                nextTurnNanos = atNanos;
                run(atNanos - nanoTime(), () -> {
                    if (nextTurnNanos == atNanos) {
                        nextTurnNanos = Long.MAX_VALUE;
                        turn();
                    }
                });
            }
        }

        private void turn() {
            while (!tasks.isEmpty()) {
                tasks.removeFirst().run();
            }
            while (!alarms.isEmpty() && alarms.first().nanoTime <= nanoTime()) {
                alarms.pollFirst().task.run();
            }
            turnEnd.run();
            if (!tasks.isEmpty()) {
                turnBy(nanoTime());
            } else if (!alarms.isEmpty()) {
                turnBy(alarms.first().nanoTime);
            }
        }
    }
}
