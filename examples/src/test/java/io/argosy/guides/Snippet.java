package io.argosy.guides;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.examples.ExamplesCluster;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What the Java blocks of the guides take for given, if they are not whole programs: each runs as a method of a
 * subclass.
 */
public abstract class Snippet implements AutoCloseable {

    protected final ArgosyClient client;
    protected final Producer producer;
    protected final ReceivedMessage order;
    protected final Message bill = Message.of("bills", "bill".getBytes(UTF_8));
    protected final Message parcel = Message.of("parcels", "parcel".getBytes(UTF_8));
    protected final byte[] body = "paid".getBytes(UTF_8);
    protected final Database database = new Database();
    protected volatile boolean running = true;

    protected Snippet(String endpoints) {
        client = ExamplesCluster.client(endpoints);
        producer = client.producer().build();
        producer.send(Message.of("purchases", "a lamp".getBytes(UTF_8)));
        try (SimpleConsumer consumer =
                client.simpleConsumer("billing").subscribe("purchases").build()) {
            order = consumer.receive(1, Duration.ofMinutes(5)).get(0);
        }
    }

    protected abstract void run() throws Exception;

    /** One message is enough. */
    protected void store(ReceivedMessage message) {
        running = message.body().length == 0;
    }

    @Override
    public void close() {
        client.close();
    }

    /** That of an application. */
    protected static final class Database {
        private final Set<String> payments = ConcurrentHashMap.newKeySet();

        public void storePayment(String key) {
            payments.add(key);
        }

        public boolean hasPayment(String key) {
            return payments.contains(key);
        }
    }
}
