package io.argosy.broker.leader.consume;

import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.parse;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.leader.consume.ConsumingFixture.TOPIC_ID;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnknownFieldSet;
import io.argosy.broker.leader.consume.ConsumerGroupAdmin.ResetMode;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.protocol.rocketmq.LeaderRpcHandler;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.ConsumerGroupSettings.Pause;
import io.argosy.broker.state.command.ConsumerGroupSettings.StartPosition;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.GetOffsetRequest;
import io.argosy.proto.v2.GetOffsetResponse;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.UpdateOffsetRequest;
import io.argosy.proto.v2.UpdateOffsetResponse;
import io.argosy.wire.protocol.ClientRpcMethod;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Where pull and remoting consumers start and continue after an operator has changed their group or topic. */
class OffsetConsumingTest {

    private static final Resource GROUP = resource("g");

    enum Protocol {
        PULL(UnknownFieldSet.getDefaultInstance()),
        REMOTING(UnknownFieldSet.newBuilder()
                .addField(1000, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                .build());

        private final ByteString requestSuffix;

        Protocol(UnknownFieldSet fields) {
            requestSuffix = fields.toByteString();
        }
    }

    private final ConsumingFixture leader = new ConsumingFixture();

    private Sink call(Protocol protocol, LeaderRpcHandler handler, ClientRpcMethod method, MessageLite request) {
        Sink sink = new Sink(method, ByteString.EMPTY);
        handler.handle(leader.client("c"), request.toByteString().concat(protocol.requestSuffix), sink);
        leader.loop.runUntilIdle();
        return sink;
    }

    private Sink pull(Protocol protocol, long offset) {
        var request = PullMessageRequest.newBuilder()
                .setGroup(GROUP)
                .setMessageQueue(ConsumingFixture.queue(0))
                .setOffset(offset)
                .setBatchSize(10)
                .setLongPollingTimeout(Duration.newBuilder().setSeconds(5))
                .build();
        return call(protocol, GrpcCalls.pullMessage(leader.consumeService), ClientRpcMethod.PULL_MESSAGE, request);
    }

    private static long nextOffset(Sink pull) {
        return pull.pullResponses().stream()
                .filter(PullMessageResponse::hasNextOffset)
                .findFirst()
                .orElseThrow()
                .getNextOffset();
    }

    private void commit(Protocol protocol, int queueId, long offset) {
        var request = UpdateOffsetRequest.newBuilder()
                .setGroup(GROUP)
                .setMessageQueue(ConsumingFixture.queue(queueId))
                .setOffset(offset)
                .build();
        Sink sink =
                call(protocol, GrpcCalls.updateOffset(leader.consumeService), ClientRpcMethod.UPDATE_OFFSET, request);
        assertOk(parse(UpdateOffsetResponse.parser(), sink.responses.get(0)).getStatus());
    }

    private OptionalLong committedOffset(Protocol protocol, int queueId) {
        var request = GetOffsetRequest.newBuilder().setGroup(GROUP).setMessageQueue(ConsumingFixture.queue(queueId));
        Sink sink =
                call(protocol, GrpcCalls.getOffset(leader.consumeService), ClientRpcMethod.GET_OFFSET, request.build());
        GetOffsetResponse response = parse(GetOffsetResponse.parser(), sink.responses.get(0));
        assertThat(response.getStatus().getCode()).isIn(Code.OK, Code.OFFSET_NOT_FOUND);
        return response.getStatus().getCode() == Code.OK ? OptionalLong.of(response.getOffset()) : OptionalLong.empty();
    }

    private void configureGroup(Optional<StartPosition> start, Optional<Pause> pause) {
        ConsumerGroupSettings settings = new ConsumerGroupSettings(Optional.empty(), Optional.empty(), start, pause);
        leader.consumeService
                .dependencies()
                .proposer()
                .propose(
                        new ConfigureConsumerGroup(leader.loop.millis(), "g", settings),
                        outcome -> assertThat(outcome.isDone()).isTrue());
        leader.loop.runUntilIdle();
    }

    private void setStartPosition(StartPosition start) {
        configureGroup(Optional.of(start), Optional.empty());
    }

    /** The consumer has read 4 messages of a deleted topic. */
    private void recreateTopicWhileReading(Protocol protocol, int newMessages) {
        leader.publish(0, 4);
        assertThat(nextOffset(pull(protocol, 0))).isEqualTo(4);
        leader.recreateTopic();
        leader.publish(0, newMessages);
    }

    @ParameterizedTest
    @EnumSource
    void staleOffsetIsResetToTheStartOfARecreatedTopic(Protocol protocol) {
        recreateTopicWhileReading(protocol, 6);

        Sink stale = pull(protocol, 4);

        assertThat(stale.pullStatus().getCode())
                .isEqualTo(protocol == Protocol.REMOTING ? Code.OFFSET_NOT_FOUND : Code.PRECONDITION_FAILED);
        assertThat(nextOffset(stale)).isZero();
        assertThat(nextOffset(pull(protocol, 4))).as("after a lost response").isZero();
        assertThat(nextOffset(pull(protocol, 0))).isEqualTo(6);
        assertThat(pull(protocol, 4).pullStatus().getCode()).isEqualTo(Code.OK);
    }

    @ParameterizedTest
    @EnumSource
    void offsetBeyondTheEndOfARecreatedTopicIsResetToItsStart(Protocol protocol) {
        recreateTopicWhileReading(protocol, 2);

        assertThat(nextOffset(pull(protocol, 4))).isZero();
    }

    @Test
    void pullFromANewlyChosenOffsetSucceedsAfterTopicRecreation() {
        recreateTopicWhileReading(Protocol.PULL, 6);

        assertThat(pull(Protocol.PULL, 5).pullStatus().getCode()).isEqualTo(Code.OK);
    }

    @ParameterizedTest
    @EnumSource
    void staleCommitAfterTopicRecreationSkipsNoMessagesInAGroupStartingAtLatest(Protocol protocol) {
        setStartPosition(StartPosition.LATEST);
        recreateTopicWhileReading(protocol, 6);

        commit(protocol, 0, 4);

        assertThat(committedOffset(protocol, 0)).hasValue(0);
    }

    @ParameterizedTest
    @EnumSource
    void laggingCommitForADeletedTopicSkipsNothingInTheRecreatedTopic(Protocol protocol) {
        leader.publish(0, 4);
        pull(protocol, 3);
        leader.recreateTopic();
        leader.publish(0, 6);

        commit(protocol, 0, 2);

        assertThat(committedOffset(protocol, 0)).hasValue(0);
    }

    @Test
    void commitOnOneQueueOfANewSubscriptionLeavesOtherStartOffsetsUnset() {
        configureGroup(Optional.empty(), Optional.empty());
        leader.firstStoredMillis = leader.loop.millis() + 1000;
        for (int queueId : new int[] {0, 2}) {
            leader.publish(queueId, 5);
            leader.trim(queueId, 3);
        }
        leader.advanceTime(2000);
        assertThat(committedOffset(Protocol.REMOTING, 0)).isEmpty();
        commit(Protocol.REMOTING, 0, 5);

        assertThat(committedOffset(Protocol.REMOTING, 2)).isEmpty();
    }

    @Test
    void staleRemotingCommitHasNoEffectUntilTheConsumerReachesThatOffset() {
        recreateTopicWhileReading(Protocol.REMOTING, 2);
        pull(Protocol.REMOTING, 0);
        commit(Protocol.REMOTING, 0, 1);

        commit(Protocol.REMOTING, 0, 4);

        assertThat(committedOffset(Protocol.PULL, 0)).hasValue(1);
        leader.publish(0, 3);
        pull(Protocol.REMOTING, 2);
        commit(Protocol.REMOTING, 0, 4);
        assertThat(committedOffset(Protocol.PULL, 0)).hasValue(4);
    }

    @Test
    void remotingGroupStartsAtTheOldestMessageOfAnAddedQueue() {
        commit(Protocol.REMOTING, 0, 0);
        leader.firstStoredMillis = leader.loop.millis() + 1000;
        leader.publish(2, 5);
        leader.trim(2, 3);

        assertThat(committedOffset(Protocol.REMOTING, 2)).hasValue(3);
    }

    @Test
    void clientChoosesTheStartOffsetUnlessTheGroupHasAStartPosition() {
        leader.firstStoredMillis = leader.loop.millis() - 1000;
        leader.publish(2, 5);
        leader.trim(2, 3);
        commit(Protocol.REMOTING, 0, 0);
        assertThat(committedOffset(Protocol.REMOTING, 2)).isEmpty();

        setStartPosition(StartPosition.EARLIEST);

        assertThat(committedOffset(Protocol.REMOTING, 2)).hasValue(3);
    }

    @ParameterizedTest
    @EnumSource
    void latestStartPositionIsResolvedOnceForAllQueues(Protocol protocol) {
        leader.publish(0, 4);
        leader.publish(1, 2);
        setStartPosition(StartPosition.LATEST);

        assertThat(committedOffset(protocol, 0)).hasValue(4);

        leader.publish(1, 2);
        leader.restart();
        assertThat(committedOffset(protocol, 1)).hasValue(2);
    }

    @Test
    void groupStartingAtLatestGetsAllMessagesOfATopicCreatedLater() {
        setStartPosition(StartPosition.LATEST);
        leader.deleteTopic();
        leader.consumeService.startOffsets().onSubscribed("g", "topic");
        leader.createTopic();
        leader.publish(0, 1);

        assertThat(committedOffset(Protocol.PULL, 0)).hasValue(0);
    }

    @ParameterizedTest
    @EnumSource
    void seekBeforeTheFirstReadSetsTheStart(Protocol protocol) {
        leader.publish(0, 4);
        setStartPosition(StartPosition.EARLIEST);

        leader.consumeService.admin().seek("g", TOPIC_ID, ResetMode.SEEK, Map.of(0, 3L), outcome -> {});
        leader.loop.runUntilIdle();

        assertThat(committedOffset(protocol, 0)).hasValue(3);
    }

    @ParameterizedTest
    @CsvSource({"PULL, SEEK", "PULL, SKIP", "REMOTING, SEEK", "REMOTING, SKIP"})
    void commitsReduceLagAfterAnOffsetResetOfAnUnusedGroup(Protocol protocol, ResetMode move) {
        leader.publish(0, 4);
        leader.consumeService.admin().seek("g", TOPIC_ID, move, Map.of(0, 1L), outcome -> {});
        leader.loop.runUntilIdle();
        assertThat(lag()).isEqualTo(3);

        commit(protocol, 0, 3);

        assertThat(lag()).isEqualTo(1);
    }

    @Test
    void lagFollowsTheCommitsOfPullConsumersThatReplacedSimpleConsumers() {
        leader.publish(0, 1);
        String handle =
                leader.call("simple", ConsumingFixture.receiveRequest("g")).handle(0);
        leader.publish(0, 3);
        commit(Protocol.PULL, 0, 3);
        assertThat(lag()).as("while a message is in flight").isEqualTo(4);

        assertThat(leader.ackCode("g", handle)).isEqualTo(Code.OK);

        assertThat(lag()).isEqualTo(1);
    }

    @Test
    void commitBeyondTheEndHidesNoLaterMessageFromAPushConsumer() {
        leader.publish(0, 1);
        resetOffsetTo(ResetMode.SEEK, 1);
        commit(Protocol.REMOTING, 0, 1000);

        var waiting = leader.call("push", ConsumingFixture.pushRequest("g"));
        leader.publish(0, 1);

        assertThat(waiting.ids()).containsExactly("M0-1");
    }

    @Test
    void pullCommitBeyondTheEndSkipsNothingForConsumersThatHaveAPosition() {
        leader.publish(0, 1);
        assertThat(leader.call("simple", ConsumingFixture.receiveRequest("g")).ids())
                .hasSize(1);
        leader.publish(0, 2);
        resetOffsetTo(ResetMode.SEEK, 2); // This also unloads the subscription.

        commit(Protocol.PULL, 0, 1000);

        assertThat(leader.call("push", ConsumingFixture.pushRequest("g")).ids()).containsExactly("M0-2");
    }

    @Test
    void firstPullConsumerContinuesAfterSimpleConsumersAndSkipsNothingForThem() {
        leader.publish(0, 1);
        String handle =
                leader.call("simple", ConsumingFixture.receiveRequest("g")).handle(0);
        assertThat(leader.ackCode("g", handle)).isEqualTo(Code.OK);
        leader.publish(0, 3);

        assertThat(committedOffset(Protocol.PULL, 0)).hasValue(1);
        commit(Protocol.PULL, 0, 3);

        assertThat(leader.call("push", ConsumingFixture.pushRequest("g")).ids())
                .containsExactly("M0-1", "M0-2", "M0-3");
    }

    @ParameterizedTest
    @CsvSource({
        "PULL, SEEK, true", "PULL, SKIP, true", "PULL, SEEK, false", "PULL, SKIP, false",
        "REMOTING, SEEK, true", "REMOTING, SKIP, true", "REMOTING, SEEK, false", "REMOTING, SKIP, false"
    })
    void commitBelowTheResetOffsetRewindsAllConsumerTypes(Protocol protocol, ResetMode move, boolean committedBefore) {
        leader.publish(0, 6);
        if (committedBefore) {
            commit(protocol, 0, 1);
        }
        resetOffsetTo(move, 5);
        pull(protocol, 5);

        commit(protocol, 0, 3);

        assertThat(committedOffset(Protocol.PULL, 0)).hasValue(3);
        assertThat(committedOffset(Protocol.REMOTING, 0)).hasValue(3);
        assertThat(lag()).isEqualTo(3);
        assertThat(leader.call("push", ConsumingFixture.pushRequest("g")).ids())
                .containsExactly("M0-3", "M0-4", "M0-5");
    }

    @Test
    void remotingCommitCanLowerAPullConsumersCommitAfterAnOffsetReset() {
        leader.publish(0, 6);
        resetOffsetTo(ResetMode.SEEK, 1);
        commit(Protocol.PULL, 0, 5);

        commit(Protocol.REMOTING, 0, 3);

        assertThat(committedOffset(Protocol.REMOTING, 0)).hasValue(3);
    }

    @Test
    void pullConsumerCommitDoesNotRewindRunningPushConsumers() {
        leader.publish(0, 6);
        resetOffsetTo(ResetMode.SEEK, 6);
        leader.call("push", ConsumingFixture.pushRequest("g"));

        commit(Protocol.PULL, 0, 3);

        assertThat(committedOffset(Protocol.PULL, 0)).hasValue(3);
        assertThat(lag()).isZero();
    }

    private void resetOffsetTo(ResetMode move, long offset) {
        leader.consumeService
                .admin()
                .seek(
                        "g",
                        TOPIC_ID,
                        move,
                        Map.of(0, offset),
                        outcome -> assertThat(outcome.isDone()).isTrue());
        leader.loop.runUntilIdle();
    }

    private long lag() {
        return leader.groupTable.group("g").orElseThrow().queues().stream()
                .mapToLong(QueueView::lag)
                .sum();
    }

    @Test
    void pausedPullConsumerGetsNoMessageAndNoError() {
        leader.publish(0, 4);
        configureGroup(Optional.empty(), Optional.of(new Pause(leader.loop.millis() + 2000, "")));

        Sink paused = pull(Protocol.PULL, 0);
        leader.advanceTime(2000);

        assertThat(paused.pullStatus().getCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
        assertThat(nextOffset(paused)).isZero();
        assertThat(nextOffset(pull(Protocol.PULL, 0))).isEqualTo(4);
    }
}
