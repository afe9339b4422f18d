package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.health.GroupFacts;
import io.argosy.admin.health.GroupFacts.Speed;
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
 * Looks at the cluster every few seconds, so that a page is there at once however much there is, and remembers rates
 * and lag for a day. A cluster that takes long to answer is asked less often.
 */
final class Watcher implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Watcher.class);

    /** It spends at most a tenth of its time asking. */
    private static final int PAUSE_FACTOR = 10;

    /** Also a cluster that answers slowly, because a machine is off, is looked at so often. */
    private static final Duration PAUSE_MAX = Duration.ofSeconds(20);

    /** It looks at consumer groups itself, again and again: that tells more than one look. */
    static final DescribeCluster STATUS = new DescribeCluster(false);

    private final ClusterReader reader;
    private final InstantSource clock;
    private final Duration pause;
    private final ScheduledExecutorService thread;
    private final Map<String, Past> pasts = new HashMap<>();
    private final Map<String, Rates> rates = new HashMap<>();

    /** Of each consumer group in each broker group, what was seen of it last. */
    private final Map<String, JsonNode> before = new HashMap<>();

    /** What the lists told of dead letters when these were counted last. */
    private List<JsonNode> letterSigns = List.of();

    private List<LetterSum> lettersCounted = List.of();

    private volatile Known known = Known.NOTHING;
    private volatile boolean guarded;

    /** Until then nothing is shown: the console sees everything, and the token may have to open nothing. */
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

    /** Whether the cluster has access control, also while it only counts what that would refuse. */
    boolean isGuarded() {
        return guarded;
    }

    /** Something was changed: it should show soon. */
    void lookSoon() {
        thread.execute(this::look);
    }

    /**
     * Somebody moved one of these groups: what it passed over was not taken, and its rates begin again.
     *
     * @param names also others, which do not matter
     */
    void moved(List<String> names) {
        thread.execute(() -> rates.forEach((key, rate) -> {
            if (names.stream().anyMatch(name -> key.startsWith("group " + name + " "))) {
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

    /** As it was before, if the cluster does not tell now. */
    private void lookAtAccess() {
        try {
            guarded = !reader.json(new DescribeCaller())
                    .path("access")
                    .asText("off")
                    .equals("off");
            knowsAccess = true;
        } catch (CommandFailure e) {
            if (!knowsAccess) {
                throw e;
            }
            log.debug("cannot determine the access mode of the cluster", e);
        }
    }

    /** On its thread, and in tests. */
    void look() {
        Known old = known;
        boolean hasBroker = false;
        try {
            lookAtAccess();
            JsonNode cluster = reader.json(STATUS);
            old = old.atMillis() == 0 ? old : old.withCluster(cluster);
            requireBroker(cluster);
            hasBroker = true;
            ClusterReader.Response topics = reader.read(new ListTopics());
            ClusterReader.Response groups = reader.read(new ListGroups());
            boolean whole = topics.whole() && groups.whole();
            long nowMillis = clock.millis();
            List<LetterSum> letters =
                    letters(topics.json().path("items"), groups.json().path("items"));
            Known next = new Known(
                    nowMillis,
                    Optional.of(cluster),
                    topics(topics.json().path("items"), nowMillis, whole),
                    groups(groups.json().path("items"), letters, nowMillis, whole),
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

    /** Without one, each further question would take its whole time. */
    private static void requireBroker(JsonNode cluster) {
        List<String> gone = Trouble.of(cluster.path("troubles")).stream()
                .filter(trouble -> trouble.kind() == TroubleKind.NO_BROKER)
                .map(Trouble::line)
                .toList();
        if (!gone.isEmpty() && gone.size() >= cluster.path("groups").size()) {
            throw CommandFailure.unreachable(String.join("; ", gone));
        }
    }

    private List<Topic> topics(JsonNode items, long nowMillis, boolean whole) {
        List<Topic> topics = new ArrayList<>();
        GroupSum.byName(items).forEach((name, rows) -> {
            // Of each broker group: what one of them lacks for a moment must not look like messages that come at once.
            List<OptionalDouble> measured =
                    rows.stream().map(row -> written(row, nowMillis)).toList();
            OptionalDouble rate = Rates.sum(measured, each -> each);
            Past past = pasts.computeIfAbsent("topic " + name, first -> new Past());
            if (whole) {
                rate.ifPresent(value -> past.add(nowMillis, value));
            }
            topics.add(new Topic(
                    name,
                    rows.get(0),
                    GroupSum.brokerGroups(rows),
                    (int) GroupSum.sum(rows, "queues"),
                    GroupSum.known(rows, "messages"),
                    rate,
                    past));
        });
        return topics;
    }

    private OptionalDouble written(JsonNode row, long nowMillis) {
        String key = key("topic ", row);
        if (!row.has("written")) {
            rates.remove(key);
            return OptionalDouble.empty();
        }
        Rates rate = rates.computeIfAbsent(key, first -> new Rates());
        rate.add(nowMillis, row.path("written").asLong(), 0);
        return rate.one();
    }

    private List<Group> groups(JsonNode items, List<LetterSum> letters, long nowMillis, boolean whole) {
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

    /** Counting reads letters: it is done again only when some have come, have gone back or were deleted. */
    private List<LetterSum> letters(JsonNode topics, JsonNode groups) {
        List<JsonNode> signs = new ArrayList<>();
        for (JsonNode row : topics) {
            if (text(row, "name").startsWith(ResourceNames.DEAD_LETTER_PREFIX)) {
                signs.add(row);
            }
        }
        for (JsonNode row : groups) {
            if (text(row, "name").startsWith(ResourceNames.REDRIVE_PREFIX)) {
                signs.add(row.path("done"));
            }
        }
        if (signs.equals(letterSigns)) {
            return lettersCounted;
        }
        ClusterReader.Response told = reader.read(new CountDeadLetters(""));
        List<LetterSum> counted = LetterSum.of(told.json().path("items"));
        if (told.whole()) {
            letterSigns = signs;
            lettersCounted = counted;
        }
        return counted;
    }

    private Group group(String name, List<JsonNode> rows, OptionalLong letters, long nowMillis, boolean whole) {
        GroupSum seen = GroupSum.of(rows);
        boolean moved = false;
        for (JsonNode row : rows) {
            JsonNode last = before.put(key("group ", row), row);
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
        rows.forEach(row -> row.path("topics").forEach(topic -> topics.add(topic.asText())));
        return new Group(facts, whole, rows, speeds, letters, List.copyOf(topics), past);
    }

    /** Whether the figures have changed by something else than messages that arrive and are taken. */
    private static boolean isMoved(JsonNode last, JsonNode row) {
        boolean deserted =
                last.path("clients").asInt() == 0 && row.path("clients").asInt() == 0;
        return !last.path("topics").equals(row.path("topics")) // An old topic brings all its messages at once.
                || row.path("deletedUnread").asLong()
                        < last.path("deletedUnread").asLong()
                || (deserted && Counter.of(row).taken() != Counter.of(last).taken());
    }

    private static String key(String kind, JsonNode row) {
        return kind + text(row, "name") + " " + text(row, "brokerGroup");
    }

    /** What was deleted takes no memory. */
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

    private static String text(JsonNode row, String field) {
        return row.path(field).asText();
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
