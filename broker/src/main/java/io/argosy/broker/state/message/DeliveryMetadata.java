package io.argosy.broker.state.message;

import java.time.Duration;
import java.util.Optional;

/**
 * The broker-assigned fields that are added to a message on delivery.
 *
 * @param topic the topic name that the consumer uses, which may be in another namespace than the producer's; empty
 *     keeps the producer's name
 * @param storeTimestampMillis the timestamp of the log entry that holds the message
 * @param receiptHandle the token with which the consumer acknowledges the message; absent when the message is pulled by
 *     offset
 * @param deliveryAttempt the attempt number, starting at 1
 * @param invisibleDuration how long the message is hidden from other consumers; absent when the message is pulled by
 *     offset
 */
public record DeliveryMetadata(
        String topic,
        int queueId,
        long queueOffset,
        long storeTimestampMillis,
        Optional<String> receiptHandle,
        int deliveryAttempt,
        Optional<Duration> invisibleDuration) {

    /** Returns the delivery fields of a message that is pulled by offset. */
    public static DeliveryMetadata forPull(String topic, int queueId, long queueOffset, long storeTimestampMillis) {
        return new DeliveryMetadata(
                topic, queueId, queueOffset, storeTimestampMillis, Optional.empty(), 1, Optional.empty());
    }
}
