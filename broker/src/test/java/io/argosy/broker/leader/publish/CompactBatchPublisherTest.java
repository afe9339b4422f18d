package io.argosy.broker.leader.publish;

import static io.argosy.broker.BrokerFixtures.anonymousContext;
import static io.argosy.broker.leader.publish.CompactBatches.batch;
import static io.argosy.broker.leader.publish.CompactBatches.taggedBatch;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import io.argosy.broker.BatchWrites;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.queue.CompactBatchApplier;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.RocksStateStore;
import io.argosy.proto.v2.Encoding;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import io.argosy.wire.batch.BodyCompressionCodec;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchBuilder;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class CompactBatchPublisherTest {

    @TempDir
    private Path directory = Path.of(".");

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());

    private Outcome<Long> publish(byte[] batch) {
        return publish(leader, batch);
    }

    private static Outcome<Long> publish(LeaderFixture leader, byte[] batch) {
        List<Outcome<Long>> results = new ArrayList<>();
        BatchWrites.publish(
                leader.batchPublisher(), anonymousContext("c", "", "", "", "", 0), "orders", batch, results::add);
        assertThat(results).hasSize(1);
        return results.get(0);
    }

    private static Message parseMessage(StoredMessage message) throws Exception {
        return Message.parseFrom(message.bytes());
    }

    @Test
    void batchTypeByteEqualsTheLogCommandCode() {
        assertThat(CompactBatch.TYPE_BYTE).isEqualTo(Command.Kind.PUBLISH_COMPACT.code());
    }

    @Test
    void batchesGetConsecutiveOffsets() {
        assertThat(publish(batch(1, 3, 1, "a", "b", "c"))).isEqualTo(new Outcome.Done<>(0L));
        assertThat(publish(batch(1, 3, 2, "d"))).isEqualTo(new Outcome.Done<>(3L));
        assertThat(publish(batch(1, 0, 1, "e"))).isEqualTo(new Outcome.Done<>(0L));
        assertThat(leader.compactBatchApplier.storedMessageCounters().messages())
                .isEqualTo(5);
    }

    @Test
    void consumersWithoutBatchSupportGetIndividualMessages() throws Exception {
        publish(batch(0x0102030405060708L, 3, 1, "a", "bb", "c"));

        List<StoredMessage> messages = leader.messages(1, 3);

        assertThat(messages).extracting(StoredMessage::offset).containsExactly(0L, 1L, 2L);
        assertThat(messages).extracting(StoredMessage::timestampMillis).containsOnly(leader.nowMillis.get());
        Message second = parseMessage(messages.get(1));
        assertThat(second.getTopic().getName()).isEqualTo("orders");
        assertThat(second.getBody().toStringUtf8()).isEqualTo("bb");
        assertThat(second.getSystemProperties().getMessageId()).isEqualTo("0101020304050607080000000700000065");
        assertThat(second.getSystemProperties().getMessageType()).isEqualTo(MessageType.NORMAL);
        assertThat(second.getSystemProperties().getBornHost()).isEqualTo("there");
        assertThat(second.getSystemProperties().getBornTimestamp())
                .isEqualTo(Timestamp.newBuilder()
                        .setSeconds(1_700_000_000L)
                        .setNanos(123_000_000)
                        .build());
        assertThat(second.getSystemProperties().getQueueId()).isEqualTo(3);
    }

    @Test
    void messageAttributesDoNotLeakWithinABatch() throws Exception {
        CompactBatchBuilder builder = new CompactBatchBuilder(new byte[8], "");
        builder.add(ByteBuffer.wrap(new byte[] {1}));
        builder.add(
                ByteBuffer.wrap(new byte[] {2, 2}),
                Optional.of("blue"),
                List.of("k1", "k2"),
                java.util.Map.of("colour", "dark"));
        publish(CompactBatches.sealToBytes(builder, 1, 0, 1));

        Message plain = parseMessage(leader.messages(1, 0).get(0));
        Message rich = parseMessage(leader.messages(1, 0).get(1));

        assertThat(plain.getSystemProperties().hasTag()).isFalse();
        assertThat(plain.getUserPropertiesCount()).isZero();
        assertThat(rich.getSystemProperties().getTag()).isEqualTo("blue");
        assertThat(rich.getSystemProperties().getKeysList()).containsExactly("k1", "k2");
        assertThat(rich.getUserPropertiesMap()).containsEntry("colour", "dark");
        assertThat(leader.queues.locate(1, 0, 0, 10).get(0).tagHash(0)).isZero();
        assertThat(leader.queues.locate(1, 0, 0, 10).get(0).tagHash(1)).isEqualTo(BytesHash.ofTag("blue"));
    }

    @ParameterizedTest
    @EnumSource(BodyCompressionCodec.class)
    void consumersWithoutBatchSupportGetDecompressedBodies(BodyCompressionCodec codec) throws Exception {
        CompactBatchBuilder builder = new CompactBatchBuilder(new byte[8], "there");
        for (int i = 0; i < 100; i++) {
            builder.add(ByteBuffer.wrap(("the same words " + i).getBytes(UTF_8)));
        }
        assertThat(publish(CompactBatches.sealToBytes(builder, codec, 1, 3, 1))).isEqualTo(new Outcome.Done<>(0L));

        List<StoredMessage> messages = leader.messages(1, 3);
        assertThat(parseMessage(messages.get(99)).getBody().toStringUtf8()).isEqualTo("the same words 99");
        assertThat(parseMessage(messages.get(99)).getSystemProperties().getBodyEncoding())
                .isEqualTo(Encoding.IDENTITY);
    }

    @Test
    void undecompressableBodiesAreRejected() {
        CompactBatchBuilder builder = new CompactBatchBuilder(new byte[8], "there");
        builder.add(ByteBuffer.wrap(new byte[5000]));
        byte[] sealed = CompactBatches.sealToBytes(builder, BodyCompressionCodec.ZSTD, 1, 3, 1);
        Arrays.fill(sealed, sealed.length - 12, sealed.length, (byte) -1);
        CompactBatches.fixChecksum(sealed);

        BrokerError rejection = rejection(publish(sealed));
        assertThat(rejection.code()).isEqualTo(ErrorCode.MESSAGE_CORRUPTED);
        assertThat(rejection.text()).isEqualTo("the message bodies cannot be decompressed");
        assertThat(leader.queues.maxOffset(1, 3)).isZero();
    }

    @Test
    void repeatedBatchIsAnsweredWithItsOffsetAndNotStoredAgain() {
        publish(batch(1, 3, 1, "a", "b"));
        publish(batch(2, 3, 1, "other producer"));

        assertThat(publish(batch(1, 3, 1, "a", "b"))).isEqualTo(new Outcome.Done<>(0L));
        assertThat(publish(batch(2, 3, 1, "other producer"))).isEqualTo(new Outcome.Done<>(2L));
        assertThat(leader.queues.maxOffset(1, 3)).isEqualTo(3);
    }

    /**
     * Its producer waits for it no longer, or the newer one was another producer's: then it must not take it for
     * stored.
     */
    @Test
    @Tag("R55")
    void staleBatchIsNeitherStoredNorReportedAsStored() {
        publish(batch(1, 3, 1, "a"));
        publish(batch(1, 3, 5, "b"));

        assertThat(errorCodeOf(publish(batch(1, 3, 4, "late")))).isEqualTo(ErrorCode.ILLEGAL_MESSAGE_ID);
        assertThat(leader.queues.maxOffset(1, 3)).isEqualTo(2);
    }

    @Test
    void producerWithoutAnIdIsNotDeduplicated() {
        publish(batch(0, 3, 1, "a"));

        assertThat(publish(batch(0, 3, 1, "a"))).isEqualTo(new Outcome.Done<>(1L));
    }

    @Test
    void producerDeduplicationStateExpiresAfterTenMinutes() {
        publish(batch(1, 3, 1, "a"));
        leader.nowMillis.addAndGet(CompactBatchApplier.DEDUP_WINDOW_MILLIS - 1);
        assertThat(publish(batch(1, 3, 1, "a"))).isEqualTo(new Outcome.Done<>(0L));
        leader.nowMillis.addAndGet(1);

        assertThat(publish(batch(1, 3, 1, "a"))).isEqualTo(new Outcome.Done<>(1L));
    }

    @Test
    @Tag("R55")
    void producerSequencesSurviveARestartWithOrWithoutAFlush() {
        List<LogEntry> log;
        try (RocksStateStore store = RocksStateStore.open(directory.resolve("state"), 16 << 20)) {
            LeaderFixture first = new LeaderFixture(store);
            first.raiseLevel(Feature.LEVEL_SUPPORTED);
            publish(first, batch(1, 0, 1, "flushed"));
            first.machine.flush();
            publish(first, batch(2, 0, 1, "replayed"));
            log = first.raft.entries();
        }
        try (RocksStateStore store = RocksStateStore.open(directory.resolve("state"), 16 << 20)) {
            LeaderFixture again = new LeaderFixture(store, log);

            assertThat(publish(again, batch(1, 0, 1, "flushed"))).isEqualTo(new Outcome.Done<>(0L));
            assertThat(publish(again, batch(2, 0, 1, "replayed"))).isEqualTo(new Outcome.Done<>(1L));
            assertThat(publish(again, batch(1, 0, 2, "new"))).isEqualTo(new Outcome.Done<>(2L));
        }
    }

    @Test
    void invalidBatchIsRejectedWithItsCodeAndNothingIsStored() {
        byte[] corrupted = batch(1, 0, 1, "a");
        corrupted[corrupted.length - 1] ^= 1;

        assertThat(errorCodeOf(publish(corrupted))).isEqualTo(ErrorCode.MESSAGE_CORRUPTED);
        assertThat(errorCodeOf(publish(new byte[0]))).isEqualTo(ErrorCode.MESSAGE_CORRUPTED);
        assertThat(errorCodeOf(publish(batch(1, 0, 1, "a", "")))).isEqualTo(ErrorCode.MESSAGE_BODY_EMPTY);
        assertThat(errorCodeOf(publish(batch(1, 0, 1, "x".repeat((4 << 20) + 1)))))
                .isEqualTo(ErrorCode.MESSAGE_BODY_TOO_LARGE);
        assertThat(errorCodeOf(publish(batch(1, 0, 1, "x".repeat(3 << 20), "x".repeat(3 << 20)))))
                .isEqualTo(ErrorCode.PAYLOAD_TOO_LARGE);
        assertThat(errorCodeOf(publish(taggedBatch(1, 0, 1, "a|b", "p")))).isEqualTo(ErrorCode.ILLEGAL_MESSAGE_TAG);
        assertThat(errorCodeOf(publish(taggedBatch(1, 0, 1, "a", "TAGS"))))
                .isEqualTo(ErrorCode.ILLEGAL_MESSAGE_PROPERTY_KEY);
        assertThat(errorCodeOf(publish(batch(1, 8, 1, "no such queue")))).isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
        assertThat(leader.compactBatchApplier.storedMessageCounters().messages())
                .isZero();
    }

    private static ErrorCode errorCodeOf(Outcome<Long> result) {
        return rejection(result).code();
    }

    private static BrokerError rejection(Outcome<Long> result) {
        return result.error().orElseThrow();
    }

    @Test
    void everyOutcomeOfAProposalHasItsResponse() {
        leader.commit(new CreateTopic(1, "orders", 4, CreateTopic.RETENTION_DEFAULT));

        leader.raft.rejectProposalsWith(new ProposeResult.NotLeader(Optional.empty()));
        assertThat(publish(batch(1, 0, 1, "a"))).isEqualTo(new Outcome.NotLeader<>(Optional.empty()));
        leader.raft.rejectProposalsWith(new ProposeResult.Indeterminate(1));
        assertThat(publish(batch(1, 0, 1, "a"))).isEqualTo(new Outcome.Unknown<>());
        leader.raft.rejectProposalsWith(new ProposeResult.Busy("full"));
        assertThat(errorCodeOf(publish(batch(1, 0, 1, "a")))).isEqualTo(ErrorCode.TOO_MANY_REQUESTS);
        leader.raft.acceptAllProposals();
        leader.gate = () -> Optional.of("disk full");
        assertThat(errorCodeOf(publish(batch(1, 0, 1, "a")))).isEqualTo(ErrorCode.TOO_MANY_REQUESTS);
        leader.gate = LeaderFixture.rejectingWriteGate("orders", "group billing is slow");
        BrokerError slow = rejection(publish(batch(1, 0, 1, "a")));
        assertThat(slow.code()).isEqualTo(ErrorCode.TOO_MANY_REQUESTS);
        assertThat(slow.text()).isEqualTo("group billing is slow");
    }

    @Test
    void topicDeletedDuringTheSendStoresNothing() {
        leader.commit(new CreateTopic(1, "orders", 4, CreateTopic.RETENTION_DEFAULT));
        leader.raft.pauseCommits();
        List<Outcome<Long>> results = new ArrayList<>();
        byte[] batch = batch(1, 0, 1, "a");
        ByteBuffer delete = new DeleteTopic(2, "orders").encode();
        leader.raft.propose(delete, LogEntry.crcOf(delete), result -> {});
        BatchWrites.publish(
                leader.batchPublisher(), anonymousContext("c", "", "", "", "", 0), "orders", batch, results::add);

        leader.raft.resumeCommits();

        assertThat(errorCodeOf(results.get(0))).isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
    }
}
