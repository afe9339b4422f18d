package io.argosy.broker.protocol.rocketmq;

import static io.argosy.broker.protocol.rocketmq.PullHandlers.REMOTING_EXTENSION_FIELD_NUMBER;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.Publisher.MessageResult;
import io.argosy.broker.api.Publisher.SendRequest;
import io.argosy.broker.api.Publisher.SendResult;
import io.argosy.broker.leader.core.OffsetIdTopicNumbers;
import io.argosy.broker.protocol.common.ErrorStatusMapper;
import io.argosy.broker.protocol.remoting.BrokerApi;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SendResultEntry;
import io.argosy.proto.v2.Status;
import io.argosy.wire.protocol.CombinedSends;
import io.argosy.wire.protocol.NamedProducerFields;
import io.argosy.wire.protocol.Statuses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Encodes the sends of remoting clients as SendMessage requests, and decodes the leader's responses. It creates no
 * protobuf message objects, because it runs for every message.
 */
final class RemotingSendCodec {

    private static final ByteString ENCODED_OK_STATUS = Statuses.OK.toByteString();

    private RemotingSendCodec() {}

    static ByteString encode(SendRequest request) {
        int bytes = CodedOutputStream.computeFixed64Size(REMOTING_EXTENSION_FIELD_NUMBER, request.senderId());
        if (request.combined()) {
            bytes += CodedOutputStream.computeFixed32Size(CombinedSends.COUNT_FIELD, 0);
        }
        for (ByteBuffer message : request.messages()) {
            bytes += CodedOutputStream.computeTagSize(SendMessageRequest.MESSAGES_FIELD_NUMBER)
                    + CodedOutputStream.computeUInt32SizeNoTag(message.remaining())
                    + message.remaining();
        }
        byte[] encoded = new byte[bytes];
        CodedOutputStream out = CodedOutputStream.newInstance(encoded);
        try {
            if (request.combined()) {
                out.writeFixed32(CombinedSends.COUNT_FIELD, request.messages().size());
            }
            for (ByteBuffer message : request.messages()) {
                out.writeTag(SendMessageRequest.MESSAGES_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
                out.writeUInt32NoTag(message.remaining());
                out.write(message.duplicate());
            }
            out.writeFixed64(REMOTING_EXTENSION_FIELD_NUMBER, request.senderId());
        } catch (IOException e) {
            throw new UncheckedIOException(e); // Cannot happen: the array has exactly the computed size.
        }
        return UnsafeByteOperations.unsafeWrap(encoded);
    }

    /** Passes the results to the completion, or the error if the leader has rejected the whole request. */
    static void decode(ByteString response, Completion<SendResult> completion) {
        List<MessageResult> results = new ArrayList<>();
        Optional<BrokerError> rejection;
        try {
            ByteString status = ByteString.EMPTY;
            CodedInputStream in = response.newCodedInput();
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                switch (WireFormat.getTagFieldNumber(tag)) {
                    case SendMessageResponse.STATUS_FIELD_NUMBER -> status = in.readBytes();
                    case SendMessageResponse.ENTRIES_FIELD_NUMBER -> results.add(readResult(in));
                    default -> in.skipField(tag);
                }
            }
            rejection = results.isEmpty() ? errorOf(status) : Optional.empty();
        } catch (IOException e) {
            throw new IllegalStateException("the leader's response to a send cannot be parsed", e);
        }
        if (rejection.isPresent()) {
            completion.reject(rejection.get());
        } else {
            completion.complete(new SendResult(results, 0));
        }
    }

    private static MessageResult readResult(CodedInputStream in) throws IOException {
        ByteString status = ByteString.EMPTY;
        ByteString messageId = ByteString.EMPTY;
        ByteString transactionId = ByteString.EMPTY;
        String recallHandle = "";
        long offset = 0;
        boolean duplicate = false;
        // The location has two values: the queue ID, and the number that stands for the topic in message IDs. Leaders
        // of older versions omit the second value or both.
        int locationValues = 0;
        int queueId = BrokerApi.UNKNOWN_QUEUE;
        int topicNumber = OffsetIdTopicNumbers.UNKNOWN;
        int outerLimit = in.pushLimit(in.readUInt32());
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (WireFormat.getTagFieldNumber(tag)) {
                case SendResultEntry.STATUS_FIELD_NUMBER -> status = in.readBytes();
                case SendResultEntry.MESSAGE_ID_FIELD_NUMBER -> messageId = in.readBytes();
                case SendResultEntry.TRANSACTION_ID_FIELD_NUMBER -> transactionId = in.readBytes();
                case SendResultEntry.OFFSET_FIELD_NUMBER -> offset = in.readInt64();
                case SendResultEntry.RECALL_HANDLE_FIELD_NUMBER -> recallHandle = in.readString();
                case NamedProducerFields.DUPLICATE_FIELD -> duplicate = in.readBool();
                case NamedProducerFields.LOCATION_FIELD -> {
                    int value = in.readInt32();
                    if (locationValues == 0) {
                        queueId = value;
                    } else if (locationValues == 1) {
                        topicNumber = value;
                    }
                    locationValues++;
                }
                default -> in.skipField(tag);
            }
        }
        in.popLimit(outerLimit);
        return new MessageResult(
                messageId.asReadOnlyByteBuffer(),
                errorOf(status),
                queueId,
                offset,
                topicNumber,
                transactionId.equals(messageId) ? Optional.empty() : Optional.of(transactionId.toStringUtf8()),
                recallHandle.isEmpty() ? Optional.empty() : Optional.of(recallHandle),
                duplicate);
    }

    private static Optional<BrokerError> errorOf(ByteString status) throws IOException {
        return status.equals(ENCODED_OK_STATUS)
                ? Optional.empty()
                : ErrorStatusMapper.toBrokerError(Status.parseFrom(status));
    }
}
