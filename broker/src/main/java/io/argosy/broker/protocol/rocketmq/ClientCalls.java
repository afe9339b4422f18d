package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.argosy.broker.leader.Leading;
import io.argosy.broker.protocol.rocketmq.ClientCall.Messages;
import io.argosy.broker.protocol.rocketmq.ClientCall.WithoutLeader;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.util.HashMap;
import java.util.Map;

/**
 * The table of the gRPC methods that only the leader serves. A row holds the method's handler, the direction in which it
 * carries messages (for quotas), and the response that a client gets if there is no leader. The request determines the
 * broker group ({@link io.argosy.server.forwarding.Destination}). The methods that every replica serves are in
 * {@link io.argosy.server.rocketmq.LocalCalls}.
 */
public final class ClientCalls {

    private final Map<String, ClientCall> rows = new HashMap<>();

    private ClientCalls() {}

    /** Returns the rows by bare method name. */
    public static Map<String, ClientCall> of(Leading leading) {
        ClientCalls calls = new ClientCalls();
        ProducerCalls.register(calls, leading);
        ConsumerCalls.register(calls, leading);
        RemotingCalls.register(calls, leading);
        return Map.copyOf(calls.rows);
    }

    <Q> void row(MethodDescriptor<Q, ?> method, LeaderCall.OfRequest<Q> answers) {
        row(method, answers, Messages.NONE, WithoutLeader.REPEAT);
    }

    void rowOfBytes(MethodDescriptor<?, ?> method, LeaderCall answers, Messages messages, WithoutLeader withoutLeader) {
        rows.put(String.valueOf(method.getBareMethodName()), new ClientCall(answers, messages, withoutLeader));
    }

    @SuppressWarnings("unchecked") // The prototype is a request of the method.
    <Q> void row(
            MethodDescriptor<Q, ?> method,
            LeaderCall.OfRequest<Q> answers,
            Messages messages,
            WithoutLeader withoutLeader) {
        Object request = ((PrototypeMarshaller<Q>) method.getRequestMarshaller()).getMessagePrototype();
        Parser<Q> parser = (Parser<Q>) ((MessageLite) request).getParserForType();
        rowOfBytes(method, LeaderCall.reading(parser, answers), messages, withoutLeader);
    }
}
