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
     * <p>If a call with several messages fails or throws, the consumer immediately calls the listener with each message
     * alone. Only a message that fails alone uses up a delivery attempt, and its retries also arrive alone.
     */
    ConsumeResult consume(List<ReceivedMessage> messages) throws Exception;
}
