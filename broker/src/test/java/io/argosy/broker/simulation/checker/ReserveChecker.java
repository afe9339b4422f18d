package io.argosy.broker.simulation.checker;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks that a busy topic neither evicts nor blocks a quiet one. It does not see the broker's allocation of the reserve
 * pool. Instead, it derives from the history an upper bound for each topic's unread bytes, and from these a lower bound
 * for each topic's share: after the reserves, no topic gets more of the pool than a topic that needs more. All topics are
 * in one namespace.
 */
public final class ReserveChecker {

    /** The maximum age of the measurements on which a leader acts, including a leader that is paused or slow. */
    static final long USAGE_MEASUREMENT_AGE_MILLIS_MAX = 25_000;

    private static final int LOG_TO_RESERVE_POOL_RATIO = 10;

    /** The maximum size in the log of the messages of one request, which may not fit into the rest of a reserve. */
    private static final long REQUEST_BYTES_MAX = 2_500;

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
        /** The messages of each queue, in offset order. */
        final Map<Integer, List<MessageRecord>> queues = new TreeMap<>();

        final Map<MessageRecord, Long> deletedMillis = new HashMap<>();
        long reserveBytes;
        boolean rejectsWhenFull;
        /** The history does not list its messages, so its backlog has no upper bound. */
        boolean isFloodTopic;
    }

    private final Consumption consumption;
    private final Map<String, Topic> topics = new TreeMap<>();
    private final Set<String> uncheckedTopics = new HashSet<>();
    private long reservePoolBytes;
    private long retentionMillis;
    private long checksSuspendedUntilMillis = Long.MAX_VALUE;

    ReserveChecker(Consumption consumption) {
        this.consumption = consumption;
    }

    private Topic topic(String name) {
        return topics.computeIfAbsent(name, any -> new Topic());
    }

    /** The broker group has a reserve pool from the start. Without this call, deletions are not checked. */
    public void configureReservePool(long logBytesMax, long retentionMillis) {
        this.reservePoolBytes = logBytesMax / LOG_TO_RESERVE_POOL_RATIO;
        this.retentionMillis = retentionMillis;
        checksSuspendedUntilMillis = -1;
    }

    public void setReserve(String name, long bytes, boolean rejects) {
        topic(name).reserveBytes = bytes;
        topic(name).rejectsWhenFull = rejects;
    }

    public void markAsFloodTopic(String name) {
        topic(name).isFloodTopic = true;
    }

    /** An operator has deleted the topic or shortened its retention. */
    void excludeTopicFromChecks(String name) {
        uncheckedTopics.add(name);
    }

    /** The simulation has proposed a trim that ignores the pool. */
    public void onTrimIgnoringReserves(long nowMillis) {
        checksSuspendedUntilMillis = Math.max(checksSuspendedUntilMillis, nowMillis + USAGE_MEASUREMENT_AGE_MILLIS_MAX);
    }

    /** A message or a dead letter was appended to a queue. */
    public void onStored(String id, String name, int queue, long offset, long entryBytes, long nowMillis) {
        topic(name)
                .queues
                .computeIfAbsent(queue, any -> new ArrayList<>())
                .add(new MessageRecord(id, name, queue, offset, entryBytes, nowMillis));
    }

    /** The messages below the offset are deleted. */
    void onDeleted(long now, String name, int queue, long offset) {
        Topic topic = topic(name);
        for (MessageRecord message : topic.queues.getOrDefault(queue, List.of())) {
            if (message.offset < offset && topic.deletedMillis.putIfAbsent(message, now) == null) {
                requireNotProtectedByReserve(now, message, "is deleted unread");
            }
        }
    }

    /** The broker moves the message to a dead-letter queue because it is about to delete it. */
    void onExpired(long now, String name, int queue, long offset) {
        topic(name).queues.getOrDefault(queue, List.of()).stream()
                .filter(message -> message.offset == offset)
                .forEach(message -> requireNotProtectedByReserve(now, message, "is dead-lettered before a deletion"));
    }

    private void requireNotProtectedByReserve(long now, MessageRecord message, String what) {
        long since = now - USAGE_MEASUREMENT_AGE_MILLIS_MAX;
        if (now > checksSuspendedUntilMillis
                && !uncheckedTopics.contains(message.topic)
                && now - message.storedAtMillis < retentionMillis - USAGE_MEASUREMENT_AGE_MILLIS_MAX
                && consumption.isSurelyUnread(message, since)
                && backlogFitsPoolShare(topic(message.topic), since)) {
            throw new RuleViolation(
                    Rule.PROTECTED,
                    message.id,
                    message.id + " " + what + ", although " + message.topic + " has at most "
                            + unreadBytesMax(topic(message.topic), since) + " unread bytes, and the pool has "
                            + reservePoolBytes);
        }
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
        return needed <= reservePoolBytes;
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
                .mapToLong(MessageRecord::entryBytes)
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

    /**
     * A replica that has applied the whole log has read a queue.
     *
     * @param ids the messages that it could read, in order
     */
    public void checkMessagesReadableOnReplica(String replica, String name, int queue, List<String> ids) {
        Topic topic = topic(name);
        List<String> retained = topic.queues.getOrDefault(queue, List.of()).stream()
                .filter(message -> !topic.deletedMillis.containsKey(message))
                .map(MessageRecord::id)
                .toList();
        if (!retained.equals(ids)) {
            throw new RuleViolation(
                    Rule.SAVED,
                    retained.stream()
                            .filter(id -> !ids.contains(id))
                            .findFirst()
                            .orElse(""),
                    "replica " + replica + " reads " + ids + " from " + name + "/" + queue + ", which has " + retained);
        }
    }
}
