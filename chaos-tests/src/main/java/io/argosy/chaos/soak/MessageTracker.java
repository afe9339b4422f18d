package io.argosy.chaos.soak;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks the history of one topic, whose messages are numbered from 0. It stores one bit for each message that is still
 * to be consumed, so its memory does not grow with the length of the run. Thread-safe.
 */
final class MessageTracker {

    private static final int MESSAGES_PER_BIT_SET = 4096;

    private final String topic;
    private final boolean hasConsumer;
    private final long[] highestNumberByOrderKey;
    private final Map<Long, BitSet> unconsumedMessageBitSets = new HashMap<>();
    private final Map<String, Anomaly> anomalies = new TreeMap<>();
    private long sentCount;
    private long ackedCount;
    private long failedSends;
    private long consumedCount;
    private long duplicates;

    private record Anomaly(long count, String firstExample) {}

    /** @param orderKeys messages whose numbers are equal modulo this value must arrive in order; 0 for no order */
    MessageTracker(String topic, int orderKeys, boolean hasConsumer) {
        this.topic = topic;
        this.hasConsumer = hasConsumer;
        this.highestNumberByOrderKey = new long[orderKeys];
    }

    String topic() {
        return topic;
    }

    /** Returns the number of the next message. Call this before sending the message. */
    synchronized long beginSend() {
        if (hasConsumer) {
            unconsumedMessageBitSets
                    .computeIfAbsent(sentCount / MESSAGES_PER_BIT_SET, page -> new BitSet())
                    .set((int) (sentCount % MESSAGES_PER_BIT_SET));
        }
        return sentCount++;
    }

    /** Reverts the last {@link #beginSend}, whose message was never sent. */
    synchronized void cancelSend() {
        removeFromUnconsumed(--sentCount);
    }

    synchronized void onSendAcked() {
        ackedCount++;
    }

    /** Records an acknowledgement for a topic with one queue per order key, where the number determines the offset. */
    synchronized void onSendAcked(long number, long offset) {
        ackedCount++;
        if (failedSends == 0 && offset != number / highestNumberByOrderKey.length) {
            reportAnomaly("stored at a wrong offset", number);
        }
    }

    /** Records a failed send. If the message is delivered anyway, it counts as a duplicate. */
    synchronized void onSendFailed(long number, Exception cause) {
        failedSends++;
        removeFromUnconsumed(number);
        reportAnomaly("failed sends", cause);
    }

    /** @param number the message's number, or a negative value if its body is corrupt */
    synchronized void onConsumed(long number) {
        if (number < 0 || number >= sentCount) {
            reportAnomaly("corrupt or never sent", number);
        } else if (!removeFromUnconsumed(number)) {
            duplicates++;
        } else {
            consumedCount++;
            if (highestNumberByOrderKey.length > 0) {
                int key = (int) (number % highestNumberByOrderKey.length);
                if (number < highestNumberByOrderKey[key]) {
                    reportAnomaly("out of order", number);
                }
                highestNumberByOrderKey[key] = Math.max(highestNumberByOrderKey[key], number);
            }
        }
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

    /** Counts a violation, and keeps the first example of each kind. */
    synchronized void reportAnomaly(String kind, Object example) {
        anomalies.merge(
                kind, new Anomaly(1, example.toString()), (old, next) -> new Anomaly(old.count + 1, old.firstExample));
    }

    /** Returns the number of consumed messages, or of acknowledged messages if the topic has no consumer. */
    synchronized long completedMessageCount() {
        return hasConsumer ? consumedCount : ackedCount;
    }

    synchronized long backlog() {
        return unconsumedMessageBitSets.values().stream()
                .mapToLong(BitSet::cardinality)
                .sum();
    }

    synchronized boolean isComplete() {
        return ackedCount + failedSends == sentCount && unconsumedMessageBitSets.isEmpty();
    }

    /** Returns the violations. Call this after the consumer has had time to catch up. */
    synchronized List<String> violations() {
        List<String> found = new ArrayList<>();
        anomalies.forEach((kind, anomaly) ->
                found.add(topic + ": " + anomaly.count + " " + kind + ", first: " + anomaly.firstExample));
        if (!isComplete()) {
            found.add(topic + ": " + backlog() + " not consumed, " + (sentCount - ackedCount - failedSends)
                    + " still in flight");
        }
        return found;
    }

    @Override
    public synchronized String toString() {
        return topic + ": " + ackedCount + " acknowledged, " + consumedCount + " consumed, " + duplicates
                + " duplicates";
    }
}
