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
        return LeaderRpcHandler.withRequestParser(
                ReceiveMessageRequest.parser(), leaseHandlers(consumeService)::receive);
    }

    static LeaderRpcHandler ackMessage(ConsumeService consumeService) {
        return LeaderRpcHandler.withRequestParser(AckMessageRequest.parser(), leaseHandlers(consumeService)::ack);
    }

    static LeaderRpcHandler renewLeases(ConsumeService consumeService) {
        return LeaderRpcHandler.withRequestParser(RenewLeasesRequest.parser(), leaseHandlers(consumeService)::renew);
    }

    static LeaderRpcHandler changeInvisibleDuration(ConsumeService consumeService) {
        return LeaderRpcHandler.withRequestParser(
                ChangeInvisibleDurationRequest.parser(), leaseHandlers(consumeService)::changeInvisibleDuration);
    }

    static LeaderRpcHandler forwardToDeadLetters(ConsumeService consumeService) {
        return LeaderRpcHandler.withRequestParser(
                ForwardMessageToDeadLetterQueueRequest.parser(), leaseHandlers(consumeService)::deadLetter);
    }

    static LeaderRpcHandler pullMessage(ConsumeService consumeService) {
        return LeaderRpcHandler.withRequestParser(PullMessageRequest.parser(), pullHandlers(consumeService)::pull);
    }

    static LeaderRpcHandler updateOffset(ConsumeService consumeService) {
        return LeaderRpcHandler.withRequestParser(
                UpdateOffsetRequest.parser(), pullHandlers(consumeService)::updateOffset);
    }

    static LeaderRpcHandler getOffset(ConsumeService consumeService) {
        return LeaderRpcHandler.withRequestParser(GetOffsetRequest.parser(), pullHandlers(consumeService)::getOffset);
    }

    static LeaderRpcHandler queryOffset(ConsumeService consumeService) {
        return LeaderRpcHandler.withRequestParser(
                QueryOffsetRequest.parser(), pullHandlers(consumeService)::queryOffset);
    }

    private static LeaseHandlers leaseHandlers(ConsumeService consumeService) {
        return new LeaseHandlers(
                consumeService.leases(),
                encoder(consumeService),
                consumeService.dependencies().clock());
    }

    private static PullHandlers pullHandlers(ConsumeService consumeService) {
        return new PullHandlers(consumeService.pulls(), consumeService.offsets(), encoder(consumeService));
    }

    private static DeliveredMessageEncoder encoder(ConsumeService consumeService) {
        return new DeliveredMessageEncoder(consumeService.dependencies().brokerGroup());
    }
}
