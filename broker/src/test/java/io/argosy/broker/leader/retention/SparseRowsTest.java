package io.argosy.broker.leader.retention;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.luben.zstd.Zstd;
import com.google.protobuf.ByteString;
import io.argosy.broker.BrokerFixtures;
import io.argosy.broker.leader.publish.CompactBatches;
import io.argosy.broker.state.command.CleanupPolicy;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.MessageRow;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.FetchedRecordBatch;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.MessageRowCursor;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordCodec;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.broker.state.transaction.TransactionFixture;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.raft.LogEntry;
import io.argosy.wire.batch.BodyCompressionCodec;
import io.argosy.wire.batch.CompactBatchBuilder;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The survivors of a batch stay in one compressed row, and readers get them as runs of consecutive offsets. */
class SparseRowsTest extends HistoryFixture {

    private static final int TOPIC = 1;

    enum Format {
        KAFKA_NONE,
        KAFKA_GZIP,
        KAFKA_SNAPPY,
        KAFKA_LZ4,
        KAFKA_ZSTD,
        KAFKA_ZSTD_19,
        ARGOSY_NONE,
        ARGOSY_LZ4,
        ARGOSY_ZSTD,
        ROCKETMQ_NONE
    }

    private record Seen(StoredMessage message, int tagHash) {}

    private final Random random = new Random(1);
    private final Map<Integer, Long> newestOffsets = new HashMap<>();
    private Format format = Format.KAFKA_ZSTD;
    private IntFunction<String> values = key ->
            "{\"account\":" + key + ",\"currency\":\"EUR\",\"status\":\"active\",\"type\":\"checking\",\"balance\":"
                    + random.nextInt(100_000) + "}";
    private int batchCount;

    @BeforeEach
    void createTable() {
        setLimit(64 << 20);
        leader.commit(BrokerFixtures.compactedTopic(
                now(), "table", 1, CompactionPolicy.of(CleanupPolicy.COMPACT, 0, 0, 1, 0.5)));
    }

    private void send(IntStream keyStream) {
        int[] keys = keyStream.toArray();
        long offset = leader.queues.maxOffset(TOPIC, 0);
        for (int key : keys) {
            newestOffsets.put(key, offset++);
        }
        batchCount++;
        String[] name = format.name().split("_", -1);
        ByteBuffer command = switch (name[0]) {
            case "KAFKA" -> kafkaBatch(keys, RecordCodec.valueOf(name[1]));
            case "ARGOSY" -> compactBatch(keys, BodyCompressionCodec.valueOf(name[1]));
            default -> individualMessages(keys);
        };
        leader.raft.propose(command, LogEntry.crcOf(command), result -> {});
        assertThat(leader.queues.maxOffset(TOPIC, 0)).isEqualTo(offset);
    }

    private ByteBuffer kafkaBatch(int[] keys, RecordCodec codec) {
        var batch = format == Format.KAFKA_ZSTD_19
                ? TestRecordBatch.of().codec(codec, bytes -> Zstd.compress(bytes, 19))
                : TestRecordBatch.of().codec(codec);
        for (int key : keys) {
            batch.add(
                    now() + key / 100,
                    ("k" + key).getBytes(UTF_8),
                    values.apply(key).getBytes(UTF_8));
        }
        return new PublishRecords(now(), TOPIC, 0, 0, batchCount, batch.build()).encode();
    }

    private ByteBuffer compactBatch(int[] keys, BodyCompressionCodec codec) {
        var batch = new CompactBatchBuilder(new byte[0], "host");
        for (int key : keys) {
            batch.add(UTF_8.encode(values.apply(key)), Optional.of("t" + key % 3), List.of("k" + key), Map.of());
        }
        return CompactBatches.command(CompactBatches.sealToBytes(batch, codec, batchCount, 0, 1), now(), TOPIC);
    }

    private ByteBuffer individualMessages(int[] keys) {
        List<ByteString> messages = IntStream.of(keys)
                .mapToObj(key -> Message.newBuilder()
                        .setSystemProperties(SystemProperties.newBuilder()
                                .setMessageId("M" + random.nextLong())
                                .addKeys("k" + key))
                        .setBody(ByteString.copyFromUtf8(values.apply(key)))
                        .build()
                        .toByteString())
                .toList();
        int bytes = messages.stream().mapToInt(ByteString::size).sum();
        var batch = new PublishBatch.Builder(TOPIC, 0, now(), PublishBatch.ClientHash.NONE, keys.length, bytes);
        messages.forEach(each -> batch.add(each.asReadOnlyByteBuffer(), 0, each.size(), random.nextInt(3)));
        return batch.build().encode();
    }

    private void compact() {
        settleAfter(Duration.ofMinutes(11));
    }

    private List<ConsecutiveMessageRange> ranges() {
        return leader.queues.locate(TOPIC, 0, 0, Integer.MAX_VALUE);
    }

    private List<Seen> seen() {
        var tags = ranges().stream()
                .flatMapToInt(range -> IntStream.range(0, range.count()).map(range::tagHash))
                .iterator();
        return messages(TOPIC).stream()
                .map(message -> new Seen(message, tags.nextInt()))
                .toList();
    }

    private List<FetchedRecordBatch> fetchAll() {
        var ranges = ranges();
        var rows = new MessageRowCursor(leader.queues, TOPIC, 0, ranges, 1 << 20);
        return ranges.stream()
                .map(range -> MessageEntry.of(rows.rowOf(range).orElseThrow().payload())
                        .toRecordBatch(range, 1 << 24))
                .toList();
    }

    private List<MessageRow> storedRows() {
        return leader.queues.historyReader().read(TOPIC, 0, 0, Long.MAX_VALUE, Long.MAX_VALUE);
    }

    private long fileBytes() {
        return files().stream()
                .filter(file -> file.state() == HistoryFile.State.LIVE)
                .mapToLong(file -> file.name().sizeBytes())
                .sum();
    }

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("sparse.seeds", 30));
    }

    /** Checks the bound of ADR 87, with sizes and shares of updates that range over orders of magnitude. */
    @ParameterizedTest
    @MethodSource("seeds")
    void passesTruncationsAndRewritesKeepTheSurvivorsWithinTheBound(int seed) {
        random.setSeed(seed * 0x9e3779b97f4a7c15L);
        format = Format.values()[seed % Format.values().length];
        values = List.<IntFunction<String>>of(values, key -> "v", key -> Long.toHexString(random.nextLong()))
                .get(seed / Format.values().length % 3);
        int keys = 3 << random.nextInt(10);
        send(IntStream.range(0, keys));
        for (int pass = 0; pass < 3; pass++) {
            send(random.ints(1 + (keys >> random.nextInt(10)), 0, keys));
            List<Seen> before = seen();
            Set<Long> kept = new HashSet<>(newestOffsets.values());

            compact();

            assertThat(seen())
                    .isEqualTo(before.stream()
                            .filter(each -> kept.contains(each.message.offset()))
                            .toList());
            assertWithinBound();
            for (int i = 0; i < 20; i++) {
                StoredMessage probe = before.get(random.nextInt(before.size())).message;
                assertLookups(probe, kept.contains(probe.offset()));
            }
            truncate(TOPIC, 0, random.nextInt(keys));
            List<Seen> retained = seen();
            TrimFixture.rewriteAllFiles(leader);
            TrimFixture.moveAndTrimWholeLog(leader);
            restart();
            assertThat(seen()).isEqualTo(retained);
            assertWithinBound();
        }
    }

    private void assertWithinBound() {
        long sentBytes = leader.queues.cumulativeQueueBytes(TOPIC, 0);
        assertThat(fileBytes())
                .isLessThan(sentBytes * 105 / 100
                        + 150L * batchCount
                        + (format.name().startsWith("KAFKA") ? 2 : 7) * leader.queues.maxOffset(TOPIC, 0));
        assertThat(leader.queues.historyUsage().of(TOPIC).storedBytes())
                .isBetween(fileBytes() - 32L * batchCount, fileBytes());
    }

    private void assertLookups(StoredMessage message, boolean isKept) {
        long offset = message.offset();
        assertThat(leader.queues.offsetOf(TOPIC, 0, message.logIndex(), message.ordinal()))
                .isEqualTo(isKept ? OptionalLong.of(offset) : OptionalLong.empty());
        assertThat(leader.queues.rangeAt(TOPIC, 0, offset).isPresent()).isEqualTo(isKept);
        assertThat(leader.queues
                        .rangeBefore(TOPIC, 0, offset + 1)
                        .filter(range -> range.endOffset() > offset)
                        .isPresent())
                .isEqualTo(isKept);
        assertThat(leader.queues.gaps(TOPIC, 0, offset).stream().noneMatch(gap -> gap.from() == offset))
                .isEqualTo(isKept);
        assertThat(leader.read(TOPIC, 0, offset, 1).get(0).equals(message)).isEqualTo(isKept);
    }

    @ParameterizedTest
    @EnumSource(Format.class)
    void kafkaConsumersGetTheSameBytesAsFromARowPerRun(Format used) {
        var older = new SparseRowsTest();
        older.createTable();
        older.leader.startAtLevel(21);
        for (SparseRowsTest each : List.of(older, this)) {
            each.format = used;
            each.send(IntStream.range(0, 900));
            each.send(IntStream.concat(IntStream.of(0, 2, 258, 899), IntStream.range(300, 555)));
            each.compact();
        }

        assertThat(fetchAll()).isEqualTo(older.fetchAll());
        assertThat(storedRows()).hasSize(2);
        assertThat(older.storedRows()).hasSize(10);
    }

    @Test
    void randomUpdatesShrinkATableAndCostAnUnreadTopicNothing() {
        setLimit(6_400_000);
        int ledger = createTopic("ledger", 1, FOREVER);
        store(ledger, 625);
        for (int i = 0; i < 10; i++) {
            send(i < 6 ? IntStream.range(i * 5000, (i + 1) * 5000) : random.ints(5000, 0, 30_000));
        }
        long sentBytes = leader.queues.cumulativeQueueBytes(TOPIC, 0);

        compact();

        assertThat(leader.queues.historyUsage().of(TOPIC).retainedBytes()).isLessThan(sentBytes);
        assertThat(startOffset(ledger)).isZero();
        assertThat(fetchAll().stream().mapToInt(FetchedRecordBatch::recordCount).sum())
                .isEqualTo(30_000);
    }

    @Test
    void batchWithTheMostRunsIsReadFromItsFileOnce() {
        values = key -> "v";
        send(IntStream.range(0, RecordBatch.RECORDS_MAX).map(i -> i / 2));
        compact();
        TrimFixture.moveAndTrimWholeLog(leader);
        assertThat(leader.read(TOPIC, 0, 0, 1)).hasSize(1);
        long readBytes = leader.state.localHistory().directory().readBytes();

        assertThat(fetchAll()).hasSize(RecordBatch.RECORDS_MAX / 2);
        assertThat(leader.read(TOPIC, 0, 65_532, 9)).map(StoredMessage::offset).containsExactly(65_533L, 65_534L);
        assertThat(leader.state.localHistory().directory().readBytes()).isEqualTo(readBytes);
    }

    @ParameterizedTest
    @EnumSource(names = {"KAFKA_ZSTD", "ARGOSY_LZ4", "ROCKETMQ_NONE"})
    void removedValuesLeaveTheFile(Format used) {
        format = used;
        values = key -> "secret" + key;
        send(IntStream.range(0, 4));
        values = key -> "erased";
        for (int key : List.of(1, 2)) {
            send(IntStream.of(key));
            compact();
        }

        byte[] frame = ByteString.copyFrom(storedRows().get(0).payload().bytes())
                .substring(8)
                .toByteArray();
        assertThat(new String(Zstd.decompress(frame, 1000), ISO_8859_1))
                .contains("secret0", "secret3")
                .doesNotContain("secret1", "secret2");
        assertNothingLeaked();
    }

    @Test
    void readerThatLocatedBeforeASecondPassGetsTheNewSurvivors() {
        send(IntStream.of(0, 1, 2, 3, 0));
        compact();
        TrimFixture.moveAndTrimWholeLog(leader);
        var located = ranges();
        send(IntStream.of(2));
        compact();

        var reader = new QueueReader(leader.messageLog, leader.topics, leader.queues);
        assertThat(reader.read(TOPIC, 0, located, 1 << 20).join())
                .map(StoredMessage::offset)
                .containsExactly(1L, 3L, 4L, 5L);
        send(IntStream.of(1));
        compact();
        assertThat(messages(TOPIC)).map(StoredMessage::offset).containsExactly(3L, 4L, 5L, 6L);
    }

    @Test
    void committedBatchShrinksOnlyByCommittedRecords() {
        var producer = new TransactionFixture(() -> leader);
        producer.run(true, "a1", "b1", "c1", "d1");
        producer.run(true, "b2");
        compact();
        producer.run(false, "a2");
        producer.run(true, "d2");
        compact();

        assertThat(producer.values(0)).containsExactly("a1", "c1", "b2", "d2");
    }

    /** Each file has about 2.5 % of the limit, so that one fits into a job and two do not. */
    @Test
    void jobRewritesNoMoreFilesThanFitIntoIt() {
        setLimit(LIMIT_BYTES);
        format = Format.KAFKA_NONE;
        values = key -> "v".repeat(LIMIT_BYTES / 40);
        for (int key = 0; key < 3; key++) {
            send(IntStream.of(key));
            TrimFixture.moveAndTrimWholeLog(leader);
        }
        List<HistoryFile> before = files();

        compact();

        assertThat(files()).hasSize(3).doesNotContainAnyElementsOf(before);
    }
}
