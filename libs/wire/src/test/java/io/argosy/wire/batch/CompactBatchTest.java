package io.argosy.wire.batch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.wire.batch.CompactBatch.CheckResult;
import io.argosy.wire.batch.CompactBatchBuilder.HeaderFields;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class CompactBatchTest {

    private static final HeaderFields HEADER =
            new HeaderFields(3, 0x0123456789abcdefL, 7, 1_700_000_000_123L, 150_000_000, -2);

    private static CompactBatchBuilder builder() {
        return new CompactBatchBuilder(new byte[16], "host");
    }

    private static ByteBuffer body(String text) {
        return ByteBuffer.wrap(text.getBytes(UTF_8));
    }

    private static ByteBuffer uniformBatch() {
        CompactBatchBuilder builder = builder();
        for (int i = 0; i < 10; i++) {
            builder.add(body("body " + i));
        }
        return builder.seal(HEADER).toByteBuffer();
    }

    private static ByteBuffer mixedBatch() {
        CompactBatchBuilder builder = builder();
        builder.add(body("first"));
        builder.add(body("second"), Optional.of("tag"), List.of("k1", "k2"), Map.of("name", "wert ü"));
        builder.add(body("x".repeat(300)));
        return builder.seal(HEADER).toByteBuffer();
    }

    private static CompactBatchBuilder builderWithDueTimes(long... times) {
        CompactBatchBuilder builder = builder();
        for (long time : times) {
            builder.add(body("x".repeat(200)), Optional.of("tag"), List.of(), Map.of());
            if (time >= 0) {
                builder.setDueTime(time);
            }
        }
        return builder;
    }

    private static ByteBuffer batchWithDueTimes(long... times) {
        return builderWithDueTimes(times).seal(HEADER, BodyCompressionCodec.LZ4).toByteBuffer();
    }

    private static byte[] copy(ByteBuffer bytes) {
        byte[] copy = new byte[bytes.remaining()];
        bytes.get(bytes.position(), copy);
        return copy;
    }

    private static CheckResult.Valid assertValid(ByteBuffer bytes) {
        CheckResult checked = CompactBatch.check(bytes);
        assertThat(checked).isInstanceOf(CheckResult.Valid.class);
        return (CheckResult.Valid) checked;
    }

    private static List<String> bodies(CompactBatch batch) {
        ByteBuffer opened = batch.decompressBodies().orElseThrow();
        List<String> bodies = new ArrayList<>();
        CompactBatchCursor cursor = batch.cursor();
        while (cursor.next()) {
            bodies.add(UTF_8.decode(opened.slice(cursor.bodyPosition(), cursor.bodyLength()))
                    .toString());
        }
        return bodies;
    }

    @Test
    void batchRoundTrips() {
        CompactBatch batch = assertValid(mixedBatch()).batch();

        assertThat(batch.count()).isEqualTo(3);
        assertThat(batch.queueId()).isEqualTo(3);
        assertThat(batch.producerId()).isEqualTo(0x0123456789abcdefL);
        assertThat(batch.sequence()).isEqualTo(7);
        assertThat(batch.bornMillis()).isEqualTo(1_700_000_000_123L);
        assertThat(batch.bornHost()).isEqualTo("host");
        assertThat(batch.codec()).isEqualTo(BodyCompressionCodec.NONE);
        assertThat(bodies(batch)).containsExactly("first", "second", "x".repeat(300));
    }

    @Test
    void delayedMessagesUseAnUncompressedVersionTwoBatch() {
        long now = 1_700_000_000_000L;

        CompactBatch delayed =
                assertValid(batchWithDueTimes(now, now - 400, now + 599)).batch();
        CompactBatch halves = assertValid(batchWithDueTimes(0, 0)).batch();

        assertThat(List.of(delayed.dueMillis(0), delayed.dueMillis(1), delayed.dueMillis(2)))
                .containsExactly(now, now - 400, now + 599);
        assertThat(halves.dueMillis(1)).isEqualTo(CompactBatch.HALF_MESSAGE_DUE_TIME);
        assertThat(List.of(delayed, halves)).allSatisfy(batch -> {
            assertThat(batch.hasDelayedOrHalfMessages()).isTrue();
            assertThat(batch.version()).isEqualTo(CompactBatch.VERSION_2);
            assertThat(batch.codec()).isEqualTo(BodyCompressionCodec.NONE);
        });
        assertThat(assertValid(mixedBatch()).batch().version()).isEqualTo(CompactBatch.VERSION);
    }

    @Test
    void removingDueTimesYieldsANormalBatch() {
        ByteBuffer plain = builderWithDueTimes(-1, -1).seal(HEADER).toByteBuffer();

        assertThat(CompactBatch.of(batchWithDueTimes(0, 0)).withoutDueTimes()).isEqualTo(plain);
        assertThat(CompactBatch.of(batchWithDueTimes(500, 7)).withoutDueTimes()).isEqualTo(plain);
    }

    @Test
    void batchCannotMixHalfAndDelayedMessagesOrDueTimesASecondApart() {
        assertThat(builderWithDueTimes(0).acceptsDueTime(0)).isTrue();
        assertThat(builderWithDueTimes(0).acceptsDueTime(1)).isFalse();
        assertThat(builderWithDueTimes(1).acceptsDueTime(0)).isFalse();
        assertThat(builderWithDueTimes(2000, 2500).acceptsDueTime(1501)).isTrue();
        assertThat(builderWithDueTimes(2000, 2500).acceptsDueTime(1500)).isFalse();
        assertThat(builderWithDueTimes(2000, 2500).acceptsDueTime(3000)).isFalse();
    }

    @Test
    void invalidDueTimesAreDetectedDespiteAValidChecksum() {
        ByteBuffer far = batchWithDueTimes(500, 7);
        ByteBuffer negative = batchWithDueTimes(500, 7);
        ByteBuffer noRoom = batchWithDueTimes(0, 0).putInt(CompactBatch.COUNT_POS, 60_000);
        far.putChar(far.limit() - 400 - 10, (char) 1000);
        negative.putLong(negative.limit() - 400 - 8, -1);
        noRoom.putLong(noRoom.limit() - 400 - 8, 1);

        for (ByteBuffer bytes : List.of(far, negative, noRoom)) {
            byte[] repaired = copy(bytes);
            fixChecksum(repaired);
            assertThat(CompactBatch.check(ByteBuffer.wrap(repaired)))
                    .isInstanceOfSatisfying(
                            CheckResult.Invalid.class,
                            broken -> assertThat(broken.problem()).contains("the times"));
        }
    }

    @Test
    void validationReportsMinimumAndMaximumBodyLength() {
        CheckResult.Valid found = assertValid(mixedBatch());

        assertThat(found.shortestBodyBytes()).isEqualTo(5);
        assertThat(found.longestBodyBytes()).isEqualTo(300);
    }

    @Test
    void equalLengthBodiesHaveNoPerMessageOverhead() {
        CompactBatchBuilder builder = builder();
        builder.add(body("0123456789"));
        CompactBatchBuilder many = builder();
        for (int i = 0; i < 1000; i++) {
            many.add(body("0123456789"));
        }

        assertThat(many.seal(HEADER).sizeBytes() - builder.seal(HEADER).sizeBytes())
                .isEqualTo(999 * 10);
        assertThat(many.sizeBytes()).isBetween(10_000, 10_100);
    }

    @Test
    void emptyBodyIsValid() {
        CompactBatchBuilder builder = builder();
        builder.add(body(""));

        assertThat(assertValid(builder.seal(HEADER).toByteBuffer()).shortestBodyBytes())
                .isZero();
    }

    @Test
    void attributesAreEncodedPerMessageAsProtobufFields() {
        CompactBatch batch = CompactBatch.of(mixedBatch());
        CompactBatchCursor cursor = batch.cursor();

        cursor.moveTo(0);
        assertThat(cursor.propertiesLength() + cursor.systemPropertiesLength()).isZero();
        cursor.moveTo(1);
        ByteBuffer bytes = batch.bytes();
        byte[] properties = new byte[cursor.propertiesLength()];
        bytes.get(cursor.propertiesPosition(), properties);
        byte[] system = new byte[cursor.systemPropertiesLength()];
        bytes.get(cursor.systemPropertiesPosition(), system);

        assertThat(HexFormat.of().formatHex(properties))
                .isEqualTo("120f" + "0a04" + hex("name") + "1207" + hex("wert ü"));
        assertThat(HexFormat.of().formatHex(system))
                .isEqualTo("0a03" + hex("tag") + "1202" + hex("k1") + "1202" + hex("k2"));
    }

    private static String hex(String text) {
        return HexFormat.of().formatHex(text.getBytes(UTF_8));
    }

    @Test
    void cursorMovesForwardsOnly() {
        for (ByteBuffer bytes : List.of(uniformBatch(), mixedBatch())) {
            CompactBatch batch = CompactBatch.of(bytes);
            CompactBatchCursor cursor = batch.cursor();

            cursor.moveTo(2);
            assertThat(cursor.ordinal()).isEqualTo(2);
            assertThat(cursor.bodyLength()).isEqualTo(bodies(batch).get(2).length());
            assertThat(cursor.bodyPosition())
                    .isEqualTo(String.join("", bodies(batch).subList(0, 2)).length());
            assertThatThrownBy(() -> cursor.moveTo(1)).isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> cursor.moveTo(batch.count())).isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void messageIdsAreSequential() {
        CompactBatch batch = CompactBatch.of(uniformBatch());
        byte[] id = new byte[MessageIdFormatter.LENGTH];

        batch.writeMessageId(0, id, 0);
        assertThat(new String(id, UTF_8)).isEqualTo("010123456789ABCDEF08F0D180FFFFFFFE");
        batch.writeMessageId(3, id, 0);
        assertThat(new String(id, UTF_8)).isEqualTo("010123456789ABCDEF08F0D18000000001");
        assertThat(MessageIdFormatter.format(
                        batch.producerId(), batch.messageIdSeconds(), batch.messageIdCounter() + 3))
                .isEqualTo(new String(id, UTF_8));
    }

    @Test
    void settingTimestampAndTopicIdInTheHeaderKeepsTheChecksumValid() {
        ByteBuffer sent = mixedBatch();
        byte[] array = new byte[sent.remaining() + 5];
        sent.get(array, 5, array.length - 5);

        CompactBatch.writeTimestampAndTopicId(array, 5, 1234, 56);

        CompactBatch batch =
                assertValid(ByteBuffer.wrap(array, 5, array.length - 5)).batch();
        assertThat(batch.timestampMillis()).isEqualTo(1234);
        assertThat(batch.topicId()).isEqualTo(56);
        assertThat(bodies(batch)).hasSize(3);
    }

    @Test
    void everyFlippedByteIsDetectedExceptInLeaderStampedFields() {
        for (ByteBuffer whole :
                List.of(uniformBatch(), mixedBatch(), batchWithDueTimes(0, 0), batchWithDueTimes(500, 7))) {
            for (int at = 0; at < whole.limit(); at++) {
                byte[] bytes = copy(whole);
                bytes[at] ^= 0x55;
                boolean leaders = at >= CompactBatch.TIMESTAMP_POS && at < CompactBatch.QUEUE_ID_POS;

                assertThat(CompactBatch.check(ByteBuffer.wrap(bytes)))
                        .as("byte %d", at)
                        .isInstanceOf(leaders ? CheckResult.Valid.class : CheckResult.Invalid.class);
            }
        }
    }

    @Test
    void truncationAndTrailingBytesAreDetected() {
        for (ByteBuffer whole :
                List.of(uniformBatch(), mixedBatch(), batchWithDueTimes(0, 0), batchWithDueTimes(500, 7))) {
            for (int length = 0; length < whole.limit(); length++) {
                assertThat(CompactBatch.check(whole.slice(0, length)))
                        .as("%d bytes", length)
                        .isInstanceOf(CheckResult.Invalid.class);
            }
            ByteBuffer longer = ByteBuffer.allocate(whole.limit() + 1)
                    .put(whole.duplicate())
                    .rewind();
            assertThat(CompactBatch.check(longer)).isInstanceOf(CheckResult.Invalid.class);
        }
    }

    /** A checksum detects only accidents, so the reader must also tolerate a bad batch with a valid checksum. */
    @Test
    void corruptByteWithAValidChecksumNeverCrashesTheReader() {
        for (ByteBuffer whole :
                List.of(uniformBatch(), mixedBatch(), batchWithDueTimes(0, 0), batchWithDueTimes(500, 7))) {
            for (int at = CompactBatch.QUEUE_ID_POS; at < whole.limit(); at++) {
                for (int value : new int[] {0, 1, 0x7f, 0x80, 0xff}) {
                    byte[] bytes = copy(whole);
                    bytes[at] = (byte) value;
                    fixChecksum(bytes);

                    CheckResult checked = CompactBatch.check(ByteBuffer.wrap(bytes));

                    if (checked instanceof CheckResult.Valid sound) {
                        readAllFields(sound.batch());
                    }
                }
            }
        }
    }

    @Test
    void unknownCodecIsRejected() {
        byte[] bytes = copy(mixedBatch());
        bytes[CompactBatch.CODEC_POS] = 7;
        fixChecksum(bytes);

        assertThat(CompactBatch.check(ByteBuffer.wrap(bytes)))
                .isEqualTo(new CheckResult.Invalid("codec 7 of a batch is unknown"));
    }

    @ParameterizedTest
    @EnumSource(
            value = BodyCompressionCodec.class,
            names = {"LZ4", "ZSTD"})
    void compressedBodiesRoundTrip(BodyCompressionCodec codec) {
        CompactBatchBuilder builder = builder();
        for (int i = 0; i < 200; i++) {
            builder.add(body("the same words again and again " + i));
        }
        ByteBuffer plain = builder.seal(HEADER).toByteBuffer();
        ByteBuffer bytes = compressibleBatch(codec);

        CompactBatch batch = assertValid(bytes).batch();

        assertThat(batch.codec()).isEqualTo(codec);
        assertThat(batch.sizeBytes()).isLessThan(plain.remaining() / 2);
        assertThat(bodies(batch)).isEqualTo(bodies(assertValid(plain).batch()));
        assertThat(bodies(assertValid(bytes.asReadOnlyBuffer()).batch())).hasSize(200);
    }

    private static ByteBuffer compressibleBatch(BodyCompressionCodec codec) {
        CompactBatchBuilder builder = builder();
        for (int i = 0; i < 200; i++) {
            builder.add(body("the same words again and again " + i));
        }
        return builder.seal(HEADER, codec).toByteBuffer();
    }

    @ParameterizedTest
    @EnumSource(BodyCompressionCodec.class)
    void incompressibleBodiesStayUncompressed(BodyCompressionCodec codec) {
        CompactBatchBuilder builder = builder();
        byte[] random = new byte[2000];
        new Random(1).nextBytes(random);
        builder.add(ByteBuffer.wrap(random));

        CompactBatch batch =
                assertValid(builder.seal(HEADER, codec).toByteBuffer()).batch();

        assertThat(batch.codec()).isEqualTo(BodyCompressionCodec.NONE);
        assertThat(batch.decompressBodies().orElseThrow()).isEqualTo(ByteBuffer.wrap(random));
    }

    @ParameterizedTest
    @EnumSource(
            value = BodyCompressionCodec.class,
            names = {"LZ4", "ZSTD"})
    void decompressionNeverExceedsTheDeclaredSize(BodyCompressionCodec codec) {
        ByteBuffer whole = compressibleBatch(codec);
        int bodiesAt = whole.remaining() - 40;
        for (int at = bodiesAt; at < whole.remaining(); at++) {
            for (int bit = 0; bit < 8; bit++) {
                byte[] bytes = copy(whole);
                bytes[at] ^= (byte) (1 << bit);
                fixChecksum(bytes);

                CompactBatch batch = assertValid(ByteBuffer.wrap(bytes)).batch();

                batch.decompressBodies()
                        .ifPresent(opened -> assertThat(opened.remaining()).isEqualTo(batch.bodiesBytes()));
            }
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = BodyCompressionCodec.class,
            names = {"LZ4", "ZSTD"})
    void bodiesWithAWrongDecompressedSizeAreRejected(BodyCompressionCodec codec) {
        byte[] compressed = codec.compress(new byte[10_000], 10_000);

        assertThat(codec.decompress(compressed, 10_000)).hasValue(new byte[10_000]);
        assertThat(codec.decompress(compressed, 9_999)).isEmpty();
        assertThat(codec.decompress(compressed, 10_001)).isEmpty();
        assertThat(codec.decompress(new byte[] {1, 2, 3}, 10)).isEmpty();
    }

    private static void fixChecksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, CompactBatch.QUEUE_ID_POS, CompactBatch.CRC_POS - CompactBatch.QUEUE_ID_POS);
        crc.update(bytes, CompactBatch.HEADER_BYTES, bytes.length - CompactBatch.HEADER_BYTES);
        ByteBuffer.wrap(bytes).putInt(CompactBatch.CRC_POS, (int) crc.getValue());
    }

    private static void readAllFields(CompactBatch batch) {
        assertThat(batch.bornHost()).isNotNull();
        Optional<ByteBuffer> opened = batch.decompressBodies();
        CompactBatchCursor cursor = batch.cursor();
        int messages = 0;
        while (cursor.next()) {
            messages++;
            assertThat(cursor.bodyPosition() + cursor.bodyLength()).isLessThanOrEqualTo(batch.bodiesBytes());
            opened.ifPresent(bodies -> bodies.slice(cursor.bodyPosition(), cursor.bodyLength()));
            batch.bytes().slice(cursor.propertiesPosition(), cursor.propertiesLength());
            batch.bytes().slice(cursor.systemPropertiesPosition(), cursor.systemPropertiesLength());
        }
        assertThat(messages).isEqualTo(batch.count());
    }

    @Test
    void builderRejectsInputBeyondTheFormatLimits() {
        CompactBatchBuilder builder = builder();
        for (int i = 0; i < CompactBatch.MESSAGE_COUNT_MAX; i++) {
            builder.add(body("b"));
        }

        assertThatThrownBy(() -> builder.add(body("b"))).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> builder().seal(HEADER)).isInstanceOf(IllegalStateException.class);
        assertValid(builder.seal(HEADER).toByteBuffer());
    }
}
