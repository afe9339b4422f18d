package io.argosy.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.TransactionChecker;
import io.argosy.client.TransactionDecision;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import tools.jackson.databind.json.JsonMapper;

/** An application that uses all of the starter. */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableAutoConfiguration
@Import({Shop.Notes.class, Shop.Listeners.class, Shop.Payments.class})
final class Shop {

    /** Public for Jackson. */
    public record Item(String name, int count) {}

    /** What the listeners have seen. */
    static final class Notes {
        final Queue<Object> received = new ConcurrentLinkedQueue<>();
    }

    /** Stands in for Spring Boot's JSON starter. */
    @Bean
    JsonMapper json() {
        return new JsonMapper();
    }

    /** Nothing asks for this bean. */
    @Lazy
    record Listeners(Notes notes) {

        @ArgosyListener(topic = "${shop.topic}", group = "billing", tags = "created || paid")
        void text(String order) {
            notes.received.add(order);
        }

        @ArgosyListener(topic = "carts", group = "packing", sql = "country = 'CN'", concurrency = "1")
        void converted(List<Item> items, ReceivedMessage message) {
            notes.received.add(items.get(0));
            notes.received.add(message.keys());
        }

        @ArgosyListener(topic = "#{'gif' + 'ts'}", group = "wrapping")
        void wrap(List<Item> items) {
            notes.received.add(items);
        }

        @ArgosyListener(topic = "parcels", group = "shipping")
        ConsumeResult failing(byte[] body) {
            return switch (new String(body, UTF_8)) {
                case "exception" -> throw new IllegalStateException("no such street");
                case "error" -> throw new NoClassDefFoundError("Label");
                case "failure" -> ConsumeResult.FAILURE;
                default -> ConsumeResult.SUCCESS;
            };
        }
    }

    /** As a bean with {@code Transactional} is. */
    @Bean
    Advised advised(Notes notes) {
        ProxyFactory proxy = new ProxyFactory(new Advised(notes));
        proxy.addAdvice((MethodInterceptor) call -> {
            notes.received.add("advice of " + call.getMethod().getName());
            return call.proceed();
        });
        return (Advised) proxy.getProxy();
    }

    static class Advised {
        private final Notes notes;

        Advised(Notes notes) {
            this.notes = notes;
        }

        @ArgosyListener(topic = "refunds", group = "refunding")
        public void refund(ReceivedMessage message) {
            notes.received.add(message.topic());
        }
    }

    /** It needs the producer, which needs it. */
    record Payments(Producer producer) implements TransactionChecker {

        void beginAndForget(String body) {
            producer.sendInTransaction(Message.of("payments", body.getBytes(UTF_8)));
        }

        @Override
        public TransactionDecision check(ReceivedMessage message) {
            return TransactionDecision.COMMIT;
        }
    }
}
