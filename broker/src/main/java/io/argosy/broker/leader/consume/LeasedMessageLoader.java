package io.argosy.broker.leader.consume;

import io.argosy.broker.leader.leases.LeasedBatch;
import io.argosy.broker.leader.leases.LeasedBatch.LeasedRange;
import io.argosy.broker.leader.leases.QueueMessageSource;
import io.argosy.broker.state.queue.StoredMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Loads from the log the messages that were selected for one receive request (a {@link LeasedBatch}), as many as fit in
 * one response. Used by one thread at a time.
 */
final class LeasedMessageLoader {

    /**
     * The size above which a message is sent in a response of its own. Some RocketMQ clients (Node.js, and Go up to
     * 5.1.2) discard a whole response if one message in it exceeds 4 MiB. The other messages in that response would be
     * discarded too. The 1 KiB margin covers the metadata that the broker adds to a message.
     */
    private static final int BATCHABLE_MESSAGE_BYTES_MAX = (4 << 20) - 1024;

    private final QueueMessageSource queueMessages;
    private final int topicId;
    private final LeasedBatch batch;
    private final ResponseMemoryReservation memory;
    private final List<List<StoredMessage>> loadedMessages = new ArrayList<>();
    private long bytes;
    private boolean memoryExhausted;

    LeasedMessageLoader(
            QueueMessageSource queueMessages, int topicId, LeasedBatch batch, ResponseMemoryReservation memory) {
        this.queueMessages = queueMessages;
        this.topicId = topicId;
        this.batch = batch;
        this.memory = memory;
    }

    /** Returns the loaded messages of the offset range at index {@code slice} in the {@link LeasedBatch}. */
    List<StoredMessage> messages(int slice) {
        return slice < loadedMessages.size() ? loadedMessages.get(slice) : List.of();
    }

    Stream<StoredMessage> allMessages() {
        return loadedMessages.stream().flatMap(List::stream);
    }

    /** Returns whether loading stopped because response memory could not be reserved even for the first message. */
    boolean memoryExhausted() {
        return memoryExhausted;
    }

    /** Reads one offset range at a time, so that loading can stop when the response is full. */
    CompletableFuture<LeasedMessageLoader> load() {
        int next = loadedMessages.size();
        if (next == batch.ranges().size() || (bytes >= memory.loadBytesMax() && next > 0)) {
            return CompletableFuture.completedFuture(this);
        }
        LeasedRange slice = batch.ranges().get(next);
        return queueMessages
                .read(
                        topicId,
                        slice.queue().key.queueId(),
                        slice.firstOffset(),
                        slice.count(),
                        memory.loadBytesMax() - bytes)
                .thenCompose(messages -> {
                    List<StoredMessage> own = messages.stream()
                            .filter(message -> message.offset() < slice.firstOffset() + slice.count())
                            .toList();
                    boolean first = loadedMessages.stream().allMatch(List::isEmpty);
                    List<StoredMessage> together = batchablePrefix(own, first);
                    long bytesNow = bytes
                            + together.stream()
                                    .mapToLong(message -> message.bytes().remaining())
                                    .sum();
                    if (!memory.growTo(bytesNow)) {
                        memoryExhausted = first;
                        return CompletableFuture.completedFuture(this);
                    }
                    bytes = bytesNow;
                    loadedMessages.add(together);
                    if (together.size() < own.size() || together.stream().anyMatch(LeasedMessageLoader::isOversized)) {
                        return CompletableFuture.completedFuture(this);
                    }
                    return load();
                });
    }

    private static boolean isOversized(StoredMessage message) {
        return message.bytes().remaining() > BATCHABLE_MESSAGE_BYTES_MAX;
    }

    /**
     * Returns the leading messages of the list that may share a response. An oversized message needs a response of its
     * own, so the result ends before it. If it comes first and the response is still empty, it is returned alone.
     */
    private static List<StoredMessage> batchablePrefix(List<StoredMessage> messages, boolean first) {
        for (int i = 0; i < messages.size(); i++) {
            if (isOversized(messages.get(i))) {
                return messages.subList(0, first && i == 0 ? 1 : i);
            }
        }
        return messages;
    }
}
