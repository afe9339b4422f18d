package io.argosy.wire.protocol;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import io.argosy.proto.v1.RangeReceiveResponse;
import io.argosy.proto.v2.AckMessageEntry;
import io.argosy.proto.v2.ReceiveMessageRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The request fields with which a push consumer receives and acknowledges ranges of offsets ({@code ranges.proto}). The
 * public protocol lacks these fields, so followers forward them unchanged and older leaders ignore them.
 */
public final class RangeDelivery {

    /** The maximum number of messages in one receive response, and therefore in one range. */
    public static final int RECEIVE_MESSAGES_MAX = 4096;

    /** The maximum number of messages in one acknowledgement request that has ranges. */
    public static final int ACK_MESSAGES_MAX = 4 * RECEIVE_MESSAGES_MAX;

    /** How long urgent messages wait for a listener's batch to fill. With no wait, each response would be its own batch. */
    public static final long URGENT_BATCH_WAIT_MILLIS = 50;

    private static final int FIELD_NUMBER = 7003;
    private static final int HANDLE_OFFSET_POSITION = 18;
    private static final int COUNT_FIELD_BYTES_MAX = 10;

    private RangeDelivery() {}

    /** Requests ranges. Only the last message of the response may exceed {@code bytesMax}, which must be positive. */
    public static ReceiveMessageRequest.Builder request(ReceiveMessageRequest.Builder request, int bytesMax) {
        return request.mergeUnknownFields(field(bytesMax));
    }

    /** Returns the size limit of a request for ranges, or 0 for any other request. */
    public static int bytesMax(ReceiveMessageRequest request) {
        return request.getAutoRenew() ? fieldOf(request) : 0;
    }

    /**
     * Makes the entry acknowledge {@code count} consecutive offsets. A leader that supports ranges responds without
     * entries. An older leader acknowledges only the first offset, and returns the entries.
     */
    public static AckMessageEntry.Builder setCount(AckMessageEntry.Builder entry, int count) {
        return entry.mergeUnknownFields(field(count));
    }

    /** Returns the value of {@link #setCount}, or 0 for an ordinary entry. */
    public static int count(AckMessageEntry entry) {
        return fieldOf(entry);
    }

    /** Returns the receipt handle of the message at {@code index} in a range. Leaders of every version accept it. */
    public static String handleAt(String firstHandle, int index) {
        if (index == 0) {
            return firstHandle;
        }
        ByteBuffer bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(firstHandle));
        bytes.putLong(HANDLE_OFFSET_POSITION, bytes.getLong(HANDLE_OFFSET_POSITION) + index);
        int crcPosition = bytes.capacity() - Integer.BYTES;
        CRC32C crc = new CRC32C();
        crc.update(bytes.slice(0, crcPosition));
        bytes.putInt(crcPosition, (int) crc.getValue());
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
    }

    /** Returns how many messages an encoded response delivers, with or without ranges. Reads only the first field. */
    public static int messageCount(ByteString response) {
        // A stream over the whole response would first list all its pieces, which are two per message.
        CodedInputStream in = response.substring(0, Math.min(response.size(), COUNT_FIELD_BYTES_MAX))
                .newCodedInput();
        try {
            return switch (WireFormat.getTagFieldNumber(in.readTag())) {
                case RangeReceiveResponse.MESSAGE_FIELD_NUMBER -> 1;
                case RangeReceiveResponse.MESSAGE_COUNT_FIELD_NUMBER -> in.readUInt32();
                default -> 0;
            };
        } catch (IOException e) {
            throw new UncheckedIOException("the broker has encoded an invalid response", e);
        }
    }

    private static UnknownFieldSet field(int value) {
        return UnknownFieldSet.newBuilder()
                .mergeVarintField(FIELD_NUMBER, value)
                .build();
    }

    private static int fieldOf(MessageOrBuilder message) {
        List<Long> values = message.getUnknownFields().getField(FIELD_NUMBER).getVarintList();
        return values.isEmpty() ? 0 : (int) Math.max(0, Math.min(Integer.MAX_VALUE, values.get(0)));
    }
}
