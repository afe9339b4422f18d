package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The unmodified Node.js client, installed by npm; skipped, visibly, where Node.js is not there. */
@ExtendWith(SharedCluster.class)
class RocketMqNodeClientIT {

    private static final int MESSAGES = 60;
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private static TestCluster cluster;
    private static NodeClient node;

    @BeforeAll
    static void installClient(TestCluster shared) throws Exception {
        node = NodeClient.find("official-node-client");
        cluster = shared;
    }

    @AfterEach
    void stopScripts() throws Exception {
        node.stop();
    }

    @Test
    void nodeClientSendsAndReceivesWithSimpleAndPushConsumers() throws Exception {
        String printed = node.run(150, "roundtrip.js", cluster.endpoints(), "node-topic", Integer.toString(MESSAGES));

        JsonNode result = new ObjectMapper().readTree(printed);
        assertThat(result.get("acknowledged")).hasSize(MESSAGES);
        for (String consumer : List.of("simple", "push")) {
            List<String> bodies = new ArrayList<>();
            for (JsonNode message : result.get(consumer)) {
                bodies.add(message.get("body").asText());
                assertThat(message.get("tag").asText()).isEqualTo("node");
                assertThat(message.get("attempt").asInt()).isEqualTo(1);
            }
            assertThat(bodies).as(consumer).hasSize(MESSAGES).doesNotHaveDuplicates();
        }
    }

    /** Both consumers ask for two of three tags, and always fail with some messages, while the leader is killed. */
    @Test
    @LongRun
    void filteringRetriesAndSeekingSurviveAFailover() throws Exception {
        Set<String> wanted = new TreeSet<>();
        for (String group : List.of("node-pushed", "node-simple-2")) {
            cluster.runCli("group", "create", group, "--attempts", "2", "--delays", "1s", "--timeout", "1m");
        }
        consume("push", "node-pushed");
        consume("simple", "node-simple-2");
        try (ArgosyClient client = cluster.newClient();
                Producer producer = client.producer().build()) {
            for (int i = 0; i < 30; i++) {
                String body = (i % 10 == 0 ? "bad-" : "good-") + i;
                String tag = List.of("a", "b", "c").get(i % 3);
                if (!tag.equals("c")) {
                    wanted.add(body);
                }
                producer.send(Message.builder("node-attempts", body.getBytes(UTF_8))
                        .tag(tag)
                        .build());
                if (i == 15) {
                    cluster.killAndRestartLeader();
                }
            }
            for (String log : List.of("push.log", "simple.log")) {
                await().atMost(TIMEOUT)
                        .untilAsserted(
                                () -> assertThat(node.bodies(log)).as(log).containsExactlyInAnyOrderElementsOf(wanted));
            }
            for (String group : List.of("node-pushed", "node-simple-2")) {
                await().atMost(TIMEOUT)
                        .ignoreExceptions()
                        .untilAsserted(() -> assertThat(cluster.deadLetterBodies(group))
                                .containsExactlyInAnyOrder("bad-0", "bad-10"));
            }
            for (String log : List.of("push.log", "simple.log")) {
                node.clear(log);
            }
            cluster.runCli("group", "seek", "node-pushed", "node-attempts", "--to-earliest", "--timeout", "1m");
            await().atMost(TIMEOUT)
                    .untilAsserted(
                            () -> assertThat(node.bodies("push.log")).containsExactlyInAnyOrderElementsOf(wanted));
        }
    }

    private static void consume(String kind, String group) throws IOException {
        node.start(kind + ".log", "consume.js", kind, cluster.endpoints(), "node-attempts", group, "a || b");
    }
}
