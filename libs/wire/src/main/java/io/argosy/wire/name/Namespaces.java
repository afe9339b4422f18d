package io.argosy.wire.name;

import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The set of isolated client namespaces. An isolated namespace has its own topics and consumer groups, whose full names
 * start with the namespace: topic {@code t} in namespace {@code N} is {@code N%t}. RocketMQ's remoting clients use the
 * same form. Clients in all other namespaces share one set of names. Immutable.
 */
public final class Namespaces {

    /** Isolates no namespace, so that all clients share the same topic and consumer group names. */
    public static final Namespaces NONE = new Namespaces(Set.of());

    private static final char SEPARATOR = '%';

    /** A namespace and a topic together must fit in {@link ResourceNames#TOPIC_CHARS_MAX} characters. */
    private static final Pattern NAME_PATTERN = Pattern.compile("[A-Za-z0-9_-]{1,100}");

    private final Set<String> isolatedNamespaces;

    private Namespaces(Set<String> isolatedNamespaces) {
        this.isolatedNamespaces = isolatedNamespaces;
    }

    public static Namespaces of(Collection<String> namespace) {
        return namespace.isEmpty() ? NONE : new Namespaces(Set.copyOf(namespace));
    }

    /** Returns why the namespace name is invalid, or empty if it is valid. */
    public static Optional<String> nameProblem(String name) {
        return NAME_PATTERN.matcher(name).matches()
                ? Optional.empty()
                : Optional.of(
                        "'" + name + "' is not a valid namespace name: use 1 to 100 letters, digits, '_' and '-'");
    }

    public boolean isEmpty() {
        return isolatedNamespaces.isEmpty();
    }

    /** Returns the namespace if it has its own topics and consumer groups, and otherwise an empty string. */
    public String namespaceIfIsolated(String namespace) {
        return isolatedNamespaces.contains(namespace) ? namespace : "";
    }

    /**
     * Returns the name under which the cluster stores a client's topic or consumer group. The client's namespace is
     * added as a prefix only if that namespace is configured as isolated.
     */
    public String fullName(String namespace, String name) {
        return join(namespaceIfIsolated(namespace), name);
    }

    /**
     * Prefixes a topic or consumer group name with a namespace, as in {@code N%t}.
     *
     * @param namespace the client's namespace if the cluster isolates it, or empty to leave the name unchanged
     * @param name the name, which may already include the namespace
     */
    public static String join(String namespace, String name) {
        int at = namespacePrefixStartIndex(name);
        return namespace.isEmpty() || name.length() == at || hasPrefixAt(namespace, name, at)
                ? name
                : name.substring(0, at) + namespace + SEPARATOR + name.substring(at);
    }

    /** Removes the namespace's prefix from a topic or consumer group name, which reverses {@link #join}. */
    public static String stripPrefix(String namespace, String fullName) {
        int at = namespacePrefixStartIndex(fullName);
        return !namespace.isEmpty() && hasPrefixAt(namespace, fullName, at)
                ? fullName.substring(0, at) + fullName.substring(at + namespace.length() + 1)
                : fullName;
    }

    /**
     * Returns the namespace prefix of a topic or consumer group name. Returns an empty string if the name has none, or
     * the cluster does not isolate that namespace.
     */
    public String isolatedNamespaceOf(String fullName) {
        return namespaceIfIsolated(prefixOf(fullName));
    }

    /** Returns the namespace prefix of a name, whether or not that namespace is isolated; empty if there is none. */
    public static String prefixOf(String fullName) {
        int begin = namespacePrefixStartIndex(fullName);
        return fullName.substring(begin, Math.max(begin, fullName.indexOf(SEPARATOR, begin)));
    }

    private static boolean hasPrefixAt(String namespace, String name, int at) {
        int end = at + namespace.length();
        return name.length() > end && name.charAt(end) == SEPARATOR && name.startsWith(namespace, at);
    }

    /**
     * Returns the index at which a namespace prefix would start in the name: after {@code %DLQ%} or {@code %RETRY%} if
     * the name starts with one of them, and otherwise 0.
     */
    private static int namespacePrefixStartIndex(String name) {
        if (name.startsWith(ResourceNames.DEAD_LETTER_PREFIX)) {
            return ResourceNames.DEAD_LETTER_PREFIX.length();
        }
        return name.startsWith(ResourceNames.RETRY_PREFIX) ? ResourceNames.RETRY_PREFIX.length() : 0;
    }
}
