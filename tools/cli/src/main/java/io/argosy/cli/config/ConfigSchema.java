package io.argosy.cli.config;

import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.cli.config.ClusterState.TopicState;
import io.argosy.cli.users.LoginRules;
import io.argosy.cli.users.NamespaceCommand;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.Grant;
import io.argosy.proto.v1.IfAllFail;
import io.argosy.proto.v1.IfExpired;
import io.argosy.proto.v1.TokenIssuer;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessTable;
import io.argosy.wire.access.ClusterSettingsValidator;
import io.argosy.wire.access.Quota;
import io.argosy.wire.access.TokenIssuers;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.DelayLevels;
import io.argosy.wire.protocol.SettingDefaults;
import io.argosy.wire.topic.TopicSetting;
import io.argosy.wire.topic.TopicValues;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The sections and settings of a configuration file. The settings of topics come from {@link TopicSetting}. To add
 * another, add one entry to the list of its section, and a row to {@code docs/reference/cluster-config-file.md}.
 */
final class ConfigSchema {

    /** The value of the {@code kind} field in the JSON output of {@code argosy export}. */
    static final String JSON_KIND = "ClusterConfig";

    /** A user with the cluster-wide settings, which hold its permissions. */
    record UserEntry(ClusterSettings.Builder settings, User.Builder user) {}

    /** The name of a namespace, paired with the cluster-wide settings in which the namespace is stored. */
    record NamespaceEntry(ClusterSettings.Builder settings, String name) {}

    static final Setting<ClusterSettings.Builder, ClusterSettings.Builder, AccessMode> ACCESS_MODE_SETTING = Setting.of(
            "access",
            ValueType.oneOf(AccessMode.class, "ACCESS_MODE_"),
            ClusterSettings.Builder::getAccess,
            (settings, mode) -> settings.setAccess(mode)
                    .setSignaturesEnd(settings.getSignaturesEnd() || mode != AccessMode.ACCESS_MODE_OFF));

    /** The only section that holds its settings directly instead of listing named resources. */
    static final Section<ClusterSettings.Builder, ClusterSettings.Builder> CLUSTER = new Section<>(
            "cluster",
            "cluster",
            name -> Optional.empty(),
            List.of(
                    ACCESS_MODE_SETTING,
                    Setting.requiringFeature(
                            Feature.DELAY_LEVELS,
                            Setting.of(
                                    "delay-levels",
                                    ValueType.DELAY_LEVELS,
                                    settings -> DelayLevels.ofSetting(settings.getDelayLevels()),
                                    (settings, levels) -> settings.setDelayLevels(levels.toSetting()))),
                    Setting.of(
                            "permissions-for-all",
                            ValueType.PERMISSIONS,
                            settings -> permissions(settings, AccessTable.WILDCARD_USER),
                            (settings, desired) -> setPermissions(settings, AccessTable.WILDCARD_USER, desired))));

    static final Section<TokenIssuer.Builder, TokenIssuer.Builder> ISSUERS = new Section<>(
            "issuers",
            "issuer",
            TokenIssuers::urlProblem,
            List.of(
                    Setting.requiringFeature(
                            Feature.TOKEN_LOGIN,
                            Setting.of(
                                    "audience",
                                    ValueType.NAMES,
                                    issuer -> List.copyOf(issuer.getAudiencesList()),
                                    (issuer, names) -> issuer.clearAudiences().addAllAudiences(names))),
                    Setting.of(
                            "ca-certificates",
                            ValueType.CERTIFICATES,
                            TokenIssuer.Builder::getCaCertificates,
                            TokenIssuer.Builder::setCaCertificates),
                    Setting.of(
                            "assume-email-verified",
                            ValueType.BOOLEAN,
                            TokenIssuer.Builder::getAssumeEmailVerified,
                            TokenIssuer.Builder::setAssumeEmailVerified),
                    issuerOption(
                            "client",
                            ValueType.TEXTS,
                            issuer -> List.copyOf(issuer.getClientsList()),
                            (issuer, ids) -> issuer.clearClients().addAllClients(ids)),
                    issuerOption(
                            "alias",
                            ValueType.TEXTS,
                            issuer -> List.copyOf(issuer.getAliasesList()),
                            (issuer, names) -> issuer.clearAliases().addAllAliases(names)),
                    issuerOption(
                            "subject-claim",
                            ValueType.TEXT_OR_NONE,
                            TokenIssuer.Builder::getSubjectClaim,
                            TokenIssuer.Builder::setSubjectClaim),
                    issuerOption(
                            "keys-url",
                            ValueType.TEXT_OR_NONE,
                            TokenIssuer.Builder::getKeysUrl,
                            TokenIssuer.Builder::setKeysUrl)));

    private static <V> Setting<TokenIssuer.Builder, TokenIssuer.Builder, V> issuerOption(
            String name,
            ValueType<V> type,
            Function<TokenIssuer.Builder, V> getter,
            BiConsumer<TokenIssuer.Builder, V> setter) {
        return Setting.requiringFeature(Feature.ISSUER_OPTIONS, Setting.of(name, type, getter, setter));
    }

    static final Section<NamespaceEntry, NamespaceEntry> NAMESPACES = new Section<>(
            "namespaces",
            "namespace",
            Namespaces::nameProblem,
            List.of(
                    Setting.requiringFeature(
                            Feature.RESERVES,
                            Setting.of(
                                    "reserve",
                                    ValueType.RESERVED_SPACE,
                                    entry -> entry.settings.getNamespaceReservesOrDefault(entry.name, 0),
                                    (entry, bytes) ->
                                            NamespaceCommand.setReservedSpace(entry.settings, entry.name, bytes))),
                    Setting.requiringFeature(
                            Feature.HISTORY_FILES,
                            Setting.of(
                                    "storage",
                                    ValueType.SIZE_LIMIT,
                                    entry -> entry.settings.getNamespaceStorageLimitsOrDefault(entry.name, 0),
                                    (entry, bytes) ->
                                            NamespaceCommand.setStorageLimit(entry.settings, entry.name, bytes)))));

    static final Setting<TopicState, AlterTopicRequest.Builder, Integer> QUEUE_COUNT_SETTING = Setting.optional(
            "queues",
            ValueType.integerInRange(TopicLimits.QUEUES_MIN, Integer.MAX_VALUE),
            TopicState::commonQueueCount,
            AlterTopicRequest.Builder::setQueueCount);

    /**
     * The topic setting that lists the broker groups that host the topic. Its setter does nothing, because
     * {@link TopicPlanner} sends separate requests to add a topic to broker groups.
     */
    static final Setting<TopicState, AlterTopicRequest.Builder, List<String>> BROKER_GROUP_SETTING = Setting.optional(
            "broker-group",
            ValueType.NAMES,
            topic -> Optional.of(topic.hostingBrokerGroups()).filter(hosts -> !hosts.isEmpty()),
            (request, hosts) -> {});

    /**
     * The topic setting for the number of broker groups that host the topic. Its setter does nothing, because
     * {@link TopicPlanner} sends separate requests to add a topic to broker groups.
     */
    static final Setting<TopicState, AlterTopicRequest.Builder, Integer> BROKER_GROUP_COUNT_SETTING = Setting.optional(
            "groups",
            ValueType.integerInRange(1, Short.MAX_VALUE),
            topic -> Optional.of(topic.hostingBrokerGroups().size()).filter(count -> count > 0),
            (request, count) -> {});

    static final Setting<TopicState, AlterTopicRequest.Builder, Boolean> PIN_SETTING = Setting.requiringFeature(
            Feature.KAFKA_PROTOCOL,
            Setting.of(
                    "pin",
                    ValueType.BOOLEAN,
                    TopicState::isPinned,
                    (request, pin) -> request.setPin(pin).setUnpin(!pin)));

    static final Setting<TopicState, AlterTopicRequest.Builder, TopicType> TOPIC_TYPE_SETTING = Setting.optional(
            "type",
            ValueType.oneOf(TopicType.class, "TOPIC_TYPE_"),
            TopicState::commonType,
            AlterTopicRequest.Builder::setType);

    static final Setting<TopicState, AlterTopicRequest.Builder, Long> RESERVED_SPACE =
            topicSetting(TopicSetting.RESERVE);

    static final Section<TopicState, AlterTopicRequest.Builder> TOPICS =
            new Section<>("topics", "topic", ResourceNames::topicNameError, topicSettings());

    /** A consumer group's current settings are represented by the request that would set them. */
    static final Section<ConfigureGroupRequest, ConfigureGroupRequest.Builder> GROUPS = new Section<>(
            "groups",
            "group",
            ResourceNames::kafkaGroupNameError,
            List.of(
                    Setting.of(
                            "attempts",
                            ValueType.integerOrDefault(ConsumerGroupSettings.ATTEMPTS_MAX),
                            ConfigureGroupRequest::getAttempts,
                            ConfigureGroupRequest.Builder::setAttempts),
                    Setting.of(
                            "delays",
                            ValueType.durationsOrDefault(
                                    ConsumerGroupSettings.DELAYS_MAX, ConsumerGroupSettings.DELAY_MAX),
                            ConfigSchema::retryDelays,
                            (request, millis) -> request.setDelays(
                                    ConfigureGroupRequest.Delays.newBuilder().addAllMillis(millis))),
                    Setting.optional(
                            "from",
                            ValueType.oneOf(Map.of("earliest", false, "latest", true)),
                            group -> group.hasStartsAtEnd() ? Optional.of(group.getStartsAtEnd()) : Optional.empty(),
                            ConfigureGroupRequest.Builder::setStartsAtEnd),
                    Setting.of(
                            "keep-filters",
                            ValueType.durationOrDefault(
                                    Duration.ofMillis(1), ConsumerGroupSettings.FILTER_RETENTION_MAX),
                            ConfigureGroupRequest::getKeepFiltersMillis,
                            ConfigureGroupRequest.Builder::setKeepFiltersMillis),
                    Setting.of(
                            "if-all-fail",
                            ValueType.oneOf(Map.of(
                                            "wait", IfAllFail.IF_ALL_FAIL_WAIT,
                                            "continue", IfAllFail.IF_ALL_FAIL_GO_ON,
                                            "default", IfAllFail.IF_ALL_FAIL_UNSPECIFIED))
                                    .withLegacyExportName("continue", "go-on"),
                            ConfigureGroupRequest::getIfAllFail,
                            ConfigureGroupRequest.Builder::setIfAllFail),
                    Setting.requiringFeature(
                            Feature.ACK_TIMEOUT,
                            Setting.of(
                                    "ack-timeout",
                                    ValueType.durationOrDefault(
                                            ConsumerGroupSettings.ACK_TIMEOUT_MIN,
                                            ConsumerGroupSettings.ACK_TIMEOUT_MAX),
                                    ConfigureGroupRequest::getAckTimeoutMillis,
                                    ConfigureGroupRequest.Builder::setAckTimeoutMillis)),
                    Setting.requiringFeature(
                            Feature.PRIORITY_TOPICS,
                            Setting.of(
                                    "priority-factor",
                                    ValueType.integerInRange(0, SettingDefaults.PRIORITY_FACTOR_STRICT),
                                    group -> group.hasPriorityFactor()
                                            ? group.getPriorityFactor()
                                            : SettingDefaults.PRIORITY_FACTOR_STRICT,
                                    ConfigureGroupRequest.Builder::setPriorityFactor)),
                    Setting.requiringFeature(
                            Feature.MESSAGE_EXPIRY,
                            Setting.of(
                                    "if-expired",
                                    ValueType.oneOf(IfExpired.class, "IF_EXPIRED_"),
                                    group -> group.getIfExpired() == IfExpired.IF_EXPIRED_UNSPECIFIED
                                            ? IfExpired.IF_EXPIRED_DEAD_LETTER
                                            : group.getIfExpired(),
                                    ConfigureGroupRequest.Builder::setIfExpired))));

    /**
     * The file that holds a user's secret. This setting is never exported. Its setter does nothing, because
     * {@link ClusterSettingsPlanner} reads and encrypts the secret.
     */
    static final Setting<UserEntry, UserEntry, String> SECRET_SOURCE =
            Setting.optional("secret-from", ValueType.TEXT, entry -> Optional.empty(), (entry, file) -> {});

    static final Setting<UserEntry, UserEntry, Boolean> USER_DISABLED_SETTING = Setting.of(
            "disabled",
            ValueType.BOOLEAN,
            entry -> entry.user.getDisabled(),
            (entry, value) -> entry.user.setDisabled(value));

    static final Setting<UserEntry, UserEntry, List<String>> LOGIN_SETTING = Setting.of(
            "login",
            ValueType.LOGIN_RULES,
            entry -> LoginRules.of(entry.user),
            (entry, rules) -> entry.user
                    .clearLoginRules()
                    .addAllLoginRules(rules.stream().map(LoginRules::parse).toList()));

    static final Section<UserEntry, UserEntry> USERS = new Section<>(
            "users",
            "user",
            ClusterSettingsValidator::nameProblem,
            Stream.<Stream<Setting<UserEntry, UserEntry, ?>>>of(
                            Stream.of(
                                    SECRET_SOURCE,
                                    LOGIN_SETTING,
                                    Setting.of(
                                            "superuser",
                                            ValueType.BOOLEAN,
                                            entry -> entry.user.getSuperuser(),
                                            (entry, value) -> entry.user.setSuperuser(value)),
                                    USER_DISABLED_SETTING,
                                    Setting.of(
                                            "remoting-admin",
                                            ValueType.BOOLEAN,
                                            entry -> !entry.user.getRemotingAdminDisabled(),
                                            (entry, value) -> entry.user.setRemotingAdminDisabled(!value)),
                                    Setting.optional(
                                            "certificates-since",
                                            ValueType.TIMESTAMP,
                                            entry -> emptyIfZero(entry.user.getCertificatesSinceMillis()),
                                            (entry, millis) -> entry.user.setCertificatesSinceMillis(millis)),
                                    Setting.of(
                                            "permissions",
                                            ValueType.PERMISSIONS,
                                            entry -> permissions(entry.settings, entry.user.getName()),
                                            (entry, desired) ->
                                                    setPermissions(entry.settings, entry.user.getName(), desired))),
                            Stream.of(Quota.values()).map(ConfigSchema::quotaSetting))
                    .flatMap(Function.identity())
                    .toList());

    /** All sections of a configuration file, in the order in which {@code argosy export} writes them. */
    static final List<Section<?, ?>> SECTIONS = List.of(CLUSTER, NAMESPACES, TOPICS, GROUPS, ISSUERS, USERS);

    static final List<String> SECTION_KEYS = SECTIONS.stream().map(Section::key).toList();

    private ConfigSchema() {}

    private static List<Setting<TopicState, AlterTopicRequest.Builder, ?>> topicSettings() {
        List<Setting<TopicState, AlterTopicRequest.Builder, ?>> all =
                new ArrayList<>(List.of(QUEUE_COUNT_SETTING, BROKER_GROUP_SETTING, BROKER_GROUP_COUNT_SETTING));
        for (TopicSetting setting : TopicSetting.values()) {
            switch (setting) {
                case TYPE -> all.add(TOPIC_TYPE_SETTING);
                case ORDERED -> all.addAll(List.of(topicSetting(setting), PIN_SETTING));
                // Scripts can rely on exit codes, so the brokers still check the values of these two.
                case MAX_MESSAGE_BYTES -> all.add(topicSetting(setting, ValueType.SIZE_LIMIT));
                case TIMESTAMP_TYPE ->
                    all.add(new Setting<>(
                            setting.key(),
                            ValueType.TEXT,
                            topic -> topic.commonValue(setting).map(_ -> setting.textIn(topic.settings())),
                            TopicValues::putTimestampType,
                            setting.level()));
                default -> all.add(topicSetting(setting));
            }
        }
        return List.copyOf(all);
    }

    private static Setting<TopicState, AlterTopicRequest.Builder, Long> topicSetting(TopicSetting setting) {
        return topicSetting(setting, ValueType.of(setting));
    }

    private static Setting<TopicState, AlterTopicRequest.Builder, Long> topicSetting(
            TopicSetting setting, ValueType<Long> type) {
        return new Setting<>(
                setting.key(),
                type,
                topic -> topic.exists() || !setting.hasConfigurableDefault()
                        ? topic.commonValue(setting)
                        : Optional.empty(),
                (request, value) -> TopicValues.NONE.with(setting, value).writeTo(request),
                setting.level());
    }

    /** Returns whether any of the sections is stored in the cluster-wide settings, which only a superuser can read. */
    static boolean needsClusterSettings(List<String> keys) {
        return Stream.of(CLUSTER.key(), NAMESPACES.key(), ISSUERS.key(), USERS.key())
                .anyMatch(keys::contains);
    }

    private static Setting<UserEntry, UserEntry, ?> quotaSetting(Quota quota) {
        return Setting.of(
                quota.label(),
                ValueType.quota(),
                entry -> quota.limitOf(entry.user.build()),
                (entry, limit) -> quota.setLimit(entry.user, limit));
    }

    private static Optional<Long> emptyIfZero(long value) {
        return value == 0 ? Optional.empty() : Optional.of(value);
    }

    /**
     * Returns a consumer group's retry delays for an export. A single delay of zero is written as two zeros, which have
     * the same effect. In a file, a single {@code 0s} would mean "use the default".
     */
    private static List<Long> retryDelays(ConfigureGroupRequest group) {
        List<Long> millis = List.copyOf(group.getDelays().getMillisList());
        return millis.equals(List.of(0L)) ? List.of(0L, 0L) : millis;
    }

    private static List<String> permissions(ClusterSettings.Builder settings, String user) {
        return settings.getGrantsList().stream()
                .filter(grant -> grant.getUser().equals(user))
                .map(grant ->
                        Action.of(grant.getAction()).map(Action::label).orElse("unknown") + " " + grant.getResource())
                .distinct()
                .sorted()
                .toList();
    }

    private static void setPermissions(ClusterSettings.Builder settings, String user, List<String> permissions) {
        List<Grant> others = settings.getGrantsList().stream()
                .filter(grant -> !grant.getUser().equals(user))
                .toList();
        settings.clearGrants().addAllGrants(others);
        for (String text : permissions) {
            AccessPermission permission = ValueType.parsePermission(text);
            settings.addGrants(Grant.newBuilder()
                    .setUser(user)
                    .setAction(permission.action().proto())
                    .setResource(permission.resourceText()));
        }
    }
}
