package io.argosy.cli.migrate;

import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.cli.migrate.QueueCopy.Origin;
import io.argosy.cli.migrate.source.PendingMessages;
import io.argosy.cli.migrate.source.QueueRead;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceCluster;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The two clusters of a migration, and the options that all its steps share.
 *
 * @param notes prints a line for the operator; thread-safe
 */
record Migration(
        SourceCluster source,
        TargetCluster target,
        RateLimiter rate,
        SkipPolicy skips,
        InstantSource clock,
        Consumer<String> notes) {

    SourceBroker broker(String name) {
        return source.findBroker(name)
                .orElseThrow(() -> CommandFailure.unreachable(
                        "RocketMQ's name servers do not list broker " + name + "; start its master"));
    }

    /** Returns a new reader of a cut-over's pending messages. */
    PendingMessages pendingOf(CutOverRecord record, String broker) {
        return broker(broker).pending(Set.copyOf(record.topics()), Set.copyOf(record.groups()));
    }

    /** Returns the delayed messages that a broker has accepted for a cut-over's topics after its snapshot. */
    PendingMessages.Scan sentSinceSnapshot(CutOverRecord record, String broker) {
        String checkpoint =
                Objects.requireNonNull(record.snapshots().get(broker)).checkpoint();
        return pendingOf(record, broker).scanSentSince(checkpoint, (_, _) -> {
            // RocketMQ cannot deliver an unreadable record either.
        });
    }

    QueueRead read(Origin origin, long offset, int countMax) {
        QueueRead read = broker(origin.broker()).read(origin.queue(), offset, rate.countMax(origin, countMax));
        rate.charge(origin, read.messages());
        return read;
    }

    /** Returns the present offsets of the queues in RocketMQ. */
    Map<Origin, SourceBroker.Bounds> sourceBounds(List<QueueCopy> queues) {
        return boundsOf(queues.stream().map(QueueCopy::origin).toList());
    }

    Map<Origin, SourceBroker.Bounds> boundsOf(Collection<Origin> origins) {
        Map<Origin, SourceBroker.Bounds> bounds = new ConcurrentHashMap<>();
        Workers.forEach(
                origins.stream().collect(Collectors.groupingBy(Origin::broker)).entrySet(), ofBroker -> {
                    List<Origin> own = ofBroker.getValue();
                    List<SourceBroker.Bounds> found = broker(ofBroker.getKey())
                            .bounds(own.stream().map(Origin::queue).toList());
                    for (int i = 0; i < own.size(); i++) {
                        bounds.put(own.get(i), found.get(i));
                    }
                });
        return bounds;
    }

    /** Returns a sentence for each change that keeps unopened copies from being cut over: other queues, missing offsets, or a drain. */
    List<String> mismatchesOf(List<TopicCopy> copies) {
        SourceTopics topics = SourceTopics.of(source);
        List<String> mismatches = new ArrayList<>();
        List<QueueCopy> queues = new ArrayList<>();
        Set<String> draining = target.drainingBrokerGroups();
        for (TopicCopy copy : copies) {
            copy.layout().drainProblem(draining).ifPresent(mismatches::add);
            topics.queueChangeSince(copy).ifPresentOrElse(mismatches::add, () -> queues.addAll(copy.queues()));
        }
        Map<Origin, SourceBroker.Bounds> bounds = sourceBounds(queues);
        queues.forEach(queue -> queue.mismatchWith(Objects.requireNonNull(bounds.get(queue.origin())))
                .ifPresent(mismatches::add));
        return mismatches;
    }

    /**
     * Returns a sentence for each queue of unopened copies whose last verified message differs now. Unlike {@link #mismatchesOf}, it
     * reads messages, and therefore notices a recreated topic that has reached its former end offset.
     */
    List<String> replacedMessagesOf(List<TopicCopy> copies) {
        List<CommandFailure> failures = Workers.map(
                        TopicCopy.queuesOf(copies),
                        queue -> CopyRound.failureOf(new QueueCopier(this, queue)::compareLastVerified))
                .stream()
                .flatMap(Optional::stream)
                .toList();
        for (CommandFailure failure : failures) {
            if (failure.exitCode() != CliExitCodes.FAILED) {
                throw failure;
            }
        }
        return failures.stream().map(CommandFailure::getMessage).toList();
    }

    /** Fails if copying more cannot make unopened copies equal to their sources. */
    void requireMatching(List<TopicCopy> copies) {
        List<String> mismatches = mismatchesOf(copies);
        List<String> problems = mismatches.isEmpty() ? replacedMessagesOf(copies) : mismatches;
        CommandFailure.rejectIfPresent(!problems.isEmpty(), String.join("\n", problems));
    }

    /** Returns the number of messages that RocketMQ has, and the copies lack. */
    static long remaining(List<QueueCopy> queues, Map<Origin, SourceBroker.Bounds> source) {
        long remaining = 0;
        for (QueueCopy queue : queues) {
            SourceBroker.Bounds bounds = Objects.requireNonNull(source.get(queue.origin()));
            remaining += Math.max(0, bounds.end() - Math.max(bounds.start(), queue.endOffset()));
        }
        return remaining;
    }
}
