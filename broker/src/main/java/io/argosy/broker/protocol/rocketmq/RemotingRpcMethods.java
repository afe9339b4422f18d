package io.argosy.broker.protocol.rocketmq;

import static io.argosy.broker.protocol.rocketmq.LeaderOnlyRpcMethod.NoLeaderResponse.REPEAT;

import io.argosy.broker.api.DeadLetterWriteApi;
import io.argosy.broker.api.DeadLetterWriteApi.CopyRequest;
import io.argosy.broker.api.GroupMembershipApi;
import io.argosy.broker.api.GroupMembershipApi.WatchRequest;
import io.argosy.broker.api.MessagingApi;
import io.argosy.broker.api.QueueLockApi;
import io.argosy.broker.api.QueueLockApi.LockRequest;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.TopicCreator;
import io.argosy.broker.protocol.rocketmq.LeaderOnlyRpcMethod.MessageFlow;
import io.argosy.proto.v1.BuryCopyRequest;
import io.argosy.proto.v1.BuryCopyResponse;
import io.argosy.proto.v1.ClassicGrpc;
import io.argosy.proto.v1.EnsureTopicRequest;
import io.argosy.proto.v1.EnsureTopicResponse;
import io.argosy.proto.v1.LockQueuesRequest;
import io.argosy.proto.v1.LockQueuesResponse;
import io.argosy.proto.v1.WatchMembersRequest;
import io.argosy.proto.v1.WatchMembersResponse;
import io.argosy.proto.v2.Resource;
import io.argosy.wire.protocol.Statuses;
import java.time.Duration;
import java.util.List;

/**
 * Decodes the gRPC methods that only {@link ForwardingBrokerApi} calls, on behalf of remoting clients, and passes them to
 * the leader's implementation of the broker API.
 */
public final class RemotingRpcMethods {

    private RemotingRpcMethods() {}

    static void register(LeaderMethodTable calls, MessagingApi api) {
        calls.addMethod(ClassicGrpc.getWatchMembersMethod(), watchMembersHandler(api.members()));
        calls.addMethod(ClassicGrpc.getLockQueuesMethod(), lockQueuesHandler(api.queueLocks()));
        calls.addMethod(ClassicGrpc.getEnsureTopicMethod(), ensureTopicHandler(api.topicCreator()));
        calls.addMethod(
                ClassicGrpc.getBuryCopyMethod(), deadLetterCopyHandler(api.deadLetters()), MessageFlow.IN, REPEAT);
    }

    /** Returns the handler of the WatchMembers RPC, a long poll for changes to the members of a consumer group. */
    public static LeaderRpcHandler.ParsedRequestHandler<WatchMembersRequest> watchMembersHandler(
            GroupMembershipApi members) {
        return (context, request, sink) -> members.watch(
                context,
                new WatchRequest(
                        request.getGroup().getName(),
                        request.getMember(),
                        request.getConnection(),
                        request.getKnownList(),
                        request.getTopicsList().stream().map(Resource::getName).toList(),
                        request.getFiltersList(),
                        request.getMode(),
                        request.getReplicaId(),
                        request.getAddress(),
                        Duration.ofMillis(Integer.toUnsignedLong(request.getWaitMillis())),
                        request.getChangedConnection()),
                sink.unaryCallback(result -> WatchMembersResponse.newBuilder()
                        .setStatus(Statuses.OK)
                        .addAllMembers(result.members())
                        .addAllSought(result.offsetResets())
                        .build()));
    }

    /** Returns the handler of the LockQueues RPC, which locks or unlocks queues for one member of a consumer group. */
    public static LeaderRpcHandler.ParsedRequestHandler<LockQueuesRequest> lockQueuesHandler(QueueLockApi locks) {
        return (context, request, sink) -> {
            List<QueueName> queues = request.getQueuesList().stream()
                    .map(queue -> new QueueName(queue.getTopic().getName(), queue.getQueueId()))
                    .toList();
            var lock = new LockRequest(request.getGroup().getName(), request.getMember(), queues, request.getUnlock());
            LockQueuesResponse.Builder response =
                    LockQueuesResponse.newBuilder().setStatus(Statuses.OK);
            locks.lock(
                    context,
                    lock,
                    sink.unaryCallback(locked -> response.addAllLocked(locked).build()));
        };
    }

    private static LeaderRpcHandler.ParsedRequestHandler<EnsureTopicRequest> ensureTopicHandler(TopicCreator topics) {
        EnsureTopicResponse ok =
                EnsureTopicResponse.newBuilder().setStatus(Statuses.OK).build();
        return (context, request, sink) -> topics.createIfAbsent(
                context, request.getTopic().getName(), request.getQueueCount(), sink.unaryCallback(done -> ok));
    }

    /** Returns the handler of the BuryCopy RPC, which stores a copy of a message in a dead-letter queue. */
    public static LeaderRpcHandler.ParsedRequestHandler<BuryCopyRequest> deadLetterCopyHandler(
            DeadLetterWriteApi deadLetters) {
        BuryCopyResponse ok =
                BuryCopyResponse.newBuilder().setStatus(Statuses.OK).build();
        return (context, request, sink) -> deadLetters.copyToDlq(
                context,
                new CopyRequest(
                        request.getGroup().getName(),
                        new QueueName(request.getTopic().getName(), request.getQueueId()),
                        request.getOffset(),
                        request.getNamedOrigin().getName(),
                        request.getMessage().asReadOnlyByteBuffer(),
                        request.getAttempts(),
                        request.getReason(),
                        request.getSender()),
                sink.unaryCallback(done -> ok));
    }
}
