package io.argosy.client;

/**
 * Processes the messages of a {@link PushConsumer}. The consumer calls the listener concurrently on its own threads, so
 * the listener must be thread-safe; it may block. Delivery is at least once, so processing should be idempotent.
 */
@FunctionalInterface
public interface MessageListener {

    /**
     * Processes one message. A thrown exception or error is logged and counts as {@link ConsumeResult#FAILURE}. Its
     * class and message are sent to the broker, unless {@link PushConsumer.Builder#reportFailures} disables that.
     */
    ConsumeResult consume(ReceivedMessage message) throws Exception;
}
