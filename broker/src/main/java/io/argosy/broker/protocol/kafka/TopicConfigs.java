package io.argosy.broker.protocol.kafka;

import io.argosy.broker.protocol.common.DelegatedAdmin;
import io.argosy.broker.protocol.kafka.IncrementalAlterConfigs.Change;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.FlushMode;
import io.argosy.proto.v1.MemberInfo;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.wire.protocol.TopicRetention;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Translates Kafka's settings. Only the retention varies by topic. Another setting is accepted if the broker already
 * behaves as it demands, or if it only tunes Kafka's files. Descriptions have only values that are in effect.
 *
 * @param replicas the size of the topic's broker group, including learners
 * @param host the status of one of its replicas
 */
record TopicConfigs(DelegatedAdmin admin, int replicas, DescribeReplicaResponse host) {
    private static final Logger log = LoggerFactory.getLogger(TopicConfigs.class);

    // The operations of a change.
    private static final byte SET = 0;
    private static final byte DELETE = 1;
    private static final byte SUBTRACT = 3;

    // The sources of a value.
    private static final byte FROM_TOPIC = 1;
    private static final byte FROM_DEFAULT = 5;

    // The types of a value.
    private static final byte BOOLEAN = 1;
    private static final byte STRING = 2;
    private static final byte INT = 3;
    private static final byte LONG = 5;
    private static final byte LIST = 7;

    private static final String RETENTION = "retention.ms";
    private static final String SIZE_LIMIT = "retention.bytes";
    private static final String CLEANUP_POLICY = "cleanup.policy";
    private static final String MIN_IN_SYNC = "min.insync.replicas";

    /** @param brokerName the name of the same setting for a broker */
    record Config(String name, String brokerName, byte type, String value, byte source, String explanation) {
        Config(String name, String brokerName, byte type, Object value, String explanation) {
            this(name, brokerName, type, value.toString(), FROM_DEFAULT, explanation);
        }

        Config(String name, byte type, Object value, String explanation) {
            this(name, name, type, value, explanation);
        }
    }

    private static final List<Config> FIXED = List.of(
            new Config(CLEANUP_POLICY, "log.cleanup.policy", LIST, "delete", "Argosy does not compact topics"),
            new Config(
                    "compression.type", STRING, "producer", "batches are stored as the producer has compressed them"),
            new Config(
                    "max.message.bytes",
                    "message.max.bytes",
                    INT,
                    ClientListenerFactory.REQUEST_BYTES_MAX,
                    "all topics have the same size limit"),
            new Config(
                    "message.timestamp.after.max.ms",
                    "log.message.timestamp.after.max.ms",
                    LONG,
                    Duration.ofHours(1).toMillis(),
                    "a timestamp can be at most an hour ahead"),
            new Config(
                    "message.timestamp.before.max.ms",
                    "log.message.timestamp.before.max.ms",
                    LONG,
                    Long.MAX_VALUE,
                    "a timestamp can have any age"),
            new Config(
                    "message.timestamp.type",
                    "log.message.timestamp.type",
                    STRING,
                    "CreateTime",
                    "records keep the producer's timestamp"),
            new Config(
                    "remote.storage.enable",
                    "remote.log.storage.system.enable",
                    BOOLEAN,
                    false,
                    "Argosy does not support Kafka's tiered storage"),
            new Config(
                    "unclean.leader.election.enable",
                    BOOLEAN,
                    false,
                    "Raft elects only a replica that has all committed records"));

    /** These concern the files of a partition, or only compacted topics. */
    private static final Set<String> TUNING = Set.of(
            "delete.retention.ms",
            "file.delete.delay.ms",
            "index.interval.bytes",
            "max.compaction.lag.ms",
            "min.cleanable.dirty.ratio",
            "min.compaction.lag.ms",
            "segment.bytes",
            "segment.index.bytes",
            "segment.jitter.ms",
            "segment.ms");

    private static final Set<String> FLUSH = Set.of("flush.messages", "flush.ms");
    private static final Pattern NUMBER = Pattern.compile("\\d*+\\.\\d++|\\d++");

    /** Applications write an unlimited retention in both ways. */
    private static final Set<String> UNLIMITED = Set.of("-1", Long.toString(Long.MAX_VALUE));

    /** The effect of valid changes, in the values of the admin protocol. */
    record Update(OptionalLong retentionMillis, OptionalLong retentionBytes, List<String> ignored) {
        void logIgnored(String topic) {
            if (!ignored.isEmpty()) {
                log.info(
                        "accepted Kafka settings that do not apply to Argosy's storage topic={} settings={}",
                        topic,
                        ignored);
            }
        }
    }

    long defaultRetentionMillis() {
        return admin.topicDefaults().retention().toMillis();
    }

    /** Returns the default, unless it is shorter: deleting records needs an explicit request. */
    long retentionAfterOmission(long currentMillis) {
        long defaultMillis = defaultRetentionMillis();
        if (defaultMillis < currentMillis) {
            throw invalid("omitting retention.ms would shorten the retention to the default; add retention.ms="
                    + TopicRetention.toShownMillis(currentMillis) + " to keep it, or retention.ms=" + defaultMillis
                    + " to shorten it");
        }
        return defaultMillis;
    }

    static int majorityOf(DescribeReplicaResponse host) {
        return (int) host.getMembersList().stream().filter(MemberInfo::getVoter).count() / 2 + 1;
    }

    List<Config> ofTopic(long retentionMillis, long retentionBytes) {
        List<Config> configs = new ArrayList<>(FIXED);
        configs.add(new Config(MIN_IN_SYNC, INT, majorityOf(host), "every write waits for a majority of the replicas"));
        configs.add(new Config(
                RETENTION,
                "log.retention.ms",
                LONG,
                Long.toString(TopicRetention.toShownMillis(retentionMillis)),
                retentionMillis == defaultRetentionMillis() ? FROM_DEFAULT : FROM_TOPIC,
                "how long records are kept while storage has space; -1 keeps them forever"));
        configs.add(new Config(
                SIZE_LIMIT,
                "log.retention.bytes",
                LONG,
                Long.toString(retentionBytes == 0 ? -1 : retentionBytes),
                retentionBytes == 0 ? FROM_DEFAULT : FROM_TOPIC,
                "the most bytes that a partition keeps; -1 is no limit"));
        return configs;
    }

    List<Config> ofBroker() {
        var autoCreate = admin.topicDefaults().autoCreate();
        return Stream.concat(
                        Stream.of(
                                new Config(
                                        "auto.create.topics.enable",
                                        BOOLEAN,
                                        autoCreate.enabled(),
                                        "whether a topic is created on first use"),
                                new Config(
                                        "default.replication.factor",
                                        INT,
                                        replicas,
                                        "every replica stores every partition"),
                                new Config(
                                        "delete.topic.enable",
                                        BOOLEAN,
                                        true,
                                        "users with the manage permission can delete topics"),
                                new Config(
                                        "num.partitions",
                                        INT,
                                        autoCreate.queueCount(),
                                        "the default number of partitions")),
                        ofTopic(defaultRetentionMillis(), 0).stream()
                                .map(config ->
                                        new Config(config.brokerName, config.type, config.value, config.explanation)))
                .toList();
    }

    static List<Change> asChanges(List<AlterConfigs.Config> configs) {
        return configs.stream()
                .map(config -> new Change(config.name(), SET, config.value()))
                .toList();
    }

    /** Applies the checks that Kafka makes only when it alters settings. */
    static void requireWellFormed(List<Change> changes) {
        Set<String> names = new HashSet<>();
        for (Change change : changes) {
            byte operation = change.configOperation();
            if (!names.add(change.name())
                    || operation < SET
                    || operation > SUBTRACT
                    || (change.value() == null && operation != DELETE)) {
                throw new AdminRejection(
                        KafkaError.INVALID_REQUEST,
                        change.name() + " must occur once, with a value and a known operation");
            }
        }
    }

    /** @throws AdminRejection unless all changes are valid */
    Update parse(List<Change> changes) {
        OptionalLong retention = OptionalLong.empty();
        OptionalLong sizeLimit = OptionalLong.empty();
        Set<String> ignored = new TreeSet<>();
        for (Change change : changes) {
            String name = change.name();
            String value = Objects.requireNonNullElse(change.value(), "").strip();
            if (change.configOperation() == DELETE) {
                retention = name.equals(RETENTION) ? OptionalLong.of(defaultRetentionMillis()) : retention;
                sizeLimit = name.equals(SIZE_LIMIT) ? OptionalLong.of(0) : sizeLimit;
            } else if (change.configOperation() != SET && !name.equals(CLEANUP_POLICY)) {
                throw invalid(name + " is not a list, so it can only be set or deleted");
            } else if (change.configOperation() == SUBTRACT) {
                requireFixedValue(name, value.contains("delete") ? "" : "delete");
            } else if (name.equals(RETENTION)) {
                retention = OptionalLong.of(
                        UNLIMITED.contains(value)
                                ? TopicRetention.FOREVER.toMillis()
                                : number(
                                        name,
                                        value,
                                        TopicLimits.RETENTION_MIN.toMillis(),
                                        TopicLimits.RETENTION_MAX.toMillis(),
                                        "use -1 to keep records forever, or DeleteRecords to purge a topic"));
            } else if (name.equals(SIZE_LIMIT)) {
                sizeLimit = OptionalLong.of(
                        UNLIMITED.contains(value)
                                ? 0
                                : number(
                                        name,
                                        value,
                                        1,
                                        TopicRetention.LIMIT_BYTES_MAX,
                                        "use -1 for no limit, or DeleteRecords to purge a topic"));
            } else if (name.equals(MIN_IN_SYNC)) {
                number(name, value, 1, majorityOf(host), "every write waits for a majority of the replicas");
            } else if (FLUSH.contains(name) && host.getFlush() == FlushMode.FLUSH_MODE_ASYNC) {
                throw invalid(
                        name + " cannot be set for one topic; remove it, or turn on fsync with 'argosy raft flush'");
            } else if (!FLUSH.contains(name) && !TUNING.contains(name)) {
                requireFixedValue(name, value);
            } else if (NUMBER.matcher(value).matches()) {
                ignored.add(name);
            } else {
                throw invalid(name + " must be a number of at least 0");
            }
        }
        return new Update(retention, sizeLimit, List.copyOf(ignored));
    }

    private static void requireFixedValue(String name, String value) {
        Config fixed = FIXED.stream()
                .filter(config -> config.name.equals(name))
                .findFirst()
                .orElseThrow(() -> invalid("Argosy does not support the topic setting " + name + "; remove it"));
        if (!fixed.value.equalsIgnoreCase(value)) {
            throw invalid(name + " must be " + fixed.value + ", because " + fixed.explanation + "; remove the setting");
        }
    }

    private static long number(String name, String value, long min, long max, String hint) {
        long number = value.matches("\\d{1,18}") ? Long.parseLong(value) : -1;
        if (number < min || number > max) {
            throw invalid(name + " must be a number from " + min + " to " + max + "; " + hint);
        }
        return number;
    }

    private static AdminRejection invalid(String reason) {
        return new AdminRejection(KafkaError.INVALID_CONFIG, reason);
    }
}
