package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.Leading;
import io.argosy.broker.leader.consume.Consuming;
import io.argosy.broker.leader.share.SharedQueues;
import io.argosy.broker.protocol.rocketmq.ClientCall.Messages;
import io.argosy.broker.protocol.rocketmq.ClientCall.WithoutLeader;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v2.MessagingServiceGrpc;

/** The gRPC methods that consumers call. */
final class ConsumerCalls {

    private ConsumerCalls() {}

    static void register(ClientCalls calls, Leading leading) {
        Consuming consuming = leading.consuming();
        calls.rowOfBytes(
                MessagingServiceGrpc.getReceiveMessageMethod(),
                consuming.receiveMessage(),
                Messages.OUT,
                WithoutLeader.NO_MESSAGE);
        calls.rowOfBytes(
                MessagingServiceGrpc.getPullMessageMethod(),
                consuming.pullMessage(),
                Messages.OUT,
                WithoutLeader.REPEAT);
        calls.rowOfBytes(MessagingServiceGrpc.getAckMessageMethod(), consuming.ackMessage());
        calls.rowOfBytes(CallsGrpc.getRenewLeasesMethod(), consuming.renewLeases());
        calls.rowOfBytes(
                MessagingServiceGrpc.getForwardMessageToDeadLetterQueueMethod(), consuming.forwardToDeadLetters());
        calls.rowOfBytes(MessagingServiceGrpc.getChangeInvisibleDurationMethod(), consuming.changeInvisibleDuration());
        calls.rowOfBytes(MessagingServiceGrpc.getUpdateOffsetMethod(), consuming.updateOffset());
        calls.rowOfBytes(MessagingServiceGrpc.getGetOffsetMethod(), consuming.getOffset());
        calls.rowOfBytes(MessagingServiceGrpc.getQueryOffsetMethod(), consuming.queryOffset());
        SharedQueues sharedQueues = leading.sharedQueues();
        calls.row(CallsGrpc.getShareQueuesMethod(), (context, request, sink) -> {
            sharedQueues.handle(context, request, sink);
            consuming.subscribed(request.getGroup(), request.getTopic());
        });
    }
}
