package ledger;

import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.transaction.annotation.Transactional;

/**
 * The Spring Boot program of KafkaTransactionClientsIT, which describes the arguments and the output. The listener's
 * container commits each offset in a transaction of its own.
 */
@EnableAutoConfiguration
public class Ledger {
    static class Rollback extends RuntimeException {}

    @Autowired
    private KafkaTemplate<String, String> template;

    public static void main(String[] arguments) {
        String topic = arguments[1];
        var context = SpringApplication.run(
                Ledger.class,
                "--topic=" + topic,
                "--logging.level.root=warn",
                "--spring.kafka.bootstrap-servers=" + arguments[0],
                "--spring.kafka.producer.transaction-id-prefix=" + topic,
                "--spring.kafka.consumer.isolation-level=read-committed",
                "--spring.kafka.consumer.auto-offset-reset=earliest");
        try (var consumer = context.getBean(ConsumerFactory.class).createConsumer(topic, "")) {
            for (int number = 1; number <= 4; number++) {
                try {
                    context.getBean(Ledger.class).book(topic, number, consumer.groupMetadata());
                } catch (Rollback expected) {
                    System.out.println("rolled back " + number);
                }
            }
        }
        context.getBean(KafkaListenerEndpointRegistry.class).getListenerContainer("ledger").start();
    }

    @Transactional
    public void book(String topic, int number, ConsumerGroupMetadata group) {
        for (int partition = 0; partition < 2; partition++) {
            template.send(topic, partition, null, Integer.toString(number)).join();
        }
        template.sendOffsetsToTransaction(Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(number)), group);
        if (number % 2 == 0) {
            throw new Rollback();
        }
    }

    @KafkaListener(id = "ledger", topics = "${topic}.input", autoStartup = "false")
    public void onRecord(String value) {
        System.out.println("> received " + value);
    }
}
