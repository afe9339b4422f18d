package io.argosy.cli.migrate;

import io.argosy.cli.migrate.QueueCopy.Origin;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceCluster;
import io.argosy.wire.name.ResourceNames;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** RocketMQ's consumer offsets in some topics, by consumer group and queue. */
record SourceOffsets(Map<String, Map<Origin, Long>> byGroup) {

    static SourceOffsets read(SourceCluster source, Predicate<String> isTopic) {
        Map<String, Map<Origin, Long>> byGroup = new ConcurrentHashMap<>();
        Workers.forEach(source.brokers().values(), broker -> {
            for (SourceBroker.ConsumerOffset offset : broker.consumerOffsets()) {
                if (isTopic.test(offset.queue().topic())) {
                    byGroup.computeIfAbsent(offset.group(), absent -> new ConcurrentHashMap<>())
                            .put(new Origin(broker.name(), offset.queue()), offset.offset());
                }
            }
        });
        return new SourceOffsets(new TreeMap<>(byGroup));
    }

    /** Reads the offsets in the topics, and those in all dead-letter queues. */
    static SourceOffsets readWithDeadLetters(SourceCluster source, Collection<String> topics) {
        Set<String> names = Set.copyOf(topics);
        return read(source, topic -> names.contains(topic) || ResourceNames.isDlqTopic(topic));
    }

    /** Returns the consumer groups that have an offset in each topic, on any broker. */
    Map<String, Set<String>> groupsByTopic() {
        Map<String, Set<String>> groups = new HashMap<>();
        for (String group : byGroup.keySet()) {
            topicsOf(group)
                    .forEach(topic ->
                            groups.computeIfAbsent(topic, _ -> new HashSet<>()).add(group));
        }
        return groups;
    }

    Map<Origin, Long> of(String group) {
        return byGroup.getOrDefault(group, Map.of());
    }

    Set<String> topicsOf(String group) {
        return of(group).keySet().stream().map(origin -> origin.queue().topic()).collect(Collectors.toSet());
    }

    /** Returns the offset at which a consumer group continues. In a queue without an offset, it skips nothing. */
    long offsetIn(QueueCopy queue, String group) {
        return Math.max(queue.startOffset(), of(group).getOrDefault(queue.origin(), 0L));
    }

    /** Returns the higher of each two offsets. A new master has only the offsets that it had copied from the former one. */
    SourceOffsets followedBy(SourceOffsets later, Consumer<String> notes) {
        warnOfFalls(later, "as after a change of master; the consumer group continues at the higher offset", notes);
        Map<String, Map<Origin, Long>> merged = new TreeMap<>();
        byGroup.forEach((group, offsets) -> merged.put(group, new HashMap<>(offsets)));
        later.byGroup.forEach((group, offsets) -> offsets.forEach((origin, offset) ->
                merged.computeIfAbsent(group, absent -> new HashMap<>()).merge(origin, offset, Math::max)));
        return new SourceOffsets(merged);
    }

    void warnOfFalls(SourceOffsets later, String explanation, Consumer<String> notes) {
        later.byGroup.forEach((group, offsets) -> offsets.forEach((origin, offset) -> {
            long earlier = of(group).getOrDefault(origin, offset);
            if (earlier > offset) {
                notes.accept("warning: the offset of consumer group " + group + " in " + origin + " has fallen from "
                        + earlier + " to " + offset + ", " + explanation);
            }
        }));
    }
}
