package io.argosy.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.SendReceipt;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.converter.MessageConverter;

/**
 * Sends objects as messages, in the form in which an {@link ArgosyListener} reads them. Thread-safe.
 *
 * <p>A {@code byte[]} is sent unchanged and a {@code String} as UTF-8. Any other object is converted by the
 * application's {@link MessageConverter} bean, or to JSON with Spring Boot's mapper if there is no such bean. A bean
 * named {@code argosyMessageConverter} takes precedence. To send a complete {@link Message}, use the {@link Producer}.
 */
public final class ArgosyTemplate {

    private final Producer producer;
    private final PayloadConverters converters;
    /** The converter, looked up on first use because an application that sends only text and bytes needs none. */
    private volatile @Nullable MessageConverter converter;

    ArgosyTemplate(Producer producer, PayloadConverters converters) {
        this.producer = producer;
        this.converters = converters;
    }

    /** Converts the payload and sends it as {@link Producer#send} does. */
    public SendReceipt send(String topic, Object payload) {
        return producer.send(message(topic, payload).build());
    }

    /** Converts the payload and sends it as {@link Producer#sendAsync(Message)} does. */
    public CompletableFuture<SendReceipt> sendAsync(String topic, Object payload) {
        return producer.sendAsync(message(topic, payload).build());
    }

    /**
     * Returns a builder with the converted payload. Add a tag, keys, a delay, a priority, a time to live or an ID, and
     * send it with the {@link Producer}. An ID requires the property {@code argosy.producer.name}.
     *
     * @throws IllegalArgumentException if the payload is itself a message, or if the application has no converter, or
     *     several and none is selected
     * @throws MessageConversionException if the converter cannot convert the payload
     */
    public Message.Builder message(String topic, Object payload) {
        Object body = payload instanceof byte[] || payload instanceof String ? payload : convertPayload(payload);
        if (body instanceof byte[] bytes) {
            return Message.builder(topic, bytes);
        }
        if (body instanceof String text) {
            return Message.builder(topic, text.getBytes(UTF_8));
        }
        throw new MessageConversionException(
                "the message converter does not convert " + payload.getClass().getName() + " to a byte[] or String");
    }

    private @Nullable Object convertPayload(Object payload) {
        MessageTypes.rejectMessageAsPayload(payload);
        MessageConverter known = converter;
        if (known == null) {
            known = converters.forType(payload.getClass());
            converter = known;
        }
        org.springframework.messaging.Message<?> converted = known.toMessage(payload, null);
        return converted == null ? null : converted.getPayload();
    }
}
