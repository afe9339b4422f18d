package io.argosy.broker.protocol.remoting;

import io.argosy.proto.v1.ConsumerMode;
import java.time.Duration;
import java.time.InstantSource;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;

/**
 * Tracks, for one broadcast consumer, the queues that were added to a topic while it was connected and that it has not
 * pulled yet. A broadcast consumer stores its own offsets. By default, it starts reading a queue at the maximum offset
 * that the broker reports. For a tracked queue, the broker reports the minimum offset instead. The consumer then also
 * gets the messages that arrived before it noticed the queue. For the other queues, it keeps the time of the
 * subscription, which can precede the first heartbeat (ADR 142). Thread-safe.
 */
final class BroadcastNewQueueTracker {

    /** Ten route refresh intervals. A new queue not pulled here by then is presumably pulled at another replica. */
    static final Duration RETENTION = Duration.ofMinutes(5);

    /** Limits the effect of a client's clock that is slow. A client sends a heartbeat every 30 seconds. */
    static final Duration SUBSCRIPTION_AGE_MAX = Duration.ofMinutes(1);

    private static final class Topic {
        /** Queues with this ID or higher count as newly added. */
        int knownQueueCount;

        int queueCount;
        long changedMillis;
        final BitSet pulledQueues = new BitSet(0);
        final long subscriptionMillis;

        Topic(int count, long subscriptionMillis) {
            this.subscriptionMillis = subscriptionMillis;
            knownQueueCount = count;
            queueCount = count;
        }
    }

    private final InstantSource clock;

    /** Guarded by this, because heartbeats and pulls are handled on different threads. */
    private final Map<String, Topic> topics = new HashMap<>();

    BroadcastNewQueueTracker(InstantSource clock) {
        this.clock = clock;
    }

    /**
     * Updates the tracked topics and their queue counts on a consumer's heartbeat.
     *
     * @param queueCount returns the number of queues of a topic in this broker group; 0 if it has none
     * @param subscriptionMillis returns when the consumer subscribed to a topic, by the client's clock
     */
    synchronized void onHeartbeat(
            ConsumerMode mode,
            Set<String> subscribed,
            ToIntFunction<String> queueCount,
            ToLongFunction<String> subscriptionMillis) {
        Set<String> tracked = mode.getBroadcasting() && ConsumerModeCodec.startsAtEnd(mode) ? subscribed : Set.of();
        topics.keySet().retainAll(tracked);
        long nowMillis = clock.millis();
        for (String name : tracked) {
            int count = queueCount.applyAsInt(name);
            long since = Math.max(
                    nowMillis - SUBSCRIPTION_AGE_MAX.toMillis(),
                    Math.min(nowMillis, subscriptionMillis.applyAsLong(name)));
            Topic topic = topics.computeIfAbsent(name, first -> new Topic(count, since));
            if (count != topic.queueCount) {
                topic.queueCount = count;
                topic.changedMillis = nowMillis;
            } else if (count != topic.knownQueueCount && nowMillis - topic.changedMillis >= RETENTION.toMillis()) {
                topics.put(name, new Topic(count, topic.subscriptionMillis));
            }
        }
    }

    synchronized void onPulled(String name, int queueId, ToIntFunction<String> queueCount) {
        Topic topic = topics.get(name);
        if (topic != null
                && queueId >= 0
                && !topic.pulledQueues.get(queueId)
                && queueId < queueCount.applyAsInt(name)) {
            topic.pulledQueues.set(queueId);
        }
    }

    /** Returns the time of a recent subscription, until the consumer pulls from the queue. */
    synchronized OptionalLong subscriptionMillis(String name, int queueId) {
        Topic topic = topics.get(name);
        return topic != null
                        && queueId >= 0
                        && !topic.pulledQueues.get(queueId)
                        && clock.millis() - topic.subscriptionMillis < RETENTION.toMillis()
                ? OptionalLong.of(topic.subscriptionMillis)
                : OptionalLong.empty();
    }

    synchronized boolean isUnpulledNewQueue(String name, int queueId) {
        Topic topic = topics.get(name);
        return topic != null && queueId >= topic.knownQueueCount && !topic.pulledQueues.get(queueId);
    }
}
