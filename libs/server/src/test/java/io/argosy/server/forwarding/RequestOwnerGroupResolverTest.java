package io.argosy.server.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.argosy.proto.v2.AckMessageEntry;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.Broker;
import io.argosy.proto.v2.ChangeInvisibleDurationRequest;
import io.argosy.proto.v2.EndTransactionRequest;
import io.argosy.proto.v2.ForwardMessageToDeadLetterQueueRequest;
import io.argosy.proto.v2.GetOffsetRequest;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.QueryOffsetRequest;
import io.argosy.proto.v2.QueryRouteRequest;
import io.argosy.proto.v2.RecallMessageRequest;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.UpdateOffsetRequest;
import io.argosy.wire.protocol.ClientRpcMethod;
import io.argosy.wire.route.HandleBrokerGroupParser;
import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.Replica;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Three broker groups; the topic is in the second, which is down, and in the third. */
final class RequestOwnerGroupResolverTest {

    private static final Resource TOPIC =
            Resource.newBuilder().setName("orders").build();

    private static final RouteSource ROUTES = new RouteSource() {
        @Override
        public List<BrokerGroup> allBrokerGroups() {
            return List.of(group("g1", true), group("g2", false), group("g3", true));
        }

        @Override
        public List<TopicQueues> queuesPerBrokerGroup(String topic) {
            return topic.equals("orders")
                    ? List.of(
                            new TopicQueues(allBrokerGroups().get(1), 1, List.of()),
                            new TopicQueues(allBrokerGroups().get(2), 1, List.of()))
                    : List.of();
        }
    };

    private static BrokerGroup group(String name, boolean connected) {
        return new BrokerGroup(
                name,
                Optional.empty(),
                1,
                Optional.of(1),
                List.of(new Replica(1, "127.0.0.1", 1, "admin", connected)),
                Optional.empty());
    }

    private static Optional<String> group(ClientRpcMethod method, ByteString request) {
        return RequestOwnerGroupResolver.of(method, request).resolve(ROUTES).map(BrokerGroup::name);
    }

    private static ByteString receiveRequest(String broker) {
        return ReceiveMessageRequest.newBuilder()
                .setMessageQueue(MessageQueue.newBuilder()
                        .setTopic(TOPIC)
                        .setBroker(Broker.newBuilder().setName(broker)))
                .build()
                .toByteString();
    }

    @Test
    void requestNamingAQueueResolvesToTheBrokerGroupOfThatQueue() {
        assertThat(group(ClientRpcMethod.RECEIVE_MESSAGE, receiveRequest("g2"))).hasValue("g2");
        assertThat(group(ClientRpcMethod.RECEIVE_MESSAGE, receiveRequest("g1/3")))
                .hasValue("g1");
    }

    /** Only g1 lacks the topic, so that its name alone leads there. */
    @Test
    void handleResolvesToTheBrokerGroupThatIssuedIt() {
        byte[] receipt = new byte[50];
        ByteBuffer.wrap(receipt).putLong(38, (long) HandleBrokerGroupParser.groupHash("g1") << 44);
        byte[] waiting = new byte[40];
        waiting[21] = 2;
        waiting[22] = 'g';
        waiting[23] = '1';
        String ofReceipt = Base64.getUrlEncoder().encodeToString(receipt);
        String ofWaiting = Base64.getUrlEncoder().encodeToString(waiting);
        MessageQueue queue = MessageQueue.newBuilder()
                .setTopic(TOPIC)
                .setBroker(Broker.newBuilder().setName("g1"))
                .build();

        for (Message request : List.of(
                PullMessageRequest.newBuilder().setMessageQueue(queue).build(),
                UpdateOffsetRequest.newBuilder().setMessageQueue(queue).build(),
                GetOffsetRequest.newBuilder().setMessageQueue(queue).build(),
                QueryOffsetRequest.newBuilder().setMessageQueue(queue).build(),
                AckMessageRequest.newBuilder()
                        .setTopic(TOPIC)
                        .addEntries(AckMessageEntry.newBuilder().setReceiptHandle(ofReceipt))
                        .build(),
                ChangeInvisibleDurationRequest.newBuilder()
                        .setTopic(TOPIC)
                        .setReceiptHandle(ofReceipt)
                        .build(),
                ForwardMessageToDeadLetterQueueRequest.newBuilder()
                        .setTopic(TOPIC)
                        .setReceiptHandle(ofReceipt)
                        .build(),
                EndTransactionRequest.newBuilder()
                        .setTopic(TOPIC)
                        .setTransactionId(ofWaiting)
                        .build(),
                RecallMessageRequest.newBuilder()
                        .setTopic(TOPIC)
                        .setRecallHandle(ofWaiting)
                        .build())) {
            String type = request.getDescriptorForType().getName();
            ClientRpcMethod method =
                    ClientRpcMethod.findByName(type.replace("Request", "")).orElseThrow();
            assertThat(group(method, request.toByteString())).as(type).hasValue("g1");
        }
    }

    @Test
    void requestWithoutABrokerGroupGoesToAResponsiveGroupThatHasTheTopic() {
        assertThat(group(ClientRpcMethod.RECEIVE_MESSAGE, receiveRequest(""))).hasValue("g3");
        assertThat(group(
                        ClientRpcMethod.RECALL_MESSAGE,
                        RecallMessageRequest.newBuilder()
                                .setTopic(TOPIC)
                                .setRecallHandle("no handle")
                                .build()
                                .toByteString()))
                .hasValue("g3");
        assertThat(group(
                        ClientRpcMethod.QUERY_ROUTE,
                        QueryRouteRequest.newBuilder().setTopic(TOPIC).build().toByteString()))
                .hasValue("g3");
        assertThat(group(
                        ClientRpcMethod.SEND_MESSAGE,
                        SendMessageRequest.newBuilder()
                                .addMessages(
                                        io.argosy.proto.v2.Message.newBuilder().setTopic(TOPIC))
                                .build()
                                .toByteString()))
                .hasValue("g3");
        assertThat(group(ClientRpcMethod.SEND_MESSAGE, ByteString.copyFromUtf8("no request")))
                .hasValue("g1");
    }
}
