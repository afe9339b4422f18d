package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.Timestamp;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ConsumerOffsetApi;
import io.argosy.broker.api.ConsumerOffsetApi.GroupQueue;
import io.argosy.broker.api.ConsumerOffsetApi.OffsetQuery;
import io.argosy.broker.api.ConsumerOffsetApi.Position;
import io.argosy.broker.api.EmptyResult;
import io.argosy.broker.api.PullByOffsetApi;
import io.argosy.broker.api.PullByOffsetApi.PullMode;
import io.argosy.broker.api.PullByOffsetApi.PullRequest;
import io.argosy.broker.api.PullByOffsetApi.PullResult;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.protocol.common.ErrorStatusMapper;
import io.argosy.broker.state.message.DeliveredMessageEncoder;
import io.argosy.proto.v2.GetOffsetRequest;
import io.argosy.proto.v2.GetOffsetResponse;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import io.argosy.proto.v2.QueryOffsetRequest;
import io.argosy.proto.v2.QueryOffsetResponse;
import io.argosy.proto.v2.UpdateOffsetRequest;
import io.argosy.proto.v2.UpdateOffsetResponse;
import io.argosy.wire.protocol.CommittedEndPolicy;
import io.argosy.wire.protocol.OldestStoredPolicy;
import io.argosy.wire.protocol.Statuses;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** Translates the gRPC methods of consumers that read by offset to {@link PullByOffsetApi} and {@link ConsumerOffsetApi}. */
public record PullHandlers(PullByOffsetApi pullApi, ConsumerOffsetApi offsets, DeliveredMessageEncoder encoder) {

    /** An extra protobuf field, outside RocketMQ's schema, that marks requests made for a remoting consumer. */
    static final int REMOTING_EXTENSION_FIELD_NUMBER = 1000;

    public void pull(CallContext context, PullMessageRequest request, ResponseSink sink) {
        boolean waits = !request.getLongPollingTimeout().equals(com.google.protobuf.Duration.getDefaultInstance());
        PullMode mode = waits ? PullMode.CONSUMER : PullMode.LOOKUP;
        PullRequest decoded = new PullRequest(
                request.getGroup().getName(),
                toQueueName(request.getMessageQueue()),
                request.getOffset(),
                ReceiveAndPullFieldCodec.toRawFilter(request.getFilterExpression()),
                ReceiveAndPullFieldCodec.batchSize(request.getBatchSize(), context, ReceiveAndPullFieldCodec.BATCH_MAX),
                ReceiveAndPullFieldCodec.longPollTimeout(
                        request.hasLongPollingTimeout(), request.getLongPollingTimeout()),
                isFromRemotingClient(request) ? PullMode.REMOTING_CONSUMER : mode,
                FollowerPermitFields.asksForPermit(request));
        // The remoting format has its own checksum, which the replica with the client's connection computes.
        DeliveredMessageEncoder messages = isFromRemotingClient(request) ? encoder.withoutDigest() : encoder;
        pullApi.pull(context, decoded, sink.streamingCallback(result -> encodeResponses(result, messages)));
    }

    private static List<ByteString> encodeResponses(PullResult result, DeliveredMessageEncoder encoder) {
        PullMessageResponse.Builder response = PullMessageResponse.newBuilder();
        response.setStatus(result.error().map(ErrorStatusMapper::of).orElse(Statuses.OK));
        List<ByteString> responses = new ArrayList<>(result.messages().size() + 2);
        responses.add(response.build().toByteString());
        result.messages()
                .forEach(message -> responses.add(encoder.encodeResponse(message.bytes(), message.metadata())));
        response.clear().setNextOffset(result.nextOffset());
        result.permit().ifPresent(permit -> FollowerPermitFields.addPermit(response, permit));
        responses.add(response.build().toByteString());
        return responses;
    }

    public void updateOffset(CallContext context, UpdateOffsetRequest request, ResponseSink sink) {
        var queue = new GroupQueue(
                request.getGroup().getName(), toQueueName(request.getMessageQueue()), isFromRemotingClient(request));
        Completion<EmptyResult> completion = sink.unaryCallback(
                done -> UpdateOffsetResponse.newBuilder().setStatus(Statuses.OK).build());
        offsets.commit(context, queue, request.getOffset(), completion);
    }

    public void getOffset(CallContext context, GetOffsetRequest request, ResponseSink sink) {
        var queue = new GroupQueue(
                request.getGroup().getName(), toQueueName(request.getMessageQueue()), isFromRemotingClient(request));
        Completion<Long> completion = sink.unaryCallback(offset -> GetOffsetResponse.newBuilder()
                .setStatus(Statuses.OK)
                .setOffset(offset)
                .build());
        offsets.fetchCommitted(context, queue, completion);
    }

    public void queryOffset(CallContext context, QueryOffsetRequest request, ResponseSink sink) {
        QueueName queue = toQueueName(request.getMessageQueue());
        OptionalLong time =
                request.hasTimestamp() ? OptionalLong.of(millis(request.getTimestamp())) : OptionalLong.empty();
        OffsetQuery query = switch (request.getQueryOffsetPolicy()) {
            case BEGINNING -> new OffsetQuery(queue, Position.BEGINNING, time);
            case END -> new OffsetQuery(queue, Position.END, time);
            case TIMESTAMP -> new OffsetQuery(queue, Position.TIMESTAMP, time);
            // Treat an unknown policy as a timestamp query without a timestamp, which the broker API rejects after
            // checking permissions.
            case UNRECOGNIZED ->
                new OffsetQuery(queue, addedPosition(request.getQueryOffsetPolicyValue()), OptionalLong.empty());
        };
        Completion<Long> completion = sink.unaryCallback(offset -> QueryOffsetResponse.newBuilder()
                .setStatus(Statuses.OK)
                .setOffset(offset)
                .build());
        offsets.findOffset(context, query, completion);
    }

    /** An unknown policy becomes a timestamp query without a time, which is rejected. */
    private static Position addedPosition(int policy) {
        return switch (policy) {
            case CommittedEndPolicy.NUMBER -> Position.COMMITTED_END;
            case OldestStoredPolicy.NUMBER -> Position.OLDEST_STORED;
            default -> Position.TIMESTAMP;
        };
    }

    /** Clamps the seconds to avoid overflow, because a client can send any value. */
    private static long millis(Timestamp time) {
        return Math.max(0, Math.min(time.getSeconds(), 1_000_000_000_000L)) * 1000 + time.getNanos() / 1_000_000;
    }

    private static QueueName toQueueName(MessageQueue queue) {
        return new QueueName(queue.getTopic().getName(), queue.getId());
    }

    private static boolean isFromRemotingClient(MessageOrBuilder request) {
        return request.getUnknownFields().hasField(REMOTING_EXTENSION_FIELD_NUMBER);
    }
}
