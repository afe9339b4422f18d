package io.argosy.chaos.failover;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Creates the producers and consumers of one client library, each with its own connections. */
public interface ClientAdapter {

    /** The number of message keys, and of queues in a topic. */
    int KEYS = 8;

    /** The buffer of an {@link AsyncSender}, if its library has one. */
    int BUFFER_BYTES = 6 << 20;

    /** How the messages of a key are kept in order. A library without message groups uses the key's queue. */
    enum Ordering {
        NONE,
        QUEUE,
        MESSAGE_GROUP
    }

    /**
     * The settings of a producer or consumer.
     *
     * @param topic also the name of the consumer group
     * @param tuned whether to use the setting that docs/operate/failover.md recommends, instead of the default
     */
    record Settings(String endpoints, String topic, Ordering ordering, boolean tuned) {}

    /** Sends a message and waits for its acknowledgement. */
    interface Sender {
        void send(int key, byte[] body) throws Exception;
    }

    /** Starts a send, which fails instead of waiting if the client's buffer is full. */
    interface AsyncSender {
        CompletableFuture<?> send(byte[] body) throws Exception;
    }

    Sender producer(Settings settings) throws Exception;

    AsyncSender asyncProducer(Settings settings) throws Exception;

    void startConsumer(Settings settings, Consumer<ByteBuffer> listener) throws Exception;
}
