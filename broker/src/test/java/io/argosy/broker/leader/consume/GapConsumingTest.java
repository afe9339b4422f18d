package io.argosy.broker.leader.consume;

import static io.argosy.broker.TestProtos.parse;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.RecordReader;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.leader.history.GapFixture;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import io.argosy.wire.protocol.ClientRpcMethod;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Consumers pass the gaps of compaction in a number of steps that does not depend on their length. */
class GapConsumingTest extends ConsumerGroupFixture {

    private static final int TOPIC = 1;

    enum Reader {
        PLAIN,
        TAG_FILTER,
        SQL_FILTER,
        FIFO
    }

    private Reader reader = Reader.PLAIN;

    private void createTopic(Reader used) {
        reader = used;
        leader.nowMillis.set(loop.millis());
        TopicType type = reader == Reader.FIFO ? TopicType.FIFO : TopicType.NORMAL;
        leader.commit(new CreateTopic(1, "orders", 1, Duration.ofDays(3), FullLogPolicy.DELETE_OLDEST, type));
        filters = Optional.of(Set.of());
    }

    private void send(String... ids) {
        for (String id : ids) {
            var system = propertiesWithId(id).setTag("paid");
            if (reader == Reader.FIFO) {
                system.setMessageType(MessageType.FIFO).setMessageGroup("key");
            }
            var message = textMessage("orders", system, "body").putUserProperties("color", "red");
            assertThat(leader.send(sendRequest(message)).getStatus().getCode()).isEqualTo(Code.OK);
        }
        loop.runUntilIdle();
    }

    private void remove(LongPredicate offsets) {
        GapFixture.remove(leader, TOPIC, range -> range.count() > 1 || offsets.test(range.baseOffset()));
        loop.runUntilIdle();
    }

    private FilterExpression.Builder filter() {
        return FilterExpression.newBuilder()
                .setType(reader == Reader.SQL_FILTER ? FilterType.SQL : FilterType.TAG)
                .setExpression(
                        reader == Reader.SQL_FILTER ? "color = 'red'" : reader == Reader.TAG_FILTER ? "paid" : "*");
    }

    private Sink receive(int count) {
        return receiveFrom(
                "orders",
                client("grpc-java"),
                ConsumingFixture.receiveRequest("g").setBatchSize(count).setFilterExpression(filter()));
    }

    /** Consumes without letting time pass, until a request has to wait. */
    private List<String> consumeAvailable() {
        List<String> ids = new ArrayList<>();
        Sink sink = receive(32);
        for (; sink.hasResponse(); sink = receive(32)) {
            ids.addAll(sink.ids());
            sink.messages().forEach(message -> assertThat(acknowledge(message)).isEqualTo(Code.OK));
        }
        sink.cancel();
        loop.runUntilIdle();
        return ids;
    }

    private void assertNoLag() {
        advanceTime(5);
        assertThat(lag()).isZero();
        assertThat(deadLetters()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(Reader.class)
    void sparseMessagesArriveOnce(Reader used) {
        createTopic(used);
        send(IntStream.range(0, 301).mapToObj(i -> "M" + i).toArray(String[]::new));
        remove(offset -> offset % 50 != 0 && offset != 51);

        assertThat(consumeAvailable()).containsExactly("M0", "M50", "M51", "M100", "M150", "M200", "M250", "M300");
        assertNoLag();
    }

    @Test
    void pushConsumerPassesUpToABillionOffsetsWithinASecond() {
        createTopic(Reader.PLAIN);
        send("first");
        GapFixture.appendOffsets(leader, TOPIC, LongRun.ENABLED ? 1_000_000_000 : 100_000_000);
        send("last");
        remove(offset -> false);

        assertTimeout(Duration.ofSeconds(1), () -> {
            Sink sink = receive(true);
            assertThat(sink.ids()).containsExactly("first", "last");
            sink.messages().forEach(this::acknowledge);
        });
        assertNoLag();
    }

    @ParameterizedTest
    @EnumSource(Reader.class)
    void longGapsTakeNoBitmapWhileAnEarlierMessageIsUnacknowledged(Reader used) {
        createTopic(used);
        send("held");
        Message held = receive(1).messages().get(0);
        for (String id : List.of("middle", "last")) {
            GapFixture.appendOffsets(leader, TOPIC, 20_000_000);
            send(id);
        }
        remove(offset -> false);

        List<String> ids = new ArrayList<>(consumeAvailable());
        assertThat(ids).hasSize(used == Reader.FIFO ? 0 : 2);
        advanceTime(1);
        assertThat(leader.groupTable
                        .copyProgress(new GroupQueueKey("g", TOPIC, 0))
                        .orElseThrow()
                        .ackedOffsetsMemoryBytes())
                .isLessThan(10_000);
        assertThat(acknowledge(held)).isEqualTo(Code.OK);
        ids.addAll(consumeAvailable());

        assertThat(ids).containsExactly("middle", "last");
        assertNoLag();
    }

    /** The blocked message group has more messages than the scheduler caches, so a second scan crosses the gap too. */
    @Test
    void fifoScansPassAGapInOneStepWhileAnEarlierMessageIsUnacknowledged() {
        createTopic(Reader.FIFO);
        send("held");
        Message held = receive(1).messages().get(0);
        String[] waiting = IntStream.range(0, 40).mapToObj(i -> "M" + i).toArray(String[]::new);
        send(waiting);
        GapFixture.appendOffsets(leader, TOPIC, 20_000_000);
        send("last");
        remove(offset -> false);

        long start = loop.submittedTaskCount();
        assertThat(consumeAvailable()).isEmpty();
        assertThat(loop.submittedTaskCount() - start).as("tasks while blocked").isLessThan(50);

        assertThat(acknowledge(held)).isEqualTo(Code.OK);
        assertThat(consumeAvailable()).hasSize(41).startsWith(waiting).endsWith("last");
        assertThat(loop.submittedTaskCount() - start).as("all tasks").isLessThan(1000);
        assertNoLag();
    }

    @ParameterizedTest
    @EnumSource(Reader.class)
    void removedMessageIsNeitherRedeliveredNorDeadLettered(Reader used) {
        createTopic(used);
        for (int attempts : new int[] {1, 5}) {
            setRetryPolicy(attempts, 1);
            long offset = leader.queues.maxOffset(TOPIC, 0);
            send("old" + attempts, "new" + attempts);
            assertThat(receive(1).ids()).containsExactly("old" + attempts);
            remove(removed -> removed == offset);

            advanceTime(15);

            assertThat(consumeAvailable()).containsExactly("new" + attempts);
            assertNoLag();
        }
    }

    @Test
    void removedMessageInFlightStillBlocksItsMessageGroupAfterALeaderChange() {
        createTopic(Reader.FIFO);
        send("old", "new");
        Message old = receive(1).messages().get(0);
        remove(offset -> offset == 0);
        term++;
        leadershipListeners.forEach(Runnable::run);

        assertThat(consumeAvailable()).isEmpty();
        assertThat(acknowledge(old)).isEqualTo(Code.OK);
        assertThat(consumeAvailable()).containsExactly("new");
    }

    @Test
    void removedMessageInARetryDelayBlocksNothingAfterALeaderChange() {
        createTopic(Reader.FIFO);
        send("old", "new");
        assertThat(nack(receive(true).messages().get(0), 3600, "grpc-java")).isEqualTo(Code.OK);
        advanceTime(1);
        remove(offset -> offset == 0);
        term++;
        leadershipListeners.forEach(Runnable::run);

        assertThat(consumeAvailable()).containsExactly("new");
    }

    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "TAG_FILTER", "SQL_FILTER"})
    void pullFromInsideAGapReturnsTheNextMessage(Reader used) {
        createTopic(used);
        GapFixture.appendOffsets(leader, TOPIC, 20_000_000);
        send("last");
        remove(offset -> false);
        var request = PullMessageRequest.newBuilder()
                .setGroup(resource("g"))
                .setMessageQueue(MessageQueue.newBuilder().setTopic(resource("orders")))
                .setOffset(5)
                .setFilterExpression(filter())
                .setBatchSize(10)
                .setLongPollingTimeout(com.google.protobuf.Duration.newBuilder().setSeconds(5));

        Sink sink = new Sink(ClientRpcMethod.PULL_MESSAGE, ByteString.EMPTY)
                .call(GrpcCalls.pullMessage(consumeService), client("c"), request.build(), loop);

        assertThat(sink.responses)
                .map(response -> parse(PullMessageResponse.parser(), response))
                .filteredOn(PullMessageResponse::hasMessage)
                .map(response -> response.getMessage().getSystemProperties().getMessageId())
                .containsExactly("last");
    }

    /** Kafka clients stall at a batch whose last records are missing, and some deliver markers. They get neither. */
    @Test
    void kafkaFetchHasOnlyWholeBatchesOfSurvivors() {
        var kafka = new RecordReadFixture();
        Stream.of("a", "b", "c", "d", "e").forEach(value -> kafka.publish(TestRecordBatch.of(value), 0));
        GapFixture.remove(kafka.leader, TOPIC, range -> range.baseOffset() != 1 && range.baseOffset() != 4);

        assertThat(kafka.fetch(RecordReadFixture.queueAt(0, 0)).outcome()).isEqualTo("1b 4e");
        assertThat(kafka.fetch(RecordReadFixture.queueAt(0, 2)).outcome()).isEqualTo("4e");
        assertThat(kafka.find(RecordReader.Target.TIME, 0).outcome()).startsWith("1@");
    }
}
