package io.argosy.broker.simulation.checker;

import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.broker.simulation.checker.NeedModel.Message;
import io.argosy.broker.simulation.checker.NeedModel.QueueModel;
import io.argosy.broker.simulation.checker.NeedModel.Topic;
import java.util.ArrayList;
import java.util.Collection;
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
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Judges deletions and rejected sends by the {@link NeedModel}, and checks that the disks of a majority justify each cut. It sees the
 * sizes of log entries, files and disks, but none of the broker's measurements. Its topics have no reserves.
 */
public final class SpaceChecker {

    /** The time that a due pass or a rejected send may wait while no fault has an effect. */
    private static final long PROGRESS_MILLIS = 20_000;

    /** A cut waits for one pass, during which more values are replaced. */
    private static final long PASS_MILLIS = 10_000;

    // Parts of the limit. A cut is an estimate, so the last two are 5% below the sizes that it aims for.
    private static final double MATERIAL_RATIO = 0.05;
    private static final double SMALL_TABLE_RATIO = 0.3;
    private static final double UNDELETABLE_RATIO = 0.8;
    private static final double KEPT_RATIO = 0.7;
    private static final double RATIO_AFTER_UNREAD_CUT = 0.6;
    private static final double RATIO_AFTER_READ_CUT = 0.55;

    /** A topic's share is this part of the space for undeletable messages that the other topics leave. */
    private static final double SHARE_RATIO = 0.75;

    /** The model's sizes are upper bounds, which exceed the real ones by up to this factor. */
    private static final double SIZE_ERROR_FACTOR = 1.15;

    private final LongSupplier now;
    private final NeedModel needs;
    private final Consumer<String> eventCounter;
    private final CapacityModel capacities = new CapacityModel();
    private final TableModel table = new TableModel();
    private final Map<String, Long> waitingSinceMillisByTopic = new TreeMap<>();

    /** By need, the last time at which the messages with at least that need may not have fitted. */
    private final Map<Need, Long> fullMillis = new EnumMap<>(Need.class);

    private long maxLagMillis = Long.MAX_VALUE;
    private long faultsEndMillis;
    private long lastJobMillis = Long.MIN_VALUE;
    private boolean isRestored;

    SpaceChecker(LongSupplier now, NeedModel needs, Consumer<String> eventCounter) {
        this.now = now;
        this.needs = needs;
        this.eventCounter = eventCounter;
    }

    public CapacityModel capacities() {
        return capacities;
    }

    public TableModel table() {
        return table;
    }

    /** Sets the time after which a pass must remove a replaced value. */
    public void setMaxLag(long millis) {
        maxLagMillis = millis;
    }

    /** From now on, nothing expires, and compaction runs only to prevent a rejected send or the loss of an unread message. */
    public void onRestored() {
        isRestored = true;
        needs.suspendExpiry();
    }

    public void onFileWritten() {
        lastJobMillis = now.getAsLong();
    }

    // ---- sends

    /** The broker has accepted a send, which takes so many bytes of the log. */
    public void onStored(Queue queue, long entryBytes, long storedMillis, Optional<String> transaction) {
        Topic topic = needs.topic(queue.topic());
        if (topic.settings.protectsUnread()) {
            checkBelowShare(topic);
        }
        needs.onStored(queue, entryBytes, storedMillis).transaction =
                transaction.map(needs::transaction).orElse(null);
    }

    /** The broker has moved a message to the consumer group's dead-letter queue. */
    public void onDeadLettered(String group, Queue from, long offset, Queue to, long entryBytes, long storedMillis) {
        needs.onDeadLettered(group, needs.message(from, offset), needs.onStored(to, entryBytes, storedMillis));
        eventCounter.accept("dead letters");
    }

    private void checkBelowShare(Topic topic) {
        long bytes = bytesOfAll(message -> message.origin == topic && needs.lowestNeed(message) == Need.UNDELETABLE);
        long limitBytes = capacities.limitBytes(now.getAsLong());
        if (bytes > SIZE_ERROR_FACTOR * SHARE_RATIO * UNDELETABLE_RATIO * limitBytes) {
            throw new RuleViolation(
                    Rule.SHARE_ENFORCED,
                    "",
                    topic.name + " accepts a send with " + bytes + " undeletable bytes at " + describeNow());
        }
    }

    private boolean mayFillShare(Topic topic) {
        long millis = now.getAsLong();
        Predicate<Message> isUndeletable = message -> needs.highestNeed(message, millis) == Need.UNDELETABLE;
        long ownBytes = bytesOfAll(message -> message.origin == topic && isUndeletable.test(message));
        long otherBytes = bytesOfAll(isUndeletable) - ownBytes + table.currentBytes();
        long limitBytes = capacities.limitBytes(millis);
        return topic.settings.protectsUnread()
                && ownBytes + MATERIAL_RATIO * limitBytes
                        >= SHARE_RATIO * (UNDELETABLE_RATIO * limitBytes - otherBytes);
    }

    // ---- deletions

    /** The log has committed new start offsets, which a leader has proposed at the given time. */
    public void onCut(Map<Queue, Long> startOffsets, long millis) {
        Map<Need, Long> before = bytesByNeed(millis);
        recordFullness(before, millis);
        List<Message> deleted = new ArrayList<>();
        startOffsets.forEach((queue, offset) ->
                deleted.addAll(needs.queue(queue).retained.headMap(offset).values()));
        NavigableMap<Need, Integer> lost = new TreeMap<>();
        Map<Topic, Need> lostByTopic = new LinkedHashMap<>();
        for (Message message : deleted) {
            Need need = delete(message);
            lost.merge(need, 1, Integer::sum);
            lostByTopic.merge(message.topic, need, (one, other) -> one.isAtLeast(other) ? one : other);
        }
        if (lost.ceilingKey(Need.FINISHED) == null) {
            return;
        }
        eventCounter.accept("cuts of " + lost.lastKey() + " messages");
        Map<Need, Long> after = bytesByNeed(millis);
        Optional<Rule> broken = ruleBrokenByCut(lost.lastKey(), before, after, millis)
                .or(() -> ruleBrokenByChoice(lostByTopic, millis));
        if (broken.isPresent()) {
            throw new RuleViolation(
                    broken.get(),
                    "",
                    "a cut at " + millis + " ms deletes the messages " + lost + " and leaves the bytes " + after
                            + " of " + before + ". A majority holds " + capacities.limitBytes(millis)
                            + ", and the smallest disk " + capacities.lowestBytes(millis));
        }
    }

    private Need delete(Message message) {
        Need need = needs.lowestNeed(message);
        if (need == Need.UNDELETABLE) {
            throw new RuleViolation(
                    Rule.UNDELETABLE,
                    "",
                    message + ", which was sent to " + message.origin.name + ", is deleted at " + describeNow());
        }
        needs.onDeleted(message);
        return need;
    }

    /** Only data that is needed as much as the deleted data justifies a cut. The data that would explain an unjustified cut names the rule. */
    private Optional<Rule> ruleBrokenByCut(Need lost, Map<Need, Long> before, Map<Need, Long> after, long millis) {
        long limitBytes = capacities.limitBytes(millis);
        boolean losesNeeded = lost.isAtLeast(Need.REPLAYABLE);
        Need firstKept = losesNeeded ? Need.REPLAYABLE : isRestored ? Need.REPLACED : Need.FINISHED;
        double ratioAfter = losesNeeded ? RATIO_AFTER_UNREAD_CUT : RATIO_AFTER_READ_CUT;
        BiPredicate<Need, Long> isJustified = (first, limit) ->
                bytesFrom(first, before) > KEPT_RATIO * limit && bytesFrom(first, after) >= ratioAfter * limit;
        if (isJustified.test(firstKept, limitBytes)) {
            long reclaimableBytes = bytesFrom(Need.DELETED, after) - bytesFrom(Need.REPLACED, after);
            if (losesNeeded) {
                reclaimableBytes += table.replacedBytes(millis - PASS_MILLIS);
                for (Topic topic : needs.topics()) {
                    reclaimableBytes += leadingBytes(topic, Need.FINISHED, millis);
                }
            }
            // If the needed messages alone still exceed the limit, no order of reclaiming could have saved the lost
            // ones.
            boolean wasUnavoidable = bytesFrom(Need.REPLAYABLE, after) > limitBytes;
            return reclaimableBytes > MATERIAL_RATIO * limitBytes && !wasUnavoidable
                    ? Optional.of(Rule.RECLAIM_ORDER)
                    : Optional.empty();
        }
        if (isJustified.test(Need.DELETED, limitBytes)) {
            return Optional.of(Rule.RECLAIM_ORDER);
        }
        if (capacities.lowestBytes(millis) < limitBytes) {
            return Optional.of(Rule.MAJORITY_LIMIT);
        }
        return Optional.of(lastJobMillis > millis - PASS_MILLIS ? Rule.JOB_SPACE : Rule.RETAINED);
    }

    /** A topic may lose needed messages only down to the size to which all topics would have to be cut. */
    private Optional<Rule> ruleBrokenByChoice(Map<Topic, Need> lostByTopic, long millis) {
        long limitBytes = capacities.limitBytes(millis);
        long materialBytes = (long) (MATERIAL_RATIO * limitBytes);
        for (Map.Entry<Topic, Need> lost : lostByTopic.entrySet()) {
            Topic topic = lost.getKey();
            if (lost.getValue() == Need.UNREAD && leadingBytes(topic, Need.REPLAYABLE, millis) > materialBytes) {
                return Optional.of(Rule.RECLAIM_ORDER);
            }
            if (lost.getValue().isAtLeast(Need.REPLAYABLE)
                    && neededBytesIfCutTo(bytesOf(topic.retained(), any -> true) + materialBytes, millis)
                            < RATIO_AFTER_UNREAD_CUT * limitBytes) {
                return Optional.of(Rule.LARGEST_FIRST);
            }
        }
        return Optional.empty();
    }

    private long neededBytesIfCutTo(long topicBytes, long millis) {
        long bytes = table.currentBytes();
        for (Topic topic : needs.topics()) {
            List<Message> retained = topic.retained();
            long needed = bytesOf(
                    retained, message -> needs.highestNeed(message, millis).isAtLeast(Need.REPLAYABLE));
            long undeletable = bytesOf(retained, message -> needs.highestNeed(message, millis) == Need.UNDELETABLE);
            bytes += Math.max(undeletable, Math.min(needed, topicBytes));
        }
        return bytes;
    }

    /** Returns the size of the messages with the need that precede all more needed ones, so that a cut alone can free them. */
    private long leadingBytes(Topic topic, Need need, long millis) {
        long bytes = 0;
        for (QueueModel queue : topic.queues) {
            for (Message message : queue.retained.values()) {
                Need highest = needs.highestNeed(message, millis);
                if (!need.isAtLeast(highest)) {
                    break;
                }
                // A job may already have freed the space of an aborted record.
                bytes += highest == need && message.isSurelyCommitted() ? message.bytes : 0;
            }
        }
        return bytes;
    }

    /** The first replica to apply a job has these offsets left. Only acknowledged and aborted messages may leave gaps. */
    public void onOffsetsAfterJob(Queue queue, Set<Long> offsets) {
        long millis = now.getAsLong();
        List<Message> removed = needs.queue(queue).retained.values().stream()
                .filter(message -> !offsets.contains(message.offset))
                .toList();
        if (!removed.isEmpty()) {
            recordFullness(bytesByNeed(millis), millis);
        }
        for (Message message : removed) {
            Need need = delete(message);
            if (!message.isSurelyCommitted() || !need.isAtLeast(Need.FINISHED)) {
                continue;
            }
            eventCounter.accept("messages removed behind an unfinished one");
            Need firstKept = need == Need.FINISHED ? Need.REPLACED : need;
            if (need == Need.UNREAD || !wasFullSince(firstKept, millis - PROGRESS_MILLIS)) {
                throw new RuleViolation(
                        need == Need.UNREAD ? Rule.READABLE : Rule.RETAINED,
                        "",
                        "a job removes " + message + ", which is " + need + ", at " + describeNow());
            }
        }
    }

    private void recordFullness(Map<Need, Long> bytes, long millis) {
        long limitBytes = capacities.limitBytes(millis);
        for (Need need : Need.values()) {
            if (bytesFrom(need, bytes) > KEPT_RATIO * limitBytes) {
                fullMillis.put(need, now.getAsLong());
            }
        }
    }

    private boolean wasFullSince(Need firstKept, long millis) {
        return fullMillis.getOrDefault(firstKept, Long.MIN_VALUE) >= millis;
    }

    boolean wasFullOfNeededMessagesSince(long millis) {
        recordFullness(bytesByNeed(now.getAsLong()), now.getAsLong());
        return wasFullSince(Need.REPLAYABLE, millis);
    }

    /** Uses the highest needs. The current values of the table are undeletable. */
    private Map<Need, Long> bytesByNeed(long millis) {
        Map<Need, Long> bytes = new EnumMap<>(
                Map.of(Need.REPLACED, table.replacedBytes(Long.MAX_VALUE), Need.UNDELETABLE, table.currentBytes()));
        for (Topic topic : needs.topics()) {
            for (Message message : topic.retained()) {
                bytes.merge(needs.highestNeed(message, millis), message.bytes, Long::sum);
            }
        }
        return bytes;
    }

    private static long bytesFrom(Need first, Map<Need, Long> bytes) {
        return EnumSet.range(first, Need.UNDELETABLE).stream()
                .mapToLong(need -> bytes.getOrDefault(need, 0L))
                .sum();
    }

    private long bytesOfAll(Predicate<Message> filter) {
        return needs.topics().stream()
                .mapToLong(topic -> bytesOf(topic.retained(), filter))
                .sum();
    }

    private static long bytesOf(Collection<Message> messages, Predicate<Message> filter) {
        return messages.stream()
                .filter(filter)
                .mapToLong(message -> message.bytes)
                .sum();
    }

    /** A replica must have exactly the committed messages that no checked deletion has removed. */
    public void checkRead(String replica, Queue queue, Set<Long> offsets) {
        for (Message message : needs.queue(queue).messages) {
            if (message.isSurelyCommitted() && message.isDeleted() == offsets.contains(message.offset)) {
                throw new RuleViolation(
                        Rule.READABLE,
                        "",
                        "replica " + replica + (message.isDeleted() ? " still has " : " lacks ") + message);
            }
        }
    }

    // ---- progress

    /** A fault may delay sends and jobs for so long. */
    public void allowDelay(long millis) {
        faultsEndMillis = Math.max(faultsEndMillis, now.getAsLong() + millis);
    }

    /** The producer keeps sending to the topic until {@link #onSendEnded}. */
    public void onSent(String topic) {
        waitingSinceMillisByTopic.putIfAbsent(topic, now.getAsLong());
    }

    /** The send is acknowledged, or its producer has stopped. */
    public void onSendEnded(String topic) {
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

    /** Call it every second. Checks that only a full share stops sends, and that nothing stops a due compaction. */
    public void checkProgress() {
        long millis = now.getAsLong();
        recordFullness(bytesByNeed(millis), millis);
        for (Topic topic : needs.topics()) {
            Long sinceMillis = waitingSinceMillisByTopic.get(topic.name);
            if (sinceMillis != null && mayFillShare(topic)) {
                waitingSinceMillisByTopic.remove(topic.name);
                eventCounter.accept("sends to a full share");
            }
        }
        long dueMillis = millis - PROGRESS_MILLIS;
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
        return millis + " ms, with the bytes " + bytesByNeed(millis) + " and a limit of "
                + capacities.limitBytes(millis);
    }
}
