package io.argosy.benchmarks.openmessaging;

import io.argosy.benchmarks.openmessaging.DriverSettings.SendTime;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.SendListener;
import io.argosy.client.SendReceipt;
import io.openmessaging.benchmark.driver.BenchmarkProducer;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Adapts an Argosy producer to the benchmark's producer interface, which sends to one topic.
 *
 * @param own whether this adapter is the producer's only user
 */
record TopicProducer(Producer producer, boolean own, String topic, SendTime sendTime, InstantSource clock)
        implements BenchmarkProducer {

    @Override
    public CompletableFuture<Void> sendAsync(Optional<String> key, byte[] payload) {
        Message.Builder message = Message.builder(topic, payload);
        if (sendTime == SendTime.MESSAGE) {
            message.property(SendTimestampCodec.PROPERTY, SendTimestampCodec.text(clock.millis()));
        }
        // As in the drivers of other brokers, the message key selects the queue and is also stored with the message.
        key.ifPresent(text -> message.keys(text).partitionKey(text));
        Outcome outcome = new Outcome();
        producer.sendAsync(message.build(), outcome);
        return outcome;
    }

    /**
     * Waits for in-flight sends and closes the producer, unless it is shared. A shared producer closes with its
     * connection.
     */
    @Override
    public void close() {
        if (own) {
            producer.close();
        }
    }

    private static final class Outcome extends CompletableFuture<Void> implements SendListener {

        @Override
        @SuppressWarnings("NullAway") // Null is the only value of Void.
        public void stored(SendReceipt receipt) {
            complete(null);
        }

        @Override
        public void failed(ArgosyException failure) {
            completeExceptionally(failure);
        }
    }
}
