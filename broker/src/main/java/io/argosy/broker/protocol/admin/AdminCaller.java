package io.argosy.broker.protocol.admin;

import io.argosy.proto.v1.PassedOnBy;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.access.AccessTable;
import io.argosy.wire.access.TokenLogin;
import io.argosy.wire.grpc.BlockingRpcExecutor;
import io.argosy.wire.name.ResourceNames;
import io.grpc.Context;
import java.util.Optional;

/**
 * The caller of an admin request: either a user with permissions, or a holder of the cluster secret, who may do
 * everything.
 *
 * @param origin who has sent the request; its user is empty for a holder of the cluster secret
 * @param token the caller's token, if this replica has verified one
 * @param isSecureChannel whether the connection is encrypted or is known to come from the same machine
 * @param isForwarded whether another replica forwarded the request
 */
record AdminCaller(
        PassedOnBy origin,
        Optional<TokenLogin> token,
        boolean isSecureChannel,
        boolean isForwarded,
        AccessTable permissions) {

    private static final Context.Key<AdminCaller> CURRENT = Context.key("argosy-operator");

    /** Returns the caller of this thread's request. Callbacks run on other threads, so call this beforehand. */
    static AdminCaller current() {
        AdminCaller operator = CURRENT.get();
        if (operator == null) {
            throw new IllegalStateException("this thread is not serving an administrative request");
        }
        return operator;
    }

    Context attachTo(Context context) {
        Context own = context.withValue(CURRENT, this);
        return isUser() ? BlockingRpcExecutor.callerContext(user(), own) : own;
    }

    String user() {
        return origin.getUser();
    }

    boolean isUser() {
        return !user().isEmpty();
    }

    boolean isSuperuser() {
        return !isUser() || permissions.isSuperuser(user());
    }

    boolean isAllowed(Action action, Resource resource, String name) {
        return missingPermission(action, resource, name).isEmpty();
    }

    Optional<AccessPermission> missingPermission(Action action, Resource resource, String name) {
        // A name with this prefix is an internal consumer group, which resends the dead-letter messages of a real
        // consumer group. Check the permissions on the real consumer group instead.
        String owner = resource == Resource.GROUP && name.startsWith(ResourceNames.REDRIVE_PREFIX)
                ? name.substring(ResourceNames.REDRIVE_PREFIX.length())
                : name;
        AccessPermission wanted = AccessPermission.forAction(action, resource, owner);
        return !isUser() || permissions.allows(user(), wanted) ? Optional.empty() : Optional.of(wanted);
    }

    /** Returns whether responses may include figures about the whole broker group. */
    boolean canSeeCluster() {
        return !isUser() || permissions.allows(user(), AccessPermission.DESCRIBE_CLUSTER);
    }

    boolean canSeeTopic(String name) {
        return isAllowed(Action.DESCRIBE, Resource.TOPIC, name);
    }

    boolean canSeeGroup(String name) {
        return isAllowed(Action.DESCRIBE, Resource.GROUP, name);
    }

    String denialText(AccessPermission lacks) {
        return lacks.denialText(user());
    }

    /** Returns the resource of the permission, such as {@code topic:orders}. */
    static String formatResource(AccessPermission lacks) {
        return lacks.truncatedResourceText();
    }
}
