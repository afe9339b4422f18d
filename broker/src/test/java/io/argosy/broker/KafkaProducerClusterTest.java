package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's Java producer, which is idempotent by default, against real replicas. */
@LongRun
class KafkaProducerClusterTest {
    @TempDir
    Path directory;

    @Test
    void leaderChangesLoseDuplicateAndReorderNothing() throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 3);
                KafkaProducer<String, String> producer = producer(cluster)) {
            List<Future<RecordMetadata>> sent = new ArrayList<>();
            for (int round = 0; round < 6; round++) {
                int leader = cluster.awaitLeader();
                for (int i = 0; i < 500; i++) {
                    sent.add(send(producer, i % 2));
                }
                sent.get(500 * round).get();
                if (round % 2 == 0) {
                    cluster.transferLeadership(leader % 3 + 1);
                } else {
                    cluster.stopBroker(leader);
                    cluster.startBroker(leader);
                }
            }
            for (int i = 0; i < sent.size(); i++) {
                assertThat(sent.get(i).get().offset()).isEqualTo(i / 2);
            }
        }
    }

    @Test
    void producerContinuesAfterItsStateExpiresAndAfterItsTopicIsRecreated() throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 1);
                KafkaProducer<String, String> producer = producer(cluster)) {
            assertStoredFrom(0, producer);
            cluster.advanceTime(Duration.ofDays(8));
            assertStoredFrom(100, producer);
            cluster.admin(1)
                    .deleteTopic(DeleteTopicRequest.newBuilder().setName("t").build());
            cluster.admin(1)
                    .createTopic(CreateTopicRequest.newBuilder().setName("t").build());
            assertStoredFrom(0, producer);
        }
    }

    private static void assertStoredFrom(long firstOffset, KafkaProducer<String, String> producer) throws Exception {
        List<Future<RecordMetadata>> sent =
                Stream.generate(() -> send(producer, 0)).limit(100).toList();
        for (int i = 0; i < sent.size(); i++) {
            assertThat(sent.get(i).get().offset()).isEqualTo(firstOffset + i);
        }
    }

    private static Future<RecordMetadata> send(KafkaProducer<String, String> producer, int partition) {
        return producer.send(new ProducerRecord<>("t", partition, "key", "value"));
    }

    /** Small batches keep five requests in flight. */
    private static KafkaProducer<String, String> producer(LocalCluster cluster) {
        return new KafkaProducer<>(
                Map.of(
                        "bootstrap.servers",
                        cluster.broker(1).clientAddress().toString(),
                        "batch.size",
                        100,
                        "compression.type",
                        "lz4"),
                new StringSerializer(),
                new StringSerializer());
    }
}
