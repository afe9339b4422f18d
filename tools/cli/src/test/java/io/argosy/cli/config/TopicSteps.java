package io.argosy.cli.config;

import static io.argosy.cli.config.TopicStep.Intent.ADD_HOSTS;
import static io.argosy.cli.config.TopicStep.Intent.ADD_QUEUES;
import static io.argosy.cli.config.TopicStep.Intent.CHOOSE_HOST;
import static io.argosy.cli.config.TopicStep.Intent.CREATE_ANYWHERE;
import static io.argosy.cli.config.TopicStep.Intent.DELETE;
import static io.argosy.cli.config.TopicStep.Intent.PIN;
import static io.argosy.cli.config.TopicStep.Intent.RESTORE;
import static io.argosy.cli.config.TopicStep.Intent.SEND;
import static io.argosy.cli.config.TopicStep.Intent.UNPIN;

import io.argosy.admin.format.JsonDocuments;
import io.argosy.cli.Run;
import io.argosy.cli.TopicCluster;
import io.argosy.cli.config.TopicStep.Intent;
import io.argosy.cli.config.TopicTool.Response;
import io.argosy.cli.config.TopicTool.Verdict;
import io.argosy.client.ArgosyAdmin;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.TopicOptions;
import io.argosy.server.remoting.RequestCode;
import io.argosy.wire.topic.TopicSetting;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;

/** Chooses one random command for a topic. An instance builds one step. */
final class TopicSteps {

    /** The clients of one cluster. Thread-safe. */
    record Tools(TopicCluster cluster, Path directory, ArgosyClient client, Admin kafka, MqadminTopicTool mqadmin) {}

    static final List<String> BROKER_GROUPS = List.of("g1", "g2", "g3");

    /** The settings that restrict the placement are chosen as often as all others together. */
    private static final List<TopicSetting> RESTRICTING =
            List.of(TopicSetting.TYPE, TopicSetting.CLEANUP_POLICY, TopicSetting.ORDERED);

    private final Tools tools;
    private final Random random;
    private final String topic;
    private final TopicSnapshot current;
    private final List<String> running;
    private final Map<TopicSetting, String> settings = new EnumMap<>(TopicSetting.class);
    private final Set<Intent> intents = EnumSet.noneOf(Intent.class);

    /** @param running the broker groups that are not down */
    TopicSteps(Tools tools, Random random, String topic, TopicSnapshot current, List<String> running) {
        this.tools = tools;
        this.random = random;
        this.topic = topic;
        this.current = current;
        this.running = running;
    }

    TopicStep next() {
        // The other clients wait for a broker group that is down.
        boolean allRun = running.equals(BROKER_GROUPS);
        if (!current.exists()) {
            return switch (random.nextInt(allRun ? 10 : 8)) {
                case 0, 1, 2, 3 -> create();
                case 4, 5 -> undelete();
                case 6 -> apply();
                case 7 -> mqadminUpdate();
                case 8 -> javaCreate();
                default -> kafkaCreate();
            };
        }
        return switch (random.nextInt(allRun ? 24 : 16)) {
            case 0, 1, 2, 3, 4, 5 -> alter();
            case 6 -> create();
            case 7, 8 -> spread();
            case 9 -> delete();
            case 10 -> undelete();
            case 11, 12 -> apply();
            case 13, 14 -> mqadminUpdate();
            case 15 -> mqadminDelete();
            case 16, 17 -> javaAlter();
            case 18 -> javaCreate();
            case 19 -> kafkaGrow();
            case 20, 21 -> kafkaAlter();
            default -> send();
        };
    }

    private TopicStep create() {
        List<String> words = new ArrayList<>(List.of("create", "--queues=" + (3 + random.nextInt(2))));
        intents.add(ADD_HOSTS);
        if (!selectBrokerGroups(words) && random.nextBoolean()) {
            words.add("--groups=" + (2 + random.nextInt(2)));
        }
        if (oneIn(4)) {
            intents.add(PIN);
            words.add("--pin");
        }
        chooseSettings(random.nextInt(3));
        settings.keySet().removeIf(setting -> !setting.isSetAtCreation());
        return command(words, /* hasDryRun= */ false);
    }

    private TopicStep alter() {
        List<String> words = new ArrayList<>(List.of("alter"));
        if (oneIn(4)) {
            intents.add(ADD_QUEUES);
            words.add("--queues=+" + (1 + random.nextInt(3)));
        }
        if (oneIn(5)) {
            intents.add(PIN);
            words.add("--pin");
        } else if (current.isPinned() && oneIn(3)) {
            intents.add(UNPIN);
            words.addAll(random.nextBoolean() ? List.of("--unpin") : List.of("--unpin", "--force"));
        }
        chooseSettings(words.size() == 1 ? 1 + random.nextInt(2) : random.nextInt(2));
        selectBrokerGroups(words);
        return command(words, /* hasDryRun= */ true);
    }

    private TopicStep spread() {
        List<String> words = new ArrayList<>(List.of("spread"));
        intents.add(ADD_HOSTS);
        if (oneIn(3)) {
            words.add("--queues=2");
        }
        if (current.isPinned()) {
            intents.add(ADD_QUEUES);
        }
        selectBrokerGroups(words);
        return command(words, /* hasDryRun= */ true);
    }

    private TopicStep delete() {
        List<String> words = new ArrayList<>(List.of("delete", "--yes"));
        intents.add(DELETE);
        selectBrokerGroups(words);
        return command(words, /* hasDryRun= */ false);
    }

    private TopicStep undelete() {
        List<String> words = new ArrayList<>(List.of("undelete"));
        intents.add(RESTORE);
        if (current.exists() && random.nextBoolean()) {
            words.add("--replace");
        }
        selectBrokerGroups(words);
        return command(words, /* hasDryRun= */ false);
    }

    private boolean selectBrokerGroups(List<String> words) {
        if (!oneIn(3)) {
            return false;
        }
        intents.add(CHOOSE_HOST);
        words.add("--broker-group=" + String.join(",", someBrokerGroups()));
        return true;
    }

    private TopicStep command(List<String> options, boolean hasDryRun) {
        List<String> words = new ArrayList<>(List.of("topic", options.getFirst(), topic));
        words.addAll(options.subList(1, options.size()));
        settings.forEach((setting, value) -> words.add(CommandTools.optionOf(setting.key(), value)));
        return step(
                String.join(" ", words),
                dryRun -> dryRun && !hasDryRun ? Optional.empty() : Optional.of(run(words, dryRun)));
    }

    private Response run(List<String> words, boolean dryRun) {
        String[] command = words.toArray(String[]::new);
        Run run = tools.cluster.run(dryRun ? Run.concat(command, "--dry-run") : command);
        return Response.ofCommand(run.exitCode(), run.err());
    }

    private TopicStep apply() {
        Map<String, String> keys = new TreeMap<>();
        if (!current.exists() || oneIn(3)) {
            intents.addAll(List.of(ADD_QUEUES, ADD_HOSTS));
            keys.put(TopicCase.QUEUES, Integer.toString(current.queueHosts().size() + 3));
        }
        if (oneIn(3)) {
            intents.addAll(List.of(ADD_QUEUES, ADD_HOSTS));
            keys.put(TopicCase.GROUPS, Integer.toString(2 + random.nextInt(2)));
        }
        if (oneIn(3)) {
            boolean pins = random.nextBoolean();
            intents.add(pins ? PIN : UNPIN);
            keys.put(TopicCase.PIN, Boolean.toString(pins));
        }
        chooseSettings(1 + random.nextInt(2));
        settings.forEach((setting, value) -> keys.put(setting.key(), value));
        return step("apply " + keys, dryRun -> {
            Path file = tools.directory.resolve(topic + ".yaml");
            Files.writeString(file, JsonDocuments.MAPPER.writeValueAsString(Map.of("topics", Map.of(topic, keys))));
            return Optional.of(run(List.of("apply", "--file", file.toString()), dryRun));
        });
    }

    private TopicStep javaCreate() {
        intents.add(ADD_HOSTS);
        chooseSettings(random.nextInt(3));
        settings.keySet().removeIf(setting -> !setting.isSetAtCreation());
        TopicOptions options = javaOptions().queues(4);
        if (oneIn(3)) {
            intents.add(PIN);
            List<String> hosts = someBrokerGroups();
            TopicOptions pinned = options.pinTo(
                    hosts.getFirst(), hosts.subList(1, hosts.size()).toArray(String[]::new));
            return javaCall(
                    "createTopic, pinned to " + hosts,
                    () -> tools.client.admin().createTopic(topic, pinned));
        }
        List<String> selection = javaSelection();
        return javaCall(
                "createTopic in " + selection, () -> javaAdmin(selection).createTopic(topic, options));
    }

    private TopicStep javaAlter() {
        chooseSettings(1 + random.nextInt(2));
        int queues = oneIn(3) ? current.queueHosts().size() + 2 : 0;
        if (queues != 0) {
            intents.add(ADD_QUEUES);
        }
        TopicOptions options = queues == 0 ? javaOptions() : javaOptions().queues(queues);
        List<String> selection = javaSelection();
        return javaCall("alterTopic in " + selection + ", queues " + queues, () -> {
            javaAdmin(selection).alterTopic(topic, options);
            return true;
        });
    }

    private List<String> javaSelection() {
        if (!oneIn(3)) {
            return List.of();
        }
        intents.add(CHOOSE_HOST);
        return someBrokerGroups();
    }

    private ArgosyAdmin javaAdmin(List<String> selection) {
        ArgosyAdmin admin = tools.client.admin();
        return selection.isEmpty() ? admin : admin.inBrokerGroups(selection.toArray(String[]::new));
    }

    private TopicOptions javaOptions() {
        var options = new TopicOptions();
        for (var setting : settings.entrySet()) {
            options = options.set(setting.getKey().key(), setting.getValue());
        }
        return options;
    }

    private TopicStep send() {
        intents.add(SEND);
        Message.Builder message = Message.builder(topic, new byte[1]).keys("key");
        if (current.has(TopicSetting.TYPE, "fifo")) {
            message.messageGroup("key");
        } else if (current.has(TopicSetting.TYPE, "priority")) {
            message.priority(0);
        }
        if (!current.isSynchronized() || !current.has(TopicSetting.PERMISSION, "read-write")) {
            return javaCall("send nothing", () -> false);
        }
        return javaCall("send", () -> {
            try (ArgosyClient client = tools.cluster.openClient();
                    var producer = client.producer().build()) {
                producer.send(message.build());
                return true;
            }
        });
    }

    private TopicStep javaCall(String description, BooleanSupplier call) {
        return step("Java " + description + " " + settings, dryRun -> {
            if (dryRun) {
                return Optional.empty();
            }
            try {
                Verdict verdict = call.getAsBoolean() ? Verdict.ACCEPTED : Verdict.REJECTED;
                return Optional.of(new Response(verdict, "no error", List.of(), ""));
            } catch (ArgosyException e) {
                Verdict verdict = e instanceof ArgosyException.Refused ? Verdict.REJECTED : Verdict.FAILED;
                return Optional.of(new Response(verdict, e.getClass().getSimpleName(), List.of(), e.getMessage()));
            }
        });
    }

    private TopicStep kafkaCreate() {
        intents.addAll(List.of(ADD_HOSTS, PIN));
        var created = List.of(new NewTopic(topic, 1 + random.nextInt(4), (short) 1));
        return step(
                "Kafka creates " + created.getFirst().numPartitions() + " partitions",
                dryRun -> KafkaTopicTool.responseOf(tools.kafka
                        .createTopics(created, new CreateTopicsOptions().validateOnly(dryRun))
                        .all()));
    }

    private TopicStep kafkaGrow() {
        intents.addAll(List.of(ADD_QUEUES, PIN));
        int count = current.queueHosts().size() + 1 + random.nextInt(3);
        return step(
                "Kafka grows to " + count,
                dryRun -> KafkaTopicTool.responseOf(tools.kafka
                        .createPartitions(
                                Map.of(topic, NewPartitions.increaseTo(count)),
                                new CreatePartitionsOptions().validateOnly(dryRun))
                        .all()));
    }

    private TopicStep kafkaAlter() {
        while (settings.isEmpty()) {
            chooseSettings(2);
            settings.keySet().removeIf(setting -> setting.kafka().isEmpty());
        }
        if (settings.containsKey(TopicSetting.CLEANUP_POLICY)) {
            intents.add(PIN);
        }
        List<AlterConfigOp> configs = new ArrayList<>();
        settings.forEach((setting, value) ->
                configs.add(KafkaTopicTool.configOf(setting, value).orElseThrow()));
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        return step(
                "Kafka alters " + settings,
                dryRun -> KafkaTopicTool.responseOf(tools.kafka
                        .incrementalAlterConfigs(
                                Map.of(resource, configs), new AlterConfigsOptions().validateOnly(dryRun))
                        .all()));
    }

    private TopicStep mqadminUpdate() {
        String host = choose(running);
        intents.addAll(List.of(ADD_HOSTS, ADD_QUEUES, CHOOSE_HOST));
        if (!current.exists()) {
            intents.add(CREATE_ANYWHERE);
        }
        int existing = current.queueCountOf(host);
        String queues = Integer.toString(existing == 0 ? 3 : existing + random.nextInt(2));
        Map<String, String> fields =
                new TreeMap<>(Map.of("topic", topic, "readQueueNums", queues, "writeQueueNums", queues, "perm", "6"));
        settings.put(TopicSetting.PERMISSION, "read-write");
        switch (random.nextInt(6)) {
            case 0 -> {
                settings.put(TopicSetting.ORDERED, "true");
                fields.put("order", "true");
            }
            case 1 -> {
                String type = valueOf(TopicSetting.TYPE);
                settings.put(TopicSetting.TYPE, type);
                fields.put("attributes", "+message.type=" + type.toUpperCase(Locale.ROOT));
            }
            case 2 -> {
                settings.put(TopicSetting.PERMISSION, "read");
                fields.put("perm", "4");
            }
            default -> {}
        }
        return mqadmin(host, RequestCode.CREATE_TOPIC, fields);
    }

    private TopicStep mqadminDelete() {
        intents.add(DELETE);
        return mqadmin(choose(running), RequestCode.DELETE_TOPIC, Map.of("topic", topic));
    }

    private TopicStep mqadmin(String host, RequestCode code, Map<String, String> fields) {
        return step("mqadmin " + code + " to " + host + " " + fields, dryRun -> {
            if (dryRun) {
                return Optional.empty();
            }
            var response = tools.mqadmin.call(host, code, fields);
            Verdict verdict = response.code() == 0 ? Verdict.ACCEPTED : Verdict.REJECTED;
            return Optional.of(new Response(verdict, "code " + response.code(), List.of(), response.remark()));
        });
    }

    private TopicStep step(String description, TopicStep.Command command) {
        return new TopicStep(description, settings, intents, command);
    }

    private void chooseSettings(int count) {
        for (int i = 0; i < count; i++) {
            TopicSetting setting = choose(random.nextBoolean() ? RESTRICTING : List.of(TopicSetting.values()));
            settings.put(setting, valueOf(setting));
        }
    }

    private String valueOf(TopicSetting setting) {
        if (setting == TopicSetting.RETENTION) {
            return choose(List.of("2h", "5d", "9d"));
        }
        return choose(TopicCase.ordinaryTexts(setting).stream().sorted().toList());
    }

    private List<String> someBrokerGroups() {
        String chosen = choose(running);
        if (running.size() > 2 && oneIn(3)) {
            return running.stream().filter(group -> !group.equals(chosen)).toList();
        }
        return List.of(chosen);
    }

    private <T> T choose(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private boolean oneIn(int cases) {
        return random.nextInt(cases) == 0;
    }
}
