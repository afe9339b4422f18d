package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.argosy.broker.api.Publisher.MessageResult;
import io.argosy.broker.api.Publisher.SendResult;
import io.argosy.broker.protocol.common.ErrorStatusMapper;
import io.argosy.proto.v2.Code;
import io.argosy.wire.batch.MessageGroupPartitioner;
import io.argosy.wire.protocol.NamedProducerFields;
import io.argosy.wire.protocol.Statuses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Serializes SendMessageResponse directly, without protobuf message objects, because every send needs this response.
 */
final class SendResponseEncoder {

    private static final int LENGTH_DELIMITED = 2;

    // The field numbers of SendMessageResponse.
    private static final int STATUS_FIELD = 1;
    private static final int ENTRIES_FIELD = 2;

    // The field numbers of SendResultEntry.
    private static final int ENTRY_STATUS_FIELD = 1;
    private static final int ENTRY_MESSAGE_ID_FIELD = 2;
    private static final int ENTRY_TRANSACTION_ID_FIELD = 3;
    private static final int ENTRY_OFFSET_FIELD = 4;
    private static final int ENTRY_RECALL_HANDLE_FIELD = 5;

    /** An extra protobuf field for remoting clients: the queue ID, then the topic's number in message IDs. */
    private static final int ENTRY_LOCATION_FIELD = NamedProducerFields.LOCATION_FIELD;

    private static final byte[] ENCODED_OK_STATUS = Statuses.OK.toByteArray();

    private SendResponseEncoder() {}

    /**
     * Encodes a send response with one result per message, in request order, each with its message ID.
     *
     * @param tellsQueues whether each result includes the queue ID and the topic number, which remoting clients need
     */
    static ByteString encode(SendResult result, boolean tellsQueues) {
        List<MessageResult> messages = result.messages();
        int groupQueues = result.fifoQueueCount();
        int count = messages.size();
        byte[][] statuses = new byte[count][];
        int[] entryBytes = new int[count];
        int responseBytes = groupQueues == 0
                ? 0
                : CodedOutputStream.computeInt32Size(MessageGroupPartitioner.QUEUE_COUNT_FIELD_NUMBER, groupQueues);
        for (int i = 0; i < count; i++) {
            MessageResult message = messages.get(i);
            statuses[i] = message.error().isPresent()
                    ? ErrorStatusMapper.of(message.error().get()).toByteArray()
                    : ENCODED_OK_STATUS;
            entryBytes[i] = encodedEntrySize(message, statuses[i]) + (tellsQueues ? encodedLocationSize(message) : 0);
            responseBytes += encodedFieldSize(ENTRIES_FIELD, entryBytes[i]);
        }
        byte[] top = allHaveSameCode(messages)
                ? statuses[0]
                : Statuses.of(Code.MULTIPLE_RESULTS).toByteArray();
        responseBytes += encodedFieldSize(STATUS_FIELD, top.length);
        byte[] response = new byte[responseBytes];
        CodedOutputStream out = CodedOutputStream.newInstance(response);
        try {
            out.writeByteArray(STATUS_FIELD, top);
            for (int i = 0; i < count; i++) {
                out.writeTag(ENTRIES_FIELD, LENGTH_DELIMITED);
                out.writeUInt32NoTag(entryBytes[i]);
                writeEntry(out, messages.get(i), statuses[i]);
                if (tellsQueues) {
                    out.writeInt32(ENTRY_LOCATION_FIELD, messages.get(i).queueId());
                    out.writeInt32(ENTRY_LOCATION_FIELD, messages.get(i).topicNumber());
                }
            }
            if (groupQueues != 0) {
                out.writeInt32(MessageGroupPartitioner.QUEUE_COUNT_FIELD_NUMBER, groupQueues);
            }
            out.checkNoSpaceLeft();
        } catch (IOException e) {
            throw new UncheckedIOException(e); // Cannot happen: the array has exactly the computed size.
        }
        // No other code has the array, so it is safe to wrap it.
        return UnsafeByteOperations.unsafeWrap(response);
    }

    private static int encodedLocationSize(MessageResult message) {
        return CodedOutputStream.computeInt32Size(ENTRY_LOCATION_FIELD, message.queueId())
                + CodedOutputStream.computeInt32Size(ENTRY_LOCATION_FIELD, message.topicNumber());
    }

    private static int encodedEntrySize(MessageResult message, byte[] status) {
        int bytes = encodedFieldSize(ENTRY_STATUS_FIELD, status.length)
                + encodedFieldSize(ENTRY_MESSAGE_ID_FIELD, message.messageId().remaining());
        bytes += message.transactionId().isPresent()
                ? CodedOutputStream.computeStringSize(
                        ENTRY_TRANSACTION_ID_FIELD, message.transactionId().get())
                : encodedFieldSize(
                        ENTRY_TRANSACTION_ID_FIELD, message.messageId().remaining());
        if (message.error().isEmpty()) {
            bytes += CodedOutputStream.computeInt64Size(ENTRY_OFFSET_FIELD, message.offset());
        }
        if (message.recallHandle().isPresent()) {
            bytes += CodedOutputStream.computeStringSize(
                    ENTRY_RECALL_HANDLE_FIELD, message.recallHandle().get());
        }
        if (message.duplicate()) {
            bytes += CodedOutputStream.computeBoolSize(NamedProducerFields.DUPLICATE_FIELD, true);
        }
        return bytes;
    }

    private static void writeEntry(CodedOutputStream out, MessageResult message, byte[] status) throws IOException {
        ByteBuffer id = message.messageId().slice();
        out.writeByteArray(ENTRY_STATUS_FIELD, status);
        writeBytes(out, ENTRY_MESSAGE_ID_FIELD, id);
        if (message.transactionId().isPresent()) {
            out.writeString(ENTRY_TRANSACTION_ID_FIELD, message.transactionId().get());
        } else {
            writeBytes(out, ENTRY_TRANSACTION_ID_FIELD, id.rewind());
        }
        if (message.error().isEmpty()) {
            out.writeInt64(ENTRY_OFFSET_FIELD, message.offset());
        }
        if (message.recallHandle().isPresent()) {
            out.writeString(ENTRY_RECALL_HANDLE_FIELD, message.recallHandle().get());
        }
        if (message.duplicate()) {
            out.writeBool(NamedProducerFields.DUPLICATE_FIELD, true);
        }
    }

    /** Writes a bytes field, advancing the buffer's position to its limit. */
    private static void writeBytes(CodedOutputStream out, int field, ByteBuffer value) throws IOException {
        out.writeTag(field, LENGTH_DELIMITED);
        out.writeUInt32NoTag(value.remaining());
        out.write(value);
    }

    private static int encodedFieldSize(int field, int length) {
        return CodedOutputStream.computeTagSize(field) + CodedOutputStream.computeUInt32SizeNoTag(length) + length;
    }

    private static boolean allHaveSameCode(List<MessageResult> messages) {
        for (int i = 1; i < messages.size(); i++) {
            if (code(messages.get(i)) != code(messages.get(0))) {
                return false;
            }
        }
        return true;
    }

    private static Code code(MessageResult message) {
        return message.error().isPresent()
                ? ErrorStatusMapper.toRocketMqCode(message.error().get().code())
                : Code.OK;
    }
}
