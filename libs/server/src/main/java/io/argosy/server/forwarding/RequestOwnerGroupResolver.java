package io.argosy.server.forwarding;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.argosy.proto.v1.RenewLeasesRequest;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.Resource;
import io.argosy.server.rocketmq.IncomingCall;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.ClientRpcMethod;
import io.argosy.wire.protocol.RequestNamespaceResolver;
import io.argosy.wire.route.HandleBrokerGroupParser;
import io.argosy.wire.route.RouteEncoder;
import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Determines which broker group must handle a request. Each queue, handle and transaction belongs to one broker group,
 * even if its topic spans several.
 *
 * @param topic the request's topic, or empty if it has none
 * @param named matches the name of the broker group that the request refers to; matches nothing if it refers to none
 */
public record RequestOwnerGroupResolver(String topic, Predicate<String> named) {

    private static final RequestOwnerGroupResolver UNKNOWN = new RequestOwnerGroupResolver("", group -> false);

    /**
     * Returns the destination of a request. An unparsable request has no specific destination, and the broker that gets
     * it reports the error.
     */
    public static RequestOwnerGroupResolver of(IncomingCall call) {
        RequestOwnerGroupResolver of = of(call.method(), call.request());
        // The topic name in a send request does not include the client's namespace yet.
        return new RequestOwnerGroupResolver(Namespaces.join(call.namespace(), of.topic), of.named);
    }

    public static RequestOwnerGroupResolver of(ClientRpcMethod method, ByteString request) {
        try {
            return method == ClientRpcMethod.SEND_MESSAGE
                    ? new RequestOwnerGroupResolver(RequestNamespaceResolver.topicOfSend(request), group -> false)
                    : of(method.read(request));
        } catch (IOException e) {
            return UNKNOWN;
        }
    }

    /** Finds the queue, handle and topic by field name, which is the same in all request types. */
    private static RequestOwnerGroupResolver of(Message request) {
        if (request instanceof AckMessageRequest ack) {
            return ack.getEntriesCount() == 0
                    ? UNKNOWN
                    : receipt(ack.getTopic(), ack.getEntries(0).getReceiptHandle());
        }
        if (request instanceof RenewLeasesRequest renew) {
            return renew.getReceiptHandlesCount() == 0
                    ? UNKNOWN
                    : receipt(renew.getTopic(), renew.getReceiptHandles(0));
        }
        Optional<MessageQueue> queue = field(request, "message_queue", MessageQueue.class);
        if (queue.isPresent()) {
            return queue(queue.get());
        }
        Resource topic = field(request, "topic", Resource.class).orElse(Resource.getDefaultInstance());
        return field(request, "receipt_handle", String.class)
                .map(handle -> receipt(topic, handle))
                .or(() -> field(request, "transaction_id", String.class)
                        .or(() -> field(request, "recall_handle", String.class))
                        .map(handle -> waiting(topic, handle)))
                .orElseGet(() -> anywhere(topic));
    }

    private static <T> Optional<T> field(Message request, String name, Class<T> type) {
        return Optional.ofNullable(request.getDescriptorForType().findFieldByName(name))
                .map(request::getField)
                .filter(type::isInstance)
                .map(type::cast);
    }

    private static RequestOwnerGroupResolver anywhere(Resource topic) {
        return new RequestOwnerGroupResolver(topic.getName(), group -> false);
    }

    /**
     * Matches by the queue's broker name, which clients copy from the route. It names a broker group or one of its
     * replicas.
     */
    private static RequestOwnerGroupResolver queue(MessageQueue queue) {
        String broker = queue.getBroker().getName();
        return new RequestOwnerGroupResolver(
                queue.getTopic().getName(), group -> broker.equals(group) || broker.startsWith(group + "/"));
    }

    private static RequestOwnerGroupResolver receipt(Resource topic, String handle) {
        int mark = HandleBrokerGroupParser.ofReceipt(handle);
        return new RequestOwnerGroupResolver(
                topic.getName(), group -> mark != 0 && mark == HandleBrokerGroupParser.mark(group));
    }

    private static RequestOwnerGroupResolver waiting(Resource topic, String handle) {
        Optional<String> origin = HandleBrokerGroupParser.ofPending(handle);
        return new RequestOwnerGroupResolver(topic.getName(), group -> origin.equals(Optional.of(group)));
    }

    /** Returns the broker group that the request refers to, or empty if there is none or it no longer exists. */
    public Optional<BrokerGroup> named(List<BrokerGroup> groups) {
        return groups.stream().filter(group -> named.test(group.name())).findFirst();
    }

    /**
     * Selects a broker group: the one that the request refers to, otherwise one that has or would create the topic,
     * otherwise any. Returns empty if there are no broker groups.
     */
    public Optional<BrokerGroup> in(RouteSource routes) {
        List<BrokerGroup> groups = routes.groups();
        if (groups.size() <= 1) {
            return groups.stream().findFirst();
        }
        return named(groups)
                .or(() -> answering(
                        routes.places(topic).stream().map(TopicQueues::group).toList()))
                .or(() -> RouteEncoder.creator(topic, groups).filter(BrokerGroup::available))
                .or(() -> answering(groups));
    }

    private static Optional<BrokerGroup> answering(List<BrokerGroup> groups) {
        return groups.stream().min(BrokerGroup.PREFERRED_FIRST);
    }
}
