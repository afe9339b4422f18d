package io.argosy.broker.protocol.kafka;

import static io.argosy.broker.protocol.kafka.AdminRejection.invalidConfig;

import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.protocol.common.DelegatedAdmin;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.MemberInfo;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.wire.protocol.SettingDefaults;
import io.argosy.wire.topic.SettingType;
import io.argosy.wire.topic.TopicSetting;
import io.argosy.wire.topic.TopicValues;
import java.math.BigInteger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Describes a topic or a broker in Kafka's settings. A topic's own settings are those that Kafka's requests have set, even
 * without effect, and those that differ from the defaults (ADR 100).
 *
 * @param replicas the size of the topic's broker group, including learners
 * @param host the status of one of its replicas
 */
record TopicConfigs(DelegatedAdmin admin, int replicas, DescribeReplicaResponse host, TieredStorage tiering) {
    // The sources of a value.
    static final byte FROM_TOPIC = 1;
    private static final byte FROM_BROKER_FILE = 4;
    private static final byte FROM_DEFAULT = 5;

    // The types of a value.
    static final byte BOOLEAN = 1;
    static final byte STRING = 2;
    static final byte INT = 3;
    static final byte LONG = 5;
    private static final byte DOUBLE = 6;
    static final byte LIST = 7;

    static final String RETENTION = nameOf(TopicSetting.RETENTION);
    static final String SIZE_LIMIT = nameOf(TopicSetting.RETENTION_BYTES);
    static final String CLEANUP_POLICY = nameOf(TopicSetting.CLEANUP_POLICY);
    private static final String RACK = "broker.rack";
    static final String MIN_IN_SYNC = "min.insync.replicas";
    static final String TIMESTAMP_AHEAD = "message.timestamp.after.max.ms";
    static final long TIMESTAMP_AHEAD_MILLIS = Duration.ofHours(1).toMillis();

    /** The settings of the table that Kafka has, by Kafka's name. */
    static final Map<String, TopicSetting> VARIABLE = Stream.of(TopicSetting.values())
            .filter(setting -> setting.kafka().isPresent())
            .collect(Collectors.toUnmodifiableMap(TopicConfigs::nameOf, setting -> setting));

    /** @param brokerName the name of the same setting for a broker */
    record Config(String name, String brokerName, byte type, String value, byte source, String explanation) {
        Config(String name, String brokerName, byte type, Object value, String explanation) {
            this(name, brokerName, type, value.toString(), FROM_DEFAULT, explanation);
        }

        Config(String name, byte type, Object value, String explanation) {
            this(name, name, type, value, explanation);
        }

        Config fromTopic(String text) {
            String note = text.equals(value) ? "" : "; the value in effect is " + value;
            return new Config(name, brokerName, type, text, FROM_TOPIC, explanation + note);
        }
    }

    private static final List<Config> FIXED = List.of(
            new Config(
                    "compression.type", STRING, "producer", "batches are stored as the producer has compressed them"),
            new Config(
                    TIMESTAMP_AHEAD,
                    "log.message.timestamp.after.max.ms",
                    LONG,
                    TIMESTAMP_AHEAD_MILLIS,
                    "a timestamp can be at most an hour ahead"),
            new Config(
                    "message.timestamp.before.max.ms",
                    "log.message.timestamp.before.max.ms",
                    LONG,
                    Long.MAX_VALUE,
                    "a timestamp can have any age"),
            new Config(
                    "unclean.leader.election.enable",
                    BOOLEAN,
                    false,
                    "Raft elects only a replica that has all committed records"));

    /** Returns the settings of a topic that also has partitions in another broker group. */
    TopicConfigs withOtherHost(TopicConfigs other) {
        return new TopicConfigs(admin, replicas, host, tiering.and(other.tiering));
    }

    /** Returns the settings of a new topic. */
    TopicInfo defaults() {
        return TopicInfo.newBuilder()
                .setRetentionMillis(admin.topicDefaults().retention().toMillis())
                .setCompaction(SettingDefaults.COMPACTION)
                .build();
    }

    static int majorityOf(DescribeReplicaResponse host) {
        return (int) host.getMembersList().stream().filter(MemberInfo::getVoter).count() / 2 + 1;
    }

    /** Returns the topic's own settings, and the defaults of the others that every Kafka 4 knows. */
    List<Config> ofTopic(TopicInfo topic) {
        Map<String, String> declared = new TreeMap<>(topic.getKafkaSettingsMap());
        List<Config> configs = takeEffective(topic, declared);
        declared.forEach((name, text) -> configs.add(IgnoredConfigs.declared(name, text)));
        IgnoredConfigs.DEFAULTS.stream()
                .filter(config -> !declared.containsKey(config.name))
                .forEach(configs::add);
        return configs;
    }

    /** Returns the settings that have an effect, and removes them from the declared ones. */
    private List<Config> takeEffective(TopicInfo topic, Map<String, String> declared) {
        List<Config> configs = new ArrayList<>(FIXED);
        configs.add(new Config(MIN_IN_SYNC, INT, majorityOf(host), "every write waits for a majority of the replicas"));
        configs.replaceAll(config -> Optional.ofNullable(declared.remove(config.name))
                .map(config::fromTopic)
                .orElse(config));
        declared.remove(TieredStorage.ENABLE);
        configs.add(tiering.describe(topic));
        List<Config> defaults = variable(defaults());
        for (Config config : variable(topic)) {
            String text = declared.remove(config.name);
            if (text != null && resultsIn(text, config)) {
                configs.add(config.fromTopic(text));
            } else {
                configs.add(text == null && defaults.contains(config) ? config : config.fromTopic(config.value));
            }
        }
        return configs;
    }

    /** Returns false if the setting has got another value since it was declared, for example from the CLI. */
    private boolean resultsIn(String text, Config actual) {
        var change = TopicConfigChange.asChanges(List.of(new AlterConfigs.Config(actual.name, text)));
        try {
            return text.equals(actual.value)
                    || variable(new TopicConfigChange(this, defaults(), change, false).result())
                            .contains(actual);
        } catch (AdminRejection invalid) {
            return false; // The admin protocol stores any text.
        }
    }

    static Map<String, String> variableValues(TopicInfo topic) {
        return variable(topic).stream().collect(Collectors.toMap(Config::name, Config::value));
    }

    static String nameOf(TopicSetting setting) {
        return setting.kafka().orElseThrow().name();
    }

    private static List<Config> variable(TopicInfo topic) {
        TopicValues values = TopicValues.of(topic);
        List<Config> configs = new ArrayList<>();
        for (TopicSetting setting : TopicSetting.values()) {
            setting.kafka()
                    .ifPresent(kafka -> configs.add(new Config(
                            kafka.name(),
                            kafka.brokerName(),
                            typeOf(setting),
                            textOf(setting, values.get(setting)),
                            kafka.explanation())));
        }
        return configs;
    }

    private static byte typeOf(TopicSetting setting) {
        return switch (setting.type().kind()) {
            case DURATION -> LONG;
            case SIZE -> setting.type().max() <= Integer.MAX_VALUE ? INT : LONG;
            case RATIO -> DOUBLE;
            case CHOICE -> setting == TopicSetting.CLEANUP_POLICY ? LIST : STRING;
            case FLAG -> BOOLEAN;
        };
    }

    static String textOf(TopicSetting setting, long value) {
        if (setting == TopicSetting.MAX_MESSAGE_BYTES && value == 0) {
            return Long.toString(setting.type().max());
        }
        return switch (setting.type().kind()) {
            case DURATION, SIZE -> unlimitedValueOf(setting).equals(Optional.of(value)) ? "-1" : Long.toString(value);
            case RATIO -> Double.toString(Double.longBitsToDouble(value));
            case CHOICE, FLAG -> setting.type().format(value);
        };
    }

    /** Returns the value that Kafka writes as -1: the "none" or "forever" of a number that has a maximum. */
    static Optional<Long> unlimitedValueOf(TopicSetting setting) {
        SettingType type = setting.type();
        return type.max() == Long.MAX_VALUE
                ? Optional.empty()
                : type.words().values().stream().findFirst();
    }

    List<Config> ofBroker(ClusterMetadataApi.Node broker) {
        var autoCreate = admin.topicDefaults().autoCreate();
        List<Config> configs = new ArrayList<>(List.of(
                new Config(
                        "auto.create.topics.enable",
                        BOOLEAN,
                        autoCreate.enabled(),
                        "whether a topic is created on first use"),
                new Config("default.replication.factor", INT, replicas, "every replica stores every partition"),
                new Config("delete.topic.enable", BOOLEAN, true, "users with the manage permission can delete topics"),
                new Config("num.partitions", INT, autoCreate.queueCount(), "the default number of partitions")));
        for (String name : List.of("broker.id", "node.id")) {
            configs.add(new Config(
                    name, name, INT, Integer.toString(broker.id()), FROM_BROKER_FILE, "the node ID of the replica"));
        }
        if (!broker.zone().isEmpty()) {
            configs.add(new Config(RACK, RACK, STRING, broker.zone(), FROM_BROKER_FILE, "the zone of the replica"));
        }
        takeEffective(defaults(), new TreeMap<>())
                .forEach(config ->
                        configs.add(new Config(config.brokerName, config.type, config.value, config.explanation)));
        return configs;
    }

    static boolean isInEffect(String name, String value) {
        return FIXED.stream().anyMatch(config -> config.name.equals(name) && config.value.equalsIgnoreCase(value));
    }

    /** Returns the rejection of a value that is neither in effect nor harmless. */
    static AdminRejection unsupported(String name) {
        return invalidConfig(FIXED.stream()
                .filter(config -> config.name.equals(name))
                .map(fixed ->
                        name + " must be " + fixed.value + ", because " + fixed.explanation + "; remove the setting")
                .findFirst()
                .orElse("Argosy does not support the topic setting " + name + "; remove it"));
    }

    static long number(String name, String value, long min, String hint) {
        boolean isLong = value.matches("[+-]?\\d{1,19}") && new BigInteger(value).bitLength() < Long.SIZE;
        if (!isLong || Long.parseLong(value) < min) {
            throw invalidConfig(name + " must be a whole number of at least " + min + hint);
        }
        return Long.parseLong(value);
    }
}
