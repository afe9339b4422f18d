import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;

/** Uses Kafka's Java client over SASL_SSL; see KafkaSecuredApplicationsIT. */
public class Secured {
    public static void main(String[] arguments) throws Exception {
        String topic = System.getenv("TOPIC");
        Properties settings = Utils.loadProps("client.properties");
        try (Admin admin = Admin.create(settings)) {
            admin.createTopics(List.of(new NewTopic(topic, 2, (short) 3))).all().get();
        }
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>(topic, "hello")).get();
            try {
                producer.send(new ProducerRecord<>("foreign", "hello")).get();
            } catch (ExecutionException e) {
                System.out.println("> foreign topic: " + e.getCause());
            }
        }
        settings.put("group.id", topic);
        settings.put("auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            ConsumerRecords<String, String> records;
            do {
                records = consumer.poll(Duration.ofSeconds(1));
            } while (records.isEmpty());
            records.forEach(record -> System.out.println("> received: " + record.value()));
            consumer.commitSync();
        }
        settings.put("sasl.jaas.config", settings.getProperty("sasl.jaas.config").replace(System.getenv("PASSWORD"), "wrong"));
        try (Admin admin = Admin.create(settings)) {
            admin.listTopics().names().get();
        } catch (ExecutionException e) {
            System.out.println("> wrong password: " + e.getCause());
        }
    }
}
