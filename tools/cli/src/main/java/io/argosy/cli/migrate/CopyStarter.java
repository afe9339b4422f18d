package io.argosy.cli.migrate;

import static java.util.Objects.requireNonNull;

import io.argosy.admin.CommandFailure;
import io.argosy.cli.migrate.BrokerMapping.Part;
import io.argosy.cli.migrate.BrokerMapping.Segment;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.TopicPermission;
import io.argosy.wire.name.ShellQuoting;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Begins the copy of a topic: creates its parts or takes over empty ones, closes them to clients, and stores the layout. */
record CopyStarter(Migration migration, BrokerMapping mapping, String nameServers) {

    /** The topic and the layout that {@link #begin} creates. */
    record Start(CreateTopicRequest topic, TopicPermission permission, CopyLayout layout) {}

    /** Runs all checks, and changes nothing. */
    Start plan(
            SourceTopics source,
            String topic,
            Set<String> brokerGroups,
            Set<String> draining,
            List<TargetTopic> existing) {
        CommandFailure.rejectIfPresent(
                source.obstacleOf(topic).map(obstacle -> "topic " + topic + " cannot be copied: " + obstacle));
        CopyLayout layout = existing.stream()
                .flatMap(part -> part.read(CopyLayout.KEY, CopyLayout.class).stream())
                .findFirst()
                .orElseGet(() -> new CopyLayout(
                        nameServers,
                        migration.source().name(),
                        topic,
                        migration.clock().millis(),
                        /* abandoned= */ false,
                        partsOf(topic, source.segmentsOf(topic), brokerGroups, existing)));
        CommandFailure.rejectIfPresent(layout.drainProblem(draining));
        CommandFailure.rejectIfPresent(layout.broadcastProblem());
        CreateTopicRequest.Builder definition =
                source
                        .definitionOf(
                                topic,
                                layout.parts(),
                                existing.stream().findFirst().map(TargetTopic::info))
                        .toBuilder();
        if (existing.isEmpty()) {
            source.retentionOf(
                            topic,
                            broker -> requireNonNull(source.source().brokers().get(broker))
                                    .settings())
                    .ifPresent(time -> definition.setRetentionMillis(time.toMillis()));
        }
        existing.forEach(part -> CommandFailure.rejectIfPresent(problemOf(part, layout)
                .map(problem -> part + " " + problem
                        + " delete the topic with 'argosy topic delete --permanent "
                        + ShellQuoting.quoteLastArgument(topic)
                        + "', or copy only other topics")));
        return new Start(
                definition.build(),
                source.settingsOf(topic).values().iterator().next().clientPermission(),
                layout);
    }

    /** A plan without {@code --map} lets {@code apply} choose the broker group of each topic, and the copy accepts that choice. */
    private List<Part> partsOf(
            String topic, List<Segment> segments, Set<String> brokerGroups, List<TargetTopic> existing) {
        String broker = segments.get(0).broker();
        if (segments.size() > 1 || existing.size() != 1 || mapping.names(broker)) {
            return mapping.partsOf(topic, segments, brokerGroups);
        }
        TargetTopic part = existing.get(0);
        if (brokerGroups.contains(broker) && !part.brokerGroup().equals(broker)) {
            migration
                    .notes()
                    .accept("warning: " + part + " takes the queues of RocketMQ's broker " + broker
                            + ", so broadcasting consumers will lose their offsets. To keep them, abandon the copy, and"
                            + " pass --map " + broker + "=" + broker + " to 'plan' and 'follow'");
        }
        return List.of(new Part(part.brokerGroup(), segments));
    }

    /** Returns the text that precedes the advice to delete the part. */
    private static Optional<String> problemOf(TargetTopic part, CopyLayout layout) {
        Optional<Part> wanted = layout.parts().stream()
                .filter(each -> each.brokerGroup().equals(part.brokerGroup()))
                .findFirst();
        if (layout.abandoned()) {
            return Optional.of("remains from an abandoned copy;");
        }
        if (!layout.topic().equals(part.name())) {
            return Optional.of("has the messages of RocketMQ's topic " + layout.topic() + ";");
        }
        String brokerAdvice = ". Start any RocketMQ broker that is down; otherwise";
        if (wanted.isEmpty()) {
            return Optional.of("would get no queue of RocketMQ" + brokerAdvice);
        }
        if (part.info().getQueueCount() > wanted.get().queueCount()) {
            return Optional.of("has " + part.info().getQueueCount() + " queues, and RocketMQ has "
                    + wanted.get().queueCount() + " for it" + brokerAdvice);
        }
        boolean isUsed = part.state().getOpened()
                || part.state().getEndOffsetsList().stream().anyMatch(end -> end > 0);
        return isUsed && !part.info().getImporting() ? Optional.of("is in use;") : Optional.empty();
    }

    /** Each step can be repeated. */
    void begin(Start start) {
        TargetCluster target = migration.target();
        for (Part wanted : start.layout.parts()) {
            TargetTopic part = target.create(
                    wanted.brokerGroup(),
                    start.topic.toBuilder().setQueueCount(wanted.queueCount()).build());
            if (part.info().getQueueCount() < wanted.queueCount()) {
                target.addQueues(part, wanted.queueCount());
            }
            CommandFailure.rejectIfPresent(
                    !target.begin(part, wanted.queueCount()),
                    part + " is in use, so it cannot take a copy; keep clients away from it, and delete it");
            if (part.record(CopyLayout.KEY).getVersion() == 0) {
                if (start.permission != TopicPermission.TOPIC_PERMISSION_READ_WRITE) {
                    target.setPermission(part, start.permission);
                }
                target.store(part, part.replacement(CopyLayout.KEY, start.layout));
            }
        }
    }
}
