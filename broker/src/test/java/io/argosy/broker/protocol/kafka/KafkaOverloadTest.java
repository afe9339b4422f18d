package io.argosy.broker.protocol.kafka;

import static io.argosy.broker.protocol.kafka.ProduceHandlerTest.produce;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.state.records.RecordCodec;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.raft.ProposeResult;
import io.argosy.wire.testing.LongRun;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ProduceRequestData;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each limit that load can reach delays a connection, and keeps its order. */
class KafkaOverloadTest extends ProduceFixture {
    @Test
    void connectionsTakeTurnsAtAnOverloadedLog() {
        overloadLog();
        Client busy = new Client().send(one("t"), one("t"), one("t"));
        Client quiet = new Client().send(one("t"));
        endOverload();
        assertThat(busy.responses()).containsExactly("offset 0", "offset 2", "offset 3");
        assertThat(quiet.responses()).containsExactly("offset 1");
    }

    @ParameterizedTest
    @ValueSource(shorts = {0, 1, -1})
    void waitingRequestsOfADisconnectedClientAreStoredOnlyWithoutAcknowledgements(short acks) {
        overloadLog();
        ProduceRequestData request = one("t").setAcks(acks).setTimeoutMs(acks == 0 ? 1000 : 0);
        new Client()
                .send(request, request)
                .channel
                .pipeline()
                .fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        new Client().send(request).channel.finishAndReleaseAll();
        run(Duration.ofMinutes(1));
        endOverload();
        assertThat(leader.queues.appendedCount()).isEqualTo(acks == 0 ? 4 : 1);
    }

    @Test
    void requestPastItsTimeoutIsDroppedWithThoseBehindIt() {
        overloadLog();
        Client expired = new Client().send(one("t").setTimeoutMs(3000), one("t"));
        Client patient = new Client().send(one("t").setTimeoutMs(3001));
        run(Duration.ofSeconds(3));
        endOverload();
        assertThat(expired.responses()).containsExactly("NOT_ENOUGH_REPLICAS");
        assertThat(expired.channel.isOpen()).isFalse();
        assertThat(patient.responses()).containsExactly("offset 0");
    }

    @Test
    void anyNumberOfConnectionsWaitForMemoryUntilTheirOwnTimeout() {
        limits.requestBudget().forceReserve(1 << 20);
        Client expired = new Client().send(one("t").setTimeoutMs(30_000));
        for (int i = 0; i < 260; i++) {
            new Client().send(one("t").setAcks((short) 0));
        }
        timers.advance(Duration.ofMinutes(1));
        settle();
        limits.requestBudget().release(1 << 20);
        run(Duration.ofSeconds(1));
        assertThat(leader.queues.appendedCount()).isEqualTo(260);
        assertThat(expired.responses()).containsExactly("NOT_ENOUGH_REPLICAS");
    }

    @Test
    void requestForManyPartitionsWaitsForTheMemoryOfItsDecodedForm() {
        TestRecordBatch[] batches = new TestRecordBatch[100];
        Arrays.fill(batches, TestRecordBatch.of("a"));
        limits.requestBudget().forceReserve(2 << 20);
        new Client().send(produce("t", batches).setAcks((short) 0));
        // Others take all memory between the grant for the frame and its decoding.
        limits.requestBudget().release(2 << 20);
        limits.requestBudget().forceReserve(2 << 20);
        run(Duration.ofMinutes(1));
        assertThat(leader.queues.appendedCount()).isZero();
        limits.requestBudget().release(2 << 20);
        run(Duration.ofSeconds(1));
        assertThat(leader.queues.appendedCount()).isEqualTo(100);
    }

    @Test
    void topicThatCannotBePinnedYetDelaysItsBatches() {
        pinError = Optional.of(BrokerError.retryLater("not pinned yet"));
        Client client = new Client().send(one("t").setAcks((short) 0), one("t"));
        pinError = Optional.empty();
        run(Duration.ofMillis(100));
        assertThat(client.responses()).containsExactly("offset 1");
    }

    @Test
    void brieflyFullTopicDelaysBatchesWithoutSequenceNumbers() {
        fillTopic();
        Client client = new Client().send(one("t").setAcks((short) 0), one("t"), one("t"));
        assertThat(new Client()
                        .send(produce("t", ProduceHandlerTest.sequenced(0)))
                        .responses())
                .containsExactly("NOT_ENOUGH_REPLICAS");
        run(Duration.ofSeconds(9));
        leader.gate = Optional::empty;
        run(Duration.ofMillis(100));
        assertThat(client.responses()).containsExactly("offset 1", "offset 2");
    }

    @Test
    void topicThatStaysFullStopsNoOtherTopicAndResumesOnANewConnection() {
        fillTopic();
        Client client = new Client().send(one("t").setTimeoutMs(4000), one("t"), one("other"));
        run(Duration.ofSeconds(2));
        assertThat(client.responses()).containsExactly("NOT_ENOUGH_REPLICAS", "NOT_ENOUGH_REPLICAS", "offset 0");
        leader.gate = Optional::empty;
        assertThat(client.send(one("t"), one("t")).responses()).containsExactly("NOT_ENOUGH_REPLICAS");
        assertThat(client.channel.isOpen()).isFalse();
        assertThat(new Client().send(one("t")).responses()).containsExactly("offset 0");
    }

    @Test
    void topicThatStaysFullLosesNoOtherRecordsWithoutAcknowledgements() {
        fillTopic();
        Client client =
                new Client().send(one("t").setAcks((short) 0), one("other").setAcks((short) 0));
        run(Duration.ofSeconds(299));
        assertThat(leader.queues.appendedCount()).isZero();
        run(Duration.ofSeconds(1));
        assertThat(leader.queues.appendedCount()).isEqualTo(1);
        leader.gate = Optional::empty;
        client.send(one("t").setAcks((short) 0));
        assertThat(leader.queues.appendedCount()).isEqualTo(2);
    }

    private static TestRecordBatch tombstone() {
        return TestRecordBatch.of().add(1, new byte[] {'k'}, null).codec(RecordCodec.ZSTD);
    }

    private static TestRecordBatch tombstoneAndValue(int valueBytes) {
        return tombstone().add(1, new byte[] {'k'}, new byte[valueBytes]);
    }

    @Test
    void tombstonesDoNotWaitForAFullCompactedTopic() {
        leader.fillCompactedTopic("t");
        Client client = new Client()
                .send(produce("t", tombstone()), produce("t", tombstone().producer(7, 0, 0)));
        assertThat(client.responses()).containsExactly("offset 0", "offset 1");
    }

    @Test
    void tombstoneDoesNotOvertakeARejectedValueOfAnIdempotentProducer() {
        leader.fillCompactedTopic("t");
        Client client = new Client();
        for (int attempt = 0; attempt < 3; attempt++) {
            client.send(
                    produce("t", tombstoneAndValue(0).producer(7, 0, 0)),
                    produce("t", tombstone().producer(7, 0, 2)));
            assertThat(client.responses()).containsExactly("NOT_ENOUGH_REPLICAS", "NOT_ENOUGH_REPLICAS");
        }
    }

    /** If each poll decompressed the waiting batch, the request would fail as too large. */
    @Test
    void tombstoneDoesNotOvertakeAValueThatWaitedInVain() {
        leader.fillCompactedTopic("t");
        Client client = new Client().send(produce("t", tombstoneAndValue(4 << 20)), produce("t", tombstone()));
        assertThat(client.responses()).isEmpty();
        run(Duration.ofSeconds(11));
        assertThat(client.responses()).containsExactly("NOT_ENOUGH_REPLICAS", "NOT_ENOUGH_REPLICAS");
        assertThat(leader.queues.appendedCount()).isZero();
    }

    @Test
    void fullTopicHoldsOnlyAPartOfTheRequestMemory() {
        fillTopic();
        ProduceRequestData large = produce("t", TestRecordBatch.of("x".repeat(300_000)));
        assertThat(new Client().send(large).responses()).isEmpty();
        assertThat(new Client().send(large).responses()).containsExactly("NOT_ENOUGH_REPLICAS");
        run(Duration.ofSeconds(10));
    }

    @Test
    void noBatchOvertakesOneThatAFullDiskHasRejected() {
        leader.raft.rejectProposalsWith(new ProposeResult.Busy("disk full"));
        Client client = new Client().send(one("t"));
        leader.raft.acceptAllProposals();
        assertThat(client.send(one("t")).responses()).containsExactly("NOT_ENOUGH_REPLICAS", "NOT_ENOUGH_REPLICAS");
    }

    @Test
    void decompressionRunsInStepsOnItsOwnThreads() {
        ProduceRequestData large = produce("other", compressed(4 << 20));
        large.topicData().add(ProduceHandlerTest.topic("t", compressed(1)));
        Client busy = new Client().send(large);
        Client quiet = new Client().send(produce("t", compressed(1)));
        assertThat(leader.queues.appendedCount()).isZero();
        assertThat(quiet.responses()).containsExactly("offset 0");
        assertThat(busy.responses()).containsExactly("offset 0, offset 1");
    }

    @Test
    @LongRun
    void requestAboveTheDecompressionRateIsDelayedAndStoredCompletely() {
        TestRecordBatch[] batches = new TestRecordBatch[48];
        Arrays.fill(batches, compressed(4 << 20));
        Client client = new Client().send(produce("t", batches), one("t"));
        run(Duration.ofMillis(300));
        assertThat(client.responses()).isEmpty();
        run(Duration.ofSeconds(1));
        assertThat(client.responses()).containsExactly("offset 0, ".repeat(47) + "offset 0", "offset 1");
    }

    @Test
    void usersTakeTurnsAtTheValidators() {
        var executor = new RoundRobinExecutor(validatorTasks::add);
        List<String> turns = new ArrayList<>();
        Stream.of("a", "a", "a", "b", "b").forEach(user -> executor.execute(user, () -> turns.add(user)));
        settle();
        assertThat(turns).containsExactly("a", "b", "a", "b", "a");
    }

    private static TestRecordBatch compressed(int bytes) {
        return TestRecordBatch.of("x".repeat(bytes)).codec(RecordCodec.ZSTD);
    }

    private static ProduceRequestData one(String topic) {
        return produce(topic, TestRecordBatch.of("a"));
    }

    private void fillTopic() {
        leader.gate = LeaderFixture.rejectingWriteGate("t", "the reserve is full");
    }

    /** Reaches the limit of uncommitted bytes with one record, so that Raft rejects further proposals. */
    private void overloadLog() {
        leader.proposer.window().setBytesMax(1);
        leader.raft.pauseCommits();
        new Client().send(one("other"));
        leader.raft.rejectProposalsWith(new ProposeResult.Busy("overloaded"));
    }

    private void endOverload() {
        leader.raft.acceptAllProposals();
        leader.raft.resumeCommits();
        settle();
    }
}
