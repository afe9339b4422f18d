package io.argosy.cli.migrate.source;

import java.util.Optional;
import java.util.Set;

/**
 * A user of a RocketMQ broker, in the terms that both versions of its access control share.
 *
 * @param grants what the user may do, unless there is a restriction
 * @param restriction a rule that narrows the grants, such as a deny rule, as a clause
 */
public record SourceUser(
        String name,
        String secret,
        boolean superuser,
        boolean disabled,
        Set<Grant> grants,
        Optional<String> restriction) {

    public enum Action {
        PUBLISH,
        SUBSCRIBE,
        VIEW,
        CREATE,
        UPDATE,
        DELETE
    }

    public enum Resource {
        TOPIC,
        GROUP,
        CLUSTER
    }

    /** @param name the resource's name or the prefix of names; empty for the cluster */
    public record Grant(Action action, Resource resource, String name, boolean isPrefix) {}

    /** Omits the secret. */
    @Override
    public String toString() {
        return name;
    }
}
