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
    private static final int REFUSED_MILLIS = 60_000;

    /** A summary of one producer's sends of one message kind. */
    private static final class SendSummary {
        private final long first;
        private int fromMillis = Integer.MAX_VALUE;
        private int toMillis;
        private boolean stored;

        private SendSummary(long first) {
            this.first = first;
        }
    }

    private record ProducerAndKind(long producer, ChaosMessageKind sort) {}

    private final MessageHistoryTable ledger;
    private final RetentionTrimTracker trims;
    private final AnomalyCollector anomalies;
    private final Set<ChaosConsumerGroup> groups;
    private final boolean whole;
    private final Map<RecordedSendOutcome, Long> fates = new EnumMap<>(RecordedSendOutcome.class);
    private final Map<ProducerAndKind, SendSummary> kinds = new HashMap<>();
    private long sent;
    private long unknownButStored;

    /**
     * @param whole whether the test managed to read every queue to its end; if false, missing messages are not reported
     */
    FinalMessageChecker(
            MessageHistoryTable ledger,
            RetentionTrimTracker trims,
            AnomalyCollector anomalies,
            Set<ChaosConsumerGroup> groups,
            boolean whole) {
        this.ledger = ledger;
        this.trims = trims;
        this.anomalies = anomalies;
        this.groups = groups;
        this.whole = whole;
        ledger.forEach((first, block) -> {
            for (int i = 0; i < MessageHistoryTable.BLOCK; i++) {
                if (block.isSent(i)) {
                    count(first + i, block, i, check(first + i, block, i));
                } else {
                    requireNothing(first + i, block, i);
                }
            }
        });
        kinds.forEach((kind, all) -> {
            if (!all.stored && all.toMillis - all.fromMillis > REFUSED_MILLIS) {
                add(
                        GuaranteeViolation.REFUSED,
                        "producer " + kind.producer + ", " + kind.sort + " from its",
                        all.first);
            }
        });
    }

    private void add(GuaranteeViolation anomaly, String what, long id) {
        anomalies.add(anomaly, what, id, ledger.beganMillis(id));
    }

    private void count(long id, Block block, int i, RecordedSendOutcome fate) {
        sent++;
        fates.merge(fate, 1L, Long::sum);
        if ((fate == RecordedSendOutcome.OPEN || fate == RecordedSendOutcome.UNKNOWN) && block.copies[i] > 0) {
            unknownButStored++;
        }
        SendSummary all =
                kinds.computeIfAbsent(new ProducerAndKind(id >>> 32, block.sort(i)), first -> new SendSummary(id));
        all.fromMillis = Math.min(all.fromMillis, block.began[i]);
        all.toMillis = Math.max(all.toMillis, block.began[i]);
        // A message that was later canceled or rolled back also counts as a successful send, because the broker had
        // acknowledged the send.
        all.stored |= fate == RecordedSendOutcome.STORED || fate == RecordedSendOutcome.UNSURE || block.copies[i] > 0;
    }

    private void requireNothing(long id, Block block, int i) {
        boolean seen = block.copies[i] > 0 || block.deadLetters[i] > 0;
        for (ChaosConsumerGroup group : ChaosConsumerGroup.values()) {
            seen |= block.times(group, i) > 0;
        }
        if (seen) {
            add(GuaranteeViolation.PHANTOM, ledger.text(id), id);
        }
    }

    private RecordedSendOutcome check(long id, Block block, int i) {
        ChaosMessageKind sort = block.sort(i);
        RecordedSendOutcome fate = block.fate(i);
        if (block.isUncommitted(i)) {
            // The transaction was never committed, so the message must not be visible.
            fate = RecordedSendOutcome.NEVER;
        }
        boolean missing = whole && block.copies[i] == 0 && !trims.mayBeTrimmed(block, i);
        if (fate == RecordedSendOutcome.STORED && missing) {
            add(GuaranteeViolation.LOST, ledger.text(id), id);
        } else if (fate == RecordedSendOutcome.NEVER && block.copies[i] > 0) {
            add(GuaranteeViolation.ABORTED, ledger.text(id) + " is stored", id);
        }
        boolean mustBeThere = fate != RecordedSendOutcome.NEVER && block.mustBeDelivered(i);
        boolean anybody = false;
        for (ChaosConsumerGroup group : groups) {
            if (!group.reads(sort)) {
                continue;
            }
            if (block.times(group, i) > 0) {
                anybody = true;
                check(id, block, i, group, fate, sort);
            } else if (mustBeThere && whole && group.mustGet(sort) && (block.copies[i] > 0 || missing)) {
                add(GuaranteeViolation.UNDELIVERED, ledger.text(id) + " to " + group.title(), id);
            }
        }
        if (anybody && missing && fate != RecordedSendOutcome.STORED && fate != RecordedSendOutcome.NEVER) {
            add(GuaranteeViolation.VANISHED, ledger.text(id), id);
        }
        boolean fails = (sort == ChaosMessageKind.FAILING && groups.contains(ChaosConsumerGroup.REFUSING))
                || (sort == ChaosMessageKind.STUCK && groups.contains(ChaosConsumerGroup.STUCK));
        if (fails && mustBeThere && whole) {
            checkDeadLetters(id, block, i, missing);
        }
        if (sort == ChaosMessageKind.TOGETHER && (int) id > 0) {
            checkAtomicSend(id, block, i, missing);
        }
        return fate;
    }

    private void checkDeadLetters(long id, Block block, int i, boolean missing) {
        if (block.deadLetters[i] > 1) {
            add(GuaranteeViolation.LETTER_TWICE, ledger.text(id), id);
        } else if (block.deadLetters[i] == 0 && (block.copies[i] > 0 || missing)) {
            add(GuaranteeViolation.LETTER_LOST, ledger.text(id), id);
        }
    }

    /**
     * Checks that an atomic multi-message send was not stored partially: this message and the previous message of the
     * same send must be both stored or both absent.
     */
    private void checkAtomicSend(long id, Block block, int i, boolean missing) {
        Block before = ledger.block(id - 1);
        int at = MessageHistoryTable.index(id - 1);
        if (before.sorts[at] != block.sorts[i] || before.tags[at] != block.tags[i]) {
            return;
        }
        boolean missingBefore = whole && before.copies[at] == 0 && !trims.mayBeTrimmed(before, at);
        if ((missing && before.copies[at] > 0) || (missingBefore && block.copies[i] > 0)) {
            add(GuaranteeViolation.TORN, ledger.text(id) + " and the one before it", id);
        }
    }

    /** Checks the deliveries of a message to one consumer group. */
    private void check(
            long id, Block block, int i, ChaosConsumerGroup group, RecordedSendOutcome fate, ChaosMessageKind sort) {
        GroupDeliveries seen = block.seenBy(group.ordinal());
        long at = (long) seen.got[i] - MessageHistoryTable.BEGIN_MILLIS;
        String what = ledger.text(id) + " to " + group.title();
        if (group == ChaosConsumerGroup.PROCESSING && seen.times[i] > 1) {
            add(GuaranteeViolation.PROCESSED_TWICE, what, id);
        }
        if (fate == RecordedSendOutcome.NEVER) {
            anomalies.add(GuaranteeViolation.ABORTED, what, id, at);
        } else if (sort == ChaosMessageKind.HALF && seen.got[i] < block.due[i]) {
            anomalies.add(GuaranteeViolation.BEFORE_COMMIT, what, id, at);
        } else if (sort == ChaosMessageKind.LATER && seen.gotDay[i] < block.due[i]) {
            anomalies.add(GuaranteeViolation.EARLY, what + ", " + (block.due[i] - seen.gotDay[i]) + " ms", id, at);
        }
        if (seen.acknowledged[i] != 0 && seen.asked[i] > seen.acknowledged[i]) {
            anomalies.add(
                    GuaranteeViolation.AFTER_ACK, what, id, (long) seen.asked[i] - MessageHistoryTable.BEGIN_MILLIS);
        }
    }

    ChaosHistoryChecker.Totals totals(long delivered, long again, long messageGroups) {
        return new ChaosHistoryChecker.Totals(
                sent,
                fates.getOrDefault(RecordedSendOutcome.STORED, 0L),
                fates.getOrDefault(RecordedSendOutcome.NEVER, 0L),
                fates.getOrDefault(RecordedSendOutcome.OPEN, 0L)
                        + fates.getOrDefault(RecordedSendOutcome.UNKNOWN, 0L)
                        + fates.getOrDefault(RecordedSendOutcome.UNSURE, 0L),
                unknownButStored,
                delivered,
                again,
                messageGroups);
    }
}
