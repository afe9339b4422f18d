package io.argosy.raft.sim;

import io.argosy.raft.Membership;
import io.argosy.raft.RaftAdminResult;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftNode;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.RaftCore;
import io.argosy.raft.storage.FaultyDisk;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Breaks things at random, of the kinds that the seed has, and repairs most of them again. */
final class Nemesis {

    private static final long MILLI = SeedParameters.MILLI;

    /** Injects one kind of fault. Features add their own: membership changes, transfers and snapshots. */
    @FunctionalInterface
    interface Action {
        void injectFault(SimulatedNode victim);
    }

    private final RaftSimulation simulation;
    private final EventQueue events;
    private final NodeNetwork network;
    private final SplittableRandom scheduleRandom;
    private final Optional<Set<Integer>> enabledFaultNumbers;
    /** Each fault has its own generator, so that its draws do not affect later faults. */
    private SplittableRandom random;

    private final List<FaultClass> faultClasses = new ArrayList<>();
    private final Map<FaultClass, Action> actions = new EnumMap<>(FaultClass.class);
    private boolean stopped;
    private int faultCount;

    /** @param enabledFaultNumbers numbers of the strikes that happen; empty for all */
    Nemesis(RaftSimulation simulation, SplittableRandom random, Optional<Set<Integer>> enabledFaultNumbers) {
        this.simulation = simulation;
        this.events = simulation.events();
        this.network = simulation.network();
        this.scheduleRandom = random;
        this.random = random.split();
        this.enabledFaultNumbers = enabledFaultNumbers;
        registerFaultAction(FaultClass.KILL, this::kill);
        registerFaultAction(FaultClass.POWER_LOSS, this::losePower);
        registerFaultAction(FaultClass.RESTART_ALL, this::crashManyAtOnce);
        registerFaultAction(FaultClass.PARTITION, this::partition);
        registerFaultAction(FaultClass.LINK_STALL, this::stallLinks);
        registerFaultAction(
                FaultClass.STREAM_BREAK,
                v -> network.breakStream(v.nodeIndex(), randomNode().nodeIndex()));
        registerFaultAction(FaultClass.PAUSE, v -> v.pause(randomSkewedDuration(5_000)));
        registerFaultAction(FaultClass.CLOCK, v -> v.jumpClock(randomSkewedDuration(5_000)));
        registerFaultAction(FaultClass.DISK_STALL, v -> v.stallDisk(randomSkewedDuration(3_000)));
        registerFaultAction(FaultClass.APPLY_STALL, v -> v.stallApply(randomSkewedDuration(3_000)));
        registerFaultAction(FaultClass.DISK_ERROR, this::failDisk);
        registerFaultAction(FaultClass.BIT_FLIP, this::flipBits);
        registerFaultAction(FaultClass.TRIM, v -> trimFullyReplicatedLog());
        registerFaultAction(FaultClass.TRANSFER, v -> transferLeadership());
        registerFaultAction(FaultClass.PRIORITY, v -> changePriority());
        registerFaultAction(FaultClass.SNAPSHOT, this::trimAggressively);
        registerFaultAction(FaultClass.POWER_LOSS_IN_WRITE, v -> v.losePowerSoon(40));
        registerFaultAction(FaultClass.MEMBERSHIP, v -> changeMembership());
        registerFaultAction(FaultClass.WIPE, this::wipeDisk);
        registerFaultAction(FaultClass.MISDIRECT, this::misplaceSectors);
        registerFaultAction(FaultClass.ASYNC, v -> changeFlushMode());
        registerFaultAction(FaultClass.DISK_FULL, v -> v.fillDisk(random.nextInt(40_000), randomSkewedDuration(4_000)));
    }

    /** The kinds that strike; the others are in the network and the disk all the time. */
    static FaultClass[] injectableFaultClasses() {
        return EnumSet.complementOf(EnumSet.of(
                        FaultClass.LOSS,
                        FaultClass.DUPLICATION,
                        FaultClass.READ_DELAY,
                        FaultClass.BACKFILL,
                        FaultClass.TRANSFER_CORRUPTION,
                        FaultClass.IDLE_SLEEP,
                        FaultClass.DIRECT_IO,
                        FaultClass.QUIET_CLIENTS))
                .toArray(FaultClass[]::new);
    }

    void registerFaultAction(FaultClass kind, Action action) {
        if (simulation.parameters().hasFault(kind)) {
            faultClasses.add(kind);
            actions.put(kind, action);
        }
    }

    void start() {
        if (!faultClasses.isEmpty()) {
            scheduleNextFault();
        }
    }

    void stop() {
        stopped = true;
    }

    /** Adds frequent changes of the membership and the leader, and bursts of proposals, to the faults of the run. */
    void addChurn(long meanIntervalNanos) {
        events.schedule(1 + random.nextLong(2 * meanIntervalNanos), () -> {
            if (simulation.isInjectingFaults()) {
                simulation.anyLeader().ifPresent(this::churn);
            }
            if (!stopped) {
                addChurn(meanIntervalNanos);
            }
        });
    }

    private void churn(SimulatedNode leader) {
        int roll = random.nextInt(100);
        if (roll < 25) {
            replaceMember(leader.membership().orElseThrow());
        } else if (roll < 82) {
            changePriority();
        } else if (roll < 94) {
            simulation.statistics().countFault(FaultClass.TRANSFER);
            transferLeadership();
        } else if (roll < 95) {
            long higherTerm = leader.core().term() + 1 + random.nextInt(1_000);
            leader.runInCurrentProcess(() -> leader.replica().adminOperations().skipToTerm(higherTerm));
        } else if (roll < 98) {
            for (int left = random.nextInt(40); left >= 0; left--) {
                leader.runInCurrentProcess(() -> simulation.clients().propose(leader));
            }
        } else if (roll < 99) {
            leader.runInCurrentProcess(() -> leader.core().resign());
        } else {
            makeUnelectable(randomNode());
        }
    }

    /** Takes the next step of a replacement. Unlike {@link #changeMembership}, this does not shrink the group. */
    private void replaceMember(Membership membership) {
        if (!membership.learners().isEmpty()) {
            ReplicaId learner = randomMember(membership.learners()).id();
            requestAdminChange(operations -> operations.promote(learner));
        } else if (membership.voters().size() > simulation.parameters().voters) {
            ReplicaId leaving = randomMember(membership.voters()).id();
            if (simulation.hasIntactMajority(membership.withoutMember(leaving), Optional.empty())) {
                requestAdminChange(operations -> operations.remove(leaving));
            }
        } else {
            ReplicaId joining = randomNode().id();
            requestAdminChange(operations -> operations.addLearner(joining, "replica:" + joining.value(), ""));
        }
    }

    private void makeUnelectable(SimulatedNode victim) {
        // A replica with a corrupt log must not become electable at the end.
        if (victim.isUp() && !victim.mayBeCorrupt()) {
            RaftCore core = victim.core();
            core.electable(false);
            events.schedule(random.nextLong(2_000 * MILLI), () -> core.electable(true));
        }
    }

    private void scheduleNextFault() {
        events.schedule(1 + scheduleRandom.nextLong(2 * simulation.parameters().faultIntervalNanos), () -> {
            if (!stopped) {
                random = scheduleRandom.split();
                int number = faultCount++;
                if (enabledFaultNumbers.isEmpty() || enabledFaultNumbers.get().contains(number)) {
                    injectFault(number);
                }
                scheduleNextFault();
            }
        });
    }

    private void injectFault(int number) {
        FaultClass kind = faultClasses.get(random.nextInt(faultClasses.size()));
        SimulatedNode victim = random.nextInt(3) == 0 ? simulation.anyLeader().orElse(randomNode()) : randomNode();
        Action action = actions.get(kind);
        if (action != null && victim.isUp()) {
            simulation.statistics().countFault(kind);
            simulation
                    .trace()
                    .add(victim.nodeIndex(), "is struck", "number " + number + ", " + kind, faultClasses.indexOf(kind));
            action.injectFault(victim);
        }
    }

    /** How many there were, whether they happened or not. */
    int faultCount() {
        return faultCount;
    }

    private SimulatedNode randomNode() {
        return simulation.nodes().get(random.nextInt(simulation.nodeCount()));
    }

    /** Mostly short, sometimes long. */
    private long randomSkewedDuration(long millisMax) {
        return random.nextLong(millisMax) * MILLI / (1 + random.nextInt(30)) + 1;
    }

    private void kill(SimulatedNode victim) {
        victim.kill();
        simulation.restartLater(victim);
    }

    private void losePower(SimulatedNode victim) {
        if (!mayLoseEntries(victim)) {
            return;
        }
        victim.losePower();
        simulation.restartLater(victim);
    }

    /**
     * Where acknowledged entries may be in memory only, a majority must keep theirs, so the other replicas must have
     * caught up first (D3).
     */
    private boolean mayLoseEntries(SimulatedNode victim) {
        if (!simulation.parameters().hasFault(FaultClass.ASYNC)) {
            return true;
        }
        long lacking = simulation.nodes().stream()
                .filter(node -> node == victim || node.mayHaveLostEntries())
                .count();
        return lacking <= (simulation.nodeCount() - 1) / 2;
    }

    private void failDisk(SimulatedNode victim) {
        if (mayLoseEntries(victim)) {
            victim.failDisk(20);
        }
    }

    private void changeFlushMode() {
        RaftConfig.FlushMode flush = random.nextInt(3) == 0 ? RaftConfig.FlushMode.FSYNC : RaftConfig.FlushMode.ASYNC;
        requestAdminChange(operations -> operations.changeFlushMode(flush));
    }

    /** The hardest on durability: a majority or all lose power at one moment. */
    private void crashManyAtOnce(SimulatedNode victim) {
        boolean power = simulation.parameters().hasFault(FaultClass.POWER_LOSS)
                && !simulation.parameters().hasFault(FaultClass.ASYNC);
        for (SimulatedNode node : simulation.nodes()) {
            if (node.isUp() && random.nextInt(8) > 0) {
                if (power) {
                    losePower(node);
                } else {
                    kill(node);
                }
            }
        }
    }

    private void partition(SimulatedNode victim) {
        int size = simulation.nodeCount();
        int v = victim.nodeIndex();
        boolean both = random.nextBoolean();
        switch (random.nextInt(5)) {
            case 0 -> {
                for (int i = 0; i < size; i++) {
                    cutLink(v, i, both);
                }
            }
            case 1 -> {
                boolean[] side = new boolean[size];
                for (int i = 0; i < size; i++) {
                    side[i] = random.nextBoolean();
                }
                for (int i = 0; i < size; i++) {
                    for (int j = 0; j < size; j++) {
                        if (side[i] && !side[j]) {
                            cutLink(i, j, both);
                        }
                    }
                }
            }
            case 2 -> {
                for (int i = 0; i < size; i++) {
                    for (int j = 0; j < i; j++) {
                        if (random.nextInt(3) == 0) {
                            cutLink(i, j, true);
                        }
                    }
                }
            }
            case 3 -> {
                // A ring: each replica reaches its neighbours only.
                for (int i = 0; i < size; i++) {
                    for (int j = 0; j < i; j++) {
                        if (i - j != 1 && i - j != size - 1) {
                            cutLink(i, j, true);
                        }
                    }
                }
            }
            default -> cutLink(v, randomNode().nodeIndex(), both);
        }
        simulation.trace().add(-1, "cuts", "links", 5);
        events.schedule((200 + random.nextLong(3_000)) * MILLI, network::healAll);
    }

    private void cutLink(int a, int b, boolean both) {
        network.cut(a, b);
        if (both) {
            network.cut(b, a);
        }
    }

    private void stallLinks(SimulatedNode victim) {
        long span = randomSkewedDuration(5_000);
        for (int i = 0; i < simulation.nodeCount(); i++) {
            if (random.nextBoolean()) {
                network.stall(victim.nodeIndex(), i, span);
            }
            if (random.nextBoolean()) {
                network.stall(i, victim.nodeIndex(), span);
            }
        }
    }

    /** Under the atlas: only stores of a minority, always the same ones, are ever damaged. */
    private void flipBits(SimulatedNode victim) {
        if (!mayCorrupt(victim)) {
            return;
        }
        List<String> files = victim.disk().list(victim.directory());
        Path file = victim.directory().resolve(files.get(random.nextInt(files.size())));
        int size = victim.disk().content(file).length;
        if (size > 0) {
            victim.markCorruptible();
            int position = random.nextInt(size);
            victim.disk().flipBits(file, position, 1 << random.nextInt(8));
            simulation
                    .trace()
                    .add(
                            victim.nodeIndex(),
                            "flips",
                            "a bit of " + file.getFileName() + " at byte " + position,
                            position);
        }
    }

    /** Only in sealed files: at the end of the log, a misplaced write looks like one that never happened. */
    private void misplaceSectors(SimulatedNode victim) {
        if (!mayCorrupt(victim)) {
            return;
        }
        List<String> logs = victim.disk().list(victim.directory()).stream()
                .filter(name -> name.endsWith(".log"))
                .toList();
        if (logs.size() < 2) {
            return;
        }
        Path from = victim.directory().resolve(logs.get(random.nextInt(logs.size())));
        Path to = victim.directory().resolve(logs.get(random.nextInt(logs.size() - 1)));
        int fromSectors = victim.disk().content(from).length / FaultyDisk.SECTOR_BYTES;
        int toSectors = victim.disk().content(to).length / FaultyDisk.SECTOR_BYTES;
        if (fromSectors > 0 && toSectors > 0) {
            victim.markCorruptible();
            int toSector = random.nextInt(toSectors);
            victim.disk().misplaceSectors(from, random.nextInt(fromSectors), to, toSector, 1 + random.nextInt(8));
            simulation
                    .trace()
                    .add(
                            victim.nodeIndex(),
                            "misplaces",
                            "what is written: it lands in " + to.getFileName() + ", sector " + toSector,
                            toSector);
        }
    }

    /** Under the atlas: stores of a minority, always the same ones. */
    private boolean mayCorrupt(SimulatedNode victim) {
        return victim.nodeIndex() < simulation.parameters().corruptibleNodes
                && !victim.isWiped()
                && (victim.mayBeCorrupt() || simulation.hasQuorumWithout(Optional.of(victim)));
    }

    /**
     * Only if the group survives without the disk, under every membership that may be in force; an operator then
     * replaces the replica.
     */
    private void wipeDisk(SimulatedNode victim) {
        boolean voter = simulation.nodes().stream()
                .flatMap(node -> node.membership().stream())
                .anyMatch(membership -> membership.voter(victim.id()).isPresent());
        if (!voter || victim.isWiped() || !simulation.hasQuorumWithout(Optional.of(victim))) {
            return;
        }
        victim.wipe();
        simulation.restartLater(victim);
        for (int i = 1; i < 8; i++) {
            events.schedule(i * random.nextLong(1_000 * MILLI), () -> {
                if (!stopped) {
                    changeMembership();
                }
            });
        }
        events.schedule((1_000 + random.nextLong(3_000)) * MILLI, () -> {
            if (!stopped) {
                requestAdminChange(operations -> operations.remove(victim.id()));
            }
        });
    }

    /** Requests sensible and unsafe changes alike. The group must survive all of them. */
    private void changeMembership() {
        Optional<Membership> inForce = simulation.anyLeader().flatMap(SimulatedNode::membership);
        if (inForce.isEmpty()) {
            return;
        }
        Membership membership = inForce.get();
        int roll = random.nextInt(8);
        if (!membership.learners().isEmpty() && roll < 4) {
            ReplicaId id = randomMember(membership.learners()).id();
            requestAdminChange(operations -> roll == 0 ? operations.remove(id) : operations.promote(id));
        } else if (roll < 6 || membership.voters().size() <= 1) {
            SimulatedNode joining = randomNode();
            requestAdminChange(operations -> operations.addLearner(
                    joining.id(), "replica:" + joining.id().value(), ""));
            events.schedule((300 + random.nextLong(2_000)) * MILLI, () -> {
                if (!stopped) {
                    requestAdminChange(operations -> operations.promote(joining.id()));
                }
            });
        } else {
            ReplicaId leaving = roll == 6
                    ? simulation.anyLeader().orElseThrow().id()
                    : randomMember(membership.voters()).id();
            // Disks that are lost are the nemesis's own knowledge.
            if (membership.voter(leaving).isPresent()
                    && membership.voters().size() > 1
                    && simulation.hasIntactMajority(membership.withoutMember(leaving), Optional.empty())) {
                requestAdminChange(operations -> operations.remove(leaving));
            }
        }
    }

    private RaftMember randomMember(List<RaftMember> members) {
        return members.get(random.nextInt(members.size()));
    }

    private void transferLeadership() {
        Optional<ReplicaId> to = random.nextInt(3) == 0
                ? Optional.empty()
                : Optional.of(randomNode().id());
        requestAdminChange(operations -> operations.transferLeadership(to));
    }

    private void changePriority() {
        ReplicaId id = randomNode().id();
        int priority = random.nextInt(4);
        requestAdminChange(operations -> operations.setPriority(id, priority));
    }

    /** Asks the leader for a change, which it may refuse. */
    private void requestAdminChange(Function<RaftNode.AdminOperations, CompletableFuture<RaftAdminResult>> request) {
        simulation
                .anyLeader()
                .ifPresent(leader -> leader.runInCurrentProcess(() -> {
                    CompletableFuture<RaftAdminResult> _ = request.apply(
                                    leader.replica().adminOperations())
                            .whenComplete((result, failure) -> events.schedule(0, () -> {
                                if (failure != null) {
                                    throw new Violation(
                                            "an operator's request to replica " + leader.id() + " failed", failure);
                                }
                                simulation.trace().add(leader.nodeIndex(), "answers an operator:", result, 6);
                            }));
                }));
    }

    /** Repeatedly trims every log as far as allowed, so that no peer has the entries of a lagging replica. */
    private void trimAggressively(SimulatedNode victim) {
        int times = 1 + random.nextInt(10);
        long spanNanos = (500 + random.nextLong(4_000)) * MILLI;
        if (random.nextInt(3) > 0) {
            victim.kill();
            events.schedule(random.nextLong(spanNanos), victim::start);
        }
        for (int i = 0; i < times; i++) {
            events.schedule(random.nextLong(spanNanos), () -> {
                for (SimulatedNode node : simulation.nodes()) {
                    long upTo = Math.min(node.machine().appliedIndex(), node.firstNeededIndex() - 1);
                    node.runInCurrentProcess(() -> node.replica().trim(upTo));
                }
            });
        }
    }

    /** Trims up to where every replica has the log. */
    private void trimFullyReplicatedLog() {
        long everywhere = simulation.checks().committedIndex();
        for (SimulatedNode node : simulation.nodes()) {
            everywhere = Math.min(everywhere, node.durability().syncedIndex());
            everywhere = Math.min(everywhere, node.machine().durableAppliedIndex());
            everywhere = Math.min(everywhere, node.firstNeededIndex() - 1);
        }
        for (long i = everywhere; i > 0; i--) {
            long index = i;
            long term = simulation.checks().committedTerm(i);
            if (simulation.nodes().stream().allMatch(n -> n.durability().hasSyncedEntry(index, term))) {
                break;
            }
            everywhere = i - 1;
        }
        for (SimulatedNode node : simulation.nodes()) {
            long upTo = everywhere;
            node.runInCurrentProcess(() -> node.replica().trim(upTo));
        }
    }
}
