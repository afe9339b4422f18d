package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.wire.name.ResourceNames;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.message.MessageBuilder;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Unchanged clients of the classic remoting protocol, 4.9.8 and 5.3.3, against real processes. */
@ExtendWith(SharedCluster.class)
class RemotingClientsIT {

    private static final String OLD = "4.9.8";
    private static final String NEW = "5.3.3";

    private static TestCluster cluster;

    @BeforeAll
    static void useCluster(TestCluster shared) {
        cluster = shared;
    }

    /**
     * Messages of each kind of producer come to each kind of consumer; an object that is sent twice is two messages.
     */
    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void bothKindsOfClientsReadWhatBothKindsSent() throws Exception {
        cluster.argosy("topic", "create", "classic-mixed");
        try (ClassicClient old = ClassicClient.start(OLD, cluster.endpoints());
                ClassicClient young = ClassicClient.start(NEW, cluster.replicaAddress(2), "tls=true")) {
            List<String> sent = old.ask("sent", "send", "p", "classic-mixed", "a", "k1", "from 4");
            assertThat(old.ask("sent", "again", "p").get(2)).isEqualTo(sent.get(2));
            young.ask("sent", "send", "p", "classic-mixed", "b", "k2", "from 5");
            young.ask("sent", "batch", "p", "classic-mixed", "one", "two");
            cluster.argosy("produce", "classic-mixed", "-m", "from argosy");

            old.ask("consuming", "consume", "classic-old", "classic-mixed");
            young.ask("consuming", "consume", "classic-young", "classic-mixed", "a");

            assertThat(bodies(old, 6))
                    .containsExactlyInAnyOrder("from 4", "from 4", "from 5", "one", "two", "from argosy");
            assertThat(bodies(young, 2)).containsExactly("from 4", "from 4");
            assertThat(cluster.argosy("consume", "classic-mixed", "--group", "official", "--count", "6"))
                    .contains("from 4", "from 5", "two", "from argosy");
        }
    }

    private static List<String> bodies(ClassicClient client, int count) {
        return IntStream.range(0, count)
                .mapToObj(each -> client.await("got").get(2))
                .toList();
    }

    /** Also that of the group with the longest name. */
    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void aMessageThatFailsComesAgainAndThenBecomesADeadLetter() throws Exception {
        String group = "classic-fails" + "-".repeat(ResourceNames.GROUP_CHARS_MAX - "classic-fails".length());
        try (ClassicClient client = ClassicClient.start(OLD, cluster.endpoints(), "attempts=1")) {
            client.ask("consuming", "consume", group, "classic-fails");
            client.ask("sent", "send", "p", "classic-fails", "a", "k", "poison");

            assertThat(client.await("got")).contains("times=0");
            assertThat(client.await("got")).contains("times=1", "topic=classic-fails");
            await().untilAsserted(() -> assertThat(
                            cluster.argosyResult("dlq", "show", group).output())
                    .contains("number 2", "poison"));
        }
    }

    /**
     * As a group moves to official clients: these have the topic, and one classic consumer reads what failed before.
     */
    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void aConsumerOfTheRetriesAloneLeavesTheTopicToOfficialOnes() throws Exception {
        String group = "classic-moved";
        String retries = ResourceNames.RETRY_PREFIX + group;
        cluster.argosy("topic", "create", group, "--queues", "1");
        try (ClassicClient before = ClassicClient.start(OLD, cluster.endpoints())) {
            before.ask("consuming", "consume", group, group);
            before.ask("sent", "send", "p", group, "a", "k", "poison");
            assertThat(before.await("got")).contains("times=0");
            await().untilAsserted(() ->
                    assertThat(cluster.argosy("timer", "list", retries)).contains(retries));
            before.ask("closed", "close");
        }
        try (ClassicClient last = ClassicClient.start(NEW, cluster.endpoints())) {
            last.ask("consuming", "consume", group, retries);
            cluster.argosy("produce", group, "-m", "new");

            assertThat(cluster.argosy("consume", group, "--group", group, "--count", "1"))
                    .contains("new");
            assertThat(last.await("got")).contains("poison", "topic=" + group).doesNotContain("times=0");
            assertThat(cluster.argosy("group", "describe", group)).contains(retries);
        }
    }

    /** The queues are divided; when one of two consumers ends, the other one reads all. */
    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void consumersShareTheQueuesAndTakeOverThoseOfOneThatIsKilled() throws Exception {
        cluster.argosy("topic", "create", "classic-shared", "--queues", "4");
        try (ClassicClient sender = ClassicClient.start(OLD, cluster.endpoints());
                ClassicClient one = ClassicClient.start(OLD, cluster.endpoints());
                ClassicClient two = ClassicClient.start(NEW, cluster.endpoints())) {
            one.ask("consuming", "consume", "classic-shared", "classic-shared");
            two.ask("consuming", "consume", "classic-shared", "classic-shared");
            Set<String> queuesOfTwo = new HashSet<>();
            await().until(() -> {
                sendToEachQueue(sender, "m");
                queuesOfTwo.add(two.await("got").get(4));
                return queuesOfTwo.size() == 2;
            });

            two.kill();
            sendToEachQueue(sender, "last");

            Set<String> last = new HashSet<>();
            while (last.size() < 4) {
                List<String> got = one.await("got");
                if (got.get(2).equals("last")) {
                    last.add(got.get(4));
                }
            }
        }
    }

    private static void sendToEachQueue(ClassicClient sender, String body) {
        for (int queue = 0; queue < 4; queue++) {
            sender.ask("sent", "chosen", "p", "classic-shared", Integer.toString(queue), body);
        }
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void anotherProducerOfTheGroupEndsTheTransactionOfOneThatWasKilled() throws Exception {
        cluster.argosy("topic", "create", "classic-tx");
        try (ClassicClient reader = ClassicClient.start(OLD, cluster.endpoints());
                ClassicClient first = ClassicClient.start(OLD, cluster.endpoints());
                ClassicClient second = ClassicClient.start(NEW, cluster.endpoints())) {
            reader.ask("consuming", "consume", "classic-tx", "classic-tx");
            first.ask("sent", "transaction", "tx", "classic-tx", "at once", "COMMIT_MESSAGE");
            assertThat(reader.await("got").get(2)).isEqualTo("at once");
            second.ask("sent", "transaction", "tx", "classic-tx", "never", "ROLLBACK_MESSAGE");
            first.ask("sent", "transaction", "tx", "classic-tx", "later", "UNKNOW");
            first.kill();

            assertThat(second.await("checked").get(1)).isEqualTo("later");
            assertThat(reader.await("got").get(2)).isEqualTo("later");
        }
    }

    private static final byte[] BODY = {0, 0, -1, 10, 13, 0};
    private static final Map<String, String> PROPERTIES = Map.of("colour", "blaugrün ✓", "number", "7");

    private static Message official(String topic) {
        MessageBuilder message = ClientServiceProvider.loadService()
                .newMessageBuilder()
                .setTopic(topic)
                .setBody(BODY)
                .setTag("red")
                .setKeys("k1", "k2");
        PROPERTIES.forEach(message::addProperty);
        return message.build();
    }

    private static void sendFull(ClassicClient client, String topic) {
        List<String> words = new ArrayList<>(
                List.of("full", "p", topic, "red", "k1 k2", HexFormat.of().formatHex(BODY)));
        PROPERTIES.forEach((name, value) -> words.addAll(List.of(name, value)));
        client.ask("sent", words.toArray(String[]::new));
    }

    /** An official client does not start if its first call takes over 3 s, as it may in a cold JVM. */
    private static <T> T awaitStart(Callable<T> client) {
        return await().ignoreExceptions().until(client, Objects::nonNull);
    }

    private static List<MessageView> receive(SimpleConsumer consumer, int count) {
        List<MessageView> received = new ArrayList<>();
        await().ignoreExceptionsInstanceOf(ClientException.class).until(() -> {
            for (MessageView view : consumer.receive(16, Duration.ofSeconds(20))) {
                received.add(view);
                consumer.ack(view);
            }
            return received.size() >= count;
        });
        return received;
    }

    /** One group has consumers of one kind after those of the other, and each message is read by one of them. */
    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void aMessageIsTheSameForAllPairsOfProducersAndConsumersAlsoInOneGroup() throws Exception {
        String topic = "classic-pairs";
        cluster.argosy("topic", "create", topic, "--queues", "1");
        RocketMqClientFactory official = TestCluster.officialClient(cluster.endpoints(), true);
        try (Producer producer = awaitStart(() -> official.producer(topic));
                ClassicClient sender = ClassicClient.start(NEW, cluster.endpoints())) {
            try (ClassicClient reader = ClassicClient.start(OLD, cluster.endpoints())) {
                reader.ask("consuming", "consume", topic, topic);
                sendFull(sender, topic);
                producer.send(official(topic));
                for (int i = 0; i < 2; i++) {
                    assertThat(reader.await("got"))
                            .contains(
                                    "tags=red",
                                    "keys=k1 k2",
                                    "body=" + HexFormat.of().formatHex(BODY),
                                    "own=" + new TreeMap<>(PROPERTIES));
                }
                reader.ask("closed", "close");
            }

            sendFull(sender, topic);
            producer.send(official(topic));
            try (SimpleConsumer consumer =
                    awaitStart(() -> official.simpleConsumer(topic, topic, Duration.ofSeconds(2)))) {
                List<MessageView> received = receive(consumer, 2);
                assertThat(received).hasSize(2).allSatisfy(view -> {
                    assertThat(view.getTag()).contains("red");
                    assertThat(view.getKeys()).containsExactly("k1", "k2");
                    assertThat(view.getBody()).isEqualTo(ByteBuffer.wrap(BODY));
                    assertThat(view.getProperties()).isEqualTo(PROPERTIES);
                });
            }

            sender.ask("sent", "send", "p", topic, "a", "k", "for the next one");
            sender.ask("consuming", "consume", topic, topic);
            assertThat(sender.await("got").get(2)).isEqualTo("for the next one");
        }
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void anAnswerComesToTheClientThatAsked() {
        cluster.argosy("topic", "create", "classic-questions");
        try (ClassicClient asking = ClassicClient.start(OLD, cluster.replicaAddress(1));
                ClassicClient answering = ClassicClient.start(NEW, cluster.replicaAddress(2))) {
            answering.ask("consuming", "consume", "classic-answers", "classic-questions");

            assertThat(asking.ask("answered", "request", "p", "classic-questions", "why"))
                    .containsExactly("answered", "answer to why");
        }
    }
}
