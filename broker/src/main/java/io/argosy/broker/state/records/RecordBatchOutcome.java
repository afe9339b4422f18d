package io.argosy.broker.state.records;

/**
 * The result of applying one record batch.
 *
 * @param baseOffset the queue offset of the first record; -1 unless the batch is stored or a duplicate
 */
public record RecordBatchOutcome(Status status, long baseOffset) {
    /** Whether the batch was stored, and otherwise why not. */
    public enum Status {
        STORED,
        /** The batch is one of its producer's last five in this queue. The offset is that of the original. */
        DUPLICATE,
        /** The queue does not know the producer, and the batch does not begin with sequence number 0. */
        UNKNOWN_PRODUCER,
        /** The queue has a batch of the same producer with a higher epoch. */
        STALE_EPOCH,
        /** The batch does not continue the sequence numbers of its producer. */
        OUT_OF_SEQUENCE,
        /** The topic was deleted after the leader had proposed the batch. */
        NO_SUCH_QUEUE,
        /** The batch is transactional, and its producer has no open transaction with that epoch. */
        NO_TRANSACTION,
        /** The batch is the first of its transaction in the queue, and its user's share of the memory for transactions is full. */
        TRANSACTION_TOO_LARGE
    }

    public static RecordBatchOutcome rejected(Status status) {
        return new RecordBatchOutcome(status, -1);
    }
}
