package io.argosy.client.internal;

import java.nio.ByteBuffer;

/**
 * A range of consecutive messages of one queue, in their stored format.
 *
 * @param baseOffset the queue offset of the first message
 * @param firstIndexInBatch the index of the first message within the payload
 * @param timestampMillis the time at which the messages were stored
 * @param payload the log command that contains the messages, as a view of the response
 */
public record FetchedMessageRange(
        long baseOffset, int firstIndexInBatch, int count, long timestampMillis, ByteBuffer payload) {}
