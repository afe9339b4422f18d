package io.argosy.client.internal.send;

import io.argosy.client.Message;
import io.argosy.client.QueueRef;
import io.argosy.client.internal.RouteQueue;
import java.nio.charset.StandardCharsets;
import java.util.OptionalInt;
import java.util.zip.CRC32;

/**
 * Maps a partition key to a queue: the CRC-32 of its UTF-8 bytes, modulo the queue count. Clients in every language use
 * this function.
 */
public final class Partitioner {

    private Partitioner() {}

    /**
     * Returns the index of the queue to which the message must go: its explicit queue index, or else the hash of its
     * partition key. Returns empty if the message has neither.
     */
    public static OptionalInt queueIndexOf(Message message, int queues) {
        return message.partitionKey().isPresent() && message.queueIndex().isEmpty()
                ? OptionalInt.of(queueIndexOf(message.partitionKey().get(), queues))
                : message.queueIndex();
    }

    /** Returns whether the message may go to any queue. */
    public static boolean allowsAnyQueue(Message message) {
        return message.partitionKey().isEmpty() && message.queueIndex().isEmpty();
    }

    public static int queueIndexOf(String key, int queues) {
        CRC32 crc = new CRC32();
        crc.update(key.getBytes(StandardCharsets.UTF_8));
        return (int) (crc.getValue() % queues);
    }

    /** Converts a queue from a topic's route to the queue identifier of the public API. */
    public static QueueRef toQueueRef(RouteQueue queue) {
        return new QueueRef(queue.topic(), queue.group(), queue.queueId());
    }
}
