package io.argosy.broker.leading;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.argosy.broker.classic.EnsureTopic;
import io.argosy.broker.classic.Letters;
import io.argosy.broker.classic.Members;
import io.argosy.broker.classic.QueueLocks;
import io.argosy.broker.consume.Consuming;
import io.argosy.broker.due.Delays;
import io.argosy.broker.due.EndTransaction;
import io.argosy.broker.due.EndTransactions;
import io.argosy.broker.due.RecallMessage;
import io.argosy.broker.feature.Feature;
import io.argosy.broker.leader.ClientCall;
import io.argosy.broker.leader.ClientCall.Messages;
import io.argosy.broker.leader.ClientCall.WithoutLeader;
import io.argosy.broker.leader.GroupLeadership;
import io.argosy.broker.leader.LeaderCall;
import io.argosy.broker.leader.Proposals;
import io.argosy.broker.leader.TopicUse;
import io.argosy.broker.publish.SendMessage;
import io.argosy.broker.publish.SendTogether;
import io.argosy.broker.publish.TopicDoor;
import io.argosy.broker.replicated.ReplicatedState;
import io.argosy.broker.share.SharedQueues;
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
 * request ({@link io.argosy.wire.onward.Destination}). What any replica answers is in
 * {@link io.argosy.wire.plane.LocalCalls}.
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
