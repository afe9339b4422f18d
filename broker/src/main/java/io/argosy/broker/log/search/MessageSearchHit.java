package io.argosy.broker.log.search;

import java.nio.ByteBuffer;
import java.util.OptionalLong;

/**
 * A search result: a message that is currently stored.
 *
 * @param bytes the serialized {@code apache.rocketmq.v2.Message}
 * @param storedMillis the time when the message was stored
 * @param offset the queue offset; empty while the message is delayed or its transaction is open
 * @param dueMillis the delivery time of a message that is still delayed; otherwise empty
 */
public record MessageSearchHit(
        ByteBuffer bytes, int topicId, int queueId, long storedMillis, OptionalLong offset, OptionalLong dueMillis) {}
