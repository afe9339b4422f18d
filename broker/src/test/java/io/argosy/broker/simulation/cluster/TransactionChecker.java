package io.argosy.broker.simulation.cluster;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.BranchCommand.Step;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.broker.state.transaction.TransactionCommand.Claim;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Compares what producers have sent and were told with what the broker groups have committed. */
final class TransactionChecker {
    /** A transaction as its producer knows it. */
    static final class Transaction {
        final Claim claim;
        final List<Part> parts = new ArrayList<>();
        boolean commitRequested;
        boolean acknowledged;

        /** Whether a restore has discarded a step or record of the producer since the transaction began. */
        private boolean lostEntries;

        /** Whether an operator has ended a branch of the producer without its coordinator, or the reverse. */
        private boolean endedByOperator;

        private Transaction(Claim claim) {
            this.claim = claim;
        }
    }

    /** A record, or an offset. Its number is its timestamp or metadata. */
    record Part(int number, String brokerGroup) {}

    private record OffsetCommit(String brokerGroup, long logIndex, int number) {}

    private record Branch(String brokerGroup, Claim claim, long beginIndex) {}

    final List<String> violations = new ArrayList<>();

    /** A delayed report of a broker group's earlier loss can abort the transactions that it has joined after a later one. */
    boolean hasRepeatedLoss;

    private final SimulatedCluster world;
    private final List<Transaction> transactions = new ArrayList<>();
    private final List<OffsetCommit> offsetCommits = new ArrayList<>();
    private final Set<Branch> endedBranches = new HashSet<>();

    /** The numbers of the parts that were committed until a restore undid that. */
    private final Set<Integer> undone = new HashSet<>();

    private final Set<String> restoredGroups = new HashSet<>();
    private final Set<String> forgottenGroups = new HashSet<>();
    private final Set<Claim> abortedByOperator = new HashSet<>();
    private int partCount;

    TransactionChecker(SimulatedCluster world) {
        this.world = world;
    }

    void check(boolean condition, String violation, Object subject) {
        if (!condition) {
            violations.add(violation + " at " + world.millis() + " ms: " + subject);
        }
    }

    Transaction begin(Claim claim) {
        var transaction = new Transaction(claim);
        transactions.add(transaction);
        return transaction;
    }

    int addPart(Transaction transaction, String brokerGroup) {
        transaction.parts.add(new Part(++partCount, brokerGroup));
        return partCount;
    }

    long acknowledgedCount() {
        return transactions.stream().filter(each -> each.acknowledged).count();
    }

    /** Follows the leader's log. */
    void observe(SimulatedLeader leader, List<String> consumerGroups) {
        Map<String, CommittedOffset> offsets = new TreeMap<>();
        consumerGroups.forEach(group -> offsets.put(group, offsetOf(leader, group)));
        leader.replica.machine.onApplied(entries -> entries.forEach(entry -> {
            if (Command.kindOf(entry.payload()) == Command.Kind.BRANCH) {
                checkStep(leader, BranchCommand.decode(entry.payload()), entry.index());
            }
            offsets.replaceAll((group, before) -> checkOffset(leader, before, offsetOf(leader, group), entry.index()));
        }));
    }

    static CommittedOffset offsetOf(SimulatedLeader leader, String group) {
        return leader.replica
                .groupTable
                .committedOffset(new GroupQueueKey(group, 1, 0))
                .orElse(new CommittedOffset(0, ""));
    }

    private void checkStep(SimulatedLeader leader, BranchCommand step, long logIndex) {
        var branch = new Branch(leader.name, step.claim(), step.beginIndex());
        if (isEndedByOperator(step)) {
            transactions.forEach(each -> each.endedByOperator |= each.claim.equals(step.claim()));
        }
        if (world.isOriginal(leader)) {
            return;
        }
        if (step.step() == Step.COMMIT || step.step() == Step.ABORT || step.step() == Step.DISCARD) {
            endedBranches.add(branch);
        } else if (step.step() == Step.OPEN && leader.table().open().containsKey(logIndex)) {
            check(!endedBranches.contains(branch), "a branch is opened after its end", branch);
        }
    }

    private boolean isEndedByOperator(BranchCommand step) {
        return switch (step.step()) {
            case DISCARD -> forgottenGroups.contains(step.brokerGroup()) || abortedByOperator.contains(step.claim());
            case FINISH_SPLIT -> !forgottenGroups.isEmpty();
            default -> false;
        };
    }

    void onForget(String brokerGroup) {
        forgottenGroups.add(brokerGroup);
    }

    void onOperatorAbort(BranchCommand branch) {
        abortedByOperator.add(branch.claim());
    }

    /** Each transaction adds one to a stable offset, so any other change means that an input is processed twice or skipped. */
    private CommittedOffset checkOffset(
            SimulatedLeader leader, CommittedOffset before, CommittedOffset now, long logIndex) {
        if (!now.metadata().equals(before.metadata())) {
            int number = Integer.parseInt(now.metadata());
            if (world.isOriginal(leader)) {
                undone.add(number);
            } else {
                offsetCommits.add(new OffsetCommit(leader.name, logIndex, number));
            }
            // While a broker group is forgotten, its topic is not found, and consumers reset their positions.
            check(
                    now.offset() == before.offset() + 1
                            || restoredGroups.contains(leader.name)
                            || forgottenGroups.contains(leader.name),
                    "an offset was not stable",
                    leader.name + " " + before + " " + now);
        }
        return now;
    }

    /** Records what a restore to the index has discarded. */
    void onLoss(SimulatedLeader lost, SimulatedLeader restored, int lastIndex) {
        List<Integer> before = committed(lost);
        offsetCommits.removeIf(commit -> commit.brokerGroup.equals(lost.name) && commit.logIndex > lastIndex);
        before.removeAll(committed(restored));
        undone.addAll(before);
        hasRepeatedLoss |= !restoredGroups.add(lost.name);
        endedBranches.removeIf(branch -> branch.brokerGroup.equals(lost.name));
        onLostEntries(lost, lastIndex);
    }

    /**
     * Records what an original has done since its take-over, which the replacement lacks. It must have committed each record that it
     * has acknowledged.
     */
    void onOriginalStopped(SimulatedLeader original, List<Integer> recordsAtTakeOver, int lastIndex) {
        List<Integer> records = committedRecords(original);
        records.removeAll(recordsAtTakeOver);
        undone.addAll(records);
        onLostEntries(original, lastIndex);
    }

    private void onLostEntries(SimulatedLeader lost, int lastIndex) {
        Set<Long> producerIds = lost.replica.raft.entries().stream()
                .skip(lastIndex)
                .map(entry -> producerIdOf(entry.payload()))
                .collect(Collectors.toSet());
        transactions.forEach(each -> each.lostEntries |= producerIds.contains(each.claim.producerId()));
    }

    private static long producerIdOf(ByteBuffer command) {
        return switch (Command.kindOf(command)) {
            case BRANCH -> BranchCommand.decode(command).claim().producerId();
            case PRODUCER_TRANSACTION -> TransactionCommand.decode(command).producerId();
            case PUBLISH_RECORDS -> PublishRecords.decode(command).batch().producerId();
            default -> TransactionCommand.NO_PRODUCER;
        };
    }

    private List<Integer> committed(SimulatedLeader leader) {
        List<Integer> numbers = committedRecords(leader);
        offsetCommits.stream()
                .filter(commit -> commit.brokerGroup.equals(leader.name))
                .forEach(commit -> numbers.add(commit.number));
        return numbers;
    }

    /** Includes the records that readers get only after an earlier transaction has ended. */
    static List<Integer> committedRecords(SimulatedLeader leader) {
        List<Integer> numbers = new ArrayList<>();
        List<LogEntry> log = leader.replica.raft.entries();
        QueueIndex queues = leader.replica.queues;
        for (long offset = 0; offset < queues.maxOffset(1, 0); offset++) {
            var range = queues.rangeAt(1, 0, offset).orElseThrow();
            if (!leader.table().open().containsKey(range.transaction()) && !queues.isAborted(1, 0, range)) {
                numbers.add((int) PublishRecords.decode(
                                log.get((int) range.logIndex() - 1).payload())
                        .batch()
                        .maxTimestampMillis());
            }
        }
        return numbers;
    }

    static boolean isIdle(SimulatedLeader leader) {
        return leader.table().open().isEmpty()
                && leader.table().distributed().all().isEmpty()
                && leader.replica.queues.stableOffset(1, 0) == leader.replica.queues.maxOffset(1, 0)
                && leader.replica.groupTable.groups().stream()
                        .allMatch(group ->
                                leader.replica.groupTable.stagedQueues(group).isEmpty());
    }

    /** Call it after the cluster has had time to end all transactions. */
    void checkOutcomes() {
        Set<Integer> visible = new HashSet<>();
        for (SimulatedLeader leader : world.leaders.values()) {
            check(
                    isIdle(leader),
                    "a transaction hangs",
                    leader.name + " " + leader.table().open()
                            + leader.table().distributed().all());
            committed(leader).forEach(number -> check(visible.add(number), "a part is committed twice", number));
        }
        for (Transaction each : transactions) {
            List<Part> missing = each.parts.stream()
                    .filter(part -> !visible.contains(part.number))
                    .toList();
            boolean invisible = missing.size() == each.parts.size();
            var subject = List.of(each.claim, each.parts, "missing", missing);
            if (each.acknowledged) {
                check(
                        missing.stream().allMatch(part -> undone.contains(part.number)),
                        "an acknowledged commit is incomplete",
                        subject);
            } else if (each.commitRequested) {
                check(
                        invisible || missing.isEmpty() || each.lostEntries || each.endedByOperator,
                        "a transaction is partial",
                        subject);
            } else {
                check(invisible, "an aborted transaction is visible", subject);
            }
        }
    }
}
