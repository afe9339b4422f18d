package io.argosy.broker;

import static io.argosy.broker.GoldenFeatures.receive;
import static io.argosy.broker.TestProtos.assertOk;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.state.command.CreateTopic;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.SimpleConsumer;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.IfAllFail;
import io.argosy.proto.v1.RedriveRequest;
import java.time.Duration;

/**
 * Stores an example of each feature of levels 11 to 13, for {@link GoldenWriter}. The renewable leases come from {@link
 * GoldenLevel10Features#leaveLeasesInFlight}, and the user settings from {@link GoldenFeatures#enableAccessControl}.
 */
final class GoldenLevel13Features {

    static final Duration ACK_TIMEOUT = Duration.ofMinutes(7);

    private final GoldenWriter writer;
    private final LocalCluster cluster;

    GoldenLevel13Features(GoldenWriter writer, LocalCluster cluster) {
        this.writer = writer;
        this.cluster = cluster;
    }

    /** Leaves a message that is redriven to the group "clerks", and that the group "auditors" must skip. */
    void writeSampleData() throws Exception {
        writer.commit(new CreateTopic(GoldenWriter.now(), "claims", 1, GoldenWriter.LONG_RETENTION));
        AdminGrpc.AdminBlockingStub admin = cluster.admin(cluster.awaitLeader());
        ConfigureGroupRequest clerksSettings = ConfigureGroupRequest.newBuilder()
                .setName("clerks")
                .setCreate(true)
                .setAttempts(1)
                .setIfAllFail(IfAllFail.IF_ALL_FAIL_GO_ON)
                .setAckTimeoutMillis(ACK_TIMEOUT.toMillis())
                .build();
        assertOk(admin.configureGroup(clerksSettings).getStatus());
        try (ArgosyClient client = cluster.client();
                Producer producer = client.producer().build();
                SimpleConsumer auditors =
                        client.simpleConsumer("auditors").subscribe("claims").build();
                SimpleConsumer clerks =
                        client.simpleConsumer("clerks").subscribe("claims").build();
                SimpleConsumer deadLetters = client.simpleConsumer("supervisors")
                        .subscribe("%DLQ%clerks")
                        .build()) {
            producer.send(Message.of("claims", "a disputed claim".getBytes(UTF_8)));
            auditors.ack(receive(auditors, 1).get(0));
            clerks.changeInvisible(receive(clerks, 1).get(0), Duration.ofMillis(10));
            receive(deadLetters, 1);
        }
        RedriveRequest redrive = RedriveRequest.newBuilder().setGroup("clerks").build();
        await().until(() -> admin.redriveToGroup(redrive), response -> response.getMoved() == 1);
    }
}
