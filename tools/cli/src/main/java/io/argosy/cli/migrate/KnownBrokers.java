package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.wire.name.ShellQuoting;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The RocketMQ brokers that {@code follow} has seen, which it stores with each copy. Name servers forget a broker that is down, although it
 * can have queues, retries and dead letters.
 */
record KnownBrokers(Set<String> names) {

    static final String KEY = "brokers";

    KnownBrokers {
        names = Collections.unmodifiableSet(new TreeSet<>(names));
    }

    /** Adds the brokers to the records of the copies. */
    static void remember(TargetCluster target, List<TopicCopy> copies, Collection<String> listed) {
        Workers.forEach(copies, copy -> {
            Set<String> names = new TreeSet<>(storedWith(copy));
            if (names.addAll(listed)) {
                TargetTopic part = copy.parts().getFirst();
                // After a conflict, another process has stored the brokers that it sees.
                CommandFailure.emptyIfNotFound(
                        () -> target.store(part, part.replacement(KEY, new KnownBrokers(names))));
            }
        });
    }

    private static Set<String> storedWith(TopicCopy copy) {
        return copy.parts()
                .getFirst()
                .read(KEY, KnownBrokers.class)
                .map(KnownBrokers::names)
                .orElse(Set.of());
    }

    /** Returns the brokers that are stored with any copy from the same cluster as these. */
    static KnownBrokers of(MigrationState state, List<TopicCopy> copies) {
        Set<List<String>> sources = copies.stream().map(KnownBrokers::sourceOf).collect(Collectors.toSet());
        return new KnownBrokers(state.copiesOf(List.of()).stream()
                .filter(copy -> sources.contains(sourceOf(copy)))
                .flatMap(copy -> storedWith(copy).stream())
                .collect(Collectors.toSet()));
    }

    private static List<String> sourceOf(TopicCopy copy) {
        return List.of(copy.layout().nameServers(), copy.layout().cluster());
    }

    void requireListed(Set<String> listed, Set<String> ignored) {
        for (String name : names) {
            CommandFailure.rejectIfPresent(
                    !listed.contains(name) && !ignored.contains(name),
                    "RocketMQ's name servers do not list broker " + name
                            + ", which 'follow' has seen, so its messages would stay"
                            + " behind; start it. If it was removed permanently, add --ignore-broker "
                            + ShellQuoting.quoteLastArgument(name));
        }
    }
}
