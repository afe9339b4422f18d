package io.argosy.cli.servers;

import static io.argosy.cli.TestClusters.pushConsumer;
import static io.argosy.cli.TestClusters.simpleConsumer;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.admin.AdminClient;
import io.argosy.admin.CliExitCodes;
import io.argosy.broker.state.feature.Feature;
import io.argosy.cli.ClusterPerClass;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.cli.UnhealthyCluster;
import io.argosy.client.ArgosyException;
import io.argosy.client.ClusterDescription;
import io.argosy.client.ClusterDescription.Replica;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.PushConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SendReceipt;
import io.argosy.client.SimpleConsumer;
import io.argosy.embedded.DevCluster;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.DeleteGroupRequest;
import io.argosy.proto.v1.GaugeValue;
import io.argosy.proto.v1.ListGroupsRequest;
import io.argosy.proto.v1.ListGroupsResponse;
import io.argosy.raft.node.FatalErrorHandler;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** The client and the commands against a real cluster in this process. */
final class DevClusterTest extends ClusterPerClass {

    /** Listens on all interfaces, as in a container. */
    @Override
    protected DevCluster newCluster() {
        return TestClusters.awaitReadyOrClose(DevCluster.startOnFreePorts(
                directory, UnaryOperator.identity(), DevCluster.Hosts.of("0.0.0.0", null), FatalErrorHandler.HALT));
    }

    @Test
    void wildcardAddressIsNotAdvertised() {
        assertThat(cluster.advertisedEndpoints()).startsWith("127.0.0.1:");
        assertThat(client.describeCluster().groups().get(0).replicas())
                .hasSize(3)
                .allSatisfy(replica -> {
                    assertThat(replica.clientAddress()).startsWith("127.0.0.1:");
                    assertThat(replica.adminAddress()).startsWith("127.0.0.1:");
                });
    }

    @Test
    void batchesOfAllSizesAreReadInOrderWithoutGaps() throws Exception {
        int count = 5000;
        List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
        try (Producer producer = client.producer().build()) {
            for (int i = 0; i < count; i++) {
                sends.add(producer.sendAsync(Message.builder("ordered", ("m" + i).getBytes(UTF_8))
                        .queueIndex(3)
                        .tag(i % 2 == 0 ? "even" : "odd")
                        .build()));
            }
            producer.flush();
        }
        for (int i = 0; i < count; i++) {
            assertThat(sends.get(i).get().queueOffset()).isEqualTo(i);
        }

        QueueRef queue = client.queues("ordered").get(3);
        List<String> read = new ArrayList<>();
        try (PullConsumer consumer = client.pullConsumer("reader").build()) {
            consumer.assign(queue, 0);
            while (read.size() < count) {
                List<ReceivedMessage> messages = consumer.poll(TestClusters.TIMEOUT);
                assertThat(messages).isNotEmpty();
                messages.forEach(message -> read.add(new String(message.body(), UTF_8)));
            }
            consumer.commit();
            assertThat(consumer.committed(queue)).hasValue(count);
            assertThat(consumer.endOffset(queue)).isEqualTo(count);
        }
        for (int i = 0; i < count; i++) {
            assertThat(read.get(i)).isEqualTo("m" + i);
        }
    }

    @Test
    void pushConsumerGetsEachMessageOnce() {
        Queue<String> seen = new ConcurrentLinkedQueue<>();
        Set<String> sent = new HashSet<>();
        try (Producer producer = client.producer().build()) {
            List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
            for (int i = 0; i < 500; i++) {
                sends.add(producer.sendAsync(Message.builder("pushed", ("m" + i).getBytes(UTF_8))
                        .partitionKey("key-" + i)
                        .build()));
            }
            sends.forEach(send -> sent.add(send.join().messageId()));
        }
        try (PushConsumer consumer = pushConsumer(client, "pushers", "pushed", message -> {
            seen.add(message.messageId());
            return ConsumeResult.SUCCESS;
        })) {
            await().until(() -> seen.size() >= 500);
            await().untilAsserted(() -> assertThat(consumer.cachedMessages()).isZero());
        }

        assertThat(seen).containsExactlyInAnyOrderElementsOf(sent);
    }

    @Test
    void releasedMessageIsRedeliveredWithAnIncrementedAttemptCount() {
        try (Producer producer = client.producer().build()) {
            producer.send(Message.of("again", "x".getBytes(UTF_8)));
        }
        try (SimpleConsumer consumer = simpleConsumer(client, "retriers", "again", Duration.ofSeconds(20))) {
            ReceivedMessage first = consumer.receive(1, Duration.ofSeconds(30)).get(0);
            consumer.changeInvisible(first, Duration.ZERO);
            ReceivedMessage second = consumer.receive(1, Duration.ofSeconds(30)).get(0);
            consumer.ack(second);

            assertThat(second.messageId()).isEqualTo(first.messageId());
            assertThat(second.deliveryAttempt()).isEqualTo(2);
        }
    }

    @Test
    void argosyClientGetsLargerBatchesThanOtherClients() {
        runOk("topic create bulk --queues 1");
        runOk("produce bulk --count 100");
        try (SimpleConsumer consumer = simpleConsumer(client, "bulk-readers", "bulk")) {
            List<ReceivedMessage> messages = consumer.receive(100, Duration.ofSeconds(30));
            consumer.ack(messages);

            assertThat(messages).hasSize(100);
        }
    }

    @Test
    void basicCliCommandsWorkEndToEnd() throws IOException {
        assertThat(run("topic create orders --queues 4 -o json").number("queues"))
                .isEqualTo(4);
        run("topic create orders").assertExitCode(CliExitCodes.REJECTED);
        assertThat(run("produce orders -m hello -k k1 -t a -o json").text("messageId"))
                .hasSize(34);
        assertThat(run("produce orders --count 1000 --size 200 -o json").number("acknowledged"))
                .isEqualTo(1000);
        assertThat(run("produce orders -m", "no answer wanted", "--oneway", "-o", "json")
                        .number("sent"))
                .isEqualTo(1);
        Run consumed = run("consume orders --group me --count 1002 -o jsonl");
        consumed.assertSucceeded();
        assertThat(consumed.lines()).hasSize(1002);
        await().untilAsserted(() ->
                run("consume orders --count 2000 --timeout 1s").assertOutContains("hello", "no answer wanted"));
        run("topic list -o json").assertOutContains("orders");
        assertThat(run("topic describe orders -o json").json().get("queueList")).hasSize(4);
        run("group list").assertOutContains("me");
        await().untilAsserted(() ->
                assertThat(run("group describe me -o json").number("lag")).isZero());
        // A briefly slow disk is a health issue too, and may cause an election.
        await().untilAsserted(() -> {
            Run status = run("cluster status -o json");
            assertThat(status.err()).isEmpty();
            assertThat(status.json().get("healthy").asBoolean()).isTrue();
            status.assertSucceeded();
            run("cluster status").assertOutContains("LEADER", "FOLLOWER");
        });
        runOk("topic delete orders --yes");
        run("topic describe orders").assertExitCode(CliExitCodes.REJECTED);
        Run.of("log dump --messages", directory.resolve("broker-1").toString())
                .assertOutContains("CREATE_TOPIC", "PUBLISH");
    }

    @Test
    void everyQueueOfATopicWithManyQueuesCanBeSelected() {
        runOk("topic create wide --queues 300");
        try (Producer producer = client.producer().build()) {
            // Until the name server learns of the new topic, its route has the default number of queues.
            await().ignoreExceptionsInstanceOf(ArgosyException.Refused.class)
                    .untilAsserted(() -> producer.send(Message.builder("wide", "first".getBytes(UTF_8))
                            .queueIndex(298)
                            .build()));
            for (int queue : List.of(0, 3, 127, 128, 299)) {
                SendReceipt receipt = producer.send(Message.builder("wide", "x".getBytes(UTF_8))
                        .queueIndex(queue)
                        .build());

                assertThat(receipt.queueOffset()).isZero();
                try (PullConsumer consumer = client.pullConsumer("wide-reader").build()) {
                    consumer.assign(receipt.queue(), 0);
                    assertThat(consumer.poll(TestClusters.TIMEOUT))
                            .singleElement()
                            .satisfies(
                                    message -> assertThat(message.messageId()).isEqualTo(receipt.messageId()));
                }
            }
        }
    }

    @Test
    void selfSignedCertificateIsTrustedOnlyOnRequest() {
        runOk("produce encrypted -m x --tls-insecure");
        await().untilAsserted(() -> {
            run("produce encrypted -m x --tls --timeout 2s")
                    .assertFailed(CliExitCodes.NOT_REACHABLE, "--tls-ca", "--tls-insecure");
        });
    }

    @Test
    void topicsBeyondTheLimitsAreRejectedByTheBroker() {
        for (String bad : List.of("--queues=65537", "--retention=1s", "--retention=4000d", "--queues=-1")) {
            Run run = run("topic create limits", bad);

            assertThat(run.exitCode()).as(bad).isIn(CliExitCodes.REJECTED, CliExitCodes.USAGE);
        }
        runOk("topic create limits --retention 1m");
    }

    @Test
    void missingResourceIsReportedWithASuggestedFix() {
        for (String line : List.of("topic describe nope", "topic delete nope", "topic delete nope --yes")) {
            run(line).assertFailed(CliExitCodes.REJECTED, "argosy topic list");
        }
    }

    @Test
    void streamingOutputIsOneJsonLinePerMessage() throws IOException {
        runOk("produce lines --count 3");

        Run run = run("consume lines --count 3 -o json");

        run.assertSucceeded();
        assertThat(run.lines())
                .hasSize(3)
                .allSatisfy(
                        line -> assertThat(new ObjectMapper().readTree(line)).isNotEmpty());
    }

    @Test
    void repeatedBootstrapReportsThatTheGroupExists() {
        String admin =
                client.describeCluster().groups().get(0).replicas().get(0).adminAddress();

        assertThat(run("raft bootstrap --admin", admin).out()).startsWith("group exists already: ");
    }

    @Test
    void raftFeaturesCommandShowsTheFeatureLevelOfEachReplica() throws IOException {
        JsonNode features = run("raft features -o json").json();

        assertThat(features.get("replicas"))
                .hasSize(3)
                .allSatisfy(
                        replica -> assertThat(replica.get("problem").asText()).isEmpty());
        assertThat(features.get("features").get(0).get("name").asText()).isEqualTo("settings");
        assertThat(features.get("features").get(0).get("on").asBoolean()).isTrue();
        run("raft features")
                .assertOutContains("group g1 is at feature level " + Feature.LEVEL_SUPPORTED, "settings", "on");
    }

    /** Renaming a gauge would silently disable its health check. */
    @Test
    void replicasReportTheGaugesThatHealthChecksUse() {
        try (AdminClient admin = adminClient()) {
            List<GaugeValue> gauges =
                    admin.describeBrokerGroup(admin.groups().get(0)).getGaugesList();

            assertThat(gauges).extracting(GaugeValue::getName).hasSameElementsAs(UnhealthyCluster.GAUGES);
            assertThat(gauges)
                    .filteredOn(gauge -> gauge.getName().contains("follower"))
                    .extracting(GaugeValue::getLabel)
                    .hasSize(2)
                    .isSubsetOf("1", "2", "3");
        }
    }

    /** Tools send to the leader first, but leadership may have moved by then. */
    @Test
    void followerForwardsLeaderOnlyRequests() {
        try (AdminClient admin = adminClient()) {
            ClusterDescription.Group group = admin.groups().get(0);
            for (ClusterDescription.Replica replica : group.replicas()) {
                String name = "passed-on-" + replica.replicaId();
                var create = ConfigureGroupRequest.newBuilder().setName(name).setCreate(true);
                var delete = DeleteGroupRequest.newBuilder().setName(name);
                admin.sendRequestTo(replica.adminAddress(), stub -> stub.configureGroup(create.build()));
                admin.sendRequestTo(replica.adminAddress(), stub -> stub.deleteGroup(delete.build()));
                run("group describe", name).assertErrContains("there is no consumer group " + name);
            }
        }
    }

    /** Followers forward the request. */
    @Test
    void everyReplicaReportsTheSameStatisticsAsTheLeader() {
        runOk("produce asked -m x");
        run("consume asked --group askers --count 1");
        try (AdminClient admin = adminClient()) {
            List<Replica> replicas = admin.groups().get(0).replicas();

            assertThat(replicas).hasSize(3).allSatisfy(replica -> {
                var request = ListGroupsRequest.newBuilder().setFigures(true).build();
                ListGroupsResponse response =
                        admin.sendRequestTo(replica.adminAddress(), stub -> stub.listGroups(request));
                assertThat(response.getFiguresCount()).isPositive().isEqualTo(response.getGroupsCount());
            });
        }
    }

    @Test
    void wrongSecretIsRejected() throws IOException {
        Path wrong = java.nio.file.Files.writeString(directory.resolve("wrong.secret"), "f".repeat(64));

        Run.of("topic list -e", cluster.endpoints(), "--secret-file", wrong.toString())
                .assertFailed(CliExitCodes.REJECTED, "secret");
    }

    /** The topic does not exist yet when the consumer looks for it. */
    @Test
    void latencyBenchmarkRunsWithoutTheClusterSecret() {
        Run.of("bench e2e --rate 100 --warm-up 0 --seconds 0.5 --slice 0.5 -e", cluster.endpoints())
                .assertSucceeded()
                .assertOutContains("p99");
    }
}
