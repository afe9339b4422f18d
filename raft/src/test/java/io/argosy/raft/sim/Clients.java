package io.argosy.raft.sim;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.NotLeaderException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Clients that propose and read, and check the answers. An acknowledged command is in the log exactly once, at the
 * index that was named, after everything that was acknowledged before it was proposed. A refused one is not in the log.
 * A read shows everything that was committed before it began.
 */
final class Clients {

    private static final long MILLI = SeedParameters.MILLI;
    private static final int READ_BYTES = 4_000;

    private enum Outcome {
        PENDING,
        ACKNOWLEDGED,
        REFUSED
    }

    private static final class Operation {
        final long acknowledgedIndexAtStart;
        Outcome outcome = Outcome.PENDING;

        Operation(long acknowledgedIndexAtStart) {
            this.acknowledgedIndexAtStart = acknowledgedIndexAtStart;
        }
    }

    private final RaftSimulation simulation;
    private final EventQueue events;
    private final SplittableRandom random;
    private final Workload workload;
    private final List<Operation> operations = new ArrayList<>();
    private final Map<Long, Long> commitIndexByOperation = new HashMap<>();
    private long acknowledgedIndex;
    private long lastObservedCommitIndex;
    private boolean stopped;

    Clients(RaftSimulation simulation, SplittableRandom random, Workload workload) {
        this.simulation = simulation;
        this.events = simulation.events();
        this.random = random;
        this.workload = workload;
    }

    void start() {
        stopped = false;
        scheduleNextRequest();
    }

    void stop() {
        stopped = true;
    }

    long acknowledgedIndex() {
        return acknowledgedIndex;
    }

    private void scheduleNextRequest() {
        long meanNanos = 1_000 * MILLI / simulation.parameters().requestsPerSecond;
        if (simulation.parameters().hasFault(FaultClass.QUIET_CLIENTS) && random.nextInt(30) == 0) {
            meanNanos = 1_000 * MILLI;
        }
        events.schedule(1 + random.nextLong(2 * meanNanos), () -> {
            if (!stopped) {
                sendRequest();
                scheduleNextRequest();
            }
        });
    }

    private void sendRequest() {
        List<SimulatedNode> nodes = simulation.nodes();
        SimulatedNode node = random.nextInt(5) == 0
                ? nodes.get(random.nextInt(nodes.size()))
                : simulation.anyLeader().orElse(nodes.get(random.nextInt(nodes.size())));
        int kind = random.nextInt(10);
        node.runInCurrentProcess(() -> {
            if (kind < 7) {
                propose(node);
            } else if (kind < 9) {
                read(node);
            } else {
                readLog(node);
            }
        });
    }

    // ------------------------------------------------------------------------------------------------- commands

    void propose(SimulatedNode node) {
        long number = operations.size();
        Operation operation = new Operation(acknowledgedIndex);
        operations.add(operation);
        ByteBuffer command = workload.createCommand(number, simulation.parameters().payloadBytesMax, random);
        node.replica().propose(command, LogEntry.crcOf(command), result -> onResult(node, number, operation, result));
        simulation.statistics().operations++;
    }

    private void onResult(SimulatedNode node, long number, Operation operation, ProposeResult result) {
        simulation.checks().require(operation.outcome == Outcome.PENDING, node, "R54 operation " + number + " twice");
        if (result instanceof ProposeResult.Committed committed) {
            operation.outcome = Outcome.ACKNOWLEDGED;
            Long at = commitIndexByOperation.get(number);
            if (at == null || at != committed.index()) {
                throw simulation
                        .checks()
                        .violation(
                                node,
                                "E12 operation " + number + " acknowledged at " + committed.index() + " but stands at "
                                        + at);
            }
            if (committed.index() <= operation.acknowledgedIndexAtStart) {
                throw simulation
                        .checks()
                        .violation(
                                node,
                                "operation " + number + " at " + committed.index() + " began after "
                                        + operation.acknowledgedIndexAtStart + " was acknowledged");
            }
            acknowledgedIndex = Math.max(acknowledgedIndex, committed.index());
        } else if (result instanceof ProposeResult.Indeterminate) {
            simulation.statistics().operationsWithUnknownOutcome++;
        } else {
            operation.outcome = Outcome.REFUSED;
            if (commitIndexByOperation.containsKey(number)) {
                throw simulation.checks().violation(node, "R54 operation " + number + " refused but stands in the log");
            }
        }
    }

    /** An entry became known for certain. */
    void onCommitted(SimulatedNode node, LogEntry entry) {
        if (entry.index() <= lastObservedCommitIndex) {
            return;
        }
        if (entry.index() != lastObservedCommitIndex + 1) {
            throw simulation
                    .checks()
                    .violation(node, "E8 applied " + entry + " but only " + lastObservedCommitIndex + " was seen");
        }
        lastObservedCommitIndex = entry.index();
        if (entry.type() == EntryType.COMMAND) {
            long number = workload.operationOf(entry.payload());
            Long before = commitIndexByOperation.put(number, entry.index());
            if (before != null) {
                throw simulation.checks().violation(node, "operation " + number + " stands twice, first at " + before);
            }
            if (number < 0 || number >= operations.size()) {
                throw simulation.checks().violation(node, "operation " + number + " was never asked for");
            }
            if (operations.get((int) number).outcome == Outcome.REFUSED) {
                throw simulation.checks().violation(node, "R54 operation " + number + " was refused but is committed");
            }
        }
    }

    // --------------------------------------------------------------------------------------------------- reads

    private void read(SimulatedNode node) {
        long floor = simulation.checks().committedIndex();
        int life = node.incarnation();
        CompletableFuture<Long> _ = node.replica().readIndex().whenComplete((index, failure) -> {
            // In an event of its own: what a future's callback throws is lost.
            long applied = node.appliedIndex();
            events.schedule(0, () -> onReadResult(node, life, floor, index == null ? -1 : index, applied, failure));
        });
    }

    private void onReadResult(
            SimulatedNode node, int life, long floor, long index, long applied, @Nullable Throwable failure) {
        if (failure != null) {
            if (!(failure instanceof NotLeaderException)) {
                throw new Violation("read failed at replica " + node.id(), failure);
            }
        } else if (node.incarnation() == life) {
            simulation.statistics().readsConfirmed++;
            if (index < floor || applied < index) {
                throw simulation
                        .checks()
                        .violation(
                                node,
                                "R44 stale read at " + index + ", applied " + applied + ", committed before " + floor);
            }
        }
    }

    private void readLog(SimulatedNode node) {
        long first = Math.max(1, node.replica().log().firstIndex());
        long last = node.replica().applyTargetIndex() + random.nextInt(3);
        if (last < first) {
            return;
        }
        long from = first + random.nextLong(last - first + 1);
        CompletableFuture<List<LogEntry>> _ = node.replica()
                .log()
                .read(from, READ_BYTES)
                .whenComplete((entries, failure) -> events.schedule(0, () -> {
                    if (failure == null) {
                        simulation.statistics().logReads++;
                        for (LogEntry entry : entries) {
                            simulation.checks().checkCommittedEntry(node, entry, "read of the log");
                        }
                    } else if (failure instanceof CorruptEntryException && !node.mayBeCorrupt()) {
                        throw new Violation(
                                "read of the log at replica " + node.id() + ": " + failure.getMessage(), failure);
                    }
                }));
    }

    void onNodeDied(SimulatedNode node) {
        // Its callers never hear: pending stays pending, which is unknown.
        simulation.trace().addToHash(node.nodeIndex());
    }
}
