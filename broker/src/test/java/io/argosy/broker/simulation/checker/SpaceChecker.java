package io.argosy.broker.simulation.checker;

import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Checks the order in which space is reclaimed, and that the disks of a majority justify each cut. It sees the sizes of log entries,
 * files and disks, and the requests of clients, but none of the broker's measurements. Its topics have no reserves.
 */
public final class SpaceChecker {

    /** A leader may not know of an event that is more recent. */
    private static final long DECISION_MILLIS = 2_000;

    /** The time that a due pass or a rejected send may wait while no fault has an effect. */
    private static final long PROGRESS_MILLIS = 20_000;

    /** A cut waits for one pass, during which more values are replaced. */
    private static final long PASS_MILLIS = 10_000;

    // Parts of the limit. A cut is an estimate, so the last two are 5% below the sizes that it aims for.
    private static final double MATERIAL_RATIO = 0.05;
    private static final double SMALL_TABLE_RATIO = 0.3;
    private static final double KEPT_RATIO = 0.7;
    private static final double RATIO_AFTER_UNREAD_CUT = 0.6;
    private static final double RATIO_AFTER_READ_CUT = 0.55;

    /** The kinds of data in the order of reclaiming. */
    private enum Kind {
        DELETED,
        EXPIRED,
        REPLACED,
        READ,
        UNREAD
    }

    private static final class Message {
        final long bytes;
        final long storedMillis;
        long commitRequestedMillis = Long.MAX_VALUE;
        long committedMillis = Long.MAX_VALUE;

        Message(long bytes, long storedMillis) {
            this.bytes = bytes;
            this.storedMillis = storedMillis;
        }
    }

    private static final class QueueModel {
        final List<Message> messages = new ArrayList<>();
        long retentionMillis;
        long deletedMillis = Long.MAX_VALUE;
        int startOffset;

        List<Message> retainedBelow(long offset) {
            return messages.subList(startOffset, (int) Math.max(startOffset, Math.min(offset, messages.size())));
        }
    }

    private final LongSupplier now;
    private final CapacityModel capacities = new CapacityModel();
    private final TableModel table = new TableModel();
    private final Map<Queue, QueueModel> queues = new LinkedHashMap<>();
    private final Map<String, Long> waitingSinceMillisByTopic = new TreeMap<>();
    private long maxLagMillis = Long.MAX_VALUE;
    private long faultsEndMillis;
    private long lastJobMillis = Long.MIN_VALUE;
    private boolean isRestored;

    SpaceChecker(LongSupplier now) {
        this.now = now;
    }

    public CapacityModel capacities() {
        return capacities;
    }

    public TableModel table() {
        return table;
    }

    private QueueModel model(Queue queue) {
        return queues.computeIfAbsent(queue, any -> new QueueModel());
    }

    public void addQueue(Queue queue, Duration retention) {
        model(queue).retentionMillis = retention.toMillis();
    }

    /** Sets the time after which a pass must remove a replaced value. */
    public void setMaxLag(long millis) {
        maxLagMillis = millis;
    }

    public long endOffset(Queue queue) {
        return model(queue).messages.size();
    }

    /** The message has a log entry of its own. */
    public void onStored(Queue queue, long entryBytes, long storedMillis) {
        model(queue).messages.add(new Message(entryBytes + RetentionChecker.FILE_OVERHEAD_BYTES, storedMillis));
    }

    /** The only consumer group of the queue commits an offset. */
    public void onCommitRequested(Queue queue, long offset) {
        model(queue)
                .retainedBelow(offset)
                .forEach(message ->
                        message.commitRequestedMillis = Math.min(message.commitRequestedMillis, now.getAsLong()));
    }

    public void onCommitted(Queue queue, long offset) {
        model(queue)
                .retainedBelow(offset)
                .forEach(message -> message.committedMillis = Math.min(message.committedMillis, now.getAsLong()));
    }

    public void onTopicDeleted(String topic) {
        queues.forEach((queue, model) -> {
            if (queue.topic().equals(topic) && !isDeleted(queue)) {
                model.deletedMillis = now.getAsLong();
            }
        });
        waitingSinceMillisByTopic.remove(topic);
    }

    public boolean isDeleted(Queue queue) {
        return model(queue).deletedMillis < Long.MAX_VALUE;
    }

    /** From now on, nothing expires, and compaction runs only to prevent a rejected send or the loss of an unread message. */
    public void onRestored() {
        isRestored = true;
    }

    public void onFileWritten() {
        lastJobMillis = now.getAsLong();
    }

    // ---- cuts

    /** The log has committed new start offsets, which a leader has proposed at the given time. */
    public void onCut(Map<Queue, Long> startOffsets, long millis) {
        Map<Kind, Long> before = bytesByKind(millis - DECISION_MILLIS);
        NavigableMap<Kind, Integer> lost = new TreeMap<>();
        startOffsets.forEach((queue, offset) -> {
            QueueModel model = model(queue);
            List<Message> deleted = model.retainedBelow(offset);
            deleted.forEach(message -> lost.merge(
                    kindOf(model, message, message.commitRequestedMillis, now.getAsLong() + DECISION_MILLIS),
                    1,
                    Integer::sum));
            model.startOffset += deleted.size();
        });
        if (lost.ceilingKey(Kind.READ) == null) {
            return;
        }
        Map<Kind, Long> after = bytesByKind(millis - DECISION_MILLIS);
        ruleBrokenByCut(lost.lastKey(), before, after, millis).ifPresent(rule -> {
            throw new RuleViolation(
                    rule,
                    "",
                    "a cut at " + millis + " ms deletes the messages " + lost + " and leaves the bytes " + after
                            + " of " + before + ". A majority holds " + capacities.limitBytes(millis)
                            + ", and the smallest disk " + capacities.lowestBytes(millis));
        });
    }

    /** Only data of the deleted kind or a later one justifies a cut. The data that would explain an unjustified cut names the rule. */
    private Optional<Rule> ruleBrokenByCut(Kind lost, Map<Kind, Long> before, Map<Kind, Long> after, long millis) {
        long limitBytes = capacities.limitBytes(millis);
        Kind firstNeeded = lost == Kind.READ && isRestored ? Kind.REPLACED : lost;
        double ratioAfter = lost == Kind.READ ? RATIO_AFTER_READ_CUT : RATIO_AFTER_UNREAD_CUT;
        BiPredicate<Kind, Long> isJustified = (first, limit) ->
                bytesFrom(first, before) > KEPT_RATIO * limit && bytesFrom(first, after) >= ratioAfter * limit;
        if (isJustified.test(firstNeeded, limitBytes)) {
            long reclaimableBytes = bytesFrom(Kind.DELETED, after)
                    - bytesFrom(Kind.REPLACED, after)
                    + (lost == Kind.READ
                            ? 0
                            : after.getOrDefault(Kind.READ, 0L) + table.replacedBytes(millis - PASS_MILLIS));
            return reclaimableBytes > MATERIAL_RATIO * limitBytes ? Optional.of(Rule.RECLAIM_ORDER) : Optional.empty();
        }
        if (isJustified.test(Kind.DELETED, limitBytes)) {
            return Optional.of(Rule.RECLAIM_ORDER);
        }
        if (capacities.lowestBytes(millis) < limitBytes) {
            return Optional.of(Rule.MAJORITY_LIMIT);
        }
        return Optional.of(lastJobMillis > millis - PASS_MILLIS ? Rule.JOB_SPACE : Rule.RETAINED);
    }

    private Kind kindOf(QueueModel queue, Message message, long readMillis, long atMillis) {
        if (queue.deletedMillis <= atMillis) {
            return Kind.DELETED;
        }
        if (!isRestored && message.storedMillis + queue.retentionMillis <= atMillis) {
            return Kind.EXPIRED;
        }
        return readMillis <= atMillis ? Kind.READ : Kind.UNREAD;
    }

    /** The current values of the table count as unread. */
    private Map<Kind, Long> bytesByKind(long atMillis) {
        Map<Kind, Long> bytes = new EnumMap<>(
                Map.of(Kind.REPLACED, table.replacedBytes(Long.MAX_VALUE), Kind.UNREAD, table.currentBytes()));
        for (QueueModel queue : queues.values()) {
            for (Message message : queue.retainedBelow(Long.MAX_VALUE)) {
                bytes.merge(kindOf(queue, message, message.committedMillis, atMillis), message.bytes, Long::sum);
            }
        }
        return bytes;
    }

    private static long bytesFrom(Kind first, Map<Kind, Long> bytes) {
        return EnumSet.range(first, Kind.UNREAD).stream()
                .mapToLong(kind -> bytes.getOrDefault(kind, 0L))
                .sum();
    }

    /** A replica must have exactly the messages that no checked cut has deleted. */
    public void checkRead(String replica, Queue queue, Set<Long> offsets) {
        long start = model(queue).startOffset;
        if (!offsets.equals(LongStream.range(start, endOffset(queue)).boxed().collect(Collectors.toSet()))) {
            throw new RuleViolation(
                    Rule.READABLE,
                    "",
                    "replica " + replica + " reads " + offsets + " from " + queue + ", which has " + start + " to "
                            + endOffset(queue));
        }
    }

    // ---- progress

    /** A fault may delay sends and jobs for so long. */
    public void allowDelay(long millis) {
        faultsEndMillis = Math.max(faultsEndMillis, now.getAsLong() + millis);
    }

    /** The producer keeps sending to the topic until a send is acknowledged. */
    public void onSent(String topic) {
        waitingSinceMillisByTopic.putIfAbsent(topic, now.getAsLong());
    }

    public void onAcknowledged(String topic) {
        waitingSinceMillisByTopic.remove(topic);
    }

    /** A send is rejected because the table has reached its own limit. */
    public void onTableBlocked(String reason) {
        if (now.getAsLong() > faultsEndMillis
                && table.currentBytes() < SMALL_TABLE_RATIO * capacities.limitBytes(now.getAsLong())) {
            throw new RuleViolation(
                    Rule.RECLAIM_ORDER,
                    "",
                    "the table has " + table.currentBytes() + " current and " + table.replacedBytes(Long.MAX_VALUE)
                            + " replaced bytes, but: " + reason);
        }
    }

    /** Checks that neither a full storage nor a backup outage stops sends or a due compaction. */
    public void checkProgress() {
        long dueMillis = now.getAsLong() - PROGRESS_MILLIS;
        if (dueMillis > faultsEndMillis) {
            findUnfinished(dueMillis, dueMillis - maxLagMillis).ifPresent(violation -> {
                throw violation;
            });
        }
    }

    Optional<RuleViolation> findUnfinished() {
        return findUnfinished(Long.MAX_VALUE, Long.MAX_VALUE - maxLagMillis);
    }

    private Optional<RuleViolation> findUnfinished(long sentBeforeMillis, long replacedBeforeMillis) {
        if (!isRestored && table.replacedBytes(replacedBeforeMillis) > 0) {
            return Optional.of(new RuleViolation(Rule.COMPACTION_ENDS, "", "a pass is overdue at " + describeNow()));
        }
        return waitingSinceMillisByTopic.entrySet().stream()
                .filter(waiting -> waiting.getValue() < sentBeforeMillis)
                .findFirst()
                .map(waiting -> new RuleViolation(
                        Rule.NOT_BLOCKED,
                        "",
                        waiting.getKey() + " accepts no send from " + waiting.getValue() + " to " + describeNow()));
    }

    private String describeNow() {
        long millis = now.getAsLong();
        return millis + " ms, with the bytes " + bytesByKind(millis) + " and a limit of "
                + capacities.limitBytes(millis);
    }
}
