import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The workload of KafkaShareFailoverIT, which describes the arguments and the output. */
public final class ShareFailover {
    private static final int RECORDS_PER_ROUND = 5;
    private static final int ROUND_MILLIS = 50;

    public static void main(String[] arguments) throws Exception {
        String servers = arguments[0];
        String topic = arguments[1];
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> System.out.println("failed " + error));
        for (String mode : List.of("batch_optimized", "record_limit")) {
            new Thread(() -> consume(servers, topic, mode)).start();
        }

        try (var producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", servers), new StringSerializer(), new StringSerializer())) {
            int partitions = producer.partitionsFor(topic).size();
            for (long count = 0; System.in.available() == 0; count++) {
                String value = Long.toString(count);
                for (int partition = 0; partition < partitions; partition++) {
                    producer.send(new ProducerRecord<>(topic, partition, null, value), (sent, error) -> {
                        if (error == null) {
                            report("stored", sent.partition(), sent.offset(), value);
                        } else {
                            System.out.println("failed " + error);
                        }
                    });
                }
                if (count % RECORDS_PER_ROUND == 0) {
                    Thread.sleep(ROUND_MILLIS);
                }
            }
        }
        System.out.println("stopped");
    }

    private static void consume(String servers, String topic, String mode) {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", servers,
                "group.id", topic,
                "share.acknowledgement.mode", "explicit",
                "share.acquire.mode", mode);
        var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
        while (true) {
            var records = consumer.poll(Duration.ofSeconds(1));
            for (ConsumerRecord<String, String> record : records) {
                report("received", record.partition(), record.offset(), record.value());
                consumer.acknowledge(record);
            }
            if (!records.isEmpty()) {
                consumer.commitSync().forEach((partition, error) -> {
                    if (error.isEmpty()) {
                        records.records(partition.topicPartition())
                                .forEach(record ->
                                        report("accepted", record.partition(), record.offset(), record.value()));
                    }
                });
            }
        }
    }

    private static void report(String event, int partition, long offset, String value) {
        System.out.println(event + " " + partition + " " + offset + " " + value + " " + System.nanoTime() / 1_000_000);
    }
}
