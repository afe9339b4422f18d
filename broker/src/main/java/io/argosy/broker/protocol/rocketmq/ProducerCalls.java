package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.Leading;
import io.argosy.broker.leader.core.Proposals;
import io.argosy.broker.leader.core.TopicUse;
import io.argosy.broker.leader.publish.SendMessage;
import io.argosy.broker.leader.publish.SendTogether;
import io.argosy.broker.leader.publish.TopicDoor;
import io.argosy.broker.leader.timer.Delays;
import io.argosy.broker.leader.timer.EndTransaction;
import io.argosy.broker.leader.timer.EndTransactions;
import io.argosy.broker.leader.timer.RecallMessage;
import io.argosy.broker.protocol.rocketmq.ClientCall.Messages;
import io.argosy.broker.protocol.rocketmq.ClientCall.WithoutLeader;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v2.MessagingServiceGrpc;

/** The gRPC methods that producers call. */
final class ProducerCalls {

    private ProducerCalls() {}

    static void register(ClientCalls calls, Leading leading) {
        ReplicatedState state = leading.state();
        Proposals proposals = leading.proposals();
        TopicUse uses = leading.uses();
        TopicDoor topicDoor = leading.topicDoor();
        Delays delays = leading.delays();
        calls.rowOfBytes(
                MessagingServiceGrpc.getSendMessageMethod(),
                new SendMessage(proposals, topicDoor, delays, leading.clock()),
                Messages.IN,
                WithoutLeader.SEND_AGAIN);
        calls.row(
                CallsGrpc.getSendTogetherMethod(),
                new SendTogether(
                        proposals,
                        topicDoor,
                        state.features(),
                        leading.consuming().inputs(),
                        leading.clock()),
                Messages.IN,
                WithoutLeader.REPEAT);
        calls.row(
                MessagingServiceGrpc.getRecallMessageMethod(),
                new RecallMessage(proposals, uses, delays, leading.clock()));
        EndTransaction endTransaction = new EndTransaction(leading.transactionEnds(), uses);
        calls.row(MessagingServiceGrpc.getEndTransactionMethod(), endTransaction);
        calls.row(CallsGrpc.getEndTransactionsMethod(), new EndTransactions(endTransaction));
    }
}
