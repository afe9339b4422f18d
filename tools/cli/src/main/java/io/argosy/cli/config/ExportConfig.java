package io.argosy.cli.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.query.ClusterQuery;
import io.argosy.admin.query.DescribeCurrentUser;
import io.argosy.admin.query.ListTopics;
import io.argosy.admin.query.QueryResult;
import io.argosy.broker.state.feature.Feature;
import io.argosy.cli.config.ConfigSchema.NamespaceEntry;
import io.argosy.cli.config.ConfigSchema.UserEntry;
import io.argosy.cli.users.ClusterSettingsEditor;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.TokenIssuer;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.User;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.SettingDefaults;
import io.argosy.wire.route.OrderedTopics;
import io.argosy.wire.topic.TopicSetting;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Exports the configuration of a cluster in the format that {@code argosy apply} reads. The result holds no secrets and
 * is sorted by name, so equal configurations give equal text. The query fails if a broker group is unavailable.
 *
 * @param sections the keys of the sections to export
 */
public record ExportConfig(List<String> sections) implements ClusterQuery.Admin<ExportConfig.Result> {

    public record Result(ObjectNode json) implements QueryResult {

        @Override
        public String kind() {
            return ConfigSchema.JSON_KIND;
        }

        /** Returns the configuration as the text of a YAML file. */
        public String yaml() {
            return ConfigYamlWriter.write(json);
        }
    }

    public ExportConfig {
        sections = List.copyOf(sections);
        for (String key : sections) {
            CommandFailure.throwUsageErrorIf(
                    !ConfigSchema.SECTION_KEYS.contains(key),
                    "unknown section '" + key + "'; the sections are " + String.join(", ", ConfigSchema.SECTION_KEYS));
        }
    }

    /** Exports all sections. */
    public ExportConfig() {
        this(ConfigSchema.SECTION_KEYS);
    }

    @Override
    public Result run(AdminClient admin, BrokerGroupFanOut fanOut) {
        ClusterState cluster = new ClusterState(admin, fanOut);
        ObjectNode all = JsonDocuments.newObject();
        ConfigSchema.SECTION_KEYS.forEach(all::putObject);
        if (ConfigSchema.needsClusterSettings(sections)) {
            CommandFailure.rejectIfPresent(
                    !admin.hasClusterSecret()
                            && !new DescribeCurrentUser()
                                    .run(admin, fanOut)
                                    .caller()
                                    .getSuperuser(),
                    "only superusers can export cluster settings, namespaces and users: run 'argosy export --sections topics,groups'");
            ClusterSettingsEditor editor = new ClusterSettingsEditor(admin, fanOut::printNote);
            editor.requireAllBrokerGroupsAvailable();
            addClusterSettings(editor.read().toBuilder(), all);
        }
        if (sections.contains(ConfigSchema.TOPICS.key())) {
            addTopics(cluster, all.putObject(ConfigSchema.TOPICS.key()));
            warnOfMissingHosts(cluster, fanOut);
            warnOfDifferentSettings(cluster, fanOut);
        }
        if (sections.contains(ConfigSchema.GROUPS.key())) {
            ObjectNode groups = all.putObject(ConfigSchema.GROUPS.key());
            cluster.consumerGroups(name -> !ClusterState.isInternalGroup(name))
                    .forEach((name, group) -> groups.set(name, ConfigSchema.GROUPS.export(group)));
        }
        return new Result(all.retain(sections));
    }

    private static void addClusterSettings(ClusterSettings.Builder settings, ObjectNode all) {
        List<String> omitted = settings.getDelayLevels().isEmpty() ? List.of("delay-levels") : List.of();
        all.set(
                ConfigSchema.CLUSTER.key(),
                ConfigSchema.CLUSTER.export(settings).remove(omitted));
        ObjectNode namespaces = all.putObject(ConfigSchema.NAMESPACES.key());
        settings.getNamespacesList().stream()
                .sorted()
                .forEach(name ->
                        namespaces.set(name, ConfigSchema.NAMESPACES.export(new NamespaceEntry(settings, name))));
        ObjectNode users = all.putObject(ConfigSchema.USERS.key());
        settings.getUsersBuilderList().stream()
                .sorted(Comparator.comparing(User.Builder::getName))
                .forEach(user -> users.set(user.getName(), ConfigSchema.USERS.export(new UserEntry(settings, user))));
        ObjectNode issuers = all.putObject(ConfigSchema.ISSUERS.key());
        settings.getTokenIssuersBuilderList().stream()
                .sorted(Comparator.comparing(TokenIssuer.Builder::getUrl))
                .forEach(issuer -> issuers.set(issuer.getUrl(), exportIssuer(issuer)));
        // The export of a cluster without an issuer stays readable for older CLIs.
        if (issuers.isEmpty()) {
            all.remove(ConfigSchema.ISSUERS.key());
            users.forEach(user -> ((ObjectNode) user).remove(ConfigSchema.LOGIN_SETTING.name()));
        }
    }

    /** Omits the defaults of the newer settings, so that older CLIs can apply the export. */
    private static ObjectNode exportIssuer(TokenIssuer.Builder issuer) {
        ObjectNode values = ConfigSchema.ISSUERS.export(issuer);
        ObjectNode defaults = ConfigSchema.ISSUERS.export(TokenIssuer.newBuilder());
        for (String name : List.of("assume-email-verified", "client", "alias", "subject-claim", "keys-url")) {
            if (values.path(name).equals(defaults.path(name))) {
                values.remove(name);
            }
        }
        return values;
    }

    private static void warnOfMissingHosts(ClusterState cluster, BrokerGroupFanOut fanOut) {
        cluster.topics()
                .forEach((name, topic) -> topic.settings()
                        .getOtherHostQueuesMap()
                        .forEach((host, queues) -> {
                            if (!topic.byBrokerGroup().containsKey(host)) {
                                fanOut.printNote("warning: the export omits queues: "
                                        + OrderedTopics.missingQueuesText(name, host, queues));
                            }
                        }));
    }

    private static void warnOfDifferentSettings(ClusterState cluster, BrokerGroupFanOut fanOut) {
        cluster.topics().forEach((name, topic) -> {
            for (TopicSetting setting : TopicSetting.values()) {
                if (setting != TopicSetting.TYPE && topic.commonValue(setting).isEmpty()) {
                    fanOut.printNote("warning: the export omits " + setting.key() + " of topic " + name
                            + ", because its broker groups have different values. Set one with 'argosy topic alter'");
                }
            }
        });
    }

    private static boolean isOmitted(TopicSetting setting, TopicInfo topic) {
        return switch (setting) {
            case DELETE_RETENTION, MIN_COMPACTION_LAG, MAX_COMPACTION_LAG, MIN_DIRTY_RATIO ->
                SettingDefaults.withDefaults(topic.getCompaction()).equals(SettingDefaults.COMPACTION);
            // The default has no effect on such a topic, and exporting "refuse" would change the setting.
            case WHEN_FULL -> ListTopics.keepsAllWhenFull(topic) && setting.isDefault(setting.valueIn(topic));
            // Without the defaults of newer settings, older CLIs can apply the export.
            default -> setting.level() >= Feature.QUEUE_LISTS.level() && setting.isDefault(setting.valueIn(topic));
        };
    }

    private static void addTopics(ClusterState cluster, ObjectNode topics) {
        cluster.topics().forEach((name, topic) -> {
            if (ResourceNames.creatableBySend(name)) {
                ObjectNode values = ConfigSchema.TOPICS.export(topic);
                values.remove(ConfigSchema.BROKER_GROUP_COUNT_SETTING.name());
                Stream.of(TopicSetting.values())
                        .filter(setting -> isOmitted(setting, topic.settings()))
                        .forEach(setting -> values.remove(setting.key()));
                if (!topic.settings().hasPartitionMap()) {
                    values.remove(ConfigSchema.PIN_SETTING.name());
                }
                if (cluster.brokerGroups().size() == 1) {
                    // The cluster has only one broker group, so leave its name out of the exported topic. The file can
                    // then be applied to a cluster whose broker group has another name.
                    values.remove(ConfigSchema.BROKER_GROUP_SETTING.name());
                }
                topics.set(name, values);
            }
        });
    }
}
