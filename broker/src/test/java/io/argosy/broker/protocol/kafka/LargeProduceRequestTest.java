package io.argosy.broker.protocol.kafka;

import static io.argosy.broker.protocol.kafka.ProduceHandlerTest.produce;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.raft.ProposeResult;
import io.argosy.wire.testing.LongRun;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests that are many times the size of the request memory. */
class LargeProduceRequestTest extends ProduceFixture {
    private static final TestRecordBatch SMALL = TestRecordBatch.of("a");

    @ParameterizedTest
    @ValueSource(shorts = {0, -1})
    void requestIsStoredBatchByBatchWithinTheMemoryLimit(short acks) {
        int count = LongRun.ENABLED ? 104 : 6;
        TestRecordBatch[] batches = new TestRecordBatch[count];
        Arrays.fill(batches, TestRecordBatch.of("x".repeat(1_000_000)));
        leader.raft.pauseCommits();
        Client client =
                new Client().send(produce("t", SMALL), produce("t", batches).setAcks(acks), produce("t", SMALL));
        leader.raft.resumeCommits();
        leader.raft.pauseCommits();
        run(Duration.ofMinutes(1));
        assertThat(limits.requestBudget().usedBytes()).isBetween(1_000_000L, 1L << 20);
        assertThat(client.channel.config().isAutoRead()).isFalse();
        leader.raft.resumeCommits();
        assertThat(client.responses())
                .isEqualTo(
                        acks == 0
                                ? List.of("offset 0", "offset 2")
                                : List.of("offset 0", "offset 1" + ", offset 0".repeat(count - 1), "offset 2"));
        assertThat(leader.queues.appendedCount()).isEqualTo(count + 2L);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 11})
    void onlyTheOversizedBatchFailsWhereverTheInputIsCut(int version) {
        ProduceRequestData request = withOversizedBatch(17_000_000);
        request.topicData().add(ProduceHandlerTest.topic("empty"));
        request.topicData().add(ProduceHandlerTest.topic("missing", SMALL));
        request.topicData().add(ProduceHandlerTest.topic("other", SMALL));
        if (Produce.API.isFlexible(version)) {
            var tag = new RawTaggedField(9, new byte[3]);
            request.unknownTaggedFields().add(tag);
            request.topicData().forEach(topic -> {
                topic.unknownTaggedFields().add(tag);
                topic.partitionData()
                        .forEach(partition -> partition.unknownTaggedFields().add(tag));
            });
        }
        Client client = new Client();
        client.version = version;
        byte[] frame = KafkaTestClient.frame(request, version, 7, "test");
        for (int at = 0; at < frame.length; ) {
            int length = at < 300 || frame.length - at <= 500 ? 1 : frame.length - 500 - at;
            client.channel.writeInbound(Unpooled.copiedBuffer(frame, at, length));
            at += length;
        }
        assertThat(client.send(produce("t", SMALL)).responses())
                .containsExactly(
                        "offset 0, MESSAGE_TOO_LARGE, offset 0, UNKNOWN_TOPIC_OR_PARTITION, offset 0", "offset 1");
    }

    @Test
    void oversizedBatchWithoutAcknowledgementLosesNoOtherRecords() {
        Client client = new Client().send(withOversizedBatch(6_000_000).setAcks((short) 0), produce("t", SMALL));
        assertThat(client.responses()).containsExactly("offset 1");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 1000})
    void fieldBeyondTheEndOfTheRequestClosesTheConnection(int missingBytes) {
        ByteBuf frame = Unpooled.wrappedBuffer(KafkaTestClient.frame(withOversizedBatch(6_000_000), 11, 7, ""));
        Client client = new Client();
        client.channel.writeInbound(frame.setInt(0, frame.getInt(0) - missingBytes));
        assertThat(client.responses()).isEmpty();
        assertThat(client.channel.isOpen()).isFalse();
    }

    @Test
    void errorWithoutAcknowledgementClosesTheConnectionOnlyAfterTheWholeRequest() {
        ProduceRequestData request = withOversizedBatch(6_000_000).setAcks((short) 0);
        request.topicData().iterator().next().partitionData().get(0).setIndex(-1);
        Client client = new Client().send(request, produce("t", SMALL));
        assertThat(client.responses()).isEmpty();
        assertThat(client.channel.isOpen()).isFalse();
        assertThat(leader.queues.appendedCount()).isEqualTo(1);
    }

    @Test
    void connectionThatClosesToKeepTheOrderRespondsFirst() {
        leader.raft.rejectProposalsWith(new ProposeResult.Busy("disk full"));
        Client client = new Client().send(produce("other", SMALL));
        leader.raft.acceptAllProposals();
        ProduceRequestData request = withOversizedBatch(6_000_000);
        request.topicData().add(ProduceHandlerTest.topic("other", SMALL));
        assertThat(client.send(request).responses())
                .containsExactly("NOT_ENOUGH_REPLICAS", "offset 0, MESSAGE_TOO_LARGE, offset 0, NOT_ENOUGH_REPLICAS");
        assertThat(client.channel.isOpen()).isFalse();
    }

    @Test
    void stalledSenderIsDisconnected() {
        Client client = new Client();
        client.channel.writeInbound(
                Unpooled.wrappedBuffer(KafkaTestClient.frame(withOversizedBatch(6_000_000), 11, 7, ""), 0, 1000));
        run(Duration.ofSeconds(29));
        assertThat(client.channel.isOpen()).isTrue();
        run(Duration.ofSeconds(1));
        assertThat(client.channel.isOpen()).isFalse();
    }

    private static ProduceRequestData withOversizedBatch(int bytes) {
        ProduceRequestData request = produce("t", SMALL, SMALL, SMALL);
        request.topicData()
                .iterator()
                .next()
                .partitionData()
                .get(1)
                .setRecords(MemoryRecords.readableRecords(ByteBuffer.allocate(bytes)));
        return request;
    }
}
