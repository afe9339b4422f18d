package io.argosy.broker.state.queue;

import static io.argosy.broker.state.queue.QueueIndex.key;
import static io.argosy.broker.state.queue.TopicOffsets.UNKNOWN;

import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StoreWriteBuffer;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import java.util.Arrays;
import java.util.concurrent.atomic.LongAdder;

/**
 * Assigns offsets to new ranges, writes their index rows, and shows the new end offsets to readers after each batch of log entries.
 * Applier thread only, unless noted.
 */
final class QueueAppender {

    private final TopicTable topics;
    private final QueueOffsetCache offsets;
    private final QueueIndexWriteBuffer.Limits bufferLimits;
    private final StoreWriteBuffer writes = new StoreWriteBuffer(KeyRange.QUEUE_INDEX.family());
    private final LongAdder appendedCount = new LongAdder();
    private volatile ExpiringTopics expiringTopics;
    private QueueIndexWriteBuffer buffer;

    /** Pairs of a topic ID and a queue ID. */
    private int[] dirtyQueues = new int[16];

    private int dirtyQueueCount;

    QueueAppender(
            StateStore store, TopicTable topics, QueueOffsetCache offsets, QueueIndexWriteBuffer.Limits bufferLimits) {
        this.topics = topics;
        this.offsets = offsets;
        this.bufferLimits = bufferLimits;
        reload(store);
    }

    void reload(StateStore store) {
        writes.clear();
        dirtyQueueCount = 0;
        expiringTopics = new ExpiringTopics(store);
        buffer = new QueueIndexWriteBuffer(
                store, topicId -> topics.topicIncludingDeleted(topicId).isPresent(), bufferLimits, writes);
    }

    QueueIndexWriteBuffer buffer() {
        return buffer;
    }

    /** Callable from any thread. */
    long appendedCount() {
        return appendedCount.sum();
    }

    /** Callable from any thread. */
    boolean hasExpiringMessages(int topicId) {
        return expiringTopics.contains(topicId);
    }

    long append(TopicView topic, int queueId, NewRange range, boolean sharesEntry) {
        int topicId = topic.topicId();
        TopicOffsets cache = offsets.of(topic);
        long base = nextOffset(topic, queueId);
        markDirty(cache, topicId, queueId);
        cache.nextOffsets[queueId] = Math.addExact(base, range.count());
        appendedCount.add(range.count());
        long bytesBefore = cache.nextCumulativeBytes[queueId];
        cache.nextCumulativeBytes[queueId] = bytesBefore + range.sizeBytes();
        cache.appendedBytes.setRelease(cache.appendedBytes.getPlain() + range.sizeBytes());
        // Queues without record batches need this too: their first batch can be older than the messages before it.
        long highestMillis = Math.max(cache.highestRecordTimes.get(queueId), range.highestRecordMillis());
        cache.highestRecordTimes.setRelease(queueId, highestMillis);
        if (range.hasTtls()) {
            expiringTopics.add(topicId);
        }
        if (sharesEntry) {
            buffer.append(topicId, queueId, base, bytesBefore, range.encodeMultiQueuePart(highestMillis));
        } else {
            buffer.close(topicId, queueId, range.logIndex());
            writes.put(key(topicId, queueId, base), range.encodeRow(bytesBefore, highestMillis));
        }
        return base;
    }

    /** Gives the queue's next message a higher offset. The caller must store that as the start offset, which makes it durable. */
    void skipTo(TopicView topic, int queueId, long offset) {
        if (offset > nextOffset(topic, queueId)) {
            TopicOffsets cache = offsets.of(topic);
            markDirty(cache, topic.topicId(), queueId);
            cache.nextOffsets[queueId] = offset;
        }
    }

    long nextOffset(TopicView topic, int queueId) {
        TopicOffsets cache = offsets.of(topic);
        if (cache.nextOffsets[queueId] == UNKNOWN) {
            cache.nextOffsets[queueId] = offsets.endOffset(topic.topicId(), queueId);
            cache.nextCumulativeBytes[queueId] = offsets.endBytes(topic.topicId(), queueId);
        }
        return cache.nextOffsets[queueId];
    }

    /** Includes a queue in {@link #publishEndOffsets}. Call {@link #nextOffset} first. */
    void markDirty(TopicOffsets cache, int topicId, int queueId) {
        if (cache.dirty[queueId]) {
            return;
        }
        cache.dirty[queueId] = true;
        if (dirtyQueueCount == dirtyQueues.length) {
            dirtyQueues = Arrays.copyOf(dirtyQueues, dirtyQueues.length * 2);
        }
        dirtyQueues[dirtyQueueCount++] = topicId;
        dirtyQueues[dirtyQueueCount++] = queueId;
    }

    int changedQueueCount() {
        return dirtyQueueCount / 2;
    }

    void onTopicDeleted(int topicId) {
        expiringTopics.remove(topicId);
        buffer.onTopicDeleted(topicId);
        writes.deleteRange(key(topicId, 0, 0), key(topicId + 1, 0, 0));
    }

    void writeTo(StateStore.Batch batch) {
        writes.drainTo(batch);
        expiringTopics.writeTo(batch);
    }

    /** @param listener gets the end offset of each changed queue, even if a transaction is open below it */
    void publishEndOffsets(QueueAppendListener listener) {
        for (int i = 0; i < dirtyQueueCount; i += 2) {
            int topicId = dirtyQueues[i];
            int queueId = dirtyQueues[i + 1];
            TopicOffsets cache = offsets.ofUsedTopic(topicId);
            if (cache == null) {
                continue; // A later log entry in the batch being applied has deleted this topic.
            }
            cache.dirty[queueId] = false;
            long end = cache.nextOffsets[queueId];
            cache.visibleCumulativeBytes.setRelease(queueId, cache.nextCumulativeBytes[queueId]);
            cache.visibleEndOffsets.set(queueId, end);
            listener.onAppended(topicId, queueId, end);
        }
        dirtyQueueCount = 0;
    }
}
