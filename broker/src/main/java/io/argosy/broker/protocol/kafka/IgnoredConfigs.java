package io.argosy.broker.protocol.kafka;

import static io.argosy.broker.protocol.kafka.AdminRejection.invalidConfig;
import static io.argosy.broker.protocol.kafka.TopicConfigs.BOOLEAN;
import static io.argosy.broker.protocol.kafka.TopicConfigs.INT;
import static io.argosy.broker.protocol.kafka.TopicConfigs.LIST;
import static io.argosy.broker.protocol.kafka.TopicConfigs.LONG;
import static io.argosy.broker.protocol.kafka.TopicConfigs.STRING;
import static io.argosy.broker.protocol.kafka.TopicConfigs.number;

import io.argosy.broker.protocol.kafka.TopicConfigs.Config;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.proto.v1.FlushMode;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The topic settings that are accepted without effect: those that change neither the records that consumers read nor
 * their durability. They include all defaults of Kafka 3 and 4, which mirroring tools copy.
 */
final class IgnoredConfigs {
    private static final String EXPLANATION = "has no effect in Argosy";

    /** @param describedDefault the value that a topic describes while the setting is not set */
    private record Setting(String name, byte type, Optional<Object> describedDefault) {}

    /** The settings that only this class knows. */
    private static final List<Setting> SETTINGS = List.of(
            ignored("compression.gzip.level", INT, -1),
            ignored("compression.lz4.level", INT, 9),
            ignored("compression.zstd.level", INT, 3),
            ignored("file.delete.delay.ms", LONG, 60_000),
            ignored("flush.messages", LONG, Long.MAX_VALUE),
            ignored("flush.ms", LONG, Long.MAX_VALUE),
            ignored("follower.replication.throttled.replicas", LIST, ""),
            ignored("index.interval.bytes", INT, 4096),
            ignored("leader.replication.throttled.replicas", LIST, ""),
            ignored("local.retention.bytes", LONG, -2),
            ignored("local.retention.ms", LONG, -2),
            ignored("preallocate", BOOLEAN, false),
            ignored("remote.log.copy.disable", BOOLEAN, false),
            ignored("remote.log.delete.on.disable", BOOLEAN, false),
            ignored("segment.bytes", INT, 1 << 30),
            ignored("segment.index.bytes", INT, 10 << 20),
            ignored("segment.jitter.ms", LONG, 0),
            ignored("segment.ms", LONG, 604_800_000),
            ofSomeReleases("errors.deadletterqueue.group.enable", BOOLEAN),
            ofSomeReleases("max.decompressed.message.bytes", INT),
            ofSomeReleases("message.downconversion.enable", BOOLEAN),
            ofSomeReleases("message.format.version", STRING),
            ofSomeReleases("message.timestamp.difference.max.ms", LONG),
            ofSomeReleases("remote.copy.lag.bytes", LONG),
            ofSomeReleases("remote.copy.lag.ms", LONG));

    /** Tools such as Spring's {@code KafkaAdmin} change only the settings that a topic describes. */
    static final List<Config> DEFAULTS = SETTINGS.stream()
            .flatMap(setting ->
                    setting
                            .describedDefault
                            .map(value -> new Config(setting.name, setting.type, value, EXPLANATION))
                            .stream())
            .toList();

    private IgnoredConfigs() {}

    private static Setting ignored(String name, byte type, Object kafkaDefault) {
        return new Setting(name, type, Optional.of(kafkaDefault));
    }

    /**
     * Some releases of Kafka 4 lack the setting. A topic describes it only while it is set, because MirrorMaker 2 can copy
     * defaults, and Kafka creates no topic with an unknown setting.
     */
    private static Setting ofSomeReleases(String name, byte type) {
        return new Setting(name, type, Optional.empty());
    }

    /** @throws AdminRejection unless the value is valid, and can be ignored */
    static void requireHarmless(TopicConfigs configs, String name, String value) {
        switch (name) {
            case "file.delete.delay.ms",
                    "index.interval.bytes",
                    "segment.bytes",
                    "segment.index.bytes",
                    "segment.jitter.ms",
                    "segment.ms" -> number(name, value, 0, "");
            case "compression.gzip.level", "compression.lz4.level", "compression.zstd.level" ->
                number(name, value, Integer.MIN_VALUE, "");
            case "local.retention.bytes", "local.retention.ms" -> number(name, value, -2, "");
            case "remote.copy.lag.bytes", "remote.copy.lag.ms" -> number(name, value, -1, "");
            case "max.decompressed.message.bytes" ->
                number(name, value, RecordBatch.DECOMPRESSED_BYTES_MAX, ", which is the limit of all topics");
            case "compression.type" ->
                requireOneOf(name, value, "producer", "uncompressed", "gzip", "snappy", "lz4", "zstd");
            case "errors.deadletterqueue.group.enable",
                    "message.downconversion.enable",
                    "preallocate",
                    TieredStorage.ENABLE,
                    "remote.log.copy.disable",
                    "remote.log.delete.on.disable" -> requireOneOf(name, value, "true", "false");
            case "follower.replication.throttled.replicas",
                    "leader.replication.throttled.replicas",
                    "message.format.version" -> {}
            case TopicConfigs.TIMESTAMP_AHEAD ->
                number(name, value, TopicConfigs.TIMESTAMP_AHEAD_MILLIS, "; all topics allow an hour");
            case "message.timestamp.difference.max.ms" ->
                number(name, value, Long.MAX_VALUE, "; a timestamp can have any age");
            case "flush.messages", "flush.ms" -> {
                if (number(name, value, 0, "") != Long.MAX_VALUE
                        && configs.host().getFlush() == FlushMode.FLUSH_MODE_ASYNC) {
                    throw invalidConfig(name
                            + " cannot be set for one topic; remove it, or turn on fsync with 'argosy raft flush'");
                }
            }
            case TopicConfigs.MIN_IN_SYNC -> {
                int majority = TopicConfigs.majorityOf(configs.host());
                if (number(name, value, 1, "") > majority) {
                    throw invalidConfig(name + " must be at most " + majority
                            + ", because every write waits for a majority of the replicas");
                }
            }
            default -> throw TopicConfigs.unsupported(name);
        }
    }

    /** Describes a setting that a topic has declared. The admin protocol stores any name. */
    static Config declared(String name, String text) {
        byte type = SETTINGS.stream()
                .filter(setting -> setting.name.equals(name))
                .map(Setting::type)
                .findFirst()
                .orElse(STRING);
        return new Config(name, name, type, text, TopicConfigs.FROM_TOPIC, EXPLANATION);
    }

    private static void requireOneOf(String name, String value, String... valid) {
        if (!List.of(valid).contains(value.toLowerCase(Locale.ROOT))) {
            throw invalidConfig(name + " must be one of " + String.join(", ", valid));
        }
    }
}
