package io.argosy.cli.migrate;

import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.OutputFields;
import io.argosy.cli.migrate.CutOverRecord.Phase;
import io.argosy.cli.migrate.QueueCopy.Origin;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceTopic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * The progress of one topic's migration.
 *
 * @param copied the number of offsets that the copy has from RocketMQ, including skipped ones
 */
record TopicStatus(String topic, String state, long copied, long skipped, CopySpeed speed) {

    static final OutputFields<TopicStatus> FIELDS = new OutputFields<TopicStatus>()
            .columnAndJson("TOPIC", "topic", TopicStatus::topic)
            .columnAndJson("STATE", "state", TopicStatus::state)
            .columnAndJson("COPIED", "copied", TopicStatus::copied, ColumnLayout.PLAIN.withHideOrder(2))
            .columnAndJson("REMAINING", "remaining", status -> status.speed.remaining())
            .columnAndJson("SKIPPED", "skipped", TopicStatus::skipped)
            .columnAndJson(
                    "MSG/S",
                    "messagesPerSecond",
                    status -> Math.round(status.speed.messagesPerSecond()),
                    ColumnLayout.PLAIN.withHideOrder(1))
            .column("TIME LEFT", status -> status.speed.timeLeft())
            .json(
                    "secondsLeft",
                    status -> status.speed.secondsLeft().stream().boxed().findFirst());

    /** Returns the state of a topic that has passed its point of no return, without asking RocketMQ. */
    static TopicStatus ofSwitched(MigrationState state, TopicCopy copy) {
        return of(stateOf(state, copy), copy, new CopySpeed(0, 0, OptionalLong.of(0)));
    }

    /** Measures the speed of the topics that are behind, over the interval. */
    static List<TopicStatus> measure(
            Migration migration, MigrationState first, List<String> topics, Duration interval) {
        List<TopicCopy> copies = first.copiesOf(topics);
        Stream.concat(migration.mismatchesOf(copies).stream(), migration.replacedMessagesOf(copies).stream())
                .forEach(change -> migration.notes().accept("warning: " + change));
        SourceTopics source = SourceTopics.of(migration.source());
        for (String topic : topics) {
            if (first.cutOverOf(topic).isPresent()
                    && source.settingsOf(topic).values().stream().noneMatch(SourceTopic::isSealed)) {
                migration
                        .notes()
                        .accept("warning: topic " + topic
                                + " has an unfinished cut-over, but is not sealed in RocketMQ. "
                                + CutOver.unfinishedText(topic));
            }
        }
        List<UnrecordedSeal> seals = UnrecordedSeal.find(source, migration.target(), topics);
        seals.forEach(seal -> migration.notes().accept("warning: " + seal.problem()));
        long startNanos = System.nanoTime();
        List<QueueCopy> queues = TopicCopy.queuesOf(copies);
        Map<Origin, SourceBroker.Bounds> firstBounds = migration.sourceBounds(queues);
        MigrationState last = first;
        Map<Origin, SourceBroker.Bounds> lastBounds = firstBounds;
        if (Migration.remaining(queues, firstBounds) > 0) {
            Workers.pause(interval);
            last = migration.target().state();
            lastBounds = migration.sourceBounds(queues);
        }
        Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
        List<TopicStatus> statuses = new ArrayList<>();
        for (String topic : topics) {
            TopicCopy before = first.requireCopyOf(topic);
            TopicCopy after = last.requireCopyOf(topic);
            var speed = CopySpeed.of(
                    Math.max(0, copiedCount(after) - copiedCount(before)),
                    Migration.remaining(before.queues(), firstBounds),
                    Migration.remaining(after.queues(), lastBounds),
                    elapsed);
            boolean isSealed = seals.contains(new UnrecordedSeal(topic));
            statuses.add(of(isSealed ? "sealed" : stateOf(last, after), after, speed));
        }
        return statuses;
    }

    private static TopicStatus of(String state, TopicCopy copy, CopySpeed speed) {
        long skipped = copy.queues().stream()
                .mapToLong(queue -> queue.progress().skipped())
                .sum();
        return new TopicStatus(copy.name(), state, copiedCount(copy), skipped, speed);
    }

    private static long copiedCount(TopicCopy copy) {
        return copy.queues().stream()
                .mapToLong(queue -> (queue.part().state().getOpened() ? queue.verifiedOffset() : queue.endOffset())
                        - queue.startOffset())
                .sum();
    }

    private static String stateOf(MigrationState state, TopicCopy copy) {
        if (copy.layout().abandoned()) {
            return "abandoned";
        }
        Phase withoutRecord = state.isSwitched(copy.name()) ? Phase.DONE : Phase.CANCELED;
        return switch (state.cutOverOf(copy.name()).map(StoredCutOver::phase).orElse(withoutRecord)) {
            case CANCELED -> "copying";
            case SEALING, UNSEALING -> "sealed";
            case OPENING -> "opening";
            case DONE -> copy.isClosed() ? "opening" : "open";
        };
    }
}
