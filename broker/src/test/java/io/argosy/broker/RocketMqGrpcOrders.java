package io.argosy.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientConfigurationBuilder;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.StaticSessionCredentialsProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.ProducerBuilder;

/** The RocketMQ gRPC client with a topic of numbered messages. */
public final class RocketMqGrpcOrders {

    static final String TOPIC = "orders";

    /** The client gives a call 3 s, which its first one in a JVM needs for itself on a busy machine. */
    static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final ClientServiceProvider provider = ClientServiceProvider.loadService();
    private final ClientConfiguration configuration;

    RocketMqGrpcOrders(String endpoints) {
        configuration = configuration(endpoints).build();
    }

    /** As a user of the cluster, and over TLS. */
    RocketMqGrpcOrders(String endpoints, String user, String secret) {
        configuration = configuration(endpoints)
                .enableSsl(true)
                .setCredentialProvider(new StaticSessionCredentialsProvider(user, secret))
                .build();
    }

    /** The only source of configurations for the RocketMQ gRPC client. TLS is off. */
    public static ClientConfigurationBuilder configuration(String endpoints) {
        return ClientConfiguration.newBuilder()
                .setEndpoints(endpoints)
                .enableSsl(false)
                .setRequestTimeout(REQUEST_TIMEOUT);
    }

    static String orderBody(int number) {
        return "message " + number;
    }

    Producer producer() throws ClientException {
        return producerBuilder().build();
    }

    /** For sends that exceed a quota: the broker delays the rejection of each attempt by a second. */
    Producer producerWithoutRetries() throws ClientException {
        return producerBuilder().setMaxAttempts(1).build();
    }

    private ProducerBuilder producerBuilder() {
        return provider.newProducerBuilder()
                .setClientConfiguration(configuration)
                .setTopics(TOPIC);
    }

    PushConsumer pushConsumer(String group) throws ClientException {
        return provider.newPushConsumerBuilder()
                .setClientConfiguration(configuration)
                .setConsumerGroup(group)
                .setSubscriptionExpressions(Map.of(TOPIC, FilterExpression.SUB_ALL))
                .setMessageListener(message -> ConsumeResult.SUCCESS)
                .build();
    }

    void send(Producer producer, int from, int to) throws ClientException {
        for (int i = from; i < to; i++) {
            producer.send(message(i));
        }
    }

    Message message(int number) {
        return provider.newMessageBuilder()
                .setTopic(TOPIC)
                .setBody(orderBody(number).getBytes(UTF_8))
                .build();
    }

    /** Texts in the order in which they came, at least so many; acknowledged as group {@code readers}. */
    List<String> receive(int count) throws Exception {
        List<String> texts = new ArrayList<>();
        try (SimpleConsumer consumer = provider.newSimpleConsumerBuilder()
                .setClientConfiguration(configuration)
                .setConsumerGroup("readers")
                .setAwaitDuration(Duration.ofSeconds(1))
                .setSubscriptionExpressions(Map.of(TOPIC, FilterExpression.SUB_ALL))
                .build()) {
            await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(1)).until(() -> {
                for (MessageView message : consumer.receive(16, Duration.ofSeconds(30))) {
                    texts.add(UTF_8.decode(message.getBody()).toString());
                    consumer.ack(message);
                }
                return texts.size() >= count;
            });
        }
        return texts;
    }
}
