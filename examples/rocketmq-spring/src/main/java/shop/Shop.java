package shop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.annotation.RocketMQMessageListener;
import org.apache.rocketmq.client.annotation.RocketMQTransactionListener;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.TransactionResolution;
import org.apache.rocketmq.client.core.RocketMQClientTemplate;
import org.apache.rocketmq.client.core.RocketMQListener;
import org.apache.rocketmq.client.core.RocketMQTransactionChecker;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.stereotype.Service;

/**
 * Sends one message of each kind with the RocketMQ Spring Boot starter, prints what its listener receives, and exits.
 * It uses no Argosy API.
 */
@SpringBootApplication
public class Shop {

    private static final String TOPIC = "shop-orders";

    public static void main(String[] arguments) throws Exception {
        ConfigurableApplicationContext context = SpringApplication.run(Shop.class, arguments);
        RocketMQClientTemplate template = context.getBean(RocketMQClientTemplate.class);

        template.syncSendNormalMessage(TOPIC, "plain");
        template.syncSendNormalMessage(TOPIC, "fails once");
        template.syncSendDelayMessage(TOPIC, "delayed", Duration.ofSeconds(1));
        template.sendMessageInTransaction(TOPIC, "rolled back").getTransaction().rollback();
        template.sendMessageInTransaction(TOPIC, "committed").getTransaction().commit();
        template.sendMessageInTransaction(TOPIC, "checked"); // Left open, so the checker resolves it.

        boolean complete = context.getBean(Billing.class).missing.await(2, TimeUnit.MINUTES);
        System.exit(SpringApplication.exit(context, () -> complete ? 0 : 1));
    }

    @Service
    @RocketMQMessageListener(topic = TOPIC, consumerGroup = "shop-billing", tag = "*")
    public static class Billing implements RocketMQListener {

        private final Set<String> seen = ConcurrentHashMap.newKeySet();
        private final CountDownLatch missing = new CountDownLatch(5);

        @Override
        public ConsumeResult consume(MessageView message) {
            String body = UTF_8.decode(message.getBody()).toString();
            if (body.equals("fails once") && message.getDeliveryAttempt() == 1) {
                return ConsumeResult.FAILURE;
            }
            if (seen.add(body)) {
                System.out.println("got: " + body);
                missing.countDown();
            }
            return ConsumeResult.SUCCESS;
        }
    }

    /** Answers transaction status checks. A real checker would query the application's database. */
    @RocketMQTransactionListener
    public static class Checker implements RocketMQTransactionChecker {

        @Override
        public TransactionResolution check(MessageView message) {
            boolean cancelled = UTF_8.decode(message.getBody()).toString().equals("rolled back");
            return cancelled ? TransactionResolution.ROLLBACK : TransactionResolution.COMMIT;
        }
    }
}
