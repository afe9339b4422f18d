package io.argosy.broker.log.search;

import java.nio.ByteBuffer;
import java.util.OptionalLong;

/**
 * A message that is there now.
 *
 * @param bytes of an apache.rocketmq.v2.Message
 * @param storedMillis when it came
 * @param offset in its queue; empty while it waits
 * @param dueMillis when it comes into its queue; empty if it is there, or waits for the end of its transaction
 */
public record Found(
        ByteBuffer bytes, int topicId, int queueId, long storedMillis, OptionalLong offset, OptionalLong dueMillis) {}
