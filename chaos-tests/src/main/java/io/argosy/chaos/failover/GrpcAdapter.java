package io.argosy.chaos.failover;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.message.MessageBuilder;
import org.apache.rocketmq.client.apis.producer.Producer;

/** The adapter for the RocketMQ gRPC client. */
final class GrpcAdapter implements ClientAdapter {

    private final ClientServiceProvider provider = ClientServiceProvider.loadService();

    private static ClientConfiguration configuration(Settings settings) {
        return ClientConfiguration.newBuilder()
                .setEndpoints(settings.endpoints())
                .enableSsl(false)
                .build();
    }

    private Producer connect(Settings settings) throws ClientException {
        return provider.newProducerBuilder()
                .setClientConfiguration(configuration(settings))
                .setTopics(settings.topic())
                .build();
    }

    private MessageBuilder message(Settings settings, byte[] body) {
        return provider.newMessageBuilder().setTopic(settings.topic()).setBody(body);
    }

    @Override
    public Sender producer(Settings settings) throws ClientException {
        Producer producer = connect(settings);
        return (key, body) -> {
            MessageBuilder message = message(settings, body);
            if (settings.ordering() != Ordering.NONE) {
                message.setMessageGroup("key-" + key);
            }
            producer.send(message.build());
        };
    }

    @Override
    public AsyncSender asyncProducer(Settings settings) throws ClientException {
        Producer producer = connect(settings);
        return body -> producer.sendAsync(message(settings, body).build());
    }

    @Override
    public void startConsumer(Settings settings, Consumer<ByteBuffer> listener) throws ClientException {
        var _ = provider.newPushConsumerBuilder()
                .setClientConfiguration(configuration(settings))
                .setConsumerGroup(settings.topic())
                .setSubscriptionExpressions(Map.of(settings.topic(), FilterExpression.SUB_ALL))
                .setMessageListener(message -> {
                    listener.accept(message.getBody());
                    return ConsumeResult.SUCCESS;
                })
                .build();
    }
}
