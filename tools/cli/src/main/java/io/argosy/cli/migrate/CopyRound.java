package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.cli.migrate.CopyProgress.Position;
import io.argosy.cli.migrate.QueueCopy.Origin;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceException;
import java.time.Duration;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * One pass over some queues, which copies each up to a limit and then stores the progress.
 *
 * @param remainingCount the number of offsets below the limits that are not verified yet
 * @param failures what has stopped single queues
 */
record CopyRound(long storedCount, long remainingCount, List<CommandFailure> failures) {

    /** After this time, each queue gets only one more batch, so that the progress is stored regularly. */
    private static final Duration DURATION = Duration.ofSeconds(5);

    /** @param limits the offset up to which each queue is copied */
    static CopyRound run(Migration migration, List<QueueCopy> queues, Map<Origin, SourceBroker.Bounds> limits) {
        long endNanos = System.nanoTime() + DURATION.toNanos();
        Function<QueueCopy, SourceBroker.Bounds> boundsOf = queue -> Objects.requireNonNull(limits.get(queue.origin()));
        List<QueueCopier> copiers = queues.stream()
                .filter(queue -> queue.verifiedOffset() < boundsOf.apply(queue).end())
                .map(queue -> new QueueCopier(migration, queue))
                .toList();
        List<Optional<CommandFailure>> failures = Workers.map(
                copiers,
                copier -> failureOf(() ->
                        copier.copyUpTo(boundsOf.apply(copier.queue()).end(), () -> System.nanoTime() - endNanos < 0)));
        storeProgress(migration.target(), copiers);
        long remaining = 0;
        for (QueueCopier copier : copiers) {
            SourceBroker.Bounds bounds = boundsOf.apply(copier.queue());
            long verified = copier.progress().verifiedOffset();
            // An empty queue that has yet to get its start offset counts as one.
            remaining += verified < bounds.end() ? Math.max(1, bounds.end() - Math.max(verified, bounds.start())) : 0;
        }
        return new CopyRound(
                copiers.stream().mapToLong(QueueCopier::storedCount).sum(),
                remaining,
                failures.stream().flatMap(Optional::stream).toList());
    }

    static Optional<CommandFailure> failureOf(Runnable step) {
        try {
            step.run();
            return Optional.empty();
        } catch (SourceException e) {
            return Optional.of(e.toCommandFailure());
        } catch (CommandFailure e) {
            return Optional.of(e);
        }
    }

    /** If another process has stored its progress meanwhile, the next round continues from that. */
    private static void storeProgress(TargetCluster target, List<QueueCopier> copiers) {
        IdentityHashMap<TargetTopic, Map<Integer, Position>> changed = new IdentityHashMap<>();
        for (QueueCopier copier : copiers) {
            QueueCopy queue = copier.queue();
            if (copier.progress().verifiedOffset() > queue.verifiedOffset()) {
                changed.computeIfAbsent(
                                queue.part(),
                                part -> new HashMap<>(CopyProgress.of(part).queues()))
                        .put(queue.queueId(), copier.progress());
            }
        }
        Workers.forEach(List.copyOf(changed.keySet()), part -> {
            var progress = new CopyProgress(Objects.requireNonNull(changed.get(part)));
            CommandFailure.emptyIfNotFound(() -> target.store(part, part.replacement(CopyProgress.KEY, progress)));
        });
    }

    /** Throws the first failure, with the texts of all. */
    void requireNoFailure() {
        if (!failures.isEmpty()) {
            throw new CommandFailure(
                    failures.get(0).exitCode(),
                    failures.stream().map(CommandFailure::getMessage).distinct().collect(Collectors.joining("\n")));
        }
    }
}
