package io.argosy.chaos.history;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks that a busy topic neither evicts nor blocks a quiet one. It knows only what the clients sent and received. The
 * caller must keep the backlogs of the quiet topics within the space that small backlogs keep, so no deletion of an
 * unread message is excused. Thread-safe.
 */
public final class FloodHistoryChecker {

    /** The tolerance around a reserve, because a message takes more space in the log than its body. */
    private static final double RESERVED_SPACE_TOLERANCE = 0.2;

    public record Position(int queue, long offset) {}

    public record Subscription(String group, String topic) {}

    private record StoredMessage(String topic, Position position) {}

    private static final class Progress {
        final Set<Long> receivedIds = new HashSet<>();
        final Map<Integer, Long> highestOffsets = new HashMap<>();
    }

    private final Map<String, Long> reservedBytesByTopic;
    private final Map<Long, StoredMessage> messages = new TreeMap<>();
    private final Map<String, Long> bodyBytesByTopic = new HashMap<>();
    private final Map<Subscription, Progress> subscriptions = new HashMap<>();
    private final Set<String> topicsWithFullReservedSpace = new HashSet<>();
    private final AnomalyCollector anomalies = new AnomalyCollector();
    private long redeliveries;

    /** @param reservedBytesByTopic the reserve in bytes of each topic with {@code --when-full refuse} */
    public FloodHistoryChecker(Map<String, Long> reservedBytesByTopic) {
        this.reservedBytesByTopic = Map.copyOf(reservedBytesByTopic);
    }

    public AnomalyCollector anomalies() {
        return anomalies;
    }

    private void reportViolation(GuaranteeViolation kind, String what, long id) {
        anomalies.add(kind, what, id, 0);
    }

    /** Records that a send to a quiet topic was acknowledged. */
    public synchronized void onAcknowledged(String topic, long id, int sizeBytes, Position position) {
        messages.put(id, new StoredMessage(topic, position));
        long bytes = bodyBytesByTopic.merge(topic, (long) sizeBytes, Long::sum);
        if (reservedBytesByTopic.containsKey(topic)
                && bytes > (1 + RESERVED_SPACE_TOLERANCE) * reservedBytesByTopic.get(topic)) {
            reportViolation(GuaranteeViolation.OVER_RESERVE, topic + " has accepted " + bytes + " bytes", id);
        }
    }

    /** Records that the broker rejected a send for lack of space. Only a topic that has filled its reserve may see that. */
    public synchronized void onRejected(String topic, String reason) {
        long bytes = bodyBytesByTopic.getOrDefault(topic, 0L);
        if (reservedBytesByTopic.containsKey(topic)
                && bytes >= (1 - RESERVED_SPACE_TOLERANCE) * reservedBytesByTopic.get(topic)) {
            topicsWithFullReservedSpace.add(topic);
        } else {
            reportViolation(GuaranteeViolation.BLOCKED, "a send to " + topic + ": " + reason, -1);
        }
    }

    /** Returns whether a send to the topic was rejected because its reserve was full. */
    public synchronized boolean hasFilledReservedSpace(String topic) {
        return topicsWithFullReservedSpace.contains(topic);
    }

    /**
     * Records a delivery. The acknowledgement of the send must have been recorded.
     *
     * @param position the position that the client reports, or empty if its API does not
     * @param firstAttempt false if the broker had delivered the message before, which excuses a change of order
     */
    public synchronized void onReceived(
            Subscription subscription, byte[] body, Optional<Position> position, boolean firstAttempt) {
        OptionalLong parsed = TestMessageBody.parseId(body);
        if (parsed.isEmpty()) {
            reportViolation(GuaranteeViolation.CORRUPT, "a message to " + subscription.group, -1);
            return;
        }
        long id = parsed.getAsLong();
        String what = "message " + id + " to " + subscription.group;
        StoredMessage stored = messages.get(id);
        if (stored == null || !stored.topic.equals(subscription.topic)) {
            reportViolation(GuaranteeViolation.PHANTOM, what, id);
            return;
        }
        if (position.isPresent() && !position.get().equals(stored.position)) {
            reportViolation(
                    GuaranteeViolation.MOVED, what + " has " + position.get() + " instead of " + stored.position, id);
        }
        Progress progress = progress(subscription);
        if (!progress.receivedIds.add(id)) {
            redeliveries++;
            return;
        }
        long highest = progress.highestOffsets.merge(stored.position.queue, stored.position.offset, Math::max);
        if (firstAttempt && stored.position.offset < highest) {
            reportViolation(
                    GuaranteeViolation.DISORDER, what + " with " + stored.position + " follows offset " + highest, id);
        }
    }

    private Progress progress(Subscription subscription) {
        return subscriptions.computeIfAbsent(subscription, any -> new Progress());
    }

    /** Returns the IDs of the acknowledged messages that the consumer group has not received. */
    public synchronized List<Long> missingIds(Subscription subscription) {
        Set<Long> received = progress(subscription).receivedIds;
        return messages.entrySet().stream()
                .filter(message -> message.getValue().topic.equals(subscription.topic))
                .map(Map.Entry::getKey)
                .filter(id -> !received.contains(id))
                .toList();
    }

    /** Reports the messages that the consumer group has not received, although it had enough time. */
    public synchronized void onConsumerFinished(Subscription subscription) {
        missingIds(subscription)
                .forEach(id -> reportViolation(
                        GuaranteeViolation.UNDELIVERED, "message " + id + " to " + subscription.group, id));
    }

    public synchronized long acknowledgedCount() {
        return messages.size();
    }

    public synchronized long redeliveries() {
        return redeliveries;
    }
}
