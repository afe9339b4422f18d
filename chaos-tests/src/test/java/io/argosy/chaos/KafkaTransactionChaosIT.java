package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.chaos.KafkaTransactionChecker.Delivery;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.rocketmq.client.java.message.MessageViewImpl;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Kills the leader {@code -Dargosy.kills} times while transactional producers and consumers of every protocol run.
 *
 * <p>A kill also ends the leader's connections, so no EndTxn is delayed into the next transaction (KAFKA-17754). Violations
 * with that pattern are reported separately, but still fail the test, because a fault of the broker can look the same.
 */
@LongRun
class KafkaTransactionChaosIT {
    private static final int KILLS = Integer.getInteger("argosy.kills", LongRun.RELEASE ? 100 : 10);
    private static final String TOPIC = "transfers";
    private static final String OLD_JAVA_CLIENT = "java-3.9.1";

    @AutoClose
    private final TestCluster cluster =
            TestCluster.start("kafka-transaction-chaos", Map.of("ARGOSY_RAFT_SEGMENT_SIZE", "1MiB"));

    private final String servers = KafkaTopics.bootstrapServers(cluster);

    @Test
    @SuppressWarnings("try") // The gRPC consumer only has to stay open.
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void noConsumerSeesAnAbortedLostDuplicatedOrPartialTransaction() throws Exception {
        KafkaTopics.create(servers, TOPIC, 3);
        Queue<Delivery> toArgosy = new ConcurrentLinkedQueue<>();
        Queue<Delivery> toGrpc = new ConcurrentLinkedQueue<>();
        try (var load = new TransactionWorkload(servers, TOPIC, Duration.ofMillis(10));
                ArgosyClient argosy = cluster.newClient();
                var grpc = cluster.grpcClient().pushConsumer("grpc", TOPIC, message -> {
                    String value = UTF_8.decode(message.getBody()).toString();
                    toGrpc.add(new Delivery(value, ((MessageViewImpl) message).getOffset()));
                    return org.apache.rocketmq.client.apis.consumer.ConsumeResult.SUCCESS;
                });
                RemotingClientProcess remoting = cluster.remotingClient("5.3.3")) {
            var _ = argosy.pushConsumer("argosy")
                    .subscribe(TOPIC)
                    .listener(message -> {
                        toArgosy.add(
                                new Delivery(UTF_8.decode(message.bodyBuffer()).toString(), message.queueOffset()));
                        return ConsumeResult.SUCCESS;
                    })
                    .build();
            remoting.request("consuming", "consume", "remoting", TOPIC);
            Supplier<Collection<Delivery>> toRemoting = () -> remoting.linesStartingWith("got", "remoting").stream()
                    .map(line -> new Delivery(line.field(2), Long.parseLong(line.field(5))))
                    .toList();
            load.start(KafkaPrograms.NEWEST_JAVA_CLIENT, OLD_JAVA_CLIENT, TransactionWorkload.LIBRDKAFKA);

            for (int kill = 1; kill <= KILLS; kill++) {
                load.awaitCommitsAndAborts();
                cluster.killAndRestartLeader();
            }
            load.awaitCommitsAndAborts();
            load.check(Map.of("Argosy", () -> toArgosy, "gRPC", () -> toGrpc, "remoting", toRemoting));
        }
    }
}
