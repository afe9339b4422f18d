package io.argosy.broker.simulation.checker;

import io.argosy.broker.simulation.checker.SendChecker.Position;
import io.argosy.broker.simulation.checker.SendChecker.SendRecord;
import io.argosy.wire.name.ResourceNames;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks {@link Rule#COUNTED}. The outcome of a request can be unknown, so the history gives two bounds for a consumer
 * group's count in a queue: it must include the messages that were certainly unread when they were deleted, and must
 * exclude those that were certainly read. A truncation counts as a skip.
 */
public final class DeletionChecker {

    /**
     * The counts of one topic, as a replica reports them.
     *
     * @param deletedByGroupAndQueue the counts by queue ID, for each consumer group that reads the topic
     */
    public record Counts(long deletedWithoutConsumerGroup, Map<String, Map<Integer, Long>> deletedByGroupAndQueue) {}

    private record Report(Counts counts, long deletedCount, long untruncatedCount, long reportedAtMillis) {}

    private record Delivery(String group, String id) {}

    private final SendChecker sends;
    private final DeliveryChecker deliveryChecker;
    private final RetentionChecker retention;

    /** By topic, the number of deleted messages that no truncation has asked for. */
    private final Map<String, Long> untruncatedCounts = new HashMap<>();

    private final Map<String, Report> lastReports = new HashMap<>();
    private final Map<String, Map<Integer, Long>> minOffsets = new HashMap<>();
    private final Map<Delivery, Position> deletedUnconsumedMessages = new HashMap<>();
    private final Map<Delivery, Position> deletedConsumedMessages = new HashMap<>();
    private final Set<Delivery> possiblyAcked = new HashSet<>();

    DeletionChecker(SendChecker sends, DeliveryChecker deliveryChecker, RetentionChecker retention) {
        this.retention = retention;
        this.sends = sends;
        this.deliveryChecker = deliveryChecker;
    }

    /** A consumer has sent an acknowledgement, or the message was dead-lettered. Both can follow its deletion. */
    void markPossiblyAcked(String group, String id) {
        possiblyAcked.add(new Delivery(group, id));
    }

    /** The messages below the offset are deleted. Call it before {@link DeliveryChecker#minOffsets}. */
    void onMessagesDeletedBelow(String topic, int queue, long offset) {
        Map<Integer, Long> queues = minOffsets.computeIfAbsent(topic, any -> new HashMap<>());
        long from = queues.getOrDefault(queue, 0L);
        queues.put(queue, Math.max(from, offset));
        untruncatedCounts.merge(
                topic, Math.max(0, offset - Math.max(from, retention.truncationOffset(topic, queue))), Long::sum);
        Report last = lastReports.get(topic);
        if (last == null) {
            return;
        }
        for (SendRecord send : sends.allRecords()) {
            send.position
                    .filter(at -> isInQueue(at, topic, queue) && at.offset() >= from && at.offset() < offset)
                    .ifPresent(at -> classifyAsReadOrUnread(send, at, last));
        }
    }

    /** Consumer groups that are missing from the last report start after the deleted message. */
    private void classifyAsReadOrUnread(SendRecord send, Position position, Report last) {
        for (String group : last.counts.deletedByGroupAndQueue.keySet()) {
            if (deliveryChecker.isUnconsumedSince(group, send, last.reportedAtMillis)) {
                if (position.offset() >= retention.truncationOffset(position.topic(), position.queue())) {
                    deletedUnconsumedMessages.put(new Delivery(group, send.sent.id()), position);
                }
            } else if (deliveryChecker.wasConsumedBefore(group, send, last.reportedAtMillis)) {
                deletedConsumedMessages.put(new Delivery(group, send.sent.id()), position);
            }
        }
    }

    /** Checks the counts of the replicas that have applied the whole log. */
    void checkDeletionCounts(long now, String topic, List<Counts> ofReplicas) {
        Counts counts = ofReplicas.get(0);
        if (!ofReplicas.stream().allMatch(counts::equals)) {
            throw new RuleViolation(
                    Rule.COUNTED, "", "the replicas have different counts for " + topic + ": " + ofReplicas);
        }
        Map<Integer, Long> queues = minOffsets.getOrDefault(topic, Map.of());
        long deleted = queues.values().stream().mapToLong(Long::longValue).sum();
        long untruncated = untruncatedCounts.getOrDefault(topic, 0L);
        Report last = lastReports.put(topic, new Report(counts, deleted, untruncated, now));
        if (last == null) {
            return;
        }
        long added = counts.deletedWithoutConsumerGroup - last.counts.deletedWithoutConsumerGroup;
        if (added < (hasConsumerGroup(topic, counts) ? 0 : untruncated - last.untruncatedCount)
                || added > (hasConsumerGroup(topic, last.counts) ? 0 : deleted - last.deletedCount)) {
            throw new RuleViolation(
                    Rule.COUNTED,
                    "",
                    topic + " counts " + added + " of " + (deleted - last.deletedCount) + " deletions: " + counts);
        }
        for (String group : last.counts.deletedByGroupAndQueue.keySet()) {
            Map<Integer, Long> byQueue = counts.deletedByGroupAndQueue.getOrDefault(group, Map.of());
            queues.forEach((queue, offset) ->
                    checkUnreadDeletionCount(group, topic, queue, offset, byQueue.getOrDefault(queue, 0L)));
        }
    }

    private void checkUnreadDeletionCount(String group, String topic, int queue, long deleted, long count) {
        deletedUnconsumedMessages.keySet().removeAll(possiblyAcked);
        List<String> unread = deletedMessageIds(deletedUnconsumedMessages, group, topic, queue);
        List<String> read = deletedMessageIds(deletedConsumedMessages, group, topic, queue);
        if (count < unread.size() || count > deleted - read.size()) {
            throw new RuleViolation(
                    Rule.COUNTED,
                    unread.stream().findFirst().orElse(""),
                    group + " counts " + count + " of " + deleted + " deleted messages in " + topic + "/" + queue
                            + ", but has read " + read + " and has not read " + unread);
        }
    }

    private static List<String> deletedMessageIds(
            Map<Delivery, Position> deleted, String group, String topic, int queue) {
        return deleted.entrySet().stream()
                .filter(entry -> entry.getKey().group.equals(group) && isInQueue(entry.getValue(), topic, queue))
                .map(entry -> entry.getKey().id)
                .sorted()
                .toList();
    }

    private static boolean isInQueue(Position position, String topic, int queue) {
        return position.topic().equals(topic) && position.queue() == queue;
    }

    private static boolean hasConsumerGroup(String topic, Counts counts) {
        return counts.deletedByGroupAndQueue.keySet().stream()
                .anyMatch(group -> !ResourceNames.isDlqTopic(topic) || group.startsWith(ResourceNames.REDRIVE_PREFIX));
    }
}
