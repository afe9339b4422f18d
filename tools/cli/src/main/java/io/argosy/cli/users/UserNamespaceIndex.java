package io.argosy.cli.users;

import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.MissingRight;
import io.argosy.wire.name.Namespaces;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Maps each user to the namespaces in which it has permissions, to detect access attempts across tenants. */
final class UserNamespaceIndex {

    private final List<String> isolatedNamespaces;

    /** The namespaces of each user. The empty string stands for resources outside any namespace. */
    private final Map<String, Set<String>> namespacesByUser = new HashMap<>();

    UserNamespaceIndex(ClusterSettings settings) {
        this.isolatedNamespaces = settings.getNamespacesList();
        settings.getGrantsList()
                .forEach(grant -> namespacesByUser
                        .computeIfAbsent(grant.getUser(), user -> new HashSet<>())
                        .add(namespace(grant.getResource())));
    }

    /**
     * Returns whether a missing permission belongs to a namespace where the user already has other permissions. Also
     * returns true for a user without any permissions. False suggests an attempt to access another tenant.
     */
    boolean isInUserNamespace(MissingRight right) {
        Set<String> own = namespacesByUser.getOrDefault(right.getUser(), Set.of());
        return own.isEmpty() || own.contains(namespace(right.getResource()));
    }

    /** Returns the isolated namespace, such as {@code shop} for {@code topic:shop%orders}, or an empty string. */
    private String namespace(String resource) {
        String name = resource.substring(resource.indexOf(':') + 1);
        return isolatedNamespaces.stream()
                .filter(each -> !Namespaces.stripPrefix(each, name).equals(name))
                .findFirst()
                .orElse("");
    }
}
