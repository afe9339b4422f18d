package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.Resource;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import io.argosy.wire.testing.LongRun;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A push consumer discards one response, keeps its connection and continues to poll. The message is redelivered within
 * the bound, whether the receive goes to the leader, or a follower or a name server relays it.
 */
@ExtendWith(SharedCluster.class)
@LongRun
class LostResponsesIT {

    private static final String TOPIC = "lost-responses";
    private static final Duration REDELIVERY_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration TOLERANCE = Duration.ofSeconds(15);

    @Test
    void messagesOfADroppedResponseAreRedeliveredInTime(TestCluster cluster) throws Exception {
        cluster.runCli("topic", "create", TOPIC, "--queues", "1");
        try (ArgosyClient client = cluster.newClient();
                Producer producer = client.producer().build()) {
            var _ = producer.send(Message.of(TOPIC, "order".getBytes(UTF_8)));
        }
        int leader = cluster.awaitLeader();
        Map<String, String> routes = Map.of(
                "leader", cluster.replicaAddress(leader),
                "follower", cluster.replicaAddress(leader % cluster.replicaCount() + 1),
                "name-server", cluster.endpoints());
        List<Callable<Void>> consumers = new ArrayList<>();
        routes.forEach((route, address) -> {
            String timed = "lost-timed-" + route;
            cluster.runCli("group", "create", timed, "--ack-timeout", REDELIVERY_TIMEOUT.toSeconds() + "s");
            consumers.add(() -> discardAndAwaitRedelivery(address, request(timed)));
            // This consumer group keeps the default timeout, so only the short lease can bring the message back.
            consumers.add(() -> discardAndAwaitRedelivery(
                    address, LeaseRenewalTerms.setRenewalFlag(request("lost-renewing-" + route))));
        });

        ExecutorService threads = Executors.newFixedThreadPool(consumers.size());
        try {
            for (Future<Void> consumer : threads.invokeAll(consumers)) {
                consumer.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private static ReceiveMessageRequest.Builder request(String group) {
        return ReceiveMessageRequest.newBuilder()
                .setGroup(Resource.newBuilder().setName(group))
                .setMessageQueue(
                        MessageQueue.newBuilder().setTopic(Resource.newBuilder().setName(TOPIC)))
                .setBatchSize(32)
                .setAutoRenew(true)
                .setLongPollingTimeout(com.google.protobuf.Duration.newBuilder().setSeconds(2));
    }

    private static Void discardAndAwaitRedelivery(String address, ReceiveMessageRequest.Builder request) {
        ManagedChannel channel =
                NettyChannelBuilder.forTarget(address).usePlaintext().build();
        try {
            List<String> discarded = await().until(() -> receive(channel, request), ids -> !ids.isEmpty());
            long discardedNanos = System.nanoTime();

            List<String> redelivered = await(request.getGroup().getName())
                    .atMost(REDELIVERY_TIMEOUT.plus(TOLERANCE))
                    .until(() -> receive(channel, request), ids -> !ids.isEmpty());

            Duration waited = Duration.ofNanos(System.nanoTime() - discardedNanos);
            System.out.println(request.getGroup().getName() + ": redelivered after " + waited.toMillis() + " ms");
            assertThat(redelivered).isEqualTo(discarded);
            assertThat(waited).isGreaterThan(REDELIVERY_TIMEOUT.minus(TOLERANCE));
            return null;
        } finally {
            channel.shutdownNow();
        }
    }

    /** Returns the message IDs of one response. A new attempt ID tells the broker that the request is no retry. */
    private static List<String> receive(ManagedChannel channel, ReceiveMessageRequest.Builder request) {
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER),
                request.getGroup().getName());
        List<String> ids = new ArrayList<>();
        MessagingServiceGrpc.newBlockingStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .withDeadlineAfter(30, TimeUnit.SECONDS)
                .receiveMessage(
                        request.setAttemptId(UUID.randomUUID().toString()).build())
                .forEachRemaining(response -> {
                    if (response.hasMessage()) {
                        ids.add(response.getMessage().getSystemProperties().getMessageId());
                    }
                });
        return ids;
    }
}
