package io.argosy.chaos;

import static io.argosy.chaos.RemotingClientProcess.SPRING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.chaos.RemotingClientProcess.Line;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the Spring starter, the admin tools and further features of remoting clients while replicas are killed. */
@ExtendWith(SharedCluster.class)
@LongRun
class RemotingApplicationsIT {

    private static final String VERSION_4 = "4.9.8";
    private static final String VERSION_5 = "5.3.3";

    /** As docs/reference/compatibility.md advises. */
    private static final String ROUTE_POLL_INTERVAL_OPTION = "poll=2000";

    private static final String SEND_INTERVAL_OPTION = "pause=50";
    private static final String ORDERS_TOPIC = "spring-orders";
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static Set<String> outputFields(List<Line> lines, int at) {
        return lines.stream().map(line -> line.field(at)).collect(Collectors.toSet());
    }

    private static void awaitMoreOutput(RemotingClientProcess client, String... first) {
        int before = client.linesStartingWith(first).size();
        await().atMost(TIMEOUT).until(() -> client.linesStartingWith(first).size() >= before + 30);
    }

    @Test
    void springListenersShareATopicRetryFailuresAndLoseNothing(TestCluster cluster) {
        cluster.runCli("topic", "create", ORDERS_TOPIC, "--queues", "4");
        try (RemotingClientProcess one = cluster.remotingClient(SPRING);
                RemotingClientProcess two = cluster.remotingClient(SPRING)) {
            Set<String> sent = new HashSet<>();
            await().atMost(TIMEOUT).untilAsserted(() -> {
                String round = "round " + sent.size();
                send(one, round, sent);
                awaitReceived(sent, one, two);
                assertThat(queuesConsumedInRound(one, round)).hasSize(2);
                assertThat(queuesConsumedInRound(two, round)).hasSize(2);
            });
            cluster.runCli("produce", ORDERS_TOPIC, "-m", "fail, from another kind of client");
            await().atMost(TIMEOUT)
                    .until(() -> Stream.of(one, two)
                            .anyMatch(process -> !process.linesStartingWith(
                                            "got", "fail, from another kind of client", "times=1")
                                    .isEmpty()));

            two.kill();
            send(one, "without the second", sent);
            int leader = cluster.awaitLeader();
            cluster.kill(leader);
            send(one, "without the leader", sent);
            try (RemotingClientProcess again = cluster.remotingClient(SPRING)) {
                cluster.restart(leader);
                send(again, "with all", sent);

                awaitReceived(sent, one, two, again);
            }
        }
    }

    /** One to each queue under each name. */
    private static void send(RemotingClientProcess spring, String round, Set<String> sent) {
        for (int i = 0; i < 12; i++) {
            spring.request("sent", "send", ORDERS_TOPIC, round + '/' + i);
            sent.add(round + '/' + i);
        }
    }

    private static void awaitReceived(Set<String> sent, RemotingClientProcess... listeners) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(Stream.of(listeners)
                                .flatMap(process -> outputFields(process.linesStartingWith("got"), 1).stream()))
                        .containsAll(sent));
    }

    private static Set<String> queuesConsumedInRound(RemotingClientProcess spring, String round) {
        return outputFields(
                spring.linesStartingWith("got").stream()
                        .filter(line -> line.field(1).startsWith(round + '/'))
                        .toList(),
                3);
    }

    @Test
    void springRequestReplyWorksAcrossReplicasAndFailover(TestCluster cluster) {
        cluster.runCli("topic", "create", "spring-questions", "--queues", "2");
        int leader = cluster.awaitLeader();
        try (RemotingClientProcess answering =
                        RemotingClientProcess.start(SPRING, cluster.replicaAddress(leader % 3 + 1), "answers=true");
                RemotingClientProcess asking =
                        RemotingClientProcess.start(SPRING, cluster.replicaAddress((leader + 1) % 3 + 1))) {
            awaitConsecutiveReplies(asking);

            cluster.kill(leader);

            awaitConsecutiveReplies(asking);
            assertThat(answering.linesStartingWith("failed")).isEmpty();
            cluster.restart(leader);
        }
    }

    /** A request may time out during a rebalance, but must never get another request's reply. */
    private static void awaitConsecutiveReplies(RemotingClientProcess asking) {
        AtomicInteger row = new AtomicInteger();
        await().atMost(TIMEOUT).until(() -> {
            String question = "why " + System.nanoTime();
            asking.sendCommand("request", "spring-questions", question);
            List<String> said = asking.awaitResponse(any -> true, "anything");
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
                        cluster.remotingClient(VERSION_4, ROUTE_POLL_INTERVAL_OPTION, SEND_INTERVAL_OPTION);
                RemotingClientProcess old =
                        cluster.remotingClient(VERSION_4, ROUTE_POLL_INTERVAL_OPTION, "attempts=1");
                RemotingClientProcess young =
                        cluster.remotingClient(VERSION_5, ROUTE_POLL_INTERVAL_OPTION, "attempts=1")) {
            old.request("consuming", "consume", "kill-poison", "kill-poison");
            young.request("consuming", "consume", "kill-poison", "kill-poison");
            young.request("consuming", "consume", "kill-questions", "kill-questions");
            List<String> first = sender.request("sent", "send", "p", "kill-poison", "tag", "order-7", "find me");
            sender.request("loading", "load", "poison", "p", "kill-poison");
            sender.request("loading", "load", "request", "p", "kill-questions");
            // First deliveries, retries and dead-lettering are all in progress.
            await().atMost(TIMEOUT)
                    .until(() -> cluster.cliOutput("dlq", "show", "kill-poison").contains("poison-"));
            int leader = cluster.awaitLeader();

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
                    .untilAsserted(() -> assertThat(outputFields(sender.linesStartingWith("got", "kill-letters"), 2))
                            .containsAll(outputFields(sender.linesStartingWith("acked", "kill-poison"), 2)));
            assertThat(sender.linesStartingWith("refused", "kill-poison")).isEmpty();
            assertThat(outputFields(sender.linesStartingWith("acked", "kill-questions"), 2))
                    .allMatch(response -> response.matches("(\\d+): answer to \\1"));
        }
    }

    /** The clients refresh their routes at the default interval of 30 s. */
    @Test
    void sendingBroadcastingFilteringAndDelayedDeliverySurviveAFollowerKill(TestCluster cluster) {
        String topic = "classic-all";
        cluster.runCli("topic", "create", topic, "--queues", "2");
        try (RemotingClientProcess sender = cluster.remotingClient(VERSION_5, SEND_INTERVAL_OPTION, "tls=true");
                RemotingClientProcess one = cluster.remotingClient(VERSION_4, "broadcast=true");
                RemotingClientProcess two = cluster.remotingClient(VERSION_5, "broadcast=true")) {
            one.request("consuming", "consume", topic, topic);
            two.request("consuming", "consume", topic, topic);
            sender.request("consuming", "consume", "classic-sql", topic, "sql:size > 5");
            // Broadcast consumers have no stored offset, and start at the end.
            sender.request("loading", "load", "plain", "p", topic);
            for (RemotingClientProcess process : List.of(one, two)) {
                await().atMost(TIMEOUT)
                        .until(() -> outputFields(process.linesStartingWith("got"), 4)
                                        .size()
                                == 2);
            }
            int follower = cluster.awaitLeader() % 3 + 1;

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
                        .untilAsserted(() -> assertThat(outputFields(process.linesStartingWith("got"), 2))
                                .contains("A", "B", "late"));
            }
            assertThat(one.linesStartingWith("got", topic, "late").get(0).receivedNanos() - sentNanos)
                    .isGreaterThan(Duration.ofSeconds(4).toNanos());
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(outputFields(sender.linesStartingWith("got"), 2))
                            .containsExactly("B"));
            // Client 5.3.3 can replace a reset connection without failing the send in flight, which then times out.
            assertThat(outputFields(sender.linesStartingWith("refused"), 3))
                    .allMatch(error -> error.endsWith("call timeout"));
            assertThat(sender.linesStartingWith("refused")).hasSizeLessThan(2);
        }
    }

    /** These commands send the same requests as the RocketMQ dashboard. */
    @Test
    void adminToolsNeedAnAccessKeyToSeeBrokersClientsAndOffsets(TestCluster cluster) throws IOException {
        String topic = "classic-seen";
        String secret = cluster.createUser("classic-operator", "--superuser");
        Tool mqadmin =
                words -> RemotingClientProcess.runMqadmin(cluster.replicaAddress(1), "classic-operator", secret, words);
        cluster.runCli("topic", "create", topic, "--queues", "1");
        try (RemotingClientProcess client = cluster.remotingClient(VERSION_4)) {
            client.request("sent", "send", "classic-senders", topic, "paid", "k", "one");
            client.request("consuming", "consume", topic, topic, "paid");
            client.awaitResponse("got");

            assertThat(mqadmin.run("topicList")).contains(topic);
            assertThat(RemotingClientProcess.runMqadmin(cluster.endpoints(), "classic-operator", secret, "topicList"))
                    .contains("addresses of replicas");
            assertThat(mqadmin.run("clusterList")).containsPattern("argosy +g1 +0 ");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(mqadmin.run("consumerProgress", "-g", topic, "-s", "true"))
                            .containsPattern(topic + " +g1 +0 +1 +1 +\\d+\\.\\d+"));
            assertThat(RemotingClientProcess.runMqadmin(cluster.endpoints(), "", "", "consumerProgress", "-g", topic))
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
