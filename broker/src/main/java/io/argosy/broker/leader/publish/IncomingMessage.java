package io.argosy.broker.leader.publish;

import static io.argosy.broker.state.message.ProtoMessageValidator.TYPE_TRANSACTION;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Publisher.MessageResult;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.message.MessageToRecordConverter;
import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.broker.state.message.SystemPropertyReader;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.batch.KeyPartitioner;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** One message of a send request: its location in the request's bytes, and the result of publishing it. */
final class IncomingMessage {

    final int indexInRequest;

    final String topicName;
    final ByteBuffer bytes;
    final int position;
    final int length;
    private final int bodyLength;
    final int idPosition;
    final int idLength;
    final int tagHash;
    final int messageGroupHash;
    final int priority;
    /** The type of the topics that accept the message. */
    final TopicType topicType;

    /** The ID of the message's topic. It is set only for an atomic send, whose messages can go to several topics. */
    int topicId;

    /** Initially the requested queue, which may not exist; later the queue that the broker assigns. */
    int queueId;

    /** The delivery time or the commit that the message waits for; empty for immediate delivery. */
    Optional<PendingReleaseCondition> condition;

    Optional<BrokerError> error;

    long offset;

    boolean duplicate;

    /** The topic ID, which is embedded in the message ID returned to remoting producers. */
    int topicNumberForOffsetMessageId;

    /** Present only for a delayed message. */
    Optional<String> recallHandle = Optional.empty();

    /** Only for transactional messages. For others, the response reports the message ID instead. */
    Optional<String> transactionId = Optional.empty();

    /**
     * Creates an instance for the message that {@code scan} has just parsed, and validates that message.
     *
     * @param remoting whether the producer uses RocketMQ's remoting protocol, which has different validation rules
     */
    IncomingMessage(
            ProtoMessageValidator scan, int indexInRequest, String topicName, boolean remoting, FeatureLevel features) {
        this.indexInRequest = indexInRequest;
        this.topicName = topicName;
        bytes = scan.bytes();
        position = scan.messagePosition();
        length = scan.messageLength();
        bodyLength = scan.bodyLength();
        idPosition = Math.max(scan.messageIdPosition(), 0);
        idLength = scan.messageIdLength();
        tagHash = scan.tagHash();
        messageGroupHash = scan.messageGroupHash();
        priority = scan.priority();
        topicType = MessageValidator.topicTypeFor(messageGroupHash != 0, scan.hasPriority());
        queueId = scan.queueId();
        condition = releaseCondition(scan);
        error = MessageValidator.validate(scan, remoting)
                .or(() -> MessageValidator.checkFeatures(scan, topicName, features));
    }

    private static Optional<PendingReleaseCondition> releaseCondition(ProtoMessageValidator scan) {
        if (scan.hasDeliveryTimestamp()) {
            return Optional.of(new PendingReleaseCondition.Time(
                    SystemPropertyReader.deliveryMillisOf(scan.bytes(), scan.messagePosition(), scan.messageLength())));
        }
        return scan.messageType() == TYPE_TRANSACTION
                ? Optional.of(new PendingReleaseCondition.Commit())
                : Optional.empty();
    }

    /** Returns an error if the topic does not accept this kind of message. */
    Optional<BrokerError> checkAgainst(TopicView topic) {
        return MessageValidator.typeMismatch(topicType, topic)
                .or(() -> MessageValidator.checkBodySize(bodyLength, topic))
                .or(() -> topic.isCompacted()
                        ? MessageValidator.checkForCompaction(scanAgain(), topic)
                        : Optional.empty());
    }

    /** Returns the queue of the message's first key in a compacted topic. */
    int queueOfKey(TopicView topic) {
        List<ByteBuffer> keys = new ArrayList<>(1);
        MessageToRecordConverter.originalKeyOf(bytes, position, length).ifPresent(keys::add);
        if (keys.isEmpty()) {
            SystemPropertyReader.visitKeys(bytes, position, length, (in, keyPosition, keyLength) -> {
                keys.add(in.slice(keyPosition, keyLength));
                return false;
            });
        }
        return KeyPartitioner.queueOf(keys.get(0), topic.queueCount());
    }

    /** Only compacted topics need the keys, so other sends do not pay for recording them. */
    private ProtoMessageValidator scanAgain() {
        ProtoMessageValidator scan = new ProtoMessageValidator();
        scan.scan(bytes, position, length);
        return scan;
    }

    boolean isTombstone() {
        ProtoMessageValidator scan = scanAgain();
        return scan.bodyLength() == 0 && MessageValidator.hasTombstoneMark(scan);
    }

    boolean isRejected() {
        return error.isPresent();
    }

    boolean isOrdered() {
        return messageGroupHash != 0;
    }

    boolean hasPriority() {
        return topicType == TopicType.PRIORITY;
    }

    MessageResult result() {
        return new MessageResult(
                bytes.slice(idPosition, idLength),
                error,
                queueId,
                offset,
                topicNumberForOffsetMessageId,
                transactionId,
                recallHandle,
                duplicate);
    }

    String id() {
        return MessageValidator.decodeText(bytes, idPosition, idLength);
    }
}
