package io.argosy.broker.state.queue;

import static io.argosy.broker.state.queue.TopicOffsets.UNKNOWN;

import io.argosy.broker.state.history.StartOffsets;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Holds the {@link TopicOffsets} of all topics, and loads the end of a queue on first use. Thread-safe. */
final class QueueOffsetCache {

    private final TopicTable topics;
    private final StartOffsets startOffsets;
    private final Supplier<QueueIndexReader> reader;
    private volatile @Nullable TopicOffsets[] offsetsByTopicId = new @Nullable TopicOffsets[16];

    QueueOffsetCache(TopicTable topics, StartOffsets startOffsets, Supplier<QueueIndexReader> reader) {
        this.startOffsets = startOffsets;
        this.topics = topics;
        this.reader = reader;
    }

    /** Returns the offset after the last message that readers can see; 0 for an unknown queue. */
    long endOffset(int topicId, int queueId) {
        TopicOffsets cache = find(topicId, queueId);
        if (cache == null) {
            return 0;
        }
        loadEndOffset(cache, topicId, queueId);
        return cache.visibleEndOffsets.get(queueId);
    }

    /** Returns the total size of the messages below {@link #endOffset}. */
    long endBytes(int topicId, int queueId) {
        TopicOffsets cache = find(topicId, queueId);
        if (cache == null) {
            return 0;
        }
        loadEndOffset(cache, topicId, queueId);
        return cache.visibleCumulativeBytes.get(queueId);
    }

    /** Reads the queue's end offset, end bytes and highest record time from the store, unless they are cached. */
    private void loadEndOffset(TopicOffsets cache, int topicId, int queueId) {
        if (cache.visibleEndOffsets.get(queueId) != UNKNOWN) {
            return;
        }
        Optional<ConsecutiveMessageRange> last = reader.get().lastRangeBelow(topicId, queueId, Long.MAX_VALUE);
        // Cache the values, unless the applier thread has set newer ones in the meantime. The offset comes last,
        // because a known offset tells other threads that all are known.
        cache.highestRecordTimes.compareAndSet(
                queueId,
                UNKNOWN,
                last.map(ConsecutiveMessageRange::highestRecordTimeSoFarMillis).orElse(0L));
        cache.visibleCumulativeBytes.compareAndSet(
                queueId,
                UNKNOWN,
                last.map(ConsecutiveMessageRange::cumulativeBytesAtEnd).orElse(0L));
        // An imported queue can start beyond its last row.
        long end =
                Math.max(last.map(ConsecutiveMessageRange::endOffset).orElse(0L), startOffsets.get(topicId, queueId));
        cache.visibleEndOffsets.compareAndSet(queueId, UNKNOWN, end);
    }

    void cacheFirstMessage(int topicId, int queueId, MessagePosition position) {
        TopicOffsets cache = find(topicId, queueId);
        if (cache != null) {
            cache.firstMessages.set(queueId, position);
        }
    }

    Optional<MessagePosition> cachedFirstMessage(int topicId, int queueId) {
        return Optional.ofNullable(find(topicId, queueId)).map(cache -> cache.firstMessages.get(queueId));
    }

    /** Returns the offsets of a topic that has been used, or null if the topic was deleted since. */
    @Nullable
    TopicOffsets ofUsedTopic(int topicId) {
        return offsetsByTopicId[topicId];
    }

    /** Returns the cached offsets of the queue's topic, or null if the queue does not exist. */
    @Nullable
    TopicOffsets find(int topicId, int queueId) {
        Optional<TopicView> topic = topics.topicIncludingDeleted(topicId);
        if (topic.isEmpty() || !topic.get().hasQueue(queueId)) {
            return null;
        }
        return of(topic.get());
    }

    TopicOffsets of(TopicView topic) {
        @Nullable TopicOffsets[] cache = offsetsByTopicId;
        TopicOffsets known = topic.topicId() < cache.length ? cache[topic.topicId()] : null;
        return known == null ? newOffsets(topic) : known;
    }

    /** Synchronized because readers also call it, for topics that the applier has not touched since startup. */
    private synchronized TopicOffsets newOffsets(TopicView topic) {
        @Nullable TopicOffsets[] cache = offsetsByTopicId;
        if (topic.topicId() >= cache.length) {
            cache = Arrays.copyOf(cache, Math.max(topic.topicId() + 1, cache.length * 2));
        }
        TopicOffsets known = cache[topic.topicId()];
        if (known == null) {
            // The queues of a new topic are empty, so do not look up their end offsets in the store. That lookup could
            // be slow: it would scan all RocksDB tombstones of a deleted topic whose keys sort just before the new
            // topic's.
            known = new TopicOffsets(topic.queueCount(), topics.wasCreatedSinceLoad(topic) ? 0 : UNKNOWN);
            cache[topic.topicId()] = known;
        }
        offsetsByTopicId = cache;
        return known;
    }

    /** Enlarges the offset cache. Readers may keep using the old one, whose values are all in the store too. */
    synchronized void onQueuesAdded(TopicView topic) {
        @Nullable TopicOffsets[] cache = offsetsByTopicId;
        TopicOffsets known = topic.topicId() < cache.length ? cache[topic.topicId()] : null;
        if (known == null) {
            newOffsets(topic);
        } else {
            cache[topic.topicId()] = known.resizedCopy(topic.queueCount());
            offsetsByTopicId = cache;
        }
    }

    synchronized void onTopicDeleted(int topicId) {
        @Nullable TopicOffsets[] cache = offsetsByTopicId;
        if (topicId < cache.length) {
            cache[topicId] = null;
        }
    }

    synchronized void clear() {
        offsetsByTopicId = new @Nullable TopicOffsets[16];
    }
}
