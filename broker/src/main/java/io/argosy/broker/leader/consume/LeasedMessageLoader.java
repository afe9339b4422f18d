package io.argosy.broker.leader.consume;

import io.argosy.broker.leader.leases.LeasedBatch;
import io.argosy.broker.leader.leases.LeasedBatch.LeasedRange;
import io.argosy.broker.leader.leases.QueueMessageSource;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.OffsetInterval;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.queue.StoredMessages;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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

    /** The next offsets of a queue that have no message to deliver. There is at least one interval. */
    record Gaps(int queueId, List<OffsetInterval> intervals) {}

    private final QueueMessageSource queueMessages;
    private final int topicId;
    private final LeasedBatch batch;
    private final ResponseMemoryReservation memory;
    private final List<List<StoredMessages>> loadedMessages = new ArrayList<>();
    private final boolean wholeBatches;
    private final long bytesMax;
    private long bytes;
    private int messageCount;
    private boolean memoryExhausted;
    private Optional<Gaps> gaps = Optional.empty();

    /** @param batchBytesMax the size limit of a consumer that accepts whole batches; 0 for other consumers */
    LeasedMessageLoader(
            QueueMessageSource queueMessages,
            int topicId,
            LeasedBatch batch,
            ResponseMemoryReservation memory,
            int batchBytesMax) {
        this.queueMessages = queueMessages;
        this.topicId = topicId;
        this.batch = batch;
        this.memory = memory;
        this.wholeBatches = batchBytesMax > 0;
        this.bytesMax = wholeBatches ? Math.min(batchBytesMax, memory.loadBytesMax()) : memory.loadBytesMax();
    }

    /** Returns the loaded messages of the offset range at index {@code slice} in the {@link LeasedBatch}. */
    List<StoredMessages> messages(int slice) {
        return slice < loadedMessages.size() ? loadedMessages.get(slice) : List.of();
    }

    /** Returns the next gaps of a queue, if loading stopped because a leased message is compacted or aborted. */
    Optional<Gaps> gaps() {
        return gaps;
    }

    Stream<StoredMessages> allMessages() {
        return loadedMessages.stream().flatMap(List::stream);
    }

    /** Returns when each loaded message expires, or 0 if it does not. Empty if no message of the topic expires. */
    List<Long> readExpiresMillis() {
        if (!queueMessages.hasExpiringMessages(topicId)) {
            return List.of();
        }
        List<Long> all = new ArrayList<>(messageCount);
        for (int i = 0; i < loadedMessages.size(); i++) {
            LeasedRange slice = batch.ranges().get(i);
            long[] deadlines =
                    queueMessages.deadlines(topicId, slice.queue().key.queueId(), slice.firstOffset(), slice.count());
            for (StoredMessages stored : loadedMessages.get(i)) {
                int first = (int) (stored.offset() - slice.firstOffset());
                for (int at = first; at < first + stored.count(); at++) {
                    all.add(deadlines[at] == ConsecutiveMessageRange.NO_DEADLINE ? 0 : deadlines[at]);
                }
            }
        }
        return all;
    }

    /** Returns whether loading stopped because response memory could not be reserved even for the first message. */
    boolean memoryExhausted() {
        return memoryExhausted;
    }

    /** Returns the queue of the range that is being loaded, or else that of the last one. */
    int currentQueueId() {
        return batch.ranges()
                .get(Math.min(loadedMessages.size(), batch.ranges().size() - 1))
                .queue()
                .key
                .queueId();
    }

    long bytes() {
        return bytes;
    }

    int messageCount() {
        return messageCount;
    }

    /** Reads one offset range at a time, so that loading can stop when the response is full. */
    CompletableFuture<LeasedMessageLoader> load() {
        boolean more = true;
        // Ranges in memory are read in a loop, because thousands of nested callbacks would overflow the stack.
        while (more && loadedMessages.size() < batch.ranges().size() && bytes < bytesMax) {
            LeasedRange slice = batch.ranges().get(loadedMessages.size());
            int queueId = slice.queue().key.queueId();
            CompletableFuture<? extends List<? extends StoredMessages>> read = wholeBatches
                    ? queueMessages.readBatches(topicId, queueId, slice.firstOffset(), slice.count(), bytesMax - bytes)
                    : queueMessages.read(topicId, queueId, slice.firstOffset(), slice.count(), bytesMax - bytes);
            if (!read.isDone() || read.isCompletedExceptionally()) {
                return read.thenCompose(
                        messages -> add(slice, messages) ? load() : CompletableFuture.completedFuture(this));
            }
            more = add(slice, read.join());
        }
        return CompletableFuture.completedFuture(this);
    }

    /** Adds the messages that belong to the range and fit, and returns whether loading may continue. */
    private boolean add(LeasedRange slice, List<? extends StoredMessages> messages) {
        if (findGaps(slice, messages)) {
            return false;
        }
        List<StoredMessages> own = new ArrayList<>(messages);
        own.removeIf(stored -> stored.offset() + stored.count() > slice.firstOffset() + slice.count());
        List<StoredMessages> together = batchablePrefix(own, messageCount == 0);
        long bytesNow = bytes;
        int countNow = messageCount;
        for (StoredMessages stored : together) {
            bytesNow += stored.sizeBytes();
            countNow += stored.count();
        }
        if (!memory.growTo(bytesNow)) {
            memoryExhausted = messageCount == 0;
            return false;
        }
        bytes = bytesNow;
        messageCount = countNow;
        loadedMessages.add(together);
        return together.size() == own.size()
                && (together.isEmpty() || (!isOversized(together.get(0)) && reachesEndOf(slice, together)));
    }

    /** A read ends early before an unreadable file. Later ranges must not overtake the rest, which may be of the same message group. */
    private static boolean reachesEndOf(LeasedRange slice, List<StoredMessages> messages) {
        StoredMessages last = messages.get(messages.size() - 1);
        return last.offset() + last.count() >= slice.firstOffset() + slice.count();
    }

    private boolean findGaps(LeasedRange slice, List<? extends StoredMessages> messages) {
        long expected = slice.firstOffset();
        for (StoredMessages stored : messages) {
            boolean isLost = stored instanceof StoredMessage message && message.isLost();
            if ((stored.offset() > expected || isLost) && expected < slice.firstOffset() + slice.count()) {
                int queueId = slice.queue().key.queueId();
                List<OffsetInterval> next = queueMessages.gaps(topicId, queueId, expected);
                gaps = next.isEmpty() ? Optional.empty() : Optional.of(new Gaps(queueId, next));
                return !next.isEmpty() && next.get(0).from() < slice.firstOffset() + slice.count();
            }
            expected = stored.offset() + stored.count();
        }
        return false;
    }

    private static boolean isOversized(StoredMessages message) {
        return message.bytes().remaining() > BATCHABLE_MESSAGE_BYTES_MAX;
    }

    /**
     * Returns the leading messages of the list that may share a response. An oversized message needs a response of its
     * own, so the result ends before it. If it comes first and the response is still empty, it is returned alone.
     */
    private static List<StoredMessages> batchablePrefix(List<StoredMessages> messages, boolean first) {
        for (int i = 0; i < messages.size(); i++) {
            if (isOversized(messages.get(i))) {
                return messages.subList(0, first && i == 0 ? 1 : i);
            }
        }
        return messages;
    }
}
