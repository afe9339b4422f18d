package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Sends ordered, delayed and transactional messages with the Node.js client while the leader is killed. */
@ExtendWith(SharedCluster.class)
@LongRun
class RocketMqNodeOrderingIT {

    private static final int GROUPS = 8;
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private static TestCluster cluster;
    private static NodeClient node;

    @BeforeAll
    static void installClient(TestCluster shared) throws Exception {
        node = NodeClient.find("official-node-order-client");
        cluster = shared;
    }

    @AfterEach
    void stopScripts() throws Exception {
        node.stop();
    }

    @Test
    void fifoDelayedAndTransactionalMessagesSurviveALeaderKill() throws Exception {
        Process producer = node.start("rounds.log", "rounds.js", cluster.endpoints(), Integer.toString(GROUPS));
        // The first ordered message creates the FIFO topic, and a push consumer reads the topic's type only once.
        await().atMost(TIMEOUT).until(() -> !producerOutput("round ").isEmpty());
        for (String kind : List.of("push", "simple")) {
            for (int i = 0; i < 2; i++) {
                node.start(kind + ".log", "consume.js", kind, cluster.endpoints(), "steps", kind, "*");
            }
        }
        node.start("others.log", "consume.js", "push", cluster.endpoints(), "reminders,payments", "others", "*");
        for (String log : List.of("push.log", "simple.log", "others.log")) {
            await().atMost(TIMEOUT).until(() -> node.lines(log).size() > 5);
        }
        cluster.killAndRestartLeader();
        int before = producerOutput("round ").size();
        await().atMost(TIMEOUT).until(() -> producerOutput("round ").size() >= before + 5);
        producer.getOutputStream().write('\n');
        producer.getOutputStream().flush();
        await().atMost(TIMEOUT).until(() -> !producerOutput("over").isEmpty());

        int rounds = producerOutput("round ").size();
        for (String log : List.of("push.log", "simple.log")) {
            await().atMost(TIMEOUT)
                    .until(() -> Collections.frequency(lastSequenceByGroup(log).values(), rounds) == GROUPS);
        }
        List<String> expected = producerOutput("expect ");
        await().atMost(TIMEOUT).until(() -> receivedBodies().containsAll(expected));
        await().atMost(TIMEOUT).ignoreExceptions().until(() -> cluster.openTransactionCount() == 0);
        List<String> received = receivedBodies();
        received.removeAll(producerOutput("perhaps "));
        assertThat(received).containsExactlyInAnyOrderElementsOf(expected);
    }

    /** What the producer printed after that word. */
    private static List<String> producerOutput(String word) throws IOException {
        return node.lines("rounds.log").stream()
                .filter(line -> line.startsWith(word))
                .map(line -> line.substring(word.length()))
                .toList();
    }

    /** Returns each message group's last number. A message may be redelivered, but not skipped. */
    private static Map<String, Integer> lastSequenceByGroup(String log) throws IOException {
        Map<String, Integer> last = new HashMap<>();
        for (String line : node.lines(log)) {
            String[] words = line.split(" ", 4);
            int number = Integer.parseInt(words[3]);
            int before = last.getOrDefault(words[2], 0);
            assertThat(number).as("%s after %d in %s", line, before, log).isLessThanOrEqualTo(before + 1);
            last.put(words[2], Math.max(before, number));
        }
        return last;
    }

    /** Reminders and payments; no reminder before its time. */
    private static List<String> receivedBodies() throws IOException {
        List<String> bodies = new ArrayList<>();
        for (String line : node.lines("others.log")) {
            String[] words = line.split(" ", 3);
            if (words[2].startsWith("reminder")) {
                long dueMillis = Long.parseLong(words[2].split(" ", 2)[1]);
                assertThat(Long.parseLong(words[0])).as(line).isGreaterThanOrEqualTo(dueMillis);
            }
            bodies.add(words[2]);
        }
        return bodies;
    }
}
