package io.argosy.broker.protocol.admin;

import static io.argosy.wire.name.ResourceNames.DEAD_LETTER_PREFIX;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Decides which parts of a message an admin caller may see. The describe permission on the topic reveals the message's
 * location and history. The subscribe permission also reveals its body, keys and properties.
 *
 * <p>A deleted topic that can still be restored keeps the permissions of its name. The log can also hold messages of a
 * topic that was deleted permanently. Such a topic has no name, so only superusers see its messages.
 */
record MessageRedactionPolicy(AdminCaller caller, TopicCatalog topics) {

    /** Returns whether the operator may see that the topic's messages exist, as opposed to their content. */
    boolean canSee(int topicId) {
        return isAllowed(Action.DESCRIBE, topicId);
    }

    boolean canRead(int topicId) {
        return isAllowed(Action.SUBSCRIBE, topicId);
    }

    /** The operator must already be allowed to see the topic. */
    Optional<AccessPermission> missingReadPermission(int topicId) {
        return caller.missingPermission(Action.SUBSCRIBE, Resource.TOPIC, topicNameIncludingDeleted(topicId));
    }

    /** Returns an empty string if the topic is deleted permanently. */
    String topicNameIncludingDeleted(int topicId) {
        return topics.topicIncludingDeleted(topicId).map(TopicView::name).orElse("");
    }

    /**
     * Returns whether the operator may read the error texts that consumers reported for failed messages. Such a text
     * may quote the message, and is also stored in the consumer group's dead-letter queue. The operator therefore needs
     * the subscribe permission on both the topic and that queue.
     */
    boolean canReadFailures(int topicId, String group) {
        return canRead(topicId) && caller.isAllowed(Action.SUBSCRIBE, Resource.TOPIC, DEAD_LETTER_PREFIX + group);
    }

    private boolean isAllowed(Action action, int topicId) {
        String name = topicNameIncludingDeleted(topicId);
        return name.isEmpty() ? caller.isSuperuser() : caller.isAllowed(action, Resource.TOPIC, name);
    }

    /** Returns the serialized message, with its content removed if the caller may not read it. */
    static ByteString redacted(ByteBuffer message, boolean readable) {
        if (readable) {
            return ByteString.copyFrom(message.duplicate());
        }
        try {
            return withoutContent(Message.parseFrom(message.duplicate())).toByteString();
        } catch (InvalidProtocolBufferException e) {
            // Hide a message that cannot be parsed. Only callers who may read its content get the raw bytes.
            return ByteString.EMPTY;
        }
    }

    /** Omits the body, keys and properties. Copies only listed fields, so that future fields stay hidden. */
    private static Message withoutContent(Message message) {
        SystemProperties from = message.getSystemProperties();
        SystemProperties.Builder kept = SystemProperties.newBuilder()
                .setMessageId(from.getMessageId())
                .setMessageType(from.getMessageType())
                .setBornTimestamp(from.getBornTimestamp())
                .setBornHost(from.getBornHost());
        if (from.hasDeliveryTimestamp()) {
            kept.setDeliveryTimestamp(from.getDeliveryTimestamp());
        }
        // Keep the message group (the FIFO ordering key). Dead-letter listings show it, because messages with the same
        // key are resent in order.
        if (from.hasMessageGroup()) {
            kept.setMessageGroup(from.getMessageGroup());
        }
        return Message.newBuilder()
                .setTopic(message.getTopic())
                .setSystemProperties(kept)
                .build();
    }
}
