import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Java program of KafkaTransactionClientsIT, which describes the arguments and the output. */
public final class Transactions {
    public static void main(String[] arguments) {
        String servers = arguments[0];
        String topic = arguments[1];
        var consumer = new KafkaConsumer<>(
                Map.of("bootstrap.servers", servers, "group.id", topic, "isolation.level", "read_committed",
                        "auto.offset.reset", "earliest", "enable.auto.commit", false),
                new StringDeserializer(),
                new StringDeserializer());
        Map<String, Object> settings = Map.of("bootstrap.servers", servers, "transactional.id", topic);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            for (int number = 1; number <= 4; number++) {
                producer.beginTransaction();
                for (int partition = 0; partition < 2; partition++) {
                    producer.send(new ProducerRecord<>(topic, partition, null, Integer.toString(number)));
                }
                producer.flush();
                producer.sendOffsetsToTransaction(
                        Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(number)), consumer.groupMetadata());
                if (number % 2 == 1) {
                    producer.commitTransaction();
                } else {
                    producer.abortTransaction();
                }
            }
        }

        TopicPartition input = new TopicPartition(topic + ".input", 0);
        consumer.assign(List.of(input));
        while (true) {
            consumer.poll(Duration.ofMillis(200)).forEach(record -> System.out.println("> received " + record.value()));
            System.out.println("> position " + consumer.position(input));
        }
    }
}
