package io.argosy.broker.protocol.kafka;

import io.argosy.broker.leader.access.AccessAuditor;
import io.argosy.broker.leader.access.ClientAuthorizer;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.PassedOnBy;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.access.AccessTable;
import io.argosy.wire.name.ResourceNames;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Decides what a Kafka client may administer. It checks the operations of Kafka's ACLs, which Argosy's own actions include, and
 * its errors name the latter. A change needs a user with the permission even while access control is off, as in the other protocols.
 *
 * @param autoCreates whether a first message creates its topic
 * @param localAdmin the setting {@code client.kafkaLocalAdmin}
 */
record AdminAccess(ClientAuthorizer authorizer, BooleanSupplier autoCreates, boolean localAdmin)
        implements AuthorizedOperations {
    private static final List<Action> DESCRIBING = List.of(Action.PUBLISH, Action.SUBSCRIBE, Action.KAFKA_DESCRIBE);

    static PassedOnBy auditedCaller(KafkaCall<?> call) {
        return AccessAuditor.callerOf(call.context().identity(), call.context().address());
    }

    private static String userOf(KafkaCall<?> call) {
        return call.context().identity().user();
    }

    /** Unlike the authorizer's own check, this records no missing permission. */
    private boolean allows(KafkaCall<?> call, Action action, Resource resource, String name) {
        AccessTable table = authorizer.table();
        return table.isAccessControlOff() || table.isAuthorizationLogOnly() || holds(call, action, resource, name);
    }

    private boolean holds(KafkaCall<?> call, Action action, Resource resource, String name) {
        return authorizer.table().allows(userOf(call), AccessPermission.forAction(action, resource, name));
    }

    boolean mayDescribe(KafkaCall<?> call, Resource resource, String name) {
        return DESCRIBING.stream().anyMatch(action -> allows(call, action, resource, name));
    }

    boolean mayAutoCreate(KafkaCall<?> call, String topic) {
        return autoCreates.getAsBoolean()
                && ResourceNames.creatableBySend(topic)
                && allows(call, Action.PUBLISH, Resource.TOPIC, topic)
                && (!authorizer.table().needsCreateToSendFirst(userOf(call), topic)
                        || allows(call, Action.KAFKA_CREATE, Resource.TOPIC, topic));
    }

    /** Records a missing permission even while access control only logs. */
    void requireCreate(KafkaCall<?> call, String topic) {
        if (!mayAutoCreate(call, topic)) {
            requireManage(call, Action.KAFKA_CREATE, Resource.TOPIC, topic, "creating a topic");
        } else if (ResourceNames.topicNameError(topic).isEmpty()
                && manageProblem(call, Action.KAFKA_CREATE, Resource.TOPIC, topic)
                        .isPresent()) {
            var _ = authorizer.allows(call.context(), Action.PUBLISH, Resource.TOPIC, topic)
                    && authorizer.mayCreateBySending(call.context(), topic);
        }
    }

    /** Records a missing permission, except on an invalid consumer group or transactional ID, even while access control only logs. */
    void requireDescribe(KafkaCall<?> call, Resource resource, String name) {
        requireAny(call, DESCRIBING, resource, name);
    }

    /** Like {@link #requireDescribe}, for the settings of a topic, a group or a broker. */
    void requireDescribeConfigs(KafkaCall<?> call, Resource resource, String name) {
        requireAny(call, List.of(Action.KAFKA_DESCRIBE_CONFIGS), resource, name);
    }

    private void requireAny(KafkaCall<?> call, List<Action> actions, Resource resource, String name) {
        boolean grantable = switch (resource) {
            case GROUP -> ResourceNames.kafkaGroupNameError(name).isEmpty();
            case TRANSACTION -> ResourceNames.transactionalIdError(name).isEmpty();
            case TOPIC, CLUSTER -> true;
        };
        if (grantable && actions.stream().noneMatch(action -> holds(call, action, resource, name))) {
            var _ = authorizer.allows(call.context(), Action.DESCRIBE, resource, name);
        }
        if (actions.stream().noneMatch(action -> allows(call, action, resource, name))) {
            AccessPermission wanted = AccessPermission.forAction(Action.DESCRIBE, resource, name);
            throw deny(call, resource, wanted, wanted.denialText(userOf(call)));
        }
    }

    /** @param change starts the error message, such as "deleting a topic" */
    void requireManage(KafkaCall<?> call, Action operation, Resource resource, String name, String change) {
        AccessPermission wanted = AccessPermission.forAction(Action.MANAGE, resource, name);
        manageProblem(call, operation, resource, name).ifPresent(problem -> {
            throw deny(call, resource, wanted, change + " is not allowed: " + problem);
        });
    }

    /** Resetting a share group's offsets needs the same permissions as committing offsets does. */
    void requireSubscribe(KafkaCall<?> call, Resource resource, String name) {
        if (!authorizer.allows(call.context(), Action.SUBSCRIBE, resource, name)) {
            AccessPermission wanted = AccessPermission.forAction(Action.SUBSCRIBE, resource, name);
            throw deny(call, resource, wanted, wanted.denialText(userOf(call)));
        }
    }

    /** As in Kafka, an ACL that allows deleting a consumer group's offsets also needs Read on their topic. */
    void requireOffsetDeletion(KafkaCall<?> call, String group, String topic) {
        if (!allows(call, Action.MANAGE, Resource.GROUP, group)
                && !allows(call, Action.SUBSCRIBE, Resource.TOPIC, topic)) {
            AccessPermission wanted = AccessPermission.forAction(Action.SUBSCRIBE, Resource.TOPIC, topic);
            throw deny(call, Resource.TOPIC, wanted, wanted.denialText(userOf(call)));
        }
    }

    /** Needs a superuser in these settings, as {@code argosy user} and {@code argosy acl} do. Local clients are not exempt. */
    void requireUserChange(KafkaCall<?> call, ClusterSettings settings) {
        boolean isSuperuser = settings.getUsersList().stream()
                .anyMatch(user -> user.getName().equals(userOf(call)) && user.getSuperuser() && !user.getDisabled());
        Optional<String> problem = isSuperuser
                ? manageProblem(call, Action.MANAGE, Resource.CLUSTER, "")
                : Optional.of("only a superuser may change users, permissions and quotas");
        if (problem.isPresent()) {
            throw deny(call, Resource.CLUSTER, AccessPermission.MANAGE_CLUSTER, problem.get());
        }
    }

    /** Returns the users and their permissions. If there are any, this needs a superuser, as {@code argosy user list} does. */
    ClusterSettings readUsers(KafkaCall<?> call) {
        AccessTable table = authorizer.table();
        Optional<String> problem = table.isSuperuser(userOf(call))
                ? manageProblem(call, Action.MANAGE, Resource.CLUSTER, "")
                : Optional.of("only a superuser may list users, permissions and quotas");
        if (problem.isPresent() && table.settings().getUsersCount() > 0) {
            throw deny(call, Resource.CLUSTER, AccessPermission.MANAGE_CLUSTER, problem.get());
        }
        return problem.isEmpty() ? table.settings() : ClusterSettings.getDefaultInstance();
    }

    private Optional<String> manageProblem(KafkaCall<?> call, Action operation, Resource resource, String name) {
        AccessPermission wanted = AccessPermission.forAction(Action.MANAGE, resource, name);
        AccessTable table = authorizer.table();
        boolean local = authorizer.trustsLocalAddresses() && !call.connection().isRemoteHost();
        if (userOf(call).isEmpty()) {
            return localAdmin && local && table.isAccessControlOff()
                    ? Optional.empty()
                    : Optional.of(
                            "the client has not logged in. Use the argosy command, or log in with SASL as a user with the permission to "
                                    + wanted);
        }
        if (!holds(call, operation, resource, name)) {
            return Optional.of(wanted.denialText(userOf(call)));
        }
        return table.signaturesExpire() && !call.owner.login.isSecureChannel()
                ? Optional.of("the request was sent in plaintext. Set security.protocol=SASL_SSL")
                : Optional.empty();
    }

    private AdminRejection deny(KafkaCall<?> call, Resource resource, AccessPermission wanted, String reason) {
        KafkaError error = switch (resource) {
            case TOPIC -> KafkaError.TOPIC_AUTHORIZATION_FAILED;
            case GROUP -> KafkaError.GROUP_AUTHORIZATION_FAILED;
            case TRANSACTION -> KafkaError.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
            case CLUSTER -> KafkaError.CLUSTER_AUTHORIZATION_FAILED;
        };
        var rejection = new AdminRejection(error, reason);
        String shown = KafkaRequestReporter.printable(wanted.resourceText(), 2 * ResourceNames.TOPIC_CHARS_MAX);
        authorizer
                .missingPermissionTracker()
                .auditor()
                .recordDenial(auditedCaller(call), call.api.name, shown, rejection.reason);
        return rejection;
    }

    @Override
    public int operations(KafkaCall<?> call, Resource resource, String name) {
        List<Action> candidates = switch (resource) {
            case CLUSTER ->
                List.of(Action.KAFKA_IDEMPOTENT_WRITE, Action.KAFKA_DESCRIBE, Action.KAFKA_DESCRIBE_CONFIGS);
            case GROUP ->
                List.of(
                        Action.KAFKA_READ,
                        Action.KAFKA_DESCRIBE,
                        Action.KAFKA_DELETE,
                        Action.KAFKA_DESCRIBE_CONFIGS,
                        Action.KAFKA_ALTER_CONFIGS);
            case TRANSACTION -> List.of(Action.KAFKA_WRITE, Action.KAFKA_DESCRIBE);
            case TOPIC ->
                List.of(
                        Action.KAFKA_READ,
                        Action.KAFKA_WRITE,
                        Action.KAFKA_CREATE,
                        Action.KAFKA_DELETE,
                        Action.KAFKA_ALTER,
                        Action.KAFKA_DESCRIBE,
                        Action.KAFKA_DESCRIBE_CONFIGS,
                        Action.KAFKA_ALTER_CONFIGS);
        };
        return candidates.stream()
                .filter(operation -> mayPerform(call, operation, resource, name))
                .mapToInt(operation -> 1 << KafkaAcl.codeOf(operation))
                .sum();
    }

    private boolean mayPerform(KafkaCall<?> call, Action operation, Resource resource, String name) {
        return switch (operation) {
            case KAFKA_IDEMPOTENT_WRITE -> true;
            case KAFKA_READ -> allows(call, Action.SUBSCRIBE, resource, name);
            case KAFKA_WRITE -> allows(call, Action.PUBLISH, resource, name);
            case KAFKA_DESCRIBE -> mayDescribe(call, resource, name);
            case KAFKA_DESCRIBE_CONFIGS -> allows(call, operation, resource, name);
            case KAFKA_CREATE ->
                mayAutoCreate(call, name)
                        || manageProblem(call, operation, resource, name).isEmpty();
            default -> manageProblem(call, operation, resource, name).isEmpty();
        };
    }
}
