package io.argosy.broker.leader;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.argosy.broker.leader.consume.Consuming;
import io.argosy.broker.leader.core.ClientCall;
import io.argosy.broker.leader.core.ClientCall.Messages;
import io.argosy.broker.leader.core.ClientCall.WithoutLeader;
import io.argosy.broker.leader.core.GroupLeadership;
import io.argosy.broker.leader.core.LeaderCall;
import io.argosy.broker.leader.core.Proposals;
import io.argosy.broker.leader.core.TopicUse;
import io.argosy.broker.leader.publish.SendMessage;
import io.argosy.broker.leader.publish.SendTogether;
import io.argosy.broker.leader.publish.TopicDoor;
import io.argosy.broker.leader.remoting.EnsureTopic;
import io.argosy.broker.leader.remoting.Letters;
import io.argosy.broker.leader.remoting.Members;
import io.argosy.broker.leader.remoting.QueueLocks;
import io.argosy.broker.leader.share.SharedQueues;
import io.argosy.broker.leader.timer.Delays;
import io.argosy.broker.leader.timer.EndTransaction;
import io.argosy.broker.leader.timer.EndTransactions;
import io.argosy.broker.leader.timer.RecallMessage;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.ClassicGrpc;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.util.HashMap;
import java.util.Map;

/**
 * The calls of clients that the leader answers, a row for each: what answers it, which way it carries messages, for
 * which there are quotas, and what the client hears without a leader. To which broker group a call goes stands in its
 * request ({@link io.argosy.server.forwarding.Destination}). What any replica answers is in
 * {@link io.argosy.server.rocketmq.LocalCalls}.
 */
final class ClientCalls {

    private final Map<String, ClientCall> rows = new HashMap<>();

    ClientCalls(Leading.Parts parts, Leading leading, TopicDoor topicDoor, Delays delays, Members members) {
        ReplicatedState state = parts.state();
        Proposals proposals = leading.proposals();
        GroupLeadership leadership = leading.leadership();
        TopicUse uses = leading.uses();
        Consuming consuming = leading.consuming();
        rowOfBytes(
                MessagingServiceGrpc.getSendMessageMethod(),
                new SendMessage(proposals, topicDoor, delays, parts.clock()),
                Messages.IN,
                WithoutLeader.SEND_AGAIN);
        row(
                CallsGrpc.getSendTogetherMethod(),
                new SendTogether(proposals, topicDoor, state.features(), consuming.inputs(), parts.clock()),
                Messages.IN,
                WithoutLeader.REPEAT);
        row(MessagingServiceGrpc.getRecallMessageMethod(), new RecallMessage(proposals, uses, delays, parts.clock()));
        EndTransaction endTransaction = new EndTransaction(leading.transactionEnds(), uses);
        row(MessagingServiceGrpc.getEndTransactionMethod(), endTransaction);
        row(CallsGrpc.getEndTransactionsMethod(), new EndTransactions(endTransaction));

        rowOfBytes(
                MessagingServiceGrpc.getReceiveMessageMethod(),
                consuming.receiveMessage(),
                Messages.OUT,
                WithoutLeader.NO_MESSAGE);
        rowOfBytes(
                MessagingServiceGrpc.getPullMessageMethod(),
                consuming.pullMessage(),
                Messages.OUT,
                WithoutLeader.REPEAT);
        rowOfBytes(MessagingServiceGrpc.getAckMessageMethod(), consuming.ackMessage());
        rowOfBytes(CallsGrpc.getRenewLeasesMethod(), consuming.renewLeases());
        rowOfBytes(MessagingServiceGrpc.getForwardMessageToDeadLetterQueueMethod(), consuming.forwardToDeadLetters());
        rowOfBytes(MessagingServiceGrpc.getChangeInvisibleDurationMethod(), consuming.changeInvisibleDuration());
        rowOfBytes(MessagingServiceGrpc.getUpdateOffsetMethod(), consuming.updateOffset());
        rowOfBytes(MessagingServiceGrpc.getGetOffsetMethod(), consuming.getOffset());
        rowOfBytes(MessagingServiceGrpc.getQueryOffsetMethod(), consuming.queryOffset());
        SharedQueues.Groups groups = new SharedQueues.Groups(
                state.progress()::groups, () -> state.features().isOn(Feature.KNOWN_SHARERS), consuming::withGroup);
        SharedQueues sharedQueues = new SharedQueues(state.topics(), groups, uses, leadership, parts.timers());
        row(CallsGrpc.getShareQueuesMethod(), (context, request, sink) -> {
            sharedQueues.handle(context, request, sink);
            consuming.subscribed(request.getGroup(), request.getTopic());
        });

        row(ClassicGrpc.getWatchMembersMethod(), (context, request, sink) -> {
            String group = request.getGroup().getName();
            // Members checks the permissions, and throws if one is missing.
            members.handle(
                    context,
                    request,
                    sink,
                    () -> leading.offsetConsumers().remotingConsumerAdmitted(context, group, request.getMode()));
            request.getTopicsList().forEach(topic -> consuming.subscribed(group, topic.getName()));
        });
        row(ClassicGrpc.getLockQueuesMethod(), new QueueLocks(uses, leadership, parts.timers(), members.published()));
        row(ClassicGrpc.getEnsureTopicMethod(), new EnsureTopic(topicDoor));
        row(
                ClassicGrpc.getBuryCopyMethod(),
                new Letters(
                        uses,
                        state.topics(),
                        proposals,
                        leading.retention(),
                        parts.topicDefaults().retention(),
                        parts.clock()),
                Messages.IN,
                WithoutLeader.REPEAT);
    }

    /** By bare name of the method. */
    Map<String, ClientCall> rows() {
        return Map.copyOf(rows);
    }

    private <Q> void row(MethodDescriptor<Q, ?> method, LeaderCall.OfRequest<Q> answers) {
        row(method, answers, Messages.NONE, WithoutLeader.REPEAT);
    }

    private void rowOfBytes(MethodDescriptor<?, ?> method, LeaderCall answers) {
        rowOfBytes(method, answers, Messages.NONE, WithoutLeader.REPEAT);
    }

    private void rowOfBytes(
            MethodDescriptor<?, ?> method, LeaderCall answers, Messages messages, WithoutLeader withoutLeader) {
        rows.put(String.valueOf(method.getBareMethodName()), new ClientCall(answers, messages, withoutLeader));
    }

    @SuppressWarnings("unchecked") // The prototype is a request of the method.
    private <Q> void row(
            MethodDescriptor<Q, ?> method,
            LeaderCall.OfRequest<Q> answers,
            Messages messages,
            WithoutLeader withoutLeader) {
        Object request = ((PrototypeMarshaller<Q>) method.getRequestMarshaller()).getMessagePrototype();
        Parser<Q> parser = (Parser<Q>) ((MessageLite) request).getParserForType();
        rowOfBytes(method, LeaderCall.reading(parser, answers), messages, withoutLeader);
    }
}
