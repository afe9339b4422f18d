package io.argosy.chaos;

import static io.argosy.chaos.RocketMqClientFactory.bodyOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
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
        RocketMqClientFactory client = cluster.grpcClient();
        Set<String> sent =
                IntStream.range(0, MESSAGES).mapToObj(i -> "pay-" + i).collect(Collectors.toSet());
        try (Producer producer = client.producer("pays")) {
            for (String body : sent) {
                producer.send(RocketMqClientFactory.message("pays", body));
            }
        }
        Map<String, Integer> tried = new ConcurrentHashMap<>();
        PushConsumer consumer = client.pushConsumer("payers", "pays", view -> {
            String body = bodyOf(view);
            tried.merge(body, 1, Integer::sum);
            return shouldFail(body) ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
        });
        try (consumer) {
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

            // After a seek to the start, all messages are redelivered and the failing ones are dead-lettered again.
            tried.clear();
            JsonNode seek = cluster.cliJson("group", "seek", "payers", "pays", "--to-earliest");
            assertThat(seek.get("again").asInt()).isEqualTo(MESSAGES);
            await().atMost(TIMEOUT)
                    .until(() -> tried.keySet().equals(sent) && deadLetters().size() == MESSAGES / 5);
        }
    }

    private static List<String> deadLetters() throws IOException {
        return cluster.deadLetterBodies("payers");
    }

    /** A dead-letter queue can be consumed like any other topic. */
    private static List<String> consumeDeadLetters(RocketMqClientFactory client) throws Exception {
        List<String> bodies = new ArrayList<>();
        try (SimpleConsumer consumer = client.simpleConsumer("auditors", "%DLQ%payers", Duration.ofSeconds(2))) {
            await().atMost(TIMEOUT)
                    .ignoreExceptionsInstanceOf(ClientException.class)
                    .until(() -> {
                        for (MessageView view : consumer.receive(32, Duration.ofSeconds(60))) {
                            bodies.add(bodyOf(view));
                            consumer.ack(view);
                        }
                        return bodies.size() >= MESSAGES / 10;
                    });
        }
        return bodies;
    }
}
