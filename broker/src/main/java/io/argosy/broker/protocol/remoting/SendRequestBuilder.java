package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.Publisher.QueueSelection;
import io.argosy.broker.api.Publisher.SendRequest;
import io.argosy.proto.v2.Message;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.server.remoting.RemotingResponseCode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the broker API request for one remoting send. It keeps the messages in serialized form, because a small
 * message takes several times as much memory as objects.
 */
final class SendRequestBuilder {

    private final List<String> messageIds = new ArrayList<>(1);
    private final List<ByteBuffer> encodedMessages = new ArrayList<>(1);
    private Message firstMessage = Message.getDefaultInstance();
    private long bytes;

    /**
     * Adds a message to the send request.
     *
     * @throws RemotingResponseCode.RejectedException if the request becomes too large
     */
    void add(Message message) {
        bytes += message.getSerializedSize();
        if (bytes > ClientListenerFactory.REQUEST_BYTES_MAX) {
            throw RemotingResponseCode.invalidRequestError("the messages of the batch have more than "
                    + ClientListenerFactory.REQUEST_BYTES_MAX + " bytes when stored; send smaller batches");
        }
        if (messageIds.isEmpty()) {
            firstMessage = message;
        }
        encodedMessages.add(ByteBuffer.wrap(message.toByteArray()));
        messageIds.add(message.getSystemProperties().getMessageId());
    }

    Message firstMessage() {
        return firstMessage;
    }

    List<String> messageIds() {
        return messageIds;
    }

    /** {@code sender} is the deduplication ID from {@link DedupSenderIdAllocator}. */
    SendRequest build(long sender) {
        return new SendRequest(encodedMessages, sender, QueueSelection.PRODUCER, "", false);
    }
}
