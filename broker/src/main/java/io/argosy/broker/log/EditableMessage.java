package io.argosy.broker.log;

import com.google.protobuf.Duration;
import io.argosy.proto.v2.DeadLetterQueue;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * A stored message, parsed so that the broker can read its attributes and store a changed copy. It hides the stored
 * format, which is RocketMQ's {@code Message}, from the leader layer. Not thread-safe.
 */
public final class EditableMessage {

    private Message.Builder message;

    private EditableMessage(Message message) {
        this.message = message.toBuilder();
    }

    /**
     * Parses a message in its stored format.
     *
     * @throws IOException if the bytes are not a message
     */
    public static EditableMessage parse(ByteBuffer stored) throws IOException {
        return new EditableMessage(Message.parseFrom(stored));
    }

    public static EditableMessage empty() {
        return new EditableMessage(Message.getDefaultInstance());
    }

    public String id() {
        return message.getSystemProperties().getMessageId();
    }

    public String tag() {
        return message.getSystemProperties().getTag();
    }

    public String messageGroup() {
        return message.getSystemProperties().getMessageGroup();
    }

    /** Returns the topic name as the producer wrote it in the message. */
    public String topic() {
        return message.getTopic().getName();
    }

    /** Returns the delay that the producer requests before the first transaction status check. */
    public Optional<Duration> transactionRecoveryDuration() {
        SystemProperties system = message.getSystemProperties();
        return system.hasOrphanedTransactionRecoveryDuration()
                ? Optional.of(system.getOrphanedTransactionRecoveryDuration())
                : Optional.empty();
    }

    public String property(String name, String defaultValue) {
        return message.getUserPropertiesOrDefault(name, defaultValue);
    }

    /** Returns a property that only clients of RocketMQ's older TCP protocol (remoting) see, or an empty string. */
    public String remotingProperty(String name) {
        return RemotingMessageProperties.property(message.build(), name).orElse("");
    }

    /** Removes the delivery time, and the attributes that the broker added when it delivered the message. */
    public void clearDeliveryAttributes() {
        message.getSystemPropertiesBuilder()
                .clearStoreTimestamp()
                .clearStoreHost()
                .clearQueueOffset()
                .clearQueueId()
                .clearDeliveryTimestamp();
    }

    public EditableMessage putProperty(String name, String value) {
        message.putUserProperties(name, value);
        return this;
    }

    public EditableMessage removeProperty(String name) {
        message.removeUserProperties(name);
        return this;
    }

    /** Addresses the message to a dead-letter queue, and records the topic that it comes from. */
    public void markDeadLettered(String deadLetterTopic, String originTopic) {
        DeadLetterQueue.Builder origin =
                DeadLetterQueue.newBuilder().setTopic(originTopic).setMessageId(id());
        message.getTopicBuilder().setName(deadLetterTopic);
        message.getSystemPropertiesBuilder().setDeadLetterQueue(origin);
    }

    /** Addresses a dead-letter message to the topic, and resets the retry count that remoting consumers see. */
    public void markRedriven(String topic) {
        message = RemotingMessageProperties.resetRetryCount(message.build()).toBuilder();
        message.getTopicBuilder().setName(topic);
        message.getSystemPropertiesBuilder().clearDeadLetterQueue();
    }

    /** Returns the message in its stored format. */
    public ByteBuffer serialize() {
        return message.build().toByteString().asReadOnlyByteBuffer();
    }
}
