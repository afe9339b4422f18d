package io.argosy.chaos.history;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.argosy.chaos.history.MessageHistoryTable.Block;
import io.argosy.chaos.history.MessageHistoryTable.GroupDeliveries;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Collects the clients' events and checks them against the delivery guarantees. Events of one process must be added in
 * order; those of different processes may interleave. Call {@link #finish} after the contents of all queues have been
 * added as {@link HistoryEvent#foundInQueue} events. Thread-safe.
 */
@SuppressWarnings("EnumOrdinal") // Enum ordinals are safe, because they are not kept beyond one test run.
public final class ChaosHistoryChecker {

    private static final ChaosConsumerGroup[] GROUPS = ChaosConsumerGroup.values();

    /** The maximum time for a consumer's acknowledgement to reach the broker while there is a leader. */
    private static final int ACK_TRANSIT_MILLIS = 5_000;

    /** The progress of reading one queue from start to end, which the test does after the workload has stopped. */
    private static final class QueueScan {
        private long nextOffset = -1;
        /** The latest time at which a producer started to send any of the messages read from this queue so far. */
        private int latestSendStartMillis;
        /**
         * The highest message ID read from this queue so far, used to detect reordering. FIFO messages are tracked per
         * message group (ordering key), and other ordered messages per producer.
         */
        private final Map<Long, Long> highestMessageIds = new HashMap<>();
    }

    /** A pull consumer skipped to {@code offset}, which is valid only if retention deleted the skipped messages. */
    private record OffsetJump(int queueKey, long offset, String description) {}

    /** Two messages of one message group that are consecutive in the log. */
    private record ConsecutivePair(long previousId, long id) {}

    private record DeadLetter(ChaosConsumerGroup group, long id) {}

    private final long baseNanos;
    private final long baseMillis;
    private final MessageHistoryTable table = new MessageHistoryTable();
    private final Map<Integer, QueueScan> queues = new HashMap<>();
    /** The offset that each pull consumer should receive next, keyed first by consumer and then by queue. */
    private final Map<Long, Map<Integer, Long>> nextPullOffsets = new HashMap<>();

    private final List<OffsetJump> offsetJumps = new ArrayList<>();
    private final OffsetCommitChecker offsetCommitChecker = new OffsetCommitChecker();
    private final RetentionTrimTracker trimTracker = new RetentionTrimTracker();
    /** The queue in which each FIFO message group was first found. All messages of the group must be in that queue. */
    private final Map<Long, Integer> queueByMessageGroup = new HashMap<>();
    /** The number of messages that each consumer group has acknowledged. */
    private final long[] ackedCounts = new long[GROUPS.length];

    private final long[] redeliveryCounts = new long[GROUPS.length];
    private final FifoExclusivityChecker fifoChecker = new FifoExclusivityChecker();
    /** Each FIFO message, paired with the previous message of the same message group. */
    private final List<ConsecutivePair> consecutivePairs = new ArrayList<>();

    private final List<DeadLetter> deadLetters = new ArrayList<>();
    private final AnomalyCollector anomalies = new AnomalyCollector();
    private long deliveryCount;
    private long redeliveryCount;

    /** Takes the start of the run on the monotonic clock and on the wall clock. */
    public ChaosHistoryChecker(long baseNanos, long baseMillis) {
        this.baseNanos = baseNanos;
        this.baseMillis = baseMillis;
    }

    public AnomalyCollector anomalies() {
        return anomalies;
    }

    /** Returns the {@code nanoTime} at which the run started. */
    public long baseNanos() {
        return baseNanos;
    }

    /** Converts a {@code nanoTime} value to milliseconds since the start of the run. */
    public long millisSinceRunStart(long nanos) {
        return (nanos - baseNanos) / 1_000_000;
    }

    private int toHistoryTableMillis(long nanos) {
        return (int) millisSinceRunStart(nanos) + MessageHistoryTable.RUN_START_MILLIS;
    }

    private int relativeMillis(long millis) {
        return (int) (millis - baseMillis) + MessageHistoryTable.RUN_START_MILLIS;
    }

    /** Records a failure of a leader, connection or client. Messages delivered during it may be redelivered. */
    public synchronized void onFaultPeriod(long fromNanos, long toNanos) {
        fifoChecker.onFaultPeriod(fromNanos - baseNanos, toNanos - baseNanos);
    }

    /** Records an election that took place shortly after the given time. */
    public synchronized void onLeaderChanged(long earliestNanos) {
        fifoChecker.onLeasesShortened(earliestNanos - baseNanos);
    }

    /** Records that clients may have lost connections shortly after the given time. */
    public synchronized void onConnectionsLost(long earliestNanos) {
        fifoChecker.onLeasesShortened(earliestNanos - baseNanos);
    }

    public synchronized void onClientExit(long client, long nowNanos) {
        fifoChecker.onClientExit(client, nowNanos - baseNanos);
    }

    /** Records a period in which a client process was suspended. */
    public synchronized void onClientPaused(long client, long fromNanos, long toNanos) {
        fifoChecker.onClientPaused(client, fromNanos - baseNanos, toNanos - baseNanos);
    }

    /** Records that consumers are shutting down, so their messages may be redelivered to others. */
    public synchronized void onConsumersStopping(long nowNanos) {
        fifoChecker.onConsumersStopping(nowNanos - baseNanos);
    }

    /** Records that retention has deleted a queue's messages before the given offset. */
    public synchronized void onTrimmed(int queueKey, long offset) {
        trimTracker.recordFirstOffset(queueKey, offset);
    }

    // ---- events

    public synchronized void add(HistoryEvent event) {
        switch (event.kind()) {
            case BEGINS -> nextOffsets(event).put(event.queueKey(), event.offset());
            case POLLED -> onPolled(event);
            case COMMITTED -> offsetCommitChecker.onCommitted(event);
            case RESUMED -> offsetCommitChecker.onConsumerResumed(event);
            case BROKEN -> anomalies.add(GuaranteeViolation.CORRUPT, "at " + describeLocation(event), -1, 0);
            default -> {
                if (MessageHistoryTable.isValidId(event.id())) {
                    onMessageEvent(
                            event, table.blockContaining(event.id()), MessageHistoryTable.indexInBlock(event.id()));
                } else {
                    anomalies.add(GuaranteeViolation.PHANTOM, "id " + event.id(), -1, 0);
                }
            }
        }
    }

    private void onMessageEvent(HistoryEvent event, Block block, int i) {
        switch (event.kind()) {
            case SENT -> {
                block.kinds[i] = (byte) (event.groupOrMessageKindOrdinal() + 1);
                block.sendStartTimes[i] = toHistoryTableMillis(event.startNanos());
                block.tags[i] = (int) event.offset();
                if (event.wallClockMillis() != 0) {
                    block.dueTimes[i] = relativeMillis(event.wallClockMillis());
                }
            }
            case STORED -> {
                mergeSendOutcome(block, i, RecordedSendOutcome.STORED);
                block.sendEndTimes[i] = toHistoryTableMillis(event.endedNanos());
                if (event.queueKey() >= 0) {
                    block.queueKeys[i] = event.queueKey() + 1;
                    block.offsets[i] = (int) event.offset();
                }
            }
            case NEVER -> mergeSendOutcome(block, i, RecordedSendOutcome.NEVER);
            case UNKNOWN -> mergeSendOutcome(block, i, RecordedSendOutcome.UNKNOWN);
            case UNSURE -> mergeSendOutcome(block, i, RecordedSendOutcome.UNSURE);
            case ENDING ->
                block.dueTimes[i] = earliestTime(block.dueTimes[i], toHistoryTableMillis(event.startNanos()));
            case DELIVERED -> onDelivered(event, block.deliveriesOf(event.groupOrMessageKindOrdinal()), i);
            case ACKNOWLEDGING -> {
                var _ = recordAckStart(event, block, i);
                onProcessingEnded(event);
            }
            case FAILED -> onProcessingEnded(event);
            case ACKNOWLEDGED -> {
                GroupDeliveries seen = recordAckStart(event, block, i);
                seen.ackTimes[i] = earliestTime(seen.ackTimes[i], toHistoryTableMillis(event.endedNanos()));
                onProcessingEnded(event);
            }
            case FOUND -> onFoundInQueue(event, block, i);
            case LETTER -> {
                block.deadLetters[i] = saturatingIncrement(block.deadLetters[i]);
                deadLetters.add(new DeadLetter(GROUPS[event.groupOrMessageKindOrdinal()], event.id()));
            }
            case NOTHING, BEGINS, POLLED, COMMITTED, RESUMED, BROKEN ->
                throw new IllegalArgumentException(event + " refers to no message");
        }
    }

    private void onProcessingEnded(HistoryEvent event) {
        if (GROUPS[event.groupOrMessageKindOrdinal()].topic().isFifo()) {
            fifoChecker.onProcessingEnded(
                    event.groupOrMessageKindOrdinal(), event.offset(), event.id(), event.startNanos() - baseNanos);
        }
    }

    private GroupDeliveries recordAckStart(HistoryEvent event, Block block, int i) {
        GroupDeliveries seen = block.deliveriesOf(event.groupOrMessageKindOrdinal());
        ackedCounts[event.groupOrMessageKindOrdinal()] += seen.ackStartTimes[i] == 0 ? 1 : 0;
        seen.ackStartTimes[i] = earliestTime(seen.ackStartTimes[i], toHistoryTableMillis(event.startNanos()));
        return seen;
    }

    private static void mergeSendOutcome(Block block, int i, RecordedSendOutcome outcome) {
        block.outcomes[i] = (byte) Math.max(block.outcomes[i], outcome.ordinal());
    }

    private static int earliestTime(int known, int now) {
        return known == 0 ? now : Math.min(known, now);
    }

    private static byte saturatingIncrement(byte count) {
        return (byte) Math.min(100, count + 1);
    }

    private void onDelivered(HistoryEvent event, GroupDeliveries seen, int i) {
        if (event.groupOrMessageKindOrdinal() != ChaosConsumerGroup.SEEKING.ordinal()) {
            deliveryCount++;
            redeliveryCount += seen.deliveryCounts[i] > 0 ? 1 : 0;
        }
        if (GROUPS[event.groupOrMessageKindOrdinal()].topic().isFifo()) {
            fifoChecker.onDelivered(
                    event.groupOrMessageKindOrdinal(), event.offset(), event.id(), event.endedNanos() - baseNanos);
        }
        seen.deliveryCounts[i] = saturatingIncrement(seen.deliveryCounts[i]);
        if (seen.ackStartTimes[i] != 0
                && toHistoryTableMillis(event.endedNanos()) > seen.ackStartTimes[i] + ACK_TRANSIT_MILLIS) {
            redeliveryCounts[event.groupOrMessageKindOrdinal()]++;
        }
        seen.firstDeliveryTimes[i] = earliestTime(seen.firstDeliveryTimes[i], toHistoryTableMillis(event.endedNanos()));
        seen.deliveryWallTimes[i] = earliestTime(seen.deliveryWallTimes[i], relativeMillis(event.wallClockMillis()));
        if (event.startNanos() != 0) {
            seen.receiveStartTimes[i] = Math.max(seen.receiveStartTimes[i], toHistoryTableMillis(event.startNanos()));
        }
    }

    /**
     * Returns, for each queue, the offset that a pull consumer should receive next. The event identifies the consumer
     * by both process and consumer group, because one process can consume for several groups.
     */
    private Map<Integer, Long> nextOffsets(HistoryEvent event) {
        return nextPullOffsets.computeIfAbsent(
                event.id() << 8 | event.groupOrMessageKindOrdinal(), first -> new HashMap<>());
    }

    private void onPolled(HistoryEvent event) {
        Long next = nextOffsets(event).put(event.queueKey(), event.offset() + 1);
        if (next != null && event.offset() == next) {
            return;
        }
        String description = "reader " + event.id() + " got " + describeLocation(event) + " where " + next + " belongs";
        if (next == null || event.offset() < next) {
            anomalies.add(GuaranteeViolation.SKIPPED, description, -1, 0);
        } else {
            offsetJumps.add(new OffsetJump(event.queueKey(), event.offset(), description));
        }
    }

    // ---- events from reading all queues at the end of the test

    private void onFoundInQueue(HistoryEvent event, Block block, int i) {
        QueueScan read = queues.computeIfAbsent(event.queueKey(), first -> new QueueScan());
        long expected = Math.max(read.nextOffset, trimTracker.firstOffset(event.queueKey()));
        if (event.offset() != expected) {
            reportViolation(
                    GuaranteeViolation.GAP,
                    describeLocation(event) + " comes where " + expected + " belongs",
                    event.id());
        }
        read.nextOffset = event.offset() + 1;
        trimTracker.onFoundInQueue(event.queueKey(), event.offset(), block, i);
        block.storedCopyCounts[i] = saturatingIncrement(block.storedCopyCounts[i]);
        if (block.storedCopyCounts[i] == 2) {
            reportViolation(
                    GuaranteeViolation.TWICE,
                    describeMessage(event.id()) + ", again at " + describeLocation(event),
                    event.id());
        }
        if (block.queueKeys[i] != 0
                && (block.queueKeys[i] != event.queueKey() + 1 || block.offsets[i] != (int) event.offset())) {
            reportViolation(
                    GuaranteeViolation.MOVED,
                    describeMessage(event.id()) + " is at " + describeLocation(event),
                    event.id());
        }
        if (block.isSent(i)) {
            checkQueueOrder(event, block.kind(i), block, i, read);
        }
    }

    private static String describeLocation(HistoryEvent event) {
        return event.queueKey() + "@" + event.offset();
    }

    private void checkQueueOrder(HistoryEvent event, ChaosMessageKind kind, Block block, int i, QueueScan read) {
        long id = event.id();
        if (kind.isEnqueuedImmediately()) {
            if (block.sendEndTimes[i] != 0 && read.latestSendStartMillis > block.sendEndTimes[i]) {
                String description = describeMessage(id) + " follows a message that was sent after it was stored";
                reportViolation(GuaranteeViolation.DISORDER, description, id);
            }
            read.latestSendStartMillis = Math.max(read.latestSendStartMillis, block.sendStartTimes[i]);
        }
        if (kind == ChaosMessageKind.ORDERED || kind.isFifo()) {
            long key = kind.isFifo() ? table.messageGroup(id) : id >>> 32 << 32 | 0xffff_ffffL;
            if (kind.isFifo()
                    && queueByMessageGroup.merge(key, event.queueKey(), (known, now) -> known) != event.queueKey()) {
                String description = describeMessage(id) + " is in another queue than others of its message group: ";
                reportViolation(GuaranteeViolation.DISORDER, description + describeLocation(event), id);
            }
            Long before = read.highestMessageIds.get(key);
            if (before != null && before > id) {
                // A send with an unknown outcome may legitimately be stored late. So report the reordering only if the
                // send was acknowledged, or if the message is of the kind ORDERED, which must be in order in any case.
                if (kind == ChaosMessageKind.ORDERED || block.outcome(i) == RecordedSendOutcome.STORED) {
                    reportViolation(
                            GuaranteeViolation.DISORDER,
                            describeMessage(id) + " comes after number " + (int) (long) before,
                            id);
                }
                return;
            }
            if (before != null && kind.isFifo()) {
                consecutivePairs.add(new ConsecutivePair(before, id));
            }
            read.highestMessageIds.put(key, id);
        }
    }

    /**
     * Checks that no consumer group received the FIFO message {@code id} until the previous message of the same message
     * group, {@code before}, was acknowledged or dead-lettered.
     */
    private void checkFifoOrder(long before, long id, Set<DeadLetter> deadLettered) {
        Block block = table.blockContaining(id);
        int i = MessageHistoryTable.indexInBlock(id);
        Block blockBefore = table.blockContaining(before);
        int indexBefore = MessageHistoryTable.indexInBlock(before);
        for (ChaosConsumerGroup group : GROUPS) {
            if (!group.topic().isFifo()
                    || block.deliveryCount(group, i) == 0
                    || deadLettered.contains(new DeadLetter(group, before))) {
                continue;
            }
            int got = block.deliveriesOf(group.ordinal()).firstDeliveryTimes[i];
            int done = blockBefore.deliveriesOf(group.ordinal()).ackStartTimes[indexBefore];
            if (done == 0 || got < done) {
                String description = describeMessage(id) + " was delivered to " + group.groupName() + " while "
                        + describeMessage(before) + " was unacknowledged";
                anomalies.add(
                        GuaranteeViolation.OVERTAKEN, description, id, got - MessageHistoryTable.RUN_START_MILLIS);
            }
        }
    }

    // ---- final check

    /** The message counts of a run. The component names are fields of {@code result.json}. */
    public record Totals(
            long sent,
            long stored,
            long failed,
            @JsonProperty("unknown") long unknownOutcomes,
            @JsonProperty("unknownButStored") long storedWithUnknownOutcome,
            @JsonProperty("delivered") long deliveryCount,
            @JsonProperty("again") long redeliveryCount,
            long messageGroups) {}

    /**
     * Runs the final checks and returns the totals.
     *
     * @param groups the consumer groups that took part in the run
     * @param whole whether all queues were read to the end; if false, missing messages are not reported
     */
    public synchronized Totals finish(Set<ChaosConsumerGroup> groups, boolean whole) {
        trimTracker.countDeletedOffsets(table);
        for (OffsetJump jump : offsetJumps) {
            if (jump.offset > trimTracker.firstOffset(jump.queueKey)) {
                anomalies.add(GuaranteeViolation.SKIPPED, jump.description, -1, 0);
            }
        }
        offsetCommitChecker.check(anomalies, this::millisSinceRunStart);
        fifoChecker.check(table, anomalies);
        Set<DeadLetter> deadLettered = Set.copyOf(deadLetters);
        consecutivePairs.forEach(pair -> checkFifoOrder(pair.previousId, pair.id, deadLettered));
        deadLettered.forEach(this::checkDeadLetter);
        for (ChaosConsumerGroup group : groups) {
            int number = group.ordinal();
            // Tolerate some redeliveries, because acknowledgements can be lost when a connection or client fails.
            if (group != ChaosConsumerGroup.SEEKING
                    && redeliveryCounts[number] > 100
                    && redeliveryCounts[number] * 5 > ackedCounts[number]) {
                String description = group.groupName() + " got " + redeliveryCounts[number] + " of "
                        + ackedCounts[number] + " messages again long after it had acknowledged them";
                anomalies.add(GuaranteeViolation.AFTER_ACK, description, -1, 0);
            }
        }
        FinalMessageChecker verdict = new FinalMessageChecker(table, trimTracker, anomalies, groups, whole);
        return verdict.totals(deliveryCount, redeliveryCount, queueByMessageGroup.size());
    }

    /**
     * Reports a message that was dead-lettered before it had used up its delivery attempts. That is allowed in three
     * cases. A failover may have counted one extra attempt. An operator may have moved the message by hand. Or
     * retention was deleting the unacknowledged message, which dead-letters it immediately.
     */
    private void checkDeadLetter(DeadLetter deadLetter) {
        Block block = table.blockContaining(deadLetter.id);
        int i = MessageHistoryTable.indexInBlock(deadLetter.id);
        int times = block.deliveryCount(deadLetter.group, i);
        if (block.isSent(i)
                && block.kind(i) != ChaosMessageKind.STUCK
                && !trimTracker.mayBeTrimmed(block, i)
                && times + 1 < deadLetter.group.deliveryAttemptsMax()) {
            reportViolation(
                    GuaranteeViolation.LETTER_EARLY,
                    describeMessage(deadLetter.id) + " of " + deadLetter.group.groupName() + ", worked on " + times
                            + " times",
                    deadLetter.id);
        }
    }

    /**
     * Checks that the broker accounts for the messages that retention deleted before the consumer group got them. Call it
     * after all queues were read. Messages sent before the group's first delivery may precede its starting position.
     *
     * @param accounted the group's count of messages deleted unread, plus all dead letters that it ever had
     */
    public synchronized void checkDeletions(ChaosConsumerGroup group, long accounted) {
        trimTracker.countDeletedOffsets(table);
        int[] startMillis = {Integer.MAX_VALUE};
        IntStream.Builder missedSendMillis = IntStream.builder();
        table.forEach((first, block) -> {
            for (int i = 0; i < MessageHistoryTable.BLOCK_SIZE; i++) {
                if (block.deliveryCount(group, i) > 0) {
                    startMillis[0] =
                            Math.min(startMillis[0], block.deliveriesOf(group.ordinal()).firstDeliveryTimes[i]);
                } else if (block.isSent(i)
                        && block.mustBeDelivered(i)
                        && !block.isUncommitted(i)
                        && group.mustReceive(block.kind(i))
                        && block.storedCopyCounts[i] == 0
                        && trimTracker.mayBeTrimmed(block, i)) {
                    missedSendMillis.add(block.sendStartTimes[i]);
                }
            }
        });
        long missed = missedSendMillis
                .build()
                .filter(millis -> millis > startMillis[0])
                .count();
        if (missed > accounted) {
            String description =
                    group.groupName() + " missed " + missed + " messages, and the broker accounts for " + accounted;
            anomalies.add(GuaranteeViolation.UNCOUNTED, description, -1, 0);
        }
    }

    public synchronized boolean wasDelivered(ChaosConsumerGroup group, long id) {
        return table.blockContaining(id).deliveryCount(group, MessageHistoryTable.indexInBlock(id)) > 0;
    }

    /** Returns the number of messages that the consumer groups have yet to receive, summed over the groups. */
    public synchronized long outstandingMessageCount(Set<ChaosConsumerGroup> groups) {
        trimTracker.countDeletedOffsets(table);
        long[] count = new long[1];
        table.forEach((first, block) -> {
            for (int i = 0; i < MessageHistoryTable.BLOCK_SIZE; i++) {
                if (!block.isSent(i) || !block.mustBeDelivered(i) || trimTracker.mayBeTrimmed(block, i)) {
                    continue;
                }
                for (ChaosConsumerGroup group : groups) {
                    if (!group.isVerifiedFromOutputTopic()
                            && group.mustReceive(block.kind(i))
                            && block.deliveryCount(group, i) == 0) {
                        count[0]++;
                    }
                }
            }
        });
        return count[0];
    }

    /** Returns the number of messages that must end up in the dead-letter queue. */
    public synchronized long expectedDeadLetters() {
        long[] count = new long[1];
        table.forEach((first, block) -> {
            for (int i = 0; i < MessageHistoryTable.BLOCK_SIZE; i++) {
                if (block.isSent(i) && block.kind(i) == ChaosMessageKind.FAILING && block.mustBeDelivered(i)) {
                    count[0]++;
                }
            }
        });
        return count[0];
    }

    /** Returns when a message's send started, in milliseconds since the start of the run, or 0 if not yet known. */
    public synchronized long sendStartMillis(long id) {
        return table.sendStartMillis(id);
    }

    private String describeMessage(long id) {
        return table.describeMessage(id);
    }

    /** Records a guarantee violation for a message, timestamped with the start of the message's send. */
    private void reportViolation(GuaranteeViolation kind, String description, long id) {
        anomalies.add(kind, description, id, sendStartMillis(id));
    }
}
