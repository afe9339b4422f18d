package io.argosy.cli.config;

import static io.argosy.cli.config.TopicCase.BROKER_GROUP;
import static io.argosy.cli.config.TopicCase.GROUPS;
import static io.argosy.cli.config.TopicCase.PIN;
import static io.argosy.cli.config.TopicCase.QUEUES;

import io.argosy.cli.TopicCluster;
import io.argosy.wire.topic.SettingType;
import io.argosy.wire.topic.TopicSetting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnknownServerException;

/** Sends CreateTopics, CreatePartitions and IncrementalAlterConfigs with Kafka's admin client. */
final class KafkaTopicTool implements TopicTool, AutoCloseable {

    private static final Set<String> PLACEMENT_KEYS = Set.of(QUEUES, GROUPS, BROKER_GROUP, PIN);

    private final Admin admin;

    KafkaTopicTool(TopicCluster cluster) {
        admin = Admin.create(Map.of("bootstrap.servers", cluster.brokerAddress("g1")));
    }

    @Override
    public String name() {
        return "Kafka";
    }

    @Override
    public Optional<Response> run(TopicCase change, String topic, boolean dryRun) throws InterruptedException {
        if (!change.result().getOrDefault(QUEUES, "").matches("\\d+")) {
            return Optional.empty();
        }
        List<AlterConfigOp> configs = new ArrayList<>();
        for (Map.Entry<String, String> wanted : change.wanted().entrySet()) {
            if (!PLACEMENT_KEYS.contains(wanted.getKey())) {
                Optional<AlterConfigOp> config =
                        configOf(TopicCase.settingOf(wanted.getKey()).orElseThrow(), wanted.getValue());
                if (config.isEmpty()) {
                    return Optional.empty();
                }
                configs.add(config.get());
            }
        }

        int partitions = Integer.parseInt(change.result().getOrDefault(QUEUES, ""));
        if (change.isCreation()) {
            return create(change, new NewTopic(topic, partitions, (short) 1), configs, dryRun);
        }
        if (!canChange(change)) {
            return Optional.empty();
        }
        if (change.wanted().containsKey(QUEUES)) {
            var options = new CreatePartitionsOptions().validateOnly(dryRun);
            return responseOf(admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(partitions)), options)
                    .all());
        }
        if (configs.isEmpty()) {
            return Optional.empty();
        }
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        var options = new AlterConfigsOptions().validateOnly(dryRun);
        return responseOf(admin.incrementalAlterConfigs(Map.of(resource, configs), options)
                .all());
    }

    /**
     * A spread topic has no partition numbers of its own. Kafka's requests therefore always pin it when they grow or compact it, and
     * cannot address it if its type excludes a partition map.
     */
    private static boolean canChange(TopicCase change) {
        if (change.existingHosts().size() == 1 || TopicCase.isPinned(change.existing())) {
            return true;
        }
        boolean pins = change.wanted().containsKey(QUEUES)
                || change.wanted().getOrDefault(TopicCase.CLEANUP_POLICY, "").startsWith("compact");
        return !change.existing().containsKey(TopicCase.TYPE) && pins == TopicCase.isPinned(change.wanted());
    }

    /** A Kafka client always creates a pinned topic, on one named broker group or on all. */
    private Optional<Response> create(TopicCase change, NewTopic topic, List<AlterConfigOp> settings, boolean dryRun)
            throws InterruptedException {
        String groups = change.wanted().getOrDefault(GROUPS, "");
        if (!TopicCase.isPinned(change.wanted()) || change.wanted().containsKey(BROKER_GROUP)) {
            return Optional.empty();
        }
        Map<String, String> configs = new HashMap<>();
        if (groups.equals("1")) {
            configs.put("argosy.broker.group", "g1");
        } else if (!groups.equals(Integer.toString(change.brokerGroups()))) {
            return Optional.empty();
        }
        for (AlterConfigOp setting : settings) {
            if (setting.opType() == AlterConfigOp.OpType.SET) {
                configs.put(setting.configEntry().name(), setting.configEntry().value());
            }
        }
        var options = new CreateTopicsOptions().validateOnly(dryRun);
        return responseOf(
                admin.createTopics(List.of(topic.configs(configs)), options).all());
    }

    static Optional<AlterConfigOp> configOf(TopicSetting setting, String text) {
        if (setting.kafka().isEmpty()) {
            return Optional.empty();
        }
        String name = setting.kafka().get().name();
        SettingType type = setting.type();
        if (type.kind() != SettingType.Kind.DURATION && type.kind() != SettingType.Kind.SIZE) {
            return Optional.of(new AlterConfigOp(new ConfigEntry(name, text), AlterConfigOp.OpType.SET));
        }
        // A text outside the range is a number with the smallest unit.
        long number = type.tryParse(text).orElseGet(() -> Long.parseLong(text.replaceFirst("(ms|B)$", "")));
        if (type.words().containsKey(text) && number == setting.defaultValue()) {
            return Optional.of(new AlterConfigOp(new ConfigEntry(name, ""), AlterConfigOp.OpType.DELETE));
        }
        if (!type.words().containsKey(text) && hasOtherMeaningInKafka(setting, number)) {
            return Optional.empty();
        }
        return Optional.of(new AlterConfigOp(new ConfigEntry(name, Long.toString(number)), AlterConfigOp.OpType.SET));
    }

    /**
     * Kafka's applications write "no limit" as a very large number, or as the maximum message size. A message size of 0
     * is valid in Kafka, and rejects every batch.
     */
    private static boolean hasOtherMeaningInKafka(TopicSetting setting, long number) {
        if (setting == TopicSetting.MAX_MESSAGE_BYTES) {
            return number == 0 || number >= setting.type().max();
        }
        return number > setting.type().max();
    }

    static Optional<Response> responseOf(KafkaFuture<Void> result) throws InterruptedException {
        try {
            result.get();
            return Optional.of(new Response(Verdict.ACCEPTED, "no error", List.of(), ""));
        } catch (ExecutionException e) {
            Throwable error = e.getCause();
            boolean isFinal = !(error instanceof RetriableException || error instanceof UnknownServerException);
            return Optional.of(new Response(
                    isFinal ? Verdict.REJECTED : Verdict.FAILED,
                    error == null ? "" : error.getClass().getSimpleName(),
                    List.of(),
                    String.valueOf(e.getMessage())));
        }
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
    }
}
