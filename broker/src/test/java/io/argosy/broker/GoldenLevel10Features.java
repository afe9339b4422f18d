package io.argosy.broker;

import static io.argosy.broker.GoldenFeatures.receive;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.command.BrokerGroupStage;
import io.argosy.broker.state.command.CopyPendingToStore;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.SetBrokerGroupStage;
import io.argosy.broker.state.command.TopicType;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PushConsumer;
import io.argosy.client.SimpleConsumer;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.DeleteGroupRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.ForgetTopicRequest;
import io.argosy.proto.v1.IfAllFail;
import io.argosy.proto.v1.ListDeletedRequest;
import io.argosy.proto.v1.SpreadTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicReader;
import io.argosy.proto.v1.UndeleteRequest;
import io.argosy.proto.v2.SystemProperties;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;

/** Stores an example of each feature of levels 8 to 10, for {@link GoldenWriter}. */
final class GoldenLevel10Features {

    private final GoldenWriter writer;
    private final LocalCluster cluster;

    GoldenLevel10Features(GoldenWriter writer, LocalCluster cluster) {
        this.writer = writer;
        this.cluster = cluster;
    }

    void writeSampleData() throws Exception {
        for (String topic : List.of("parcels", "drafts", "archive", "faulty")) {
            writer.commit(new CreateTopic(GoldenWriter.now(), topic, 1, GoldenWriter.LONG_RETENTION));
        }
        writer.commit(new CreateTopic(
                GoldenWriter.now(),
                "stops",
                1,
                GoldenWriter.LONG_RETENTION,
                FullLogPolicy.DELETE_OLDEST,
                TopicType.FIFO));
        try (ArgosyClient client = cluster.client();
                Producer producer = client.producer().build()) {
            deleteAndUndelete(client, producer);
            recordDeliveryFailure(client, producer);
            moveDelayedMessageOutOfLog(producer);
            for (int i = 0; i < 6; i++) {
                producer.send(Message.of("parcels", bytes("parcel " + i)));
                producer.send(Message.builder("stops", bytes("stop " + i))
                        .messageGroup("tour " + i % 2)
                        .build());
            }
        }
        extendTopicAndShortenRetention();
        writer.commit(new SetBrokerGroupStage(GoldenWriter.now(), BrokerGroupStage.LEAVING, 0));
        writer.commit(new SetBrokerGroupStage(GoldenWriter.now(), BrokerGroupStage.SERVING, 0));
    }

    /**
     * Starts push consumers that acknowledge "parcel 0" and "stop 0", and hold every other delivered message until the
     * process is killed. They are never closed, because that would release their leases.
     */
    void leaveLeasesInFlight() {
        CountDownLatch blocked = new CountDownLatch(7); // parcels 1 to 5, stops 1 and 2
        CountDownLatch never = new CountDownLatch(1);
        ArgosyClient client = cluster.client();
        for (String topic : List.of("parcels", "stops")) {
            var _ = client.pushConsumer(topic + "-couriers")
                    .subscribe(topic)
                    .concurrency(8)
                    .listener(message -> {
                        if (!new String(message.body(), UTF_8).endsWith(" 0")) {
                            blocked.countDown();
                            never.await();
                        }
                        return ConsumeResult.SUCCESS;
                    })
                    .build();
        }
        await().until(() -> blocked.getCount() == 0);
    }

    /** Leaves one topic and one consumer group deleted, and restores another of each. */
    private void deleteAndUndelete(ArgosyClient client, Producer producer) throws Exception {
        for (String topic : List.of("drafts", "archive")) {
            producer.send(Message.of(topic, bytes("in " + topic)));
            try (SimpleConsumer consumer =
                    client.simpleConsumer(topic + "-readers").subscribe(topic).build()) {
                consumer.ack(receive(consumer, 1).get(0));
            }
            awaitOk(() -> admin().deleteGroup(DeleteGroupRequest.newBuilder()
                            .setName(topic + "-readers")
                            .build())
                    .getStatus());
            awaitOk(() -> admin().deleteTopic(
                            DeleteTopicRequest.newBuilder().setName(topic).build())
                    .getStatus());
        }
        awaitOk(() -> admin().undeleteTopic(undeleteRequest("archive", false)).getStatus());
        awaitOk(() ->
                admin().undeleteGroup(undeleteRequest("archive-readers", true)).getStatus());
        awaitOk(() -> admin().forgetTopic(ForgetTopicRequest.newBuilder()
                        .setGroup("archive-readers")
                        .setTopic("archive")
                        .build())
                .getStatus());
    }

    private UndeleteRequest undeleteRequest(String name, boolean group) throws Exception {
        int id = admin()
                .listDeleted(ListDeletedRequest.newBuilder().setGroups(group).build())
                .getDeletedList()
                .stream()
                .filter(deleted -> deleted.getName().equals(name))
                .findFirst()
                .orElseThrow()
                .getId();
        return UndeleteRequest.newBuilder().setName(name).setId(id).build();
    }

    /** A listener throws, so the lease stores the reason while the message waits for its retry. */
    private void recordDeliveryFailure(ArgosyClient client, Producer producer) throws Exception {
        awaitOk(() -> admin().configureGroup(ConfigureGroupRequest.newBuilder()
                        .setName("inspectors")
                        .setCreate(true)
                        .setIfAllFail(IfAllFail.IF_ALL_FAIL_GO_ON)
                        .setDelays(ConfigureGroupRequest.Delays.newBuilder()
                                .addMillis(10)
                                .addMillis(Duration.ofHours(1).toMillis()))
                        .build())
                .getStatus());
        producer.send(Message.of("faulty", bytes("a faulty part")));
        CountDownLatch failures = new CountDownLatch(2);
        PushConsumer inspector = client.pushConsumer("inspectors")
                .subscribe("faulty")
                .reportFailures(true)
                .listener(message -> {
                    failures.countDown();
                    throw new IllegalStateException("the part is cracked");
                })
                .build();
        try (inspector) {
            await().until(() -> failures.getCount() == 0);
        }
    }

    /** Writes the command with which retention copies a waiting message into the state before it trims the log. */
    private void moveDelayedMessageOutOfLog(Producer producer) throws Exception {
        var receipt = producer.send(Message.builder("reminders", bytes("copied"))
                .deliverAfter(Duration.ofDays(1))
                .build());
        long ticket = GoldenLevel15Features.storedPendingMessageTicket(receipt.recallHandle());
        ByteString message = io.argosy.proto.v2.Message.newBuilder()
                .setSystemProperties(SystemProperties.newBuilder().setMessageId(receipt.messageId()))
                .setBody(ByteString.copyFromUtf8("copied"))
                .build()
                .toByteString();
        writer.commit(new CopyPendingToStore(
                GoldenWriter.now(),
                List.of(new CopyPendingToStore.Message(ticket, 0, message.asReadOnlyByteBuffer())),
                List.of()));
    }

    private void extendTopicAndShortenRetention() {
        awaitOk(() -> admin().spreadTopic(SpreadTopicRequest.newBuilder()
                        .setName("spread")
                        .setLike(TopicInfo.newBuilder()
                                .setQueueCount(2)
                                .setRetentionMillis(Duration.ofDays(30).toMillis())
                                .setChangedMillis(GoldenWriter.now()))
                        .addReaders(TopicReader.newBuilder().setGroup("spread-readers"))
                        .build())
                .getStatus());
        awaitOk(() -> admin().alterTopic(AlterTopicRequest.newBuilder()
                        .setName("spread")
                        .setRetentionMillis(Duration.ofDays(7).toMillis())
                        .build())
                .getStatus());
    }

    /** Retries, because a consumer group cannot be deleted until the broker has noticed that its consumer left. */
    private static void awaitOk(Callable<AdminStatus> request) {
        await().until(request, status -> status.getCode() == AdminCode.ADMIN_CODE_OK);
    }

    private AdminGrpc.AdminBlockingStub admin() throws Exception {
        return cluster.admin(cluster.awaitLeader());
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
