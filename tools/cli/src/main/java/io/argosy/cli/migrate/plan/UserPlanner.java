package io.argosy.cli.migrate.plan;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.cli.migrate.source.SourceUser;
import io.argosy.cli.migrate.source.SourceUser.Action;
import io.argosy.cli.migrate.source.SourceUser.Grant;
import io.argosy.cli.migrate.source.SourceUser.Resource;
import io.argosy.cli.migrate.source.SourceUsers;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.access.ClusterSettingsValidator;
import io.argosy.wire.name.ResourceNames;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Translates RocketMQ's users. Where Argosy cannot express a rule, the user gets less, or is left out. */
final class UserPlanner {

    private static final List<Action> MANAGEMENT = List.of(Action.VIEW, Action.CREATE, Action.UPDATE, Action.DELETE);

    private final MigrationPlan plan;
    private final SecretFiles secrets;
    private final Set<String> newDeadLetterReaders = new TreeSet<>();
    private final Set<String> formerDeadLetterReaders = new TreeSet<>();

    UserPlanner(MigrationPlan plan, SecretFiles secrets) {
        this.plan = plan;
        this.secrets = secrets;
    }

    /** @param tables the users of each broker that has any; Argosy has one table for all broker groups */
    void add(Collection<SourceUsers> tables) {
        Set<String> names = new TreeSet<>();
        Set<String> addresses = new TreeSet<>();
        for (SourceUsers table : tables) {
            names.addAll(table.byName().keySet());
            addresses.addAll(table.trustedAddresses());
        }
        for (String name : names) {
            List<Optional<SourceUser>> variants = tables.stream()
                    .map(table -> Optional.ofNullable(table.byName().get(name)))
                    .distinct()
                    .toList();
            if (variants.size() > 1) {
                plan.omit("user", name, "its secret or permissions differ between the brokers; create it yourself");
            } else {
                add(variants.get(0).orElseThrow());
            }
        }
        if (!newDeadLetterReaders.isEmpty()) {
            plan.omit(
                    "separate permissions for dead-letter queues",
                    "",
                    "in Argosy, 'subscribe group:NAME' also allows reading that consumer group's dead-letter queue;"
                            + " these users gain that: " + String.join(", ", newDeadLetterReaders));
        }
        if (!formerDeadLetterReaders.isEmpty()) {
            plan.omit(
                    "access to all dead-letter queues",
                    "",
                    "in Argosy, 'subscribe topic:*' excludes them, and each needs 'subscribe group:NAME'; these users lose"
                            + " those of other consumer groups: " + String.join(", ", formerDeadLetterReaders));
        }
        addresses.forEach(address -> plan.omit(
                "trusted address", address, "Argosy trusts no address; give its clients a user and permissions"));
    }

    private void add(SourceUser user) {
        Optional<String> obstacle = ClusterSettingsValidator.nameProblem(user.name())
                .or(() -> user.restriction()
                        .filter(rule -> !user.superuser())
                        .map(rule ->
                                rule + ", which Argosy cannot express; create the user with a list of what it may do"));
        if (obstacle.isPresent()) {
            plan.omit("user", user.name(), obstacle.get());
            return;
        }
        ObjectNode entry = plan.section("users").putObject(user.name());
        if (user.secret().isEmpty() || !user.secret().equals(user.secret().stripTrailing())) {
            plan.omit("secret of user", user.name(), "it is empty or ends with a space; run 'argosy user secret'");
        } else {
            entry.put("secret-from", secrets.write(user.name(), user.secret()).toString());
        }
        if (user.disabled()) {
            entry.put("disabled", true);
        }
        // Otherwise a superuser of the same name in Argosy would keep its rights, with this user's secret.
        entry.put("superuser", user.superuser());
        if (!user.superuser()) {
            permissionsOf(user).forEach(entry.putArray("permissions")::add);
            if (user.grants().contains(new Grant(Action.SUBSCRIBE, Resource.TOPIC, "", true))) {
                if (!user.grants().contains(new Grant(Action.SUBSCRIBE, Resource.GROUP, "", true))) {
                    formerDeadLetterReaders.add(user.name());
                }
            } else if (user.grants().stream()
                    .anyMatch(grant -> grant.action() == Action.SUBSCRIBE && grant.resource() == Resource.GROUP)) {
                newDeadLetterReaders.add(user.name());
            }
        }
    }

    private Set<String> permissionsOf(SourceUser user) {
        Set<String> permissions = new TreeSet<>();
        Set<String> problems = new TreeSet<>();
        for (Grant grant : user.grants()) {
            if (hasNoEffect(grant)) {
                continue;
            }
            String resource = grant.resource().name().toLowerCase(Locale.ROOT)
                    + (grant.resource() == Resource.CLUSTER ? "" : ':' + grant.name() + (grant.isPrefix() ? "*" : ""));
            boolean manages = MANAGEMENT.stream()
                    .allMatch(action -> user.grants()
                            .contains(new Grant(action, grant.resource(), grant.name(), grant.isPrefix())));
            AccessPermission.Action action = switch (grant.action()) {
                case PUBLISH -> AccessPermission.Action.PUBLISH;
                case SUBSCRIBE -> AccessPermission.Action.SUBSCRIBE;
                case VIEW -> manages ? AccessPermission.Action.MANAGE : AccessPermission.Action.DESCRIBE;
                case CREATE, UPDATE, DELETE -> AccessPermission.Action.MANAGE;
            };
            if (action == AccessPermission.Action.MANAGE && !manages) {
                problems.add("it may make only some changes to " + resource + ", and 'manage' allows all");
            } else {
                try {
                    permissions.add(AccessPermission.parse(action, resource).toString());
                } catch (IllegalArgumentException e) {
                    problems.add(String.valueOf(e.getMessage()));
                }
            }
        }
        problems.forEach(problem -> plan.omit("permission of user", user.name(), problem));
        return permissions;
    }

    /** Returns whether the grant allows nothing in RocketMQ, or nothing that needs a permission in Argosy. */
    private static boolean hasNoEffect(Grant grant) {
        // plain_acl.yml has no patterns, so "orders*" names no topic there. In Argosy, it would be a prefix.
        return grant.name().contains("*")
                || (grant.name().isEmpty() && !grant.isPrefix() && grant.resource() != Resource.CLUSTER)
                || (grant.action() == Action.PUBLISH && grant.resource() != Resource.TOPIC)
                || (grant.action() == Action.PUBLISH && grant.name().equals(ResourceNames.TRACE_TOPIC))
                || (grant.action() == Action.SUBSCRIBE && grant.resource() == Resource.CLUSTER)
                || (grant.resource() == Resource.TOPIC && grant.name().startsWith(ResourceNames.RETRY_PREFIX));
    }
}
