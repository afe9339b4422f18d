import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;

/** Prints the broker's defaults for new topics. Arguments: the bootstrap servers, and a new topic. */
public class Defaults {
    public static void main(String[] arguments) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0]);
        String topic = arguments[1];
        try (Admin admin = Admin.create(settings);
                var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>(topic, 0, null, "value")).get();
            show("partitions of an auto-created topic", producer.partitionsFor(topic).size());
            NewTopic created = new NewTopic(topic + ".created", Optional.empty(), Optional.empty());
            show("partitions of a created topic", admin.createTopics(List.of(created)).numPartitions(created.name()).get());

            var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
            var config = admin.describeConfigs(List.of(resource)).all().get().get(resource);
            for (String name : List.of("cleanup.policy", "compression.type", "max.message.bytes", "message.timestamp.type",
                    "retention.bytes", "retention.ms", "unclean.leader.election.enable")) {
                show(name, config.get(name).value());
            }
        }
    }

    private static void show(String label, Object value) {
        System.out.println("> " + label + ": " + value);
    }
}
