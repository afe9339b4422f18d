package io.argosy.wire.access;

import io.argosy.proto.v1.GrantedAction;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.name.ShellQuoting;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A permission to perform an action on a resource. The resource is the cluster, a topic, a consumer group or a
 * transactional ID. A name prefix covers many of them at once.
 *
 * @param name the resource name or name prefix; empty for the cluster
 * @param isPrefixMatch whether {@code name} is a prefix
 */
public record AccessPermission(Action action, Resource resource, String name, boolean isPrefixMatch) {

    /** Truncates a permission in an error message. Enough for the longest valid resource name. */
    private static final int PERMISSION_CHARS_MAX = 300;

    public enum Action {
        PUBLISH(GrantedAction.GRANTED_ACTION_PUBLISH),
        SUBSCRIBE(GrantedAction.GRANTED_ACTION_SUBSCRIBE),
        /** Allows viewing settings and status, but not message contents. */
        DESCRIBE(GrantedAction.GRANTED_ACTION_DESCRIBE),
        /** Allows changing the resource, and includes the permission to view it ({@link #DESCRIBE}). */
        MANAGE(GrantedAction.GRANTED_ACTION_MANAGE),

        // The operations of Kafka's ACLs, which allow less than the actions above (ADR 146).
        KAFKA_READ(GrantedAction.GRANTED_ACTION_KAFKA_READ),
        KAFKA_WRITE(GrantedAction.GRANTED_ACTION_KAFKA_WRITE),
        KAFKA_CREATE(GrantedAction.GRANTED_ACTION_KAFKA_CREATE),
        KAFKA_DELETE(GrantedAction.GRANTED_ACTION_KAFKA_DELETE),
        KAFKA_ALTER(GrantedAction.GRANTED_ACTION_KAFKA_ALTER),
        KAFKA_DESCRIBE(GrantedAction.GRANTED_ACTION_KAFKA_DESCRIBE),
        KAFKA_DESCRIBE_CONFIGS(GrantedAction.GRANTED_ACTION_KAFKA_DESCRIBE_CONFIGS),
        KAFKA_ALTER_CONFIGS(GrantedAction.GRANTED_ACTION_KAFKA_ALTER_CONFIGS),
        KAFKA_IDEMPOTENT_WRITE(GrantedAction.GRANTED_ACTION_KAFKA_IDEMPOTENT_WRITE),
        KAFKA_ALL(GrantedAction.GRANTED_ACTION_KAFKA_ALL);

        private final GrantedAction proto;

        Action(GrantedAction proto) {
            this.proto = proto;
        }

        private boolean includes(Action wanted) {
            return this == wanted
                    || switch (this) {
                        case PUBLISH, SUBSCRIBE, KAFKA_ALTER_CONFIGS -> wanted == KAFKA_DESCRIBE_CONFIGS;
                        case DESCRIBE -> wanted == KAFKA_DESCRIBE || wanted == KAFKA_DESCRIBE_CONFIGS;
                        case MANAGE -> DESCRIBE.includes(wanted) || wanted.isKafkaChange();
                        case KAFKA_READ -> wanted == SUBSCRIBE || wanted == KAFKA_DESCRIBE;
                        case KAFKA_WRITE -> wanted == PUBLISH || wanted == KAFKA_DESCRIBE;
                        case KAFKA_DELETE, KAFKA_ALTER -> wanted == KAFKA_DESCRIBE;
                        case KAFKA_ALL -> wanted != DESCRIBE && wanted != MANAGE;
                        case KAFKA_CREATE, KAFKA_DESCRIBE, KAFKA_DESCRIBE_CONFIGS, KAFKA_IDEMPOTENT_WRITE -> false;
                    };
        }

        private boolean isKafkaChange() {
            return this == KAFKA_CREATE || this == KAFKA_DELETE || this == KAFKA_ALTER || this == KAFKA_ALTER_CONFIGS;
        }

        /** Returns the action needed on a consumer group for this one on its topics. Kafka's Delete on a group deletes no messages. */
        private Action onOwnerOfTopic() {
            return this == KAFKA_DELETE || this == KAFKA_ALTER || this == KAFKA_ALTER_CONFIGS ? MANAGE : this;
        }

        /** Returns whether this action allows creating, changing or deleting its resource on request. */
        public boolean allowsChanges() {
            return this == MANAGE || this == KAFKA_ALL || isKafkaChange();
        }

        boolean allowsSendsOrReads() {
            return includes(PUBLISH) || includes(SUBSCRIBE);
        }

        /** Returns whether this is an operation of Kafka's ACLs. */
        public boolean isKafkaOperation() {
            return compareTo(MANAGE) > 0;
        }

        /** Returns false for an operation of Kafka's ACLs that Argosy cannot enforce on the resource. */
        private boolean isEnforcedOn(Resource resource) {
            return switch (this) {
                case PUBLISH, SUBSCRIBE, DESCRIBE, MANAGE, KAFKA_DESCRIBE -> true;
                case KAFKA_READ, KAFKA_DELETE, KAFKA_ALTER_CONFIGS ->
                    resource == Resource.TOPIC || resource == Resource.GROUP;
                case KAFKA_WRITE -> resource == Resource.TOPIC || resource == Resource.TRANSACTION;
                case KAFKA_CREATE, KAFKA_ALTER -> resource == Resource.TOPIC;
                case KAFKA_DESCRIBE_CONFIGS -> resource != Resource.TRANSACTION;
                case KAFKA_IDEMPOTENT_WRITE -> resource == Resource.CLUSTER;
                case KAFKA_ALL -> resource != Resource.CLUSTER;
            };
        }

        /** Returns the name in commands and files, such as {@code publish} or {@code kafka-read}. */
        public String label() {
            return lowerCase(this).replace('_', '-');
        }

        /** Finds an action by its {@link #label}, ignoring case. */
        public static Optional<Action> ofLabel(String label) {
            return Stream.of(values())
                    .filter(action -> action.label().equalsIgnoreCase(label))
                    .findFirst();
        }

        /** Returns the protobuf value that the cluster settings store for this action. */
        public GrantedAction proto() {
            return proto;
        }

        /** Converts a protobuf value. Returns empty for an action that only a newer version knows. */
        public static Optional<Action> of(GrantedAction told) {
            return Stream.of(values()).filter(action -> action.proto == told).findFirst();
        }
    }

    public enum Resource {
        TOPIC,
        GROUP,
        /** The replicas, their disks, and everything that does not belong to a topic or consumer group. */
        CLUSTER,
        /** The transactional ID of a Kafka producer. */
        TRANSACTION
    }

    /** The permission to view the whole cluster. */
    public static final AccessPermission DESCRIBE_CLUSTER =
            new AccessPermission(Action.DESCRIBE, Resource.CLUSTER, "", false);

    /** The permission to change anything that does not belong to a known topic or consumer group. */
    public static final AccessPermission MANAGE_CLUSTER =
            new AccessPermission(Action.MANAGE, Resource.CLUSTER, "", false);

    /** Dead-letter and retry topics count as part of their consumer group. */
    public static AccessPermission forAction(Action action, Resource resource, String name) {
        if (resource == Resource.TOPIC && action != Action.PUBLISH && name.equals(ResourceNames.TRACE_TOPIC)) {
            // The shared trace topic can name the topics, keys and hosts of every namespace.
            return new AccessPermission(action, resource, "", true);
        }
        if (resource == Resource.TOPIC && ResourceNames.isRetryTopic(name)) {
            // Consumers publish failed messages to their consumer group's retry topic. So the permission to consume as
            // that group also allows publishing there.
            return new AccessPermission(
                    action == Action.PUBLISH ? Action.SUBSCRIBE : action.onOwnerOfTopic(),
                    Resource.GROUP,
                    name.substring(ResourceNames.RETRY_PREFIX.length()),
                    false);
        }
        return resource == Resource.TOPIC && ResourceNames.isDlqTopic(name)
                ? new AccessPermission(
                        action.onOwnerOfTopic(),
                        Resource.GROUP,
                        name.substring(ResourceNames.DEAD_LETTER_PREFIX.length()),
                        false)
                : new AccessPermission(action, resource, name, false);
    }

    /**
     * Parses a resource such as {@code topic:orders}, {@code topic:orders-*} or {@code group:billing}.
     *
     * @throws IllegalArgumentException if the resource is invalid or does not support the action
     */
    public static AccessPermission parse(Action action, String text) {
        AccessPermission permission = parseResource(action, text);
        if (!action.isEnforcedOn(permission.resource)) {
            throw new IllegalArgumentException(action.label() + " does not apply to '" + text + "': use "
                    + Stream.of(Action.values())
                            .filter(other -> other.isKafkaOperation() && other.isEnforcedOn(permission.resource))
                            .map(Action::label)
                            .collect(Collectors.joining(", ")));
        }
        return permission;
    }

    private static AccessPermission parseResource(Action action, String text) {
        if (text.equals("cluster")) {
            if (action == Action.PUBLISH || action == Action.SUBSCRIBE) {
                throw new IllegalArgumentException(
                        "the permissions on the cluster are describe and manage; publish and subscribe apply to topics");
            }
            return new AccessPermission(action, Resource.CLUSTER, "", false);
        }
        int colon = text.indexOf(':');
        String kind = colon < 0 ? "" : text.substring(0, colon);
        String name = text.substring(colon + 1);
        Resource resource = switch (kind) {
            case "topic" -> Resource.TOPIC;
            case "group" -> Resource.GROUP;
            case "transaction" -> Resource.TRANSACTION;
            default ->
                throw new IllegalArgumentException(
                        "'" + text
                                + "' is not a resource: use topic:NAME, group:NAME, transaction:NAME or cluster; names may end with *");
        };
        if (resource == Resource.TOPIC && name.startsWith(ResourceNames.DEAD_LETTER_PREFIX)) {
            throw new IllegalArgumentException(
                    "'" + text + "' belongs to its consumer group: name the group instead, as group:NAME");
        }
        if (resource == Resource.TOPIC && name.startsWith(ResourceNames.TRACE_TOPIC)) {
            throw new IllegalArgumentException(
                    "'" + text
                            + "' cannot be granted: clients need no permission to write traces, and reading them needs 'topic:*'");
        }
        if (!name.equals(name.stripTrailing())) {
            // A configuration file would lose the space, and so grant the permission for another name.
            throw new IllegalArgumentException("'" + text + "' ends with a space: remove it, or add * after it");
        }
        boolean prefix = name.endsWith("*");
        String begin = prefix ? name.substring(0, name.length() - 1) : name;
        if (!begin.isEmpty() || !prefix) {
            Optional<String> problem = switch (resource) {
                case TOPIC -> ResourceNames.topicNameError(begin);
                case TRANSACTION -> ResourceNames.transactionalIdError(begin);
                default -> ResourceNames.kafkaGroupNameError(begin);
            };
            if (problem.isPresent()) {
                throw new IllegalArgumentException("'" + text + "': " + problem.get());
            }
        }
        if (resource == Resource.GROUP && action == Action.PUBLISH) {
            throw new IllegalArgumentException(
                    "publish does not apply to consumer groups: the permission to read as a consumer group is subscribe");
        }
        if (resource == Resource.TRANSACTION && action == Action.SUBSCRIBE) {
            throw new IllegalArgumentException("the permission to use a transactional ID is publish");
        }
        return new AccessPermission(action, resource, begin, prefix);
    }

    /** Returns whether this permission includes the wanted permission, which must name a single resource. */
    boolean implies(AccessPermission wanted) {
        // Only a superuser may publish to a dead-letter queue, which counts as its consumer group.
        return action.includes(wanted.action)
                && !(wanted.action == Action.PUBLISH && resource == Resource.GROUP)
                && resource == wanted.resource
                && (isPrefixMatch ? wanted.name.startsWith(name) : wanted.name.equals(name));
    }

    /** Returns the resource in the format that {@link #parse} accepts. */
    public String resourceText() {
        return resource == Resource.CLUSTER
                ? lowerCase(resource)
                : lowerCase(resource) + ':' + name + (isPrefixMatch ? "*" : "");
    }

    /** Returns the shell-quoted arguments with which {@code argosy acl grant USER} grants this permission. */
    public String toCliArguments() {
        return action.label() + ' ' + ShellQuoting.quote(resourceText());
    }

    /** Says that an administrative request lacks this permission, and how to grant it. */
    public String denialText(String user) {
        String shown = truncatedResourceText();
        return "user '" + user + "' lacks the permission to " + action.label() + " " + shown
                + "; a superuser grants it with "
                + ShellQuoting.inSentence(
                        "argosy acl grant " + user + " " + action.label() + " " + ShellQuoting.quote(shown));
    }

    /** Like {@link #resourceText}, for a name that has not been validated. */
    public String truncatedResourceText() {
        String text = toString();
        String shown = text.length() > PERMISSION_CHARS_MAX ? text.substring(0, PERMISSION_CHARS_MAX) + "..." : text;
        return shown.substring(shown.indexOf(' ') + 1);
    }

    /** Returns a human-readable form, such as {@code publish topic:orders}. */
    @Override
    public String toString() {
        return action.label() + ' ' + resourceText();
    }

    private static String lowerCase(Enum<?> word) {
        return word.name().toLowerCase(Locale.ROOT);
    }
}
