package io.argosy.broker.protocol.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.argosy.wire.testing.LongRun;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the codec with that of kafka-clients, field by field and byte by byte, and tests its limits. */
class KafkaCodecTest {
    private static final int ROUNDS = LongRun.ENABLED ? 300 : 5;
    private static final long SEED = Long.getLong("argosy.firstSeed", 1);

    /** Finds the APIs by their names in Kafka, so that a new one is tested too. */
    static List<KafkaApi<?, ?>> apis() throws ReflectiveOperationException {
        List<KafkaApi<?, ?>> apis = new ArrayList<>();
        for (ApiMessageType type : ApiMessageType.values()) {
            for (String name : List.of(type.name, "UnsupportedChanges$" + type.name)) {
                if (KafkaApi.class.getResource(name + ".class") != null) {
                    Class<?> holder = Class.forName(KafkaApi.class.getPackageName() + "." + name);
                    apis.add((KafkaApi<?, ?>) holder.getDeclaredField("API").get(null));
                }
            }
        }
        assertThat(apis).hasSizeGreaterThanOrEqualTo(25);
        return apis;
    }

    @ParameterizedTest
    @MethodSource("apis")
    void randomValuesPassThroughBothCodecsInEveryVersion(KafkaApi<?, Object> api) throws Exception {
        Random random = new Random(SEED);
        ApiMessageType type = ApiMessageType.fromApiKey((short) api.key);
        List<KafkaError> errors = List.of(KafkaError.values());
        var requests = new RandomKafkaMessages(random, (field, kind) -> null);
        var responses = new RandomKafkaMessages(random, (field, kind) -> switch (field) {
            case "error_code", "partition_error_code", "acknowledge_error_code" ->
                errors.get(random.nextInt(errors.size())).code();
            // This list is always empty.
            case "topics" -> type == ApiMessageType.LIST_PARTITION_REASSIGNMENTS ? (Object) 0 : null;
            case "records" ->
                MemoryRecords.readableRecords(
                        UTF_8.encode(Long.toString(random.nextLong()).repeat(random.nextInt(9))));
            default -> null;
        });
        for (int version = api.key == Produce.API.key ? 3 : api.versionMin; version <= api.versionMax; version++) {
            for (int round = 0; round < ROUNDS; round++) {
                int id = random.nextInt();
                ApiMessage request = requests.request(type, version);
                var decoded = decode(api, KafkaTestClient.frame(request, version, id, "clïent"));
                assertThat(List.of(decoded.version(), decoded.correlationId(), decoded.clientId(), decoded.body()))
                        .isEqualTo(List.of(version, id, "clïent", requireNonNull(convert(api.request, request))));

                ApiMessage response = responses.response(type, version);
                String expected =
                        hex(new ResponseHeaderData().setCorrelationId(id), type.responseHeaderVersion((short) version))
                                + hex(response, version);
                assertThat(encode(api, version, id, requireNonNull(convert(api.response, response))))
                        .as("version %d", version)
                        .isEqualTo(expected);
            }
        }
    }

    /** Converts one of Kafka's objects to the broker's type, by the names of the fields. */
    private static @Nullable Object convert(WireType type, @Nullable Object value) throws ReflectiveOperationException {
        if (value == null) {
            return null;
        }
        List<@Nullable Object> parts = new ArrayList<>();
        if (type instanceof WireType.Struct struct) {
            for (WireType.Field field : struct.fields()) {
                Object part =
                        value.getClass().getMethod(field.accessor().getName()).invoke(value);
                parts.add(field.tag() >= 0 && Long.valueOf(-1).equals(part) ? null : convert(field.type(), part));
            }
            Object record = struct.create(parts.toArray());
            return record.equals(new CurrentLeader(-1, -1)) ? null : record;
        }
        if (type instanceof WireType.Array array) {
            for (Object element : (Collection<?>) value) {
                parts.add(convert(array.element(), element));
            }
            return parts;
        }
        return switch ((WireType.Scalar) type) {
            case INT16 -> ((Number) value).shortValue();
            case ID -> new UUID(((Uuid) value).getMostSignificantBits(), ((Uuid) value).getLeastSignificantBits());
            case ERROR -> KafkaError.valueOf(Errors.forCode((Short) value).name());
            case BYTES ->
                value instanceof MemoryRecords records
                        ? ByteString.copyFrom(records.buffer())
                        : ByteString.copyFrom((byte[]) value);
            case RECORDS -> OutgoingBytes.of(Unpooled.wrappedBuffer(((MemoryRecords) value).buffer()));
            default -> value;
        };
    }

    @Test
    void errorCodesAreThoseOfKafka() {
        assertThat(KafkaError.values())
                .allMatch(error -> Errors.valueOf(error.name()).code() == error.code());
    }

    /** kafka-clients 4 no longer has these versions. */
    @ParameterizedTest
    @CsvSource({"0, ''", "1, 00000009", "2, 000000000000000700000009"})
    void oldProduceVersionsCanBeDecodedAndRejected(int version, String responseEnd) {
        String partition = "00000001 000174 00000001 00000005";
        assertThat(decodeHex(Produce.API, version, "0001 00000064" + partition + "00000001 78")
                        .body())
                .isEqualTo(new Produce.Request(
                        null,
                        (short) 1,
                        100,
                        List.of(new Produce.RequestTopic(
                                "t", List.of(new Produce.RequestPartition(5, ByteString.copyFromUtf8("x")))))));
        var rejected =
                new Produce.ResponsePartition(5, KafkaError.UNSUPPORTED_VERSION, 6, 7, 8, List.of(), "text", null);
        assertThat(encode(
                        Produce.API,
                        version,
                        1,
                        new Produce.Response(List.of(new Produce.ResponseTopic("t", List.of(rejected))), 9, List.of())))
                .isEqualToIgnoringWhitespace("00000001" + partition + "0023 0000000000000006" + responseEnd);
    }

    @Test
    void nullClientIdAndTrailingBytesAreAccepted() {
        var request = decodeHex(Metadata.API, 12, "00 00000000 01 00 00");
        assertThat(request.clientId()).isEmpty();
        assertThat(request.body().topics()).isNull();
    }

    @Test
    void nullIsWrittenAsEmptyInVersionsWithoutNull() {
        var response = new JoinGroup.Response(0, KafkaError.NONE, -1, null, null, "", false, "", List.of());
        assertThat(encode(JoinGroup.API, 5, 1, response)).isEqualTo("00000001" + hex(new JoinGroupResponseData(), 5));
    }

    @ParameterizedTest
    @CsvSource({
        "1, 7fffffff, exceeds the rest",
        "1, 00000001 7fff, exceeds the rest",
        "9, 01 00 ffffffff07, exceeds the rest",
        "9, ffffffff07 0000, ends before",
        "9, 00 ffffffff0f, varint",
        "9, 00 808080808000, varint",
        "0, ffffffff, topics must not be null",
        "1, 00000001 ffff, name must not be null"
    })
    void malformedRequestIsRejected(int version, String body, String reason) {
        assertThatThrownBy(() -> decodeHex(Metadata.API, version, body))
                .isInstanceOf(InvalidFrameException.class)
                .hasMessageContaining(reason);
    }

    @Test
    void arraysAndFieldsAreLimited() {
        assertThat(decodeHex(Metadata.API, 1, "00010000" + "0000".repeat(65_536))
                        .body()
                        .topics())
                .hasSize(65_536);
        assertThat(decodeHex(Metadata.API, 1, "00010001" + "0000".repeat(65_537))
                        .exceededLimit())
                .contains("an array has 65537 elements; the maximum is 65536");
        assertThat(decodeHex(Metadata.API, 9, "ffff7f" + "0000".repeat(400_001)).exceededLimit())
                .contains("the request has more than 400000 fields");
    }

    @ParameterizedTest
    @MethodSource("apis")
    void everyVersionHasAPermanentErrorThatNamesItsSubjects(KafkaApi<?, Object> api) {
        ApiMessageType type = ApiMessageType.fromApiKey((short) api.key);
        var requests = new RandomKafkaMessages(
                new Random(SEED),
                (field, kind) -> kind.isArray()
                        ? (Object) 2
                        : kind.toString().endsWith("STRING")
                                ? "subject"
                                : field.matches("index|partition(_index)?") ? (Object) 7 : null);
        for (int version = Math.max(api.versionMin, type.lowestSupportedVersion());
                version <= api.versionMax;
                version++) {
            byte[] frame = requests.requestFrame(type, version);
            Object response = new LimitResponses(version)
                    .toRequest(api, decode(api, frame).body());
            assertThat(response.toString())
                    .contains("INVALID_REQUEST")
                    // A topic ID can take the place of a name.
                    .doesNotContainPattern("(\\bname|resourceName|groupId|key)=(null)?[,\\]](?! topicId=(?!00000000-))")
                    .doesNotContain("ndex=0");
            assertThat(encode(api, version, 1, response)).contains("002a");
            for (int length = 128; length < frame.length; length += 1 + length / 16) {
                assertThat(RequestDecoder.decode(
                                        api,
                                        Arrays.copyOfRange(frame, Integer.BYTES, frame.length),
                                        length - Integer.BYTES,
                                        true)
                                .exceededLimit())
                        .isPresent();
            }
        }
    }

    @Test
    void responseThatRepeatsALargeValueIsLimited() {
        var partition = new OffsetFetch.ResponsePartition(0, 0, 0, "x".repeat(4096), KafkaError.NONE);
        var topic = new OffsetFetch.ResponseTopic("t", Collections.nCopies(65_536, partition));
        assertThatThrownBy(() -> encode(
                        OffsetFetch.API, 7, 1, new OffsetFetch.Response(0, List.of(topic), KafkaError.NONE, List.of())))
                .isInstanceOf(InvalidFrameException.class);
    }

    private static <Q> RequestDecoder.Decoded<Q> decode(KafkaApi<Q, ?> api, byte[] frame) {
        byte[] body = Arrays.copyOfRange(frame, Integer.BYTES, frame.length);
        return RequestDecoder.decode(api, body, body.length, false);
    }

    /** Decodes the bytes that follow a null client ID. */
    private static <Q> RequestDecoder.Decoded<Q> decodeHex(KafkaApi<Q, ?> api, int version, String rest) {
        byte[] frame = HexFormat.of()
                .parseHex(String.format(Locale.ROOT, "%04x%04x00000001ffff", api.key, version) + rest.replace(" ", ""));
        return RequestDecoder.decode(api, frame, frame.length, false);
    }

    private static <R> String encode(KafkaApi<?, R> api, int version, int correlationId, R response) {
        ByteBuf frame = ResponseEncoder.encode(api, version, correlationId, response, UnpooledByteBufAllocator.DEFAULT)
                .toBuffer(UnpooledByteBufAllocator.DEFAULT);
        assertThat(frame.readInt()).isEqualTo(frame.readableBytes());
        String hex = ByteBufUtil.hexDump(frame);
        assertThat(frame.release()).isTrue();
        return hex;
    }

    private static String hex(ApiMessage message, int version) {
        return ByteBufUtil.hexDump(Unpooled.wrappedBuffer(
                MessageUtil.toByteBufferAccessor(message, (short) version).buffer()));
    }
}
