package io.argosy.broker.protocol.remoting;

import com.google.protobuf.UnknownFieldSet.Field;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.server.listener.ClientPort;
import io.argosy.server.remoting.Result;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects the messages of one frame for SendMessage. All messages but the first are kept serialized, because a small
 * message takes several times its size as objects.
 */
final class SendRequestBuilder {

    private final List<String> ids = new ArrayList<>(1);
    private final Field.Builder serialized = Field.newBuilder();
    private Message first = Message.getDefaultInstance();
    private long bytes;

    /** @throws Result.Refused if the request becomes too large */
    void add(Message message) {
        bytes += message.getSerializedSize();
        if (bytes > ClientPort.REQUEST_BYTES_MAX) {
            throw new Result.Refused(
                    Result.ILLEGAL,
                    "the messages of the batch have more than " + ClientPort.REQUEST_BYTES_MAX
                            + " bytes when stored; send smaller batches");
        }
        if (ids.isEmpty()) {
            first = message;
        } else {
            serialized.addLengthDelimited(message.toByteString());
        }
        ids.add(message.getSystemProperties().getMessageId());
    }

    Message first() {
        return first;
    }

    List<String> ids() {
        return ids;
    }

    /** @param sender see {@link Senders} */
    SendMessageRequest build(long sender) {
        // On the wire, an unknown field with the number of a known field is that field.
        return SendMessageRequest.newBuilder()
                .addMessages(first)
                .setUnknownFields(StoredForm.own(Field.newBuilder().addFixed64(sender)).toBuilder()
                        .addField(SendMessageRequest.MESSAGES_FIELD_NUMBER, serialized.build())
                        .build())
                .build();
    }
}
