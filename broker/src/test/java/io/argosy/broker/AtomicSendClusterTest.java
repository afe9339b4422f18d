package io.argosy.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Messages sent together, on a real broker group. */
final class AtomicSendClusterTest {

    private static final int ORDER_COUNT = 120;
    private static final int WORKER_COUNT = 3;
    private static final Duration INVISIBLE_DURATION = Duration.ofSeconds(30);

    @TempDir
    private Path directory;

    private final Set<String> processedOrders = ConcurrentHashMap.newKeySet();

    @Test
    void outputsAreStoredOnlyWithTheFirstAcknowledgementOfTheirInput() throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 1);
                ArgosyClient client = cluster.client();
                Producer producer = client.producer().build();
                PullConsumer reader = client.pullConsumer("reader").build()) {
            producer.send(message("orders", "1"));
            try (SimpleConsumer consumer =
                    client.simpleConsumer("billing").subscribe("orders").build()) {
                ReceivedMessage order = GoldenFeatures.receive(consumer, 1).get(0);
                Runnable process = () -> producer.atomicSend()
                        .acknowledge("billing", order)
                        .add(message("bills", "1"))
                        .add(message("parcels", "1"))
                        .send();

                process.run();

                assertThatThrownBy(process::run).hasMessageContaining("no longer held by this consumer");
            }
            for (String topic : List.of("bills", "parcels")) {
                assertThat(client.queues(topic).stream()
                                .mapToLong(reader::endOffset)
                                .sum())
                        .as(topic)
                        .isEqualTo(1);
            }
        }
    }

    @Test
    @LongRun
    void eachOrderIsProcessedExactlyOnceAcrossALeaderStop() throws Exception {
        ExecutorService workers = Executors.newFixedThreadPool(WORKER_COUNT);
        try (LocalCluster cluster = LocalCluster.start(directory, 3);
                ArgosyClient client = cluster.client();
                Producer producer = client.producer().build()) {
            for (int i = 0; i < ORDER_COUNT; i++) {
                producer.sendOneWay(message("orders", Integer.toString(i)));
            }
            producer.flush();

            List<Future<?>> working = new ArrayList<>();
            for (int i = 0; i < WORKER_COUNT; i++) {
                working.add(workers.submit(() -> processOrders(client, producer)));
            }
            Awaitility.await().until(() -> processedOrders.size() > ORDER_COUNT / 4);
            cluster.stopBroker(
                    client.describeCluster().groups().get(0).leaderId().orElseThrow());
            for (Future<?> future : working) {
                future.get();
            }

            List<String> expected =
                    IntStream.range(0, ORDER_COUNT).mapToObj(Integer::toString).toList();
            Future<List<String>> bills = workers.submit(() -> read(client, "bills"));
            assertThat(read(client, "parcels")).containsExactlyInAnyOrderElementsOf(expected);
            assertThat(bills.get()).containsExactlyInAnyOrderElementsOf(expected);
        } finally {
            workers.shutdownNow();
        }
    }

    private static Message message(String topic, String body) {
        return Message.builder(topic, body.getBytes(UTF_8)).build();
    }

    private void processOrders(ArgosyClient client, Producer producer) {
        try (SimpleConsumer consumer = client.simpleConsumer("billing")
                .subscribe("orders")
                .awaitDuration(Duration.ofSeconds(1))
                .build()) {
            while (processedOrders.size() < ORDER_COUNT) {
                for (ReceivedMessage order : consumer.receive(8, INVISIBLE_DURATION)) {
                    String number = new String(order.body(), UTF_8);
                    try {
                        producer.atomicSend()
                                .acknowledge("billing", order)
                                .add(message("bills", number))
                                .add(message("parcels", number))
                                .send();
                        processedOrders.add(number);
                    } catch (ArgosyException.Refused e) {
                        // Another consumer holds the input by now, so nothing is stored.
                        assertThat(e).hasMessageContaining("no longer held by this consumer");
                    }
                }
            }
        }
    }

    private static List<String> read(ArgosyClient client, String topic) {
        List<String> bodies = new ArrayList<>();
        try (PullConsumer reader = client.pullConsumer("reader").build()) {
            reader.assignTopic(topic);
            // An empty poll is the end only once all are there; it shows that none is there twice.
            // A poll may bring a single message, so the next one follows at once.
            Awaitility.await().pollInterval(Duration.ofMillis(1)).until(() -> {
                List<ReceivedMessage> some = reader.poll(Duration.ofSeconds(2));
                some.forEach(message -> bodies.add(new String(message.body(), UTF_8)));
                return some.isEmpty() && bodies.size() >= ORDER_COUNT;
            });
        }
        return bodies;
    }
}
