package io.argosy.broker.state.pending;

import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.ConditionalEnqueue.PendingDue;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * Combines delayed messages that are due, or transactional messages that are committed, into as few
 * {@link ConditionalEnqueue} commands as possible. Each command appends to one queue.
 */
public final class PendingEnqueueBatcher {

    private static final int LOG_ENTRY_BYTES_TARGET = 256 << 10;
    private static final int LOG_ENTRY_MESSAGES_MAX = 1000;

    private record Queue(int topicId, int queueId) {}

    private static final class QueueBatch {
        private final List<PendingMessage> messages = new ArrayList<>();
        private int bytes;
    }

    private final long nowMillis;
    private final BiConsumer<ConditionalEnqueue, List<PendingMessage>> sink;
    private final Map<Queue, QueueBatch> batchesByQueue = new LinkedHashMap<>();

    /**
     * Creates a batcher whose commands carry the given timestamp.
     *
     * @param sink receives each finished command together with its messages
     */
    public PendingEnqueueBatcher(long nowMillis, BiConsumer<ConditionalEnqueue, List<PendingMessage>> sink) {
        this.nowMillis = nowMillis;
        this.sink = sink;
    }

    public void add(PendingMessage message) {
        Queue queue = new Queue(message.topicId(), message.queueId());
        QueueBatch group = batchesByQueue.computeIfAbsent(queue, first -> new QueueBatch());
        group.messages.add(message);
        group.bytes += message.bytes().remaining();
        if (group.messages.size() == LOG_ENTRY_MESSAGES_MAX || group.bytes >= LOG_ENTRY_BYTES_TARGET) {
            batchesByQueue.remove(queue);
            emitBatch(queue, group);
        }
    }

    /** Emits commands for all partially filled batches. */
    public void flush() {
        batchesByQueue.forEach(this::emitBatch);
        batchesByQueue.clear();
    }

    private void emitBatch(Queue queue, QueueBatch group) {
        PublishBatch.Builder batch = new PublishBatch.Builder(
                queue.topicId, queue.queueId, nowMillis, ClientHash.NONE, group.messages.size(), group.bytes);
        for (PendingMessage message : group.messages) {
            batch.add(
                    message.bytes(), message.bytes().position(), message.bytes().remaining(), message.tagHash());
        }
        List<Long> tickets = group.messages.stream().map(PendingMessage::ticket).toList();
        sink.accept(new ConditionalEnqueue(nowMillis, new PendingDue(tickets), batch.build()), group.messages);
    }
}
