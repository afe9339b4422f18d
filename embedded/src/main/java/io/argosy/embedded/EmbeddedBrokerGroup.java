package io.argosy.embedded;

import io.argosy.broker.Broker;
import io.argosy.broker.BrokerConfig;
import io.argosy.broker.ClusterReadiness;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.server.config.HostPort;
import io.argosy.server.process.ComponentLifecycle;
import io.argosy.server.process.ServerStartException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/**
 * Starts, kills and restarts the replicas of one broker group in this process, and advances their clock. Thread-safe:
 * operations are serialized, so no replica is queried while it is being killed. An invalid argument causes an
 * {@link IllegalArgumentException}. An operation that is currently impossible causes an {@link IllegalStateException}.
 */
public final class EmbeddedBrokerGroup extends Replicas {

    /**
     * The maximum total time by which tests may advance the replicas' clock. It is limited because the timestamp in a
     * message ID covers little more than a century.
     */
    private static final Duration CLOCK_ADVANCE_MAX = Duration.ofDays(50 * 365);

    /** {@code killed} marks a deliberate kill, so that the errors that follow are not reported as failures. */
    private record RunningReplica(Broker broker, AtomicBoolean killed) {}

    private final SortedMap<Integer, BrokerConfig> configs = new TreeMap<>();
    private final SortedMap<Integer, RunningReplica> runningReplicasById = new TreeMap<>();
    private final HostPort nameServer;
    private final FatalErrorHandler fatalErrors;
    private volatile Duration totalClockAdvance = Duration.ZERO;
    private volatile Optional<Throwable> firstFailure = Optional.empty();
    private boolean isNew;
    private boolean closed;

    EmbeddedBrokerGroup(List<BrokerConfig> configs, HostPort nameServer, FatalErrorHandler fatalErrors) {
        this.nameServer = nameServer;
        configs.forEach(config -> this.configs.put(config.replica(), config));
        this.fatalErrors = fatalErrors;
    }

    /** Starts all replicas, and bootstraps their broker group if it is new. */
    synchronized void startAll() {
        configs.keySet().forEach(this::runReplica);
        isNew = runningReplicasById.values().stream()
                .allMatch(replica -> status(replica).groupUuid().isEmpty());
        EmbeddedGroupBootstrap.create(runningReplicasById.values().stream()
                .map(replica -> replica.broker.node())
                .toList());
    }

    private void runReplica(int id) {
        AtomicBoolean killed = new AtomicBoolean();
        Broker broker = Broker.start(config(id), totalClockAdvance, (exitCode, cause) -> {
            if (!killed.get()) {
                fatalErrors.onFatalError(exitCode, cause);
                firstFailure = Optional.of(cause);
            }
        });
        runningReplicasById.put(id, new RunningReplica(broker, killed));
    }

    synchronized BrokerConfig config(int id) {
        requireOpen();
        return Optional.ofNullable(configs.get(id))
                .orElseThrow(() -> new IllegalArgumentException(
                        "there is no replica " + id + ": choose one of " + configs.keySet()));
    }

    /** Returns the broker of a running replica. */
    @Override
    public synchronized Broker broker(int id) {
        return running(id).broker;
    }

    private RunningReplica running(int id) {
        return Optional.ofNullable(runningReplicasById.get(config(id).replica()))
                .orElseThrow(() ->
                        new IllegalStateException("replica " + id + " is stopped: start(" + id + ") restarts it"));
    }

    /**
     * Returns whether the broker group was removed from the cluster. After a crash, the result is reliable only once
     * the group has a leader again.
     */
    synchronized boolean isRemovedFromCluster() {
        return runningReplicasById.values().stream().anyMatch(replica -> replica.broker.isRemoved());
    }

    /** Returns the IDs of the replicas that were killed and not restarted. */
    @Override
    public synchronized List<Integer> dead() {
        return configs.keySet().stream()
                .filter(id -> !runningReplicasById.containsKey(id))
                .toList();
    }

    /** Returns the ID of the leader, waiting for an election if necessary. */
    @Override
    public synchronized int leader() {
        return awaitLeader("a leader", broker -> true);
    }

    record Leader(BrokerConfig config, Broker broker) {}

    /** Returns a running replica that is the leader now, without waiting for an election. */
    synchronized Optional<Leader> currentLeader() {
        return runningReplicasById.entrySet().stream()
                .filter(entry -> status(entry.getValue()).isLeader())
                .map(entry -> new Leader(config(entry.getKey()), entry.getValue().broker))
                .findFirst();
    }

    private int awaitLeader(String what, Predicate<Broker> condition) {
        requireOpen();
        if (!isMajority(runningReplicasById.size())) {
            throw new IllegalStateException("replicas " + dead() + " of " + configs.size()
                    + " are stopped, so no leader can be elected: call start(" + dead().get(0) + ") first");
        }
        return ConditionPoller.await(what, () -> {
            requireNoFailure();
            return runningReplicasById.entrySet().stream()
                    .max(Comparator.comparingLong((Map.Entry<Integer, RunningReplica> entry) ->
                                    status(entry.getValue()).term())
                            .thenComparing(entry -> status(entry.getValue()).isLeader()))
                    .filter(newest -> status(newest.getValue()).isLeader() && condition.test(newest.getValue().broker))
                    .map(Map.Entry::getKey);
        });
    }

    private static RaftStatus status(RunningReplica replica) {
        return replica.broker.node().status();
    }

    private boolean isMajority(int count) {
        return count > configs.size() / 2;
    }

    /** Stops a replica abruptly, as a crash would. Its data is kept. */
    @Override
    public synchronized void kill(int id) {
        RunningReplica replica = running(id);
        replica.killed.set(true);
        runningReplicasById.remove(id);
        replica.broker.kill();
    }

    /**
     * Kills the leader and returns its replica ID, without waiting for a new election. Throws instead if the remaining
     * replicas would be too few to elect a leader.
     */
    @Override
    public synchronized int killLeader() {
        int leader = leader();
        if (!isMajority(runningReplicasById.size() - 1)) {
            throw new IllegalStateException("the broker group could not elect another leader, because replicas "
                    + dead() + " are already stopped: start(id) them first, or use kill(" + leader
                    + ") to cause an outage");
        }
        kill(leader);
        return leader;
    }

    /**
     * Restarts a killed replica with its data. If a majority is then running, waits until the replica has caught up and
     * clients can use the broker group.
     *
     * @throws ServerStartException if another process has taken its ports in the meantime
     */
    @Override
    public synchronized void start(int id) {
        if (runningReplicasById.containsKey(id)) {
            throw new IllegalStateException("replica " + id + " is running: only a killed replica can be started");
        }
        runReplica(id);
        if (isMajority(runningReplicasById.size())) {
            awaitCaughtUp();
            awaitReady();
        }
    }

    /** Waits until all running replicas have applied the entries that are committed now. */
    synchronized void awaitCaughtUp() {
        RaftStatus leaderStatus = broker(leader()).node().status();
        long commitIndex = Math.max(leaderStatus.commitIndex(), leaderStatus.appliedIndex());
        awaitLeader(
                "the replicas to catch up",
                leader -> runningReplicasById.values().stream()
                        .map(EmbeddedBrokerGroup::status)
                        .allMatch(status -> status.leader().isPresent() && status.appliedIndex() >= commitIndex));
    }

    /**
     * Waits until clients can use the broker group, as {@link ClusterReadiness} defines it. For a group that was
     * removed from the cluster, waits only for a leader.
     */
    synchronized void awaitReady() {
        leader();
        ConditionPoller.pollUntilCheckPasses(this::notReadyReason);
    }

    synchronized boolean isNewAndNotReady() {
        return isNew && notReadyReason().isPresent();
    }

    private Optional<String> notReadyReason() {
        requireNoFailure();
        return isRemovedFromCluster()
                ? Optional.empty()
                : ClusterReadiness.notReadyReason(
                        runningReplicasById.values().stream()
                                .map(replica -> replica.broker.replicaState())
                                .toList(),
                        nameServer);
    }

    /**
     * Advances the clock by the given time, truncated to milliseconds; see {@link Broker#advanceTime}. Returns once the
     * delayed messages that became due are in their queues, and messages past their retention are deleted.
     */
    @Override
    public synchronized void advanceTime(Duration time) {
        if (time.isNegative()) {
            throw new IllegalArgumentException("the duration for advanceTime must be zero or more, not " + time);
        }
        if (time.compareTo(CLOCK_ADVANCE_MAX.minus(totalClockAdvance)) > 0) {
            throw new IllegalArgumentException("at most 50 years can pass in a cluster, and " + time + " is too much"
                    + (totalClockAdvance.isZero() ? "" : " after " + totalClockAdvance));
        }
        leader();
        Duration whole = Duration.ofMillis(time.toMillis());
        // Advance the clock that the application reads before the brokers' clocks. Otherwise, a listener could receive
        // a delayed message before its delivery time by the application's clock.
        totalClockAdvance = totalClockAdvance.plus(whole);
        runningReplicasById.values().forEach(replica -> replica.broker.advanceTime(whole));
        Instant now = clock().instant();
        awaitLeader("the tasks that are due at " + now, leader -> leader.runDueTasks(now));
    }

    /** Returns the total time by which {@link #advanceTime} has advanced the clock. */
    @Override
    public Duration timeAdvanced() {
        return totalClockAdvance;
    }

    /** Returns the broker group's wall clock. */
    @Override
    public InstantSource clock() {
        return () -> Instant.now().plus(totalClockAdvance);
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the cluster is closed");
        }
    }

    /** Throws if a replica has failed fatally, so that callers stop waiting for a condition that will never hold. */
    private void requireNoFailure() {
        firstFailure.ifPresent(cause -> {
            throw new IllegalStateException("a replica has failed: " + cause, cause);
        });
    }

    /** Stops the running replicas in reverse order. Each flushes its data to disk. */
    @Override
    public synchronized void close() {
        closed = true;
        ComponentLifecycle all = new ComponentLifecycle();
        runningReplicasById.forEach((id, replica) -> all.onStop("broker " + id, replica.broker));
        runningReplicasById.clear();
        all.close();
    }
}
