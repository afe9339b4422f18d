package io.argosy.broker.protocol.rocketmq;

import static io.argosy.broker.protocol.rocketmq.LeaderOnlyRpcMethod.NoLeaderResponse.NO_MESSAGE;

import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.protocol.rocketmq.LeaderOnlyRpcMethod.MessageFlow;
import io.argosy.broker.protocol.rocketmq.LeaderOnlyRpcMethod.NoLeaderResponse;
import io.argosy.broker.state.message.DeliveredMessageEncoder;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v2.MessagingServiceGrpc;

/** The gRPC methods that consumers call. */
final class ConsumerRpcMethods {

    private ConsumerRpcMethods() {}

    static void register(LeaderMethodTable calls, LeaderWiring layer) {
        DeliveredMessageEncoder encoder = new DeliveredMessageEncoder(layer.group());
        LeaseHandlers leases = new LeaseHandlers(layer.leases(), encoder, layer.clock());
        calls.row(MessagingServiceGrpc.getReceiveMessageMethod(), leases::receive, MessageFlow.OUT, NO_MESSAGE);
        calls.row(MessagingServiceGrpc.getAckMessageMethod(), leases::ack);
        calls.row(CallsGrpc.getRenewLeasesMethod(), leases::renew);
        calls.row(MessagingServiceGrpc.getChangeInvisibleDurationMethod(), leases::changeInvisibleDuration);
        calls.row(MessagingServiceGrpc.getForwardMessageToDeadLetterQueueMethod(), leases::deadLetter);

        PullHandlers pulls = new PullHandlers(layer.reads(), layer.offsets(), encoder);
        calls.row(MessagingServiceGrpc.getPullMessageMethod(), pulls::pull, MessageFlow.OUT, NoLeaderResponse.REPEAT);
        calls.row(MessagingServiceGrpc.getUpdateOffsetMethod(), pulls::updateOffset);
        calls.row(MessagingServiceGrpc.getGetOffsetMethod(), pulls::getOffset);
        calls.row(MessagingServiceGrpc.getQueryOffsetMethod(), pulls::queryOffset);
        calls.row(CallsGrpc.getShareQueuesMethod(), new AssignmentHandler(layer.assignments()));
    }
}
