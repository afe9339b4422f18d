import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.RetriableCommitFailedException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Java workload of KafkaFailoverIT, which describes the arguments and the output. */
public final class Failover {
    private static final AtomicIntegerArray PARTITIONS_BY_MEMBER = new AtomicIntegerArray(2);
    private static volatile boolean balanced;

    public static void main(String[] arguments) throws Exception {
        String servers = arguments[0];
        String topic = arguments[1];
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> System.out.println("failed " + error));
        new Thread(() -> consume(servers, topic, 0)).start();
        new Thread(() -> consume(servers, topic, 1)).start();
        while (PARTITIONS_BY_MEMBER.get(0) != 1 || PARTITIONS_BY_MEMBER.get(1) != 1) {
            Thread.sleep(10);
        }
        balanced = true;

        long count = 0;
        Map<String, Object> settings = Map.of("bootstrap.servers", servers, "enable.idempotence", true);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int pauseMillis = 10; pauseMillis > 0; count++) {
                String value = Long.toString(count);
                for (int partition = 0; partition < 2; partition++) {
                    producer.send(new ProducerRecord<>(topic, partition, null, value), (sent, error) -> {
                        if (error == null) {
                            report("acknowledged", sent.partition(), sent.offset(), value);
                        } else {
                            System.out.println("failed " + error);
                        }
                    });
                    pauseMillis = System.in.available() > 0 ? System.in.read() : pauseMillis;
                    Thread.sleep(pauseMillis);
                }
            }
        }
        System.out.println("sent " + count);
    }

    private static void consume(String servers, String topic, int member) {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", servers,
                "group.id", topic,
                "auto.offset.reset", "earliest",
                "enable.auto.commit", false,
                "heartbeat.interval.ms", 500);
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic), new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                if (balanced) {
                    System.out.println("rebalanced");
                }
                PARTITIONS_BY_MEMBER.set(member, partitions.size());
            }

            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                onPartitionsAssigned(List.of());
            }
        });
        long committedAt = millis();
        while (true) {
            consumer.poll(Duration.ofMillis(100))
                    .forEach(record -> report("received", record.partition(), record.offset(), record.value()));
            if (balanced && millis() - committedAt > 500) {
                committedAt = millis();
                consumer.commitAsync((offsets, error) -> {
                    if (error == null) {
                        offsets.forEach((key, next) -> System.out.println("committed " + key.partition() + " " + next.offset()));
                    } else if (!(error instanceof RetriableCommitFailedException)) {
                        System.out.println("failed " + error);
                    }
                });
            }
        }
    }

    private static void report(String event, int partition, long offset, String value) {
        System.out.println(event + " " + partition + " " + offset + " " + value + " " + millis());
    }

    private static long millis() {
        return System.nanoTime() / 1_000_000;
    }
}
