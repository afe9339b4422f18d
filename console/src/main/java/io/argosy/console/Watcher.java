package io.argosy.console;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.health.GroupFacts;
import io.argosy.admin.health.GroupFacts.Speed;
import io.argosy.admin.health.GroupRow;
import io.argosy.admin.health.GroupSum;
import io.argosy.admin.health.GroupSum.Counter;
import io.argosy.admin.health.LetterSum;
import io.argosy.admin.health.Rates;
import io.argosy.admin.health.Trouble;
import io.argosy.admin.health.TroubleKind;
import io.argosy.admin.query.CountDeadLetters;
import io.argosy.admin.query.DescribeCaller;
import io.argosy.admin.query.DescribeCluster;
import io.argosy.admin.query.ListGroups;
import io.argosy.admin.query.ListTopics;
import io.argosy.console.Known.Group;
import io.argosy.console.Known.Topic;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.GroupFigures;
import io.argosy.proto.v1.TopicFigures;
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
final class Watcher implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Watcher.class);

    /** The pause between polls as a multiple of the last poll's duration, which limits the load on the cluster. */
    private static final int PAUSE_FACTOR = 10;

    /** The maximum pause between polls, even if a poll is slow because a machine is down. */
    private static final Duration PAUSE_MAX = Duration.ofSeconds(20);

    /**
     * The status query. It skips consumer groups, because the watcher's repeated samples give better results for them.
     */
    static final DescribeCluster STATUS = new DescribeCluster(false);

    private final ClusterReader reader;
    private final InstantSource clock;
    private final Duration pause;
    private final ScheduledExecutorService thread;
    private final Map<String, Past> pasts = new HashMap<>();
    private final Map<String, Rates> rates = new HashMap<>();

    /** The previous sample of each consumer group in each broker group. */
    private final Map<String, GroupRow> before = new HashMap<>();

    /** The dead-letter and redrive statistics at the time of the last count, used to detect changes. */
    private List<Object> letterSigns = List.of();

    private List<LetterSum> lettersCounted = List.of();

    private volatile Known known = Known.NOTHING;
    private volatile boolean guarded;

    /**
     * Whether the access control mode is known. Nothing is shown before that, because the token must not grant access
     * if logins are required.
     */
    private boolean knowsAccess;

    Watcher(ClusterReader reader, InstantSource clock, Duration pause) {
        this.reader = reader;
        this.clock = clock;
        this.pause = pause;
        this.thread = Executors.newSingleThreadScheduledExecutor(task -> {
            Thread looks = new Thread(task, "console-watcher");
            looks.setDaemon(true);
            return looks;
        });
    }

    void start() {
        thread.execute(this::round);
    }

    Known known() {
        return known;
    }

    /** Returns whether the cluster's access control mode is {@code log} or {@code on}. */
    boolean isGuarded() {
        return guarded;
    }

    /** Schedules an immediate poll, so that a change appears promptly. */
    void lookSoon() {
        thread.execute(this::look);
    }

    /**
     * Restarts the rate measurement after an offset reset, so that skipped messages do not count as consumed.
     */
    void moved(String group) {
        thread.execute(() -> rates.forEach((key, rate) -> {
            if (key.startsWith("group " + group + " ")) {
                rate.begin();
            }
        }));
    }

    private void round() {
        long began = System.nanoTime();
        try {
            look();
        } finally {
            long took = System.nanoTime() - began;
            if (!thread.isShutdown()) {
                long next = Math.max(pause.toNanos(), Math.min(PAUSE_MAX.toNanos(), took * PAUSE_FACTOR));
                var unused = thread.schedule(this::round, next, TimeUnit.NANOSECONDS);
            }
        }
    }

    /** Updates the access control mode. Keeps the previous mode if the query fails. */
    private void lookAtAccess() {
        try {
            guarded = reader.report(new DescribeCaller()).caller().getAccess() != AccessMode.ACCESS_MODE_OFF;
            knowsAccess = true;
        } catch (CommandFailure e) {
            if (!knowsAccess) {
                throw e;
            }
            log.debug("cannot determine the access mode of the cluster", e);
        }
    }

    /** Polls the cluster once. Runs on the watcher's thread, or directly in tests. */
    void look() {
        Known old = known;
        boolean hasBroker = false;
        try {
            lookAtAccess();
            Known.Status cluster = Known.Status.of(reader.report(STATUS));
            old = old.atMillis() == 0 ? old : old.withCluster(cluster);
            requireBroker(cluster);
            hasBroker = true;
            var topics = reader.read(new ListTopics());
            var groups = reader.read(new ListGroups());
            boolean whole = topics.whole() && groups.whole();
            long nowMillis = clock.millis();
            List<LetterSum> letters =
                    letters(topics.report().items(), groups.report().items());
            Known next = new Known(
                    nowMillis,
                    Optional.of(cluster),
                    topics(topics.report().items(), nowMillis, whole),
                    groups(groups.report().items(), letters, nowMillis, whole),
                    letters,
                    whole ? Optional.empty() : Optional.of(groups.whole() ? topics.warnings() : groups.warnings()),
                    Optional.empty(),
                    false);
            if (whole) {
                forget(next);
            }
            known = next;
        } catch (CommandFailure e) {
            known = old.withProblem(e.getMessage(), !hasBroker && e.isUnreachable());
        } catch (RuntimeException e) {
            log.error("cannot poll the cluster", e);
            known = old.withProblem(e.toString(), false);
        }
    }

    /** Fails if no broker responds, because each further query would wait for its timeout. */
    private static void requireBroker(Known.Status cluster) {
        List<String> gone = cluster.troubles().stream()
                .filter(trouble -> trouble.kind() == TroubleKind.NO_BROKER)
                .map(Trouble::line)
                .toList();
        if (!gone.isEmpty() && gone.size() >= cluster.groups().size()) {
            throw CommandFailure.unreachable(String.join("; ", gone));
        }
    }

    private List<Topic> topics(List<ListTopics.Row> items, long nowMillis, boolean whole) {
        List<Topic> topics = new ArrayList<>();
        GroupSum.groupBy(items, row -> row.topic().name()).forEach((name, rows) -> {
            // Measure each broker group separately, so that its return after an outage does not look like a burst of
            // messages.
            List<OptionalDouble> measured =
                    rows.stream().map(row -> written(row, nowMillis)).toList();
            OptionalDouble rate = Rates.sum(measured, each -> each);
            Past past = pasts.computeIfAbsent("topic " + name, first -> new Past());
            if (whole) {
                rate.ifPresent(value -> past.add(nowMillis, value));
            }
            List<TopicFigures> figures =
                    rows.stream().flatMap(row -> row.topic().figures().stream()).toList();
            long messages =
                    figures.stream().mapToLong(TopicFigures::getMessages).sum();
            topics.add(new Topic(
                    name,
                    rows.get(0),
                    rows.stream().map(ListTopics.Row::brokerGroup).toList(),
                    rows.stream()
                            .mapToInt(row -> row.topic().settings().getQueueCount())
                            .sum(),
                    figures.size() < rows.size() ? OptionalLong.empty() : OptionalLong.of(messages),
                    rate,
                    past));
        });
        return topics;
    }

    private OptionalDouble written(ListTopics.Row row, long nowMillis) {
        String key = "topic " + row.topic().name() + " " + row.brokerGroup();
        if (row.topic().figures().isEmpty()) {
            rates.remove(key);
            return OptionalDouble.empty();
        }
        Rates rate = rates.computeIfAbsent(key, first -> new Rates());
        rate.add(nowMillis, row.topic().figures().get().getWritten(), 0);
        return rate.one();
    }

    private List<Group> groups(List<GroupRow> items, List<LetterSum> letters, long nowMillis, boolean whole) {
        Map<String, OptionalLong> waiting = new HashMap<>();
        letters.forEach(each -> waiting.put(each.group(), each.waiting()));
        List<Group> groups = new ArrayList<>();
        GroupSum.consuming(items)
                .forEach((name, rows) -> groups.add(group(
                        name,
                        rows,
                        whole ? waiting.getOrDefault(name, OptionalLong.of(0)) : OptionalLong.empty(),
                        nowMillis,
                        whole)));
        return groups;
    }

    /**
     * Returns the dead-letter counts. Counting reads messages, so it is repeated only after a dead-letter queue or its
     * redrive offsets have changed.
     */
    private List<LetterSum> letters(List<ListTopics.Row> topics, List<GroupRow> groups) {
        List<Object> signs = new ArrayList<>();
        topics.stream()
                .filter(row -> row.topic().name().startsWith(ResourceNames.DEAD_LETTER_PREFIX))
                .forEach(signs::add);
        groups.stream()
                .filter(row -> row.name().startsWith(ResourceNames.REDRIVE_PREFIX))
                .forEach(row -> signs.add(row.group().figures().map(GroupFigures::getDone)));
        if (signs.equals(letterSigns)) {
            return lettersCounted;
        }
        var told = reader.read(new CountDeadLetters(""));
        List<LetterSum> counted = CountDeadLetters.sums(told.report().items());
        if (told.whole()) {
            letterSigns = signs;
            lettersCounted = counted;
        }
        return counted;
    }

    private Group group(String name, List<GroupRow> rows, OptionalLong letters, long nowMillis, boolean whole) {
        GroupSum seen = GroupSum.of(rows);
        boolean moved = false;
        for (GroupRow row : rows) {
            GroupRow last = before.put("group " + name + " " + row.brokerGroup(), row);
            moved |= last != null && isMoved(last, row);
        }
        List<Speed> speeds = new ArrayList<>();
        for (Map.Entry<String, Counter> each : seen.counters().entrySet()) {
            Rates rate = rates.computeIfAbsent("group " + name + " " + each.getKey(), first -> new Rates());
            if (moved) {
                rate.begin();
            }
            Counter counter = each.getValue();
            rate.add(nowMillis, counter.taken(), counter.arrived());
            speeds.add(new Speed(counter.topic(), rate.one(), rate.other(), rate.seconds()));
        }
        GroupFacts facts = GroupFacts.of(name, seen).measured(speeds);
        Past past = pasts.computeIfAbsent("group " + name, first -> new Past());
        if (seen.known() && whole) {
            past.add(nowMillis, (double) facts.lag());
        }
        Set<String> topics = new LinkedHashSet<>();
        rows.forEach(row -> topics.addAll(row.figures().getTopicsList()));
        return new Group(facts, whole, rows, speeds, letters, List.copyOf(topics), past);
    }

    /** Returns whether the counters changed for a reason other than sending and consuming, such as an offset reset. */
    private static boolean isMoved(GroupRow last, GroupRow row) {
        GroupFigures before = last.figures();
        GroupFigures now = row.figures();
        boolean deserted = before.getClients() == 0 && now.getClients() == 0;
        return !before.getTopicsList()
                        .equals(now.getTopicsList()) // Subscribing to an existing topic adds all its messages at once.
                || now.getDeletedUnread() < before.getDeletedUnread()
                || (deserted
                        && Counter.of(row.total()).taken()
                                != Counter.of(last.total()).taken());
    }

    /** Drops the history and rates of deleted topics and consumer groups. */
    private void forget(Known next) {
        Set<String> names = new HashSet<>();
        Set<String> rows = new HashSet<>();
        next.topics().forEach(topic -> {
            names.add("topic " + topic.name());
            topic.brokerGroups().forEach(where -> rows.add("topic " + topic.name() + " " + where));
        });
        next.groups().forEach(group -> {
            names.add("group " + group.name());
            group.brokerGroups().forEach(where -> rows.add("group " + group.name() + " " + where));
            group.facts().seen().counters().keySet().forEach(key -> rows.add("group " + group.name() + " " + key));
        });
        pasts.keySet().retainAll(names);
        rates.keySet().retainAll(rows);
        before.keySet().retainAll(rows);
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
