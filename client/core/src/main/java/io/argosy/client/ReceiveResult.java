package io.argosy.client;

import io.argosy.client.FetchedRangeDecoder.CorruptRangeException;
import io.argosy.client.ReceiveAndAckRpcs.MessageHandle;
import io.argosy.client.ReceiveAndAckRpcs.TopicLocation;
import io.argosy.client.internal.FetchedMessageRange;
import io.argosy.proto.v1.LeasedRun;
import io.argosy.proto.v1.RangeReceiveResponse;
import io.argosy.proto.v1.RangeStart;
import io.argosy.wire.grpc.ByteStringArrayView;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The messages of one receive request, and their leases.
 *
 * @param batchWaitMillis the longest time that the broker wants the messages to wait for a listener's batch to fill
 */
record ReceiveResult(List<ReceivedMessage> messages, List<LeasedRange> ranges, long batchWaitMillis) {

    static ReceiveResult decode(TopicLocation location, List<RangeReceiveResponse> responses)
            throws CorruptRangeException {
        // A probe has no wait field, which reads as 0.
        var result = new ReceiveResult(
                new ArrayList<>(),
                new ArrayList<>(),
                responses.stream()
                        .filter(response -> response.getProbe() || response.hasBatchWaitMillis())
                        .mapToLong(RangeReceiveResponse::getBatchWaitMillis)
                        .min()
                        .orElse(Long.MAX_VALUE));
        QueueRef queue = null;
        for (RangeReceiveResponse response : responses) {
            if (response.hasMessage()) {
                var message = new DeliveredMessage(response.getMessage(), location.brokerGroup());
                result.ranges.add(new LeasedRange(
                        MessageHandle.of(message), message.queueOffset(), message.deliveryAttempt(), true));
                result.add(message);
                int metadataBytes = response.getSerializedSize()
                        - response.getMessage().getBody().size();
                result.lastRange().addMetadataBytes(metadataBytes);
            }
            for (LeasedRun run : response.getRunsList()) {
                if (run.hasStart()) {
                    RangeStart start = run.getStart();
                    queue = new QueueRef(location.topic(), location.brokerGroup(), start.getQueueId());
                    var handle = new MessageHandle(location, "", start.getReceiptHandle());
                    result.ranges.add(
                            new LeasedRange(handle, start.getOffset(), start.getAttempt(), response.getAckPromptly()));
                } else if (queue == null) {
                    throw new CorruptRangeException("the first run has no receipt handle");
                }
                result.add(run, queue);
            }
            if (response.getExpiresMillisCount() > result.messages.size()) {
                throw new CorruptRangeException("there are more deadlines than messages");
            }
            for (int i = 0; i < response.getExpiresMillisCount(); i++) {
                result.messages.get(i).expiresMillis(response.getExpiresMillis(i));
            }
        }
        return result;
    }

    private void add(LeasedRun run, QueueRef queue) throws CorruptRangeException {
        long offset = lastRange().endOffset();
        long millis = run.getTimestampMillis();
        int first = messages.size();
        if (run.hasMessage()) {
            add(new LazyProtobufMessage(queue, offset, millis, ByteStringArrayView.of(run.getMessage())));
        } else {
            var batch =
                    new FetchedMessageRange(offset, 0, run.getCount(), millis, ByteStringArrayView.of(run.getBatch()));
            FetchedRangeDecoder.of(batch, queue).next(run.getCount()).forEach(this::add);
        }
        int metadataBytes = run.getMessage().size() + run.getBatch().size();
        try {
            for (int i = first; i < messages.size(); i++) {
                metadataBytes -= messages.get(i).bodySizeBytes();
            }
        } catch (UncheckedIOException malformed) {
            throw new CorruptRangeException(String.valueOf(malformed.getMessage()));
        }
        lastRange().addMetadataBytes(Math.max(0, metadataBytes)); // Negative if compression has saved more.
    }

    private void add(ReceivedMessage message) {
        lastRange().add(message);
        messages.add(message);
    }

    private LeasedRange lastRange() {
        return ranges.get(ranges.size() - 1);
    }
}
