package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.TextFormatting;
import io.argosy.cli.migrate.BrokerMapping.Part;
import io.argosy.cli.migrate.CutOverRecord.Phase;
import io.argosy.cli.migrate.QueueCopy.Origin;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceTopic;
import io.argosy.cli.migrate.source.SystemTopics;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.name.ShellQuoting;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Finds the topics and consumer groups that must move together, and checks that they can. It changes nothing. */
record CutOverPlanner(Migration migration) {

    /** A cut-over copies this many messages in a few seconds. */
    private static final long REMAINING_MAX = 100_000;

    /** A cut-over that has passed its checks. */
    record Plan(
            StoredCutOver stored,
            List<TopicCopy> copies,
            SourceOffsets offsets,
            Set<String> ignoredGroups,
            long remainingCount,
            CutOverProof proof) {

        String describe() {
            CutOverRecord record = stored.record();
            List<String> lines = new ArrayList<>();
            lines.add("The cut-over moves:");
            for (TopicCopy copy : copies) {
                for (Part part : copy.layout().parts()) {
                    lines.add("  topic " + copy.name() + ": "
                            + part.segments().stream()
                                    .map(each -> TextFormatting.formatCount(each.queueCount(), "queue") + " of "
                                            + each.broker())
                                    .collect(Collectors.joining(" and "))
                            + " to broker group " + part.brokerGroup());
                }
            }
            record.groups()
                    .forEach(group -> lines.add("  consumer group " + group + ", with its retries and dead letters"));
            lines.add("RocketMQ's name servers list "
                    + TextFormatting.formatCount(record.savedSettings().size(), "broker") + ": "
                    + String.join(", ", record.savedSettings().keySet())
                    + ". If a broker is down, start it first, or its messages stay behind.");
            lines.add(
                    "The cut-over seals these topics in RocketMQ, so their producers fail until they use Argosy's address.");
            lines.add(TextFormatting.formatCount(remainingCount, "message") + " must still be copied.");
            return String.join("\n", lines);
        }
    }

    /** Plans a new cut-over. The ignored consumer groups stay in RocketMQ. */
    Plan plan(MigrationState state, List<String> requested, Set<String> ignoredGroups) {
        requested.forEach(state::requireCopyOf);
        SourceTopics source = SourceTopics.of(migration.source());
        UnrecordedSeal.requireNone(source, migration.target(), requested);
        Set<String> applicationTopics = source.applicationTopics();
        SourceOffsets offsets = SourceOffsets.readWithDeadLetters(migration.source(), applicationTopics);
        Map<String, Set<String>> topicsByGroup =
                subscriptions(topic -> applicationTopics.contains(topic) || ResourceNames.isDlqTopic(topic));
        for (String group : ignoredGroups) {
            CommandFailure.throwUsageErrorIf(
                    topicsByGroup.remove(group) == null, "--ignore-group: RocketMQ has no consumer group " + group);
        }
        Set<String> topics = new TreeSet<>(requested);
        Set<String> groups = new TreeSet<>();
        int groupCount;
        do {
            groupCount = groups.size();
            topicsByGroup.forEach((group, read) -> {
                // A dead-letter queue moves with its consumer group, and therefore links that group to its readers.
                String deadLetters = SystemTopics.deadLetterTopic(group);
                if ((topics.contains(deadLetters) || !Collections.disjoint(read, topics)) && groups.add(group)) {
                    requireValidName(group);
                    read.stream()
                            .filter(applicationTopics::contains)
                            .forEach(topic -> requireMovable(state, topic, group, read));
                    topics.addAll(read);
                    topics.add(deadLetters);
                }
            });
        } while (groups.size() > groupCount);
        topics.removeIf(ResourceNames::isDlqTopic);

        List<TopicCopy> copies = state.copiesOf(topics);
        migration.requireMatching(copies);
        copies.forEach(copy -> requireNoObstacle(copy, source));
        var record = new CutOverRecord(
                UUID.randomUUID().toString(),
                /* runId= */ "",
                Phase.SEALING,
                List.copyOf(topics),
                List.copyOf(groups),
                /* savedSettings= */ Map.of(),
                /* snapshots= */ Map.of());
        var stored = new StoredCutOver(
                copies.get(0).parts().get(0), record.withSavedSettings(settingsToSeal(source, record)));
        return check(stored, copies, offsets, ignoredGroups);
    }

    /** Repeats the checks of a cut-over that has stopped before its point of no return. RocketMQ may have been in use since. */
    Plan planResumption(MigrationState state, StoredCutOver stored, Set<String> ignoredGroups) {
        CutOverRecord record = stored.record();
        List<TopicCopy> copies = state.copiesOf(record.topics());
        migration.requireMatching(copies);
        SourceTopics source = SourceTopics.of(migration.source());
        SourceOffsets offsets = SourceOffsets.readWithDeadLetters(migration.source(), source.applicationTopics());
        String remedy = "; unseal RocketMQ, and then begin a new cut-over";
        for (String group : record.groups()) {
            CommandFailure.rejectIfPresent(
                    ignoredGroups.contains(group), "the unfinished cut-over includes consumer group " + group + remedy);
            for (String topic : offsets.topicsOf(group)) {
                CommandFailure.rejectIfPresent(
                        !ResourceNames.isDlqTopic(topic) && !record.topics().contains(topic),
                        "consumer group " + group + " now also reads topic " + topic
                                + ", which the unfinished cut-over lacks" + remedy);
            }
        }
        Map<String, List<String>> settings = new TreeMap<>(record.savedSettings());
        settings.putAll(settingsToSeal(source, record));
        return check(stored.withUnwritten(record.withSavedSettings(settings)), copies, offsets, ignoredGroups);
    }

    /** A consumer that has committed nothing, such as a broadcasting one, is known only while it is connected. */
    private Map<String, Set<String>> subscriptions(Predicate<String> isTopic) {
        SourceOffsets offsets = SourceOffsets.read(migration.source(), isTopic);
        Map<String, Set<String>> topicsByGroup = new ConcurrentHashMap<>();
        offsets.byGroup().keySet().forEach(group -> topicsByGroup.put(group, new TreeSet<>(offsets.topicsOf(group))));
        for (SourceBroker broker : migration.source().brokers().values()) {
            Workers.forEach(broker.consumerGroups().keySet(), group -> {
                Set<String> topics = topicsByGroup.computeIfAbsent(group, absent -> new TreeSet<>());
                broker.consumers(group).forEach(consumer -> topics.addAll(consumer.topics()));
                topics.removeIf(isTopic.negate());
            });
        }
        return new TreeMap<>(topicsByGroup);
    }

    private static void requireValidName(String group) {
        CommandFailure.rejectIfPresent(ResourceNames.groupNameError(group)
                .map(error ->
                        "consumer group " + group + " cannot move, because its name is invalid in Argosy: " + error
                                + ". Let it finish in RocketMQ, and add --ignore-group "
                                + ShellQuoting.quoteLastArgument(group)));
    }

    private static void requireMovable(MigrationState state, String topic, String group, Set<String> read) {
        String remedy = ", or leave the consumer group in RocketMQ, with the offsets of all its topics ("
                + String.join(", ", new TreeSet<>(read)) + "), by adding --ignore-group "
                + ShellQuoting.quoteLastArgument(group);
        String link = "consumer group " + group + " also reads topic " + topic;
        CommandFailure.rejectIfPresent(
                state.copyOf(topic).isEmpty(),
                link + ", which has no copy; run 'argosy migrate rocketmq follow "
                        + ShellQuoting.quoteLastArgument(topic) + "'" + remedy);
        CommandFailure.rejectIfPresent(
                state.cutOverOf(topic).isPresent() || state.isSwitched(topic),
                link + ", which belongs to another cut-over; abandon that one if it is unfinished" + remedy);
    }

    private static void requireNoObstacle(TopicCopy copy, SourceTopics source) {
        Optional<String> problem = source.obstacleOf(copy.name());
        if (problem.isEmpty()
                && !source.segmentsOf(copy.name()).equals(copy.layout().segments())) {
            problem = Optional.of("the order of its brokers has changed since the copy began; " + copy.restartAdvice());
        }
        CommandFailure.rejectIfPresent(problem.map(text -> "topic " + copy.name() + " cannot be cut over: " + text));
    }

    /** Returns the present settings, except that a topic which the record has sealed keeps its saved ones. */
    private static Map<String, List<String>> settingsToSeal(SourceTopics source, CutOverRecord record) {
        Set<String> names = new TreeSet<>(record.topics());
        record.groups().forEach(group -> names.add(SystemTopics.retryTopic(group)));
        Map<String, List<String>> settings = new TreeMap<>();
        source.byBroker().forEach((broker, all) -> {
            Map<String, SourceTopic> saved =
                    record.settingsOf(broker).stream().collect(Collectors.toMap(SourceTopic::name, topic -> topic));
            settings.put(
                    broker,
                    all.values().stream()
                            .filter(topic -> names.contains(topic.name()))
                            .map(topic -> topic.isSealed() ? saved.getOrDefault(topic.name(), topic) : topic)
                            .map(SourceTopic::encode)
                            .toList());
        });
        return settings;
    }

    private Plan check(StoredCutOver stored, List<TopicCopy> copies, SourceOffsets offsets, Set<String> ignoredGroups) {
        CutOverRecord record = stored.record();
        var proof = new CutOverProof(migration, record);
        proof.requireNoConsumers(offsets);
        proof.checkPermissions(copies);
        proof.requireNoOtherGroups(offsets, ignoredGroups);
        proof.requireCopiesUnchanged(copies);
        List<QueueCopy> queues = TopicCopy.queuesOf(copies);
        Map<Origin, SourceBroker.Bounds> bounds = migration.sourceBounds(queues);
        long remaining = Migration.remaining(queues, bounds);
        CommandFailure.rejectIfPresent(
                remaining > REMAINING_MAX,
                TextFormatting.formatCount(remaining, "message")
                        + " must still be copied, which would take too long; let"
                        + " 'argosy migrate rocketmq follow' catch up first");
        Workers.forEach(queues, queue -> {
            SourceBroker.Bounds source = Objects.requireNonNull(bounds.get(queue.origin()));
            proof.requireUnreadMessagesSafe(queue, offsets, source.end());
        });
        proof.requireRoom(copies);
        copies.forEach(copy -> proof.warnOfDeletionWithoutOffsets(copy, offsets));
        return new Plan(stored, copies, offsets, ignoredGroups, remaining, proof);
    }
}
