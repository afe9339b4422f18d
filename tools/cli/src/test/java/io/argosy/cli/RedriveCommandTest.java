package io.argosy.cli;

import static io.argosy.cli.TestClusters.awaitCommand;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.TopicBrowser;
import io.argosy.client.ArgosyClient;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.proto.v1.BulkGrpc;
import io.argosy.proto.v1.FetchRequest;
import io.argosy.proto.v1.FetchResponse;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.HeartbeatRequest;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.Resource;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** Which consumer groups a redrive reaches, and what the command reports. */
final class RedriveCommandTest extends GrowingCluster {

    /** The offsets that a pull consumer receives until its position reaches the given end. */
    private List<Long> pulledOffsets(ArgosyClient client, String group, long end) {
        QueueRef queue = new QueueRef("orders", "g1", 0);
        List<Long> offsets = new ArrayList<>();
        try (PullConsumer consumer = client.pullConsumer(group).build()) {
            consumer.assign(queue, 0);
            await().until(() -> {
                for (ReceivedMessage message : consumer.poll(Duration.ofMillis(50))) {
                    offsets.add(message.queueOffset());
                }
                return consumer.position(queue) == end;
            });
        }
        return offsets;
    }

    /** Fetches like an older pull consumer, which names its group in heartbeats but not in the request. */
    private boolean olderClientReceives(String group, long offset) throws Exception {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER), "older-" + group);
        ManagedChannel channel = ManagedChannelBuilder.forTarget(
                        requireNonNull(brokers.get("g1")).clientAddress().toString())
                .usePlaintext()
                .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
                .build();
        try {
            HeartbeatRequest heartbeat = HeartbeatRequest.newBuilder()
                    .setClientType(ClientType.PULL_CONSUMER)
                    .setGroup(Resource.newBuilder().setName(group))
                    .build();
            var stub = MessagingServiceGrpc.newBlockingStub(channel);
            assertThat(stub.heartbeat(heartbeat).getStatus().getCode()).isEqualTo(Code.OK);
            BlockingClientCall<FetchRequest, FetchResponse> fetch =
                    ClientCalls.blockingBidiStreamingCall(channel, BulkGrpc.getFetchMethod(), CallOptions.DEFAULT);
            var request = FetchRequest.newBuilder().setTopic("orders").setOffset(offset);
            assertThat(fetch.write(request.build())).isTrue();
            return !fetch.read().getRuns(0).getPayload().isEmpty();
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    @Order(1)
    void redriveWarnsAboutOtherConsumerGroupsUnlessLimitedToOneGroup() throws Exception {
        runForJson("topic create orders --queues 1 --broker-group g1");
        runOk("g1", "produce orders -m body");
        runOk("g1", "produce orders -m body");
        for (String group : List.of("billing", "mail")) {
            runForJson("group create " + group);
            runForJson("group seek " + group + " orders --to-earliest");
        }
        String id = runForJsonField("dlq move billing orders 0 0", "messageId");

        assertThat(runForJson("dlq redrive billing --dry-run")
                        .get("otherGroups")
                        .toString())
                .isEqualTo("[\"mail\"]");
        run("dlq redrive billing --dry-run").assertOutContains("receive the messages again: mail.");
        assertThat(runForJsonField("dlq redrive billing --only-this-group --dry-run", "messages"))
                .isEqualTo("1");
        JsonNode redriven = runForJson("dlq redrive billing --only-this-group");
        assertThat(redriven.get("messages").asInt()).isEqualTo(1);
        assertThat(redriven.get("otherGroups")).isEmpty();
        runForJson("dlq move billing orders 0 1");
        assertThat(olderClientReceives("billing", 2)).isTrue();
        assertThat(olderClientReceives("mail", 2)).isFalse();
        try (ArgosyClient client = client("g1")) {
            assertThat(pulledOffsets(client, "billing", 3)).containsExactly(0L, 1L, 2L);
            assertThat(pulledOffsets(client, "mail", 3)).containsExactly(0L, 1L);
            assertThat(pulledOffsets(client, TopicBrowser.READER_GROUP, 3)).containsExactly(0L, 1L, 2L);

            assertThat(runForJson("dlq redrive billing").get("otherGroups").toString())
                    .isEqualTo("[\"mail\"]");
            assertThat(pulledOffsets(client, "mail", 4)).containsExactly(0L, 1L, 3L);
        }
        assertThat(runForJson("message explain " + id).get("groups").findValuesAsText("name"))
                .containsExactly("billing", "billing", "mail");
    }

    /** A replica of the previous level would deliver the message to every consumer group. */
    @Test
    @Order(2)
    void redriveToASingleConsumerGroupIsRejectedAtAnOlderFeatureLevel() throws Exception {
        Files.writeString(Files.createDirectory(directory.resolve("g3")).resolve("feature-hold"), "11");
        start(3);
        awaitCommand()
                .untilAsserted(
                        () -> run("raft features --broker-group g3").assertOutContains("g3 is at feature level 11"));
        await().untilAsserted(() -> runForJson("topic create parcels --queues 1 --broker-group g3 --if-not-exists"));
        runOk("g3", "produce parcels -m body");
        runForJson("group create packing");
        runForJson("group seek packing parcels --to-earliest --broker-group g3");
        runForJson("dlq move packing parcels 0 0 --broker-group g3");

        assertFails(
                CliExitCodes.REJECTED, "dlq redrive packing --only-this-group --dry-run --broker-group g3", "level");
        assertFails(CliExitCodes.REJECTED, "dlq redrive packing --only-this-group --broker-group g3", "level");

        assertThat(runForJsonField("dlq redrive packing --broker-group g3", "messages"))
                .isEqualTo("1");
    }
}
