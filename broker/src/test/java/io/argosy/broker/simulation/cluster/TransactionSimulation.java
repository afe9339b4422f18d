package io.argosy.broker.simulation.cluster;

import io.argosy.broker.SingleNodeRaft;
import io.argosy.broker.leader.transaction.BranchParticipant;
import io.argosy.broker.simulation.cluster.SimulatedCluster.Restore;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.MergeDirectory;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.BranchCommand.Step;
import io.argosy.broker.state.transaction.BranchOutcome;
import io.argosy.broker.state.transaction.BranchTable;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.broker.state.transaction.TransactionOutcome.Status;
import io.argosy.raft.ProposeResult;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** One seeded run of transactions across three broker groups. After the faults, each application must commit again. */
final class TransactionSimulation {
    /** The names of the broker groups, of their topics, and of the consumer groups. The coordinator is not the first in the alphabet. */
    static final List<String> NAMES = List.of("g2", "g1", "g3");

    /** No fault begins after this time. */
    private static final int LAST_FAULT_MILLIS = 20_000;

    private static final int RECOVERY_MILLIS_MAX = 90_000;
    private static final int STEP_MILLIS = 100;

    /** Each disables one rule of the protocol, from outside the production classes. */
    enum Break {
        NONE,
        /** A participant opens a branch although an end has overtaken the response to its join. */
        LATE_OPEN,
        /** The coordinator sends its decision only once. */
        DECISION_NOT_REPEATED,
        /** The coordinator finishes a transaction before the participants respond. */
        EARLY_FINISH,
        /** An old client gets its responses while its branches are still ending. */
        EARLY_RESPONSE,
        /** A lookup does not report staged offsets. */
        UNSTABLE_IGNORED,
        /** A participant does not remember that it has aborted a branch without its coordinator. */
        ABORT_FORGOTTEN,
        /** A participant does not report the branches of a former coordinator. */
        BRANCHES_NOT_REPORTED,
        /** A participant opens a branch although it has stored another coordinator since the join. */
        EPOCH_NOT_CHECKED,
        /** A coordinator decides without a survey after a pause. */
        PAUSE_NOT_NOTICED
    }

    final SimulatedCluster world;
    final TransactionChecker checker;
    final Break planted;
    final List<SimulatedPipeline> pipelines = new ArrayList<>();
    boolean traced;

    /** From this time on, the applications commit in all broker groups. It follows the end of each long fault. */
    long calmMillis = LAST_FAULT_MILLIS;

    private final FencingChecker fencing;
    private final Random random;
    private final Map<String, SimulatedPipeline> newestByGroup = new TreeMap<>();

    /** No restore goes back beyond the setup or the previous restore. */
    private final Map<String, Integer> oldestRestorableIndexes = new HashMap<>();

    private final Set<SimulatedLeader> stalled = new HashSet<>();
    private final List<Runnable> faultsBeforeCommit = new ArrayList<>();
    private String home = NAMES.get(0);
    private int homeEra = 2;
    private long lastMoveOrLossMillis = -1;

    TransactionSimulation(long seed, Break planted) {
        this.planted = planted;
        world = new SimulatedCluster(seed, PlantedFault.NONE);
        random = world.random;
        checker = new TransactionChecker(world);
        fencing = new FencingChecker(world, checker);
    }

    /** Returns the violations. Each seed omits some kinds of fault, so that the others meet a working cluster. */
    List<String> run() {
        world.clockSkewMillis = 1 + random.nextInt(2000);
        world.onStart = this::onStart;
        world.interceptStep = this::plantInCall;
        world.pauseStopsClock = planted == Break.PAUSE_NOT_NOTICED;
        if (planted == Break.BRANCHES_NOT_REPORTED) {
            world.alterReport = report -> SimulatedCluster.plainReport(
                    report.group(), report.confirmation(), report.directory(), report.topics());
        }
        world.startWithTopics(NAMES);
        world.leaders.forEach((name, leader) -> oldestRestorableIndexes.put(name, leader.lastIndex()));
        world.delayedPercent = random.nextInt(4) * 3;
        world.delayMillisMax = world.pick(List.of(500, 2000, 4000, 20_000));
        world.misdirectedPercent = 20;
        if (random.nextBoolean()) {
            NAMES.forEach(this::runQuorumRounds);
        }
        schedule(2, 5, leader -> world.refreshRoutes(world.restart(leader)));
        schedule(2, 3, this::isolate);
        schedule(2, 15, this::stallLog);
        schedule(3, 2, leader -> interrupt(leader, () -> world.restart(leader)));
        schedule(2, 8, leader -> startPipeline(leader.name));
        schedule(3, 3, leader -> world.pick(pipelines).pausedUntilMillis = world.millis() + random.nextInt(12_000));
        schedule(3, 3, leader -> world.pick(pipelines).stopped = true);
        schedule(4, 3, this::moveCoordinator);
        schedule(4, 2, leader -> restore(leader, Restore.HAND_OVER));
        schedule(5, 2, leader -> restore(leader, random.nextBoolean() ? Restore.TAKE_OVER : Restore.FORCED_RECOVERY));
        schedule(6, 1, oftenBeforeCommit(this::takeOverWhileRunning));
        schedule(3, 2, oftenBeforeCommit(this::replaceAbsentBrokerGroup));
        while (world.millis() < calmMillis + RECOVERY_MILLIS_MAX
                && !(hasRecovered() && world.leaders.values().stream().allMatch(TransactionChecker::isIdle))) {
            if (isCalm()) {
                world.delayedPercent = 0;
                world.misdirectedPercent = 0;
            }
            NAMES.stream()
                    .filter(group -> !newestByGroup.containsKey(group) || newestByGroup.get(group).stopped)
                    .forEach(this::startPipeline);
            world.run(STEP_MILLIS);
        }
        checker.check(
                hasRecovered(),
                "an application cannot commit",
                world.leaders.values().stream()
                        .map(leader -> leader.cluster.stored())
                        .toList());
        checker.checkOutcomes();
        return checker.violations;
    }

    boolean isCalm() {
        return world.millis() >= calmMillis;
    }

    private boolean hasRecovered() {
        return isCalm()
                && newestByGroup.values().stream().allMatch(pipeline -> pipeline.lastFullCommitMillis >= calmMillis);
    }

    /** Returns whether all broker groups have stored the operator's latest choice. */
    boolean hasOneCoordinator() {
        return world.leaders.size() == NAMES.size()
                && world.running.stream()
                        .allMatch(leader -> leader.cluster
                                .stored()
                                .coordinator()
                                .filter(listing -> listing.uuid().equals(world.leader(home).uuid)
                                        && listing.epoch() >> Integer.SIZE == homeEra)
                                .isPresent());
    }

    boolean mayHaveLostProducer(long sinceMillis) {
        return lastMoveOrLossMillis >= sinceMillis;
    }

    void trace(Supplier<String> event) {
        if (traced) {
            System.out.println(world.millis() + " " + event.get());
        }
    }

    /** In one of {@code odds} seeds, the fault strikes running broker groups up to {@code countMax} times. */
    private void schedule(int odds, int countMax, Consumer<SimulatedLeader> fault) {
        for (int count = random.nextInt(odds) == 0 ? 1 + random.nextInt(countMax) : 0; count > 0; count--) {
            world.after(
                    random.nextInt(LAST_FAULT_MILLIS - (int) world.millis()),
                    () -> Optional.ofNullable(world.leaders.get(world.pick(NAMES)))
                            .ifPresent(fault));
        }
    }

    /** Usually delays the fault until a producer is about to commit, when its transaction has the most branches. */
    private Consumer<SimulatedLeader> oftenBeforeCommit(Consumer<SimulatedLeader> fault) {
        return leader -> {
            if (random.nextInt(4) == 0) {
                fault.accept(leader);
            } else {
                faultsBeforeCommit.add(() ->
                        Optional.ofNullable(world.leaders.get(leader.name)).ifPresent(fault));
            }
        };
    }

    void beforeCommit() {
        if (world.millis() < LAST_FAULT_MILLIS && !faultsBeforeCommit.isEmpty()) {
            faultsBeforeCommit.remove(0).run();
        }
    }

    private void startPipeline(String group) {
        if (!world.running.isEmpty()) {
            var pipeline = new SimulatedPipeline(this, group);
            pipelines.add(pipeline);
            newestByGroup.put(group, pipeline);
            pipeline.start();
        }
    }

    private void isolate(SimulatedLeader leader) {
        trace(() -> leader.name + " is isolated");
        world.isolated.add(leader.name);
        world.after(random.nextInt(6000), () -> world.isolated.remove(leader.name));
    }

    /** Lets proposals and confirmations of the leader wait for the next round, instead of completing at once. */
    private void runQuorumRounds(String name) {
        for (SimulatedLeader leader : List.copyOf(world.running)) {
            if (leader.name.equals(name) && !leader.deposed && !stalled.contains(leader)) {
                SingleNodeRaft raft = leader.replica.raft;
                raft.resumeReads();
                raft.pauseReads();
                raft.resumeCommits();
                raft.pauseCommits();
            }
        }
        world.after(random.nextInt(100), () -> runQuorumRounds(name));
    }

    private void stallLog(SimulatedLeader leader) {
        stalled.add(leader);
        if (random.nextInt(4) > 0) {
            leader.replica.raft.pauseCommits();
        } else {
            leader.replica.raft.rejectProposalsWith(new ProposeResult.Busy("full"));
        }
        world.after(random.nextInt(random.nextInt(4) == 0 ? 4000 : 500), () -> {
            stalled.remove(leader);
            if (!leader.deposed) {
                leader.replica.raft.acceptAllProposals();
                leader.replica.raft.resumeCommits();
            }
        });
    }

    private void interrupt(SimulatedLeader leader, Runnable restart) {
        trace(() -> leader.name + " is down");
        world.stop(leader.name);
        world.after(random.nextInt(random.nextInt(4) == 0 ? 14_000 : 2000), () -> {
            restart.run();
            world.leaders.values().forEach(world::refreshRoutes);
        });
    }

    private void moveCoordinator(SimulatedLeader leader) {
        home = leader.name;
        onMoveOrLoss(world.millis());
        world.moveHome(leader, ++homeEra);
    }

    private void onMoveOrLoss(long millis) {
        lastMoveOrLossMillis = Math.max(lastMoveOrLossMillis, millis);
    }

    /** Begins a fault that an operator reacts to, and returns its duration. */
    private int beginLongFault() {
        int millis = 3000 + random.nextInt(15_000);
        calmMillis = Math.max(calmMillis, world.millis() + millis + STEP_MILLIS);
        onMoveOrLoss(calmMillis);
        return millis;
    }

    /** Pauses or isolates a broker group, usually the coordinator. The operator replaces it and restarts the applications. It then returns. */
    private void replaceAbsentBrokerGroup(SimulatedLeader any) {
        String coordinator =
                any.cluster.stored().coordinator().map(Listing::name).orElse("");
        SimulatedLeader absent = random.nextInt(5) == 0 ? any : world.leaders.getOrDefault(coordinator, any);
        int millis = beginLongFault();
        if (random.nextBoolean() && !world.paused.containsKey(absent)) {
            trace(() -> absent.name + " is paused");
            world.pause(absent);
            world.after(millis, () -> {
                trace(() -> absent.name + " continues");
                fencing.onResume(absent, millis);
                world.resume(absent);
            });
        } else {
            trace(() -> absent.name + " is isolated");
            world.isolated.add(absent.name);
            world.after(millis, () -> world.isolated.remove(absent.name));
        }
        String successor = world.pick(
                NAMES.stream().filter(name -> !name.equals(absent.name)).toList());
        Consumer<SimulatedLeader> replace =
                random.nextBoolean() ? this::moveCoordinator : leader -> forget(leader, absent.name);
        world.after(random.nextInt(2000), () -> world.reach(successor).ifPresent(replace));
        world.after(random.nextInt(millis), () -> NAMES.forEach(this::startPipeline));
        if (random.nextInt(3) == 0) {
            world.after(random.nextInt(millis), () -> world.leaders.values().forEach(this::abortBranches));
        }
    }

    /** Runs {@code argosy broker-group forget}, after the name servers have dropped the broker group. */
    private void forget(SimulatedLeader leader, String name) {
        trace(() -> leader.name + " is told to forget " + name);
        checker.onForget(name);
        world.hasForgottenBrokerGroup = true;
        leader.routes = leader.routes.stream()
                .filter(route -> !route.name().equals(name))
                .toList();
        var _ = leader.cluster.forget(name).thenRun(() -> onMoveOrLoss(world.millis()));
    }

    /** Runs {@code argosy txn abort} for each branch of a former coordinator. */
    private void abortBranches(SimulatedLeader leader) {
        BranchParticipant participant = leader.transactions.participant();
        for (BranchCommand branch : leader.table().branches().all()) {
            if (participant.isAbortable(branch)) {
                checker.onOperatorAbort(branch);
                var _ = participant.abortUnlessCoordinated(branch);
            }
        }
    }

    /** Takes over from one broker group, or from all. Each original keeps serving its clients and its peers for a while. */
    private void takeOverWhileRunning(SimulatedLeader one) {
        for (SimulatedLeader original : oneOrAll(one)) {
            List<Integer> records = TransactionChecker.committedRecords(original);
            int lastIndex = restoreNow(original, Restore.TAKE_OVER);
            world.after(beginLongFault(), () -> {
                trace(() -> "the original " + original.name + " stops");
                world.stopOriginal(original);
                checker.onOriginalStopped(original, records, lastIndex);
            });
        }
    }

    private List<SimulatedLeader> oneOrAll(SimulatedLeader one) {
        return random.nextBoolean() ? List.of(one) : List.copyOf(world.leaders.values());
    }

    /** Restores one broker group, or all in any order, after their loss or hand-over. */
    private void restore(SimulatedLeader one, Restore kind) {
        for (SimulatedLeader old : oneOrAll(one)) {
            interrupt(old, () -> restoreNow(old, kind));
        }
    }

    /** Returns the last restored index. */
    private int restoreNow(SimulatedLeader old, Restore kind) {
        int lostCount = kind == Restore.HAND_OVER ? 0 : random.nextInt(random.nextBoolean() ? 5 : 40);
        int lastIndex = Math.max(old.lastIndex() - lostCount, oldestRestorableIndexes.getOrDefault(old.name, 0));
        trace(() -> old.name + " " + kind + " at index " + lastIndex);
        SimulatedLeader restored = world.restore(old, kind, lastIndex);
        oldestRestorableIndexes.put(old.name, restored.lastIndex());
        fencing.onRestore(old, restored);
        if (kind != Restore.HAND_OVER) {
            onMoveOrLoss(world.millis());
            checker.onLoss(old, restored, lastIndex);
        }
        return lastIndex;
    }

    private void onStart(SimulatedLeader leader) {
        trace(() -> leader.name + " starts term " + leader.term + " as " + leader.uuid);
        leader.replica.machine.onApplied(entries ->
                entries.forEach(entry -> trace(() -> (world.isOriginal(leader) ? "the original " : "") + leader.name
                        + " applies " + entry.index() + " " + describe(entry.payload()))));
        checker.observe(leader, NAMES);
        leader.alterCommand = command -> plantInLog(leader, command);
        fencing.observe(leader);
    }

    private static Object describe(ByteBuffer command) {
        return switch (Command.kindOf(command)) {
            case BRANCH -> BranchCommand.decode(command);
            case PRODUCER_TRANSACTION -> TransactionCommand.decode(command);
            case MERGE_DIRECTORY -> MergeDirectory.decode(command).directory();
            case PUBLISH_RECORDS ->
                "record " + PublishRecords.decode(command).batch().maxTimestampMillis();
            default -> Command.kindOf(command);
        };
    }

    private ByteBuffer plantInLog(SimulatedLeader leader, ByteBuffer command) {
        if (planted == Break.NONE || !(describe(command.duplicate()) instanceof BranchCommand step)) {
            return command;
        }
        if (step.step() == Step.DISCARD && planted == Break.ABORT_FORGOTTEN) {
            return BranchCommand.of(
                            step.timestampMillis(), Step.ABORT, step.claim(), step.brokerGroup(), step.beginIndex(), 0)
                    .encode();
        }
        BranchTable branches = leader.table().branches();
        long lastEndIndex = branches.lastEndIndex(step.claim());
        Break lateOpen = lastEndIndex == branches.fenceIndex() ? Break.EPOCH_NOT_CHECKED : Break.LATE_OPEN;
        if (step.step() == Step.OPEN && planted == lateOpen) {
            var joined = new BranchOutcome(Status.DONE, step.beginIndex(), step.timeoutMillis(), step.userHash());
            return step.toOpen(step.brokerGroup(), joined, lastEndIndex).encode();
        }
        return command;
    }

    private CompletableFuture<BranchOutcome> plantInCall(
            BranchCommand step, Supplier<CompletableFuture<BranchOutcome>> call) {
        CompletableFuture<BranchOutcome> outcome = call.get();
        return switch (step.step() == Step.COMMIT || step.step() == Step.ABORT ? planted : Break.NONE) {
            case DECISION_NOT_REPEATED -> outcome.exceptionally(failure -> BranchOutcome.of(Status.DONE));
            case EARLY_FINISH -> CompletableFuture.completedFuture(BranchOutcome.of(Status.DONE));
            default -> outcome;
        };
    }
}
