package io.argosy.cli;

import static io.argosy.cli.TestClusters.awaitCommand;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Filter;
import io.argosy.client.Message;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** Where a consumer group starts if it reaches a broker group late, or after an offset reset. */
final class ConsumerStartTest extends GrowingCluster {

    private static final Duration INVISIBLE = Duration.ofSeconds(30);

    @Test
    @Order(1)
    void laterPartOfADeadLetterQueueStartsAtItsFirstMessage() throws Exception {
        createTopic("first --queues 1 --broker-group g1");
        createTopic("second --queues 1 --broker-group g2");
        runOk("g1", "group create failing --attempts 1");
        runOk("g1", "group create monitor --from latest");
        deadLetter("first", "old", 1);
        assertThat(receiveOnce("monitor", "%DLQ%failing")).isEmpty();

        deadLetter("second", "new", 2);

        assertThat(receive("monitor", "%DLQ%failing", Filter.ALL, 1)).containsExactly("new");
    }

    @Test
    @Order(2)
    void resetBeforeTheFirstReadDoesNotCountAsAnUnfilteredConsumer() throws Exception {
        createTopic("fifo --queues 1 --type fifo --broker-group g1");
        try (ArgosyClient client = client("g1");
                var producer = client.producer().build()) {
            for (String tag : List.of("other", "wanted", "other", "wanted")) {
                producer.send(Message.builder("fifo", tag.getBytes(UTF_8))
                        .tag(tag)
                        .messageGroup("one")
                        .build());
            }
        }
        runOk("g1", "group create filtered");
        runOk("g1", "group seek filtered fifo --to-earliest");

        assertThat(receive("filtered", "fifo", Filter.tags("wanted"), 2)).containsExactly("wanted", "wanted");
        awaitCommand()
                .untilAsserted(() -> assertThat(runForJsonField("group describe filtered", "lag"))
                        .isEqualTo("0"));
    }

    @Test
    @Order(3)
    void skipMovesThePositionsOfBothLeasingAndPullConsumers() throws Exception {
        createTopic("skipped --queues 1 --broker-group g1");
        runOk("g1", "produce skipped -n 3");
        try (ArgosyClient client = client("g1")) {
            QueueRef queue = client.queues("skipped").getFirst();
            receive("mixed", "skipped", Filter.ALL, 1);
            try (var consumer = client.pullConsumer("mixed").build()) {
                consumer.commit(queue, 3);
            }
        }
        awaitCommand()
                .pollDelay(Duration.ofMillis(10))
                .untilAsserted(() -> runOk("g1", "group skip mixed skipped --older-than 1ms"));
        runOk("g1", "produce skipped -m new");

        assertThat(receive("mixed", "skipped", Filter.ALL, 1)).containsExactly("new");
    }

    @Test
    @Order(4)
    void brokerGroupThatWasUnlistedStartsAtTheTimeOfTheFirstRead() throws Exception {
        createTopic("spread --queues 2 --groups 2");
        runOk("g1", "group create leasing --from latest");
        runOk("g1", "group create pulling --from latest");
        sendToEachQueue("spread", "old");
        kill("g2", "g1");
        restartNameServer();
        awaitAllLeaders();
        assertThat(receiveOnce("leasing", "spread")).isEmpty();
        try (ArgosyClient client = client("g1");
                var consumer = client.pullConsumer("pulling").build()) {
            assertThat(consumer.committed(client.queues("spread").getFirst())).hasValue(1);
        }

        start(2);
        awaitAllLeaders();
        sendToEachQueue("spread", "new");

        assertThat(receive("leasing", "spread", Filter.ALL, 2)).containsExactly("new", "new");
        try (ArgosyClient client = client("g1");
                var consumer = client.pullConsumer("pulling").build()) {
            assertThat(client.queues("spread"))
                    .allSatisfy(queue -> assertThat(consumer.committed(queue)).hasValue(1));
        }
    }

    private void sendToEachQueue(String topic, String body) {
        awaitQueues(topic, 2);
        try (ArgosyClient client = client("g1");
                var producer = client.producer().build()) {
            for (int index = 0; index < 2; index++) {
                producer.send(Message.builder(topic, body.getBytes(UTF_8))
                        .queueIndex(index)
                        .build());
            }
        }
    }

    /** Waits until the dead-letter queue has a part in this number of broker groups. */
    private void deadLetter(String topic, String body, int partCount) {
        runOk("g1", "produce " + topic + " -m " + body);
        try (ArgosyClient client = client("g1");
                var _ = client.pushConsumer("failing")
                        .subscribe(topic)
                        .listener(_ -> ConsumeResult.FAILURE)
                        .build()) {
            awaitCommand()
                    .untilAsserted(
                            () -> assertThat(runForJson("dlq list failing").findValues("letters"))
                                    .filteredOn(count -> count.asInt() == 1)
                                    .hasSize(partCount));
        }
        awaitQueues("%DLQ%failing", partCount);
    }

    private void awaitQueues(String topic, int count) {
        awaitCommand().untilAsserted(() -> {
            try (ArgosyClient client = client("g1")) {
                assertThat(client.queues(topic)).hasSize(count);
            }
        });
    }

    private List<ReceivedMessage> receiveOnce(String group, String topic) {
        try (ArgosyClient client = client("g1");
                SimpleConsumer consumer = consumer(client, group, topic, Filter.ALL)) {
            return consumer.receive(1, INVISIBLE);
        }
    }

    private List<String> receive(String group, String topic, Filter filter, int count) {
        List<String> bodies = new ArrayList<>();
        try (ArgosyClient client = client("g1");
                SimpleConsumer consumer = consumer(client, group, topic, filter)) {
            awaitCommand().until(() -> {
                for (ReceivedMessage message : consumer.receive(count - bodies.size(), INVISIBLE)) {
                    bodies.add(new String(message.body(), UTF_8));
                    consumer.ack(message);
                }
                return bodies.size() == count;
            });
        }
        return bodies;
    }

    private static SimpleConsumer consumer(ArgosyClient client, String group, String topic, Filter filter) {
        return client.simpleConsumer(group)
                .subscribe(topic, filter)
                .awaitDuration(Duration.ofMillis(200))
                .build();
    }
}
