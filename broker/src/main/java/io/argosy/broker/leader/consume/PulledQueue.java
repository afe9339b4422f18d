package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BatchReader.Bounds;
import io.argosy.broker.api.DeliveredMessage;
import io.argosy.broker.leader.leases.FilterScanner.ScanResult;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.message.DeliveryMetadata;
import io.argosy.broker.state.queue.StoredMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Reads the messages of one queue for a pull, on the leader or a follower. Its methods can block, so workers call them. */
record PulledQueue(ConsumeContext shared, int topicId, int queueId) {

    Bounds bounds() {
        return Bounds.of(shared.queueMessages(), topicId, queueId);
    }

    /** Finds the next messages that match the filter. {@code stableOffset} limits only the search for matches. */
    CompletableFuture<ScanResult> scan(
            MessageFilter filter, long from, long stableOffset, int messagesMax, long bytesMax) {
        if (!filter.matchesAll()) {
            return shared.progress()
                    .context()
                    .scanner()
                    .scanQueue(topicId, queueId, filter, from, stableOffset, messagesMax, bytesMax);
        }
        return shared.queueMessages()
                .read(topicId, queueId, from, messagesMax, bytesMax)
                .thenApply(messages -> new ScanResult(
                        messages.isEmpty()
                                ? from
                                : messages.get(messages.size() - 1).offset() + 1,
                        messages));
    }

    /** Returns whether the scan has passed an offset without a match. Its message may have been deleted meanwhile. */
    static boolean omitsOffsets(ScanResult scan, long from) {
        return scan.matches().isEmpty()
                || scan.endOffset() - from != scan.matches().size();
    }

    static long sizeBytes(List<StoredMessage> messages) {
        return messages.stream().mapToLong(StoredMessage::sizeBytes).sum();
    }

    /** @param clientTopic the name of the topic without the consumer's namespace */
    List<DeliveredMessage> toDelivered(List<StoredMessage> messages, String clientTopic) {
        List<DeliveredMessage> delivered = new ArrayList<>(messages.size());
        for (StoredMessage message : messages) {
            delivered.add(new DeliveredMessage(
                    message.bytes(),
                    DeliveryMetadata.forPull(clientTopic, queueId, message.offset(), message.timestampMillis())));
        }
        return delivered;
    }
}
