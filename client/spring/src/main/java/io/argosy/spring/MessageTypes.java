package io.argosy.spring;

import io.argosy.client.Message;
import io.argosy.client.ReceivedMessage;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ResolvableType;

/**
 * Rejects whole messages where a payload is expected. A JSON converter would accept most of them and lose their
 * content.
 */
final class MessageTypes {

    private static final Set<String> MESSAGE_CLASS_NAMES = Set.of(
            Message.class.getName(),
            Message.Builder.class.getName(),
            ReceivedMessage.class.getName(),
            "org.springframework.messaging.Message",
            "org.springframework.messaging.support.MessageBuilder",
            "org.springframework.integration.support.AbstractIntegrationMessageBuilder",
            "org.springframework.amqp.core.Message",
            "org.apache.rocketmq.common.message.Message",
            "org.apache.rocketmq.client.apis.message.Message",
            "org.apache.rocketmq.client.apis.message.MessageBuilder",
            "org.apache.rocketmq.client.apis.message.MessageView",
            "org.apache.kafka.clients.consumer.ConsumerRecord",
            "org.apache.kafka.clients.consumer.ConsumerRecords",
            "org.apache.kafka.clients.producer.ProducerRecord",
            "org.apache.pulsar.client.api.Message",
            "jakarta.jms.Message");

    private static final ClassValue<Boolean> IS_MESSAGE = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return MESSAGE_CLASS_NAMES.contains(type.getName())
                    || Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                            .anyMatch(this::get);
        }
    };

    private MessageTypes() {}

    /** Throws if the value is a message, or a collection, map, array or optional that contains a message. */
    static void rejectMessageAsPayload(@Nullable Object value) {
        if (value != null && IS_MESSAGE.get(value.getClass())) {
            throw new IllegalArgumentException(value.getClass().getName() + " is a message type, not a payload:"
                    + " pass its payload or body to the template, or send an Argosy Message with Producer.send");
        }
        if (value instanceof Collection<?> elements) {
            elements.forEach(MessageTypes::rejectMessageAsPayload);
        } else if (value instanceof Map<?, ?> map) {
            rejectMessageAsPayload(map.values());
        } else if (value instanceof Object[] array) {
            rejectMessageAsPayload(Arrays.asList(array));
        } else if (value instanceof Optional<?> optional) {
            optional.ifPresent(MessageTypes::rejectMessageAsPayload);
        }
    }

    /** Throws if a listener's parameter type, its element type or one of its type arguments is a message type. */
    static void rejectMessageTypeAsPayloadParameter(ResolvableType type) {
        rejectMessageTypeAsPayloadParameter(type, new HashSet<>());
    }

    private static void rejectMessageTypeAsPayloadParameter(ResolvableType type, Set<Type> visited) {
        if (IS_MESSAGE.get(type.toClass())) {
            throw new IllegalArgumentException(type.toClass().getName() + " is a message type, not a payload:"
                    + " take the payload, one ReceivedMessage, or both in that order");
        }
        if (visited.add(type.getType())) {
            rejectMessageTypeAsPayloadParameter(type.getComponentType(), visited);
            for (ResolvableType argument : type.getGenerics()) {
                rejectMessageTypeAsPayloadParameter(argument, visited);
            }
        }
    }
}
