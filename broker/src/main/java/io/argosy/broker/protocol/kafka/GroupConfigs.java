package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.ShareGroupApi;
import io.argosy.broker.api.ShareSessionApi;
import io.argosy.broker.protocol.kafka.IncrementalAlterConfigs.Change;
import io.argosy.broker.protocol.kafka.TopicConfigs.Config;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.GroupSettingsInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Translates between Kafka's settings of a share group and the settings of a consumer group. */
final class GroupConfigs {

    private static final String START = "share.auto.offset.reset";
    private static final String ATTEMPTS = "share.delivery.count.limit";
    private static final String LOCK = "share.record.lock.duration.ms";

    private static final int ATTEMPTS_MAX = 1000;
    private static final int LOCK_MILLIS_MAX = (int) Duration.ofHours(3).toMillis();

    /** The source of a value that a group has set. */
    private static final byte FROM_GROUP = 8;

    /** The settings that have one possible value. */
    private static final List<Config> FIXED = List.of(
            new Config(
                    "share.isolation.level",
                    TopicConfigs.STRING,
                    "read_committed",
                    "share consumers get only committed records"),
            new Config(
                    "share.renew.acknowledge.enable",
                    TopicConfigs.BOOLEAN,
                    true,
                    "a consumer can always renew its locks"),
            new Config(
                    "share.heartbeat.interval.ms",
                    TopicConfigs.INT,
                    ShareGroupApi.HEARTBEAT_INTERVAL.toMillis(),
                    "heartbeats only update the partitions, which are the same for all members"),
            new Config(
                    "share.session.timeout.ms",
                    TopicConfigs.INT,
                    ShareGroupApi.SESSION_TIMEOUT.toMillis(),
                    "the session timeout has no effect, because records return when their consumer disconnects or their lock expires"));

    private GroupConfigs() {}

    /** @param settings empty for a consumer group that does not exist yet */
    static List<Config> describe(Optional<GroupSettingsInfo> settings) {
        boolean startsAtEnd = settings.map(GroupSettingsInfo::getStartsAtEnd).orElse(true);
        int attempts = settings.map(GroupSettingsInfo::getAttempts).orElse(ShareGroupApi.DELIVERY_ATTEMPTS_DEFAULT);
        long defaultLockMillis = ShareSessionApi.LOCK_DURATION_DEFAULT.toMillis();
        long lockMillis = settings.map(info -> info.getOwn().getAckTimeoutMillis())
                .filter(millis -> millis > 0)
                .orElse(defaultLockMillis);
        List<Config> configs = new ArrayList<>(List.of(
                variable(
                        START,
                        TopicConfigs.STRING,
                        startsAtEnd ? "latest" : "earliest",
                        "latest",
                        "the same as --from of 'argosy group alter'"),
                variable(
                        ATTEMPTS,
                        TopicConfigs.INT,
                        attempts,
                        ShareGroupApi.DELIVERY_ATTEMPTS_DEFAULT,
                        "the same as --attempts of 'argosy group alter'"),
                variable(
                        LOCK,
                        TopicConfigs.INT,
                        lockMillis,
                        defaultLockMillis,
                        "the same as --ack-timeout of 'argosy group alter'")));
        configs.addAll(FIXED);
        return configs;
    }

    private static Config variable(String name, byte type, Object value, Object kafkaDefault, String explanation) {
        return value.equals(kafkaDefault)
                ? new Config(name, type, value, explanation)
                : new Config(name, name, type, value.toString(), FROM_GROUP, explanation);
    }

    /**
     * @param isNew whether the consumer group does not exist yet, so that it gets Kafka's defaults
     * @param resetsOthers whether omitted settings get their defaults
     * @throws AdminRejection unless all changes are valid
     */
    static ConfigureGroupRequest.Builder toRequest(List<Change> changes, boolean isNew, boolean resetsOthers) {
        ConfigureGroupRequest.Builder request = ConfigureGroupRequest.newBuilder();
        if (isNew) {
            request.getDelaysBuilder().addMillis(0);
        }
        if (isNew || resetsOthers) {
            List.of(START, ATTEMPTS, LOCK).forEach(name -> set(request, name, Optional.empty()));
        }
        for (Change change : changes) {
            if (change.configOperation() > TopicConfigChange.DELETE) {
                throw AdminRejection.invalidConfig(change.name() + " is not a list");
            }
            boolean isDeleted = change.configOperation() == TopicConfigChange.DELETE;
            set(
                    request,
                    change.name(),
                    isDeleted
                            ? Optional.empty()
                            : Optional.ofNullable(change.value()).map(String::strip));
        }
        return request;
    }

    /** @param value empty for Kafka's default */
    private static void set(ConfigureGroupRequest.Builder request, String name, Optional<String> value) {
        switch (name) {
            case START ->
                request.setStartsAtEnd(value.map(GroupConfigs::startsAtEnd).orElse(true));
            case ATTEMPTS ->
                request.setAttempts(value.map(text -> number(name, text, 1, ATTEMPTS_MAX))
                        .orElse(ShareGroupApi.DELIVERY_ATTEMPTS_DEFAULT));
            case LOCK -> {
                int millisMin = (int) ShareSessionApi.LOCK_DURATION_DEFAULT.toMillis();
                request.setAckTimeoutMillis(value.map(text -> number(name, text, millisMin, LOCK_MILLIS_MAX))
                        .orElse(0));
            }
            default -> value.ifPresent(text -> requireFixedValue(name, text));
        }
    }

    private static boolean startsAtEnd(String value) {
        if (!value.equalsIgnoreCase("latest") && !value.equalsIgnoreCase("earliest")) {
            throw AdminRejection.invalidConfig(START + " must be earliest or latest, not " + value
                    + "; to start at a time, use 'argosy group seek'");
        }
        return value.equalsIgnoreCase("latest");
    }

    private static int number(String name, String value, int min, int max) {
        if (!value.matches("\\d{1,9}") || Integer.parseInt(value) < min || Integer.parseInt(value) > max) {
            throw AdminRejection.invalidConfig(
                    name + " must be a number from " + min + " to " + max + ", not " + value);
        }
        return Integer.parseInt(value);
    }

    private static void requireFixedValue(String name, String value) {
        Config fixed = FIXED.stream()
                .filter(config -> config.name().equals(name))
                .findFirst()
                .orElseThrow(() ->
                        AdminRejection.invalidConfig(name + " would have no effect, because " + causeOfNoEffect(name)));
        if (!fixed.value().equalsIgnoreCase(value)) {
            throw AdminRejection.invalidConfig(
                    name + " can only be " + fixed.value() + ", because " + fixed.explanation());
        }
    }

    private static String causeOfNoEffect(String name) {
        if (name.startsWith("errors.deadletterqueue.")) {
            return "rejected records always move to the topic %DLQ%GROUP, with their key, value and headers";
        }
        if (name.equals("share.partition.max.record.locks")) {
            return "unacknowledged records are limited for each consumer group and topic, not for each partition";
        }
        return "the only settings of a group are " + START + ", " + ATTEMPTS + " and " + LOCK;
    }
}
