package io.argosy.benchmarks.rabbitmq;

import com.rabbitmq.client.Address;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DeliverCallback;
import com.rabbitmq.client.ListAddressResolver;
import com.rabbitmq.client.MessageProperties;
import io.argosy.benchmarks.Driver;
import io.argosy.benchmarks.InFlightSendCounter;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The benchmark driver for RabbitMQ, with publisher confirms. A topic is one quorum queue, so its messages can be
 * consumed only once. Options: {@code prefetch} (2,000) and {@code ackMessages} (1; the messages per acknowledgement).
 */
public final class RabbitmqDriver implements Driver {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    /** The default of 5 seconds would dominate the failover time. */
    private static final int RECONNECT_MILLIS = 100;

    private final Setup setup;

    RabbitmqDriver(Setup setup) {
        this.setup = setup;
    }

    /** Provides this driver under the name {@code rabbitmq}. */
    public static final class Found implements Provider {

        public Found() {}

        @Override
        public String name() {
            return "rabbitmq";
        }

        @Override
        public Driver open(Setup setup) {
            return new RabbitmqDriver(setup);
        }
    }

    /** Prefers the first node, which therefore leads new queues, so that no message takes an additional hop. */
    private Connection connect() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setNetworkRecoveryInterval(RECONNECT_MILLIS);
        return factory.newConnection(new ListAddressResolver(List.of(Address.parseAddresses(setup.endpoints()))) {
            @Override
            public List<Address> maybeShuffle(List<Address> addresses) {
                return addresses;
            }
        });
    }

    @Override
    public void createTopic(String topic, int queues) throws Exception {
        try (Connection connection = connect()) {
            connection.createChannel().queueDeclare(topic, true, false, false, Map.of("x-queue-type", "quorum"));
        }
    }

    @Override
    public void deleteTopic(String topic) throws Exception {
        try (Connection connection = connect()) {
            connection.createChannel().queueDelete(topic);
        }
    }

    @Override
    public int leader(String topic) throws Exception {
        Process process = new ProcessBuilder(setup.control().orElseThrow().toString(), "leader", topic)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        return Integer.parseInt(new String(process.getInputStream().readAllBytes()).strip());
    }

    @Override
    public Sender sender() throws Exception {
        Connection connection = connect();
        return new ConfirmedSender(connection, connection.createChannel());
    }

    private static final class ConfirmedSender implements Sender {
        private final Connection connection;
        private final Channel channel;
        private final NavigableMap<Long, Completion> unconfirmed = new ConcurrentSkipListMap<>();
        private final InFlightSendCounter inFlight = new InFlightSendCounter();

        ConfirmedSender(Connection connection, Channel channel) throws IOException {
            this.connection = connection;
            this.channel = channel;
            channel.confirmSelect();
            channel.addConfirmListener(
                    (tag, multiple) -> complete(tag, multiple, null),
                    (tag, multiple) -> complete(tag, multiple, new IOException("the broker rejected the message")));
            channel.addShutdownListener(cause -> complete(Long.MAX_VALUE, true, cause));
        }

        private void complete(long tag, boolean multiple, Throwable failure) {
            var sends = unconfirmed.subMap(multiple ? 0 : tag, true, tag, true);
            for (var send = sends.pollFirstEntry(); send != null; send = sends.pollFirstEntry()) {
                send.getValue().done(1, failure);
                inFlight.end();
            }
        }

        @Override
        public synchronized void send(String topic, int queue, byte[] body, Completion completion) {
            long tag = channel.getNextPublishSeqNo();
            if (tag == 0 || !channel.isOpen()) {
                completion.done(1, new IOException("the client is reconnecting"));
                return;
            }
            inFlight.begin();
            unconfirmed.put(tag, completion);
            try {
                channel.basicPublish("", topic, MessageProperties.MINIMAL_PERSISTENT_BASIC, body);
            } catch (IOException | RuntimeException e) {
                complete(tag, false, e);
            }
        }

        @Override
        public void sendAndWait(String topic, byte[] body) throws Exception {
            CompletableFuture<Throwable> outcome = new CompletableFuture<>();
            send(topic, ANY_QUEUE, body, (messages, failure) -> outcome.complete(failure));
            Throwable failure = outcome.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            if (failure != null) {
                throw new IOException(failure);
            }
        }

        @Override
        public void flush() throws Exception {
            inFlight.awaitNone(TIMEOUT);
        }

        @Override
        public void close() throws IOException {
            connection.close();
        }
    }

    @Override
    public Closeable consumer(String topic, boolean fromStart, Consumer<ByteBuffer> receiver) throws Exception {
        int ackMessages = setup.option("ackMessages", 1);
        Connection connection = connect();
        Channel channel = connection.createChannel();
        channel.basicQos(setup.option("prefetch", 2000));
        DeliverCallback listener = (consumerTag, message) -> {
            receiver.accept(ByteBuffer.wrap(message.getBody()));
            long tag = message.getEnvelope().getDeliveryTag();
            if (tag % ackMessages == 0 && channel.isOpen()) {
                channel.basicAck(tag, true);
            }
        };
        channel.basicConsume(topic, false, listener, tag -> System.err.println("the broker cancelled the consumer"));
        return connection;
    }

    @Override
    public boolean retryable(Throwable failure) {
        return failure instanceof IOException;
    }

    @Override
    public void close() {
        // Producers and consumers own their connections.
    }
}
