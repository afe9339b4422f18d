package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.Leading;
import io.argosy.broker.leader.consume.Consuming;
import io.argosy.broker.leader.remoting.Members;
import io.argosy.broker.protocol.rocketmq.ClientCall.Messages;
import io.argosy.broker.protocol.rocketmq.ClientCall.WithoutLeader;
import io.argosy.proto.v1.ClassicGrpc;

/** The gRPC methods that a replica calls at the leader on behalf of its remoting clients. */
final class RemotingCalls {

    private RemotingCalls() {}

    static void register(ClientCalls calls, Leading leading) {
        Consuming consuming = leading.consuming();
        Members members = leading.members();
        calls.row(ClassicGrpc.getWatchMembersMethod(), (context, request, sink) -> {
            String group = request.getGroup().getName();
            // Members checks the permissions, and throws if one is missing.
            members.handle(
                    context,
                    request,
                    sink,
                    () -> leading.offsetConsumers().remotingConsumerAdmitted(context, group, request.getMode()));
            request.getTopicsList().forEach(topic -> consuming.subscribed(group, topic.getName()));
        });
        calls.row(ClassicGrpc.getLockQueuesMethod(), leading.queueLocks());
        calls.row(ClassicGrpc.getEnsureTopicMethod(), leading.ensureTopic());
        calls.row(ClassicGrpc.getBuryCopyMethod(), leading.letters(), Messages.IN, WithoutLeader.REPEAT);
    }
}
