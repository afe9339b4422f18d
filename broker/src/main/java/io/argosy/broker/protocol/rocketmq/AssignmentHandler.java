package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.QueueAssignmentApi;
import io.argosy.broker.api.QueueAssignmentApi.AssignmentRequest;
import io.argosy.broker.api.QueueAssignmentApi.Strategy;
import io.argosy.proto.v1.ShareQueuesRequest;
import io.argosy.proto.v1.ShareQueuesResponse;
import io.argosy.wire.protocol.Statuses;
import java.time.Duration;
import java.util.BitSet;

/** Translates the gRPC method {@code ShareQueues} to {@link QueueAssignmentApi}. */
public record AssignmentHandler(QueueAssignmentApi assignments)
        implements LeaderRpcHandler.ParsedRequestHandler<ShareQueuesRequest> {

    @Override
    public void handle(CallContext context, ShareQueuesRequest request, ResponseSink sink) {
        Strategy strategy = switch (request.getStrategy()) {
            case SHARE_EVEN -> Strategy.EVEN;
            case SHARE_RANGE -> Strategy.RANGE;
            case SHARE_STICKY, UNRECOGNIZED -> Strategy.STICKY;
        };
        AssignmentRequest decoded = new AssignmentRequest(
                request.getGroup(),
                request.getTopic(),
                request.getMember(),
                request.getSequence(),
                strategy,
                request.getHeldList(),
                Duration.ofMillis(Integer.toUnsignedLong(request.getWaitMillis())),
                request.getLeaving());
        Completion<BitSet> completion = sink.unaryCallback(queues -> ShareQueuesResponse.newBuilder()
                .setStatus(Statuses.OK)
                .addAllQueues(queues.stream().boxed().toList())
                .build());
        assignments.assign(context, decoded, completion);
    }
}
