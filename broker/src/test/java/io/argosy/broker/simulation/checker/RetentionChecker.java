package io.argosy.broker.simulation.checker;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * Keeps a model of every queue, and checks deletions, reads and rejected sends against it. It does not see the broker's
 * measurements. Instead, it derives upper bounds for each topic's retained and unread bytes from the history, and reports
 * a deletion only if these bounds leave no doubt. All topics are in one namespace.
 */
public final class RetentionChecker {

    /** The maximum age of the measurements on which a leader acts, including a leader that is paused or slow. */
    static final long USAGE_MEASUREMENT_AGE_MILLIS_MAX = 25_000;

    private static final int LOG_TO_RESERVE_POOL_RATIO = 10;

    /** Nothing is deleted for lack of space while the retained messages fit this part of the storage limit. */
    private static final double RETAINED_RATIO = 0.7;

    /** Once they do not fit, the largest topics are cut until this part is left, or more. */
    private static final double RETAINED_RATIO_AFTER_CUT = RETAINED_RATIO - 1.0 / 8;

    /** Undeletable messages beyond this part of the limit reduce the pool, to half of its size at worst. */
    private static final double UNDELETABLE_RATIO_WITH_FULL_POOL = 0.6;

    /** The maximum size in the log of the messages of one request, which may not fit into the rest of a reserve. */
    private static final long REQUEST_BYTES_MAX = 2_500;

    /** In a history file that holds nothing else, a message takes at most so much more space than in the log. */
    static final long FILE_OVERHEAD_BYTES = 80;

    /** Tells what the consumer groups have done with a message. */
    interface Consumption {
        /** Returns whether the broker must have counted the message as unread since the given time. */
        boolean isSurelyUnread(MessageRecord message, long sinceMillis);

        /** Returns whether the broker must have counted the message as read since the given time. */
        boolean isSurelyRead(MessageRecord message, long sinceMillis);
    }

    /** @param entryBytes the size of the whole log entry that contains the message */
    record MessageRecord(String id, String topic, int queue, long offset, long entryBytes, long storedAtMillis) {}

    private static final class Topic {
        /** The messages of each queue by offset, including deleted ones. */
        final Map<Integer, List<MessageRecord>> queues = new TreeMap<>();

        final Map<MessageRecord, Long> deletedMillis = new HashMap<>();
        final Map<Integer, Long> startOffsets = new HashMap<>();
        final Map<Integer, Long> truncationOffsets = new HashMap<>();
        long reserveBytes;
        boolean rejectsWhenFull;
        boolean retainsForever;
        boolean keepsForReplays;
        /** Whether this is the dead-letter queue of a topic with undeletable messages. */
        boolean hasProtectedDeadLetters;

        long queueBytesMax = Long.MAX_VALUE;
        /** No consumer group reads it, and its backlog can exceed the pool. */
        boolean isFloodTopic;

        long retainedBytesMax;
        /** The last time at which a lack of space could have justified a deletion from this topic. */
        long oversizedMillis = Long.MIN_VALUE;

        List<MessageRecord> messages(int queue) {
            return queues.computeIfAbsent(queue, any -> new ArrayList<>());
        }

        boolean mayBeUndeletable() {
            return retainsForever || rejectsWhenFull || hasProtectedDeadLetters;
        }
    }

    private final Consumption consumption;
    private final Map<String, Topic> topics = new TreeMap<>();
    private final Set<String> uncheckedTopics = new HashSet<>();

    /** The acknowledged messages that a job may have replaced by gaps. */
    private final Set<MessageRecord> removableMessages = new HashSet<>();

    private long limitBytes;
    private long reservePoolBytes;
    private boolean hasReserves;
    private boolean hasHistoryRules;
    private boolean keepsNeededMessages;
    private boolean poolMayBeReduced;
    private long retentionMillis;

    /** The last time at which the retained messages may not have fitted. Any topic then loses its read ones. */
    private long overfullMillis = Long.MIN_VALUE;

    private long checksSuspendedUntilMillis = -1;

    RetentionChecker(Consumption consumption) {
        this.consumption = consumption;
    }

    private Topic topic(String name) {
        return topics.computeIfAbsent(name, any -> new Topic());
    }

    /**
     * @param retentionMillis the shortest retention of any topic
     * @param hasReserves whether the broker group has reserves from the start
     */
    public void configure(long limitBytes, long retentionMillis, boolean hasReserves) {
        this.limitBytes = limitBytes;
        this.reservePoolBytes = limitBytes / LOG_TO_RESERVE_POOL_RATIO;
        this.retentionMillis = retentionMillis;
        this.hasReserves = hasReserves;
    }

    /** All further deletions follow the rules of feature level 21. */
    public void enableHistoryRules() {
        hasHistoryRules = true;
    }

    /** All further deletions follow the rules of feature level 23. */
    public void enableNeedRules() {
        keepsNeededMessages = true;
    }

    public void setRetention(String name, Duration period, long queueBytesMax) {
        var settings = new NeedModel.Settings(period, false);
        topic(name).retainsForever = settings.isForever();
        topic(name).keepsForReplays = settings.keepsForReplays();
        topic(name).queueBytesMax = queueBytesMax;
    }

    /** An operator requests the deletion of the messages below the offsets, which are given by queue ID. */
    public void onTruncationRequested(String name, Map<Integer, Long> offsets) {
        offsets.forEach((queue, offset) -> topic(name).truncationOffsets.merge(queue, offset, Math::max));
    }

    /** Returns the offset below which a truncation may have deleted the messages of a queue. */
    long truncationOffset(String name, int queue) {
        return topics.containsKey(name) ? topic(name).truncationOffsets.getOrDefault(queue, 0L) : 0;
    }

    public void setReserve(String name, long bytes, boolean rejects) {
        topic(name).reserveBytes = bytes;
        topic(name).rejectsWhenFull = rejects;
    }

    public void markAsFloodTopic(String name) {
        topic(name).isFloodTopic = true;
    }

    /** Permits every deletion from the topic, for example because an operator has shortened its retention. */
    public void excludeTopicFromChecks(String name) {
        uncheckedTopics.add(name);
    }

    /** The simulation has proposed a trim that ignores the pool. */
    public void onTrimIgnoringReserves(long nowMillis) {
        checksSuspendedUntilMillis = Math.max(checksSuspendedUntilMillis, nowMillis + USAGE_MEASUREMENT_AGE_MILLIS_MAX);
    }

    /** A message or a dead letter was appended to a queue. */
    public void onStored(String id, String name, int queue, long offset, long entryBytes, long nowMillis) {
        topic(name).messages(queue).add(new MessageRecord(id, name, queue, offset, entryBytes, nowMillis));
        topic(name).retainedBytesMax += entryBytes + FILE_OVERHEAD_BYTES;
    }

    /** A message of the origin has moved to the dead-letter queue, where it may keep its protection. */
    void onDeadLettered(String origin, String deadLetterTopic) {
        topic(deadLetterTopic).hasProtectedDeadLetters |= topic(origin).mayBeUndeletable();
    }

    /** Jobs may replace the acknowledged messages below the offset by gaps. Returns the IDs of those that can be acknowledged. */
    List<String> onAcknowledgedDeleted(long now, String name, int queue, long offset) {
        findOversizedTopics(now);
        Topic topic = topic(name);
        List<MessageRecord> removable =
                messagesBetween(topic, queue, topic.startOffsets.getOrDefault(queue, 0L), offset).stream()
                        .filter(message -> !consumption.isSurelyUnread(message, now - USAGE_MEASUREMENT_AGE_MILLIS_MAX))
                        .toList();
        removable.forEach(message -> requireDeletable(now, message, "may be replaced by a gap"));
        removableMessages.addAll(removable);
        return removable.stream().map(MessageRecord::id).toList();
    }

    /** The queue has a new start offset. */
    public void onDeleted(long now, String name, int queue, long offset) {
        Topic topic = topic(name);
        long before = topic.startOffsets.getOrDefault(queue, 0L);
        if (offset < before) {
            throw new RuleViolation(
                    Rule.START_OFFSET,
                    "",
                    "the start offset of " + name + "/" + queue + " falls from " + before + " to " + offset);
        }
        topic.startOffsets.put(queue, offset);
        findOversizedTopics(now);
        for (MessageRecord message : messagesBetween(topic, queue, before, offset)) {
            topic.deletedMillis.put(message, now);
            requireDeletable(now, message, "is deleted");
            topic.retainedBytesMax -= message.entryBytes + FILE_OVERHEAD_BYTES;
        }
    }

    private static List<MessageRecord> messagesBetween(Topic topic, int queue, long from, long to) {
        List<MessageRecord> messages = topic.messages(queue);
        return messages.subList((int) Math.min(from, messages.size()), (int) Math.min(to, messages.size()));
    }

    /** The broker moves the message to a dead-letter queue because it is about to delete it. */
    void onExpired(long now, String name, int queue, long offset) {
        findOversizedTopics(now);
        messagesBetween(topic(name), queue, offset, offset + 1)
                .forEach(message -> requireDeletable(now, message, "is dead-lettered before a deletion"));
    }

    /** Call it before the retained bytes fall, so that it sees each of their peaks. */
    private void findOversizedTopics(long now) {
        poolMayBeReduced |= sumOfTopics(topic -> topic.mayBeUndeletable() ? topic.retainedBytesMax : 0)
                > UNDELETABLE_RATIO_WITH_FULL_POOL * limitBytes;
        if (sumOfTopics(topic -> topic.retainedBytesMax) <= RETAINED_RATIO * limitBytes) {
            return;
        }
        overfullMillis = now;
        for (Topic topic : topics.values()) {
            // Larger topics are cut first, but the pool may protect a part of them.
            long level = Math.max(topic.retainedBytesMax, reservePoolBytes);
            if (sumOfTopics(other ->
                            other.mayBeUndeletable() ? other.retainedBytesMax : Math.min(level, other.retainedBytesMax))
                    > RETAINED_RATIO_AFTER_CUT * limitBytes) {
                topic.oversizedMillis = now;
            }
        }
    }

    private long sumOfTopics(ToLongFunction<Topic> bytes) {
        return topics.values().stream().mapToLong(bytes).sum();
    }

    /** Returns whether a truncation or the topic's size limit may have deleted the message. */
    boolean isDeletionRequested(String name, int queue, long offset) {
        Topic topic = topic(name);
        return offset < topic.truncationOffsets.getOrDefault(queue, 0L)
                || (topic.queueBytesMax < Long.MAX_VALUE
                        && messagesBetween(topic, queue, offset + 1, Long.MAX_VALUE).stream()
                                        .mapToLong(MessageRecord::entryBytes)
                                        .sum()
                                >= topic.queueBytesMax);
    }

    private void requireDeletable(long now, MessageRecord message, String what) {
        Topic topic = topic(message.topic);
        long since = now - USAGE_MEASUREMENT_AGE_MILLIS_MAX;
        if (now <= checksSuspendedUntilMillis
                || uncheckedTopics.contains(message.topic)
                || (!topic.retainsForever
                        && now - message.storedAtMillis >= retentionMillis - USAGE_MEASUREMENT_AGE_MILLIS_MAX)
                || isDeletionRequested(message.topic, message.queue, message.offset)) {
            return;
        }
        if (hasHistoryRules
                && (topic.retainsForever
                        || overfullMillis < since
                        || (topic.oversizedMillis < since && isSurelyNeeded(message, since)))) {
            throw new RuleViolation(
                    Rule.RETAINED,
                    message.id,
                    message.id + " " + what + ", although " + message.topic
                            + (topic.retainsForever ? " keeps messages forever" : " fits its share")
                            + ". It has at most "
                            + topic.retainedBytesMax + " bytes, all topics "
                            + sumOfTopics(each -> each.retainedBytesMax)
                            + ", and the limit is " + limitBytes);
        }
        if (hasReserves
                && !topic.isFloodTopic
                && consumption.isSurelyUnread(message, since)
                && backlogFitsPoolShare(topic, since)) {
            throw new RuleViolation(
                    Rule.PROTECTED,
                    message.id,
                    message.id + " " + what + " unread, although " + message.topic + " has at most "
                            + unreadBytesMax(topic, since) + " unread bytes, and the pool has " + reservePoolBytes);
        }
    }

    private boolean isSurelyNeeded(MessageRecord message, long since) {
        return (keepsNeededMessages && topic(message.topic).keepsForReplays)
                || consumption.isSurelyUnread(message, since);
    }

    private boolean backlogFitsPoolShare(Topic topic, long since) {
        if (topic.rejectsWhenFull) {
            return true;
        }
        long excess = unreadBytesOverReserveMax(topic, since);
        long needed = 0;
        for (Topic each : topics.values()) {
            needed += each.reserveBytes
                    + (each.rejectsWhenFull ? 0 : Math.min(excess, unreadBytesOverReserveMax(each, since)));
        }
        return excess == 0 || needed <= (poolMayBeReduced ? reservePoolBytes / 2 : reservePoolBytes);
    }

    private long unreadBytesOverReserveMax(Topic topic, long since) {
        return topic.isFloodTopic ? reservePoolBytes : Math.max(0, unreadBytesMax(topic, since) - topic.reserveBytes);
    }

    /** Returns an upper bound for the unread bytes at any moment since the given time. */
    private long unreadBytesMax(Topic topic, long since) {
        return topic.queues.values().stream()
                .flatMap(queue -> queue.stream()
                        .dropWhile(message -> topic.deletedMillis.getOrDefault(message, Long.MAX_VALUE) < since
                                || consumption.isSurelyRead(message, since)))
                .mapToLong(message -> message.entryBytes + (hasHistoryRules ? FILE_OVERHEAD_BYTES : 0))
                .sum();
    }

    /**
     * A send was rejected with TOO_MANY_REQUESTS while no fault had an effect. Only histories with a flood check that,
     * because the logs of the others can be too small for a trim to free space.
     *
     * @param waiting the number of delayed and transactional messages that were sent to the topic and are in no queue
     */
    void onSendRejected(long now, String name, long waiting, String reason) {
        Topic topic = topic(name);
        boolean fillsReserve = topic.rejectsWhenFull
                && unreadBytesMax(topic, now - USAGE_MEASUREMENT_AGE_MILLIS_MAX) + (waiting + 1) * REQUEST_BYTES_MAX
                        >= topic.reserveBytes;
        if (!fillsReserve && topics.values().stream().anyMatch(each -> each.isFloodTopic)) {
            throw new RuleViolation(Rule.NOT_BLOCKED, "", "a send to " + name + " is rejected: " + reason);
        }
    }

    /** @param ofReplicas the start offsets by queue ID on replicas that have applied the same entries */
    public void checkStartOffsets(String name, List<List<Long>> ofReplicas) {
        if (!ofReplicas.stream().allMatch(ofReplicas.get(0)::equals)) {
            throw new RuleViolation(
                    Rule.START_OFFSET, "", "the replicas have different start offsets in " + name + ": " + ofReplicas);
        }
    }

    /** A replica has read a queue, and must have found exactly the messages in [from, to), apart from permitted gaps. */
    public void checkRead(String replica, String name, int queue, long from, long to, Map<Long, String> idsByOffset) {
        Map<Long, String> stored = new TreeMap<>();
        for (MessageRecord message : messagesBetween(topic(name), queue, from, to)) {
            if (idsByOffset.containsKey(message.offset) || !removableMessages.contains(message)) {
                stored.put(message.offset, message.id);
            }
        }
        if (!stored.equals(idsByOffset)) {
            throw new RuleViolation(
                    Rule.READABLE,
                    stored.values().stream()
                            .filter(id -> !idsByOffset.containsValue(id))
                            .findFirst()
                            .orElse(""),
                    "replica " + replica + " reads " + idsByOffset + " from " + name + "/" + queue + ", which has "
                            + stored);
        }
    }
}
