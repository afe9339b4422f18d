package io.argosy.wire.access;

import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.Grant;
import io.argosy.proto.v1.ScramCredential;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.DelayLevels;
import io.argosy.wire.protocol.TopicRetention;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The checks of cluster settings, run both by the tool that makes a change and by the broker that receives it. */
public final class ClusterSettingsValidator {

    /** The maximum serialized size of the settings, slightly below the size limit of an admin request. */
    public static final int SETTINGS_BYTES_MAX = 1_000_000;

    /** Excludes commas and slashes, because some clients use them as delimiters in the authorization header. */
    private static final Pattern USER_NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9._:@+=-]{0,126}");

    private ClusterSettingsValidator() {}

    /** Returns why the user name is invalid, or empty if it is valid. */
    public static Optional<String> nameProblem(String name) {
        return USER_NAME.matcher(name).matches()
                ? Optional.empty()
                : Optional.of("'" + name
                        + "' is not a valid user name: use up to 127 letters, digits and . _ : @ + = -, starting"
                        + " with a letter, a digit or _");
    }

    /** Says why a user with a SCRAM credential cannot get a secret. */
    public static String secretAndCredentialText(String user) {
        return "user '" + user + "' cannot have both a secret and a SCRAM credential from Kafka's tools: delete the"
                + " credential with kafka-configs.sh first";
    }

    /** Returns why the settings are invalid, or empty if they can be stored. */
    public static Optional<String> validationError(ClusterSettings settings) {
        Set<String> users = new HashSet<>();
        for (User user : settings.getUsersList()) {
            Optional<String> problem = nameProblem(user.getName());
            if (problem.isPresent()) {
                return problem;
            }
            if (user.getSecretsCount() > 0 && user.getScramCredentialsCount() > 0) {
                return Optional.of(secretAndCredentialText(user.getName()));
            }
            if (!users.add(user.getName())) {
                return Optional.of("there are two users '" + user.getName() + "'");
            }
        }
        for (Grant grant : settings.getGrantsList()) {
            if (!grant.getUser().equals(AccessTable.WILDCARD_USER) && !users.contains(grant.getUser())) {
                return Optional.of("there is no user '" + grant.getUser() + "'");
            }
        }
        for (String namespace : settings.getNamespacesList()) {
            Optional<String> problem = Namespaces.nameProblem(namespace);
            if (problem.isPresent()) {
                return problem;
            }
        }
        if (settings.getNamespaceReservesMap().values().stream().anyMatch(bytes -> bytes <= 0)) {
            return Optional.of("the reserve of a namespace must be a positive size");
        }
        if (settings.getNamespaceStorageLimitsMap().values().stream()
                .anyMatch(bytes -> bytes <= 0 || bytes > TopicRetention.LIMIT_BYTES_MAX)) {
            return Optional.of("the storage limit of a namespace must be 1B to 1024TiB");
        }
        try {
            var _ = DelayLevels.ofSetting(settings.getDelayLevels());
        } catch (IllegalArgumentException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
        if (settings.getAccess() == AccessMode.ACCESS_MODE_ON
                && settings.getUsersList().stream().noneMatch(user -> user.getSuperuser() && !user.getDisabled())) {
            return Optional.of("with access control on there must be a superuser that is not disabled");
        }
        return settings.getSerializedSize() > SETTINGS_BYTES_MAX
                ? Optional.of("users and permissions take " + settings.getSerializedSize() + " bytes, at most "
                        + SETTINGS_BYTES_MAX + " are allowed: one permission on topic:NAME* can replace many")
                : TokenIssuers.validationError(settings);
    }

    /**
     * Returns whether the new settings add or change a per-user limit that older replicas would ignore. These limits
     * are the topic quota, the consumer group quota, and the ban on admin requests over the remoting protocol. Such a
     * change is allowed only from feature level 13.
     */
    public static boolean addsPerUserLimits(ClusterSettings before, ClusterSettings next) {
        return !describePerUserLimits(before).containsAll(describePerUserLimits(next));
    }

    /** Returns whether the new settings add or change a user's quota on queues, which needs feature level 17. */
    public static boolean addsQueueQuotas(ClusterSettings before, ClusterSettings next) {
        return !queueQuotas(before).containsAll(queueQuotas(next));
    }

    private static Set<Map.Entry<String, Long>> queueQuotas(ClusterSettings settings) {
        return settings.getUsersList().stream()
                .filter(user -> user.getQueues() != 0)
                .map(user -> Map.entry(user.getName(), user.getQueues()))
                .collect(Collectors.toSet());
    }

    /** Returns whether the new settings add an operation of Kafka's ACLs or a SCRAM credential, which need feature level 23. */
    public static boolean addsKafkaUsers(ClusterSettings before, ClusterSettings next) {
        return !kafkaGrants(before).containsAll(kafkaGrants(next))
                || !scramCredentials(before).containsAll(scramCredentials(next));
    }

    private static Set<Grant> kafkaGrants(ClusterSettings settings) {
        return settings.getGrantsList().stream()
                .filter(grant -> Action.of(grant.getAction())
                        .filter(Action::isKafkaOperation)
                        .isPresent())
                .collect(Collectors.toSet());
    }

    private static Set<Map.Entry<String, ScramCredential>> scramCredentials(ClusterSettings settings) {
        return settings.getUsersList().stream()
                .flatMap(user -> user.getScramCredentialsList().stream()
                        .map(credential -> Map.entry(user.getName(), credential)))
                .collect(Collectors.toSet());
    }

    /** Returns whether the new settings add or change custom delay levels, which need feature level 22. */
    public static boolean addsDelayLevels(ClusterSettings before, ClusterSettings next) {
        return !next.getDelayLevels().isEmpty() && !next.getDelayLevels().equals(before.getDelayLevels());
    }

    /** Returns whether the new settings add or change a token issuer, which needs feature level 22. */
    public static boolean addsTokenIssuers(ClusterSettings before, ClusterSettings next) {
        return !before.getTokenIssuersList().containsAll(next.getTokenIssuersList());
    }

    /** Returns whether the new settings add or change an issuer with options that need feature level 23. */
    public static boolean addsIssuerOptions(ClusterSettings before, ClusterSettings next) {
        return next.getTokenIssuersList().stream()
                .anyMatch(issuer -> !TokenIssuers.describeOptions(issuer).isEmpty()
                        && !before.getTokenIssuersList().contains(issuer));
    }

    /** Returns whether the new settings add or change the reserve of a namespace, which needs feature level 16. */
    public static boolean addsReservedSpace(ClusterSettings before, ClusterSettings next) {
        return !before.getNamespaceReservesMap()
                .entrySet()
                .containsAll(next.getNamespaceReservesMap().entrySet());
    }

    /** Returns whether the new settings add or change the storage limit of a namespace, which needs feature level 21. */
    public static boolean addsStorageLimits(ClusterSettings before, ClusterSettings next) {
        return !before.getNamespaceStorageLimitsMap()
                .entrySet()
                .containsAll(next.getNamespaceStorageLimitsMap().entrySet());
    }

    /**
     * Returns one string for each per-user limit: the topic quota, the consumer group quota, and the ban on admin
     * requests over the remoting protocol. The strings serve to compare two versions of the settings.
     */
    private static Set<String> describePerUserLimits(ClusterSettings settings) {
        Set<String> limits = new HashSet<>();
        for (User user : settings.getUsersList()) {
            if (user.getRemotingAdminDisabled()) {
                limits.add(user.getName() + " remoting-admin");
            }
            for (Quota quota : List.of(Quota.TOPICS, Quota.GROUPS)) {
                if (quota.limitOf(user) != 0) {
                    limits.add(user.getName() + " " + quota.formatLimit(quota.limitOf(user)));
                }
            }
        }
        return limits;
    }
}
