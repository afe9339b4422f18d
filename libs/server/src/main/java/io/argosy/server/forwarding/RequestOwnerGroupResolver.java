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
 * Determines which broker group must handle a request. A topic can span several broker groups, but each queue, message
 * and transaction belongs to exactly one.
 *
 * @param topic the request's topic, or empty if it has none
 * @param ownerGroupMatcher tests whether the request refers to the broker group with the given name; always false if the request
 *     refers to no broker group
 */
public record RequestOwnerGroupResolver(String topic, Predicate<String> ownerGroupMatcher) {

    private static final RequestOwnerGroupResolver UNKNOWN = new RequestOwnerGroupResolver("", group -> false);

    /**
     * Extracts the topic and the target broker group from a call's request. An unparsable request may go to any broker
     * group, which then reports the error.
     */
    public static RequestOwnerGroupResolver of(IncomingCall call) {
        RequestOwnerGroupResolver of = of(call.method(), call.request());
        // The topic name in a send request does not include the client's namespace yet.
        return new RequestOwnerGroupResolver(Namespaces.join(call.namespace(), of.topic), of.ownerGroupMatcher);
    }

    public static RequestOwnerGroupResolver of(ClientRpcMethod method, ByteString request) {
        try {
            return method == ClientRpcMethod.SEND_MESSAGE
                    ? new RequestOwnerGroupResolver(RequestNamespaceResolver.topicOfSend(request), group -> false)
                    : of(method.parseRequest(request));
        } catch (IOException e) {
            return UNKNOWN;
        }
    }

    /**
     * Extracts the topic and the target broker group from a parsed request. The queue, receipt handle and similar
     * fields are looked up by protobuf field name, because all request types use the same names.
     */
    private static RequestOwnerGroupResolver of(Message request) {
        if (request instanceof AckMessageRequest ack) {
            return ack.getEntriesCount() == 0
                    ? UNKNOWN
                    : ofReceiptHandle(ack.getTopic(), ack.getEntries(0).getReceiptHandle());
        }
        if (request instanceof RenewLeasesRequest renew) {
            return renew.getReceiptHandlesCount() == 0
                    ? UNKNOWN
                    : ofReceiptHandle(renew.getTopic(), renew.getReceiptHandles(0));
        }
        Optional<MessageQueue> queue = findProtobufField(request, "message_queue", MessageQueue.class);
        if (queue.isPresent()) {
            return ofQueue(queue.get());
        }
        Resource topic = findProtobufField(request, "topic", Resource.class).orElse(Resource.getDefaultInstance());
        return findProtobufField(request, "receipt_handle", String.class)
                .map(handle -> ofReceiptHandle(topic, handle))
                .or(() -> findProtobufField(request, "transaction_id", String.class)
                        .or(() -> findProtobufField(request, "recall_handle", String.class))
                        .map(handle -> ofPendingMessageHandle(topic, handle)))
                .orElseGet(() -> ofAnyGroup(topic));
    }

    private static <T> Optional<T> findProtobufField(Message request, String name, Class<T> type) {
        return Optional.ofNullable(request.getDescriptorForType().findFieldByName(name))
                .map(request::getField)
                .filter(type::isInstance)
                .map(type::cast);
    }

    private static RequestOwnerGroupResolver ofAnyGroup(Resource topic) {
        return new RequestOwnerGroupResolver(topic.getName(), group -> false);
    }

    /**
     * Returns a resolver that selects the broker group that owns the queue. The owner is found through the queue's
     * broker name, which is the name of either a broker group or one of its replicas.
     */
    private static RequestOwnerGroupResolver ofQueue(MessageQueue queue) {
        String broker = queue.getBroker().getName();
        return new RequestOwnerGroupResolver(
                queue.getTopic().getName(), group -> broker.equals(group) || broker.startsWith(group + "/"));
    }

    private static RequestOwnerGroupResolver ofReceiptHandle(Resource topic, String handle) {
        int mark = HandleBrokerGroupParser.groupHashOfReceipt(handle);
        return new RequestOwnerGroupResolver(
                topic.getName(), group -> mark != 0 && mark == HandleBrokerGroupParser.groupHash(group));
    }

    private static RequestOwnerGroupResolver ofPendingMessageHandle(Resource topic, String handle) {
        Optional<String> origin = HandleBrokerGroupParser.groupOfPendingMessageHandle(handle);
        return new RequestOwnerGroupResolver(topic.getName(), group -> origin.equals(Optional.of(group)));
    }

    /** Returns the broker group that the request refers to, or empty if there is none or it no longer exists. */
    public Optional<BrokerGroup> brokerGroupReferencedByRequest(List<BrokerGroup> groups) {
        return groups.stream()
                .filter(group -> ownerGroupMatcher.test(group.name()))
                .findFirst();
    }

    /**
     * Selects the broker group that should handle the request, or returns empty if the cluster has none. In order of
     * preference, that is the one that the request names, one that hosts the topic, the one that would create the
     * topic, or any other.
     */
    public Optional<BrokerGroup> resolve(RouteSource routes) {
        List<BrokerGroup> groups = routes.allBrokerGroups();
        if (groups.size() <= 1) {
            return groups.stream().findFirst();
        }
        return brokerGroupReferencedByRequest(groups)
                .or(() -> preferredGroup(routes.queuesPerBrokerGroup(topic).stream()
                        .map(TopicQueues::group)
                        .toList()))
                .or(() -> RouteEncoder.brokerGroupForNewTopic(topic, groups).filter(BrokerGroup::available))
                .or(() -> preferredGroup(groups));
    }

    private static Optional<BrokerGroup> preferredGroup(List<BrokerGroup> groups) {
        return groups.stream().min(BrokerGroup.PREFERRED_FIRST);
    }
}
