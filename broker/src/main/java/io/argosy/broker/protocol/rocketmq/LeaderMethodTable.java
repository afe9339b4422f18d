package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.protocol.rocketmq.LeaderOnlyRpcMethod.MessageFlow;
import io.argosy.broker.protocol.rocketmq.LeaderOnlyRpcMethod.NoLeaderResponse;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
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

    private final Map<String, LeaderOnlyRpcMethod> rows = new HashMap<>();

    private LeaderMethodTable() {}

    /** Returns all methods that only the leader serves, keyed by gRPC method name without the service prefix. */
    public static Map<String, LeaderOnlyRpcMethod> of(LeaderWiring layer) {
        LeaderMethodTable calls = new LeaderMethodTable();
        ProducerRpcMethods.register(calls, layer);
        ConsumerRpcMethods.register(calls, layer);
        RemotingRpcMethods.register(calls, layer);
        return Map.copyOf(calls.rows);
    }

    <Q> void row(MethodDescriptor<Q, ?> method, LeaderRpcHandler.OfRequest<Q> answers) {
        row(method, answers, MessageFlow.NONE, NoLeaderResponse.REPEAT);
    }

    void rowOfBytes(
            MethodDescriptor<?, ?> method,
            LeaderRpcHandler answers,
            MessageFlow messages,
            NoLeaderResponse withoutLeader) {
        rows.put(String.valueOf(method.getBareMethodName()), new LeaderOnlyRpcMethod(answers, messages, withoutLeader));
    }

    @SuppressWarnings("unchecked") // The marshaller's prototype has the request type Q.
    <Q> void row(
            MethodDescriptor<Q, ?> method,
            LeaderRpcHandler.OfRequest<Q> answers,
            MessageFlow messages,
            NoLeaderResponse withoutLeader) {
        Object request = ((PrototypeMarshaller<Q>) method.getRequestMarshaller()).getMessagePrototype();
        Parser<Q> parser = (Parser<Q>) ((MessageLite) request).getParserForType();
        rowOfBytes(method, LeaderRpcHandler.reading(parser, answers), messages, withoutLeader);
    }
}
