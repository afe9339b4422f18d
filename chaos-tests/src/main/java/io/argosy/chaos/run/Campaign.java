package io.argosy.chaos.run;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.chaos.Cluster;
import io.argosy.chaos.LogComparison;
import io.argosy.chaos.NodeScripts;
import io.argosy.chaos.Patience;
import io.argosy.chaos.history.Group;
import io.argosy.chaos.history.History;
import io.argosy.chaos.history.RunTopic;
import io.argosy.chaos.history.Sort;
import io.argosy.chaos.link.Links;
import io.argosy.chaos.run.Observer.Library;
import io.argosy.chaos.run.Reading.Served;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.QueueRef;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Executes one chaos run: starts the clients, injects faults repeatedly, waits for outstanding deliveries, and checks
 * the history.
 */
final class Campaign {

    /**
     * The timeout for the final deliveries. Retries and the reassignment of dead clients' queues take several seconds.
     */
    private static final Duration DELIVERY = Duration.ofMinutes(3);

    /** The timeout for all clients to start, sized for a busy machine. */
    private static final Duration START = Duration.ofMinutes(5);

    /**
     * The normal consumer lag, in seconds of traffic. Some messages are delayed, and some are queued behind a failed
     * message.
     */
    private static final long ON_THEIR_WAY_SECONDS = 8;

    /** The maximum time for a leader's response to reach a client on a busy machine. */
    static final long ON_ITS_WAY_NANOS = Duration.ofSeconds(2).toNanos();

    /** The delivery timeout for runs in which messages are expected to be missing. */
    private static final Duration SHORT_DELIVERY = Duration.ofSeconds(20);

    /**
     * @param seconds how long to inject faults; each fault is injected at least once regardless
     * @param rate the number of messages per second
     * @param seed determines the order and targets of the faults
     * @param patient whether to use the full timeout for the final deliveries
     * @param home the source checkout or an unpacked distribution
     */
    record Orders(Scenario scenario, int seconds, int rate, long seed, boolean patient, Path home) {}

    private final Cluster cluster;
    private final Optional<Cluster> earlier;
    private final Links links;
    private final Observer observer;
    private final Orders orders;
    private final Scenario scenario;
    private final PrintStream out;
    private final List<Struck> struck = new ArrayList<>();
    /** Supplies the current replica IDs, which faults can change. */
    private final Members members;
    /** A failure detected outside the history check. */
    private Optional<String> wrong = Optional.empty();

    /**
     * @param cluster the running cluster
     * @param earlier a handle to the same cluster that starts brokers of an earlier release
     */
    Campaign(
            Cluster cluster,
            Optional<Cluster> earlier,
            Links links,
            Observer observer,
            Orders orders,
            PrintStream out) {
        this.cluster = cluster;
        this.earlier = earlier;
        this.links = links;
        this.observer = observer;
        this.orders = orders;
        this.scenario = orders.scenario;
        this.out = out;
        this.members = new Members(cluster.nodes());
    }

    /** Executes the run, stops the cluster and returns the result. */
    @SuppressWarnings("try") // The election monitor runs in the background until it is closed.
    Outcome run() {
        createTopics();
        Set<Group> groups = EnumSet.copyOf(scenario.groups());
        Optional<NodeScripts> node = Optional.empty();
        if (groups.contains(Group.NODE_ORDERED) && NodeScripts.canRun(orders.home)) {
            node = Optional.of(NodeScripts.install(orders.home));
        } else if (groups.removeAll(Set.of(Group.NODE_ORDERED, Group.NODE_SIMPLE))) {
            out.println("without the official client for Node.js: it needs Node.js, npm and the source tree");
        }
        Clients.Work work = new Clients.Work(
                cluster.endpoints(),
                orders.rate,
                orders.seed,
                scenario.sorts(),
                groups,
                scenario.ownClients(),
                officialIsThere(),
                node,
                scenario.messageGroups(),
                scenario.isPatient());
        if (!work.official()) {
            out.println("without the official client: only a source tree has it");
            groups.removeAll(Set.of(Group.OFFICIAL, Group.OFFICIAL_ORDERED, Group.OFFICIAL_SIMPLE));
        }
        Optional<String> brokenOff = Optional.empty();
        try (ArgosyClient client =
                        ArgosyClient.builder().endpoints(cluster.endpoints()).build();
                Elections elections = new Elections(cluster, members, observer.history());
                Reading reading = new Reading(client, observer.history(), scenario.trims())) {
            try (Clients clients = new Clients(cluster.folder().toAbsolutePath(), work, observer)) {
                Arena arena =
                        new Arena(cluster, members, links, clients, observer, client, new Random(orders.seed), groups);

                if (clients.count() == 0) {
                    throw new IllegalStateException("this scenario needs the official client");
                }
                awaitBegin(client, clients, groups);
                strike(new Plan(scenario.strikes(cluster, earlier), orders.seed, scenario.isMixed()), arena);
                scenario.last(cluster).ifPresent(strike -> strike(strike, arena));
                clients.settle();
                awaitDeliveries(groups, reading);
                clients.requireAlive();
            }
            // All consumers have stopped, so the history now contains every delivery.
            observer.catchUp();
            reading.on();
            reading.letters();
            if (!reading.results()) {
                groups.remove(Group.PROCESSING);
            }
            wrong = wrong.or(() -> difference(reading));
        } catch (RuntimeException e) {
            brokenOff = Optional.of(e instanceof IllegalStateException ? String.valueOf(e.getMessage()) : e.toString());
            out.println("  broken off: " + brokenOff.get());
        }
        observer.catchUp();
        History history = observer.history();
        long ranSeconds = history.millis(System.nanoTime()) / 1000;
        long committed = awaitCommitted();
        cluster.stop();
        String logs =
                wrong.map(problem -> problem + "; ").orElse("") + LogComparison.of(cluster, members.get(), committed);
        return new Outcome(
                scenario,
                orders.seed,
                ranSeconds,
                List.copyOf(struck),
                history.finish(groups, brokenOff.isEmpty()),
                history.anomalies(),
                logs.startsWith(LogComparison.EQUAL),
                logs,
                brokenOff,
                work.official());
    }

    /**
     * Makes each replica the leader in turn and compares the queue contents it serves. Equal logs are not enough,
     * because each replica builds its own queue index.
     */
    private Optional<String> difference(Reading reading) {
        int first = members.get().stream().filter(cluster::leads).findFirst().orElse(0);
        Map<QueueRef, Served> served = reading.served(cluster.endpoints());
        for (int replica : members.get()) {
            if (replica != first) {
                String number = Integer.toString(replica);
                Patience.await(
                        "replica " + replica + " takes over",
                        () -> cluster.argosyResult("raft", "transfer", "--timeout", "30s", "--to", number)
                                                .exitCode()
                                        == 0
                                || cluster.leads(replica));
                for (Map.Entry<QueueRef, Served> queue :
                        reading.served(cluster.endpoints()).entrySet()) {
                    Served before = served.get(queue.getKey());
                    // Each replica trims independently, so compare only queues that start at the same offset.
                    if (before != null
                            && before.begin() == queue.getValue().begin()
                            && !before.equals(queue.getValue())) {
                        return Optional.of("DIFFERENT: replica " + replica + " serves " + queue.getKey() + " as "
                                + queue.getValue() + ", replica " + first + " as " + before);
                    }
                }
            }
        }
        return Optional.empty();
    }

    /** Waits until the clients are sending. A process's first connection takes seconds on a busy machine. */
    private void awaitBegin(ArgosyClient client, Clients clients, Set<Group> groups) {
        long beganNanos = System.nanoTime();
        if (!Patience.comes(START, () -> knows(client, RunTopic.MAIN))
                || !Patience.comes(START, () -> {
                    clients.requireAlive();
                    return observer.goesOnSince(beganNanos, orders.rate / 5);
                })) {
            throw new IllegalStateException("the clients did not begin to send");
        }
        // Ignore a timeout here: consumer lag violates no guarantee.
        boolean unused = Patience.comes(SHORT_DELIVERY, () -> awaited(groups) < ON_THEIR_WAY_SECONDS * orders.rate);
    }

    /** Waits until all replicas reach the highest commit index, and returns that index. */
    private long awaitCommitted() {
        long committed =
                members.get().stream().mapToLong(cluster::committed).max().orElse(0);
        boolean unused = Patience.comes(
                SHORT_DELIVERY,
                () -> members.get().stream().allMatch(replica -> cluster.committed(replica) >= committed));
        return committed;
    }

    private void createTopics() {
        for (RunTopic topic : RunTopic.values()) {
            List<String> words = new ArrayList<>(
                    List.of("topic", "create", topic.title(), "--queues", Integer.toString(topic.queues())));
            if (topic.isInOrder() && scenario != Scenario.S9) {
                words.addAll(List.of("--type", "fifo"));
            }
            cluster.argosy(words.toArray(String[]::new));
        }
        if (scenario.groups().contains(Group.PROCESSING)) {
            cluster.argosy("topic", "create", Group.RESULTS, "--queues", "2");
        }
        String attempts = Integer.toString(Group.FEW_ATTEMPTS);
        for (Group group : List.of(Group.REFUSING, Group.STUCK)) {
            if (scenario.groups().contains(group)) {
                cluster.argosy("group", "create", group.title(), "--attempts", attempts, "--delays", "1s");
            }
        }
    }

    private static boolean knows(ArgosyClient client, RunTopic topic) {
        try {
            return client.queues(topic.title()).size() == topic.queues();
        } catch (ArgosyException e) {
            return false;
        }
    }

    private static boolean officialIsThere() {
        return Campaign.class.getClassLoader().getResource("org/apache/rocketmq/client/apis/producer/Producer.class")
                != null;
    }

    /** Waits for the outstanding deliveries. The final check reports those still missing after the timeout. */
    private void awaitDeliveries(Set<Group> groups, Reading reading) {
        Duration limit = orders.patient ? DELIVERY : SHORT_DELIVERY;
        History history = observer.history();
        boolean unused = allComeInTheEnd(groups, limit);
        if (scenario.sorts().contains(Sort.HALF)) {
            // Status checks resolve the transactions of producers that were killed.
            boolean over = Patience.comes(limit, () -> openTransactions() == 0);
            if (!over && orders.patient) {
                wrong = Optional.of("UNDECIDED transactions are left");
            }
        }
        // Every message in the log must be delivered too, whatever outcome its producer saw.
        reading.on();
        unused = allComeInTheEnd(groups, limit)
                && Patience.comes(
                        limit,
                        () -> (history.failing() == 0 || reading.countLetters() >= history.failing())
                                && (!groups.contains(Group.PROCESSING) || reading.countResults() >= history.failing()));
    }

    /**
     * Waits until no delivery is outstanding. Gives up if the backlog does not shrink by a tenth within {@code limit}.
     */
    private boolean allComeInTheEnd(Set<Group> groups, Duration limit) {
        long left = awaited(groups);
        while (left > 0) {
            long enough = left * 9 / 10;
            if (!Patience.comes(limit, () -> awaited(groups) <= enough)) {
                return false;
            }
            left = awaited(groups);
        }
        return true;
    }

    private long awaited(Set<Group> groups) {
        observer.catchUp();
        return observer.history().awaited(groups);
    }

    private long openTransactions() throws IOException {
        return new ObjectMapper()
                .readTree(cluster.argosy("txn", "list", "-o", "json"))
                .get("items")
                .size();
    }

    private void strike(Plan plan, Arena arena) {
        long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(orders.seconds);
        int each = plan.size();
        while (System.nanoTime() - endNanos < 0 || struck.size() < each) {
            Strike strike = plan.next();
            strike(strike, arena);
            Patience.pause(plan.restMillis() + scenario.calmMillis());
        }
    }

    private void strike(Strike strike, Arena arena) {
        int leader = arena.leader();
        long beganNanos = System.nanoTime();
        Optional<String> idle = Optional.empty();
        long healedNanos;
        try {
            try {
                strike.action().run(arena);
            } catch (NoEffect e) {
                idle = Optional.of(String.valueOf(e.getMessage()));
            }
            healedNanos = System.nanoTime();
            long fromNanos = healedNanos;
            Patience.await("messages are acknowledged again", () -> {
                arena.clients().requireAlive();
                return observer.goesOnSince(fromNanos, orders.rate / 20);
            });
            arena.members().forEach(arena::awaitReady);
        } catch (RuntimeException e) {
            struck.add(struck(strike, beganNanos, System.nanoTime(), false, idle));
            throw new IllegalStateException(strike.name() + ": " + e.getMessage(), e);
        }
        observer.catchUp();
        observer.history().faulty(beganNanos - ON_ITS_WAY_NANOS, System.nanoTime() + ON_ITS_WAY_NANOS);
        Struck done = struck(strike, beganNanos, healedNanos, arena.leader() != leader, idle);
        struck.add(done);
        out.printf(
                Locale.ROOT,
                "  %3d  %5d s  %-72s longest gap %s  %,11d acknowledged%s%n",
                struck.size(),
                done.beginMillis() / 1000,
                strike.name(),
                TextReport.words(done.gapMillis()),
                observer.acknowledged(),
                idle.map(why -> "  NO EFFECT: " + why).orElse(""));
    }

    private Struck struck(Strike strike, long beganNanos, long healedNanos, boolean newLeader, Optional<String> idle) {
        Map<Library, Long> gaps = new EnumMap<>(Library.class);
        for (Library library : Library.values()) {
            if (observer.acks(library).count() > 0) {
                long gap = observer.acks(library).longestGapNanos(beganNanos, System.nanoTime());
                gaps.put(library, TimeUnit.NANOSECONDS.toMillis(gap));
            }
        }
        History history = observer.history();
        return new Struck(strike, history.millis(beganNanos), history.millis(healedNanos), gaps, newLeader, idle);
    }
}
