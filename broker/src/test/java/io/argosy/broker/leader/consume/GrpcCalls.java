package io.argosy.broker.leader.consume;

import io.argosy.broker.protocol.rocketmq.LeaderRpcHandler;
import io.argosy.broker.protocol.rocketmq.LeaseHandlers;
import io.argosy.broker.protocol.rocketmq.PullHandlers;
import io.argosy.broker.state.message.DeliveredMessageEncoder;
import io.argosy.proto.v1.RenewLeasesRequest;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.ChangeInvisibleDurationRequest;
import io.argosy.proto.v2.ForwardMessageToDeadLetterQueueRequest;
import io.argosy.proto.v2.GetOffsetRequest;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.QueryOffsetRequest;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.UpdateOffsetRequest;

/** The gRPC methods of consumers, served through the protocol handlers by a {@link ConsumeService} under test. */
final class GrpcCalls {

    private GrpcCalls() {}

    static LeaderRpcHandler receiveMessage(ConsumeService consuming) {
        return LeaderRpcHandler.reading(ReceiveMessageRequest.parser(), leases(consuming)::receive);
    }

    static LeaderRpcHandler ackMessage(ConsumeService consuming) {
        return LeaderRpcHandler.reading(AckMessageRequest.parser(), leases(consuming)::ack);
    }

    static LeaderRpcHandler renewLeases(ConsumeService consuming) {
        return LeaderRpcHandler.reading(RenewLeasesRequest.parser(), leases(consuming)::renew);
    }

    static LeaderRpcHandler changeInvisibleDuration(ConsumeService consuming) {
        return LeaderRpcHandler.reading(
                ChangeInvisibleDurationRequest.parser(), leases(consuming)::changeInvisibleDuration);
    }

    static LeaderRpcHandler forwardToDeadLetters(ConsumeService consuming) {
        return LeaderRpcHandler.reading(ForwardMessageToDeadLetterQueueRequest.parser(), leases(consuming)::deadLetter);
    }

    static LeaderRpcHandler pullMessage(ConsumeService consuming) {
        return LeaderRpcHandler.reading(PullMessageRequest.parser(), pulls(consuming)::pull);
    }

    static LeaderRpcHandler updateOffset(ConsumeService consuming) {
        return LeaderRpcHandler.reading(UpdateOffsetRequest.parser(), pulls(consuming)::updateOffset);
    }

    static LeaderRpcHandler getOffset(ConsumeService consuming) {
        return LeaderRpcHandler.reading(GetOffsetRequest.parser(), pulls(consuming)::getOffset);
    }

    static LeaderRpcHandler queryOffset(ConsumeService consuming) {
        return LeaderRpcHandler.reading(QueryOffsetRequest.parser(), pulls(consuming)::queryOffset);
    }

    private static LeaseHandlers leases(ConsumeService consuming) {
        return new LeaseHandlers(
                consuming.leases(), encoder(consuming), consuming.parts().clock());
    }

    private static PullHandlers pulls(ConsumeService consuming) {
        return new PullHandlers(consuming.reads(), consuming.offsets(), encoder(consuming));
    }

    private static DeliveredMessageEncoder encoder(ConsumeService consuming) {
        return new DeliveredMessageEncoder(consuming.parts().brokerGroup());
    }
}
