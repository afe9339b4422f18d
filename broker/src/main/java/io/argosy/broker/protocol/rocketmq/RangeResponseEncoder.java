package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.argosy.broker.api.Delivery;
import io.argosy.broker.state.queue.StoredMessages;
import io.argosy.proto.v1.LeasedRun;
import io.argosy.proto.v1.RangeReceiveResponse;
import io.argosy.proto.v1.RangeStart;
import java.util.List;

/** Encodes a delivery for a consumer that has requested ranges ({@code ranges.proto}). */
final class RangeResponseEncoder {

    /** Only a single run may exceed this size, because large arrays are costly for the garbage collector. */
    private static final int RESPONSE_BYTES_MAX = 128 << 10;

    private RangeResponseEncoder() {}

    static void encode(Delivery delivery, List<ByteString> responses) {
        var response = RangeReceiveResponse.newBuilder()
                .setAckPromptly(delivery.ackPromptly())
                .setProbe(delivery.probe());
        int bytes = 0;
        for (Delivery.Range range : delivery.ranges()) {
            long nextOffset = -1;
            for (StoredMessages stored : range.messages()) {
                ByteString payload = UnsafeByteOperations.unsafeWrap(stored.bytes());
                if (bytes > 0 && bytes + payload.size() > RESPONSE_BYTES_MAX) {
                    responses.add(response.build().toByteString());
                    response.clearRuns().clearMessageCount();
                    bytes = 0;
                }
                var run = LeasedRun.newBuilder().setCount(stored.count()).setTimestampMillis(stored.timestampMillis());
                if (stored.offset() != nextOffset) {
                    run.setStart(RangeStart.newBuilder()
                            .setQueueId(range.queueId())
                            .setOffset(stored.offset())
                            .setAttempt(range.attempt())
                            .setReceiptHandle(range.receiptHandles().apply(stored.offset())));
                }
                response.addRuns(
                                stored instanceof StoredMessages.Batch
                                        ? run.setBatch(payload)
                                        : run.setMessage(payload))
                        .setMessageCount(response.getMessageCount() + stored.count());
                nextOffset = stored.offset() + stored.count();
                bytes += payload.size();
            }
        }
        responses.add(response.build().toByteString());
    }
}
