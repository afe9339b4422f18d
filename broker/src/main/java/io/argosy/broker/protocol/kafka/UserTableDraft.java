package io.argosy.broker.protocol.kafka;

import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.Grant;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.AccessTable;
import io.argosy.wire.access.CertificateRevocations;
import io.argosy.wire.access.ClusterSettingsValidator;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The users and permissions that one Kafka request is changing. Kafka has no request that creates or deletes a user, so a user
 * is added with its first ACL, quota or credential, and removed with its last.
 */
final class UserTableDraft {
    /** Kafka's principal for clients that have not logged in. */
    private static final String ANONYMOUS = "ANONYMOUS";

    private final ClusterSettings before;
    private final Map<String, User> users = new LinkedHashMap<>();
    private final Set<Grant> grants;

    UserTableDraft(ClusterSettings before) {
        this.before = before;
        this.grants = new LinkedHashSet<>(before.getGrantsList());
        before.getUsersList().forEach(this::put);
    }

    /** Returns the permissions, which the caller may change. */
    Set<Grant> grants() {
        return grants;
    }

    List<Grant> grantsBeforeTheRequest() {
        return before.getGrantsList();
    }

    Optional<User> find(String name) {
        return Optional.ofNullable(users.get(name));
    }

    /** Returns the user, or a new one that {@link #put} adds. Throws an {@link AdminRejection} if it cannot be added. */
    User findOrNew(String name) {
        return find(name).orElseGet(() -> {
            ClusterSettingsValidator.nameProblem(name)
                    .or(() -> name.equals(ANONYMOUS)
                            ? Optional.of("there is no anonymous user: with access control, every client must log in")
                            : certificateConflict(name))
                    .ifPresent(problem -> {
                        throw new AdminRejection(KafkaError.POLICY_VIOLATION, problem);
                    });
            return newUser(name);
        });
    }

    /** A certificate identifies only one of {@code NAME} and {@code CN=NAME}, so the ACLs of the other would not apply. */
    private Optional<String> certificateConflict(String name) {
        String prefix = AccessTable.CERTIFICATE_PREFIX;
        return find(name.startsWith(prefix) ? name.substring(prefix.length()) : prefix + name)
                .map(other -> "one certificate would identify both '" + name + "' and the existing user '"
                        + other.getName() + "'; name the existing user instead, or delete it");
    }

    private static User newUser(String name) {
        return User.newBuilder().setName(name).setCreatedByKafka(true).build();
    }

    void put(User user) {
        users.put(user.getName(), user);
    }

    ClusterSettings build() {
        Set<String> removed = unusedUsers(users.values(), grants);
        removed.removeAll(unusedUsers(before.getUsersList(), before.getGrantsList()));
        var kept = users.values().stream().filter(user -> !removed.contains(user.getName()));
        ClusterSettings after = before.toBuilder()
                .clearUsers()
                .addAllUsers(kept.toList())
                .clearGrants()
                .addAllGrants(grants)
                .build();
        return CertificateRevocations.carryOver(before, after);
    }

    /** Returns the users that Kafka's requests have created, and that have no permission or setting. */
    private static Set<String> unusedUsers(Collection<User> users, Collection<Grant> grants) {
        Set<String> unused = users.stream()
                .filter(user -> user.equals(newUser(user.getName())))
                .map(User::getName)
                .collect(Collectors.toCollection(HashSet::new));
        grants.forEach(grant -> unused.remove(grant.getUser()));
        return unused;
    }
}
