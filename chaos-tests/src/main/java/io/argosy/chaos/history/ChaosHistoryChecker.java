package io.argosy.chaos.history;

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
 * added as {@link HistoryEvent#found} events. Thread-safe.
 */
@SuppressWarnings("EnumOrdinal") // Enum ordinals are safe, because they are not kept beyond one test run.
public final class ChaosHistoryChecker {

    private static final ChaosConsumerGroup[] GROUPS = ChaosConsumerGroup.values();

    /** The maximum time for a consumer's acknowledgement to reach the broker while there is a leader. */
    private static final int ACK_MILLIS = 5_000;

    /** The progress of reading one queue from start to end, which the test does after the workload has stopped. */
    private static final class QueueScan {
        private long next = -1;
        /** The latest time at which a producer started to send any of the messages read from this queue so far. */
        private int newestBegan;
        /**
         * The highest message ID read from this queue so far, used to detect reordering. FIFO messages are tracked per
         * message group (ordering key), and other ordered messages per producer.
         */
        private final Map<Long, Long> newest = new HashMap<>();
    }

    /**
     * A pull consumer skipped ahead to {@code offset}, which is valid only if retention deleted the skipped messages.
     */
    private record OffsetJump(int place, long offset, String what) {}

    /** Two messages of one message group that are consecutive in the log. */
    private record ConsecutivePair(long before, long id) {}

    private record DeadLetter(ChaosConsumerGroup group, long id) {}

    private final long baseNanos;
    private final long baseMillis;
    private final MessageHistoryTable ledger = new MessageHistoryTable();
    private final Map<Integer, QueueScan> queues = new HashMap<>();
    /** The offset that each pull consumer should receive next, keyed first by consumer and then by queue. */
    private final Map<Long, Map<Integer, Long>> readers = new HashMap<>();

    private final List<OffsetJump> jumps = new ArrayList<>();
    private final OffsetCommitChecker commits = new OffsetCommitChecker();
    private final RetentionTrimTracker trims = new RetentionTrimTracker();
    /** The queue in which each FIFO message group was first found. All messages of the group must be in that queue. */
    private final Map<Long, Integer> sequences = new HashMap<>();
    /** The number of messages that each consumer group has acknowledged. */
    private final long[] done = new long[GROUPS.length];

    private final long[] again = new long[GROUPS.length];
    private final FifoExclusivityChecker turns = new FifoExclusivityChecker();
    /** Each FIFO message, paired with the previous message of the same message group. */
    private final List<ConsecutivePair> neighbours = new ArrayList<>();

    private final List<DeadLetter> deadLetters = new ArrayList<>();
    private final AnomalyCollector anomalies = new AnomalyCollector();
    private long delivered;
    private long deliveredAgain;

    /**
     * Creates a checker for a test run. The two arguments give the start of the run on the monotonic clock and on the
     * wall clock.
     */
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
    public long millis(long nanos) {
        return (nanos - baseNanos) / 1_000_000;
    }

    private int short32(long nanos) {
        return (int) millis(nanos) + MessageHistoryTable.BEGIN_MILLIS;
    }

    private int day(long millis) {
        return (int) (millis - baseMillis) + MessageHistoryTable.BEGIN_MILLIS;
    }

    /**
     * Records a period during which the test made a leader, connection or client fail. The broker is allowed to
     * redeliver messages that it delivered during that period.
     */
    public synchronized void faulty(long fromNanos, long toNanos) {
        turns.faulty(fromNanos - baseNanos, toNanos - baseNanos);
    }

    /** Records an election that took place shortly after the given time. */
    public synchronized void leaderChanged(long earliestNanos) {
        turns.leaderChanged(earliestNanos - baseNanos);
    }

    /** Records that a client process has exited. */
    public synchronized void clientDied(long client, long nowNanos) {
        turns.died(client, nowNanos - baseNanos);
    }

    /** Records a period in which a client process was suspended. */
    public synchronized void clientPaused(long client, long fromNanos, long toNanos) {
        turns.paused(client, fromNanos - baseNanos, toNanos - baseNanos);
    }

    /**
     * Records that consumers are shutting down from now on, so their messages may be redelivered to other consumers.
     */
    public synchronized void consumersLeave(long nowNanos) {
        turns.closed(nowNanos - baseNanos);
    }

    /** Records that retention has deleted a queue's messages before the given offset. */
    public synchronized void begins(int place, long offset) {
        trims.begins(place, offset);
    }

    // ---- events

    public synchronized void add(HistoryEvent fact) {
        switch (fact.kind()) {
            case BEGINS -> at(fact).put(fact.place(), fact.offset());
            case POLLED -> polled(fact);
            case COMMITTED -> commits.committed(fact);
            case RESUMED -> commits.resumed(fact);
            case BROKEN -> anomalies.add(GuaranteeViolation.CORRUPT, "at " + location(fact), -1, 0);
            default -> {
                if (MessageHistoryTable.isValidId(fact.id())) {
                    ofMessage(fact, ledger.block(fact.id()), MessageHistoryTable.index(fact.id()));
                } else {
                    anomalies.add(GuaranteeViolation.PHANTOM, "id " + fact.id(), -1, 0);
                }
            }
        }
    }

    private void ofMessage(HistoryEvent fact, Block block, int i) {
        switch (fact.kind()) {
            case SENT -> {
                block.sorts[i] = (byte) (fact.which() + 1);
                block.began[i] = short32(fact.beganNanos());
                block.tags[i] = (int) fact.offset();
                if (fact.millis() != 0) {
                    block.due[i] = day(fact.millis());
                }
            }
            case STORED -> {
                raiseOutcome(block, i, RecordedSendOutcome.STORED);
                block.ended[i] = short32(fact.endedNanos());
                if (fact.place() >= 0) {
                    block.places[i] = fact.place() + 1;
                    block.offsets[i] = (int) fact.offset();
                }
            }
            case NEVER -> raiseOutcome(block, i, RecordedSendOutcome.NEVER);
            case UNKNOWN -> raiseOutcome(block, i, RecordedSendOutcome.UNKNOWN);
            case UNSURE -> raiseOutcome(block, i, RecordedSendOutcome.UNSURE);
            case ENDING -> block.due[i] = earlier(block.due[i], short32(fact.beganNanos()));
            case DELIVERED -> delivered(fact, block.seenBy(fact.which()), i);
            case ACKNOWLEDGING -> {
                GroupDeliveries unused = done(fact, block, i);
                workEnds(fact);
            }
            case FAILED -> workEnds(fact);
            case ACKNOWLEDGED -> {
                GroupDeliveries seen = done(fact, block, i);
                seen.acknowledged[i] = earlier(seen.acknowledged[i], short32(fact.endedNanos()));
                workEnds(fact);
            }
            case FOUND -> found(fact, block, i);
            case LETTER -> {
                block.deadLetters[i] = increment(block.deadLetters[i]);
                deadLetters.add(new DeadLetter(GROUPS[fact.which()], fact.id()));
            }
            case NOTHING, BEGINS, POLLED, COMMITTED, RESUMED, BROKEN ->
                throw new IllegalArgumentException(fact + " refers to no message");
        }
    }

    private void workEnds(HistoryEvent fact) {
        if (GROUPS[fact.which()].topic().isFifo()) {
            turns.ends(fact.which(), fact.offset(), fact.id(), fact.beganNanos() - baseNanos);
        }
    }

    private GroupDeliveries done(HistoryEvent fact, Block block, int i) {
        GroupDeliveries seen = block.seenBy(fact.which());
        done[fact.which()] += seen.acknowledging[i] == 0 ? 1 : 0;
        seen.acknowledging[i] = earlier(seen.acknowledging[i], short32(fact.beganNanos()));
        return seen;
    }

    private static void raiseOutcome(Block block, int i, RecordedSendOutcome fate) {
        block.fates[i] = (byte) Math.max(block.fates[i], fate.ordinal());
    }

    private static int earlier(int known, int now) {
        return known == 0 ? now : Math.min(known, now);
    }

    private static byte increment(byte count) {
        return (byte) Math.min(100, count + 1);
    }

    private void delivered(HistoryEvent fact, GroupDeliveries seen, int i) {
        if (fact.which() != ChaosConsumerGroup.SEEKING.ordinal()) {
            delivered++;
            deliveredAgain += seen.times[i] > 0 ? 1 : 0;
        }
        if (GROUPS[fact.which()].topic().isFifo()) {
            turns.begins(fact.which(), fact.offset(), fact.id(), fact.endedNanos() - baseNanos);
        }
        seen.times[i] = increment(seen.times[i]);
        if (seen.acknowledging[i] != 0 && short32(fact.endedNanos()) > seen.acknowledging[i] + ACK_MILLIS) {
            again[fact.which()]++;
        }
        seen.got[i] = earlier(seen.got[i], short32(fact.endedNanos()));
        seen.gotDay[i] = earlier(seen.gotDay[i], day(fact.millis()));
        if (fact.beganNanos() != 0) {
            seen.asked[i] = Math.max(seen.asked[i], short32(fact.beganNanos()));
        }
    }

    /**
     * Returns, for each queue, the offset that a pull consumer should receive next. The event identifies the consumer
     * by both process and consumer group, because one process can consume for several groups.
     */
    private Map<Integer, Long> at(HistoryEvent fact) {
        return readers.computeIfAbsent(fact.id() << 8 | fact.which(), first -> new HashMap<>());
    }

    private void polled(HistoryEvent fact) {
        Long next = at(fact).put(fact.place(), fact.offset() + 1);
        if (next != null && fact.offset() == next) {
            return;
        }
        String what = "reader " + fact.id() + " got " + location(fact) + " where " + next + " belongs";
        if (next == null || fact.offset() < next) {
            anomalies.add(GuaranteeViolation.SKIPPED, what, -1, 0);
        } else {
            jumps.add(new OffsetJump(fact.place(), fact.offset(), what));
        }
    }

    // ---- events from reading all queues at the end of the test

    private void found(HistoryEvent fact, Block block, int i) {
        QueueScan read = queues.computeIfAbsent(fact.place(), first -> new QueueScan());
        long expected = read.next < 0 ? trims.begin(fact.place()) : read.next;
        if (fact.offset() != expected) {
            report(GuaranteeViolation.GAP, location(fact) + " comes where " + expected + " belongs", fact.id());
        }
        read.next = fact.offset() + 1;
        trims.found(fact.place(), fact.offset(), block, i);
        block.copies[i] = increment(block.copies[i]);
        if (block.copies[i] == 2) {
            report(GuaranteeViolation.TWICE, text(fact.id()) + ", again at " + location(fact), fact.id());
        }
        if (block.places[i] != 0 && (block.places[i] != fact.place() + 1 || block.offsets[i] != (int) fact.offset())) {
            report(GuaranteeViolation.MOVED, text(fact.id()) + " is at " + location(fact), fact.id());
        }
        if (block.isSent(i)) {
            inOrder(fact, block.sort(i), block, i, read);
        }
    }

    private static String location(HistoryEvent fact) {
        return fact.place() + "@" + fact.offset();
    }

    private void inOrder(HistoryEvent fact, ChaosMessageKind sort, Block block, int i, QueueScan read) {
        long id = fact.id();
        if (sort.isPlacedAtOnce()) {
            if (block.ended[i] != 0 && read.newestBegan > block.ended[i]) {
                report(
                        GuaranteeViolation.DISORDER,
                        text(id) + " follows a message that was sent after it was stored",
                        id);
            }
            read.newestBegan = Math.max(read.newestBegan, block.began[i]);
        }
        if (sort == ChaosMessageKind.ORDERED || sort.isFifo()) {
            long key = sort.isFifo() ? ledger.messageGroup(id) : id >>> 32 << 32 | 0xffff_ffffL;
            if (sort.isFifo() && sequences.merge(key, fact.place(), (known, now) -> known) != fact.place()) {
                report(
                        GuaranteeViolation.DISORDER,
                        text(id) + " is in another queue than others of its message group: " + location(fact),
                        id);
            }
            Long before = read.newest.get(key);
            if (before != null && before > id) {
                // A send with an unknown outcome may legitimately be stored late. So report the reordering only if the
                // send was acknowledged, or if the message is of the kind ORDERED, which must be in order in any case.
                if (sort == ChaosMessageKind.ORDERED || block.fate(i) == RecordedSendOutcome.STORED) {
                    report(GuaranteeViolation.DISORDER, text(id) + " comes after number " + (int) (long) before, id);
                }
                return;
            }
            if (before != null && sort.isFifo()) {
                neighbours.add(new ConsecutivePair(before, id));
            }
            read.newest.put(key, id);
        }
    }

    /**
     * Checks that no consumer group received the FIFO message {@code id} until the previous message of the same message
     * group, {@code before}, was acknowledged or dead-lettered.
     */
    private void checkFifoOrder(long before, long id, Set<DeadLetter> buried) {
        Block block = ledger.block(id);
        int i = MessageHistoryTable.index(id);
        Block blockBefore = ledger.block(before);
        int indexBefore = MessageHistoryTable.index(before);
        for (ChaosConsumerGroup group : GROUPS) {
            if (!group.topic().isFifo()
                    || block.times(group, i) == 0
                    || buried.contains(new DeadLetter(group, before))) {
                continue;
            }
            int got = block.seenBy(group.ordinal()).got[i];
            int done = blockBefore.seenBy(group.ordinal()).acknowledging[indexBefore];
            if (done == 0 || got < done) {
                anomalies.add(
                        GuaranteeViolation.OVERTAKEN,
                        text(id) + " was delivered to " + group.title() + " while " + text(before)
                                + " was unacknowledged",
                        id,
                        got - MessageHistoryTable.BEGIN_MILLIS);
            }
        }
    }

    // ---- final check

    /** The message counts of a run. The component names are fields of {@code result.json}. */
    public record Totals(
            long sent,
            long stored,
            long failed,
            long unknown,
            long unknownButStored,
            long delivered,
            long again,
            long messageGroups) {}

    /**
     * Runs the final checks and returns the totals.
     *
     * @param groups the consumer groups that took part in the run
     * @param whole whether all queues were read to the end; if false, missing messages are not reported
     */
    public synchronized Totals finish(Set<ChaosConsumerGroup> groups, boolean whole) {
        for (OffsetJump jump : jumps) {
            if (jump.offset > trims.begin(jump.place)) {
                anomalies.add(GuaranteeViolation.SKIPPED, jump.what, -1, 0);
            }
        }
        commits.check(anomalies, this::millis);
        turns.check(ledger, anomalies);
        Set<DeadLetter> buried = Set.copyOf(deadLetters);
        neighbours.forEach(pair -> checkFifoOrder(pair.before, pair.id, buried));
        buried.forEach(this::checkDeadLetter);
        for (ChaosConsumerGroup group : groups) {
            int number = group.ordinal();
            // Tolerate some redeliveries, because acknowledgements can be lost when a connection or client fails.
            if (group != ChaosConsumerGroup.SEEKING && again[number] > 100 && again[number] * 5 > done[number]) {
                anomalies.add(
                        GuaranteeViolation.AFTER_ACK,
                        group.title() + " got " + again[number] + " of " + done[number]
                                + " messages again long after it had acknowledged them",
                        -1,
                        0);
            }
        }
        FinalMessageChecker verdict = new FinalMessageChecker(ledger, trims, anomalies, groups, whole);
        return verdict.totals(delivered, deliveredAgain, sequences.size());
    }

    /**
     * Reports a message that was dead-lettered before it had used up its delivery attempts. That is allowed in three
     * cases. A failover may have counted one extra attempt. An operator may have moved the message by hand. Or
     * retention was deleting the unacknowledged message, which dead-letters it immediately.
     */
    private void checkDeadLetter(DeadLetter letter) {
        Block block = ledger.block(letter.id);
        int i = MessageHistoryTable.index(letter.id);
        int times = block.times(letter.group, i);
        if (block.isSent(i)
                && block.sort(i) != ChaosMessageKind.STUCK
                && !trims.mayBeTrimmed(block, i)
                && times + 1 < letter.group.attempts()) {
            report(
                    GuaranteeViolation.LETTER_EARLY,
                    text(letter.id) + " of " + letter.group.title() + ", worked on " + times + " times",
                    letter.id);
        }
    }

    /**
     * Checks that the broker accounts for the messages that retention deleted before the consumer group got them. Call it
     * after all queues were read. Messages sent before the group's first delivery may precede its starting position.
     *
     * @param accounted the group's count of messages deleted unread, plus all dead letters that it ever had
     */
    public synchronized void checkDeletions(ChaosConsumerGroup group, long accounted) {
        int[] startMillis = {Integer.MAX_VALUE};
        IntStream.Builder missedSendMillis = IntStream.builder();
        ledger.forEach((first, block) -> {
            for (int i = 0; i < MessageHistoryTable.BLOCK; i++) {
                if (block.times(group, i) > 0) {
                    startMillis[0] = Math.min(startMillis[0], block.seenBy(group.ordinal()).got[i]);
                } else if (block.isSent(i)
                        && block.mustBeDelivered(i)
                        && !block.isUncommitted(i)
                        && group.mustGet(block.sort(i))
                        && block.copies[i] == 0
                        && trims.mayBeTrimmed(block, i)) {
                    missedSendMillis.add(block.began[i]);
                }
            }
        });
        long missed = missedSendMillis
                .build()
                .filter(millis -> millis > startMillis[0])
                .count();
        if (missed > accounted) {
            anomalies.add(
                    GuaranteeViolation.UNCOUNTED,
                    group.title() + " missed " + missed + " messages, and the broker accounts for " + accounted,
                    -1,
                    0);
        }
    }

    /** Returns whether the message was ever delivered to the consumer group. */
    public synchronized boolean wasDelivered(ChaosConsumerGroup group, long id) {
        return ledger.block(id).times(group, MessageHistoryTable.index(id)) > 0;
    }

    /**
     * Returns how many messages the given consumer groups have yet to receive. A message counts once for each group
     * that is still missing it.
     */
    public synchronized long awaited(Set<ChaosConsumerGroup> groups) {
        long[] count = new long[1];
        ledger.forEach((first, block) -> {
            for (int i = 0; i < MessageHistoryTable.BLOCK; i++) {
                if (!block.isSent(i) || !block.mustBeDelivered(i) || trims.mayBeTrimmed(block, i)) {
                    continue;
                }
                for (ChaosConsumerGroup group : groups) {
                    if (!group.isReadInTheEnd() && group.mustGet(block.sort(i)) && block.times(group, i) == 0) {
                        count[0]++;
                    }
                }
            }
        });
        return count[0];
    }

    /** Returns the number of messages that must end up in the dead-letter queue. */
    public synchronized long failing() {
        long[] count = new long[1];
        ledger.forEach((first, block) -> {
            for (int i = 0; i < MessageHistoryTable.BLOCK; i++) {
                if (block.isSent(i) && block.sort(i) == ChaosMessageKind.FAILING && block.mustBeDelivered(i)) {
                    count[0]++;
                }
            }
        });
        return count[0];
    }

    /** Returns when a message's send started, in milliseconds since the start of the run, or 0 if not yet known. */
    public synchronized long beganMillis(long id) {
        return ledger.beganMillis(id);
    }

    private String text(long id) {
        return ledger.text(id);
    }

    /** Records a guarantee violation for a message, timestamped with the start of the message's send. */
    private void report(GuaranteeViolation kind, String what, long id) {
        anomalies.add(kind, what, id, beganMillis(id));
    }
}
