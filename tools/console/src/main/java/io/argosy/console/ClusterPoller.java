package io.argosy.console;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.health.AggregatedGroupStats;
import io.argosy.admin.health.AggregatedGroupStats.MessageCounts;
import io.argosy.admin.health.DeadLetterTotals;
import io.argosy.admin.health.GroupMeasurements;
import io.argosy.admin.health.GroupMeasurements.TopicRates;
import io.argosy.admin.health.GroupStatsSample;
import io.argosy.admin.health.HealthIssue;
import io.argosy.admin.health.HealthIssueKind;
import io.argosy.admin.health.SlidingRateMeter;
import io.argosy.admin.query.CountDeadLetters;
import io.argosy.admin.query.DescribeCluster;
import io.argosy.admin.query.DescribeCurrentUser;
import io.argosy.admin.query.ListGroups;
import io.argosy.admin.query.ListTopics;
import io.argosy.admin.query.LogUsage;
import io.argosy.console.CachedClusterSnapshot.GroupSummary;
import io.argosy.console.CachedClusterSnapshot.TopicSummary;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.GroupFigures;
import io.argosy.proto.v1.TopicFigures;
import io.argosy.wire.grpc.DaemonThreads;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the cluster every few seconds on its own thread, so that pages load from a cached snapshot, and keeps a day of
 * rate and lag history. A slow cluster is polled less often.
 */
final class ClusterPoller implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ClusterPoller.class);

    /** The pause between polls as a multiple of the last poll's duration, which limits the load on the cluster. */
    private static final int POLL_DELAY_FACTOR = 10;

    /** The maximum pause between polls, even if a poll is slow because a machine is down. */
    private static final Duration POLL_DELAY_MAX = Duration.ofSeconds(20);

    /** Omits the consumer group checks. The poller runs those itself, because its samples also give it rates. */
    static final DescribeCluster STATUS_QUERY = new DescribeCluster(false);

    private final ClusterQueryRunner queryRunner;
    private final InstantSource clock;
    private final Duration pollInterval;
    private final ScheduledExecutorService scheduler;
    private final Map<String, MetricHistory> histories = new HashMap<>();
    private final Map<String, SlidingRateMeter> rates = new HashMap<>();

    /** The previous sample of each consumer group in each broker group. */
    private final Map<String, GroupStatsSample> previousSamples = new HashMap<>();

    /**
     * A fingerprint of the dead-letter topics from when their messages were last counted. It consists of the topics'
     * statistics, and how many of their messages had been sent back for redelivery. The messages are counted again only
     * if the fingerprint changes.
     */
    private List<Object> dlqStatsAtLastCount = List.of();

    private List<DeadLetterTotals> deadLetterTotals = List.of();

    private volatile CachedClusterSnapshot snapshot = CachedClusterSnapshot.EMPTY;
    private volatile boolean loginRequired;

    /**
     * Whether the cluster's access control mode has been fetched yet. Until then the console shows no data, because its
     * access token must not be honored if the cluster requires user logins.
     */
    private boolean accessModeKnown;

    ClusterPoller(ClusterQueryRunner queryRunner, InstantSource clock, Duration pollInterval) {
        this.queryRunner = queryRunner;
        this.clock = clock;
        this.pollInterval = pollInterval;
        this.scheduler = Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("console-watcher"));
    }

    void start() {
        scheduler.execute(this::pollAndReschedule);
    }

    CachedClusterSnapshot snapshot() {
        return snapshot;
    }

    /** Returns whether console users must log in, which is the case unless the cluster's access control is off. */
    boolean requiresLogin() {
        return loginRequired;
    }

    /** Schedules an immediate poll, so that a change appears promptly. */
    void pollSoon() {
        scheduler.execute(this::poll);
    }

    /** Restarts the consumer group's rate measurement, so that skipped messages do not count as consumed. */
    void onOffsetReset(String group) {
        scheduler.execute(() -> rates.forEach((key, rate) -> {
            if (key.startsWith("group " + group + " ")) {
                rate.reset();
            }
        }));
    }

    private void pollAndReschedule() {
        long began = System.nanoTime();
        try {
            poll();
        } finally {
            long took = System.nanoTime() - began;
            if (!scheduler.isShutdown()) {
                long next =
                        Math.max(pollInterval.toNanos(), Math.min(POLL_DELAY_MAX.toNanos(), took * POLL_DELAY_FACTOR));
                var _ = scheduler.schedule(this::pollAndReschedule, next, TimeUnit.NANOSECONDS);
            }
        }
    }

    /** Updates the access control mode. Keeps the previous mode if the query fails. */
    private void pollAccessMode() {
        try {
            loginRequired =
                    queryRunner.report(new DescribeCurrentUser()).caller().getAccess() != AccessMode.ACCESS_MODE_OFF;
            accessModeKnown = true;
        } catch (CommandFailure e) {
            if (!accessModeKnown) {
                throw e;
            }
            log.debug("cannot determine the access mode of the cluster", e);
        }
    }

    /** Polls the cluster once. Runs on the poller's thread, or directly in tests. */
    void poll() {
        CachedClusterSnapshot old = snapshot;
        boolean hasBroker = false;
        try {
            pollAccessMode();
            CachedClusterSnapshot.Status cluster = CachedClusterSnapshot.Status.of(queryRunner.report(STATUS_QUERY));
            old = old.timeMillis() == 0 ? old : old.withClusterStatus(cluster);
            requireRespondingBroker(cluster);
            hasBroker = true;
            var topics = queryRunner.runQuery(new ListTopics());
            var groups = queryRunner.runQuery(new ListGroups());
            boolean complete = topics.complete() && groups.complete();
            long nowMillis = clock.millis();
            List<DeadLetterTotals> deadLetters =
                    countDeadLetters(topics.report().items(), groups.report().items());
            CachedClusterSnapshot next = new CachedClusterSnapshot(
                    nowMillis,
                    Optional.of(cluster),
                    summarizeTopics(topics.report().items(), nowMillis, complete),
                    LogUsage.of(topics.report().items()),
                    summarizeGroups(groups.report().items(), deadLetters, nowMillis, complete),
                    deadLetters,
                    MissingData.of(groups).plus(MissingData.of(topics)),
                    Optional.empty(),
                    false);
            if (complete) {
                forgetDeletedResources(next);
            }
            snapshot = next;
        } catch (CommandFailure e) {
            snapshot = old.withStaleReason(e.getMessage(), !hasBroker && e.isUnreachable());
        } catch (RuntimeException e) {
            log.error("cannot poll the cluster", e);
            snapshot = old.withStaleReason(e.toString(), false);
        }
    }

    /** Aborts the poll if no broker responds, because each of the remaining queries would only wait for its timeout. */
    private static void requireRespondingBroker(CachedClusterSnapshot.Status cluster) {
        List<String> gone = cluster.issues().stream()
                .filter(issue -> issue.kind() == HealthIssueKind.NO_BROKER)
                .map(HealthIssue::formatLine)
                .toList();
        if (!gone.isEmpty() && gone.size() >= cluster.groups().size()) {
            throw CommandFailure.unreachable(String.join("; ", gone));
        }
    }

    private List<TopicSummary> summarizeTopics(List<ListTopics.Row> items, long nowMillis, boolean complete) {
        List<TopicSummary> topics = new ArrayList<>();
        AggregatedGroupStats.groupBy(items, row -> row.topic().name()).forEach((name, rows) -> {
            // Measure the topic's write rate per broker group. In a combined counter, a broker group that returns from
            // an outage would look like a burst of messages.
            List<OptionalDouble> measured =
                    rows.stream().map(row -> writeRate(row, nowMillis)).toList();
            OptionalDouble rate = SlidingRateMeter.sum(measured, each -> each);
            MetricHistory history = histories.computeIfAbsent("topic " + name, first -> new MetricHistory());
            if (complete) {
                rate.ifPresent(value -> history.add(nowMillis, value));
            }
            List<TopicFigures> figures = rows.stream()
                    .flatMap(row -> row.topic().statistics().stream())
                    .toList();
            long messages =
                    figures.stream().mapToLong(TopicFigures::getMessages).sum();
            topics.add(new TopicSummary(
                    name,
                    rows,
                    rows.stream()
                            .mapToInt(row -> row.topic().settings().getQueueCount())
                            .sum(),
                    figures.size() < rows.size() ? OptionalLong.empty() : OptionalLong.of(messages),
                    rate,
                    history));
        });
        return topics;
    }

    private OptionalDouble writeRate(ListTopics.Row row, long nowMillis) {
        String key = "topic " + row.topic().name() + " " + row.brokerGroup();
        if (row.topic().statistics().isEmpty()) {
            rates.remove(key);
            return OptionalDouble.empty();
        }
        SlidingRateMeter rate = rates.computeIfAbsent(key, first -> new SlidingRateMeter());
        rate.addSample(nowMillis, row.topic().statistics().get().getWritten(), 0);
        return rate.firstCounterRate();
    }

    private List<GroupSummary> summarizeGroups(
            List<GroupStatsSample> items, List<DeadLetterTotals> deadLetters, long nowMillis, boolean complete) {
        Map<String, OptionalLong> waiting = new HashMap<>();
        deadLetters.forEach(totals -> waiting.put(totals.group(), totals.pendingRedriveCount()));
        List<GroupSummary> groups = new ArrayList<>();
        AggregatedGroupStats.byConsumerGroup(items).forEach((name, rows) -> {
            OptionalLong pending = complete ? waiting.getOrDefault(name, OptionalLong.of(0)) : OptionalLong.empty();
            groups.add(summarizeGroup(name, rows, pending, nowMillis, complete));
        });
        return groups;
    }

    /** Counting reads messages, so it is repeated only after a dead-letter queue or its redrive offsets change. */
    private List<DeadLetterTotals> countDeadLetters(List<ListTopics.Row> topics, List<GroupStatsSample> groups) {
        List<Object> fingerprint = new ArrayList<>();
        topics.stream()
                .filter(row -> row.topic().name().startsWith(ResourceNames.DEAD_LETTER_PREFIX))
                .forEach(fingerprint::add);
        groups.stream()
                .filter(row -> row.name().startsWith(ResourceNames.REDRIVE_PREFIX))
                .forEach(row -> fingerprint.add(row.group().statistics().map(GroupFigures::getDone)));
        if (fingerprint.equals(dlqStatsAtLastCount)) {
            return deadLetterTotals;
        }
        var response = queryRunner.runQuery(new CountDeadLetters(""));
        List<DeadLetterTotals> counted =
                CountDeadLetters.totalsByGroup(response.report().items());
        if (response.complete()) {
            dlqStatsAtLastCount = fingerprint;
            deadLetterTotals = counted;
        }
        return counted;
    }

    private GroupSummary summarizeGroup(
            String name, List<GroupStatsSample> rows, OptionalLong deadLetters, long nowMillis, boolean complete) {
        AggregatedGroupStats stats = AggregatedGroupStats.of(rows);
        boolean moved = false;
        for (GroupStatsSample row : rows) {
            GroupStatsSample last = previousSamples.put("group " + name + " " + row.brokerGroup(), row);
            moved |= last != null && hasMessageCounterDiscontinuity(last, row);
        }
        List<TopicRates> topicRates = new ArrayList<>();
        for (Map.Entry<String, MessageCounts> entry :
                stats.cumulativeMessageCounts().entrySet()) {
            SlidingRateMeter rate =
                    rates.computeIfAbsent("group " + name + " " + entry.getKey(), first -> new SlidingRateMeter());
            if (moved) {
                rate.reset();
            }
            MessageCounts counter = entry.getValue();
            rate.addSample(nowMillis, counter.consumed(), counter.arrived());
            topicRates.add(new TopicRates(
                    counter.topic(), rate.firstCounterRate(), rate.secondCounterRate(), rate.measuredSeconds()));
        }
        GroupMeasurements measurements = GroupMeasurements.of(name, stats).withRates(topicRates);
        MetricHistory history = histories.computeIfAbsent("group " + name, first -> new MetricHistory());
        if (stats.hasStats() && complete) {
            history.add(nowMillis, (double) measurements.lag());
        }
        Set<String> topics = new LinkedHashSet<>();
        rows.forEach(row -> topics.addAll(row.figures().getTopicsList()));
        return new GroupSummary(measurements, complete, rows, topicRates, deadLetters, List.copyOf(topics), history);
    }

    /**
     * Returns whether a consumer group's message counters jumped between two samples for a reason other than sending
     * and consuming, such as an offset reset. Rates computed across such a jump would be wrong.
     */
    private static boolean hasMessageCounterDiscontinuity(GroupStatsSample last, GroupStatsSample row) {
        GroupFigures before = last.figures();
        GroupFigures now = row.figures();
        boolean deserted = before.getClients() == 0 && now.getClients() == 0;
        return !before.getTopicsList().equals(now.getTopicsList()) // A new subscription makes the counters jump.
                || now.getDeletedUnread() < before.getDeletedUnread()
                || (deserted
                        && MessageCounts.of(row.totalLag()).consumed()
                                != MessageCounts.of(last.totalLag()).consumed());
    }

    /** Drops the history and rates of deleted topics and consumer groups. */
    private void forgetDeletedResources(CachedClusterSnapshot next) {
        Set<String> names = new HashSet<>();
        Set<String> rows = new HashSet<>();
        next.topics().forEach(topic -> {
            names.add("topic " + topic.name());
            topic.brokerGroups().forEach(where -> rows.add("topic " + topic.name() + " " + where));
        });
        next.groups().forEach(group -> {
            names.add("group " + group.name());
            group.brokerGroups().forEach(where -> rows.add("group " + group.name() + " " + where));
            group.measurements()
                    .stats()
                    .cumulativeMessageCounts()
                    .keySet()
                    .forEach(key -> rows.add("group " + group.name() + " " + key));
        });
        histories.keySet().retainAll(names);
        rates.keySet().retainAll(rows);
        previousSamples.keySet().retainAll(rows);
    }

    @Override
    public void close() {
        scheduler.shutdownNow();
    }
}
