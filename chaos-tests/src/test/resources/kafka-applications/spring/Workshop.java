package workshop;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.config.ShareKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultShareConsumerFactory;
import org.springframework.kafka.core.KafkaTemplate;

/** Prints what Spring's share listener sees with its defaults. Arguments: the bootstrap servers, and a new topic of three partitions. */
@EnableAutoConfiguration
public class Workshop {
    private static final int PARTITIONS = 3;
    private static final Set<Integer> STARTED_PARTITIONS = ConcurrentHashMap.newKeySet();
    private static final BlockingQueue<String> EVENTS = new LinkedBlockingQueue<>();

    public static void main(String[] arguments) throws Exception {
        String topic = arguments[1];
        try (var admin = Admin.create(Map.of("bootstrap.servers", arguments[0]));
                var context = SpringApplication.run(
                        Workshop.class,
                        "--topic=" + topic,
                        "--logging.level.root=warn",
                        "--spring.kafka.bootstrap-servers=" + arguments[0])) {
            KafkaTemplate<String, String> template = context.getBean(KafkaTemplate.class);
            var listener = context.getBean(KafkaListenerEndpointRegistry.class).getListenerContainer("workshop");
            send(template, topic, "older");
            listener.start();
            // A new share group starts at the end of a partition, and the application cannot see when that happens.
            while (STARTED_PARTITIONS.size() < PARTITIONS) {
                send(template, topic, "probe");
                Thread.sleep(200);
            }
            send(template, topic, "first");
            System.out.println("> received: " + take());

            send(template, topic, "poison");
            System.out.println("> failing listener: " + take());
            awaitNoLag(admin, topic);

            listener.stop();
            while (!admin.describeShareGroups(List.of(topic))
                    .all()
                    .get()
                    .get(topic)
                    .members()
                    .isEmpty()) {
                Thread.sleep(100);
            }
            send(template, topic, "second");
            listener.start();
            System.out.println("> resumed: " + take());
            awaitNoLag(admin, topic);
            System.out.println("> redelivered: " + EVENTS);
        }
    }

    private static void send(KafkaTemplate<String, String> template, String topic, String value) throws Exception {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            template.send(topic, partition, "key", value).get();
        }
    }

    private static List<String> take() throws InterruptedException {
        List<String> events = new ArrayList<>();
        while (events.size() < PARTITIONS) {
            events.add(EVENTS.take());
        }
        events.sort(null);
        return events;
    }

    private static void awaitNoLag(Admin admin, String group) throws Exception {
        while (admin
                        .listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()))
                        .partitionsToOffsetInfo(group)
                        .get()
                        .values()
                        .stream()
                        .filter(info -> info != null && info.lag().orElse(-1L) == 0)
                        .count()
                < PARTITIONS) {
            Thread.sleep(100);
        }
    }

    @Bean
    static ShareKafkaListenerContainerFactory<String, String> shareListeners(
            @Value("${spring.kafka.bootstrap-servers}") String servers) {
        return new ShareKafkaListenerContainerFactory<>(new DefaultShareConsumerFactory<>(
                Map.of("bootstrap.servers", servers), StringDeserializer::new, StringDeserializer::new));
    }

    @KafkaListener(
            id = "workshop",
            groupId = "${topic}",
            topics = "${topic}",
            containerFactory = "shareListeners",
            autoStartup = "false")
    void onJob(ConsumerRecord<String, String> job) {
        if (job.value().equals("probe")) {
            STARTED_PARTITIONS.add(job.partition());
            return;
        }
        EVENTS.add("%s in partition %d, delivery %d"
                .formatted(job.value(), job.partition(), job.deliveryCount().orElseThrow()));
        if (job.value().equals("poison")) {
            throw new IllegalStateException("the job cannot be processed");
        }
    }
}
