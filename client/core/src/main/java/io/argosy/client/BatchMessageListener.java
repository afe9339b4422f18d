package io.argosy.client;

import java.util.List;

/**
 * Processes several messages of a {@link PushConsumer} at once, for example with a bulk insert. The listener must be
 * thread-safe and should be idempotent, like a {@link MessageListener}.
 */
@FunctionalInterface
public interface BatchMessageListener {

    /**
     * Processes an unmodifiable list of one or more messages, which can belong to different topics. Success acknowledges
     * all of them.
     *
     * <p>If a call with several messages fails or throws, the consumer calls the listener with one message at a time,
     * with growing pauses. After a success it passes the rest as a batch. If that fails too, or after about 10 seconds
     * without a success, it passes each message alone. Only a message that fails alone uses up a delivery attempt. Retries
     * are batched only with other retries.
     */
    ConsumeResult consume(List<ReceivedMessage> messages) throws Exception;
}
