package io.argosy.raft.sim;

import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftRole;
import io.argosy.raft.ReplicaId;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * One cluster on one thread, drawn from one seed: production replicas with their stores, on virtual time. A run has
 * three phases. Safety: load and faults, for 5 to 20 seconds. Liveness: the faults end; within 30 seconds a leader
 * must commit, and within two minutes every replica must have applied everything and repaired its damage. Up to ten
 * minutes more are granted while a leader stays and its followers make progress. Drain: every replica must hold what
 * was acknowledged.
 */
public final class RaftSimulation {

    private static final long MILLI = SeedParameters.MILLI;
    /** 20 longest election timeouts, and time to repair streams and logs. */
    private static final long RECOVERY_TIMEOUT_NANOS = 30_000 * MILLI;
    /** Files of the log are fetched one after the other, slowly, and peers that don't answer are asked again. */
    private static final long REPAIR_TIMEOUT_NANOS = 120_000 * MILLI;
    /** A replica that has applied no entry for this long at the end of a run is stuck. */
    private static final long TIMEOUT_NANOS = 10_000 * MILLI;

    private static final int TIMEOUT_EXTENSIONS_MAX = 60;
    private static final long POLL_NANOS = 10 * MILLI;

    private final long seed;
    private final SplittableRandom random;
    private final SeedParameters parameters;
    private final EventQueue events = new EventQueue();
    private final Trace trace;
    private final RunStatistics statistics = new RunStatistics();
    private final Checks checks;
    private final NodeNetwork network;
    private final StateHashChecker stateHashChecker;
    private final Clients clients;
    private final Nemesis nemesis;
    private final List<SimulatedNode> nodes = new ArrayList<>();
    private final Map<ReplicaId, SimulatedNode> nodesById = new TreeMap<>();
    /** True between the bootstrap and the recovery phase. */
    private boolean injectingFaults;

    private RaftSimulation(
            long seed,
            Workload workload,
            Optional<Set<Integer>> faultNumbers,
            Function<SplittableRandom, SeedParameters> draw) {
        this.seed = seed;
        // A seed and its neighbour must have nothing in common.
        this.random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 0x632BE59BD9B4E019L);
        this.parameters = draw.apply(random.split());
        this.trace = new Trace(events, nodeCount());
        this.checks = new Checks(this);
        this.stateHashChecker = new StateHashChecker(this);
        this.network = new NodeNetwork(this, random.split(), nodeCount());
        this.clients = new Clients(this, random.split(), workload);
        Map<ReplicaId, InetSocketAddress> peers = new TreeMap<>();
        for (int i = 0; i < parameters.voters; i++) {
            peers.put(new ReplicaId(i + 1), InetSocketAddress.createUnresolved("replica", 1 + i));
        }
        for (int i = 0; i < nodeCount(); i++) {
            ReplicaId id = new ReplicaId(i + 1);
            Map<ReplicaId, InetSocketAddress> known = new TreeMap<>(peers);
            known.put(id, InetSocketAddress.createUnresolved("replica", id.value()));
            RaftConfig config = new RaftConfig(
                    "simulated",
                    id,
                    known,
                    InetSocketAddress.createUnresolved("replica", id.value()),
                    Path.of("/replica" + id),
                    RaftConfig.ElectionTiming.DEFAULT,
                    parameters.limits,
                    parameters.storage);
            SimulatedNode node = new SimulatedNode(this, random.split(), nodes.size(), config, workload);
            nodes.add(node);
            nodesById.put(id, node);
        }
        this.nemesis = new Nemesis(this, random.split(), faultNumbers);
    }

    /** A world whose run has not begun. */
    public static RaftSimulation of(Plan plan, Workload workload) {
        return new RaftSimulation(
                plan.seed(), workload, plan.enabledFaultNumbers(), random -> new SeedParameters(random, plan));
    }

    /** As {@link #of(Plan, Workload)}, with everything as the seed draws it. */
    public static RaftSimulation of(long seed, Workload workload) {
        return of(Plan.of(seed), workload);
    }

    /** Returns a simulation that has exactly these kinds of faults, and whose run has not begun. */
    static RaftSimulation withFaults(Plan plan, EnumSet<FaultClass> faults) {
        Plan restricted = plan.withoutFaults(EnumSet.complementOf(faults));
        return new RaftSimulation(
                plan.seed(), new Ledger(), Optional.empty(), random -> new SeedParameters(random, restricted, faults));
    }

    /** Returns a bootstrapped, healthy group with clients, for tests that inject their own faults. */
    static RaftSimulation withoutFaults(int voters, long seed) {
        return withoutFaults(voters, 0, seed);
    }

    /** As {@link #withoutFaults(int, long)}, with machines that may join. */
    static RaftSimulation withoutFaults(int voters, int spares, long seed) {
        RaftSimulation simulation =
                new RaftSimulation(seed, new Ledger(), Optional.empty(), random -> new SeedParameters(voters, spares));
        simulation.bootstrap();
        simulation.clients.start();
        simulation.runUntil("a replica leads", () -> simulation.anyLeader().isPresent(), 5_000 * MILLI);
        return simulation;
    }

    /** All phases; throws a {@link Violation} if anything is wrong. */
    public RaftSimulation run() {
        bootstrap();
        clients.start();
        nemesis.start();
        injectingFaults = true;
        runFor(parameters.virtualNanos);
        stopFaultsAndRecover();
        runFinalChecks();
        statistics.seeds = 1;
        statistics.virtualNanos = events.nowNanos();
        statistics.events = events.executedCount();
        statistics.entriesCommitted = checks.committedIndex();
        return this;
    }

    private void bootstrap() {
        nodes.forEach(SimulatedNode::start);
        SimulatedNode founder = nodes.get(random.nextInt(parameters.voters));
        CompletableFuture<UUID> bootstrapped;
        do {
            // Again if an answer took too long on a slow network: any founder can complete the group.
            bootstrapped = founder.replica().bootstrap();
            runUntil("the bootstrap ends", bootstrapped::isDone, 10_000 * MILLI);
        } while (bootstrapped.isCompletedExceptionally() && events.nowNanos() < 10_000 * MILLI);
        bootstrapped.join();
    }

    private void stopFaultsAndRecover() {
        injectingFaults = false;
        nemesis.stop();
        network.healAll();
        for (SimulatedNode node : nodes) {
            node.heal();
            node.start();
        }
        if (!canMakeProgress()) {
            // No progress is right here: which entries were acknowledged can't be known any more. The rules are still
            // checked.
            clients.stop();
            runFor(RECOVERY_TIMEOUT_NANOS / 10);
            statistics.runsWithoutQuorum++;
            return;
        }
        awaitLeaderAndCommit();
        clients.stop();
        // Damage that no read has met is found by the scrub only, at seeds that have one.
        if (parameters.isScrubEnabled()) {
            nodes.forEach(SimulatedNode::expectFullScrubPass);
        } else {
            nodes.forEach(node -> node.runInCurrentProcess(() -> node.replica().verifyLog()));
        }
        awaitCatchUp();
    }

    private void awaitLeaderAndCommit() {
        long before = checks.committedIndex();
        runWhileProgressing(
                "a replica leads and commits",
                () -> anyLeader().isPresent() && checks.committedIndex() > before + 3,
                RECOVERY_TIMEOUT_NANOS,
                new CopiesOfOneLeader());
    }

    private void awaitCatchUp() {
        runWhileProgressing(
                "all replicas applied everything and are whole",
                this::hasConverged,
                REPAIR_TIMEOUT_NANOS - TIMEOUT_NANOS,
                this::minAppliedIndex);
    }

    /**
     * Where a quarter of all messages is lost, they take 50 ms, and a window holds two entries, some ten entries a
     * second get through. A replica that lacks a thousand entries, such as a learner of a lone voter or the one voter
     * that a leader needs, is then slow and not stuck: it has more time for as long as it makes progress. No other goal
     * has.
     */
    private void runWhileProgressing(String goal, BooleanSupplier reached, long nanosMax, LongSupplier progress) {
        boolean done = tryRunUntil(reached, nanosMax, POLL_NANOS);
        long before = -1;
        for (int i = 0; !done && i < TIMEOUT_EXTENSIONS_MAX; i++) {
            long now = progress.getAsLong();
            if (now <= before) {
                break;
            }
            before = now;
            done = tryRunUntil(reached, TIMEOUT_NANOS, POLL_NANOS);
        }
        if (!done) {
            throw timeoutViolation(goal);
        }
    }

    /** Entries that the others hold, while one leader leads on: elections without end, or none, are no progress. */
    private final class CopiesOfOneLeader implements LongSupplier {
        private Optional<Long> term = Optional.empty();

        @Override
        public long getAsLong() {
            Optional<Long> leading = anyLeader().map(leader -> leader.core().term());
            term = term.or(() -> leading);
            if (leading.isEmpty() || !leading.equals(term)) {
                return -1;
            }
            return nodes.stream()
                    .filter(node -> node.isUp() && isMember(node) && node.core().role() != RaftRole.LEADER)
                    .mapToLong(node -> node.core().durableIndex())
                    .sum();
        }
    }

    private long minAppliedIndex() {
        return nodes.stream()
                .filter(node -> !node.unableToStart() && isMember(node))
                .mapToLong(SimulatedNode::appliedIndex)
                .min()
                .orElse(0);
    }

    /** R32, D2: also those whose disks were damaged, unless they don't know their vote or their name any more. */
    private boolean hasConverged() {
        for (SimulatedNode node : nodes) {
            boolean settled = node.unableToStart()
                    || !isMember(node)
                    || (node.isUp()
                            && node.core().commitIndex() >= checks.committedIndex()
                            && node.appliedIndex() >= checks.committedIndex()
                            && node.isIntact());
            if (!settled) {
                return false;
            }
        }
        return true;
    }

    private void runFinalChecks() {
        if (statistics.runsWithoutQuorum > 0) {
            return;
        }
        for (SimulatedNode node : nodes) {
            if (node.isUp() && isMember(node)) {
                node.verifyCommittedLog();
                stateHashChecker.compareHashWithOtherNodes(node);
                checks.require(
                        node.appliedIndex() >= clients.acknowledgedIndex(),
                        node,
                        "E12 acknowledged " + clients.acknowledgedIndex());
            }
        }
        for (SimulatedNode node : nodes) {
            if (node.isUp() && isMember(node)) {
                statistics.scrubsFinished += node.replica().scrubStatus().completedPasses();
                node.restartAfterScrub();
            }
        }
    }

    // ------------------------------------------------------------------------------------------------------- time

    void runFor(long nanos) {
        long until = events.nowNanos() + nanos;
        while (events.runNext(until)) {
            // Each event checks for itself.
        }
    }

    void runUntil(String goal, BooleanSupplier reached, long nanosMax) {
        runUntil(goal, reached, nanosMax, POLL_NANOS);
    }

    /** @param pollNanos at most so often; 0 for after each event */
    void runUntil(String goal, BooleanSupplier reached, long nanosMax, long pollNanos) {
        if (!tryRunUntil(reached, nanosMax, pollNanos)) {
            throw timeoutViolation(goal);
        }
    }

    private boolean tryRunUntil(BooleanSupplier reached, long nanosMax, long pollNanos) {
        long until = events.nowNanos() + nanosMax;
        long nextPoll = events.nowNanos();
        while (true) {
            if (events.nowNanos() >= nextPoll) {
                if (reached.getAsBoolean()) {
                    return true;
                }
                nextPoll = events.nowNanos() + pollNanos;
            }
            if (!events.runNext(until)) {
                return reached.getAsBoolean();
            }
        }
    }

    private Violation timeoutViolation(String goal) {
        return new Violation("not in time: " + goal + "; " + describe());
    }

    /** Whether the power goes right here; asked where only seeds that have it may draw. */
    boolean shouldLosePower(SplittableRandom random, int oneIn) {
        return injectingFaults && parameters.hasFault(FaultClass.POWER_LOSS_IN_WRITE) && random.nextInt(oneIn) == 0;
    }

    void restartLater(SimulatedNode node) {
        events.schedule(1 + random.nextLong(2 * parameters.meanDowntimeNanos), node::start);
    }

    // ----------------------------------------------------------------------------------------------------- parts

    /** How many strikes there were, whether they happened or not. */
    int faultCount() {
        return nemesis.faultCount();
    }

    boolean isInjectingFaults() {
        return injectingFaults;
    }

    SeedParameters parameters() {
        return parameters;
    }

    EventQueue events() {
        return events;
    }

    public Trace trace() {
        return trace;
    }

    public RunStatistics statistics() {
        return statistics;
    }

    Checks checks() {
        return checks;
    }

    NodeNetwork network() {
        return network;
    }

    StateHashChecker stateHashChecker() {
        return stateHashChecker;
    }

    Nemesis nemesis() {
        return nemesis;
    }

    Clients clients() {
        return clients;
    }

    List<SimulatedNode> nodes() {
        return nodes;
    }

    /** Returns the number of machines, including non-members. */
    int nodeCount() {
        return parameters.voters + parameters.spareNodes;
    }

    /** The disk is replaced, or may be damaged in unknown places. */
    private static boolean mayHaveLostData(SimulatedNode node) {
        return node.mayBeCorrupt() || node.isWiped() || node.unableToStart();
    }

    /** Whether every membership that may be in force keeps a majority of whole disks without this one. */
    boolean hasQuorumWithout(Optional<SimulatedNode> victim) {
        return nodes.stream()
                .flatMap(node -> node.membership().stream())
                .distinct()
                .allMatch(membership -> hasIntactMajority(membership, victim));
    }

    /**
     * Whether the group must be able to continue: a majority of disks is intact, or all are there and none was damaged
     * except by losses of power. Then every replica runs that may have entries which others lost (docs/internals/raft-rules.md,
     * 9).
     */
    private boolean canMakeProgress() {
        return nodes.stream()
                .flatMap(node -> node.membership().stream())
                .distinct()
                .allMatch(membership -> hasIntactMajority(membership, Optional.empty())
                        || membership.voters().stream()
                                .map(member -> node(member.id()))
                                .noneMatch(node -> node.corruptible() || node.isWiped() || node.unableToStart()));
    }

    boolean hasIntactMajority(Membership membership, Optional<SimulatedNode> victim) {
        long whole = membership.voters().stream()
                .map(member -> node(member.id()))
                .filter(node ->
                        !mayHaveLostData(node) && victim.filter(node::equals).isEmpty())
                .count();
        return whole >= membership.majority();
    }

    /** Whether the node belongs to the group, by the membership that its newest leader knows. */
    private boolean isMember(SimulatedNode node) {
        return !node.isWiped()
                && anyLeader()
                        .flatMap(SimulatedNode::membership)
                        .filter(membership -> membership.member(node.id()).isPresent())
                        .isPresent();
    }

    SimulatedNode node(ReplicaId id) {
        SimulatedNode node = nodesById.get(id);
        if (node == null) {
            throw new IllegalArgumentException("no replica " + id);
        }
        return node;
    }

    boolean hasMemberUnableToStart() {
        return nodes.stream().anyMatch(node -> node.unableToStart() && isMember(node));
    }

    /** From here on the log can be repaired at a node: there is another one that has it. */
    long firstRepairableIndex(SimulatedNode node) {
        long first = Long.MAX_VALUE;
        for (SimulatedNode other : nodes) {
            if (other != node && other.isUp() && isMember(other)) {
                first = Math.min(first, other.replica().status().firstIndex());
            }
        }
        return first;
    }

    /** The leader of the highest term; there may be older ones that don't know yet. */
    Optional<SimulatedNode> anyLeader() {
        Optional<SimulatedNode> newest = Optional.empty();
        for (SimulatedNode node : nodes) {
            if (node.isLeader()
                    && newest.filter(n -> n.core().term() > node.core().term()).isEmpty()) {
                newest = Optional.of(node);
            }
        }
        return newest;
    }

    /** The state of all replicas, for messages. */
    public String describe() {
        return "seed=" + seed + " at " + events.nowNanos() / 1e9 + " s, event " + events.executedCount()
                + ", committed " + checks.committedIndex() + ", " + nodes + ", " + parameters;
    }
}
