package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.chaos.ClassicClient.Line;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * The Spring starter, the tools of operators, and what else applications do with classic clients, also while replicas
 * are killed.
 */
@ExtendWith(SharedCluster.class)
@LongRun
class RemotingApplicationsIT {

    private static final String OLD = "4.9.8";
    private static final String NEW = "5.3.3";

    /** As docs/reference/compatibility.md advises. */
    private static final String POLL = "poll=2000";

    private static final String SLOWLY = "pause=50";
    private static final String ORDERS = "spring-orders";
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private static int leader(TestCluster cluster) {
        return await().atMost(PATIENCE)
                .until(cluster::leader, OptionalInt::isPresent)
                .getAsInt();
    }

    private static Set<String> words(List<Line> lines, int at) {
        return lines.stream().map(line -> line.words().get(at)).collect(Collectors.toSet());
    }

    private static void awaitMore(ClassicClient client, String... first) {
        int before = client.lines(first).size();
        await().atMost(PATIENCE).until(() -> client.lines(first).size() >= before + 30);
    }

    @Test
    void springListenersShareATopicGetAgainWhatFailedAndLoseNothing(TestCluster cluster) {
        cluster.argosy("topic", "create", ORDERS, "--queues", "4");
        try (ClassicClient one = ClassicClient.start(ClassicClient.SPRING, cluster.endpoints());
                ClassicClient two = ClassicClient.start(ClassicClient.SPRING, cluster.endpoints())) {
            Set<String> sent = new HashSet<>();
            await().atMost(PATIENCE).untilAsserted(() -> {
                String round = "round " + sent.size();
                send(one, round, sent);
                awaitGot(sent, one, two);
                assertThat(queues(one, round)).hasSize(2);
                assertThat(queues(two, round)).hasSize(2);
            });
            cluster.argosy("produce", ORDERS, "-m", "fail, from another kind of client");
            await().atMost(PATIENCE)
                    .until(() -> Stream.of(one, two)
                            .anyMatch(each -> !each.lines("got", "fail, from another kind of client", "times=1")
                                    .isEmpty()));

            two.kill();
            send(one, "without the second", sent);
            int leader = leader(cluster);
            cluster.kill(leader);
            send(one, "without the leader", sent);
            try (ClassicClient again = ClassicClient.start(ClassicClient.SPRING, cluster.endpoints())) {
                cluster.restart(leader);
                send(again, "with all", sent);

                awaitGot(sent, one, two, again);
            }
        }
    }

    /** One to each queue under each name. */
    private static void send(ClassicClient spring, String round, Set<String> sent) {
        for (int i = 0; i < 12; i++) {
            spring.ask("sent", "send", ORDERS, round + '/' + i);
            sent.add(round + '/' + i);
        }
    }

    private static void awaitGot(Set<String> sent, ClassicClient... listeners) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(
                                Stream.of(listeners).flatMap(each -> words(each.lines("got"), 1).stream()))
                        .containsAll(sent));
    }

    private static Set<String> queues(ClassicClient spring, String round) {
        return words(
                spring.lines("got").stream()
                        .filter(line -> line.words().get(1).startsWith(round + '/'))
                        .toList(),
                3);
    }

    @Test
    void springAsksAndIsAnsweredThroughTwoReplicasAlsoAfterTheLeaderWasKilled(TestCluster cluster) {
        cluster.argosy("topic", "create", "spring-questions", "--queues", "2");
        int leader = leader(cluster);
        try (ClassicClient answering = ClassicClient.start(
                        ClassicClient.SPRING, cluster.replicaAddress(leader % 3 + 1), "answers=true");
                ClassicClient asking =
                        ClassicClient.start(ClassicClient.SPRING, cluster.replicaAddress((leader + 1) % 3 + 1))) {
            awaitAnswersInARow(asking);

            cluster.kill(leader);

            awaitAnswersInARow(asking);
            assertThat(answering.lines("failed")).isEmpty();
            cluster.restart(leader);
        }
    }

    /** A question may time out, while consumers find their queues; no answer is that to another one. */
    private static void awaitAnswersInARow(ClassicClient asking) {
        AtomicInteger row = new AtomicInteger();
        await().atMost(PATIENCE).until(() -> {
            String question = "why " + System.nanoTime();
            asking.tell("request", "spring-questions", question);
            List<String> said = asking.await(any -> true, "anything");
            if (said.get(0).equals("failed")) {
                row.set(0);
            } else {
                assertThat(said).containsExactly("answered", "answer to " + question);
            }
            return row.incrementAndGet() > 12;
        });
    }

    @Test
    void whatAlwaysFailsBecomesADeadLetterAndQuestionsAreAnsweredWhileTheLeaderIsKilled(TestCluster cluster) {
        cluster.argosy("topic", "create", "kill-poison");
        cluster.argosy("topic", "create", "kill-questions");
        try (ClassicClient sender = ClassicClient.start(OLD, cluster.endpoints(), POLL, SLOWLY);
                ClassicClient old = ClassicClient.start(OLD, cluster.endpoints(), POLL, "attempts=1");
                ClassicClient young = ClassicClient.start(NEW, cluster.endpoints(), POLL, "attempts=1")) {
            old.ask("consuming", "consume", "kill-poison", "kill-poison");
            young.ask("consuming", "consume", "kill-poison", "kill-poison");
            young.ask("consuming", "consume", "kill-questions", "kill-questions");
            List<String> first = sender.ask("sent", "send", "p", "kill-poison", "tag", "order-7", "find me");
            sender.ask("loading", "load", "poison", "p", "kill-poison");
            sender.ask("loading", "load", "request", "p", "kill-questions");
            // First attempts, retries and burials are under way.
            await().atMost(PATIENCE)
                    .until(() -> cluster.argosyResult("dlq", "show", "kill-poison")
                            .output()
                            .contains("poison-"));
            int leader = leader(cluster);

            cluster.kill(leader);

            awaitMore(sender, "acked", "kill-poison");
            awaitMore(sender, "acked", "kill-questions");
            sender.ask("stopped", "stop");
            for (String id : List.of(first.get(2), first.get(6))) {
                assertThat(sender.ask("seen", "view", "p", "kill-poison", id)).contains("find me");
            }
            cluster.restart(leader);
            sender.ask("consuming", "lite", "kill-letters", "%DLQ%kill-poison");
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(words(sender.lines("got", "kill-letters"), 2))
                            .containsAll(words(sender.lines("acked", "kill-poison"), 2)));
            assertThat(sender.lines("refused", "kill-poison")).isEmpty();
            assertThat(words(sender.lines("acked", "kill-questions"), 2))
                    .allMatch(answer -> answer.matches("(\\d+): answer to \\1"));
        }
    }

    /** With routes every 30 s, as clients come. */
    @Test
    void noSendFailsWhenAFollowerIsKilledAndBroadcastsFiltersAndDelaysHold(TestCluster cluster) {
        String topic = "classic-all";
        cluster.argosy("topic", "create", topic, "--queues", "2");
        try (ClassicClient sender = ClassicClient.start(NEW, cluster.endpoints(), SLOWLY, "tls=true");
                ClassicClient one = ClassicClient.start(OLD, cluster.endpoints(), "broadcast=true");
                ClassicClient two = ClassicClient.start(NEW, cluster.endpoints(), "broadcast=true")) {
            one.ask("consuming", "consume", topic, topic);
            two.ask("consuming", "consume", topic, topic);
            sender.ask("consuming", "consume", "classic-sql", topic, "sql:size > 5");
            // Broadcast consumers know of no place, and begin at the end.
            sender.ask("loading", "load", "plain", "p", topic);
            for (ClassicClient each : List.of(one, two)) {
                await().atMost(PATIENCE).until(() -> words(each.lines("got"), 4).size() == 2);
            }
            int follower = leader(cluster) % 3 + 1;

            cluster.kill(follower);
            awaitMore(sender, "acked");
            cluster.restart(follower);

            sender.ask("stopped", "stop");
            sender.ask("sent", "full", "p", topic, "a", "k", "41", "size", "3");
            sender.ask("sent", "full", "p", topic, "a", "k", "42", "size", "10");
            long sentNanos = System.nanoTime();
            sender.ask("sent", "delayed", "p", topic, "2", "late");
            for (ClassicClient each : List.of(one, two)) {
                await().atMost(PATIENCE)
                        .untilAsserted(
                                () -> assertThat(words(each.lines("got"), 2)).contains("A", "B", "late"));
            }
            assertThat(one.lines("got", topic, "late").get(0).nanos() - sentNanos)
                    .isGreaterThan(Duration.ofSeconds(4).toNanos());
            await().atMost(PATIENCE)
                    .untilAsserted(
                            () -> assertThat(words(sender.lines("got"), 2)).containsExactly("B"));
            assertThat(sender.lines("refused")).isEmpty();
        }
    }

    /** These commands ask what the pages of the dashboard ask. */
    @Test
    void toolsSeeBrokersClientsAndProgressWithAKeyAndNothingWithout(TestCluster cluster) throws IOException {
        String topic = "classic-seen";
        String secret = new ObjectMapper()
                .readTree(cluster.argosy("user", "create", "classic-operator", "--superuser", "-o", "json"))
                .get("secret")
                .asText();
        Tool mqadmin = words -> ClassicClient.mqadmin(cluster.replicaAddress(1), "classic-operator", secret, words);
        cluster.argosy("topic", "create", topic, "--queues", "1");
        try (ClassicClient client = ClassicClient.start(OLD, cluster.endpoints())) {
            client.ask("sent", "send", "classic-senders", topic, "paid", "k", "one");
            client.ask("consuming", "consume", topic, topic, "paid");
            client.await("got");

            assertThat(mqadmin.run("topicList")).contains(topic);
            assertThat(ClassicClient.mqadmin(cluster.endpoints(), "classic-operator", secret, "topicList"))
                    .contains("addresses of replicas");
            assertThat(mqadmin.run("clusterList")).containsPattern("argosy +g1 +0 ");
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(mqadmin.run("consumerProgress", "-g", topic, "-s", "true"))
                            .containsPattern(topic + " +g1 +0 +1 +1 +\\d+\\.\\d+"));
            assertThat(ClassicClient.mqadmin(cluster.endpoints(), "", "", "consumerProgress", "-g", topic))
                    .doesNotContain("Diff Total")
                    .contains("user");
            assertThat(mqadmin.run("consumerConnection", "-g", topic)).contains("V4_9_8", "paid");
            await().atMost(PATIENCE)
                    .untilAsserted(
                            () -> assertThat(mqadmin.run("producerConnection", "-g", "classic-senders", "-t", topic))
                                    .contains("V4_9_8"));
            assertThat(mqadmin.run("statsAll", "-t", topic)).containsPattern(topic + " +" + topic + " +0 ");
            assertThat(mqadmin.run("getBrokerConfig", "-c", "argosy")).contains("SYNC_FLUSH");
        }
    }

    private interface Tool {
        String run(String... words);
    }
}
