package io.argosy.chaos.failover;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.function.Consumer;

/** The adapter for the Argosy Java client. */
final class ArgosyAdapter implements ClientAdapter {

    private static ArgosyClient connect(Settings settings) {
        return ArgosyClient.builder().endpoints(settings.endpoints()).build();
    }

    @Override
    public Sender producer(Settings settings) {
        Producer producer = connect(settings).producer().build();
        return (key, body) -> {
            Message.Builder message = Message.builder(settings.topic(), body);
            producer.send(
                    switch (settings.ordering()) {
                        case NONE -> message.build();
                        case QUEUE -> message.queueIndex(key).build();
                        case MESSAGE_GROUP -> message.messageGroup("key-" + key).build();
                    });
        };
    }

    @Override
    public AsyncSender asyncProducer(Settings settings) {
        Producer producer =
                connect(settings).producer().buffer(BUFFER_BYTES, Duration.ZERO).build();
        return body -> producer.sendAsync(Message.of(settings.topic(), body));
    }

    @Override
    public void startConsumer(Settings settings, Consumer<ByteBuffer> listener) {
        var _ = connect(settings)
                .pushConsumer(settings.topic())
                .subscribe(settings.topic())
                .listener(message -> {
                    listener.accept(message.bodyBuffer());
                    return ConsumeResult.SUCCESS;
                })
                .build();
    }
}
