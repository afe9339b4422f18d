package io.argosy.broker.simulation.leader;

import static io.argosy.broker.BrokerFixtures.retentionSettings;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.TestSettings;
import io.argosy.broker.leader.consume.ConsumerGroupAdmin.ResetMode;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveGuard;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveOptions;
import io.argosy.broker.simulation.checker.HistoryChecker;
import io.argosy.broker.simulation.checker.RuleViolation;
import io.argosy.broker.simulation.checker.SentMessage;
import io.argosy.broker.simulation.leader.Script.GroupPlan;
import io.argosy.broker.simulation.leader.Script.RetentionPlan;
import io.argosy.broker.simulation.leader.Script.TopicPlan;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.RestoreOrPurgeDeleted;
import io.argosy.broker.state.command.RetentionGracePeriod;
import io.argosy.broker.state.command.RetentionSizeLimit;
import io.argosy.broker.state.command.TopicReserve;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.history.CommitHistoryFiles;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.proto.v1.ProducerQuestion;
import io.argosy.proto.v2.RecoverOrphanedTransactionCommand;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FaultyDisk;
import io.argosy.wire.topic.TopicSetting;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/** One run of a script: three replicas, their clients and operators, and the history checker. */
final class BrokerSimulation {

    /** At the end of a message's id: each consumer fails with it, or dies of it. */
    static final String FAILING_MESSAGE_ID_SUFFIX = "-fails";

    static final String CRASHING_MESSAGE_ID_SUFFIX = "-kills";

    /** The suffix of the id of a message that takes a push consumer long to process. */
    static final String SLOW_MESSAGE_ID_SUFFIX = "-slow";

    static final int REPLICAS = 3;

    private static final long RETRY_NANOS = 200 * VirtualTime.MILLI;
    /** The time after the last step by which every pause has ended, and every scheduled fault has occurred. */
    private static final long FAULT_NANOS_MAX = 15 * VirtualTime.SECOND;

    /** Periodic tasks run less often in a longer gap between steps, so that histories can span days. */
    private static final long IDLE_THRESHOLD_NANOS = 1_000 * VirtualTime.SECOND;

    private static final long IDLE_TASK_INTERVAL_NANOS = 30 * VirtualTime.SECOND;

    /** For everything that must happen in the end: clients that are found to be gone take longest. */
    private static final long TIMEOUT_MILLIS = 900_000;

    private final Script script;
    private final VirtualTime time = new VirtualTime();
    private final HistoryChecker checker = new HistoryChecker();
    private final GroupLog group;
    private final ClientConnections connections = new ClientConnections();
    private final OffsetObserver offsetObserver = new OffsetObserver(this);
    private final HistoryFileObserver fileObserver = new HistoryFileObserver(this);
    private final SpaceObserver spaceObserver = new SpaceObserver(this);
    private final StorageFaults storageFaults = new StorageFaults(this);
    private final SimulatedBackup backup;
    private final SimulatedOffloading offloading;
    private final SplittableRandom random;
    private final Map<String, ConsumerSlot> clients = new TreeMap<>();
    private final Map<String, Producer> producers = new TreeMap<>();
    private final NavigableSet<Long> scriptStepTimesNanos = new TreeSet<>();
    /** The disk on which replicas exchange snapshots. It is never made to fail. */
    private final Disk snapshotDisk = new FaultyDisk(new SplittableRandom(0));

    private boolean allConsumersFail;

    /** A topic is deleted, and will come back. */
    private boolean hasSoftDeletedTopic;

    /** A consumer as its users know it: a program that is started again and again. */
    private static final class ConsumerSlot {
        final String name;
        final BiFunction<String, SplittableRandom, ReadingClient> clientFactory;
        final SplittableRandom random;
        Optional<ReadingClient> runningClient = Optional.empty();
        int startCount;

        ConsumerSlot(
                String name,
                BiFunction<String, SplittableRandom, ReadingClient> clientFactory,
                SplittableRandom random) {
            this.name = name;
            this.clientFactory = clientFactory;
            this.random = random;
        }

        void start() {
            if (runningClient.filter(ClientProcess::isAlive).isEmpty()) {
                ReadingClient begun = clientFactory.apply(name + "." + ++startCount, random.split());
                runningClient = Optional.of(begun);
                begun.start();
            }
        }
    }

    BrokerSimulation(Script script) {
        this.script = script;
        this.backup = new SimulatedBackup(this, script.seed());
        this.offloading = new SimulatedOffloading(this, script.seed());
        this.random = new SplittableRandom(script.seed() * 0x9E3779B97F4A7C15L);
        this.group = new GroupLog(time, this::periodicTaskIntervalNanos, this::onCommitted, random.split());
        for (int i = 1; i <= REPLICAS; i++) {
            group.addMachine(new Machine(this, i, random.split()));
        }
        for (String name : List.of("P1", "P2")) {
            producers.put(name, new Producer(this, name, random.split()));
        }
    }

    /** @throws RuleViolation if a promise is */
    void run() {
        try (backup) {
            runScript();
            backup.checkFinalState();
            // A small log would delete records before a busy consumer reads them.
            if (script.logBytesMax() > Integer.MAX_VALUE
                    && script.topics().stream().anyMatch(topic -> topic.name().equals(KafkaClients.TOPIC))) {
                stopClients(random);
                time.runUntil(scriptStepTimesNanos.stream().reduce(time.nanos(), Math::max) + FAULT_NANOS_MAX);
                offsetObserver.stop();
                new KafkaRestore(this, random).run();
            }
        }
    }

    private void runScript() {
        group.machines().forEach(Machine::start);
        group.start();
        runUntilLeaderElected();
        setUpCluster();
        if (script.offloads()) {
            offloading.start();
        }
        if (script.hasSpaceWorkload()) {
            checker().needs().setGroupExpiry(script.groupExpiry());
            spaceObserver.checkProgress();
        } else {
            producers.values().forEach(Producer::start);
            checkOffsets();
        }
        long begin = time.nanos();
        for (Script.Step step : script.selectedSteps()) {
            scriptStepTimesNanos.add(begin + step.atMillis() * VirtualTime.MILLI);
            time.schedule(
                    step.atMillis() * VirtualTime.MILLI, () -> step.action().accept(this, script.randomForStep(step)));
        }
        time.runUntil(begin + script.durationMillis() * VirtualTime.MILLI);
        healAndConverge();
    }

    void runUntilLeaderElected() {
        while (leader().isEmpty()) {
            time.runUntil(time.nanos() + 10 * VirtualTime.MILLI);
        }
    }

    private void setUpCluster() {
        // A consumer group's default acknowledgement timeout depends on the level at its creation.
        while (leader().filter(
                        process -> process.state().features().current() == Script.initialFeatureLevel(script.seed()))
                .isEmpty()) {
            time.runUntil(time.nanos() + 10 * VirtualTime.MILLI);
        }
        int[] open = {0};
        for (GroupPlan plan : script.groups()) {
            checker().addGroup(plan.name(), plan.attemptsMax(), plan.startsAtLatest());
            if (script.discardsExpired()) {
                checker().expiry().addDiscardingGroup(plan.name());
            }
            if (plan.backsOffWhenAllDeliveriesFail()) {
                checker().enableBackoff(plan.name());
            }
            open[0]++;
            commitWithRetry(
                    now -> new ConfigureConsumerGroup(
                            now,
                            plan.name(),
                            new ConsumerGroupSettings(
                                            Optional.of(plan.attemptsMax()),
                                            Optional.of(List.of(Duration.ofSeconds(1))),
                                            Optional.of(
                                                    plan.startsAtLatest()
                                                            ? ConsumerGroupSettings.StartPosition.LATEST
                                                            : ConsumerGroupSettings.StartPosition.EARLIEST),
                                            Optional.empty())
                                    .ackTimeout(plan.ackTimeout())
                                    .withDiscardExpired(script.discardsExpired() ? Optional.of(true) : Optional.empty())
                                    .withAllFailPolicy(
                                            plan.backsOffWhenAllDeliveriesFail()
                                                    ? Optional.of(ConsumerGroupSettings.AllFailPolicy.WAIT)
                                                    : Optional.empty())),
                    index -> open[0]--);
        }
        List<TopicPlan> topics = new ArrayList<>(script.topics());
        topics.add(new TopicPlan(AtomicOutputs.TOPIC, false, 1, true));
        if (script.hasFloodProducer()) {
            Stream.of(FloodProducer.TOPIC, FloodProducer.ARCHIVE_TOPIC)
                    .filter(name -> name.equals(FloodProducer.TOPIC)
                            || script.retentionPlans().containsKey(name))
                    .forEach(name -> {
                        topics.add(new TopicPlan(name, false, 1, true));
                        checker().retention().markAsFloodTopic(name);
                    });
        }
        int level = Script.initialFeatureLevel(script.seed());
        long limitBytes = script.offloadsWithoutLimit() ? Long.MAX_VALUE / 4 : script.logBytesMax();
        checker().retention().configure(limitBytes, script.retention().toMillis(), level >= Feature.RESERVES.level());
        if (level >= Feature.HISTORY_FILES.level()) {
            checker().retention().enableHistoryRules();
        }
        if (level == Feature.LEVEL_SUPPORTED) {
            checker().retention().enableNeedRules();
        }
        for (TopicPlan plan : topics) {
            checker().addTopic(plan.name(), plan.fifo());
            plan.publishSettings()
                    .values()
                    .find(TopicSetting.TTL)
                    .ifPresent(ttl -> checker().expiry().setDefaultTtl(plan.name(), ttl));
            if (plan.type() == TopicType.PRIORITY) {
                checker().setPriorityLevels(plan.name(), plan.queueCount());
            }
            if (plan.reserveBytes() > 0) {
                checker()
                        .recordEvent(plan.name() + " has a reserve of " + plan.reserveBytes()
                                + (plan.rejectsWhenFull() ? " and refuses" : ""));
                checker().retention().setReserve(plan.name(), plan.reserveBytes(), plan.rejectsWhenFull());
            }
            if (plan.precreated()) {
                open[0]++;
                commitWithRetry(
                        now -> new CreateTopic(
                                now,
                                plan.name(),
                                plan.queueCount(),
                                script.retention(),
                                plan.rejectsWhenFull() ? FullLogPolicy.REFUSE : FullLogPolicy.DELETE_OLDEST,
                                plan.type(),
                                0,
                                Optional.of(plan.reserveBytes())
                                        .filter(bytes -> bytes > 0)
                                        .map(TopicReserve::withoutLimits),
                                plan.publishSettings(),
                                Optional.empty(),
                                CompactionPolicy.NONE),
                        index -> open[0]--);
            }
        }
        for (CompactedTopicPlan plan : script.compactedTopics()) {
            checker().recordEvent(plan.toString());
            checker()
                    .compaction()
                    .addTopic(
                            plan.name(),
                            plan.policy().minLag().toMillis(),
                            plan.policy().deleteRetention().toMillis());
            open[0]++;
            commitWithRetry(plan::createCommand, index -> open[0]--);
        }
        if (script.hasKafkaTransactions()) {
            TransactionalTopics.QUEUES.forEach(queue -> checker()
                    .transactions()
                    .addQueue(queue, queue.topic().equals(TransactionalTopics.BALANCES.name())));
            // The model of retention lacks the sizes of aborted records, so it cannot justify deletions for space.
            checker().retention().excludeTopicFromChecks(FloodProducer.TOPIC);
            open[0]++;
            commitWithRetry(TransactionalTopics.BALANCES::createCommand, index -> open[0]--);
        }
        script.retentionPlans().forEach((topic, plan) -> {
            open[0]++;
            configureRetention(topic, plan, index -> open[0]--);
        });
        while (open[0] > 0) {
            time.runUntil(time.nanos() + 10 * VirtualTime.MILLI);
        }
    }

    private void configureRetention(String topic, RetentionPlan plan, Consumer<Long> done) {
        checker().recordEvent(topic + " has " + plan);
        checker().retention().setRetention(topic, plan.period(), plan.queueBytesMax());
        TopicSettings settings = retentionSettings(Optional.empty(), Optional.of(plan.period()))
                .withSizeLimit(Optional.of(RetentionSizeLimit.of(plan.queueBytesMax())));
        commitWithRetry(now -> new ConfigureTopic(now, topic, settings), done);
    }

    private void onCommitted(LogEntry entry) {
        fileObserver.onCommitted(entry);
        if (script.hasSpaceWorkload()) {
            spaceObserver.onCommitted(entry);
        } else {
            offsetObserver.onCommitted(entry);
        }
        if (script.hasKafkaTransactions()) {
            eventOf(entry).ifPresent(checker::count);
        }
    }

    /** Names the entries that show what a history has exercised. */
    private static Optional<String> eventOf(LogEntry entry) {
        if (entry.type() != EntryType.COMMAND) {
            return Optional.of("elections");
        }
        ByteBuffer payload = entry.payload().duplicate();
        return switch (Command.kindOf(payload)) {
            case COMMIT_FILES ->
                Optional.of(
                        CommitHistoryFiles.decode(payload).compaction().isPresent()
                                ? "compaction jobs"
                                : "history jobs");
            case PRODUCER_TRANSACTION ->
                TransactionCommand.decode(payload).step() == TransactionCommand.Step.FORCE_ABORT
                        ? Optional.of("timeouts")
                        : Optional.empty();
            default -> Optional.empty();
        };
    }

    private void checkOffsets() {
        offsetObserver.checkDeletions();
        time.schedule(periodicTaskIntervalNanos(100 * VirtualTime.MILLI), this::checkOffsets);
    }

    /** Returns the current interval of a periodic task. */
    long periodicTaskIntervalNanos(long usualNanos) {
        if (script.durationMillis() * VirtualTime.MILLI < IDLE_THRESHOLD_NANOS) {
            return usualNanos;
        }
        Long before = scriptStepTimesNanos.floor(time.nanos() - IDLE_THRESHOLD_NANOS / 2);
        Long next = scriptStepTimesNanos.higher(time.nanos() - IDLE_THRESHOLD_NANOS / 2);
        boolean night = before != null && next != null && next > time.nanos() + IDLE_THRESHOLD_NANOS / 2;
        return night ? Math.max(usualNanos, IDLE_TASK_INTERVAL_NANOS) : usualNanos;
    }

    /** Faults are over and everybody is back: now all must happen that was promised. */
    private void healAndConverge() {
        checker().recordEvent("all faults are over, and all clients are there");
        allConsumersFail = false;
        storageFaults.heal();
        group.machines().forEach(machine -> {
            machine.heal();
            machine.start();
        });
        startConsumers();
        long calmMillis = time.millis();
        Optional<RuleViolation> unfinished;
        do {
            time.runUntil(time.nanos() + 2 * VirtualTime.SECOND);
            unfinished = checker()
                    .livenessViolation()
                    .or(fileObserver::findDifference)
                    .or(offloading::findUnconverted);
            // Each message that ends its consumers takes minutes to become a dead letter, and none does twice.
            calmMillis = Math.max(calmMillis, checker.lastDeadLetterOrExpiryMillis());
        } while ((unfinished.isPresent() || hasSoftDeletedTopic) && time.millis() < calmMillis + TIMEOUT_MILLIS);
        if (unfinished.isPresent()) {
            throw unfinished.get();
        }
        group.machines()
                .forEach(machine -> machine.process()
                        .ifPresent(
                                script.hasSpaceWorkload()
                                        ? spaceObserver::checkReplica
                                        : replica -> offsetObserver.readQueues(replica, /* withFloods= */ true)));
    }

    // ---- parts

    VirtualTime time() {
        return time;
    }

    HistoryChecker checker() {
        return checker.setCurrentTime(time.millis());
    }

    GroupLog group() {
        return group;
    }

    ClientConnections connections() {
        return connections;
    }

    OffsetObserver offsetObserver() {
        return offsetObserver;
    }

    SpaceObserver spaceObserver() {
        return spaceObserver;
    }

    StorageFaults storageFaults() {
        return storageFaults;
    }

    SimulatedBackup backup() {
        return backup;
    }

    SimulatedOffloading offloading() {
        return offloading;
    }

    Disk snapshotDisk() {
        return snapshotDisk;
    }

    Script script() {
        return script;
    }

    /** Returns the wall-clock time without skew. */
    long timeOfDayMillis() {
        return timeOfDayMillis(time.millis());
    }

    long timeOfDayMillis(long virtualMillis) {
        return Machine.EPOCH_MILLIS + virtualMillis;
    }

    /** The process that a replica reaches under this id. */
    Optional<BrokerProcess> reachableProcess(Machine from, ReplicaId id) {
        return group.machines().stream()
                .filter(machine -> machine.id().equals(id))
                .filter(machine -> machine == from || (!machine.isIsolated() && !from.isIsolated()))
                .findFirst()
                .flatMap(Machine::process);
    }

    int featureLevelSupportedBy(ReplicaId peer) {
        return reachableProcess(group.machines().get(0), peer).isPresent()
                ? Script.initialFeatureLevel(script.seed())
                : 0;
    }

    /** Who serves as the leader. */
    Optional<BrokerProcess> leader() {
        return group.machines().stream()
                .flatMap(machine -> machine.process().stream())
                .filter(process -> process.leadershipView().isLeader() && group.isLeader(process.log()))
                .findFirst();
    }

    // ---- clients

    void startConsumer(
            String name, BiFunction<String, SplittableRandom, ReadingClient> program, SplittableRandom random) {
        ConsumerSlot slot = new ConsumerSlot(name, program, random);
        clients.put(name, slot);
        slot.start();
    }

    void startPullConsumer(String name, String topic, SplittableRandom random) {
        checker().onPullStarted(name, topic);
        new PullConsumer(this, name, topic, random.split()).start();
    }

    Optional<ReadingClient> client(String name) {
        return Optional.ofNullable(clients.get(name))
                .flatMap(slot -> slot.runningClient.filter(ClientProcess::isAlive));
    }

    /** Stops the client, and starts it again after a delay. */
    void restartClient(String name, boolean saysGoodbye, SplittableRandom random) {
        client(name).ifPresent(client -> {
            if (saysGoodbye) {
                client.shutDown();
            } else {
                client.crash();
            }
            scheduleClientRestart(name, random.nextLong(30 * VirtualTime.SECOND));
        });
    }

    void terminateConsumers(SplittableRandom random) {
        for (String name : clients.keySet()) {
            client(name).ifPresent(random.nextBoolean() ? ReadingClient::shutDown : ReadingClient::crash);
        }
    }

    /** Ends the consumers, and does not start them again. */
    void stopClients(SplittableRandom random) {
        terminateConsumers(random);
        clients.clear();
    }

    void startConsumers() {
        clients.values().forEach(ConsumerSlot::start);
    }

    private void scheduleClientRestart(String name, long nanos) {
        time.schedule(nanos, () -> Optional.ofNullable(clients.get(name)).ifPresent(ConsumerSlot::start));
    }

    /** The message crashes the consumer that processes it. The consumer is then restarted. */
    void crashOnMessage(ReadingClient client, String id) {
        checker().recordEvent(id + " kills " + client.name);
        client.crash();
        scheduleClientRestart(client.name.substring(0, client.name.indexOf('.')), 2 * VirtualTime.SECOND);
    }

    Producer producer(String name) {
        Producer producer = producers.get(name);
        if (producer == null) {
            throw new IllegalArgumentException(name);
        }
        return producer;
    }

    boolean shouldConsumerFailOn(String id) {
        return allConsumersFail || id.endsWith(FAILING_MESSAGE_ID_SUFFIX);
    }

    void simulateDatabaseOutage(boolean away) {
        checker().recordEvent("the database of all consumers is " + (away ? "away" : "back"));
        allConsumersFail = away;
    }

    boolean shouldConsumerCrashOn(String id) {
        return id.endsWith(CRASHING_MESSAGE_ID_SUFFIX);
    }

    int attemptsMaxOf(String groupName) {
        return script.group(groupName).attemptsMax();
    }

    /** Queues of the topic, as a client is told. */
    int queueCountOf(String topic) {
        return leader().flatMap(process -> process.state().topics().topic(topic))
                .map(TopicView::queueCount)
                .orElse(1);
    }

    boolean topicExists(String topic) {
        return leader().flatMap(process -> process.state().topics().topic(topic))
                .isPresent();
    }

    /** Returns whether a client that connects now sees the topic as FIFO. */
    boolean isKnownFifoTopic(String topic) {
        return leader().flatMap(process -> process.state().topics().topic(topic))
                .filter(TopicView::isFifo)
                .isPresent();
    }

    List<Producer> producersConnectedTo(BrokerProcess process) {
        return producers.values().stream()
                .filter(producer -> producer.isConnectedTo(process))
                .toList();
    }

    /** A producer knows what became of the work, whichever of them did it. */
    void checkTransaction(Producer asked, ProducerQuestion question) {
        RecoverOrphanedTransactionCommand about;
        try {
            about = TelemetryCommand.parseFrom(question.getCommand()).getRecoverOrphanedTransactionCommand();
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a question cannot be read", e);
        }
        String id = about.getMessage().getSystemProperties().getMessageId();
        checker().recordEvent(asked + " is asked about " + id);
        asked.schedule(group.networkDelayNanos(), () -> {
            if (checker().isTransactionOpen(id)
                    && producers.values().stream().allMatch(producer -> producer.isTransactionDecided(id))) {
                asked.endTransaction(
                        new SentMessage(id, "", question.getTopic(), "", "", 0, true),
                        about.getTransactionId(),
                        id.hashCode() % 2 == 0);
            }
        });
    }

    // ---- faults

    Optional<Machine> leaderMachine() {
        return leader().map(BrokerProcess::machine);
    }

    Machine anyMachine(SplittableRandom random) {
        return group.machines().get(random.nextInt(REPLICAS));
    }

    void kill(Machine machine, SplittableRandom random) {
        kill(machine, false, random.nextLong(15 * VirtualTime.SECOND));
    }

    void kill(Machine machine, boolean losesPower, long downNanos) {
        checker()
                .recordEvent("replica " + machine.id() + (losesPower ? " loses power" : " dies")
                        + (isLeader(machine) ? ", the leader" : ""));
        checker().onLeaderPossiblyLost();
        if (losesPower) {
            machine.losePower();
        } else {
            machine.kill();
        }
        time.schedule(downNanos, machine::start);
    }

    /** Kills all replicas at once. Each loses the state that it has not flushed. */
    void losePower(SplittableRandom random) {
        group.machines().forEach(machine -> kill(machine, true, random.nextLong(15 * VirtualTime.SECOND)));
    }

    /** Takes a snapshot. Later, all replicas lose their state, and are restored from it and the entries after it. */
    void restoreFromSnapshot(SplittableRandom random) {
        leader().ifPresent(source -> {
            Map<Machine, ReplicaLog.Snapshot> copies = new LinkedHashMap<>();
            group.machines()
                    .forEach(machine -> copies.put(machine, source.log().takeSnapshot("backup-" + machine.id())));
            time.schedule(random.nextLong(10 * VirtualTime.SECOND), () -> {
                losePower(random);
                copies.forEach(Machine::restore);
            });
        });
    }

    /** Kills a replica for so long that a flood replaces the whole log, so that the replica needs a snapshot. */
    void killReplicaUntilSnapshotNeeded(SplittableRandom random) {
        kill(anyMachine(random), false, 25 * VirtualTime.SECOND + random.nextLong(10 * VirtualTime.SECOND));
    }

    /** Called before the leader's log accepts or rejects a command. */
    void onPropose(Machine machine, ByteBuffer command) {
        machine.process()
                .filter(process -> process.log().isLeader())
                .ifPresent(leader -> checker().onProposal(leader.clock().millis() - timeOfDayMillis()));
        Command.Kind kind = Command.kindOf(command);
        if (kind == Command.Kind.TRIM_LOG) {
            offsetObserver.onTrimProposed(
                    machine, TrimLog.decode(command.duplicate()).upToIndex());
        }
        if (kind == Command.Kind.DELETE_BEFORE) {
            machine.process()
                    .ifPresent(process ->
                            offsetObserver.onDeletionProposed(process, DeleteBefore.decode(command.duplicate())));
        }
        storageFaults.onPropose(machine, kind);
    }

    private boolean isLeader(Machine machine) {
        return leaderMachine().filter(machine::equals).isPresent();
    }

    void isolate(Machine machine, SplittableRandom random) {
        checker()
                .recordEvent("replica " + machine.id() + " is cut off from the others"
                        + (isLeader(machine) ? ", the leader" : ""));
        checker().onLeaderPossiblyLost();
        machine.isolate(true);
        time.schedule(random.nextLong(15 * VirtualTime.SECOND), () -> {
            checker().recordEvent("replica " + machine.id() + " reaches the others again");
            machine.isolate(false);
        });
    }

    /** The leader commits a message, is cut off, and applies the message just before it steps down. */
    void deposeLeaderBeforeApply(SentMessage message, SplittableRandom random) {
        leaderMachine().ifPresent(machine -> {
            machine.stallApplyFor(1_400 * VirtualTime.MILLI);
            producer(message.producer()).send(List.of(message), Producer.FollowUp.NOTHING);
            time.schedule(20 * VirtualTime.MILLI, () -> isolate(machine, random));
        });
    }

    void pause(Machine machine, SplittableRandom random) {
        checker().recordEvent("replica " + machine.id() + " stands still" + (isLeader(machine) ? ", the leader" : ""));
        checker().onLeaderPossiblyLost();
        long nanos = random.nextLong(8 * VirtualTime.SECOND);
        machine.pause(nanos);
        time.schedule(nanos, () -> checker().onReplicaResumed());
    }

    /** Until all faults are over: by minutes, or up to a day. */
    void skewClock(Machine machine, SplittableRandom random) {
        long offMillis = (random.nextBoolean() ? 1 : -1)
                * (random.nextBoolean() ? random.nextLong(10 * 60_000) : random.nextLong(24 * 3_600_000L));
        checker()
                .recordEvent("the clock of replica " + machine.id() + " is " + offMillis / 1000 + " s ahead"
                        + (isLeader(machine) ? ", the leader" : ""));
        machine.setClockSkew(offMillis);
    }

    /**
     * Proposes a trim of the whole log without first copying waiting messages into the state, as a leader with a wrong
     * view would. The leader's own check is otherwise always right, so only this step tests the applier's check.
     */
    void proposeUnsafeTrim() {
        if (script.offloads()) {
            return; // It would pass the backup.
        }
        leader().ifPresent(process -> {
            checker().recordEvent("the leader proposes a trim without checking for waiting messages");
            long upToIndex = process.log().appliedIndex();
            boolean hasMoved = process.state().queues().movedIndex() > 0;
            if (!hasMoved && !script.retentionPlans().isEmpty()) {
                return;
            }
            // From the first job on, the applier stops a trim at the messages that are not moved.
            Runnable allowDeletions = () -> {
                if (!hasMoved) {
                    offsetObserver.allowTrimOfRecentMessages();
                    checker().retention().onTrimIgnoringReserves(time.millis());
                }
            };
            commitWithRetry(
                    now -> {
                        allowDeletions.run();
                        return new TrimLog(now, upToIndex);
                    },
                    index -> allowDeletions.run());
        });
    }

    void transferLeadership() {
        checker().recordEvent("the leader hands over");
        checker().onLeaderPossiblyLost();
        group.transferLeadership();
    }

    // ---- operators

    /** Proposes the command until a leader reports it as committed. It may be committed more than once. */
    void commitWithRetry(LongFunction<Command> command, Consumer<Long> done) {
        Optional<BrokerProcess> at = leader();
        Runnable again = () -> time.schedule(RETRY_NANOS, () -> commitWithRetry(command, done));
        if (at.isEmpty()) {
            again.run();
            return;
        }
        ByteBuffer payload = command.apply(timeOfDayMillis()).encode();
        at.get().proposeAsOperator(payload, result -> {
            if (result instanceof ProposeResult.Committed committed) {
                done.accept(committed.index());
            } else {
                again.run();
            }
        });
    }

    void raiseFeatureLevel() {
        checker().recordEvent("an operator raises the feature level");
        commitWithRetry(now -> new RaiseFeatureLevel(now, Feature.LEVEL_SUPPORTED), index -> {});
    }

    void addQueues(String topic) {
        checker().recordEvent("an operator adds a queue to " + topic);
        Optional<TopicView> now =
                leader().flatMap(process -> process.state().topics().topic(topic));
        now.ifPresent(view -> commitWithRetry(
                millis -> new ConfigureTopic(
                        millis,
                        topic,
                        TestSettings.topic(Optional.empty(), Optional.empty(), OptionalInt.of(view.queueCount() + 1))),
                index -> {}));
    }

    void seek(String groupName, String topic, SplittableRandom random) {
        Optional<BrokerProcess> at = leader();
        Optional<TopicView> view =
                at.flatMap(process -> process.state().topics().topic(topic));
        if (view.isEmpty()) {
            return;
        }
        Map<Integer, Long> offsets = randomOffsets(at.get(), view.get(), random);
        checker().onSeekStarted(groupName, topic);
        at.get()
                .leader()
                .consumeService()
                .admin()
                .seek(groupName, view.get().topicId(), ResetMode.SEEK, offsets, outcome -> {
                    if (outcome.isDone()) {
                        checker().onSeekApplied(groupName, topic, offsets);
                    }
                });
    }

    /** Deletes a random part of each queue, if the feature level allows it. */
    void truncate(String topic, SplittableRandom random) {
        leader().filter(process -> process.state().features().isOn(Feature.HISTORY_FILES))
                .ifPresent(process -> process.state().topics().topic(topic).ifPresent(view -> {
                    Map<Integer, Long> offsets = randomOffsets(process, view, random);
                    checker().recordEvent("an operator truncates " + topic + " to " + offsets);
                    checker().retention().onTruncationRequested(topic, offsets);
                    process.leader().truncator().truncate(view, offsets, outcome -> {});
                }));
    }

    private static Map<Integer, Long> randomOffsets(BrokerProcess process, TopicView topic, SplittableRandom random) {
        Map<Integer, Long> offsets = new TreeMap<>();
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            offsets.put(queueId, random.nextLong(process.state().queues().maxOffset(topic.topicId(), queueId) + 1));
        }
        return offsets;
    }

    void deleteTopicTemporarily(String topic, SplittableRandom random) {
        leader().flatMap(process -> process.state().topics().topic(topic)).ifPresent(view -> {
            checker().onTopicDeleted(topic);
            hasSoftDeletedTopic = true;
            commitWithRetry(
                    now -> new DeleteTopic(now, topic, now + UndoWindow.UNDELETE_PERIOD.toMillis()),
                    index -> time.schedule(random.nextLong(15 * VirtualTime.SECOND), () -> undelete(view)));
        });
    }

    private void undelete(TopicView topic) {
        commitWithRetry(
                now -> RestoreOrPurgeDeleted.ofTopic(now, topic.topicId(), UndoWindow.Action.BACK, 0, 0, topic.name()),
                index -> checkUndelete(topic, index));
    }

    private void checkUndelete(TopicView topic, long index) {
        Optional<BrokerProcess> at = leader().filter(process -> process.log().appliedIndex() >= index);
        if (at.isEmpty()) {
            time.schedule(RETRY_NANOS, () -> checkUndelete(topic, index));
            return;
        }
        Map<Integer, Long> ends = new TreeMap<>();
        for (int queueId = 0; queueId < queueCountOf(topic.name()); queueId++) {
            ends.put(queueId, at.get().state().queues().maxOffset(topic.topicId(), queueId));
        }
        checker().onTopicUndeleted(topic.name(), ends);
        hasSoftDeletedTopic = false;
    }

    /** To a second; then the leader looks for old messages, as it does every ten minutes. */
    void shortenRetention(String topic) {
        checker().onRetentionShortened(topic);
        TopicSettings second = retentionSettings(Optional.empty(), Optional.of(Duration.ofSeconds(1)));
        commitWithRetry(
                now -> new ConfigureTopic(
                        now, topic, second.withRetentionGracePeriod(RetentionGracePeriod.forAnHour(now))),
                index -> leader().ifPresent(process -> process.runAfter(
                        0, () -> process.leader().retention().deleteExpired(Instant.ofEpochMilli(timeOfDayMillis())))));
    }

    void redrive(String groupName) {
        checker().onRedrive(groupName);
        leader().ifPresent(process -> process.leader()
                .consumeService()
                .deadLetters()
                .redrive(
                        groupName,
                        MessageFilter.ALL,
                        100,
                        new RedriveOptions(false, RedriveGuard.NONE),
                        outcome -> {}));
    }

    void pauseGroup(String groupName, long millis) {
        long until = timeOfDayMillis() + millis;
        checker().allowConsumerDelay(millis);
        commitWithRetry(
                now -> new ConfigureConsumerGroup(now, groupName, TestSettings.pausedUntil(until, "why not")),
                index -> {
                    // Responses that were already in flight may still arrive.
                    time.schedule(2 * VirtualTime.SECOND, () -> {
                        if (timeOfDayMillis() < until - 1_000) {
                            checker().onGroupPauseChanged(groupName, true);
                            time.schedule(
                                    (until - 1_000 - timeOfDayMillis()) * VirtualTime.MILLI,
                                    () -> checker().onGroupPauseChanged(groupName, false));
                        }
                    });
                });
    }
}
