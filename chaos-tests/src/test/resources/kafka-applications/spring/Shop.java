package shop;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.util.backoff.FixedBackOff;

/** Prints what a Spring Boot application sees. Arguments: the bootstrap servers, and a new topic. */
@EnableAutoConfiguration
public class Shop {
    private static final BlockingQueue<String> EVENTS = new LinkedBlockingQueue<>();

    public static void main(String[] arguments) throws Exception {
        String topic = arguments[1];
        try (var context = SpringApplication.run(
                Shop.class,
                "--topic=" + topic,
                "--logging.level.root=warn",
                "--spring.kafka.bootstrap-servers=" + arguments[0],
                "--spring.kafka.consumer.properties.group.protocol=" + System.getenv("GROUP_PROTOCOL"),
                "--spring.kafka.consumer.auto-offset-reset=earliest")) {
            KafkaTemplate<String, String> template = context.getBean(KafkaTemplate.class);
            System.out.println("> sent at: " + template.send(topic, 0, "key", "first").get().getRecordMetadata().offset());
            System.out.println("> received: " + EVENTS.take());

            var listener = context.getBean(KafkaListenerEndpointRegistry.class).getListenerContainer("shop");
            listener.stop();
            template.send(topic, 0, "key", "second").get();
            listener.start();
            System.out.println("> resumed: " + EVENTS.take());

            template.send(topic, 0, "key", "poison").get();
            System.out.println("> failing listener: " + List.of(EVENTS.take(), EVENTS.take(), EVENTS.take()));
        }
    }

    @Bean
    static DefaultErrorHandler retryOnce(KafkaTemplate<?, ?> template) {
        return new DefaultErrorHandler(new DeadLetterPublishingRecoverer(template), new FixedBackOff(0, 1));
    }

    @KafkaListener(id = "shop", topics = "${topic}")
    void onOrder(String value, @Header(KafkaHeaders.OFFSET) long offset) {
        EVENTS.add(value + " at " + offset);
        if (value.equals("poison")) {
            throw new IllegalStateException("the order cannot be processed");
        }
    }

    @KafkaListener(id = "support", topics = "${topic}-dlt")
    void onDeadLetter(String value, @Header(KafkaHeaders.DLT_ORIGINAL_TOPIC) String origin) {
        EVENTS.add(value + " dead-lettered from " + origin);
    }
}
