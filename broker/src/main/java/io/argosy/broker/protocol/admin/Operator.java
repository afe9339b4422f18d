package io.argosy.broker.protocol.admin;

import io.argosy.proto.v1.PassedOnBy;
import io.argosy.wire.access.AccessTable;
import io.argosy.wire.access.Right;
import io.argosy.wire.access.Right.Action;
import io.argosy.wire.access.Right.Resource;
import io.argosy.wire.grpc.OwnThreads;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.name.ShownName;
import io.grpc.Context;
import java.util.Optional;

/**
 * Who makes an operator's call: a user with rights, or a caller that has proved the cluster secret and may do
 * everything.
 *
 * @param user empty with the cluster secret
 * @param principal what a caller with the cluster secret calls itself
 * @param address host:port that its connection comes from
 * @param isPrivate whether the call is encrypted, or comes from the same machine
 * @param isPassedOn another replica has taken the call, and brought it here
 */
record Operator(
        String user, String principal, String address, boolean isPrivate, boolean isPassedOn, AccessTable rights) {

    /** Of a refusal: the longest legal name has room. */
    private static final int RIGHT_CHARS_MAX = 200;

    private static final Context.Key<Operator> CURRENT = Context.key("argosy-operator");

    /** Of the call that this thread serves. Callbacks have other threads: ask before. */
    static Operator current() {
        Operator operator = CURRENT.get();
        if (operator == null) {
            throw new IllegalStateException("this thread is not serving an administrative request");
        }
        return operator;
    }

    Context in(Context context) {
        Context own = context.withValue(CURRENT, this);
        return isUser() ? OwnThreads.inShareOf(user, own) : own;
    }

    boolean isUser() {
        return !user.isEmpty();
    }

    boolean isSuperuser() {
        return !isUser() || rights.isSuperuser(user);
    }

    boolean may(Action action, Resource resource, String name) {
        return lacks(action, resource, name).isEmpty();
    }

    /** The right that it would need. */
    Optional<Right> lacks(Action action, Resource resource, String name) {
        // Which dead letters have gone back is remembered by a group of its own, which belongs to the other one.
        String owner = resource == Resource.GROUP && name.startsWith(ResourceNames.REDRIVE_PREFIX)
                ? name.substring(ResourceNames.REDRIVE_PREFIX.length())
                : name;
        Right wanted = Right.to(action, resource, owner);
        return !isUser() || rights.allows(user, wanted) ? Optional.empty() : Optional.of(wanted);
    }

    /** What lists may tell of. */
    boolean seesTopic(String name) {
        return may(Action.DESCRIBE, Resource.TOPIC, name);
    }

    /** What lists may tell of. */
    boolean seesGroup(String name) {
        return may(Action.DESCRIBE, Resource.GROUP, name);
    }

    /** For a user that lacks the right. */
    String refusal(Right lacks) {
        String shown = shown(lacks);
        int space = shown.indexOf(' ') + 1;
        return "user '" + user + "' lacks the permission to " + shown
                + "; a superuser grants it with 'argosy acl grant " + user + " " + shown.substring(0, space)
                + ShownName.word(shown.substring(space)) + "'";
    }

    private static String shown(Right lacks) {
        String right = lacks.toString();
        return right.length() > RIGHT_CHARS_MAX ? right.substring(0, RIGHT_CHARS_MAX) + "..." : right;
    }

    /** What the right is to, such as {@code topic:orders}. */
    static String resource(Right lacks) {
        String shown = shown(lacks);
        return shown.substring(shown.indexOf(' ') + 1);
    }

    PassedOnBy told() {
        return PassedOnBy.newBuilder()
                .setUser(user)
                .setPrincipal(principal)
                .setAddress(address)
                .build();
    }
}
