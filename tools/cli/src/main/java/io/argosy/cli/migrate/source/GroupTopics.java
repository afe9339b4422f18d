package io.argosy.cli.migrate.source;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The retry and dead-letter topics that some consumer groups of some topics can have. */
final class GroupTopics {

    /** @param topic the topic whose messages a POP retry topic holds; empty for the other kinds, which mix topics */
    record Owner(PendingItem.Kind kind, String group, String topic) {}

    private final Map<String, Owner> owners = new HashMap<>();
    private final Set<String> groups;

    /** @param brokerGroups all consumer groups of the broker, whose retry topics can be named like a POP retry topic */
    GroupTopics(Set<String> topics, Set<String> groups, Set<String> brokerGroups) {
        this.groups = groups;
        for (String group : groups) {
            for (String topic : topics) {
                SystemTopics.popRetryTopics(group, topic)
                        .forEach(name -> owners.put(name, new Owner(PendingItem.Kind.POP_RETRY, group, topic)));
            }
        }
        brokerGroups.forEach(group -> owners.remove(SystemTopics.retryTopic(group)));
        for (String group : groups) {
            owners.put(SystemTopics.retryTopic(group), new Owner(PendingItem.Kind.RETRY, group, ""));
            owners.put(SystemTopics.deadLetterTopic(group), new Owner(PendingItem.Kind.DEAD_LETTER, group, ""));
        }
    }

    Optional<Owner> ownerOf(String topic) {
        return Optional.ofNullable(owners.get(topic)).or(() -> ownerOfDeadLetterRetries(topic));
    }

    /** Parses the name, because each consumer group can read the dead letters of each other one. */
    private Optional<Owner> ownerOfDeadLetterRetries(String name) {
        int start = name.indexOf(SystemTopics.DEAD_LETTER_PREFIX, SystemTopics.RETRY_PREFIX.length() + 1);
        if (start < 0) {
            return Optional.empty();
        }
        String reader = name.substring(SystemTopics.RETRY_PREFIX.length(), start - 1);
        String deadLetters = name.substring(start);
        if (!groups.contains(reader)
                || groupOfDeadLetters(deadLetters).isEmpty()
                || !SystemTopics.popRetryTopics(reader, deadLetters).contains(name)) {
            return Optional.empty();
        }
        return Optional.of(new Owner(PendingItem.Kind.POP_RETRY, reader, deadLetters));
    }

    /** Returns empty unless the topic is the dead-letter queue of one of the consumer groups. */
    Optional<String> groupOfDeadLetters(String topic) {
        return Optional.ofNullable(owners.get(topic))
                .filter(owner -> owner.kind() == PendingItem.Kind.DEAD_LETTER)
                .map(Owner::group);
    }

    /** Returns the topic itself, unless it is a POP retry topic. */
    String originOf(String topic) {
        return ownerOf(topic)
                .filter(owner -> owner.kind() == PendingItem.Kind.POP_RETRY)
                .map(Owner::topic)
                .orElse(topic);
    }
}
