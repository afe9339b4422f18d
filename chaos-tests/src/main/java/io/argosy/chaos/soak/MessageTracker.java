package io.argosy.chaos.soak;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.LongConsumer;

/**
 * Checks the history of one topic, whose messages are numbered from 0. It stores one bit for each message that a consumer
 * group has yet to consume, so its memory does not grow with the length of the run. Thread-safe.
 */
final class MessageTracker {

    private static final int MESSAGES_PER_BIT_SET = 4096;

    private final String topic;
    private final int orderKeys;
    private final Map<String, GroupProgress> groups = new TreeMap<>();
    private final Map<String, Anomaly> anomalies = new TreeMap<>();
    private long sentCount;
    private long ackedCount;
    private long failedSends;

    private record Anomaly(long count, String firstExample) {}

    private static final class GroupProgress {
        private final long[] highestNumberByOrderKey;
        private final Map<Long, BitSet> unconsumedMessageBitSets = new HashMap<>();
        private long consumedCount;
        private long duplicates;

        private GroupProgress(int orderKeys) {
            highestNumberByOrderKey = new long[orderKeys];
        }

        private void addToUnconsumed(long number) {
            unconsumedMessageBitSets
                    .computeIfAbsent(number / MESSAGES_PER_BIT_SET, page -> new BitSet())
                    .set((int) (number % MESSAGES_PER_BIT_SET));
        }

        private boolean removeFromUnconsumed(long number) {
            BitSet page = unconsumedMessageBitSets.get(number / MESSAGES_PER_BIT_SET);
            int bit = (int) (number % MESSAGES_PER_BIT_SET);
            if (page == null || !page.get(bit)) {
                return false;
            }
            page.clear(bit);
            if (page.isEmpty()) {
                unconsumedMessageBitSets.remove(number / MESSAGES_PER_BIT_SET);
            }
            return true;
        }

        private long backlog() {
            return unconsumedMessageBitSets.values().stream()
                    .mapToLong(BitSet::cardinality)
                    .sum();
        }
    }

    /** @param orderKeys messages whose numbers are equal modulo this value have the same order key */
    MessageTracker(String topic, int orderKeys) {
        this.topic = topic;
        this.orderKeys = orderKeys;
    }

    /**
     * Adds a consumer group that must consume every message. Call this before the first send.
     *
     * @param ordered whether the messages of each order key must arrive in order
     * @return the callback for each consumed message's number, which is negative if the body is corrupt
     */
    synchronized LongConsumer addConsumerGroup(String name, boolean ordered) {
        GroupProgress group = new GroupProgress(ordered ? orderKeys : 0);
        groups.put(name, group);
        return number -> onConsumed(name, group, number);
    }

    String topic() {
        return topic;
    }

    /** Returns the number of the next message. Call this before sending the message. */
    synchronized long beginSend() {
        groups.values().forEach(group -> group.addToUnconsumed(sentCount));
        return sentCount++;
    }

    /** Reverts the last {@link #beginSend}, whose message was never sent. */
    synchronized void cancelSend() {
        sentCount--;
        groups.values().forEach(group -> group.removeFromUnconsumed(sentCount));
    }

    synchronized void onSendAcked() {
        ackedCount++;
    }

    /** Records an acknowledgement for a topic with one queue per order key, where the number determines the offset. */
    synchronized void onSendAcked(long number, long offset) {
        ackedCount++;
        if (failedSends == 0 && offset != number / orderKeys) {
            reportAnomaly("stored at a wrong offset", number);
        }
    }

    /** Records a failed send. If the message is delivered anyway, it counts as a duplicate. */
    synchronized void onSendFailed(long number, Exception cause) {
        failedSends++;
        groups.values().forEach(group -> group.removeFromUnconsumed(number));
        reportAnomaly("failed sends", cause);
    }

    private synchronized void onConsumed(String name, GroupProgress group, long number) {
        if (number < 0 || number >= sentCount) {
            reportAnomaly("corrupt or never sent in consumer group " + name, number);
        } else if (!group.removeFromUnconsumed(number)) {
            group.duplicates++;
        } else {
            group.consumedCount++;
            long[] highest = group.highestNumberByOrderKey;
            if (highest.length > 0) {
                int key = (int) (number % highest.length);
                if (number < highest[key]) {
                    reportAnomaly("out of order in consumer group " + name, number);
                }
                highest[key] = Math.max(highest[key], number);
            }
        }
    }

    /** Counts a violation, and keeps the first example of each kind. */
    synchronized void reportAnomaly(String kind, Object example) {
        anomalies.merge(
                kind, new Anomaly(1, example.toString()), (old, next) -> new Anomaly(old.count + 1, old.firstExample));
    }

    /** Returns the number of consumed messages by consumer group. A topic without any has its acknowledged messages. */
    synchronized Map<String, Long> completedMessageCounts() {
        Map<String, Long> counts = new HashMap<>();
        groups.forEach((name, group) -> counts.put(name, group.consumedCount));
        return groups.isEmpty() ? Map.of(topic, ackedCount) : counts;
    }

    synchronized long backlog() {
        return groups.values().stream().mapToLong(GroupProgress::backlog).sum();
    }

    synchronized boolean isComplete() {
        return ackedCount + failedSends == sentCount && backlog() == 0;
    }

    /** Returns the violations. Call this after the consumers have had time to catch up. */
    synchronized List<String> violations() {
        List<String> found = new ArrayList<>();
        anomalies.forEach((kind, anomaly) ->
                found.add(topic + ": " + anomaly.count + " " + kind + ", first: " + anomaly.firstExample));
        if (ackedCount + failedSends != sentCount) {
            found.add(topic + ": " + (sentCount - ackedCount - failedSends) + " still in flight");
        }
        groups.forEach((name, group) -> {
            if (group.backlog() > 0) {
                found.add(topic + ": " + group.backlog() + " not consumed in consumer group " + name);
            }
        });
        return found;
    }

    @Override
    public synchronized String toString() {
        StringJoiner text = new StringJoiner("; ").add(topic + ": " + ackedCount + " acknowledged");
        groups.forEach((name, group) -> text.add("consumer group " + name + ": " + group.consumedCount + " consumed, "
                + group.duplicates + " duplicates"));
        return text.toString();
    }
}
