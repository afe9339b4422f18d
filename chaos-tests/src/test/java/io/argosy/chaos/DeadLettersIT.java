package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The unmodified Java client, messages that always fail, and leaders that are killed meanwhile. */
@ExtendWith(SharedCluster.class)
@LongRun
class DeadLettersIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int MESSAGES = 100;

    private static TestCluster cluster;

    @BeforeAll
    static void useCluster(TestCluster shared) {
        cluster = shared;
        cluster.retryCli(TIMEOUT, "group", "create", "payers", "--attempts", "3", "--delays", "1s");
    }

    private static boolean shouldFail(String body) {
        return body.endsWith("0");
    }

    @Test
    void failingMessageIsDeadLetteredOnceAcrossFailovers() throws Exception {
        RocketMqClientFactory client = TestCluster.grpcClient(cluster.endpoints(), true);
        Set<String> sent =
                IntStream.range(0, MESSAGES).mapToObj(i -> "pay-" + i).collect(Collectors.toSet());
        try (Producer producer = client.producer("pays")) {
            for (String body : sent) {
                producer.send(RocketMqClientFactory.message("pays", body));
            }
        }
        Map<String, Integer> tried = new ConcurrentHashMap<>();
        PushConsumer consumer = client.pushConsumer("payers", "pays", view -> {
            String body = StandardCharsets.UTF_8.decode(view.getBody()).toString();
            tried.merge(body, 1, Integer::sum);
            return shouldFail(body) ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
        });
        try {
            await().atMost(TIMEOUT)
                    .until(() -> tried.entrySet().stream()
                            .anyMatch(entry -> shouldFail(entry.getKey()) && entry.getValue() == 2));
            cluster.killAndRestartLeader();
            await().atMost(TIMEOUT).until(() -> deadLetters().size() >= MESSAGES / 10);

            assertThat(tried.keySet()).isEqualTo(sent);
            assertThat(deadLetters())
                    .hasSize(MESSAGES / 10)
                    .doesNotHaveDuplicates()
                    .allMatch(DeadLettersIT::shouldFail);
            assertThat(consumeDeadLetters(client)).containsExactlyInAnyOrderElementsOf(deadLetters());

            // Back to the beginning, with the consumer running: the good ones come again, and the bad ones fail again.
            tried.clear();
            assertThat(cluster.cliJson("group", "seek", "payers", "pays", "--to-earliest")
                            .get("again")
                            .asInt())
                    .isEqualTo(MESSAGES);
            await().atMost(TIMEOUT)
                    .until(() -> tried.keySet().equals(sent) && deadLetters().size() == MESSAGES / 5);
        } finally {
            consumer.close();
        }
    }

    private static List<String> deadLetters() throws IOException {
        List<String> bodies = new ArrayList<>();
        cluster.cliJson("dlq", "show", "payers", "-n", "1000")
                .get("items")
                .forEach(deadLetter -> bodies.add(deadLetter.get("body").asText()));
        return bodies;
    }

    /** They lie in a topic like others. */
    private static List<String> consumeDeadLetters(RocketMqClientFactory client) throws Exception {
        List<String> bodies = new ArrayList<>();
        try (SimpleConsumer consumer = client.simpleConsumer("auditors", "%DLQ%payers", Duration.ofSeconds(2))) {
            await().atMost(TIMEOUT)
                    .ignoreExceptionsInstanceOf(ClientException.class)
                    .until(() -> {
                        for (MessageView view : consumer.receive(32, Duration.ofSeconds(60))) {
                            bodies.add(StandardCharsets.UTF_8
                                    .decode(view.getBody())
                                    .toString());
                            consumer.ack(view);
                        }
                        return bodies.size() >= MESSAGES / 10;
                    });
        }
        return bodies;
    }
}
