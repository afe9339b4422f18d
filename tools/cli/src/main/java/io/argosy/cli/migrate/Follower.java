package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.TextFormatting;
import io.argosy.cli.migrate.QueueCopy.Origin;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceTopic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Keeps the copies of topics up to date. It writes nothing to RocketMQ, and may run during a cut-over. */
final class Follower {

    private static final Duration IDLE_PAUSE = Duration.ofMillis(500);
    private static final long REPORT_NANOS = Duration.ofSeconds(10).toNanos();
    private static final long DISCOVERY_NANOS = Duration.ofSeconds(30).toNanos();

    private final Migration migration;
    private final CopyStarter starter;

    /** Empty for all topics, including later ones. */
    private final List<String> requested;

    /** A topic is considered once, so that an abandoned copy does not begin again. */
    private final Set<String> considered = new HashSet<>();

    private final Set<String> followed = new TreeSet<>();

    /** The followed topics that have an unfinished cut-over. */
    private final Set<String> paused = new TreeSet<>();

    private Set<String> printedFailures = Set.of();
    private long storedCount;

    Follower(Migration migration, CopyStarter starter, List<String> requested) {
        this.migration = migration;
        this.starter = starter;
        this.requested = List.copyOf(requested);
    }

    /** Returns the number of messages that this process has stored. */
    long storedCount() {
        return storedCount;
    }

    /** Copies what RocketMQ has now. A queue that fails does not stop the others. */
    void catchUp() {
        beginNewTopics();
        Map<Origin, SourceBroker.Bounds> limits = migration.sourceBounds(activeQueues());
        var progress = new ProgressMeter();
        var watcher = new SourceWatcher(migration, this::activeCopies);
        CopyRound round = copyUpTo(limits);
        while (round.remainingCount() > 0
                && (round.storedCount() > 0 || round.failures().isEmpty())) {
            progress.report(round);
            watcher.checkIfDue();
            if (round.storedCount() == 0) {
                // A new master can end below the limits.
                Workers.pause(IDLE_PAUSE);
                limits = migration.sourceBounds(activeQueues());
            }
            round = copyUpTo(limits);
        }
        round.requireNoFailure();
        migration.requireMatching(activeCopies());
        CommandFailure.rejectIfPresent(paused.stream().findFirst().map(Follower::pauseText));
    }

    /** Runs until every topic is cut over or abandoned. It outlasts outages of both clusters. */
    void follow() {
        beginNewTopics();
        var progress = new ProgressMeter();
        var watcher = new SourceWatcher(migration, this::activeCopies);
        long discoveryNanos = System.nanoTime();
        while (!followed.isEmpty()) {
            List<CommandFailure> failures = new ArrayList<>();
            if (System.nanoTime() - discoveryNanos >= DISCOVERY_NANOS) {
                discoveryNanos = System.nanoTime();
                CopyRound.failureOf(this::beginNewTopics).ifPresent(failures::add);
            }
            watcher.checkIfDue();
            Optional<CommandFailure> roundFailure = CopyRound.failureOf(() -> {
                CopyRound round = copyUpTo(migration.sourceBounds(activeQueues()));
                failures.addAll(round.failures());
                progress.report(round);
                pauseIfIdle(round);
            });
            if (roundFailure.isPresent()) {
                failures.add(roundFailure.get());
                Workers.pause(IDLE_PAUSE);
            }
            printNewFailures(failures);
        }
    }

    private static void pauseIfIdle(CopyRound round) {
        if (round.remainingCount() == 0 || round.storedCount() == 0) {
            Workers.pause(IDLE_PAUSE);
        }
    }

    private void printNewFailures(List<CommandFailure> failures) {
        Set<String> texts = failures.stream().map(CommandFailure::getMessage).collect(Collectors.toSet());
        texts.stream()
                .filter(text -> !printedFailures.contains(text))
                .forEach(text -> migration.notes().accept("warning: " + text));
        printedFailures = texts;
    }

    /** Checks all new topics before it changes one, and records new brokers. */
    private void beginNewTopics() {
        SourceTopics source = SourceTopics.of(migration.source());
        MigrationState state = migration.target().state();
        List<String> names =
                new ArrayList<>(requested.isEmpty() ? source.applicationTopics() : new TreeSet<>(requested));
        names.removeAll(considered);
        List<String> begun = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        for (String topic : names) {
            Optional<String> conflict = nameConflictOf(topic, source, state);
            if (conflict.isPresent()) {
                String text = "topic " + topic + " stays in RocketMQ: " + conflict.get();
                CommandFailure.rejectIfPresent(!requested.isEmpty(), text);
                migration.notes().accept("warning: " + text);
            } else if (state.isSwitched(topic)) {
                migration.notes().accept("topic " + topic + " is cut over already");
            } else if (state.copyOf(topic)
                    .filter(copy -> !copy.layout().abandoned())
                    .isPresent()) {
                begun.add(topic);
            } else {
                // An obstacle of a topic that was named fails the command when the copy begins.
                Optional<String> obstacle = requested.isEmpty() ? source.obstacleOf(topic) : Optional.empty();
                obstacle.ifPresentOrElse(
                        reason -> migration.notes().accept("warning: topic " + topic + " stays in RocketMQ: " + reason),
                        () -> missing.add(topic));
            }
        }
        begin(source, missing);
        followed.addAll(begun);
        followed.addAll(missing);
        considered.addAll(names);
        KnownBrokers.remember(
                migration.target(),
                migration.target().state().remainingCopiesOf(followed),
                source.byBroker().keySet());
    }

    /** Two clusters can have the same name, so only a seal shows that a cut-over has moved this cluster's topic. */
    private Optional<String> nameConflictOf(String topic, SourceTopics source, MigrationState state) {
        Optional<String> otherCluster = state.layoutOf(topic)
                .map(CopyLayout::cluster)
                .filter(cluster -> !cluster.equals(migration.source().name()));
        if (otherCluster.isPresent()) {
            return Optional.of("Argosy has a topic of this name from the cluster " + otherCluster.get()
                    + "; migrate this one to another Argosy cluster");
        }
        if (state.isSwitched(topic)
                && !source.settingsOf(topic).values().stream().allMatch(SourceTopic::isSealed)) {
            return Optional.of("a topic of this name is cut over already, but this one is not sealed. It belongs to"
                    + " another cluster, or was unsealed; 'argosy migrate rocketmq verify' compares them");
        }
        return Optional.empty();
    }

    private void begin(SourceTopics source, List<String> topics) {
        if (topics.isEmpty()) {
            return;
        }
        Map<String, List<TargetTopic>> existing =
                migration.target().describe(topics).stream().collect(Collectors.groupingBy(TargetTopic::name));
        Set<String> brokerGroups = migration.target().brokerGroups();
        Set<String> draining = migration.target().drainingBrokerGroups();
        List<CopyStarter.Start> starts = topics.stream()
                .map(topic ->
                        starter.plan(source, topic, brokerGroups, draining, existing.getOrDefault(topic, List.of())))
                .toList();
        Workers.forEach(starts, starter::begin);
    }

    /**
     * Looks for cut-overs after the limits were read. A later cut-over records end offsets that are at least as high, so this process
     * never copies a message that the cut-over imports as a pending one.
     */
    private CopyRound copyUpTo(Map<Origin, SourceBroker.Bounds> limits) {
        List<QueueCopy> queues = activeQueues().stream()
                .filter(queue -> limits.containsKey(queue.origin()))
                .toList();
        CopyRound round = CopyRound.run(migration, queues, limits);
        storedCount += round.storedCount();
        return round;
    }

    private List<QueueCopy> activeQueues() {
        return TopicCopy.queuesOf(activeCopies());
    }

    /** Returns the copies that no cut-over handles now, and forgets the topics whose copy has ended. */
    private List<TopicCopy> activeCopies() {
        MigrationState state = migration.target().state();
        List<TopicCopy> active = new ArrayList<>();
        for (String topic : List.copyOf(followed)) {
            Optional<TopicCopy> copy =
                    state.copyOf(topic).filter(found -> !found.layout().abandoned());
            if (state.isSwitched(topic) || copy.isEmpty()) {
                followed.remove(topic);
                paused.remove(topic);
                migration
                        .notes()
                        .accept("topic " + topic
                                + (state.isSwitched(topic) ? " is cut over" : " has no copy any more"));
            } else if (state.cutOverOf(topic).isEmpty()) {
                paused.remove(topic);
                active.add(copy.get());
            } else if (paused.add(topic)) {
                migration.notes().accept(pauseText(topic));
            }
        }
        return active;
    }

    private static String pauseText(String topic) {
        return "topic " + topic + " is not copied until its cut-over ends. " + CutOver.unfinishedText(topic);
    }

    /** Prints the progress every few seconds, unless nothing has changed. */
    private final class ProgressMeter {

        private long lastNanos = System.nanoTime();
        private long lastStoredCount;
        private long lastRemainingCount = -1;

        void report(CopyRound round) {
            long nanos = System.nanoTime() - lastNanos;
            boolean isFirst = lastRemainingCount < 0;
            if (!isFirst && (nanos < REPORT_NANOS || storedCount == lastStoredCount)) {
                return;
            }
            var speed = CopySpeed.of(
                    storedCount - lastStoredCount,
                    isFirst ? round.remainingCount() + round.storedCount() : lastRemainingCount,
                    round.remainingCount(),
                    Duration.ofNanos(nanos));
            migration
                    .notes()
                    .accept("copied and verified " + TextFormatting.formatCount(storedCount, "message") + "; " + speed);
            lastNanos += nanos;
            lastStoredCount = storedCount;
            lastRemainingCount = round.remainingCount();
        }
    }
}
