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
    private static final int CONTINUOUS_SEND_FAILURE_MILLIS_MAX = 60_000;

    private static final ChaosConsumerGroup[] ALL_GROUPS = ChaosConsumerGroup.values();

    private static final class SendSummary {
        private final long firstId;
        private int fromMillis = Integer.MAX_VALUE;
        private int toMillis;
        private boolean anySendStored;

        private SendSummary(long firstId) {
            this.firstId = firstId;
        }
    }

    private record ProducerAndKind(long producerId, ChaosMessageKind kind) {}

    private final MessageHistoryTable table;
    private final RetentionTrimTracker trimTracker;
    private final AnomalyCollector anomalies;
    private final Set<ChaosConsumerGroup> groups;
    private final boolean allQueuesRead;
    private final Map<RecordedSendOutcome, Long> outcomeCounts = new EnumMap<>(RecordedSendOutcome.class);
    private final Map<ProducerAndKind, SendSummary> sendSummaries = new HashMap<>();
    private long sentCount;
    private long storedWithUnknownOutcome;

    /**
     * @param allQueuesRead whether the test managed to read every queue to its end; if false, missing messages are not reported
     */
    FinalMessageChecker(
            MessageHistoryTable table,
            RetentionTrimTracker trimTracker,
            AnomalyCollector anomalies,
            Set<ChaosConsumerGroup> groups,
            boolean allQueuesRead) {
        this.table = table;
        this.trimTracker = trimTracker;
        this.anomalies = anomalies;
        this.groups = groups;
        this.allQueuesRead = allQueuesRead;
        table.forEach((first, block) -> {
            for (int i = 0; i < MessageHistoryTable.BLOCK_SIZE; i++) {
                if (block.isSent(i)) {
                    countSendOutcome(first + i, block, i, check(first + i, block, i));
                } else {
                    requireAbsent(first + i, block, i);
                }
            }
        });
        sendSummaries.forEach((kind, all) -> {
            if (!all.anySendStored && all.toMillis - all.fromMillis > CONTINUOUS_SEND_FAILURE_MILLIS_MAX) {
                String description = "producer " + kind.producerId + ", " + kind.kind + " from its";
                reportViolation(GuaranteeViolation.REFUSED, description, all.firstId);
            }
        });
    }

    private void reportViolation(GuaranteeViolation anomaly, String what, long id) {
        anomalies.add(anomaly, what, id, table.sendStartMillis(id));
    }

    private void countSendOutcome(long id, Block block, int i, RecordedSendOutcome outcome) {
        sentCount++;
        outcomeCounts.merge(outcome, 1L, Long::sum);
        if ((outcome == RecordedSendOutcome.OPEN || outcome == RecordedSendOutcome.UNKNOWN)
                && block.storedCopyCounts[i] > 0) {
            storedWithUnknownOutcome++;
        }
        SendSummary all = sendSummaries.computeIfAbsent(
                new ProducerAndKind(id >>> 32, block.kind(i)), first -> new SendSummary(id));
        all.fromMillis = Math.min(all.fromMillis, block.sendStartTimes[i]);
        all.toMillis = Math.max(all.toMillis, block.sendStartTimes[i]);
        // An acknowledged send counts as successful even if the message was later recalled or rolled back.
        all.anySendStored |= outcome == RecordedSendOutcome.STORED
                || outcome == RecordedSendOutcome.UNSURE
                || block.storedCopyCounts[i] > 0;
    }

    private void requireAbsent(long id, Block block, int i) {
        boolean seen = block.storedCopyCounts[i] > 0 || block.deadLetters[i] > 0;
        for (ChaosConsumerGroup group : ALL_GROUPS) {
            seen |= block.deliveryCount(group, i) > 0;
        }
        if (seen) {
            reportViolation(GuaranteeViolation.PHANTOM, table.describeMessage(id), id);
        }
    }

    private RecordedSendOutcome check(long id, Block block, int i) {
        ChaosMessageKind kind = block.kind(i);
        RecordedSendOutcome outcome = block.outcome(i);
        if (block.isUncommitted(i)) {
            // The transaction was never committed, so the message must not be visible.
            outcome = RecordedSendOutcome.NEVER;
        }
        boolean missing = allQueuesRead && block.storedCopyCounts[i] == 0 && !trimTracker.mayBeTrimmed(block, i);
        if (outcome == RecordedSendOutcome.STORED && missing) {
            reportViolation(GuaranteeViolation.LOST, table.describeMessage(id), id);
        } else if (outcome == RecordedSendOutcome.NEVER && block.storedCopyCounts[i] > 0) {
            reportViolation(GuaranteeViolation.ABORTED, table.describeMessage(id) + " is stored", id);
        }
        boolean mustBeThere = outcome != RecordedSendOutcome.NEVER && block.mustBeDelivered(i);
        boolean anybody = false;
        for (ChaosConsumerGroup group : groups) {
            if (!group.mayReceive(kind)) {
                continue;
            }
            if (block.deliveryCount(group, i) > 0) {
                anybody = true;
                check(id, block, i, group, outcome, kind);
            } else if (mustBeThere
                    && allQueuesRead
                    && group.mustReceive(kind)
                    && (block.storedCopyCounts[i] > 0 || missing)) {
                reportViolation(
                        GuaranteeViolation.UNDELIVERED, table.describeMessage(id) + " to " + group.groupName(), id);
            }
        }
        if (anybody && missing && outcome != RecordedSendOutcome.STORED && outcome != RecordedSendOutcome.NEVER) {
            reportViolation(GuaranteeViolation.VANISHED, table.describeMessage(id), id);
        }
        boolean fails = (kind == ChaosMessageKind.FAILING && groups.contains(ChaosConsumerGroup.REFUSING))
                || (kind == ChaosMessageKind.STUCK && groups.contains(ChaosConsumerGroup.STUCK));
        if (fails && mustBeThere && allQueuesRead) {
            checkDeadLetters(id, block, i, missing);
        }
        if (kind == ChaosMessageKind.TOGETHER && (int) id > 0) {
            checkAtomicSend(id, block, i, missing);
        }
        return outcome;
    }

    private void checkDeadLetters(long id, Block block, int i, boolean missing) {
        if (block.deadLetters[i] > 1) {
            reportViolation(GuaranteeViolation.LETTER_TWICE, table.describeMessage(id), id);
        } else if (block.deadLetters[i] == 0 && (block.storedCopyCounts[i] > 0 || missing)) {
            reportViolation(GuaranteeViolation.LETTER_LOST, table.describeMessage(id), id);
        }
    }

    /** Checks that this message and the previous one of the same atomic send are both stored or both absent. */
    private void checkAtomicSend(long id, Block block, int i, boolean missing) {
        Block before = table.blockContaining(id - 1);
        int at = MessageHistoryTable.indexInBlock(id - 1);
        if (before.kinds[at] != block.kinds[i] || before.tags[at] != block.tags[i]) {
            return;
        }
        boolean missingBefore =
                allQueuesRead && before.storedCopyCounts[at] == 0 && !trimTracker.mayBeTrimmed(before, at);
        if ((missing && before.storedCopyCounts[at] > 0) || (missingBefore && block.storedCopyCounts[i] > 0)) {
            reportViolation(GuaranteeViolation.TORN, table.describeMessage(id) + " and the one before it", id);
        }
    }

    private void check(
            long id, Block block, int i, ChaosConsumerGroup group, RecordedSendOutcome outcome, ChaosMessageKind kind) {
        GroupDeliveries seen = block.deliveriesOf(group.ordinal());
        long at = (long) seen.firstDeliveryTimes[i] - MessageHistoryTable.RUN_START_MILLIS;
        String what = table.describeMessage(id) + " to " + group.groupName();
        if (group == ChaosConsumerGroup.PROCESSING && seen.deliveryCounts[i] > 1) {
            reportViolation(GuaranteeViolation.PROCESSED_TWICE, what, id);
        }
        if (outcome == RecordedSendOutcome.NEVER) {
            anomalies.add(GuaranteeViolation.ABORTED, what, id, at);
        } else if (kind == ChaosMessageKind.HALF && seen.firstDeliveryTimes[i] < block.dueTimes[i]) {
            anomalies.add(GuaranteeViolation.BEFORE_COMMIT, what, id, at);
        } else if (kind == ChaosMessageKind.LATER && seen.deliveryWallTimes[i] < block.dueTimes[i]) {
            int earlyMillis = block.dueTimes[i] - seen.deliveryWallTimes[i];
            anomalies.add(GuaranteeViolation.EARLY, what + ", " + earlyMillis + " ms", id, at);
        }
        if (seen.ackTimes[i] != 0 && seen.receiveStartTimes[i] > seen.ackTimes[i]) {
            long receivedAt = (long) seen.receiveStartTimes[i] - MessageHistoryTable.RUN_START_MILLIS;
            anomalies.add(GuaranteeViolation.AFTER_ACK, what, id, receivedAt);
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
                storedWithUnknownOutcome,
                delivered,
                again,
                messageGroups);
    }
}
