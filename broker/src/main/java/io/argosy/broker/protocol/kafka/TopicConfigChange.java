package io.argosy.broker.protocol.kafka;

import static io.argosy.broker.protocol.kafka.AdminRejection.invalidConfig;
import static io.argosy.broker.protocol.kafka.TopicConfigs.CLEANUP_POLICY;
import static io.argosy.broker.protocol.kafka.TopicConfigs.nameOf;

import io.argosy.broker.protocol.kafka.IncrementalAlterConfigs.Change;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.TimestampTypes;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CleanupPolicy;
import io.argosy.proto.v1.CompactionSettings;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.wire.topic.SettingType;
import io.argosy.wire.topic.TopicSetting;
import io.argosy.wire.topic.TopicValues;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Translates the Kafka settings of one topic into a request of the admin protocol. */
final class TopicConfigChange {
    private static final Logger log = LoggerFactory.getLogger(TopicConfigChange.class);

    // The operations of a change.
    private static final byte SET = 0;
    static final byte DELETE = 1;
    private static final byte APPEND = 2;
    private static final byte SUBTRACT = 3;

    private final TopicConfigs configs;
    private final TopicInfo current;
    private final Map<String, String> currentValues;
    private final Map<String, String> defaultValues;
    private final Map<String, String> declared;
    private final AlterTopicRequest.Builder request = AlterTopicRequest.newBuilder();
    private final Set<String> ignored = new TreeSet<>();

    /**
     * @param current the topic, or the defaults for a new one
     * @param resetsOthers whether omitted settings get their defaults
     * @throws AdminRejection unless all changes are valid
     */
    TopicConfigChange(TopicConfigs configs, TopicInfo current, List<Change> changes, boolean resetsOthers) {
        this.configs = configs;
        this.current = current;
        this.currentValues = TopicConfigs.variableValues(current);
        this.defaultValues = TopicConfigs.variableValues(configs.defaults());
        this.declared = new HashMap<>(current.getKafkaSettingsMap());
        changes.forEach(this::apply);
        if (resetsOthers) {
            Set<String> omitted = new TreeSet<>(defaultValues.keySet());
            omitted.addAll(declared.keySet());
            changes.forEach(change -> omitted.remove(change.name()));
            omitted.forEach(this::reset);
            requireNoLoss(omitted);
        }
        TopicLimits.validateKafkaSettings(declared).ifPresent(problem -> {
            throw invalidConfig(problem);
        });
        TopicInfo result = result();
        changes.stream()
                .filter(change -> change.configOperation() == SET)
                .forEach(change -> configs.tiering().requireConsistent(change.name(), valueOf(change), result));
        CompactionSettings compaction = result.getCompaction();
        if (compaction.getMinLagMillis() > compaction.getMaxLagMillis()) {
            throw invalidConfig(
                    nameOf(TopicSetting.MIN_COMPACTION_LAG) + " (" + compaction.getMinLagMillis() + ") must not exceed "
                            + nameOf(TopicSetting.MAX_COMPACTION_LAG) + " (" + compaction.getMaxLagMillis() + ")");
        }
        // An older broker would ignore the policy, and let the newest records expire.
        if (compaction.getCleanupPolicy() != CleanupPolicy.CLEANUP_POLICY_DELETE
                && configs.host().getFeatureLevelInForce() < Feature.HISTORY_FILES.level()) {
            throw new AdminRejection(
                    KafkaError.POLICY_VIOLATION,
                    "compaction needs feature level " + Feature.HISTORY_FILES.level()
                            + " in the topic's broker group; finish its upgrade");
        }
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

    /** Returns a request without a name, and with only the settings that the changes concern. */
    AlterTopicRequest request() {
        return request.build();
    }

    /** Returns the topic after the changes. */
    TopicInfo result() {
        return TopicValues.of(request)
                .writeTo(current.toBuilder())
                .clearKafkaSettings()
                .putAllKafkaSettings(declared)
                .build();
    }

    boolean changesValueOf(String name) {
        return !Objects.equals(
                currentValues.get(name), TopicConfigs.variableValues(result()).get(name));
    }

    void logIgnored(String topic) {
        if (!ignored.isEmpty()) {
            log.info("accepted Kafka settings that have no effect topic={} settings={}", topic, ignored);
        }
    }

    private static String valueOf(Change change) {
        return Objects.requireNonNullElse(change.value(), "").strip();
    }

    private void apply(Change change) {
        String name = change.name();
        String value = valueOf(change);
        if (change.configOperation() == SET) {
            declare(name, value);
        } else if (change.configOperation() == DELETE) {
            reset(name);
        } else if (name.equals(CLEANUP_POLICY)) {
            Set<String> policies = elementsOf(Objects.requireNonNull(currentValues.get(name)));
            if (change.configOperation() == APPEND) {
                policies.addAll(elementsOf(value));
            } else {
                policies.removeAll(elementsOf(value));
            }
            declare(name, String.join(",", policies));
        } else {
            throw invalidConfig(name + " can only be set or deleted");
        }
    }

    private void declare(String name, String value) {
        set(name, value);
        String text = declaredText(name, value);
        if (configs.host().getFeatureLevelInForce() >= Feature.KAFKA_SETTINGS.level()) {
            declared.put(name, text);
            request.putKafkaSettings(name, text);
        } else if (name.equals(TimestampTypes.SETTING) && text.equals(TimestampTypes.APPEND_TIME)) {
            throw invalidConfig(name + "=" + text + " needs feature level " + Feature.KAFKA_SETTINGS.level()
                    + " in the topic's broker group; finish its upgrade");
        }
    }

    /** Returns a valid value as Kafka describes it. */
    private static String declaredText(String name, String value) {
        TopicSetting setting = TopicConfigs.VARIABLE.get(name);
        if (setting == null) {
            return value;
        }
        if (setting == TopicSetting.CLEANUP_POLICY) {
            return String.join(",", elementsOf(value));
        }
        return switch (setting.type().kind()) {
            case DURATION, SIZE -> value;
            case RATIO, CHOICE, FLAG -> TopicConfigs.textOf(setting, parse(setting, value));
        };
    }

    private void reset(String name) {
        if (declared.remove(name) != null) {
            request.addRemovedKafkaSettings(name);
        }
        String value = defaultValues.get(name);
        if (value != null) {
            set(name, value);
        }
    }

    private void set(String name, String value) {
        TopicSetting setting = TopicConfigs.VARIABLE.get(name);
        if (setting == null) {
            if (!TopicConfigs.isInEffect(name, value)) {
                IgnoredConfigs.requireHarmless(configs, name, value);
                if (!name.equals(TieredStorage.ENABLE)) {
                    ignored.add(name);
                }
            }
        } else if (setting == TopicSetting.MAX_MESSAGE_BYTES) {
            setMessageBytes(TopicConfigs.number(name, value, 0, ""));
        } else if (setting != TopicSetting.TIMESTAMP_TYPE) { // Its declared text takes effect.
            TopicValues.NONE.with(setting, parse(setting, value)).writeTo(request);
        }
    }

    private void setMessageBytes(long bytes) {
        boolean applies = configs.host().getKafkaMaxMessageBytes();
        if (applies) {
            // In Kafka, 0 rejects every batch.
            request.setMaxMessageBytes(bytes >= TopicLimits.MESSAGE_BYTES_MAX ? 0 : (int) Math.max(1, bytes));
        }
        if (bytes > TopicLimits.MESSAGE_BYTES_MAX || (!applies && bytes < TopicLimits.MESSAGE_BYTES_MAX)) {
            ignored.add(nameOf(TopicSetting.MAX_MESSAGE_BYTES));
        }
    }

    /** Deleting records needs an explicit request, because many tools send only the setting that they change. */
    private void requireNoLoss(Set<String> omitted) {
        omitted.removeIf(name -> !deletesEarlier(TopicConfigs.VARIABLE.get(name)));
        if (!omitted.isEmpty()) {
            throw invalidConfig("AlterConfigs resets omitted settings, which would delete records earlier; add "
                    + listed(omitted, currentValues) + " to keep them, or " + listed(omitted, defaultValues)
                    + " to reset them");
        }
    }

    private boolean deletesEarlier(@Nullable TopicSetting setting) {
        if (setting == null) {
            return false;
        }
        TopicValues before = TopicValues.of(current);
        boolean compacts = !TopicSetting.CLEANUP_POLICY.isDefault(before.get(TopicSetting.CLEANUP_POLICY));
        boolean isLowered = TopicValues.of(result()).get(setting) < before.get(setting);
        return switch (setting) {
            case RETENTION -> isLowered;
            case CLEANUP_POLICY -> compacts;
            case DELETE_RETENTION, MIN_COMPACTION_LAG -> compacts && isLowered;
            default -> false;
        };
    }

    private static String listed(Set<String> names, Map<String, String> values) {
        return names.stream().map(name -> name + "=" + values.get(name)).collect(Collectors.joining(" and "));
    }

    private static long parse(TopicSetting setting, String value) {
        String name = nameOf(setting);
        SettingType type = setting.type();
        if (setting == TopicSetting.CLEANUP_POLICY) {
            // Kafka accepts only lower case.
            Optional<Long> policy = type.tryParse(String.join(",", elementsOf(value)));
            if (policy.isEmpty() || !value.equals(value.toLowerCase(Locale.ROOT))) {
                throw invalidConfig(
                        name + " must be " + type.expected() + "; to keep all records, set retention.ms=-1");
            }
            return policy.get();
        }
        return switch (type.kind()) {
            case DURATION, SIZE -> number(setting, value);
            case RATIO -> Double.doubleToLongBits(ratio(name, value));
            case CHOICE ->
                type.tryParse(value)
                        .orElseThrow(() -> invalidConfig(name + " must be "
                                + String.join(" or ", type.words().keySet())));
            case FLAG -> type.tryParse(value).orElseThrow(() -> invalidConfig(name + " must be " + type.expected()));
        };
    }

    /** Applications also write "unlimited" as a very large number. */
    private static long number(TopicSetting setting, String value) {
        Optional<Long> unlimited = TopicConfigs.unlimitedValueOf(setting);
        if (unlimited.isEmpty()) {
            return TopicConfigs.number(nameOf(setting), value, setting.type().min(), "");
        }
        if (value.equals("-1")) {
            return unlimited.get();
        }
        long number = TopicConfigs.number(
                nameOf(setting),
                value,
                setting.type().min(),
                "; use -1 for no limit, or DeleteRecords to purge a topic");
        return number > setting.type().max() ? unlimited.get() : number;
    }

    private static double ratio(String name, String value) {
        if (!value.matches("(\\d++\\.?+\\d*+|\\.\\d++)([eE][+-]?\\d++)?") || Double.parseDouble(value) > 1) {
            throw invalidConfig(name + " must be a number from 0 to 1");
        }
        return Double.parseDouble(value);
    }

    private static Set<String> elementsOf(String list) {
        return Stream.of(list.split(",", -1)).map(String::strip).collect(Collectors.toCollection(LinkedHashSet::new));
    }
}
