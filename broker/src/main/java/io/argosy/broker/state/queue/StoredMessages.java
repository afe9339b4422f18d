package io.argosy.broker.state.queue;

import java.nio.ByteBuffer;

/** Consecutive messages of a queue that were read from the log: a single message, or a whole batch. */
public sealed interface StoredMessages permits StoredMessage, StoredMessages.Batch {

    /** Returns the offset of the first message. */
    long offset();

    int count();

    ByteBuffer bytes();

    /** Returns the size after decompression, which counts against memory limits. */
    int sizeBytes();

    long timestampMillis();

    /** Returns whether the messages may be delivered to the consumer group. */
    boolean isVisibleTo(String group);

    /** A batch in the format of {@link MessageEntry#toPlainBatch}. */
    record Batch(long offset, int count, ByteBuffer bytes, int sizeBytes, long timestampMillis)
            implements StoredMessages {

        @Override
        public boolean isVisibleTo(String group) {
            return true; // Redriven and lost messages are not stored in compact batches.
        }
    }
}
