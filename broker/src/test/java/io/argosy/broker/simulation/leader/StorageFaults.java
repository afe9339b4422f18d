package io.argosy.broker.simulation.leader;

import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.command.Command;
import io.argosy.raft.storage.FaultyDisk;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;

/** Interrupts the steps that save, move and delete messages, and damages history files. */
final class StorageFaults {

    /** The commands of a retention check from feature level 21 on. Only an upgrade adds RELEASE_SAVED. */
    static final List<Command.Kind> JOB_COMMANDS = List.of(
            Command.Kind.DELETE_BEFORE,
            Command.Kind.ADD_FILE,
            Command.Kind.COMMIT_FILES,
            Command.Kind.DROP_FILE,
            Command.Kind.TRIM_LOG);

    /** Short, so that a history has time for many faults. */
    private static final long DOWN_NANOS_MAX = 4 * VirtualTime.SECOND;

    /** The delay of a fault spans the commit of a command and that of the next one. */
    private static final long DELAY_NANOS_MAX = 12 * VirtualTime.MILLI;

    /** Writing or downloading one file takes at most so many disk operations. */
    private static final int OPERATIONS_PER_FILE = 7;

    private final BrokerSimulation simulation;
    private final Map<Command.Kind, Queue<SplittableRandom>> waitingFaults = new EnumMap<>(Command.Kind.class);

    private final Map<Command.Kind, Integer> sparedCounts = new EnumMap<>(Command.Kind.class);

    StorageFaults(BrokerSimulation simulation) {
        this.simulation = simulation;
    }

    /** Injects a fault when a leader next proposes such a command. */
    void interruptNext(Command.Kind kind, SplittableRandom random) {
        waitingFaults.computeIfAbsent(kind, any -> new ArrayDeque<>()).add(random);
    }

    /** As {@link #interruptNext}, after some more such commands, so that the fault also hits the later jobs of a pass. */
    void interruptLater(Command.Kind kind, SplittableRandom random) {
        sparedCounts.put(kind, random.nextInt(5));
        interruptNext(kind, random);
    }

    void heal() {
        waitingFaults.clear();
    }

    void onPropose(Machine leader, Command.Kind kind) {
        Queue<SplittableRandom> waiting = waitingFaults.get(kind);
        if (waiting == null || waiting.isEmpty() || sparedCounts.merge(kind, -1, Integer::sum) >= 0) {
            return;
        }
        SplittableRandom random = waiting.remove();
        simulation.checker().recordEvent("the leader proposes " + kind);
        long delayNanos = random.nextLong(DELAY_NANOS_MAX);
        Machine victim = random.nextBoolean() ? leader : simulation.anyMachine(random);
        switch (random.nextInt(6)) {
            case 0 -> leader.simulateFullLogFor(1); // Only this command is rejected.
            case 1 -> simulation.time().schedule(delayNanos, () -> simulation.pause(victim, random));
            case 2 -> simulation.time().schedule(delayNanos, simulation::transferLeadership);
            default -> simulation.time().schedule(delayNanos, () -> crash(victim, random));
        }
    }

    /** Ends a replica in the middle of one of its next disk operations. */
    void interruptDiskOperation(SplittableRandom random) {
        Machine victim = leaderOrAnyMachine(random);
        victim.interruptDiskOperation(1 + random.nextInt(2 * OPERATIONS_PER_FILE), () -> {
            simulation.checker().recordEvent("a disk operation of replica " + victim.id() + " is interrupted");
            crash(victim, random);
        });
    }

    private Machine leaderOrAnyMachine(SplittableRandom random) {
        return simulation.leaderMachine().filter(any -> random.nextBoolean()).orElse(simulation.anyMachine(random));
    }

    private void crash(Machine victim, SplittableRandom random) {
        switch (random.nextInt(3)) {
            case 0 -> simulation.kill(victim, false, random.nextLong(DOWN_NANOS_MAX));
            case 1 -> simulation.kill(victim, true, random.nextLong(DOWN_NANOS_MAX));
            default ->
                simulation
                        .group()
                        .machines()
                        .forEach(each -> simulation.kill(each, true, random.nextLong(DOWN_NANOS_MAX)));
        }
    }

    /** Leaves little or no space for history files on one replica, for a while. */
    void fillDisk(SplittableRandom random) {
        Machine victim = leaderOrAnyMachine(random);
        long nanos = random.nextLong(10 * VirtualTime.SECOND);
        simulation
                .checker()
                .recordEvent(
                        "the disk of replica " + victim.id() + " is full for " + nanos / VirtualTime.MILLI + " ms");
        simulation.checker().allowConsumerDelay(nanos / VirtualTime.MILLI);
        victim.disk().limitFreeSpace(random.nextLong(2_000));
        simulation.time().schedule(nanos, () -> victim.disk().setQuota(Long.MAX_VALUE));
    }

    /** Damages one or all history files of a replica, among those of which both other replicas have an intact copy. */
    void damageFiles(SplittableRandom random) {
        Machine victim = leaderOrAnyMachine(random);
        List<HistoryFileName> files = HistoryFileObserver.filesOn(victim).stream()
                .filter(name -> simulation.group().machines().stream()
                        .allMatch(machine -> HistoryFileObserver.hasDurableCopy(machine, name)))
                .toList();
        if (files.isEmpty()) {
            return;
        }
        FaultyDisk disk = victim.disk();
        HistoryFileName file = files.get(random.nextInt(files.size()));
        String subject = "replica " + victim.id();
        switch (random.nextInt(4)) {
            case 0 -> {
                simulation.checker().recordEvent(subject + " loses its history files");
                files.forEach(name -> disk.loseFile(HistoryFileObserver.pathOf(name)));
            }
            case 1 -> {
                simulation.checker().recordEvent(subject + " loses " + file);
                disk.loseFile(HistoryFileObserver.pathOf(file));
            }
            default -> {
                simulation.checker().recordEvent(subject + " has a wrong byte in " + file);
                disk.flipBits(
                        HistoryFileObserver.pathOf(file), random.nextInt(file.sizeBytes()), 1 + random.nextInt(255));
            }
        }
        if (random.nextInt(3) == 0) {
            simulation.kill(victim, false, random.nextLong(DOWN_NANOS_MAX));
        } else if (random.nextBoolean()) {
            victim.process()
                    .ifPresent(replica -> simulation.offsetObserver().readQueues(replica, /* withFloods= */ true));
        }
    }
}
