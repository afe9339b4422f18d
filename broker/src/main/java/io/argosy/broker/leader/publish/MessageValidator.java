package io.argosy.broker.leader.publish;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.UnsupportedFeatures;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.message.MessageToRecordConverter;
import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.broker.state.message.TtlPropertyReader;
import io.argosy.broker.state.queue.MessageTtls;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.MessageAttributeRules;
import io.argosy.wire.name.RemotingAttributeRules;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.name.ShellQuoting;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Validates messages before they are stored. Each rule has its own error code. */
final class MessageValidator {

    static final int BODY_BYTES_MAX = 4 << 20;
    static final int MESSAGE_GROUP_BYTES_MAX = 63;

    /** RocketMQ gRPC clients send IDs of 34 bytes, so this limit only rejects unreasonable values. */
    static final int MESSAGE_ID_BYTES_MAX = 255;

    private MessageValidator() {}

    /**
     * Validates a parsed message, and returns the error for the first rule that it violates. The topic is not checked.
     *
     * @param remoting whether the producer uses RocketMQ's remoting protocol, which has different rules for tags, keys
     *     and properties
     */
    static Optional<BrokerError> validate(ProtoMessageValidator message, boolean remoting) {
        return checkBody(message, remoting)
                .or(() -> checkMessageId(message))
                .or(() -> remoting ? checkRemotingAttributes(message) : checkAttributes(message))
                .or(() -> checkPriority(
                        message,
                        message.hasDeliveryTimestamp()
                                || message.messageType() == ProtoMessageValidator.TYPE_TRANSACTION))
                .or(() -> checkMessageType(message));
    }

    /** @param pending whether the message is delayed or transactional */
    static Optional<BrokerError> checkPriority(ProtoMessageValidator message, boolean pending) {
        if (message.priority() < 0) {
            return error(ErrorCode.BAD_REQUEST, "the priority must be 0 or higher, not " + message.priority());
        }
        return message.hasPriority() && (pending || message.messageGroupHash() != 0)
                ? error(
                        ErrorCode.UNSUPPORTED,
                        "a message with a priority cannot have a delay, a message group or a transaction")
                : Optional.empty();
    }

    /** Returns an error if the message has a priority or a time to live that the feature level does not allow. */
    static Optional<BrokerError> checkFeatures(ProtoMessageValidator message, String topic, FeatureLevel features) {
        Optional<String> reason = Optional.empty();
        if (message.hasPriority() && !features.isOn(Feature.PRIORITY_TOPICS)) {
            reason = features.disabledReason(Feature.PRIORITY_TOPICS);
        } else if (!features.isOn(Feature.MESSAGE_EXPIRY)
                && TtlPropertyReader.ttlMillisOf(message.bytes(), message.messagePosition(), message.messageLength())
                        != 0
                && MessageTtls.appliesTo(topic)) {
            reason = features.disabledReason(Feature.MESSAGE_EXPIRY);
        }
        return reason.map(text -> new BrokerError(ErrorCode.UNSUPPORTED, text));
    }

    static Optional<BrokerError> checkBodySize(int bodyBytes, TopicView topic) {
        return bodyBytes > topic.maxMessageBytes()
                ? error(ErrorCode.MESSAGE_BODY_TOO_LARGE, tooLargeText("a body", bodyBytes, topic))
                : Optional.empty();
    }

    static String tooLargeText(String subject, int bytes, TopicView topic) {
        return subject + " has " + bytes + " bytes, but topic " + topic.name() + " allows at most "
                + topic.maxMessageBytes()
                + "; send less, or raise the limit with 'argosy topic alter --max-message-bytes'";
    }

    static Optional<BrokerError> checkForCompaction(ProtoMessageValidator message, TopicView topic) {
        return MessageAttributeRules.checkForCompaction(
                        topic.name(),
                        message.keyCount() > 0
                                || message.messageGroupHash() != 0
                                || MessageToRecordConverter.originalKeyOf(
                                                message.bytes(), message.messagePosition(), message.messageLength())
                                        .isPresent(),
                        TtlPropertyReader.ttlMillisOf(
                                        message.bytes(), message.messagePosition(), message.messageLength())
                                != 0)
                .map(MessageValidator::error);
    }

    /** Returns whether the user properties allow an empty body. */
    static boolean hasTombstoneMark(ProtoMessageValidator message) {
        Map<String, String> properties = new HashMap<>();
        message.visitUserProperties((in, keyPosition, keyLength, valuePosition, valueLength) -> {
            properties.put(decodeText(in, keyPosition, keyLength), decodeText(in, valuePosition, valueLength));
            return true;
        });
        return MessageAttributeRules.marksTombstone(properties);
    }

    private static Optional<BrokerError> checkRemotingAttributes(ProtoMessageValidator message) {
        // Compute the size of the attributes as RocketMQ's remoting protocol encodes them, which adds two separator
        // bytes per property and one per key.
        long bytes = attributeBytes(message) + 2L * message.userPropertyCount() + message.keyCount();
        return RemotingAttributeRules.checkSize(message.topic(), bytes)
                .or(() -> message.tag().flatMap(RemotingAttributeRules::checkTag))
                .map(MessageValidator::error)
                .or(() -> checkKeys(message, RemotingAttributeRules::checkKey))
                .or(() -> checkEachUserProperty(message))
                .or(() -> checkMessageGroup(message));
    }

    private static long attributeBytes(ProtoMessageValidator message) {
        return (long) message.userPropertyBytes() + message.tagLength() + message.keyBytes();
    }

    /** Validates the tag, keys, user properties and message group, and returns the first error. */
    static Optional<BrokerError> checkAttributes(ProtoMessageValidator message) {
        return checkTag(message)
                .or(() -> checkKeys(message, MessageAttributeRules::checkKey))
                .or(() -> checkUserProperties(message))
                .or(() -> checkMessageGroup(message));
    }

    private static Optional<BrokerError> checkBody(ProtoMessageValidator message, boolean remoting) {
        // A Kafka record can be empty, and so can its copy from an import or from a remoting consumer's retry.
        if (message.bodyLength() == 0
                && !(remoting && ResourceNames.isRetryTopic(message.topic()))
                && !hasTombstoneMark(message)
                && MessageToRecordConverter.originalOf(
                                message.bytes().slice(message.messagePosition(), message.messageLength()))
                        .isEmpty()) {
            return error(ErrorCode.MESSAGE_BODY_EMPTY, "the body is empty");
        }
        if (message.bodyLength() > BODY_BYTES_MAX) {
            return error(
                    ErrorCode.MESSAGE_BODY_TOO_LARGE,
                    "the body has " + message.bodyLength() + " bytes, at most " + BODY_BYTES_MAX + " are allowed");
        }
        return Optional.empty();
    }

    private static Optional<BrokerError> checkMessageId(ProtoMessageValidator message) {
        if (isBlank(message.bytes(), message.messageIdPosition(), message.messageIdLength())) {
            return error(ErrorCode.ILLEGAL_MESSAGE_ID, "the message id is blank");
        }
        if (message.messageIdLength() > MESSAGE_ID_BYTES_MAX) {
            return error(
                    ErrorCode.ILLEGAL_MESSAGE_ID,
                    "the message id has " + message.messageIdLength() + " bytes, at most " + MESSAGE_ID_BYTES_MAX
                            + " are allowed");
        }
        return Optional.empty();
    }

    private static Optional<BrokerError> checkTag(ProtoMessageValidator message) {
        return message.tagLength() == 0
                ? Optional.empty()
                : MessageAttributeRules.checkTag(message.tag().orElse("")).map(MessageValidator::error);
    }

    private static Optional<BrokerError> checkKeys(
            ProtoMessageValidator message, Function<String, Optional<MessageAttributeRules.Violation>> rule) {
        if (message.keyCount() == 0) {
            return Optional.empty();
        }
        List<BrokerError> found = new ArrayList<>(0);
        message.visitKeys((bytes, position, length) -> {
            rule.apply(decodeText(bytes, position, length))
                    .map(MessageValidator::error)
                    .ifPresent(found::add);
            return found.isEmpty();
        });
        return found.stream().findFirst();
    }

    private static Optional<BrokerError> checkUserProperties(ProtoMessageValidator message) {
        return MessageAttributeRules.checkSizes(message.userPropertyCount(), attributeBytes(message))
                .map(MessageValidator::error)
                .or(() -> checkEachUserProperty(message));
    }

    private static Optional<BrokerError> checkEachUserProperty(ProtoMessageValidator message) {
        if (message.userPropertyCount() == 0) {
            return Optional.empty();
        }
        List<BrokerError> found = new ArrayList<>(0);
        message.visitUserProperties((in, keyPosition, keyLength, valuePosition, valueLength) -> {
            MessageAttributeRules.checkProperty(
                            decodeText(in, keyPosition, keyLength), decodeText(in, valuePosition, valueLength))
                    .map(MessageValidator::error)
                    .ifPresent(found::add);
            return found.isEmpty();
        });
        return found.stream().findFirst();
    }

    private static BrokerError error(MessageAttributeRules.Violation broken) {
        return new BrokerError(ErrorCode.valueOf(broken.codeName()), broken.reason());
    }

    private static Optional<BrokerError> checkMessageGroup(ProtoMessageValidator message) {
        Optional<String> group = message.messageGroup();
        if (group.isEmpty() || group.get().isEmpty()) {
            return Optional.empty();
        }
        if (group.get().isBlank() || MessageAttributeRules.hasControlCharacter(group.get())) {
            return error(ErrorCode.ILLEGAL_MESSAGE_GROUP, "the message group is blank or contains a control character");
        }
        if (group.get().getBytes(StandardCharsets.UTF_8).length > MESSAGE_GROUP_BYTES_MAX) {
            return error(
                    ErrorCode.ILLEGAL_MESSAGE_GROUP,
                    "the message group has more than " + MESSAGE_GROUP_BYTES_MAX + " bytes");
        }
        return Optional.empty();
    }

    private static Optional<BrokerError> checkMessageType(ProtoMessageValidator message) {

        if (!message.liteTopic().orElse("").isEmpty()) {
            return error(ErrorCode.UNSUPPORTED, UnsupportedFeatures.LITE_TOPICS);
        }
        int declared = message.messageType();
        int derived = message.derivedMessageType();
        if (declared == ProtoMessageValidator.TYPE_TRANSACTION && derived == ProtoMessageValidator.TYPE_NORMAL) {
            derived = ProtoMessageValidator.TYPE_TRANSACTION;
        }
        if (declared != ProtoMessageValidator.TYPE_UNSPECIFIED && declared != derived) {
            return error(
                    ErrorCode.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE,
                    "declared as " + name(declared) + ", but its fields make it " + name(derived));
        }
        return Optional.empty();
    }

    /** Returns the type of the topics that accept such a message. */
    static TopicType topicTypeFor(boolean hasMessageGroup, boolean hasPriority) {
        return hasMessageGroup ? TopicType.FIFO : hasPriority ? TopicType.PRIORITY : TopicType.NORMAL;
    }

    /** Returns an error unless the topic has the type that a message {@linkplain #topicTypeFor needs}. */
    static Optional<BrokerError> typeMismatch(TopicType needed, TopicView topic) {
        if (needed == topic.type()) {
            return Optional.empty();
        }
        if (topic.isPriority() || needed == TopicType.PRIORITY) {
            return error(
                    ErrorCode.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE,
                    "topic " + topic.name() + " is of type " + topic.type() + " and accepts only messages "
                            + (topic.isPriority()
                                    ? "with a priority"
                                    : "without a priority; create a topic with 'argosy topic create --type priority'"));
        }
        return error(
                ErrorCode.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE,
                needed == TopicType.FIFO
                        ? "topic " + topic.name()
                                + " accepts only messages without a message group; for ordered messages, run 'argosy topic"
                                + " alter --type fifo " + ShellQuoting.quoteLastArgument(topic.name()) + "'"
                        : "topic " + topic.name() + " is of type FIFO and accepts only messages with a message group");
    }

    private static String name(int type) {
        return switch (type) {
            case ProtoMessageValidator.TYPE_NORMAL -> "NORMAL";
            case ProtoMessageValidator.TYPE_FIFO -> "FIFO";
            case ProtoMessageValidator.TYPE_DELAY -> "DELAY";
            case ProtoMessageValidator.TYPE_TRANSACTION -> "TRANSACTION";
            case ProtoMessageValidator.TYPE_LITE -> "LITE";
            case ProtoMessageValidator.TYPE_PRIORITY -> "PRIORITY";
            default -> "type " + type;
        };
    }

    /** Checks the first byte before decoding the UTF-8, because almost every text starts with printable ASCII. */
    private static boolean isBlank(ByteBuffer bytes, int position, int length) {
        return length == 0
                || ((bytes.get(position) <= ' ')
                        && decodeText(bytes, position, length).isBlank());
    }

    static String decodeText(ByteBuffer bytes, int position, int length) {
        byte[] copy = new byte[length];
        bytes.get(position, copy);
        return new String(copy, StandardCharsets.UTF_8);
    }

    static Optional<BrokerError> error(ErrorCode code, String reason) {
        return Optional.of(new BrokerError(code, reason));
    }
}
