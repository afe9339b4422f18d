package io.argosy.server.forwarding;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.argosy.proto.v1.RenewLeasesRequest;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.Resource;
import io.argosy.server.rocketmq.IncomingCall;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.ClientMethod;
import io.argosy.wire.protocol.NamesInRequests;
import io.argosy.wire.route.RouteEncoder;
import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteSource.Group;
import io.argosy.wire.route.RouteSource.Place;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Which broker group a call belongs to, where there are several: queues, handles and transactions are those of one
 * group, also if their topic has places in others.
 *
 * @param topic that the call is about; empty if it names none
 * @param named tells the name of the group that the call itself names; false for all if it names none
 */
public record Destination(String topic, Predicate<String> named) {

    private static final Destination UNKNOWN = new Destination("", group -> false);

    /** Unknown if the request cannot be read: the broker then says what is wrong with it. */
    public static Destination of(IncomingCall call) {
        Destination of = of(call.method(), call.request());
        // A message that is sent has the name that its client uses.
        return new Destination(Namespaces.join(call.namespace(), of.topic), of.named);
    }

    public static Destination of(ClientMethod method, ByteString request) {
        try {
            return method == ClientMethod.SEND_MESSAGE
                    ? new Destination(NamesInRequests.topicOfSend(request), group -> false)
                    : of(method.read(request));
        } catch (IOException e) {
            return UNKNOWN;
        }
    }

    /** Requests name their queue, their handle and their topic in fields that are called the same in all methods. */
    private static Destination of(Message request) {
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

    private static Destination anywhere(Resource topic) {
        return new Destination(topic.getName(), group -> false);
    }

    /** Clients repeat the broker of the queue as the route told it: a group, or one replica of it. */
    private static Destination queue(MessageQueue queue) {
        String broker = queue.getBroker().getName();
        return new Destination(
                queue.getTopic().getName(), group -> broker.equals(group) || broker.startsWith(group + "/"));
    }

    private static Destination receipt(Resource topic, String handle) {
        int mark = HandleOrigin.ofReceipt(handle);
        return new Destination(topic.getName(), group -> mark != 0 && mark == HandleOrigin.mark(group));
    }

    private static Destination waiting(Resource topic, String handle) {
        Optional<String> origin = HandleOrigin.ofWaiting(handle);
        return new Destination(topic.getName(), group -> origin.equals(Optional.of(group)));
    }

    /** The group that the call itself names; empty if it names none, or one that is gone. */
    public Optional<Group> named(List<Group> groups) {
        return groups.stream().filter(group -> named.test(group.name())).findFirst();
    }

    /**
     * The group that the call names, else one that has the topic or would create it, else any; empty if there is none.
     */
    public Optional<Group> in(RouteSource routes) {
        List<Group> groups = routes.groups();
        if (groups.size() <= 1) {
            return groups.stream().findFirst();
        }
        return named(groups)
                .or(() -> answering(
                        routes.places(topic).stream().map(Place::group).toList()))
                .or(() -> RouteEncoder.creator(topic, groups).filter(Group::answers))
                .or(() -> answering(groups));
    }

    private static Optional<Group> answering(List<Group> groups) {
        return groups.stream().min(Group.FITTEST_FIRST);
    }
}
