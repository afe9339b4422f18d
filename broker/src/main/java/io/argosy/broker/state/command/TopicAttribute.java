package io.argosy.broker.state.command;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.feature.Feature;
import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.topic.TopicSetting;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * One part of {@link TopicSettings}, with its stored format. Each {@link TopicSetting#TAGGED} setting is an attribute
 * too, which has the tags 11, 12, 16, 17 and those from 21 to 126. An unknown tag stops the replica, so no tag is written
 * before all replicas support it: 3 to 6 need feature level 4, 7 to 9 need level 9, 13 needs level 19, 18 and 20 need
 * level 22, and 127 needs level 23.
 *
 * @param level the feature level below which the attribute is not sent to another broker group; otherwise 0
 */
record TopicAttribute<T>(
        int tag, String name, int level, Function<T, byte[]> encoder, Function<ByteBuffer, T> decoder) {

    private static final Map<Integer, TopicAttribute<?>> BY_TAG = new TreeMap<>();

    static final TopicAttribute<FullLogPolicy> WHEN_FULL =
            define(1, "whenFull", 0, value -> number(1, value.code()), in -> FullLogPolicy.ofCode(in.get()));
    static final TopicAttribute<Duration> RETENTION =
            define(2, "retention", 0, value -> longs(value.toMillis()), in -> Duration.ofMillis(in.getLong()));
    static final TopicAttribute<TopicType> TYPE =
            define(3, "type", 0, value -> number(1, value.code()), in -> TopicType.ofCode(in.get()));
    static final TopicAttribute<TopicPermission> PERMISSION =
            define(4, "permission", 0, value -> number(1, value.code()), in -> TopicPermission.ofCode(in.get()));
    static final TopicAttribute<Integer> QUEUE_COUNT =
            define(5, "queueCount", 0, count -> number(4, count), ByteBuffer::getInt);
    static final TopicAttribute<Integer> FIFO_QUEUE_COUNT =
            define(6, "fifoQueueCount", 0, count -> number(4, count), ByteBuffer::getInt);
    static final TopicAttribute<Long> CHANGE_TIME =
            define(7, "changedMillis", 0, TopicAttribute::longs, ByteBuffer::getLong);
    static final TopicAttribute<Long> RESTORE_DEADLINE =
            define(8, "restorableUntilMillis", 0, TopicAttribute::longs, ByteBuffer::getLong);
    static final TopicAttribute<RetentionGracePeriod> GRACE_PERIOD = define(
            9,
            "retentionGracePeriod",
            0,
            grace -> longs(grace.untilMillis(), grace.retention().toMillis()),
            in -> new RetentionGracePeriod(in.getLong(), Duration.ofMillis(in.getLong())));
    static final TopicAttribute<TopicReserve> RESERVE = define(
            10,
            "reserve",
            TopicSetting.RESERVE.level(),
            reserve -> longs(reserve.bytes(), reserve.poolLimitBytes(), reserve.namespaceLimitBytes()),
            in -> new TopicReserve(in.getLong(), in.getLong(), in.getLong()));
    static final TopicAttribute<Boolean> PINNED =
            define(13, "pinned", 0, pinned -> number(1, pinned ? 1 : 0), in -> in.get() != 0);
    static final TopicAttribute<RetentionSizeLimit> SIZE_LIMIT = define(
            14,
            "sizeLimit",
            TopicSetting.RETENTION_BYTES.level(),
            limit -> longs(limit.bytes(), limit.graceUntilMillis(), limit.previousBytes()),
            in -> new RetentionSizeLimit(in.getLong(), in.getLong(), in.getLong()));
    static final TopicAttribute<CompactionPolicy> COMPACTION = define(
            15, "compaction", TopicSetting.CLEANUP_POLICY.level(), CompactionPolicy::encode, CompactionPolicy::decode);
    static final TopicAttribute<StoredQueueList> QUEUE_LIST = define(
            18,
            "queueList",
            0,
            list -> ByteBuffer.allocate(5 + list.otherHosts().size())
                    .putInt(list.brokerNames())
                    .put(number(1, list.spareNamesLast() ? 1 : 0))
                    .put(list.otherHosts().toByteArray())
                    .array(),
            in -> new StoredQueueList(in.getInt(), in.get() != 0, ByteString.copyFrom(in)));
    static final TopicAttribute<KafkaSettings> KAFKA =
            define(19, "kafka", TopicSetting.TIMESTAMP_TYPE.level(), KafkaSettings::encode, KafkaSettings::decode);
    static final TopicAttribute<PartitionMap> PARTITION_MAP =
            define(20, "partitionMap", 0, PartitionMap::encode, in -> PartitionMap.decode(ByteString.copyFrom(in)));

    static final TopicAttribute<TopicSettings> PARTIAL_CHANGES = define(
            125, "partialChanges", Feature.PARTIAL_CHANGES.level(), TopicSettings::encode, TopicSettings::decode);
    static final TopicAttribute<Boolean> PARTIAL = define(
            126,
            "partial",
            Feature.PARTIAL_CHANGES.level(),
            partial -> number(1, partial ? 1 : 0),
            in -> in.get() != 0);
    static final TopicAttribute<Long> IMPORT_END =
            define(127, "importEndIndex", 0, TopicAttribute::longs, ByteBuffer::getLong);

    static final Map<TopicSetting, TopicAttribute<Long>> TAGGED = TopicSetting.TAGGED.stream()
            .collect(Collectors.toUnmodifiableMap(setting -> setting, TopicAttribute::defineTagged));

    private static TopicAttribute<Long> defineTagged(TopicSetting setting) {
        int length = setting.encoding().bytes();
        return define(setting.encoding().tag(), setting.key(), setting.level(), value -> number(length, value), in -> {
            byte[] bytes = new byte[length];
            in.get(bytes);
            return new BigInteger(bytes).longValue();
        });
    }

    private static <T> TopicAttribute<T> define(
            int tag, String name, int level, Function<T, byte[]> encoder, Function<ByteBuffer, T> decoder) {
        var attribute = new TopicAttribute<>(tag, name, level, encoder, decoder);
        if (BY_TAG.put(tag, attribute) != null) {
            throw new AssertionError("two attributes of a topic have the tag " + tag);
        }
        return attribute;
    }

    private static byte[] number(int length, long value) {
        return Arrays.copyOfRange(longs(value), Long.BYTES - length, Long.BYTES);
    }

    private static byte[] longs(long... values) {
        ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES * values.length);
        bytes.asLongBuffer().put(values);
        return bytes.array();
    }

    /**
     * Reads the tag (1), the length (2) and the value of one attribute.
     *
     * @throws IllegalArgumentException if no attribute has that tag and length
     */
    static Map.Entry<TopicAttribute<?>, Object> read(ByteBuffer source) {
        int tag = source.get();
        int length = source.getShort();
        TopicAttribute<?> attribute = BY_TAG.get(tag);
        if (attribute == null || length <= 0 || length > source.remaining()) {
            throw unknown(tag, length);
        }
        ByteBuffer bytes = source.slice(source.position(), length);
        source.position(source.position() + length);
        try {
            Object value = attribute.decoder.apply(bytes);
            if (bytes.hasRemaining()) {
                throw unknown(tag, length);
            }
            return Map.entry(attribute, value);
        } catch (BufferUnderflowException e) {
            throw unknown(tag, length);
        }
    }

    private static IllegalArgumentException unknown(int tag, int length) {
        return new IllegalArgumentException("unknown setting " + tag + " of a topic, " + length + " bytes");
    }

    /** Writes what {@link #read} reads. */
    void write(T value, ByteArrayOutputStream target) {
        byte[] bytes = encoder.apply(value);
        target.write(tag);
        target.writeBytes(number(2, bytes.length));
        target.writeBytes(bytes);
    }
}
