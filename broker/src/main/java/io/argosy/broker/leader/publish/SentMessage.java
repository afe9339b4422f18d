package io.argosy.broker.leader.publish;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Publisher.MessageResult;
import io.argosy.broker.state.command.Until;
import io.argosy.broker.state.message.MessageScan;
import io.argosy.broker.state.message.SystemFields;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** A message on its way into the log: where it is in the bytes of its request, and what becomes of it. */
final class SentMessage {

    /** In its request. */
    final int number;

    final String topicName;
    final ByteBuffer bytes;
    final int position;
    final int length;
    final int idPosition;
    final int idLength;
    final int tagHash;
    final int groupHash;

    /** Of messages that go to several topics together. */
    int topicId;

    /** The client's wish at first, which may be no queue of the topic. */
    int queueId;

    /** Empty if it comes at once. */
    Optional<Until> until;

    /** Empty if it is stored in the end. */
    Optional<BrokerError> refusal;

    /** In its queue. */
    long offset;

    /** For the offset ID that a remoting client gets. */
    int topicNumber;

    /** By which the client can take it back while it waits for its time. */
    Optional<String> recallHandle = Optional.empty();

    /** Of a half message; of any other the client hears the message id again. */
    Optional<String> transactionId = Optional.empty();

    /**
     * The one that was just scanned.
     *
     * @param remoting whether a remoting client sent it
     */
    SentMessage(MessageScan scan, int number, String topicName, boolean remoting) {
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
        refusal = MessageRules.broken(scan, remoting);
    }

    private static Optional<Until> until(MessageScan scan) {
        if (scan.hasDeliveryTimestamp()) {
            return Optional.of(new Until.Time(
                    SystemFields.deliveryMillisOf(scan.bytes(), scan.messagePosition(), scan.messageLength())));
        }
        return scan.messageType() == MessageScan.TYPE_TRANSACTION ? Optional.of(new Until.Commit()) : Optional.empty();
    }

    boolean isRefused() {
        return refusal.isPresent();
    }

    boolean isOrdered() {
        return groupHash != 0;
    }

    MessageResult result() {
        return new MessageResult(
                bytes.slice(idPosition, idLength), refusal, queueId, offset, topicNumber, transactionId, recallHandle);
    }

    String id() {
        byte[] id = new byte[idLength];
        bytes.get(idPosition, id);
        return new String(id, StandardCharsets.UTF_8);
    }
}
