package io.argosy.broker;

import static io.argosy.broker.TestProtos.resource;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.QueryAssignmentRequest;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.testing.LongRun;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.java.impl.Client;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies with the unmodified client what {@code LostDeliveriesTest} assumes about its batch sizes. */
@LongRun
final class RocketMqLostDeliveryTest {

    private static final String TOPIC = RocketMqGrpcOrders.TOPIC;
    private static final ClientServiceProvider PROVIDER = ClientServiceProvider.loadService();

    private final List<String> started = new CopyOnWriteArrayList<>();
    private final CompletableFuture<ConsumeResult> slowResult = new CompletableFuture<>();
    private int sentCount;

    @Test
    void lostMessageIsRedeliveredWhileASlowListenerKeepsItsLease(@TempDir Path directory) throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 3);
                Producer producer = new RocketMqGrpcOrders(cluster.endpoints()).producer()) {
            send(producer, "slow");
            send(producer, "slow");
            cluster.awaitApplied();
            try (PushConsumer consumer = startConsumer(cluster)) {
                try {
                    await().until(() -> started.contains("slow"));
                    List<String> lost = loseDeliveries(cluster, producer, (Client) consumer);
                    cluster.transferLeadership(cluster.awaitLeader() % 3 + 1);

                    // Without the proof, the lease of the slow message would expire together with the lost ones.
                    await().until(() -> lost.stream().anyMatch(started::contains));
                    send(producer, "last");
                    await().until(() -> started.contains("last"));
                    assertThat(started).containsOnlyOnce("slow");
                } finally {
                    slowResult.complete(ConsumeResult.SUCCESS);
                }
            }
        }
    }

    private PushConsumer startConsumer(LocalCluster cluster) throws ClientException {
        return PROVIDER.newPushConsumerBuilder()
                .setClientConfiguration(
                        RocketMqGrpcOrders.configuration(cluster.endpoints()).build())
                .setConsumerGroup("g")
                .setSubscriptionExpressions(Map.of(TOPIC, FilterExpression.SUB_ALL))
                .setMessageListener(message -> {
                    String messageGroup = message.getMessageGroup().orElseThrow();
                    started.add(messageGroup);
                    return messageGroup.equals("slow") ? slowResult.join() : ConsumeResult.SUCCESS;
                })
                .build();
    }

    /** Receives in the consumer's name, for two assignments because one may hold the slow message. */
    private List<String> loseDeliveries(LocalCluster cluster, Producer producer, Client consumer)
            throws ClientException {
        Metadata headers = new Metadata();
        headers.put(ClientHeaders.CLIENT_ID, consumer.getClientId().toString());
        headers.put(ClientHeaders.LANGUAGE, "JAVA");
        headers.put(ClientHeaders.CLIENT_VERSION, "5.2.0");
        ManagedChannel channel = ManagedChannelBuilder.forTarget(
                        cluster.config(cluster.awaitLeader()).listen().client().toString())
                .usePlaintext()
                .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
                .build();
        try {
            var stub = MessagingServiceGrpc.newBlockingStub(channel);
            var assignments = stub.queryAssignment(QueryAssignmentRequest.newBuilder()
                    .setTopic(resource(TOPIC))
                    .setGroup(resource("g"))
                    .build());
            List<String> lost = new ArrayList<>();
            while (lost.size() < 2) {
                MessageQueue queue = assignments.getAssignments(lost.size()).getMessageQueue();
                var responses = stub.receiveMessage(ReceiveMessageRequest.newBuilder()
                        .setGroup(resource("g"))
                        .setMessageQueue(queue)
                        .setBatchSize(1)
                        .setAutoRenew(true)
                        .setAttemptId("lost-" + sentCount)
                        .build());
                // The consumer's eight polls are served first.
                for (int i = 0; i < 12; i++) {
                    send(producer, "key-" + ++sentCount);
                }
                responses.forEachRemaining(response -> {
                    if (response.hasMessage()) {
                        lost.add(response.getMessage().getSystemProperties().getMessageGroup());
                    }
                });
            }
            return lost;
        } finally {
            channel.shutdownNow();
        }
    }

    private static void send(Producer producer, String messageGroup) throws ClientException {
        producer.send(PROVIDER.newMessageBuilder()
                .setTopic(TOPIC)
                .setMessageGroup(messageGroup)
                .setBody(messageGroup.getBytes(UTF_8))
                .build());
    }
}
