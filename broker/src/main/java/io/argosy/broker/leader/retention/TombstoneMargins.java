package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.history.Compactor;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicView;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Decides whether a full compacted topic accepts tombstones, without which it could not shrink. The margin starts at the size
 * that the topic has at its first tombstone, so a topic far above its share has one too. Tombstones may use the space that
 * compaction frees again. Thread-safe.
 */
final class TombstoneMargins {

    /** Margins are proportional to the topics, so their sum is bounded, and no topic can use the margin of another. */
    private static final int TOPIC_DIVISOR = 32;

    private static final long SMALL_TOPIC_MARGIN_BYTES = 1 << 20;

    /** The margins of small topics together take at most this part of the storage limit. */
    private static final int SMALL_TOPICS_DIVISOR = 100;

    private final QueueIndex queues;
    private final Map<Integer, Long> startBytesByTopicId = new ConcurrentHashMap<>();

    TombstoneMargins(QueueIndex queues) {
        this.queues = queues;
    }

    /** @param topicCount the number of topics that can be full */
    boolean admits(int topicId, long retainedBytes, long limitBytes, int topicCount) {
        long startBytes = startBytesByTopicId.computeIfAbsent(topicId, id -> retainedBytes);
        long minBytes = Math.min(SMALL_TOPIC_MARGIN_BYTES, limitBytes / SMALL_TOPICS_DIVISOR / Math.max(1, topicCount));
        return retainedBytes - startBytes <= Math.max(minBytes, startBytes / TOPIC_DIVISOR);
    }

    /** Restarts a margin in which no tombstone is left. Otherwise delayed messages could fill it permanently. May block. */
    void restartIfCompacted(TopicView topic) {
        if (startBytesByTopicId.containsKey(topic.topicId())
                && Compactor.dirtyBytes(queues, topic) == 0
                && queues.history().manifest().compactionOf(topic.topicId()).tombstoneIndex() == 0) {
            startBytesByTopicId.remove(topic.topicId());
        }
    }

    void retainTopics(Predicate<Integer> isFull) {
        startBytesByTopicId.keySet().removeIf(isFull.negate());
    }
}
