package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.argosy.broker.api.Delivery;
import io.argosy.broker.state.message.ProtoFieldWriter;
import io.argosy.broker.state.queue.StoredMessages;
import io.argosy.proto.v1.LeasedRun;
import io.argosy.proto.v1.RangeReceiveResponse;
import io.argosy.proto.v1.RangeStart;
import java.io.IOException;
import java.util.List;

/** Encodes a delivery for a consumer that has requested ranges ({@code ranges.proto}). */
final class RangeResponseEncoder {

    /** Only a single run may exceed this size, because the client copies each response into one array. */
    private static final int RESPONSE_BYTES_MAX = 128 << 10;

    private RangeResponseEncoder() {}

    static void encode(Delivery delivery, List<ByteString> responses) {
        ByteString runs = ByteString.EMPTY;
        int messageCount = 0;
        for (Delivery.Range range : delivery.ranges()) {
            long nextOffset = -1;
            for (StoredMessages stored : range.messages()) {
                if (!runs.isEmpty() && runs.size() + stored.bytes().remaining() > RESPONSE_BYTES_MAX) {
                    responses.add(responseOf(delivery, messageCount, runs));
                    runs = ByteString.EMPTY;
                    messageCount = 0;
                }
                runs = runs.concat(encodeRun(range, stored, stored.offset() != nextOffset));
                messageCount += stored.count();
                nextOffset = stored.offset() + stored.count();
            }
        }
        responses.add(responseOf(delivery, messageCount, runs));
    }

    private static ByteString responseOf(Delivery delivery, int messageCount, ByteString runs) {
        return RangeReceiveResponse.newBuilder()
                .setMessageCount(messageCount)
                .setAckPromptly(delivery.ackPromptly())
                .setProbe(delivery.probe())
                .build()
                .toByteString()
                .concat(runs);
    }

    /** Returns the field {@code runs} with one element. Its payload is a view of the log entry, not a copy. */
    private static ByteString encodeRun(Delivery.Range range, StoredMessages stored, boolean startsRange) {
        var run = LeasedRun.newBuilder().setCount(stored.count()).setTimestampMillis(stored.timestampMillis());
        if (startsRange) {
            run.setStart(RangeStart.newBuilder()
                    .setQueueId(range.queueId())
                    .setOffset(stored.offset())
                    .setAttempt(range.attempt())
                    .setReceiptHandle(range.receiptHandles().apply(stored.offset())));
        }
        int payloadField =
                stored instanceof StoredMessages.Batch ? LeasedRun.BATCH_FIELD_NUMBER : LeasedRun.MESSAGE_FIELD_NUMBER;
        ByteString payload = field(payloadField, UnsafeByteOperations.unsafeWrap(stored.bytes()));
        return field(
                RangeReceiveResponse.RUNS_FIELD_NUMBER,
                run.build().toByteString().concat(payload));
    }

    private static ByteString field(int number, ByteString value) {
        byte[] prefix = new byte[ProtoFieldWriter.encodedFieldSize(number, value.size()) - value.size()];
        CodedOutputStream out = CodedOutputStream.newInstance(prefix);
        try {
            ProtoFieldWriter.writeHeader(out, number, value.size());
        } catch (IOException e) {
            throw new IllegalStateException("writing to memory failed", e);
        }
        return UnsafeByteOperations.unsafeWrap(prefix).concat(value);
    }
}
