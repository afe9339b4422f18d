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

    static LeaderRpcHandler receiveMessage(ConsumeService consumeService) {
        return LeaderRpcHandler.parsing(ReceiveMessageRequest.parser(), leases(consumeService)::receive);
    }

    static LeaderRpcHandler ackMessage(ConsumeService consumeService) {
        return LeaderRpcHandler.parsing(AckMessageRequest.parser(), leases(consumeService)::ack);
    }

    static LeaderRpcHandler renewLeases(ConsumeService consumeService) {
        return LeaderRpcHandler.parsing(RenewLeasesRequest.parser(), leases(consumeService)::renew);
    }

    static LeaderRpcHandler changeInvisibleDuration(ConsumeService consumeService) {
        return LeaderRpcHandler.parsing(
                ChangeInvisibleDurationRequest.parser(), leases(consumeService)::changeInvisibleDuration);
    }

    static LeaderRpcHandler forwardToDeadLetters(ConsumeService consumeService) {
        return LeaderRpcHandler.parsing(
                ForwardMessageToDeadLetterQueueRequest.parser(), leases(consumeService)::deadLetter);
    }

    static LeaderRpcHandler pullMessage(ConsumeService consumeService) {
        return LeaderRpcHandler.parsing(PullMessageRequest.parser(), pulls(consumeService)::pull);
    }

    static LeaderRpcHandler updateOffset(ConsumeService consumeService) {
        return LeaderRpcHandler.parsing(UpdateOffsetRequest.parser(), pulls(consumeService)::updateOffset);
    }

    static LeaderRpcHandler getOffset(ConsumeService consumeService) {
        return LeaderRpcHandler.parsing(GetOffsetRequest.parser(), pulls(consumeService)::getOffset);
    }

    static LeaderRpcHandler queryOffset(ConsumeService consumeService) {
        return LeaderRpcHandler.parsing(QueryOffsetRequest.parser(), pulls(consumeService)::queryOffset);
    }

    private static LeaseHandlers leases(ConsumeService consumeService) {
        return new LeaseHandlers(
                consumeService.leases(),
                encoder(consumeService),
                consumeService.dependencies().clock());
    }

    private static PullHandlers pulls(ConsumeService consumeService) {
        return new PullHandlers(consumeService.pulls(), consumeService.offsets(), encoder(consumeService));
    }

    private static DeliveredMessageEncoder encoder(ConsumeService consumeService) {
        return new DeliveredMessageEncoder(consumeService.dependencies().brokerGroup());
    }
}
