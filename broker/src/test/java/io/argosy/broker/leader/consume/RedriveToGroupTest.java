package io.argosy.broker.leader.consume;

import static io.argosy.broker.TestProtos.ackEntry;
import static io.argosy.broker.TestProtos.parse;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.TestProtos.seconds;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.TestSettings;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.MoveResult;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.MoveStatus;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveGuard;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveOptions;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveResult;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.protocol.ClientRpcMethod;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Consumer group "g" fails and is the target of the redrive; consumer group "mail" must not see the copies. */
final class RedriveToGroupTest extends ConsumerGroupFixture {

    private TopicType type = TopicType.NORMAL;

    /** Leaves the queue as: a, b, a (only for g), b (only for g). */
    private void redriveTwoDeadLetters(TopicType topicType) {
        type = topicType;
        filters = Optional.of(Set.of());
        leader.commit(new CreateTopic(1, "orders", 1, Duration.ofDays(3), FullLogPolicy.DELETE_OLDEST, type));
        send("a");
        send("b");
        setRetryPolicy(1);
        assertThat(receive(false).messages()).hasSize(2);
        advanceTime(11);
        assertThat(deadLetters()).hasSize(2);

        List<RedriveResult> results = new ArrayList<>();
        consumeService
                .deadLetters()
                .redrive("g", MessageFilter.ALL, 100, new RedriveOptions(true, RedriveGuard.NONE), results::add);
        loop.runUntilIdle();
        assertThat(results).containsExactly(new RedriveResult(true, 2, ""));
    }

    private void send(String id) {
        SystemProperties.Builder properties = propertiesWithId(id).setTag("paid");
        if (type == TopicType.FIFO) {
            properties.setMessageType(MessageType.FIFO).setMessageGroup("order-42");
        }
        leader.send(sendRequest(textMessage("orders", properties, id)));
        loop.runUntilIdle();
    }

    private Sink receive(String group, boolean push, String tags) {
        Sink sink = new Sink();
        var request = push ? ConsumingFixture.pushRequest(group) : ConsumingFixture.receiveRequest(group);
        request.getMessageQueueBuilder().setTopic(resource("orders"));
        request.setFilterExpression(FilterExpression.newBuilder().setExpression(tags));
        GrpcCalls.receiveMessage(consumeService)
                .handle(client("grpc-java"), request.build().toByteString(), sink);
        advanceTime(6);
        return sink;
    }

    /** Receives and acknowledges until a receive times out; all deliveries must be first attempts. */
    private List<String> drain(String group, boolean push, String tags) {
        List<String> ids = new ArrayList<>();
        for (Sink sink = receive(group, push, tags);
                sink.receiveStatusCode() == Code.OK;
                sink = receive(group, push, tags)) {
            AckMessageRequest.Builder ack =
                    AckMessageRequest.newBuilder().setGroup(resource(group)).setTopic(resource("orders"));
            for (Message message : sink.messages()) {
                SystemProperties properties = message.getSystemProperties();
                assertThat(properties.getDeliveryAttempt()).isEqualTo(1);
                ids.add(properties.getMessageId());
                ack.addEntries(ackEntry(properties.getMessageId(), properties.getReceiptHandle()));
            }
            GrpcCalls.ackMessage(consumeService)
                    .handle(client("grpc-java"), ack.build().toByteString(), new Sink());
            loop.runUntilIdle();
        }
        return ids;
    }

    private long lag(String group) {
        return leader.groupTable.group(group).orElseThrow().queues().stream()
                .mapToLong(queue -> queue.lag())
                .sum();
    }

    private List<String> pull(String group, long offset, String tags) {
        Sink sink = new Sink(ClientRpcMethod.PULL_MESSAGE, ByteString.EMPTY);
        PullMessageRequest request = PullMessageRequest.newBuilder()
                .setGroup(resource(group))
                .setMessageQueue(MessageQueue.newBuilder().setTopic(resource("orders")))
                .setOffset(offset)
                .setFilterExpression(FilterExpression.newBuilder().setExpression(tags))
                .setBatchSize(2)
                .setLongPollingTimeout(seconds(5))
                .build();
        GrpcCalls.pullMessage(consumeService).handle(client("grpc-java"), request.toByteString(), sink);
        advanceTime(6);
        return sink.responses.stream()
                .map(bytes -> parse(PullMessageResponse.parser(), bytes))
                .filter(PullMessageResponse::hasMessage)
                .map(response -> response.getMessage().getSystemProperties().getMessageId())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"NORMAL,true,*", "NORMAL,false,*", "NORMAL,true,paid", "FIFO,true,*", "FIFO,false,*", "FIFO,true,paid"})
    void onlyTheTargetGroupReceivesRedrivenMessagesAfterAFailover(TopicType topicType, boolean push, String tags) {
        redriveTwoDeadLetters(topicType);
        send("c");
        failOver();

        assertThat(drain("mail", push, tags)).containsExactly("a", "b", "c");
        assertThat(drain("g", push, tags)).containsExactly("a", "b", "c");
        assertThat(lag("mail")).isZero();
        assertThat(lag("g")).isZero();
    }

    @Test
    void redrivenMessagesCauseNoLagOrDeadLettersInOtherGroups() {
        redriveTwoDeadLetters(TopicType.FIFO);
        leader.commit(new ConfigureConsumerGroup(1, "mail", TestSettings.groupWithMaxAttempts(1)));

        assertThat(drain("mail", true, "*")).containsExactly("a", "b");
        advanceTime(60);

        assertThat(lag("mail")).isZero();
        assertThat(leader.topics.topic("%DLQ%mail")).isEmpty();
    }

    @Test
    void redrivenMessagesDoNotDelayDeliveryToAnotherGroupInBackoff() {
        filters = Optional.of(Set.of());
        leader.commit(new CreateTopic(1, "orders", 1, Duration.ofDays(3), FullLogPolicy.DELETE_OLDEST, type));
        List.of("a", "b", "c", "d", "e", "f").forEach(this::send);
        setRetryPolicy(1);
        assertThat(receive(false).messages()).hasSize(6);
        advanceTime(11);
        for (int polls = 0; polls < 10; polls++) {
            receive("mail", false, "*");
        }
        consumeService
                .deadLetters()
                .redrive("g", MessageFilter.ALL, 100, new RedriveOptions(true, RedriveGuard.NONE), redriven -> {});
        advanceTime(11);
        assertThat(leader.queues.maxOffset(1, 0)).isEqualTo(12);

        assertThat(receive("mail", false, "*").ids()).hasSize(1);
    }

    @Test
    void redrivenMessageIsNeverDeadLetteredByAnotherGroup() {
        redriveTwoDeadLetters(TopicType.FIFO);
        assertThat(receive("mail", true, "*").ids()).containsExactly("a");
        List<MoveResult> results = new ArrayList<>();

        consumeService.deadLetters().deadLetter("mail", "orders", 0, 2, results::add);
        loop.runUntilIdle();

        assertThat(results).singleElement().satisfies(result -> {
            assertThat(result.outcome()).isEqualTo(MoveStatus.REFUSED);
            assertThat(result.problem()).contains("redriven to another consumer group");
        });
        assertThat(leader.topics.topic("%DLQ%mail").stream()
                        .flatMap(topic -> leader.messages(topic.topicId(), 0).stream()))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"*", "paid"})
    void pullsOfOtherGroupsSkipRedrivenMessages(String tags) {
        redriveTwoDeadLetters(TopicType.NORMAL);
        send("c");

        assertThat(pull("g", 2, tags)).startsWith("a", "b");
        assertThat(pull("TOOLS_CONSUMER", 2, tags)).startsWith("a", "b");
        assertThat(pull("mail", 2, tags)).containsExactly("c");
    }
}
