package io.argosy.chaos.history;

import io.argosy.chaos.history.MessageHistoryTable.Block;
import io.argosy.chaos.history.MessageHistoryTable.GroupDeliveries;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Checks each message at the end of a run by comparing its send outcome, the log contents and its deliveries. */
@SuppressWarnings("EnumOrdinal") // Enum ordinals are safe, because they are not kept beyond one test run.
final class FinalMessageChecker {

    /**
     * How long all of a producer's sends of one message kind may fail before the checker reports a violation. Shorter
     * periods of failure are normal during outages and client startup.
     */
    private static final int REJECTION_MILLIS_MAX = 60_000;

    private static final class SendSummary {
        private final long firstId;
        private int fromMillis = Integer.MAX_VALUE;
        private int toMillis;
        private boolean stored;

        private SendSummary(long firstId) {
            this.firstId = firstId;
        }
    }

    private record ProducerAndKind(long producer, ChaosMessageKind kind) {}

    private final MessageHistoryTable table;
    private final RetentionTrimTracker trims;
    private final AnomalyCollector anomalies;
    private final Set<ChaosConsumerGroup> groups;
    private final boolean allQueuesRead;
    private final Map<RecordedSendOutcome, Long> outcomeCounts = new EnumMap<>(RecordedSendOutcome.class);
    private final Map<ProducerAndKind, SendSummary> kinds = new HashMap<>();
    private long sentCount;
    private long unknownButStored;

    /**
     * @param allQueuesRead whether the test managed to read every queue to its end; if false, missing messages are not reported
     */
    FinalMessageChecker(
            MessageHistoryTable table,
            RetentionTrimTracker trims,
            AnomalyCollector anomalies,
            Set<ChaosConsumerGroup> groups,
            boolean allQueuesRead) {
        this.table = table;
        this.trims = trims;
        this.anomalies = anomalies;
        this.groups = groups;
        this.allQueuesRead = allQueuesRead;
        table.forEach((first, block) -> {
            for (int i = 0; i < MessageHistoryTable.BLOCK_SIZE; i++) {
                if (block.isSent(i)) {
                    count(first + i, block, i, check(first + i, block, i));
                } else {
                    requireAbsent(first + i, block, i);
                }
            }
        });
        kinds.forEach((kind, all) -> {
            if (!all.stored && all.toMillis - all.fromMillis > REJECTION_MILLIS_MAX) {
                add(
                        GuaranteeViolation.REFUSED,
                        "producer " + kind.producer + ", " + kind.kind + " from its",
                        all.firstId);
            }
        });
    }

    private void add(GuaranteeViolation anomaly, String what, long id) {
        anomalies.add(anomaly, what, id, table.startMillis(id));
    }

    private void count(long id, Block block, int i, RecordedSendOutcome fate) {
        sentCount++;
        outcomeCounts.merge(fate, 1L, Long::sum);
        if ((fate == RecordedSendOutcome.OPEN || fate == RecordedSendOutcome.UNKNOWN) && block.copyCounts[i] > 0) {
            unknownButStored++;
        }
        SendSummary all =
                kinds.computeIfAbsent(new ProducerAndKind(id >>> 32, block.kind(i)), first -> new SendSummary(id));
        all.fromMillis = Math.min(all.fromMillis, block.startTimes[i]);
        all.toMillis = Math.max(all.toMillis, block.startTimes[i]);
        // A message that was later canceled or rolled back also counts as a successful send, because the broker had
        // acknowledged the send.
        all.stored |=
                fate == RecordedSendOutcome.STORED || fate == RecordedSendOutcome.UNSURE || block.copyCounts[i] > 0;
    }

    private void requireAbsent(long id, Block block, int i) {
        boolean seen = block.copyCounts[i] > 0 || block.deadLetters[i] > 0;
        for (ChaosConsumerGroup group : ChaosConsumerGroup.values()) {
            seen |= block.deliveryCount(group, i) > 0;
        }
        if (seen) {
            add(GuaranteeViolation.PHANTOM, table.text(id), id);
        }
    }

    private RecordedSendOutcome check(long id, Block block, int i) {
        ChaosMessageKind kind = block.kind(i);
        RecordedSendOutcome fate = block.outcome(i);
        if (block.isUncommitted(i)) {
            // The transaction was never committed, so the message must not be visible.
            fate = RecordedSendOutcome.NEVER;
        }
        boolean missing = allQueuesRead && block.copyCounts[i] == 0 && !trims.mayBeTrimmed(block, i);
        if (fate == RecordedSendOutcome.STORED && missing) {
            add(GuaranteeViolation.LOST, table.text(id), id);
        } else if (fate == RecordedSendOutcome.NEVER && block.copyCounts[i] > 0) {
            add(GuaranteeViolation.ABORTED, table.text(id) + " is stored", id);
        }
        boolean mustBeThere = fate != RecordedSendOutcome.NEVER && block.mustBeDelivered(i);
        boolean anybody = false;
        for (ChaosConsumerGroup group : groups) {
            if (!group.mayReceive(kind)) {
                continue;
            }
            if (block.deliveryCount(group, i) > 0) {
                anybody = true;
                check(id, block, i, group, fate, kind);
            } else if (mustBeThere
                    && allQueuesRead
                    && group.mustReceive(kind)
                    && (block.copyCounts[i] > 0 || missing)) {
                add(GuaranteeViolation.UNDELIVERED, table.text(id) + " to " + group.groupName(), id);
            }
        }
        if (anybody && missing && fate != RecordedSendOutcome.STORED && fate != RecordedSendOutcome.NEVER) {
            add(GuaranteeViolation.VANISHED, table.text(id), id);
        }
        boolean fails = (kind == ChaosMessageKind.FAILING && groups.contains(ChaosConsumerGroup.REFUSING))
                || (kind == ChaosMessageKind.STUCK && groups.contains(ChaosConsumerGroup.STUCK));
        if (fails && mustBeThere && allQueuesRead) {
            checkDeadLetters(id, block, i, missing);
        }
        if (kind == ChaosMessageKind.TOGETHER && (int) id > 0) {
            checkAtomicSend(id, block, i, missing);
        }
        return fate;
    }

    private void checkDeadLetters(long id, Block block, int i, boolean missing) {
        if (block.deadLetters[i] > 1) {
            add(GuaranteeViolation.LETTER_TWICE, table.text(id), id);
        } else if (block.deadLetters[i] == 0 && (block.copyCounts[i] > 0 || missing)) {
            add(GuaranteeViolation.LETTER_LOST, table.text(id), id);
        }
    }

    /**
     * Checks that an atomic multi-message send was not stored partially: this message and the previous message of the
     * same send must be both stored or both absent.
     */
    private void checkAtomicSend(long id, Block block, int i, boolean missing) {
        Block before = table.block(id - 1);
        int at = MessageHistoryTable.index(id - 1);
        if (before.kinds[at] != block.kinds[i] || before.tags[at] != block.tags[i]) {
            return;
        }
        boolean missingBefore = allQueuesRead && before.copyCounts[at] == 0 && !trims.mayBeTrimmed(before, at);
        if ((missing && before.copyCounts[at] > 0) || (missingBefore && block.copyCounts[i] > 0)) {
            add(GuaranteeViolation.TORN, table.text(id) + " and the one before it", id);
        }
    }

    private void check(
            long id, Block block, int i, ChaosConsumerGroup group, RecordedSendOutcome fate, ChaosMessageKind kind) {
        GroupDeliveries seen = block.deliveriesOf(group.ordinal());
        long at = (long) seen.firstDeliveryTimes[i] - MessageHistoryTable.START_MILLIS;
        String what = table.text(id) + " to " + group.groupName();
        if (group == ChaosConsumerGroup.PROCESSING && seen.deliveryCounts[i] > 1) {
            add(GuaranteeViolation.PROCESSED_TWICE, what, id);
        }
        if (fate == RecordedSendOutcome.NEVER) {
            anomalies.add(GuaranteeViolation.ABORTED, what, id, at);
        } else if (kind == ChaosMessageKind.HALF && seen.firstDeliveryTimes[i] < block.dueTimes[i]) {
            anomalies.add(GuaranteeViolation.BEFORE_COMMIT, what, id, at);
        } else if (kind == ChaosMessageKind.LATER && seen.deliveryWallTimes[i] < block.dueTimes[i]) {
            anomalies.add(
                    GuaranteeViolation.EARLY,
                    what + ", " + (block.dueTimes[i] - seen.deliveryWallTimes[i]) + " ms",
                    id,
                    at);
        }
        if (seen.ackTimes[i] != 0 && seen.receiveStartTimes[i] > seen.ackTimes[i]) {
            anomalies.add(
                    GuaranteeViolation.AFTER_ACK,
                    what,
                    id,
                    (long) seen.receiveStartTimes[i] - MessageHistoryTable.START_MILLIS);
        }
    }

    ChaosHistoryChecker.Totals totals(long delivered, long again, long messageGroups) {
        return new ChaosHistoryChecker.Totals(
                sentCount,
                outcomeCounts.getOrDefault(RecordedSendOutcome.STORED, 0L),
                outcomeCounts.getOrDefault(RecordedSendOutcome.NEVER, 0L),
                outcomeCounts.getOrDefault(RecordedSendOutcome.OPEN, 0L)
                        + outcomeCounts.getOrDefault(RecordedSendOutcome.UNKNOWN, 0L)
                        + outcomeCounts.getOrDefault(RecordedSendOutcome.UNSURE, 0L),
                unknownButStored,
                delivered,
                again,
                messageGroups);
    }
}
