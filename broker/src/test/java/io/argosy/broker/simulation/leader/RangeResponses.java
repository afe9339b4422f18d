package io.argosy.broker.simulation.leader;

import static io.argosy.broker.TestProtos.parse;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.message.CompactBatchExpander;
import io.argosy.proto.v1.LeasedRun;
import io.argosy.proto.v1.RangeReceiveResponse;
import io.argosy.proto.v1.RangeStart;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.protocol.RangeDelivery;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Decodes the ranges that an Argosy push consumer receives, and derives the receipt handle of each message. */
final class RangeResponses {

    private RangeResponses() {}

    /** Returns the equivalent responses with one message each. */
    static List<ByteString> expand(List<ByteString> responses) {
        List<ByteString> expanded = new ArrayList<>();
        RangeStart start = RangeStart.getDefaultInstance();
        int index = 0;
        for (ByteString bytes : responses) {
            RangeReceiveResponse response = parse(RangeReceiveResponse.parser(), bytes);
            if (response.hasStatus()) {
                expanded.add(bytes);
            }
            for (LeasedRun run : response.getRunsList()) {
                if (run.hasStart()) {
                    start = run.getStart();
                    index = 0;
                }
                for (Message message : messagesOf(run)) {
                    expanded.add(toResponse(message.toBuilder(), start, index++));
                }
            }
        }
        return expanded;
    }

    private static List<Message> messagesOf(LeasedRun run) {
        if (run.hasMessage()) {
            return List.of(parse(Message.parser(), run.getMessage()));
        }
        ByteBuffer bytes = ByteBuffer.wrap(run.getBatch().toByteArray());
        if (bytes.get(0) != CompactBatch.TYPE_BYTE) {
            PublishBatch expanded = PublishBatch.of(bytes);
            return IntStream.range(0, run.getCount())
                    .mapToObj(i -> parse(Message.parser(), ByteString.copyFrom(expanded.message(i))))
                    .toList();
        }
        CompactBatch batch = CompactBatch.of(bytes);
        var expander = new CompactBatchExpander(batch, batch.decompressBodies().orElseThrow(), "");
        return IntStream.range(0, run.getCount())
                .mapToObj(i -> parse(Message.parser(), expander.message(i)))
                .toList();
    }

    private static ByteString toResponse(Message.Builder message, RangeStart start, int index) {
        message.getSystemPropertiesBuilder()
                .setQueueId(start.getQueueId())
                .setQueueOffset(start.getOffset() + index)
                .setDeliveryAttempt(start.getAttempt())
                .setReceiptHandle(RangeDelivery.handleAt(start.getReceiptHandle(), index));
        return ReceiveMessageResponse.newBuilder().setMessage(message).build().toByteString();
    }
}
