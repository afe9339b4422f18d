package io.argosy.chaos;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientConfigurationBuilder;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.StaticSessionCredentialsProvider;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.MessageListener;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.message.MessageBuilder;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.TransactionChecker;

/** Creates producers, consumers and messages with the unmodified Apache RocketMQ 5 gRPC client for Java. */
public final class RocketMqClientFactory {

    private static final ClientServiceProvider PROVIDER = ClientServiceProvider.loadService();

    private final ClientConfiguration configuration;

    /** @param tls whether to connect with TLS, which the client does by default */
    public RocketMqClientFactory(String endpoints, boolean tls) {
        this(builder(endpoints, tls));
    }

    /** @param requestTimeout the request timeout, which replaces the client's default of 3 s */
    public RocketMqClientFactory(String endpoints, boolean tls, Duration requestTimeout) {
        this(builder(endpoints, tls).setRequestTimeout(requestTimeout));
    }

    private RocketMqClientFactory(ClientConfigurationBuilder builder) {
        configuration = builder.build();
    }

    /** Returns a factory whose clients sign their requests with the given credentials. */
    public static RocketMqClientFactory of(
            String endpoints, boolean tls, Duration requestTimeout, String accessKey, String secretKey) {
        return new RocketMqClientFactory(builder(endpoints, tls)
                .setRequestTimeout(requestTimeout)
                .setCredentialProvider(new StaticSessionCredentialsProvider(accessKey, secretKey)));
    }

    private static ClientConfigurationBuilder builder(String endpoints, boolean tls) {
        return ClientConfiguration.newBuilder()
                .setEndpoints(endpoints)
                .enableSsl(tls)
                .setRequestTimeout(Duration.ofSeconds(3));
    }

    public Producer producer(String... topics) throws ClientException {
        return PROVIDER.newProducerBuilder()
                .setClientConfiguration(configuration)
                .setTopics(topics)
                .build();
    }

    /** @param checker the callback that responds to the broker's transaction status checks */
    public Producer transactionProducer(String topic, TransactionChecker checker) throws ClientException {
        return PROVIDER.newProducerBuilder()
                .setClientConfiguration(configuration)
                .setTopics(topic)
                .setTransactionChecker(checker)
                .build();
    }

    public SimpleConsumer simpleConsumer(String group, String topic, Duration await) throws ClientException {
        return simpleConsumer(group, topic, FilterExpression.SUB_ALL, await);
    }

    public SimpleConsumer simpleConsumer(String group, String topic, FilterExpression filter, Duration await)
            throws ClientException {
        return PROVIDER.newSimpleConsumerBuilder()
                .setClientConfiguration(configuration)
                .setConsumerGroup(group)
                .setAwaitDuration(await)
                .setSubscriptionExpressions(Map.of(topic, filter))
                .build();
    }

    public PushConsumer pushConsumer(String group, String topic, MessageListener listener) throws ClientException {
        return pushConsumer(group, topic, FilterExpression.SUB_ALL, listener);
    }

    public PushConsumer pushConsumer(String group, String topic, FilterExpression filter, MessageListener listener)
            throws ClientException {
        return PROVIDER.newPushConsumerBuilder()
                .setClientConfiguration(configuration)
                .setConsumerGroup(group)
                .setSubscriptionExpressions(Map.of(topic, filter))
                .setMessageListener(listener)
                .build();
    }

    private static MessageBuilder builder(String topic, byte[] body) {
        return PROVIDER.newMessageBuilder().setTopic(topic).setBody(body);
    }

    static String bodyOf(MessageView message) {
        return StandardCharsets.UTF_8.decode(message.getBody()).toString();
    }

    private static byte[] bytes(String body) {
        return body.getBytes(StandardCharsets.UTF_8);
    }

    public static Message message(String topic, byte[] body) {
        return builder(topic, body).build();
    }

    public static Message message(String topic, String body) {
        return message(topic, bytes(body));
    }

    /** Creates a delayed message that is delivered at {@code due}. */
    public static Message message(String topic, byte[] body, Instant due) {
        return builder(topic, body).setDeliveryTimestamp(due.toEpochMilli()).build();
    }

    public static Message message(String topic, String body, Instant due) {
        return message(topic, bytes(body), due);
    }

    public static Message message(String topic, String group, byte[] body) {
        return builder(topic, body).setMessageGroup(group).build();
    }

    public static Message message(String topic, String group, String body) {
        return message(topic, group, bytes(body));
    }
}
