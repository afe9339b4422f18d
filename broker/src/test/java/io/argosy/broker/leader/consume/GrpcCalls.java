package io.argosy.broker.leader.consume;

import io.argosy.broker.protocol.rocketmq.LeaderCall;
import io.argosy.broker.protocol.rocketmq.LeaseHandlers;
import io.argosy.broker.protocol.rocketmq.PullHandlers;
import io.argosy.broker.state.message.DeliveryEncoder;
import io.argosy.proto.v1.RenewLeasesRequest;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.ChangeInvisibleDurationRequest;
import io.argosy.proto.v2.ForwardMessageToDeadLetterQueueRequest;
import io.argosy.proto.v2.GetOffsetRequest;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.QueryOffsetRequest;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.UpdateOffsetRequest;

/** The gRPC methods of consumers, served through the protocol handlers by a {@link Consuming} under test. */
final class GrpcCalls {

    private GrpcCalls() {}

    static LeaderCall receiveMessage(Consuming consuming) {
        return LeaderCall.reading(ReceiveMessageRequest.parser(), leases(consuming)::receive);
    }

    static LeaderCall ackMessage(Consuming consuming) {
        return LeaderCall.reading(AckMessageRequest.parser(), leases(consuming)::ack);
    }

    static LeaderCall renewLeases(Consuming consuming) {
        return LeaderCall.reading(RenewLeasesRequest.parser(), leases(consuming)::renew);
    }

    static LeaderCall changeInvisibleDuration(Consuming consuming) {
        return LeaderCall.reading(ChangeInvisibleDurationRequest.parser(), leases(consuming)::changeInvisibleDuration);
    }

    static LeaderCall forwardToDeadLetters(Consuming consuming) {
        return LeaderCall.reading(ForwardMessageToDeadLetterQueueRequest.parser(), leases(consuming)::deadLetter);
    }

    static LeaderCall pullMessage(Consuming consuming) {
        return LeaderCall.reading(PullMessageRequest.parser(), pulls(consuming)::pull);
    }

    static LeaderCall updateOffset(Consuming consuming) {
        return LeaderCall.reading(UpdateOffsetRequest.parser(), pulls(consuming)::updateOffset);
    }

    static LeaderCall getOffset(Consuming consuming) {
        return LeaderCall.reading(GetOffsetRequest.parser(), pulls(consuming)::getOffset);
    }

    static LeaderCall queryOffset(Consuming consuming) {
        return LeaderCall.reading(QueryOffsetRequest.parser(), pulls(consuming)::queryOffset);
    }

    private static LeaseHandlers leases(Consuming consuming) {
        return new LeaseHandlers(
                consuming.leases(), encoder(consuming), consuming.parts().clock());
    }

    private static PullHandlers pulls(Consuming consuming) {
        return new PullHandlers(consuming.reads(), consuming.offsets(), encoder(consuming));
    }

    private static DeliveryEncoder encoder(Consuming consuming) {
        return new DeliveryEncoder(consuming.parts().brokerGroup());
    }
}
