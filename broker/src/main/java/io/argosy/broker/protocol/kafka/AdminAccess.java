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
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Decides what a Kafka client may administer. Any permission on a resource allows describing it. A change needs a user
 * with the manage permission even while access control is off, as in the other protocols.
 *
 * @param autoCreates whether a first message creates its topic
 * @param localAdmin the setting {@code client.kafkaLocalAdmin}
 */
record AdminAccess(ClientAuthorizer authorizer, BooleanSupplier autoCreates, boolean localAdmin)
        implements AuthorizedOperations {
    // Kafka's operations, as bits.
    private static final int READ = 1 << 3;
    private static final int WRITE = 1 << 4;
    private static final int CREATE = 1 << 5;
    private static final int DELETE = 1 << 6;
    private static final int ALTER = 1 << 7;
    private static final int DESCRIBE = 1 << 8;
    private static final int DESCRIBE_CONFIGS = 1 << 10;
    private static final int ALTER_CONFIGS = 1 << 11;
    private static final int IDEMPOTENT_WRITE = 1 << 12;

    static PassedOnBy auditedCaller(KafkaCall<?> call) {
        return AccessAuditor.callerOf(call.context().identity(), call.context().address());
    }

    private static String userOf(KafkaCall<?> call) {
        return call.context().identity().user();
    }

    /** Unlike the authorizer's own check, this records no missing permission. */
    private boolean allows(KafkaCall<?> call, Action action, Resource resource, String name) {
        AccessTable table = authorizer.table();
        return table.isAccessControlOff()
                || table.isAuthorizationLogOnly()
                || table.allows(userOf(call), AccessPermission.forAction(action, resource, name));
    }

    boolean mayDescribe(KafkaCall<?> call, Resource resource, String name) {
        return Stream.of(Action.values()).anyMatch(action -> allows(call, action, resource, name));
    }

    boolean mayAutoCreate(KafkaCall<?> call, String topic) {
        return autoCreates.getAsBoolean()
                && ResourceNames.creatableBySend(topic)
                && allows(call, Action.PUBLISH, Resource.TOPIC, topic);
    }

    /** Records a missing permission even while access control only logs. */
    void requireCreate(KafkaCall<?> call, String topic) {
        if (!mayAutoCreate(call, topic)) {
            requireManage(call, Resource.TOPIC, topic, "creating a topic");
        } else if (ResourceNames.topicNameError(topic).isEmpty()
                && manageProblem(call, AccessPermission.forAction(Action.MANAGE, Resource.TOPIC, topic))
                        .isPresent()) {
            var unused = authorizer.allows(call.context(), Action.PUBLISH, Resource.TOPIC, topic);
        }
    }

    /** Records a missing permission, except on an invalid consumer group or transactional ID, even while access control only logs. */
    void requireDescribe(KafkaCall<?> call, Resource resource, String name) {
        boolean grantable = switch (resource) {
            case GROUP -> ResourceNames.kafkaGroupNameError(name).isEmpty();
            case TRANSACTION -> ResourceNames.transactionalIdError(name).isEmpty();
            case TOPIC, CLUSTER -> true;
        };
        if (grantable && !ClientAuthorizer.hasAnyPermission(authorizer.table(), userOf(call), resource, name)) {
            var unused = authorizer.allows(call.context(), Action.DESCRIBE, resource, name);
        }
        if (!mayDescribe(call, resource, name)) {
            AccessPermission wanted = AccessPermission.forAction(Action.DESCRIBE, resource, name);
            throw deny(call, resource, wanted, wanted.denialText(userOf(call)));
        }
    }

    /** @param change starts the error message, such as "deleting a topic" */
    void requireManage(KafkaCall<?> call, Resource resource, String name, String change) {
        AccessPermission wanted = AccessPermission.forAction(Action.MANAGE, resource, name);
        manageProblem(call, wanted).ifPresent(problem -> {
            throw deny(call, resource, wanted, change + " is not allowed: " + problem);
        });
    }

    /** Returns the users and their permissions. If there are any, this needs a superuser, as {@code argosy user list} does. */
    ClusterSettings readUsers(KafkaCall<?> call) {
        AccessTable table = authorizer.table();
        Optional<String> problem = table.isSuperuser(userOf(call))
                ? manageProblem(call, AccessPermission.MANAGE_CLUSTER)
                : Optional.of("only a superuser may list users, permissions and quotas");
        if (problem.isPresent() && table.settings().getUsersCount() > 0) {
            throw deny(call, Resource.CLUSTER, AccessPermission.MANAGE_CLUSTER, problem.get());
        }
        return problem.isEmpty() ? table.settings() : ClusterSettings.getDefaultInstance();
    }

    /** Returns a bit for each operation that Kafka's ACLs would grant in place of the permission. */
    static int operationsOf(AccessPermission permission) {
        Resource on = permission.resource();
        return switch (permission.action()) {
            case PUBLISH -> on == Resource.TOPIC ? WRITE | CREATE : WRITE;
            case SUBSCRIBE -> READ;
            case DESCRIBE -> on == Resource.TOPIC || on == Resource.CLUSTER ? DESCRIBE | DESCRIBE_CONFIGS : DESCRIBE;
            case MANAGE ->
                on == Resource.TOPIC ? CREATE | DELETE | ALTER | ALTER_CONFIGS : on == Resource.GROUP ? DELETE : ALTER;
        };
    }

    private Optional<String> manageProblem(KafkaCall<?> call, AccessPermission wanted) {
        AccessTable table = authorizer.table();
        boolean local = authorizer.trustsLocalAddresses() && !call.connection().isRemoteHost();
        if (userOf(call).isEmpty()) {
            return localAdmin && local && table.isAccessControlOff()
                    ? Optional.empty()
                    : Optional.of(
                            "the client has not logged in. Use the argosy command, or log in with SASL as a user with the permission to "
                                    + wanted);
        }
        if (!table.allows(userOf(call), wanted)) {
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
        boolean describes = mayDescribe(call, resource, name);
        boolean manages = manageProblem(call, AccessPermission.forAction(Action.MANAGE, resource, name))
                .isEmpty();
        int read = allows(call, Action.SUBSCRIBE, resource, name) ? READ : 0;
        return switch (resource) {
            case CLUSTER -> IDEMPOTENT_WRITE | (describes ? DESCRIBE | DESCRIBE_CONFIGS : 0);
            case GROUP -> read | (describes ? DESCRIBE : 0) | (manages ? DELETE : 0);
            case TRANSACTION -> (allows(call, Action.PUBLISH, resource, name) ? WRITE : 0) | (describes ? DESCRIBE : 0);
            case TOPIC ->
                read
                        | (allows(call, Action.PUBLISH, resource, name) ? WRITE : 0)
                        | (mayAutoCreate(call, name) ? CREATE : 0)
                        | (describes ? DESCRIBE | DESCRIBE_CONFIGS : 0)
                        | (manages ? CREATE | DELETE | ALTER | ALTER_CONFIGS : 0);
        };
    }
}
