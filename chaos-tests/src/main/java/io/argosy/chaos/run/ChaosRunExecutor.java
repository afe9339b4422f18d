package io.argosy.chaos.run;

import io.argosy.chaos.NodeJsScriptRunner;
import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.ReplicaLogComparer;
import io.argosy.chaos.history.ChaosConsumerGroup;
import io.argosy.chaos.history.ChaosHistoryChecker;
import io.argosy.chaos.history.ChaosMessageKind;
import io.argosy.chaos.history.ChaosTopic;
import io.argosy.chaos.link.ClusterLinkProxies;
import io.argosy.chaos.run.FinalQueueReader.QueueDigest;
import io.argosy.chaos.run.HistoryFileTailer.ClientLibrary;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.QueueRef;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Executes one chaos run: starts the clients, injects faults, waits for deliveries, and checks the history. */
final class ChaosRunExecutor {

    /** The final wait for deliveries. Retries and the reassignment of killed clients' queues take seconds. */
    private static final Duration DELIVERY_TIMEOUT = Duration.ofMinutes(3);

    /** The timeout for all clients to start, sized for a busy machine. */
    private static final Duration START_TIMEOUT = Duration.ofMinutes(5);

    /**
     * The consumer lag that the test regards as normal, in seconds' worth of sent messages. Some lag is expected,
     * because some messages are delayed and others wait behind a failed message.
     */
    private static final long TOLERATED_CONSUMER_LAG_SECONDS = 8;

    /** The maximum time for a leader's response to reach a client on a busy machine. */
    static final long RESPONSE_DELAY_NANOS_MAX = Duration.ofSeconds(2).toNanos();

    /** The wait for deliveries with a planted bug, when some messages are expected never to arrive. */
    private static final Duration SHORT_DELIVERY_TIMEOUT = Duration.ofSeconds(20);

    /**
     * @param durationSeconds how long to inject faults; each fault is injected at least once regardless
     * @param messagesPerSecond the number of messages per second
     * @param seed determines the order and targets of the faults
     * @param slowConsumers whether to use the full timeout for the final deliveries
     * @param argosyHome the source checkout or an unpacked distribution
     */
    record RunOptions(
            ChaosScenario scenario,
            int durationSeconds,
            FaultSelection faultSelection,
            int messagesPerSecond,
            long seed,
            boolean slowConsumers,
            boolean argosyClientOnly,
            Path argosyHome) {}

    private final ProcessCluster cluster;
    private final Optional<ProcessCluster> oldReleaseCluster;
    private final ClusterLinkProxies linkProxies;
    private final HistoryFileTailer tailer;
    private final RunOptions options;
    private final ChaosScenario scenario;
    private final PrintStream out;
    private final List<InjectedFaultResult> injectedFaults = new ArrayList<>();
    /** The IDs of the replicas currently in the Raft group. Some injected faults add or remove replicas. */
    private final ClusterMembers members;
    /**
     * The description of a failure that this class detected directly, such as replicas serving different messages;
     * empty if there is none. Failures that the history checker finds in the clients' events are reported separately.
     */
    private Optional<String> detectedFailure = Optional.empty();

    /**
     * @param cluster the running cluster
     * @param oldReleaseCluster a handle to the same cluster that starts brokers of an earlier release
     */
    ChaosRunExecutor(
            ProcessCluster cluster,
            Optional<ProcessCluster> oldReleaseCluster,
            ClusterLinkProxies linkProxies,
            HistoryFileTailer tailer,
            RunOptions options,
            PrintStream out) {
        this.cluster = cluster;
        this.oldReleaseCluster = oldReleaseCluster;
        this.linkProxies = linkProxies;
        this.tailer = tailer;
        this.options = options;
        this.scenario = options.scenario;
        this.out = out;
        this.members = new ClusterMembers(cluster.replicaCount());
    }

    /** Executes the run, stops the cluster and returns the result. */
    @SuppressWarnings("try") // The election monitor runs in the background until it is closed.
    ChaosRunResult run() {
        createTopics();
        Set<ChaosConsumerGroup> groups = EnumSet.copyOf(scenario.groups());
        Optional<NodeJsScriptRunner> node = Optional.empty();
        if (groups.contains(ChaosConsumerGroup.NODE_ORDERED) && NodeJsScriptRunner.canRun(options.argosyHome)) {
            node = Optional.of(NodeJsScriptRunner.install(options.argosyHome));
        } else if (groups.removeAll(Set.of(ChaosConsumerGroup.NODE_ORDERED, ChaosConsumerGroup.NODE_SIMPLE))) {
            out.println("without the RocketMQ gRPC client for Node.js: it needs Node.js, npm and the source tree");
        }
        ChaosClientProcesses.WorkloadConfig work = new ChaosClientProcesses.WorkloadConfig(
                cluster.endpoints(),
                options.messagesPerSecond,
                options.seed,
                scenario.messageKinds(),
                groups,
                scenario.argosyClientCount(),
                !options.argosyClientOnly && hasRocketMqClient(),
                node,
                scenario.messageGroupCount(),
                scenario.hasSlowConsumers());
        if (!work.withRocketMqClient()) {
            out.println("without the RocketMQ gRPC client: only a source tree has it");
            groups.removeAll(Set.of(
                    ChaosConsumerGroup.OFFICIAL,
                    ChaosConsumerGroup.OFFICIAL_ORDERED,
                    ChaosConsumerGroup.OFFICIAL_SIMPLE));
        }
        Optional<String> abortReason = Optional.empty();
        try (ArgosyClient client = ProcessCluster.client(cluster.endpoints()).build();
                LeaderElectionMonitor elections = new LeaderElectionMonitor(cluster, members, tailer.history());
                FinalQueueReader reading = new FinalQueueReader(client, tailer.history(), scenario.trimsLog())) {
            try (var clients = new ChaosClientProcesses(cluster.directory().toAbsolutePath(), work, tailer)) {
                FaultInjectionContext context = new FaultInjectionContext(
                        cluster, members, linkProxies, clients, tailer, client, new Random(options.seed), groups);

                if (clients.count() == 0) {
                    throw new IllegalStateException("this scenario needs the RocketMQ gRPC client");
                }
                awaitFirstSends(client, clients, groups);
                List<ChaosFault> faults =
                        options.faultSelection.select(scenario, each -> each.faults(cluster, oldReleaseCluster));
                injectFaults(new ChaosFaultSchedule(faults, options.seed, scenario.hasRandomFaultOrder()), context);
                scenario.stepAfterAllFaults(cluster).ifPresent(fault -> injectFaults(fault, context));
                printPhase("waiting for the last deliveries");
                clients.stopAndAwait();
                awaitDeliveries(groups, reading);
                clients.requireAlive();
            }
            printPhase("comparing the queues of all replicas");
            // All consumers have stopped, so the history now contains every delivery.
            tailer.catchUp();
            reading.readNewMessages();
            reading.readDeadLetters();
            if (!reading.tryRecordProcessedMessages()) {
                groups.remove(ChaosConsumerGroup.PROCESSING);
            }
            if (scenario.trimsLog()) {
                checkDeletions(groups, reading);
            }
            detectedFailure = detectedFailure.or(() -> findReplicaMismatch(reading));
        } catch (RuntimeException e) {
            abortReason =
                    Optional.of(e instanceof IllegalStateException ? String.valueOf(e.getMessage()) : e.toString());
            out.println("  aborted: " + abortReason.get());
        }
        tailer.catchUp();
        ChaosHistoryChecker history = tailer.history();
        long ranSeconds = history.millisSinceRunStart(System.nanoTime()) / 1000;
        long committed = awaitCommitIndexOnAllReplicas();
        cluster.stop();
        String logs = detectedFailure.map(problem -> problem + "; ").orElse("")
                + ReplicaLogComparer.compare(cluster, members.replicaIds(), committed);
        return new ChaosRunResult(
                scenario,
                options.seed,
                ranSeconds,
                List.copyOf(injectedFaults),
                history.finish(groups, abortReason.isEmpty()),
                history.anomalies(),
                logs.startsWith(ReplicaLogComparer.EQUAL_LOGS_MESSAGE),
                logs,
                abortReason,
                work.withRocketMqClient());
    }

    private void printPhase(String phase) {
        out.printf(Locale.ROOT, "%12d s  %s%n", tailer.history().millisSinceRunStart(System.nanoTime()) / 1000, phase);
    }

    /**
     * Makes each replica the leader in turn, reads all queues from it, and describes the first difference between
     * replicas, if any. Comparing the Raft logs is not enough, because each replica builds its own queue index.
     */
    private Optional<String> findReplicaMismatch(FinalQueueReader reading) {
        int first = members.replicaIds().stream()
                .filter(cluster::isLeader)
                .findFirst()
                .orElse(0);
        Map<QueueRef, QueueDigest> served = reading.queueDigests(cluster.endpoints());
        for (int replica : members.replicaIds()) {
            if (replica != first) {
                String number = Integer.toString(replica);
                PollingWaiter.await(
                        "replica " + replica + " takes over",
                        () -> cluster.cliSucceeds("raft", "transfer", "--timeout", "30s", "--to", number)
                                || cluster.isLeader(replica));
                for (Map.Entry<QueueRef, QueueDigest> queue :
                        reading.queueDigests(cluster.endpoints()).entrySet()) {
                    QueueDigest before = served.get(queue.getKey());
                    // Compare a queue only if it starts at the same offset on both replicas, because each replica
                    // deletes old messages independently.
                    if (before != null
                            && before.startOffset() == queue.getValue().startOffset()
                            && !before.equals(queue.getValue())) {
                        return Optional.of("DIFFERENT: replica " + replica + " serves " + queue.getKey() + " as "
                                + queue.getValue() + ", replica " + first + " as " + before);
                    }
                }
            }
        }
        return Optional.empty();
    }

    /** Waits until the clients are sending. A process's first connection takes seconds on a busy machine. */
    private void awaitFirstSends(ArgosyClient client, ChaosClientProcesses clients, Set<ChaosConsumerGroup> groups) {
        long startNanos = System.nanoTime();
        if (!PollingWaiter.waitUntil(START_TIMEOUT, () -> hasRoute(client, ChaosTopic.MAIN))
                || !PollingWaiter.waitUntil(START_TIMEOUT, () -> {
                    clients.requireAlive();
                    return tailer.hasAcksSince(startNanos, options.messagesPerSecond / 5);
                })) {
            throw new IllegalStateException("the clients did not begin to send");
        }
        // Give the consumers time to catch up, but continue even if they do not: consumer lag violates no guarantee.
        boolean _ = PollingWaiter.waitUntil(
                SHORT_DELIVERY_TIMEOUT,
                () -> outstandingMessageCount(groups) < TOLERATED_CONSUMER_LAG_SECONDS * options.messagesPerSecond);
    }

    /** Waits until all replicas reach the highest commit index, and returns that index. */
    private long awaitCommitIndexOnAllReplicas() {
        long committed = members.replicaIds().stream()
                .mapToLong(cluster::commitIndex)
                .max()
                .orElse(0);
        boolean _ = PollingWaiter.waitUntil(
                SHORT_DELIVERY_TIMEOUT,
                () -> members.replicaIds().stream().allMatch(replica -> cluster.commitIndex(replica) >= committed));
        return committed;
    }

    private void createTopics() {
        for (ChaosTopic topic : ChaosTopic.values()) {
            List<String> words = new ArrayList<>(
                    List.of("topic", "create", topic.topicName(), "--queues", Integer.toString(topic.queues())));
            if (topic.isFifo() && scenario != ChaosScenario.S9) {
                words.addAll(List.of("--type", "fifo"));
            }
            cluster.runCli(words.toArray(String[]::new));
        }
        if (scenario.groups().contains(ChaosConsumerGroup.PROCESSING)) {
            cluster.runCli("topic", "create", ChaosConsumerGroup.RESULTS_TOPIC, "--queues", "2");
        }
        String attempts = Integer.toString(ChaosConsumerGroup.REDUCED_DELIVERY_ATTEMPTS);
        for (ChaosConsumerGroup group : List.of(ChaosConsumerGroup.REFUSING, ChaosConsumerGroup.STUCK)) {
            if (scenario.groups().contains(group)) {
                cluster.runCli("group", "create", group.groupName(), "--attempts", attempts, "--delays", "1s");
            }
        }
    }

    private static boolean hasRoute(ArgosyClient client, ChaosTopic topic) {
        try {
            return client.queues(topic.topicName()).size() == topic.queues();
        } catch (ArgosyException e) {
            return false;
        }
    }

    private static boolean hasRocketMqClient() {
        return ChaosRunExecutor.class.getResource("/org/apache/rocketmq/client/apis/producer/Producer.class") != null;
    }

    /**
     * Waits until consumers have received all outstanding messages, or until a timeout. Messages still missing then are
     * reported later, when the recorded events are checked.
     */
    private void awaitDeliveries(Set<ChaosConsumerGroup> groups, FinalQueueReader reading) {
        Duration limit = options.slowConsumers ? DELIVERY_TIMEOUT : SHORT_DELIVERY_TIMEOUT;
        ChaosHistoryChecker history = tailer.history();
        boolean unused = awaitBacklogDrained(groups, limit);
        if (scenario.messageKinds().contains(ChaosMessageKind.HALF)) {
            // Killed producers leave transactions open, which the broker resolves by asking other producers.
            boolean over = PollingWaiter.waitUntil(limit, () -> cluster.openTransactionCount() == 0);
            if (!over && options.slowConsumers) {
                detectedFailure = Optional.of("UNDECIDED transactions are left");
            }
        }
        // A message in the log must be delivered even if its producer never saw an acknowledgement, so read the queues
        // to find such messages.
        reading.readNewMessages();
        unused = awaitBacklogDrained(groups, limit)
                && PollingWaiter.waitUntil(
                        limit,
                        () -> (history.expectedDeadLetters() == 0
                                        || reading.countDeadLetters(ChaosConsumerGroup.REFUSING)
                                                >= history.expectedDeadLetters())
                                && (!groups.contains(ChaosConsumerGroup.PROCESSING)
                                        || reading.countOutputTopicMessages() >= history.expectedDeadLetters()));
    }

    /**
     * Waits until consumers have received all outstanding messages. Gives up and returns false if the number of
     * outstanding messages does not drop by a tenth within {@code limit}.
     */
    private boolean awaitBacklogDrained(Set<ChaosConsumerGroup> groups, Duration limit) {
        long left = outstandingMessageCount(groups);
        while (left > 0) {
            long enough = left * 9 / 10;
            if (!PollingWaiter.waitUntil(limit, () -> outstandingMessageCount(groups) <= enough)) {
                return false;
            }
            left = outstandingMessageCount(groups);
        }
        return true;
    }

    private long outstandingMessageCount(Set<ChaosConsumerGroup> groups) {
        tailer.catchUp();
        return tailer.history().outstandingMessageCount(groups);
    }

    private void checkDeletions(Set<ChaosConsumerGroup> groups, FinalQueueReader reading) {
        Map<String, Long> counts = new HashMap<>();
        try {
            for (var item : cluster.cliJson("group", "list").get("items")) {
                counts.put(item.get("name").asText(), item.path("deletedUnread").asLong());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        for (ChaosConsumerGroup group : groups) {
            long accounted = counts.getOrDefault(group.groupName(), 0L) + reading.countDeadLetters(group);
            tailer.history().checkDeletions(group, accounted);
        }
    }

    private void injectFaults(ChaosFaultSchedule plan, FaultInjectionContext context) {
        long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(options.durationSeconds);
        while (System.nanoTime() - endNanos < 0 || injectedFaults.size() < plan.size()) {
            injectFaults(plan.next(), context);
            PollingWaiter.pause(plan.nextPauseMillis() + scenario.extraPauseBetweenFaultsMillis());
        }
    }

    private void injectFaults(ChaosFault fault, FaultInjectionContext context) {
        int leader = context.leader();
        long startNanos = System.nanoTime();
        Optional<String> idle = Optional.empty();
        long healedNanos;
        try {
            try {
                fault.action().run(context);
            } catch (IneffectiveFaultException e) {
                idle = Optional.of(String.valueOf(e.getMessage()));
            }
            healedNanos = System.nanoTime();
            long fromNanos = healedNanos;
            PollingWaiter.await("messages are acknowledged again", () -> {
                context.clients().requireAlive();
                return tailer.hasAcksSince(fromNanos, options.messagesPerSecond / 20);
            });
            context.members().forEach(context::awaitReady);
        } catch (RuntimeException e) {
            injectedFaults.add(faultResult(fault, startNanos, System.nanoTime(), false, idle));
            throw new IllegalStateException(fault.name() + ": " + e.getMessage(), e);
        }
        tailer.catchUp();
        tailer.history()
                .onFaultPeriod(startNanos - RESPONSE_DELAY_NANOS_MAX, System.nanoTime() + RESPONSE_DELAY_NANOS_MAX);
        if (fault.kind().mayEndConnections()) {
            tailer.history().onConnectionsLost(startNanos);
        }
        InjectedFaultResult done = faultResult(fault, startNanos, healedNanos, context.leader() != leader, idle);
        injectedFaults.add(done);
        out.printf(
                Locale.ROOT,
                "  %3d  %5d s  %-72s longest gap %s  %,11d acknowledged%s%n",
                injectedFaults.size(),
                done.beginMillis() / 1000,
                fault.name(),
                ChaosTextReport.label(done.ackGapMillisByLibrary()),
                tailer.ackCount(),
                idle.map(reason -> "  NO EFFECT: " + reason).orElse(""));
    }

    private InjectedFaultResult faultResult(
            ChaosFault fault, long startNanos, long healedNanos, boolean newLeader, Optional<String> idle) {
        Map<ClientLibrary, Long> gaps = new EnumMap<>(ClientLibrary.class);
        for (ClientLibrary library : ClientLibrary.values()) {
            if (tailer.acks(library).count() > 0) {
                long gap = tailer.acks(library).longestGapNanos(startNanos, System.nanoTime());
                gaps.put(library, TimeUnit.NANOSECONDS.toMillis(gap));
            }
        }
        ChaosHistoryChecker history = tailer.history();
        return new InjectedFaultResult(
                fault,
                history.millisSinceRunStart(startNanos),
                history.millisSinceRunStart(healedNanos),
                gaps,
                newLeader,
                idle);
    }
}
