package io.argosy.broker;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.TestProtos.textMessage;

import com.google.protobuf.MessageLite;
import io.argosy.broker.api.RecallHandle;
import io.argosy.proto.v1.BuryCopyRequest;
import io.argosy.proto.v1.EndTransactionsRequest;
import io.argosy.proto.v1.EnsureTopicRequest;
import io.argosy.proto.v1.LockQueuesRequest;
import io.argosy.proto.v1.RenewLeasesRequest;
import io.argosy.proto.v1.SendTogetherRequest;
import io.argosy.proto.v1.SettledMessage;
import io.argosy.proto.v1.ShareQueuesRequest;
import io.argosy.proto.v1.WatchMembersRequest;
import io.argosy.proto.v2.AckMessageEntry;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.ChangeInvisibleDurationRequest;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.EndTransactionRequest;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.ForwardMessageToDeadLetterQueueRequest;
import io.argosy.proto.v2.GetOffsetRequest;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.QueryOffsetRequest;
import io.argosy.proto.v2.RecallMessageRequest;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.Settings;
import io.argosy.proto.v2.Subscription;
import io.argosy.proto.v2.SubscriptionEntry;
import io.argosy.proto.v2.TransactionResolution;
import io.argosy.proto.v2.UpdateOffsetRequest;
import java.util.Map;

/** One request for each leader-only RPC, for the topic "orders" and the consumer group "billing". */
final class ClientRequests {

    private ClientRequests() {}

    static final Resource TOPIC = resource("orders");
    static final Resource GROUP = resource("billing");
    static final MessageQueue QUEUE = MessageQueue.newBuilder().setTopic(TOPIC).build();
    static final Message MESSAGE =
            textMessage(propertiesWithId("m"), "a body").setTopic(TOPIC).build();
    static final Settings CONSUMER_SETTINGS = Settings.newBuilder()
            .setClientType(ClientType.PUSH_CONSUMER)
            .setSubscription(Subscription.newBuilder()
                    .setGroup(GROUP)
                    .addSubscriptions(SubscriptionEntry.newBuilder()
                            .setTopic(TOPIC)
                            .setExpression(FilterExpression.newBuilder().setExpression("*"))))
            .build();
    static final String PENDING_MESSAGE_HANDLE = new RecallHandle("g1", 1, 1, 1, "m").encode();
    static final EndTransactionRequest END_TRANSACTION_REQUEST = EndTransactionRequest.newBuilder()
            .setTransactionId(PENDING_MESSAGE_HANDLE)
            .setResolution(TransactionResolution.COMMIT)
            .build();

    static final Map<String, MessageLite> TOPIC_REQUESTS = Map.of(
            "SendMessage", SendMessageRequest.newBuilder().addMessages(MESSAGE).build(),
            "RecallMessage",
                    RecallMessageRequest.newBuilder()
                            .setRecallHandle(PENDING_MESSAGE_HANDLE)
                            .build(),
            "EndTransaction", END_TRANSACTION_REQUEST,
            "EndTransactions",
                    EndTransactionsRequest.newBuilder()
                            .addEnds(END_TRANSACTION_REQUEST)
                            .build(),
            "QueryOffset",
                    QueryOffsetRequest.newBuilder().setMessageQueue(QUEUE).build());

    static final Map<String, MessageLite> TOPIC_AND_GROUP_REQUESTS = Map.of(
            "ReceiveMessage",
            ReceiveMessageRequest.newBuilder()
                    .setGroup(GROUP)
                    .setMessageQueue(QUEUE)
                    .build(),
            "AckMessage",
            AckMessageRequest.newBuilder()
                    .setGroup(GROUP)
                    .setTopic(TOPIC)
                    .addEntries(AckMessageEntry.getDefaultInstance())
                    .build(),
            "ForwardMessageToDeadLetterQueue",
            ForwardMessageToDeadLetterQueueRequest.newBuilder()
                    .setGroup(GROUP)
                    .setTopic(TOPIC)
                    .build(),
            "ChangeInvisibleDuration",
            ChangeInvisibleDurationRequest.newBuilder()
                    .setGroup(GROUP)
                    .setTopic(TOPIC)
                    .build(),
            "PullMessage",
            PullMessageRequest.newBuilder()
                    .setGroup(GROUP)
                    .setMessageQueue(QUEUE)
                    .build(),
            "UpdateOffset",
            UpdateOffsetRequest.newBuilder()
                    .setGroup(GROUP)
                    .setMessageQueue(QUEUE)
                    .build(),
            "GetOffset",
            GetOffsetRequest.newBuilder().setGroup(GROUP).setMessageQueue(QUEUE).build(),
            "SendTogether",
            SendTogetherRequest.newBuilder()
                    .addMessages(MESSAGE)
                    .addSettled(SettledMessage.newBuilder()
                            .setGroup(GROUP.getName())
                            .setTopic(TOPIC.getName()))
                    .build(),
            "RenewLeases",
            RenewLeasesRequest.newBuilder()
                    .setGroup(GROUP)
                    .setTopic(TOPIC)
                    .addReceiptHandles("none")
                    .build(),
            "ShareQueues",
            ShareQueuesRequest.newBuilder()
                    .setGroup(GROUP.getName())
                    .setTopic(TOPIC.getName())
                    .setMember("a")
                    .build());

    /** Internal requests for the topics of remoting clients. No port serves them. */
    static final Map<String, MessageLite> REMOTING_TOPIC_REQUESTS = Map.of(
            "EnsureTopic",
            EnsureTopicRequest.newBuilder().setTopic(TOPIC).setQueueCount(4).build());

    /** Internal requests for the consumer groups of remoting clients. */
    static final Map<String, MessageLite> GROUP_REQUESTS = Map.of(
            "WatchMembers",
            WatchMembersRequest.newBuilder().setGroup(GROUP).build(),
            "LockQueues",
            LockQueuesRequest.newBuilder().setGroup(GROUP).build(),
            "BuryCopy",
            BuryCopyRequest.newBuilder().setGroup(GROUP).build());
}
