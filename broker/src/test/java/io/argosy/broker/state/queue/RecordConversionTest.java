package io.argosy.broker.state.queue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.Seeds;
import io.argosy.broker.leader.publish.CompactBatches;
import io.argosy.broker.leader.retention.TrimFixture;
import io.argosy.broker.log.EditableMessage;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.MarkLost;
import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.records.RecordCodec;
import io.argosy.broker.state.records.RecordCursor;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v2.Encoding;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.raft.LogEntry;
import io.argosy.wire.batch.BodyCompressionCodec;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.name.MessageAttributeRules;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;

/** Conversions between Kafka records and messages. Kafka's own classes parse the batches. Texts stand for Latin-1 bytes. */
class RecordConversionTest {
    private static final String TOPIC = "clicks";
    private static final int TOPIC_ID = 1;
    private static final long STORED_MILLIS = 1_700_000_000_000L;

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());

    @BeforeEach
    void createTopic() {
        leader.commit(new CreateTopic(STORED_MILLIS, TOPIC, 2, Duration.ofDays(1)));
    }

    // ---- Kafka records for other protocols ----

    @Test
    void textRecordBecomesAMessageWithoutAPrivateField() throws IOException {
        Message message = toMessage(record("user-1", "home", "b", "2", "a", ""));

        assertThat(message.getTopic().getName()).isEqualTo(TOPIC);
        assertThat(message.getBody().toStringUtf8()).isEqualTo("home");
        assertThat(message.getUserPropertiesMap()).containsExactly(entry("b", "2"), entry("a", ""));
        assertThat(message.getSystemProperties().getKeysList()).containsExactly("user-1");
        assertThat(message.getSystemProperties().getBornTimestamp().getSeconds())
                .isEqualTo(5);
        assertThat(message.getUnknownFields().asMap()).isEmpty();
    }

    @Test
    void onlyANullValueIsMarked() throws IOException {
        assertThat(toMessage(record(null, null)).getUserPropertiesMap()).containsExactly(entry("kafka.null", "true"));
        assertThat(toMessage(record(null, "")).getUserPropertiesMap()).isEmpty();
        assertThat(toMessage(record(null, "", "kafka.null", "true")).getUserPropertiesMap())
                .containsOnlyKeys("kafka.base64.kafka.null");
    }

    @Test
    void recordWithoutATimestampIsBornWhenItIsStored() throws IOException {
        Message message = toMessage(TestRecordBatch.of().add(-1, null, null));

        assertThat(message.getSystemProperties().getBornTimestamp().getSeconds())
                .isEqualTo(STORED_MILLIS / 1000);
    }

    @Test
    void binaryAndReservedHeadersAreEncodedAndTheLastOfANameWins() throws IOException {
        Message message = toMessage(record(
                "\0\1", "v", "a", "1", "a", "ÿ", "b", "\1", "b", "2", "c", null, "TAGS", "x", "ARGOSY_TTL_MS", "1"));

        assertThat(message.getSystemProperties().getKeysList()).isEmpty();
        assertThat(message.getUserPropertiesMap())
                .containsExactly(
                        entry("kafka.base64.a", "/w=="),
                        entry("b", "2"),
                        entry("c", ""),
                        entry("kafka.base64.TAGS", "eA=="),
                        entry("kafka.base64.ARGOSY_TTL_MS", "MQ=="));
    }

    @Test
    void hugeKeysAndHeadersAreOmittedAndMarked() throws IOException {
        String huge = "x".repeat(2 << 20);
        for (TestRecordBatch batch : List.of(record(huge, "v", "a", "1"), record(null, "v", "big", huge, "a", "1"))) {
            Message message = toMessage(batch);

            assertThat(message.getUserPropertiesMap()).containsOnlyKeys("a", "kafka.truncated");
            assertThat(message.getSerializedSize()).isLessThan(200);
        }
    }

    @ParameterizedTest
    @Seeds(ordinary = 1, longRun = 20)
    void anyRecordIsALegalMessageWhoseDeadLetterCopyRestoresIt(long seed) throws IOException {
        Random random = new Random(seed);
        List<String> texts = List.of(
                "",
                " ",
                "a",
                "true",
                "Ã¼",
                "ÿ",
                "\1",
                "KEYS",
                "kafka.null",
                "kafka.truncated",
                "kafka.base64.a",
                "x".repeat(9000));
        for (int round = 0; round < 200; round++) {
            boolean manyHeaders = round % 50 == 0;
            @Nullable String[] headers = new String[2 * random.nextInt(manyHeaders ? 1500 : 5)];
            for (int i = 0; i < headers.length; i += 2) {
                headers[i] = manyHeaders ? "h" + i : texts.get(random.nextInt(texts.size()));
                headers[i + 1] = manyHeaders ? "v" : pickOrNull(random, texts);
            }
            TestRecordBatch batch = record(pickOrNull(random, texts), pickOrNull(random, texts), headers);

            Message message = toMessage(batch);
            EditableMessage copy = EditableMessage.parse(message.toByteString().asReadOnlyByteBuffer());
            copy.putProperty("DLQ_REASON", "failed").markDeadLettered("%DLQ%readers", TOPIC);

            assertLegal(message);
            assertThat(describe(
                            fetch(publish(Message.parseFrom(copy.serialize())).encode(), range(0, 1), 0)))
                    .containsExactly(describe(parse(batch.bytes())).get(0) + " DLQ_REASON=failed");
        }
    }

    private static @Nullable String pickOrNull(Random random, List<String> texts) {
        return random.nextInt(5) == 0 ? null : texts.get(random.nextInt(texts.size()));
    }

    private static void assertLegal(Message message) {
        StringBuilder all = new StringBuilder();
        for (String key : message.getSystemProperties().getKeysList()) {
            assertThat(MessageAttributeRules.checkKey(key)).isEmpty();
            all.append(key);
        }
        message.getUserPropertiesMap().forEach((name, value) -> {
            assertThat(MessageAttributeRules.checkProperty(name, value)).isEmpty();
            all.append(name).append(value);
        });
        int bytes = ByteString.copyFromUtf8(all.toString()).size();
        assertThat(MessageAttributeRules.checkSizes(message.getUserPropertiesCount(), bytes))
                .isEmpty();
    }

    @Test
    void largestBatchIsLoadedOnceForManySmallReads() throws IOException {
        long index = leader.commit(command(0, numbered(0xffff).codec(RecordCodec.ZSTD)));
        QueueReader reader = new QueueReader(
                leader.messageLog, leader.topics, leader.state.queues(), QueueReader.RECORD_CACHE_BYTES_MIN);

        for (int offset : List.of(0, 32, 127, 128, 40_000, 255, 0xffff - 32)) {
            List<StoredMessage> messages = reader.read(
                            TOPIC_ID, 0, leader.queues.locate(TOPIC_ID, 0, offset, 32), 1 << 20)
                    .join();

            assertThat(messages).hasSize(32);
            for (StoredMessage message : messages) {
                assertThat(bodyOf(message.bytes())).isEqualTo(Long.toString(message.offset()));
            }
            leader.raft.trim(index); // Only the reader's cache has the batch now.
        }
    }

    @Test
    @SuppressWarnings("ByteBufferBackingArray") // The size of that array is under test.
    void partlyReadBatchesStayWithinTheCacheLimit() {
        TestRecordBatch batch = TestRecordBatch.of("a", "x".repeat(10_000)).codec(RecordCodec.LZ4);
        leader.commit(command(0, batch));
        long index = leader.commit(command(1, batch));
        QueueReader reader = new QueueReader(leader.messageLog, leader.topics, leader.state.queues(), 15_000);
        IntFunction<CompletableFuture<List<StoredMessage>>> read =
                queue -> reader.read(TOPIC_ID, queue, leader.queues.locate(TOPIC_ID, queue, 0, 1), 1);
        read.apply(0).join();
        read.apply(1).join();
        leader.raft.trim(index);

        assertThat(read.apply(0)).isCompletedExceptionally();
        assertThat(read.apply(1).join()).hasSize(1);
        RecordCursor kept = batch.build().cursorWithoutSpareMemory();
        kept.next();
        assertThat(kept.encodedHeaders().array()).hasSize(kept.recordsBytes());
    }

    @Test
    void pullConsumerGetsALargeBatchInPartsOfAboutOneMebibyte() throws IOException {
        MessageEntry stored = entryOf(command(0, numbered(20_000)).encode());

        MessageEntry first = stored.toPlainBatch(range(0, 20_000), TOPIC);
        int split = first.endOrdinal();
        MessageEntry second = stored.toPlainBatch(range(0, 20_000).subRange(split, 20_000), TOPIC);

        assertThat(first.sizeBytes()).isBetween(1 << 20, 5 << 18);
        assertThat(bodyOf(second.messages(TOPIC).apply(split))).isEqualTo(Integer.toString(split));
        assertThat(second.endOrdinal()).isEqualTo(20_000);
    }

    @Test
    void partlyReadBatchOfASharedEntryIsSavedByteForByte() {
        leader.startAtLevel(Feature.HISTORY_FILES.level() - 1);
        leader.commit(command(1, numbered(2)));
        TestRecordBatch batch = numbered(5).codec(RecordCodec.GZIP).producer(7, 0, 0);
        ByteBuffer shared = PublishRecords.encodeAll(List.of(command(0, numbered(3)), command(1, batch)));
        leader.raft.propose(shared, LogEntry.crcOf(shared), result -> {});
        var read = new UpdateConsumerProgress.QueueChange(
                new GroupQueueKey("readers", TOPIC_ID, 1), new ProgressChange.PullCommitted(4));
        leader.commit(new UpdateConsumerProgress(STORED_MILLIS, List.of("readers"), List.of(read)));
        List<StoredMessage> wholeBatch = leader.messages(TOPIC_ID, 1).subList(2, 7);

        TrimFixture.saveMessagesAndTrimWholeLog(leader);

        assertThat(leader.messages(TOPIC_ID, 1)).isEqualTo(wholeBatch);
        MessagePayload saved =
                leader.state.savedMessages().read(TOPIC_ID, 1, 4, 7, 1).get(0).payload();
        var fetched = MessageEntry.of(saved)
                .toRecordBatch(leader.queues.locate(TOPIC_ID, 1, 5, 1).get(0), 1);
        assertThat(bytesOf(fetched)).isEqualTo(batch.bytes().putLong(0, 2).putInt(12, 7));
        assertThat(fetched.endOffset()).isEqualTo(7);
    }

    // ---- other messages for Kafka ----

    @Test
    void keyIsTheMessageGroupOrElseTheFirstKey() {
        SystemProperties.Builder keys =
                SystemProperties.newBuilder().addKeys("k1").addKeys("k2");
        PublishBatch messages = publish(
                message("skipped").build(),
                message("a").putUserProperties("kafka.null", "true").build(),
                message("b")
                        .setSystemProperties(keys)
                        .putUserProperties("ü", "")
                        .build(),
                message("c")
                        .setSystemProperties(keys.setMessageGroup("g").setTag("t"))
                        .build());

        RecordBatch batch = fetch(messages.encode(), range(10, 4).subRange(11, 14), 1 << 20);

        assertThat(describe(batch)).containsExactly("11 null:a kafka.null=true", "12 k1:b ü=", "13 g:c argosy.tag=t");
        assertThat(batch.timestampType()).isEqualTo(TimestampType.LOG_APPEND_TIME);
        assertThat(batch.partitionLeaderEpoch()).isEqualTo(7);
        assertThat(batch).allMatch(record -> record.timestamp() == STORED_MILLIS);
    }

    @Test
    void compactBatchesAreConvertedWithAndWithoutAttributes() {
        String body = "x".repeat(5000);
        CompactBatchBuilder builder = new CompactBatchBuilder(new byte[64], "there");
        builder.add(ISO_8859_1.encode(body));
        builder.add(ISO_8859_1.encode("b"), Optional.of("t"), List.of("k"), Map.of("p", "v"));
        byte[] compressed = CompactBatches.sealToBytes(builder, BodyCompressionCodec.ZSTD, 1, 0, 1);
        byte[] plain = CompactBatches.batch(1, 0, 1, "a", "b", "c");

        assertThat(describe(fetch(ByteBuffer.wrap(compressed), range(0, 2), 1 << 20)))
                .containsExactly("0 null:" + body, "1 k:b p=v argosy.tag=t");
        assertThat(describe(fetch(ByteBuffer.wrap(plain), range(0, 3).subRange(1, 2), 1 << 20)))
                .containsExactly("1 null:b");
    }

    @Test
    void gzipBodiesAreDecompressedUntilTheBatchIsFull() throws IOException {
        ByteString.Output compressed = ByteString.newOutput();
        try (var gzip = new GZIPOutputStream(compressed)) {
            gzip.write(new byte[100_000]);
        }
        Message corrupt = message("corrupt")
                .setSystemProperties(SystemProperties.newBuilder().setBodyEncoding(Encoding.GZIP))
                .build();
        Message large = corrupt.toBuilder().setBody(compressed.toByteString()).build();
        ByteBuffer command = publish(large, corrupt, large, corrupt).encode();

        assertThat(fetch(command, range(0, 4), 150_000))
                .map(record -> record.valueSize())
                .containsExactly(100_000, 7);
        assertThat(fetch(command, range(0, 4), 1)).hasSize(1);
    }

    @Test
    void malformedPrivateFieldIsIgnored() {
        var field = UnknownFieldSet.Field.newBuilder().addLengthDelimited(ByteString.copyFromUtf8("not a record"));
        Message message = message("a")
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(1001, field.build())
                        .build())
                .build();

        assertThat(describe(fetch(publish(message).encode(), range(0, 1), 0))).containsExactly("0 null:a");
    }

    @Test
    void lostAndRedrivenMessagesBecomeACommitMarkerAtTheirLastOffset() {
        var cause = new ConditionalEnqueue.RedriveToGroup(
                "readers", new ConditionalEnqueue.LeasedMessage("readers", 2, 0, 0, 0));
        var redriven = new ConditionalEnqueue(1, cause, publish(message("a").build()));

        assertThat(List.of(
                        fetch(redriven.encode(), range(9, 1), 0),
                        fetch(new MarkLost(1, 1, 1).encode(), range(5, 5), 0)))
                .allSatisfy(batch -> {
                    assertThat(batch.isControlBatch()).isTrue();
                    assertThat(batch).singleElement().satisfies(marker -> {
                        assertThat(marker.offset()).isEqualTo(9);
                        assertThat(EndTransactionMarker.deserialize(marker).controlType())
                                .isEqualTo(ControlRecordType.COMMIT);
                    });
                });
    }

    private static TestRecordBatch record(@Nullable String key, @Nullable String value, @Nullable String... headers) {
        byte[][] headerBytes =
                Stream.of(headers).map(RecordConversionTest::bytes).toArray(byte[][]::new);
        return TestRecordBatch.of().add(5000, bytes(key), bytes(value), headerBytes);
    }

    private static byte @Nullable [] bytes(@Nullable String text) {
        return text == null ? null : text.getBytes(ISO_8859_1);
    }

    private static TestRecordBatch numbered(int count) {
        return TestRecordBatch.of(
                Stream.iterate(0, i -> i + 1).limit(count).map(String::valueOf).toArray(String[]::new));
    }

    private static PublishRecords command(int queueId, TestRecordBatch batch) {
        return new PublishRecords(STORED_MILLIS, TOPIC_ID, queueId, 0, 42, batch.build());
    }

    private static MessageEntry entryOf(ByteBuffer command) {
        return MessageEntry.of(new MessagePayload(command, 0));
    }

    private static Message toMessage(TestRecordBatch batch) throws IOException {
        return Message.parseFrom(
                entryOf(command(0, batch).encode()).messages(TOPIC).apply(0));
    }

    private static String bodyOf(ByteBuffer message) throws IOException {
        return Message.parseFrom(message).getBody().toStringUtf8();
    }

    private static Message.Builder message(String body) {
        return Message.newBuilder().setBody(ByteString.copyFromUtf8(body));
    }

    private static PublishBatch publish(Message... messages) {
        int bytes = Stream.of(messages).mapToInt(Message::getSerializedSize).sum();
        var batch = new PublishBatch.Builder(TOPIC_ID, 0, 1, PublishBatch.ClientHash.NONE, messages.length, bytes);
        for (Message message : messages) {
            batch.add(ByteBuffer.wrap(message.toByteArray()), 0, message.getSerializedSize(), 0);
        }
        return batch.build();
    }

    private static ConsecutiveMessageRange range(long baseOffset, int count) {
        return ConsecutiveMessageRange.decode(
                baseOffset,
                0,
                ConsecutiveMessageRange.encodeMultiQueuePart(1, 0, count, STORED_MILLIS, TagHashes.NONE, 0));
    }

    private static RecordBatch fetch(ByteBuffer command, ConsecutiveMessageRange range, int bytesMax) {
        FetchedRecordBatch fetched = entryOf(command).toRecordBatch(range, bytesMax);
        RecordBatch batch = parse(bytesOf(fetched));
        assertThat(batch.nextOffset()).isEqualTo(fetched.endOffset());
        return batch;
    }

    private static ByteBuffer bytesOf(FetchedRecordBatch fetched) {
        return ByteBuffer.allocate(fetched.sizeBytes())
                .put(fetched.prefix(7))
                .put(fetched.rest())
                .flip();
    }

    private static RecordBatch parse(ByteBuffer bytes) {
        RecordBatch batch =
                MemoryRecords.readableRecords(bytes).batches().iterator().next();
        batch.ensureValid();
        assertThat(batch.sizeInBytes()).isEqualTo(bytes.remaining());
        return batch;
    }

    /** Returns "OFFSET KEY:VALUE NAME=VALUE..." for each record. */
    private static List<String> describe(RecordBatch batch) {
        List<String> records = new ArrayList<>();
        for (var record : batch) {
            StringBuilder line =
                    new StringBuilder(record.offset() + " " + text(record.key()) + ":" + text(record.value()));
            for (var header : record.headers()) {
                line.append(" " + header.key() + "="
                        + text(header.value() == null ? null : ByteBuffer.wrap(header.value())));
            }
            records.add(line.toString());
        }
        return records;
    }

    private static String text(@Nullable ByteBuffer bytes) {
        return bytes == null ? "null" : ISO_8859_1.decode(bytes).toString();
    }
}
