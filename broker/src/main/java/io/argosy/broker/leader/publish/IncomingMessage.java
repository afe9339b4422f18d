package io.argosy.broker.leader.publish;

import static io.argosy.broker.state.message.ProtoMessageValidator.TYPE_TRANSACTION;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Publisher.MessageResult;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.broker.state.message.SystemPropertyReader;
import java.nio.ByteBuffer;
import java.util.Optional;

/** One message of a send request: its location in the request's bytes, and its result. */
final class IncomingMessage {

    /** The index of the message in its request. */
    final int number;

    final String topicName;
    final ByteBuffer bytes;
    final int position;
    final int length;
    final int idPosition;
    final int idLength;
    final int tagHash;
    final int groupHash;

    /** The topic ID; set only in an atomic send, which can span topics. */
    int topicId;

    /** Initially the queue that the client requested, which may not exist; later the assigned queue. */
    int queueId;

    /** The delivery condition of a delayed or half message; empty for immediate delivery. */
    Optional<PendingReleaseCondition> until;

    /** The reason why the message was rejected; empty if it is accepted. */
    Optional<BrokerError> error;

    /** The queue offset of the stored message. */
    long offset;

    /** The number that identifies the topic in the offset message ID, which is returned to remoting clients. */
    int topicNumber;

    /** The handle with which the client can recall a delayed message. */
    Optional<String> recallHandle = Optional.empty();

    /** The transaction ID of a half message. For other messages, the response repeats the message ID instead. */
    Optional<String> transactionId = Optional.empty();

    /**
     * Captures the message that the scanner has just read.
     *
     * @param remoting whether a remoting client sent the message
     */
    IncomingMessage(ProtoMessageValidator scan, int number, String topicName, boolean remoting) {
        this.number = number;
        this.topicName = topicName;
        bytes = scan.bytes();
        position = scan.messagePosition();
        length = scan.messageLength();
        idPosition = Math.max(scan.messageIdPosition(), 0);
        idLength = scan.messageIdLength();
        tagHash = scan.tagHash();
        groupHash = scan.groupHash();
        queueId = scan.queueId();
        until = until(scan);
        error = MessageValidator.validate(scan, remoting);
    }

    private static Optional<PendingReleaseCondition> until(ProtoMessageValidator scan) {
        if (scan.hasDeliveryTimestamp()) {
            return Optional.of(new PendingReleaseCondition.Time(
                    SystemPropertyReader.deliveryMillisOf(scan.bytes(), scan.messagePosition(), scan.messageLength())));
        }
        return scan.messageType() == TYPE_TRANSACTION
                ? Optional.of(new PendingReleaseCondition.Commit())
                : Optional.empty();
    }

    boolean isRejected() {
        return error.isPresent();
    }

    boolean isOrdered() {
        return groupHash != 0;
    }

    MessageResult result() {
        return new MessageResult(
                bytes.slice(idPosition, idLength), error, queueId, offset, topicNumber, transactionId, recallHandle);
    }

    String id() {
        return MessageValidator.text(bytes, idPosition, idLength);
    }
}
