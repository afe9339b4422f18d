package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.chaos.KafkaTransactionChecker.Delivery;
import io.argosy.chaos.KafkaTransactionChecker.Violations;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.apache.rocketmq.client.java.message.MessageViewImpl;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Kills the leader {@code -Dargosy.kills} times while transactional producers and consumers of every protocol run.
 *
 * <p>The arguments of a producer are the bootstrap servers, a topic of three partitions, and a name. Its transaction N sends
 * NAME/N/0 to NAME/N/3, and commits N as an offset of the consumer group NAME. It aborts every tenth transaction and each
 * that fails, prints {@code > committed N} or {@code > aborted N}, and exits after a fatal error.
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
    private final Map<String, BackgroundProgram> producers = new LinkedHashMap<>();

    @AfterEach
    void killProducers() {
        producers.values().forEach(BackgroundProgram::close);
    }

    @Test
    @SuppressWarnings("try") // The gRPC consumer only has to stay open.
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void noConsumerSeesAnAbortedLostDuplicatedOrPartialTransaction() throws Exception {
        KafkaTopics.create(servers, TOPIC, 3);
        Queue<Delivery> toArgosy = new ConcurrentLinkedQueue<>();
        Queue<Delivery> toGrpc = new ConcurrentLinkedQueue<>();
        try (CommittedRecords kafka = new CommittedRecords(servers, TOPIC);
                ArgosyClient argosy = cluster.newClient();
                var grpc = cluster.grpcClient().pushConsumer("grpc", TOPIC, message -> {
                    String value = UTF_8.decode(message.getBody()).toString();
                    toGrpc.add(new Delivery(value, ((MessageViewImpl) message).getOffset()));
                    return org.apache.rocketmq.client.apis.consumer.ConsumeResult.SUCCESS;
                });
                RemotingClientProcess remoting = cluster.remotingClient("5.3.3")) {
            var unused = argosy.pushConsumer("argosy")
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
            for (String client : List.of(KafkaPrograms.NEWEST_JAVA_CLIENT, OLD_JAVA_CLIENT)) {
                startProducer(client, KafkaPrograms.java(client, "java/TransactionLoad.java", "TransactionLoad"));
            }
            startProducer("librdkafka", KafkaPrograms.python("transaction_load.py"));

            for (int kill = 1; kill <= KILLS; kill++) {
                awaitCommitsAndAborts(kafka);
                cluster.killAndRestartLeader();
            }
            awaitCommitsAndAborts(kafka);
            killProducers();

            check(kafka, Map.of("Argosy", () -> toArgosy, "gRPC", () -> toGrpc, "remoting", toRemoting));
        }
    }

    private void startProducer(String name, ProcessBuilder program) throws IOException {
        producers.put(name, new BackgroundProgram("transaction-load-" + name, program, servers, TOPIC, name));
    }

    /** Ten transactions include an abort. The Kafka consumer reads meanwhile, so that it meets open transactions. */
    private void awaitCommitsAndAborts(CommittedRecords kafka) throws IOException {
        Map<BackgroundProgram, Integer> before = new LinkedHashMap<>();
        for (BackgroundProgram producer : producers.values()) {
            before.put(producer, producer.reported("committed").size());
        }
        before.forEach((producer, count) -> producer.awaitAsserted(Duration.ofMillis(100), () -> {
            assertThat(kafka.read()).isNotEmpty();
            assertThat(producer.reported("committed")).hasSizeGreaterThan(count + 10);
        }));
    }

    private void check(CommittedRecords kafka, Map<String, Supplier<Collection<Delivery>>> others) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
            admin.fenceProducers(producers.keySet()).all().get();
            List<Delivery> toKafka = kafka.read().stream()
                    .map(record -> new Delivery(record.value(), record.offset()))
                    .toList();
            assertThat(Set.copyOf(toKafka)).as("distinct Kafka deliveries").hasSameSizeAs(toKafka);

            for (var producer : producers.entrySet()) {
                String name = producer.getKey();
                BackgroundProgram program = producer.getValue();
                var checker = new KafkaTransactionChecker(
                        name,
                        !name.equals(KafkaPrograms.NEWEST_JAVA_CLIENT),
                        numbers(program, "committed"),
                        numbers(program, "aborted"));
                assertThat(checker.violations(toKafka)).as("Kafka consumer").isEqualTo(Violations.NONE);
                Set<Integer> delivered = checker.deliveredTransactions(toKafka);
                others.forEach((consumer, deliveries) -> await(consumer + " consumer")
                        .atMost(Duration.ofMinutes(3))
                        .untilAsserted(() -> {
                            assertThat(checker.violations(deliveries.get())).isEqualTo(Violations.NONE);
                            assertThat(checker.deliveredTransactions(deliveries.get()))
                                    .isEqualTo(delivered);
                        }));
                assertThat(admin.listConsumerGroupOffsets(name)
                                .partitionsToOffsetAndMetadata()
                                .get())
                        .extractingByKey(new TopicPartition(TOPIC, 0))
                        .returns((long) Collections.max(delivered), each -> each.offset());
                System.out.printf(
                        "%s, %d kills: %d transactions committed and %d aborted, after these failures: %s%n",
                        name, KILLS, delivered.size(), checker.aborted().size(), program.reported("failed"));
            }
        }
    }

    private static Set<Integer> numbers(BackgroundProgram producer, String outcome) throws IOException {
        return producer.reported(outcome).stream().map(Integer::valueOf).collect(toSet());
    }
}
