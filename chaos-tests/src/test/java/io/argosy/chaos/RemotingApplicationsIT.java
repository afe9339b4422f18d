package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.chaos.RemotingClientProcess.Line;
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

    private static final String VERSION_4 = "4.9.8";
    private static final String VERSION_5 = "5.3.3";

    /** As docs/reference/compatibility.md advises. */
    private static final String POLL_OPTION = "poll=2000";

    private static final String PAUSE_OPTION = "pause=50";
    private static final String ORDERS = "spring-orders";
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static int leader(TestCluster cluster) {
        return await().atMost(TIMEOUT)
                .until(cluster::leader, OptionalInt::isPresent)
                .getAsInt();
    }

    private static Set<String> outputFields(List<Line> lines, int at) {
        return lines.stream().map(line -> line.fields().get(at)).collect(Collectors.toSet());
    }

    private static void awaitMoreOutput(RemotingClientProcess client, String... first) {
        int before = client.lines(first).size();
        await().atMost(TIMEOUT).until(() -> client.lines(first).size() >= before + 30);
    }

    @Test
    void springListenersShareATopicRetryFailuresAndLoseNothing(TestCluster cluster) {
        cluster.runCli("topic", "create", ORDERS, "--queues", "4");
        try (RemotingClientProcess one =
                        RemotingClientProcess.start(RemotingClientProcess.SPRING, cluster.endpoints());
                RemotingClientProcess two =
                        RemotingClientProcess.start(RemotingClientProcess.SPRING, cluster.endpoints())) {
            Set<String> sent = new HashSet<>();
            await().atMost(TIMEOUT).untilAsserted(() -> {
                String round = "round " + sent.size();
                send(one, round, sent);
                awaitReceived(sent, one, two);
                assertThat(queues(one, round)).hasSize(2);
                assertThat(queues(two, round)).hasSize(2);
            });
            cluster.runCli("produce", ORDERS, "-m", "fail, from another kind of client");
            await().atMost(TIMEOUT)
                    .until(() -> Stream.of(one, two)
                            .anyMatch(process -> !process.lines("got", "fail, from another kind of client", "times=1")
                                    .isEmpty()));

            two.kill();
            send(one, "without the second", sent);
            int leader = leader(cluster);
            cluster.kill(leader);
            send(one, "without the leader", sent);
            try (RemotingClientProcess again =
                    RemotingClientProcess.start(RemotingClientProcess.SPRING, cluster.endpoints())) {
                cluster.restart(leader);
                send(again, "with all", sent);

                awaitReceived(sent, one, two, again);
            }
        }
    }

    /** One to each queue under each name. */
    private static void send(RemotingClientProcess spring, String round, Set<String> sent) {
        for (int i = 0; i < 12; i++) {
            spring.request("sent", "send", ORDERS, round + '/' + i);
            sent.add(round + '/' + i);
        }
    }

    private static void awaitReceived(Set<String> sent, RemotingClientProcess... listeners) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(
                                Stream.of(listeners).flatMap(process -> outputFields(process.lines("got"), 1).stream()))
                        .containsAll(sent));
    }

    private static Set<String> queues(RemotingClientProcess spring, String round) {
        return outputFields(
                spring.lines("got").stream()
                        .filter(line -> line.fields().get(1).startsWith(round + '/'))
                        .toList(),
                3);
    }

    @Test
    void springRequestReplyWorksAcrossReplicasAndFailover(TestCluster cluster) {
        cluster.runCli("topic", "create", "spring-questions", "--queues", "2");
        int leader = leader(cluster);
        try (RemotingClientProcess answering = RemotingClientProcess.start(
                        RemotingClientProcess.SPRING, cluster.replicaAddress(leader % 3 + 1), "answers=true");
                RemotingClientProcess asking = RemotingClientProcess.start(
                        RemotingClientProcess.SPRING, cluster.replicaAddress((leader + 1) % 3 + 1))) {
            awaitAnswersInARow(asking);

            cluster.kill(leader);

            awaitAnswersInARow(asking);
            assertThat(answering.lines("failed")).isEmpty();
            cluster.restart(leader);
        }
    }

    /** A question may time out, while consumers find their queues; no answer is that to another one. */
    private static void awaitAnswersInARow(RemotingClientProcess asking) {
        AtomicInteger row = new AtomicInteger();
        await().atMost(TIMEOUT).until(() -> {
            String question = "why " + System.nanoTime();
            asking.sendCommand("request", "spring-questions", question);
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
    void deadLetteringAndTransactionChecksSurviveALeaderKill(TestCluster cluster) {
        cluster.runCli("topic", "create", "kill-poison");
        cluster.runCli("topic", "create", "kill-questions");
        try (RemotingClientProcess sender =
                        RemotingClientProcess.start(VERSION_4, cluster.endpoints(), POLL_OPTION, PAUSE_OPTION);
                RemotingClientProcess old =
                        RemotingClientProcess.start(VERSION_4, cluster.endpoints(), POLL_OPTION, "attempts=1");
                RemotingClientProcess young =
                        RemotingClientProcess.start(VERSION_5, cluster.endpoints(), POLL_OPTION, "attempts=1")) {
            old.request("consuming", "consume", "kill-poison", "kill-poison");
            young.request("consuming", "consume", "kill-poison", "kill-poison");
            young.request("consuming", "consume", "kill-questions", "kill-questions");
            List<String> first = sender.request("sent", "send", "p", "kill-poison", "tag", "order-7", "find me");
            sender.request("loading", "load", "poison", "p", "kill-poison");
            sender.request("loading", "load", "request", "p", "kill-questions");
            // First attempts, retries and burials are under way.
            await().atMost(TIMEOUT)
                    .until(() -> cluster.cliResult("dlq", "show", "kill-poison")
                            .output()
                            .contains("poison-"));
            int leader = leader(cluster);

            cluster.kill(leader);

            awaitMoreOutput(sender, "acked", "kill-poison");
            awaitMoreOutput(sender, "acked", "kill-questions");
            sender.request("stopped", "stop");
            for (String id : List.of(first.get(2), first.get(6))) {
                assertThat(sender.request("seen", "view", "p", "kill-poison", id))
                        .contains("find me");
            }
            cluster.restart(leader);
            sender.request("consuming", "lite", "kill-letters", "%DLQ%kill-poison");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(outputFields(sender.lines("got", "kill-letters"), 2))
                            .containsAll(outputFields(sender.lines("acked", "kill-poison"), 2)));
            assertThat(sender.lines("refused", "kill-poison")).isEmpty();
            assertThat(outputFields(sender.lines("acked", "kill-questions"), 2))
                    .allMatch(response -> response.matches("(\\d+): answer to \\1"));
        }
    }

    /** With routes every 30 s, as clients come. */
    @Test
    void sendingBroadcastingFilteringAndDelayedDeliverySurviveAFollowerKill(TestCluster cluster) {
        String topic = "classic-all";
        cluster.runCli("topic", "create", topic, "--queues", "2");
        try (RemotingClientProcess sender =
                        RemotingClientProcess.start(VERSION_5, cluster.endpoints(), PAUSE_OPTION, "tls=true");
                RemotingClientProcess one =
                        RemotingClientProcess.start(VERSION_4, cluster.endpoints(), "broadcast=true");
                RemotingClientProcess two =
                        RemotingClientProcess.start(VERSION_5, cluster.endpoints(), "broadcast=true")) {
            one.request("consuming", "consume", topic, topic);
            two.request("consuming", "consume", topic, topic);
            sender.request("consuming", "consume", "classic-sql", topic, "sql:size > 5");
            // Broadcast consumers know of no place, and begin at the end.
            sender.request("loading", "load", "plain", "p", topic);
            for (RemotingClientProcess process : List.of(one, two)) {
                await().atMost(TIMEOUT)
                        .until(() -> outputFields(process.lines("got"), 4).size() == 2);
            }
            int follower = leader(cluster) % 3 + 1;

            cluster.kill(follower);
            awaitMoreOutput(sender, "acked");
            cluster.restart(follower);

            sender.request("stopped", "stop");
            sender.request("sent", "full", "p", topic, "a", "k", "41", "size", "3");
            sender.request("sent", "full", "p", topic, "a", "k", "42", "size", "10");
            long sentNanos = System.nanoTime();
            sender.request("sent", "delayed", "p", topic, "2", "late");
            for (RemotingClientProcess process : List.of(one, two)) {
                await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(outputFields(process.lines("got"), 2))
                                .contains("A", "B", "late"));
            }
            assertThat(one.lines("got", topic, "late").get(0).nanos() - sentNanos)
                    .isGreaterThan(Duration.ofSeconds(4).toNanos());
            await().atMost(TIMEOUT)
                    .untilAsserted(() ->
                            assertThat(outputFields(sender.lines("got"), 2)).containsExactly("B"));
            assertThat(sender.lines("refused")).isEmpty();
        }
    }

    /** These commands ask what the pages of the dashboard ask. */
    @Test
    void adminToolsNeedAnAccessKeyToSeeBrokersClientsAndOffsets(TestCluster cluster) throws IOException {
        String topic = "classic-seen";
        String secret = cluster.cliJson("user", "create", "classic-operator", "--superuser")
                .get("secret")
                .asText();
        Tool mqadmin =
                words -> RemotingClientProcess.mqadmin(cluster.replicaAddress(1), "classic-operator", secret, words);
        cluster.runCli("topic", "create", topic, "--queues", "1");
        try (RemotingClientProcess client = RemotingClientProcess.start(VERSION_4, cluster.endpoints())) {
            client.request("sent", "send", "classic-senders", topic, "paid", "k", "one");
            client.request("consuming", "consume", topic, topic, "paid");
            client.await("got");

            assertThat(mqadmin.run("topicList")).contains(topic);
            assertThat(RemotingClientProcess.mqadmin(cluster.endpoints(), "classic-operator", secret, "topicList"))
                    .contains("addresses of replicas");
            assertThat(mqadmin.run("clusterList")).containsPattern("argosy +g1 +0 ");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(mqadmin.run("consumerProgress", "-g", topic, "-s", "true"))
                            .containsPattern(topic + " +g1 +0 +1 +1 +\\d+\\.\\d+"));
            assertThat(RemotingClientProcess.mqadmin(cluster.endpoints(), "", "", "consumerProgress", "-g", topic))
                    .doesNotContain("Diff Total")
                    .contains("user");
            assertThat(mqadmin.run("consumerConnection", "-g", topic)).contains("V4_9_8", "paid");
            await().atMost(TIMEOUT)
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
