package io.argosy.broker.protocol.remoting;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.protocol.remoting.RemotingMessageCodec.SentMessage;
import io.argosy.proto.v2.Message;
import io.argosy.server.remoting.ImportedContent;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.StoredRemotingMessage;
import io.argosy.wire.protocol.DelayLevels;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Converts between the records of RocketMQ's commit log and the stored messages of one queue.
 *
 * @param isFifo whether each message needs a message group
 */
public record ImportedMessageCodec(String topic, int queueId, boolean isFifo) {

    /**
     * Converts a message as if its producer had sent it to this queue.
     *
     * @param dueMillis the delivery time of a delayed message
     * @throws IllegalArgumentException if the message cannot be stored
     */
    public ByteBuffer toStored(StoredRemotingMessage source, OptionalLong dueMillis) {
        Map<String, String> properties = ImportedContent.properties(source);
        dueMillis.ifPresent(millis -> properties.put(RemotingProperties.DELIVER_MILLIS, Long.toString(millis)));
        var sent = new SentMessage(
                topic,
                queueId,
                /* systemFlag= */ 0,
                source.bornMillis(),
                source.bornHost().toString(),
                source.flag(),
                source.reconsumeTimes(),
                properties,
                ImportedContent.body(source),
                /* id= */ "");
        try {
            Message message = RemotingMessageCodec.toStoredMessage(
                    sent, isFifo, DelayLevels.DEFAULT, /* nowMillis= */ source.storeMillis());
            return ByteBuffer.wrap(message.toByteArray());
        } catch (RemotingResponseCode.RejectedException e) {
            throw new IllegalArgumentException(e.reason(), e);
        }
    }

    /** Encodes a stored message as for a remoting consumer, without an offset ID. */
    public ByteString toRecord(ByteBuffer stored, long offset, long storeMillis) {
        try {
            Message.Builder message = Message.parseFrom(stored.duplicate()).toBuilder();
            message.getSystemPropertiesBuilder()
                    .setQueueId(queueId)
                    .setQueueOffset(offset)
                    .setStoreTimestamp(RemotingMessageCodec.timestamp(storeMillis));
            return RemotingMessageCodec.encode(message.build(), topic, new OffsetMessageIds.Id(HostAddress.NONE, 0));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a stored message cannot be parsed", e);
        }
    }
}
