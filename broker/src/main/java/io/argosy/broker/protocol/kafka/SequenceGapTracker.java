package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.QueueName;
import io.argosy.broker.state.records.RecordBatch;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Hides the gaps in sequence numbers that a temporary error causes. The batches in flight behind a rejected one are out of
 * sequence. A client that is told so raises its epoch for all partitions, and then stores its unacknowledged batches
 * twice. Those batches therefore get a temporary error too.
 *
 * <p>Each temporary error hides one sequence error of the next batch. A producer that has given up the rejected batch
 * thus learns of the gap at its next attempt. This class only chooses between errors, never what is stored. Thread-safe.
 */
final class SequenceGapTracker {
    private static final int GAPS_MAX = 1 << 15;

    /**
     * Identifies a batch of one producer.
     *
     * @param nameHash a hash of the user and topic names, which can be very long. A collision only causes one more retry
     */
    private record Position(int nameHash, int queueId, long producerId, short epoch, int sequence) {}

    /** The batches that directly follow a temporarily rejected one, oldest first. */
    private final Set<Position> afterGaps = new LinkedHashSet<>();

    /** The batches of librdkafka that have had a temporary error, oldest first. */
    private final Set<Position> retried = new LinkedHashSet<>();

    /** Records the result of an idempotent producer's batch, and returns the error that the client must get. */
    synchronized KafkaError errorFor(
            String user, String software, QueueName queue, RecordBatch batch, KafkaError error) {
        if (error == KafkaError.NONE && afterGaps.isEmpty() && retried.isEmpty()) {
            return error;
        }
        Position own = position(user, queue, batch, 0);
        boolean followsGap = afterGaps.remove(own);
        boolean outOfSequence =
                error == KafkaError.OUT_OF_ORDER_SEQUENCE_NUMBER || error == KafkaError.UNKNOWN_PRODUCER_ID;
        KafkaError reported = followsGap && outOfSequence ? KafkaError.NOT_ENOUGH_REPLICAS : error;
        boolean librdkafka = software.contains("rdkafka") || software.startsWith("confluent-kafka");
        if (librdkafka && !followsGap && batch.baseSequence() > 0) {
            reported = avoidFatalError(reported, retried.contains(own));
        }
        boolean temporary = switch (reported) {
            case NOT_ENOUGH_REPLICAS, NOT_LEADER_OR_FOLLOWER, REQUEST_TIMED_OUT, UNKNOWN_TOPIC_OR_PARTITION -> true;
            default -> false;
        };
        update(afterGaps, position(user, queue, batch, batch.count()), temporary);
        update(retried, own, temporary && librdkafka);
        return reported;
    }

    /**
     * librdkafka restarts its sequence if a first attempt gets UNKNOWN_PRODUCER_ID, but stops permanently if a retry does. So
     * a deleted topic reports that error at once, before it is created again. A retry gets an error that fails only its batch.
     */
    private static KafkaError avoidFatalError(KafkaError error, boolean isRetry) {
        if (isRetry) {
            return error == KafkaError.UNKNOWN_PRODUCER_ID ? KafkaError.INVALID_RECORD : error;
        }
        return error == KafkaError.UNKNOWN_TOPIC_OR_PARTITION ? KafkaError.UNKNOWN_PRODUCER_ID : error;
    }

    private static void update(Set<Position> positions, Position position, boolean present) {
        if (!present) {
            positions.remove(position);
        } else if (positions.add(position) && positions.size() > GAPS_MAX) {
            positions.remove(positions.iterator().next());
        }
    }

    private static Position position(String user, QueueName queue, RecordBatch batch, int skippedRecords) {
        return new Position(
                31 * user.hashCode() + queue.topic().hashCode(),
                queue.queueId(),
                batch.producerId(),
                batch.producerEpoch(),
                RecordBatch.sequenceAfter(batch.baseSequence(), skippedRecords));
    }
}
