package io.argosy.broker.protocol.rocketmq;

import static io.argosy.broker.protocol.rocketmq.LeaderOnlyRpcMethod.NoLeaderResponse.NO_MESSAGE;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.argosy.broker.api.MessagingApi;
import io.argosy.broker.protocol.common.BrokerServices;
import io.argosy.broker.protocol.rocketmq.LeaderOnlyRpcMethod.MessageFlow;
import io.argosy.broker.protocol.rocketmq.LeaderOnlyRpcMethod.NoLeaderResponse;
import io.argosy.broker.state.message.DeliveredMessageEncoder;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;

/**
 * The table of the gRPC methods that only the leader serves. A row has the method's handler, the kind of quota that
 * applies (send or receive), and the response to give if there is no leader.
 *
 * <p>A request's contents determine which broker group must serve it
 * ({@link io.argosy.server.forwarding.RequestOwnerGroupResolver}). The methods that every replica serves are in
 * {@link io.argosy.server.rocketmq.RouteAndHeartbeatHandler}.
 */
public final class LeaderMethodTable {

    private final Map<String, LeaderOnlyRpcMethod> methodsByName = new HashMap<>();

    private LeaderMethodTable() {}

    /** Returns all methods that only the leader serves, keyed by gRPC method name without the service prefix. */
    public static Map<String, LeaderOnlyRpcMethod> of(MessagingApi api, String brokerGroup, InstantSource clock) {
        LeaderMethodTable calls = new LeaderMethodTable();
        ProducerRpcMethods.register(calls, api);
        RemotingRpcMethods.register(calls, api);

        DeliveredMessageEncoder encoder = new DeliveredMessageEncoder(brokerGroup);
        LeaseHandlers leases = new LeaseHandlers(api.receiveAndAck(), encoder, clock);
        calls.addMethod(MessagingServiceGrpc.getReceiveMessageMethod(), leases::receive, MessageFlow.OUT, NO_MESSAGE);
        calls.addMethod(MessagingServiceGrpc.getAckMessageMethod(), leases::ack);
        calls.addMethod(CallsGrpc.getRenewLeasesMethod(), leases::renew);
        calls.addMethod(MessagingServiceGrpc.getChangeInvisibleDurationMethod(), leases::changeInvisibleDuration);
        calls.addMethod(MessagingServiceGrpc.getForwardMessageToDeadLetterQueueMethod(), leases::deadLetter);

        PullHandlers pulls = new PullHandlers(api.pulls(), api.offsets(), encoder);
        calls.addMethod(
                MessagingServiceGrpc.getPullMessageMethod(), pulls::pull, MessageFlow.OUT, NoLeaderResponse.REPEAT);
        calls.addMethod(MessagingServiceGrpc.getUpdateOffsetMethod(), pulls::updateOffset);
        calls.addMethod(MessagingServiceGrpc.getGetOffsetMethod(), pulls::getOffset);
        calls.addMethod(MessagingServiceGrpc.getQueryOffsetMethod(), pulls::queryOffset);
        calls.addMethod(CallsGrpc.getShareQueuesMethod(), new AssignmentHandler(api.assignments()));
        return Map.copyOf(calls.methodsByName);
    }

    /** Returns the same methods, with the users' rate quotas applied. */
    public static Map<String, LeaderOnlyRpcMethod> withQuotas(BrokerServices services) {
        var methods = of(services.api(), services.group(), services.clock());
        return RpcQuotaThrottler.wrapWithQuotaChecks(
                methods, services.quotas(), services.timers(), services.throttledBytesMax());
    }

    <Q> void addMethod(MethodDescriptor<Q, ?> method, LeaderRpcHandler.ParsedRequestHandler<Q> responses) {
        addMethod(method, responses, MessageFlow.NONE, NoLeaderResponse.REPEAT);
    }

    void addRawMethod(
            MethodDescriptor<?, ?> method,
            LeaderRpcHandler responses,
            MessageFlow messages,
            NoLeaderResponse withoutLeader) {
        methodsByName.put(
                String.valueOf(method.getBareMethodName()),
                new LeaderOnlyRpcMethod(responses, messages, withoutLeader));
    }

    @SuppressWarnings("unchecked") // The marshaller's prototype has the request type Q.
    <Q> void addMethod(
            MethodDescriptor<Q, ?> method,
            LeaderRpcHandler.ParsedRequestHandler<Q> responses,
            MessageFlow messages,
            NoLeaderResponse withoutLeader) {
        Object request = ((PrototypeMarshaller<Q>) method.getRequestMarshaller()).getMessagePrototype();
        Parser<Q> parser = (Parser<Q>) ((MessageLite) request).getParserForType();
        addRawMethod(method, LeaderRpcHandler.withRequestParser(parser, responses), messages, withoutLeader);
    }
}
