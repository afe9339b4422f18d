package io.argosy.broker.leader.session;

import io.argosy.broker.api.MessageSelector;
import io.argosy.broker.leader.core.WorkingMemory;
import io.argosy.broker.leader.session.SeenClient.SomeTopics;
import io.argosy.broker.leader.session.TopicLists.SharedFilter;
import io.argosy.broker.leader.session.TopicLists.TopicList;
import io.argosy.broker.state.filter.Filter;
import io.argosy.proto.v1.ClientReport;
import io.argosy.proto.v1.ClientSighting;
import io.argosy.proto.v1.TopicFilter;
import io.argosy.server.session.ClientKey;
import io.argosy.server.session.ClientKind;
import io.argosy.server.session.ClientProgram;
import io.argosy.server.session.ClientSightings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The clients this replica has heard of: its own, and on the leader those that other replicas report. Soft state: a new
 * leader knows nothing for a moment and calls every stranger alive meanwhile. Thread-safe.
 *
 * <p>It knows clients by their {@link ClientKey}. Operators see the ids.
 *
 * <p>What a client reads takes room in the working memory. If there is none, it is not known, and the client counts as
 * one that may want everything.
 */
public final class ClientRegistry implements ClientSightings, ClientLiveness {

    /** Silence after which a client counts as gone. */
    public static final Duration EXPIRY = Duration.ofMinutes(2);

    /**
     * From the end of a client's last connection until it counts as gone, if nothing is heard of it meanwhile: official
     * clients connect again after a second, and send a heartbeat every 10 s.
     */
    static final Duration WITHOUT_CONNECTION = Duration.ofSeconds(12);

    private static final long REPORTED_LATE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** After a change of leader: the slowest official client sends its heartbeats every 30 s. */
    public static final Duration GRACE = Duration.ofSeconds(35);

    /** Clients beyond this number are not tracked, and count as gone once the grace is over. */
    private static final int CLIENTS_MAX = 200_000;

    /**
     * The leader hears what a client reads when that changes, and again once that was so long ago: before it forgets a
     * client that it hears nothing of, and in case it had no room.
     */
    static final Duration TOLD_AGAIN = EXPIRY.dividedBy(2);

    /** Of lists in one report, which the leader reads on a network thread; the others follow with the next ones. */
    private static final int LISTS_BYTES_MAX = 1 << 20;

    /** Operators mend the first ones, and look again. */
    static final int REFUSED_MAX = 20;

    private final LongSupplier nanoClock;
    private final int self;
    private final TopicLists lists;
    private final Departures departures = new Departures();
    /** By {@link ClientKey}. */
    private final ConcurrentHashMap<String, Client> clients = new ConcurrentHashMap<>();
    /** The newest one with a user, by the client's id. */
    private final ConcurrentHashMap<String, String> withUser = new ConcurrentHashMap<>();
    /** How many clients each user has here. */
    private final ConcurrentHashMap<String, Integer> ofUsers = new ConcurrentHashMap<>();

    /** Said goodbye here since the last report. */
    private final ConcurrentLinkedQueue<String> goneSinceReport = new ConcurrentLinkedQueue<>();

    private final List<Consumer<String>> goneListeners = new CopyOnWriteArrayList<>();
    private final List<BiConsumer<String, Set<String>>> subscribedListeners = new CopyOnWriteArrayList<>();
    private final List<Consumer<String>> disconnectedListeners = new CopyOnWriteArrayList<>();
    /** Clients whose last connection ended, until it is clear whether they come back. */
    private final Set<String> disconnected = ConcurrentHashMap.newKeySet();

    private volatile long graceEndNanos;
    private volatile long ledSinceNanos;
    /** Reports are made by one thread. */
    private long reportedNanos;

    /**
     * @param nanoClock monotonic
     * @param memory for what clients read and write
     */
    public ClientRegistry(LongSupplier nanoClock, WorkingMemory.Account memory) {
        this(0, nanoClock, memory);
    }

    /** @param self this replica; 0 if operators need not know where clients are connected */
    public ClientRegistry(int self, LongSupplier nanoClock, WorkingMemory.Account memory) {
        this.self = self;
        this.nanoClock = nanoClock;
        this.lists = new TopicLists(memory);
        this.ledSinceNanos = nanoClock.getAsLong();
        this.graceEndNanos = ledSinceNanos + GRACE.toNanos();
        this.reportedNanos = nanoClock.getAsLong();
    }

    private static final class Client {
        volatile long seenNanos;
        /** At this replica itself, not by report. */
        volatile long seenHereNanos;

        volatile boolean seenHere;
        volatile boolean gone;
        /** It only lost its connection to this replica: it may talk to another one. */
        volatile boolean goneFromHere;

        volatile ClientKind type = ClientKind.UNSPECIFIED;
        volatile String group = "";
        /** Empty if that is not known. Written under the monitor. */
        volatile Optional<TopicList> reads = Optional.empty();

        /** As it told this replica. Written under the monitor. */
        volatile Optional<TopicList> writes = Optional.empty();

        /** As another replica told it. */
        volatile SomeTopics writesElsewhere = SomeTopics.NONE;

        volatile ClientProgram program = ClientProgram.UNKNOWN;

        /** That it is connected to; 0 if that is not known. */
        volatile int replica;

        /** Has no lists any more. Guarded by this. */
        boolean forgotten;

        /** The leader does not know the present type, group and list. */
        volatile boolean untold = true;

        /** The sign of life with which the leader heard them. */
        volatile long toldSeenNanos;

        /** On which its calls come here; compared by identity, replaced as a whole. */
        volatile List<Object> connections = List.of();

        volatile long disconnectedNanos;

        /** Of messages that it gets; empty before the first one. Written under the monitor. */
        volatile Optional<Pace> taking = Optional.empty();

        /** Programs that only ask for a route never do. */
        boolean saidWhatItIs() {
            return replica != 0 || type != ClientKind.UNSPECIFIED;
        }

        boolean comesOn(Object connection) {
            for (Object known : connections) {
                if (known == connection) {
                    return true;
                }
            }
            return false;
        }
    }

    /**
     * As {@link #touch(String)}, with what the call came on: a connection of the client, or the stream on which another
     * replica passes on the calls of one.
     *
     * @return true if the client is new on this connection: then call {@link #ended} once that has ended
     */
    public boolean touch(String clientId, Object connection) {
        Client client = touched(clientId);
        if (client.comesOn(connection)) {
            return false;
        }
        synchronized (client) {
            if (client.comesOn(connection)) {
                return false;
            }
            List<Object> more = new ArrayList<>(client.connections);
            more.add(connection);
            client.connections = List.copyOf(more);
        }
        return true;
    }

    /**
     * As {@link #touch(String, Object)} for a client that has used the connection before.
     *
     * @return false if it has not: then nothing has happened
     */
    public boolean touchAgain(String clientId, Object connection) {
        Client client = clients.get(clientId);
        if (client == null || !client.comesOn(connection)) {
            return false;
        }
        touch(client);
        return true;
    }

    /** Whether anything was heard of the client lately. */
    public boolean knows(String clientId) {
        return clients.containsKey(clientId);
    }

    /** Returns whether the client is known, and has neither closed nor expired. */
    public boolean isActive(String clientId) {
        Client client = clients.get(clientId);
        return client != null && lives(client);
    }

    /** How many clients of the user are known. */
    public int countOf(String user) {
        return ofUsers.getOrDefault(user, 0);
    }

    /** A connection of the client has ended. If it was the last one, and nothing more is heard, the client is gone. */
    public void ended(String clientId, Object connection) {
        Client client = clients.get(clientId);
        if (client == null || !client.comesOn(connection)) {
            return;
        }
        synchronized (client) {
            client.connections = client.connections.stream()
                    .filter(each -> each != connection)
                    .toList();
            if (client.connections.isEmpty()) {
                client.disconnectedNanos = nanoClock.getAsLong();
                disconnected.add(clientId);
            }
        }
        disconnectedListeners.forEach(listener -> listener.accept(clientId));
    }

    @Override
    public void onDisconnected(Consumer<String> listener) {
        disconnectedListeners.add(listener);
    }

    /** A call of the client has arrived, here or by relay; on the path of every call. */
    public void touch(String clientId) {
        touched(clientId);
    }

    private Client touched(String clientId) {
        Client client = clients.get(clientId);
        if (client == null) {
            client = add(clientId);
        }
        touch(client);
        return client;
    }

    private void touch(Client client) {
        long nowNanos = nanoClock.getAsLong();
        client.seenNanos = nowNanos;
        client.seenHereNanos = nowNanos;
        client.seenHere = true;
        if (client.gone) {
            client.gone = false;
            client.goneFromHere = false;
        }
    }

    @Override
    public void seen(String clientId, ClientKind type, String group) {
        touch(clientId);
        Client client = clients.get(clientId);
        if (client != null && (client.type != type || !client.group.equals(group) || client.replica != self)) {
            client.type = type;
            client.group = group;
            client.replica = self;
            client.untold = true;
        }
    }

    @Override
    public void described(String clientId, ClientProgram program) {
        Client client = clients.get(clientId);
        if (client != null && !client.program.equals(program)) {
            client.program = program;
            client.untold = true;
        }
    }

    @Override
    public void subscribed(String clientId, List<TopicSubscription> subscriptions) {
        Client client = clients.get(clientId);
        if (client != null) {
            Map<String, MessageSelector> wanted = new HashMap<>();
            subscriptions.forEach(each -> wanted.put(each.topic(), new MessageSelector(each.sql(), each.expression())));
            uses(client, lists.keep(ClientKey.user(clientId), wanted), true);
        }
    }

    /** Takes over the client's use of the list, of what it reads or of what it writes. */
    private void uses(Client client, Optional<TopicList> list, boolean reads) {
        Optional<TopicList> unused = list;
        synchronized (client) {
            if (!client.forgotten) {
                unused = reads ? client.reads : client.writes;
                if (reads) {
                    client.reads = list;
                } else {
                    client.writes = list;
                }
                client.untold |= !list.equals(unused);
            }
        }
        unused.ifPresent(lists::release);
        if (reads && client.type == ClientKind.SIMPLE_CONSUMER) {
            list.ifPresent(topics -> subscribedListeners.forEach(
                    listener -> listener.accept(client.group, topics.filters().keySet())));
        }
    }

    /**
     * Told the group and the topics of a simple consumer whenever it says them, here or at another replica; on network
     * threads.
     */
    public void onSimpleConsumer(BiConsumer<String, Set<String>> listener) {
        subscribedListeners.add(listener);
    }

    @Override
    public void publishes(String clientId, List<String> topics) {
        Client client = clients.get(clientId);
        if (client != null) {
            Map<String, MessageSelector> written = new HashMap<>();
            topics.forEach(topic -> written.put(topic, MessageSelector.ALL));
            uses(client, written.isEmpty() ? Optional.empty() : lists.keep(ClientKey.user(clientId), written), false);
        }
    }

    /** It is not in the map any more. */
    private void forget(String clientId, Client client) {
        withUser.remove(ClientKey.clientId(clientId), clientId);
        ofUsers.computeIfPresent(ClientKey.user(clientId), (user, count) -> count == 1 ? null : count - 1);
        List<TopicList> unused = new ArrayList<>(2);
        synchronized (client) {
            client.forgotten = true;
            client.reads.ifPresent(unused::add);
            client.writes.ifPresent(unused::add);
            client.reads = Optional.empty();
            client.writes = Optional.empty();
        }
        unused.forEach(lists::release);
    }

    /** Those that left in the last two minutes count as well: they may be restarting. */
    @Override
    public Optional<Set<Filter>> filters(String group, String topic) {
        // Of clients beyond the maximum nothing is known.
        if (nanoClock.getAsLong() - graceEndNanos < 0 || clients.size() >= CLIENTS_MAX) {
            return Optional.empty();
        }
        Set<Filter> filters = new HashSet<>();
        for (Client client : clients.values()) {
            if (client.group.equals(group)) {
                Optional<TopicList> known = client.reads;
                if (known.isEmpty()) {
                    return Optional.empty();
                }
                known.map(list -> list.filters().get(topic))
                        .flatMap(SharedFilter::filter)
                        .ifPresent(filters::add);
            }
        }
        return Optional.of(filters);
    }

    @Override
    public void gone(String clientId) {
        goneSinceReport.add(clientId);
        leave(clientId);
    }

    @Override
    public void took(String clientId, int messages) {
        Client client = clients.get(clientId);
        if (client != null) {
            long nowNanos = nanoClock.getAsLong();
            Optional<Pace> taking = client.taking;
            if (taking.isEmpty()) {
                synchronized (client) {
                    taking = client.taking.or(() -> Optional.of(new Pace(nowNanos)));
                    client.taking = taking;
                }
            }
            taking.get().add(messages, nowNanos);
        }
    }

    @Override
    public boolean alive(String clientId) {
        Client client = clients.get(clientId);
        if (client == null ? nanoClock.getAsLong() - graceEndNanos < 0 : lives(client)) {
            return true;
        }
        return hasGotAUser(clientId);
    }

    private boolean lives(Client client) {
        return !client.gone && nanoClock.getAsLong() - client.seenNanos < EXPIRY.toNanos();
    }

    /**
     * Messages that a client got before its user was created, or from a leader of an earlier version, are held by its
     * id alone: they are its own all the same.
     */
    private boolean hasGotAUser(String clientId) {
        String key = withUser.get(clientId);
        Client client = key == null ? null : clients.get(key);
        return client != null && lives(client);
    }

    @Override
    public boolean saidGoodbye(String clientId) {
        Client client = clients.get(clientId);
        return client != null && client.gone && !client.goneFromHere;
    }

    @Override
    public void onGone(Consumer<String> listener) {
        goneListeners.add(listener);
    }

    /** Living clients that consume for the group, sorted; on the leader those of all replicas. */
    public List<String> clientsOf(String group) {
        return keysOf(group).stream().map(ClientKey::clientId).toList();
    }

    /**
     * Living consumers that keep their own offsets and may read the topic, by group; all sorted. Pull consumers are of
     * that kind, and all classic ones.
     *
     * @param hasProgress of a group, in the topic: a consumer that takes its queues itself tells of them late, or never
     */
    public SortedMap<String, SortedSet<String>> pulling(String topic, Predicate<String> hasProgress) {
        SortedMap<String, SortedSet<String>> found = new TreeMap<>();
        clients.forEach((key, client) -> {
            if (client.type == ClientKind.PULL_CONSUMER && lives(client)) {
                boolean told = client.reads
                        .filter(list -> list.filters().containsKey(topic))
                        .isPresent();
                if (told || hasProgress.test(client.group)) {
                    found.computeIfAbsent(client.group, first -> new TreeSet<>())
                            .add(ClientKey.clientId(key));
                }
            }
        });
        return found;
    }

    /** Returns the consumer group of the client with this {@link ClientKey}; empty if the client is unknown. */
    public Optional<String> groupOf(String key) {
        return Optional.ofNullable(clients.get(key)).map(client -> client.group);
    }

    private List<String> keysOf(String group) {
        return clients.entrySet().stream()
                .filter(entry -> entry.getValue().group.equals(group) && lives(entry.getValue()))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    /**
     * Clients that live and those that left in the last hour, by id; on the leader those of all replicas.
     *
     * @param after only ids after this one
     * @param group only its consumers; empty for all clients
     */
    public List<SeenClient> list(String after, int max, String group) {
        long nowNanos = nanoClock.getAsLong();
        Map<String, SeenClient> left = new HashMap<>();
        departures.all(nowNanos, (clientId, client) -> {
            if (isListed(clientId, client.group(), after, group)) {
                left.put(clientId, client);
            }
        });
        Set<String> ids = new HashSet<>(left.keySet());
        clients.forEach((clientId, client) -> {
            if (client.saidWhatItIs() && isListed(clientId, client.group, after, group) && lives(client)) {
                ids.add(clientId);
                left.remove(clientId); // It came back.
            }
        });
        return ids.stream()
                .sorted()
                // Some may have left since.
                .flatMap(clientId -> Optional.ofNullable(left.get(clientId))
                        .or(() -> Optional.ofNullable(clients.get(clientId))
                                .map(client -> seen(clientId, client, nowNanos)))
                        .stream())
                .limit(max)
                .toList();
    }

    private static boolean isListed(String key, String ofGroup, String after, String group) {
        return ClientKey.clientId(key).compareTo(after) > 0 && (group.isEmpty() || group.equals(ofGroup));
    }

    private static SeenClient seen(String clientId, Client client, long nowNanos) {
        SomeTopics topics = client.reads
                .map(list -> SomeTopics.of(list.filters().keySet()))
                .filter(read -> !read.names().isEmpty())
                .orElseGet(() -> written(client));
        return new SeenClient(
                ClientKey.clientId(clientId),
                ClientKey.user(clientId),
                client.type,
                client.group,
                topics,
                client.program,
                client.replica,
                Duration.ofNanos(Math.max(0, nowNanos - client.seenNanos)),
                client.taking.map(taking -> taking.perSecond(nowNanos)).orElse(0.0),
                SeenClient.End.NONE,
                Duration.ZERO);
    }

    private static SomeTopics written(Client client) {
        return client.writes.map(list -> SomeTopics.of(list.filters().keySet())).orElse(client.writesElsewhere);
    }

    private void left(String clientId, Client client, SeenClient.End how) {
        if (client.saidWhatItIs()) {
            long nowNanos = nanoClock.getAsLong();
            departures.add(clientId, seen(clientId, client, nowNanos).ended(how), nowNanos);
        }
    }

    /** How many living clients consume, by group; on the leader those of all replicas. */
    public Map<String, Integer> countByGroup() {
        Map<String, Integer> counts = new HashMap<>();
        clients.forEach((clientId, client) -> {
            if (!client.group.isEmpty() && lives(client)) {
                counts.merge(client.group, 1, Integer::sum);
            }
        });
        return counts;
    }

    /** Returns the consumer groups that have a living client whose type and program match, with one such client's user. */
    public Map<String, String> usersByGroup(BiPredicate<ClientKind, ClientProgram> matches) {
        Map<String, String> users = new HashMap<>();
        clients.forEach((key, client) -> {
            if (!client.group.isEmpty() && matches.test(client.type, client.program) && lives(client)) {
                users.put(client.group, ClientKey.user(key));
            }
        });
        return users;
    }

    /** What living clients read, by group; on the leader those of all replicas. */
    public Map<String, GroupReading> readings() {
        Map<String, GroupReading> readings = new HashMap<>();
        clients.forEach((clientId, client) -> {
            if (!client.group.isEmpty() && lives(client)) {
                GroupReading reading = readings.computeIfAbsent(client.group, first -> new GroupReading());
                client.reads.ifPresentOrElse(reading::add, reading::addUntold);
            }
        });
        return readings;
    }

    /** Those of which a living consumer has a filter that is refused. */
    public Set<String> groupsWithRefusedFilter() {
        Map<String, GroupReading> readings = readings();
        readings.values().removeIf(reading -> !reading.hasRefusedFilter());
        return readings.keySet();
    }

    /** A client gets nothing of a topic, because what it asks for is no filter. */
    public record RefusedFilter(String clientId, String topic, boolean sql, String expression, String reason) {}

    /** Of living consumers of the group, sorted; at most {@link #REFUSED_MAX}. */
    public List<RefusedFilter> refusedFilters(String group) {
        return keysOf(group).stream()
                .flatMap(clientId -> Optional.ofNullable(clients.get(clientId)).flatMap(client -> client.reads).stream()
                        .flatMap(list -> list.filters().entrySet().stream())
                        .filter(topic -> topic.getValue().filter().isEmpty())
                        .sorted(Map.Entry.comparingByKey())
                        .map(topic -> refused(clientId, topic.getKey(), topic.getValue())))
                .limit(REFUSED_MAX)
                .toList();
    }

    private static RefusedFilter refused(String clientId, String topic, SharedFilter filter) {
        MessageSelector expression = filter.expression();
        return new RefusedFilter(
                ClientKey.clientId(clientId), topic, expression.sql(), expression.text(), filter.problem());
    }

    /** This replica is the leader now; others will report. */
    public void beganToLead() {
        departures.dropSilent();
        // They will tell which of these live: until then it is not known.
        clients.forEach((clientId, client) -> {
            if (client.goneFromHere && clients.remove(clientId, client)) {
                forget(clientId, client);
            }
        });
        ledSinceNanos = nanoClock.getAsLong();
        graceEndNanos = ledSinceNanos + GRACE.toNanos();
    }

    /** Forgets clients that were silent for too long; call about every second. */
    public void expire() {
        long nowNanos = nanoClock.getAsLong();
        disconnected.removeIf(clientId -> isJudged(clientId, nowNanos));
        clients.forEach((clientId, client) -> {
            if (nowNanos - client.seenNanos >= EXPIRY.toNanos() && clients.remove(clientId, client)) {
                if (!client.gone) {
                    left(clientId, client, SeenClient.End.SILENCE);
                }
                forget(clientId, client);
                if (!client.gone) {
                    tellGone(clientId);
                }
            }
        });
    }

    /** Whether it is clear what became of a client without a connection; tells if it is gone. */
    private boolean isJudged(String clientId, long nowNanos) {
        Client client = clients.get(clientId);
        // Streams of other replicas end with the lead, and their clients live on. What a client did before its end may
        // be
        // reported a moment later.
        if (client == null
                || !client.connections.isEmpty()
                || client.seenNanos - client.disconnectedNanos > REPORTED_LATE_NANOS
                || client.disconnectedNanos - ledSinceNanos < 0) {
            return true;
        }
        if (nowNanos - client.disconnectedNanos < WITHOUT_CONNECTION.toNanos()) {
            return false;
        }
        if (!client.gone) {
            client.goneFromHere = true;
            leave(clientId);
        }
        return true;
    }

    /** What another replica has seen. */
    public void merge(ClientReport report) {
        Function<String, List<String>> withId = report.getTellsUsers() ? List::of : keysById();
        for (ClientSighting sighting : report.getSeenList()) {
            withId.apply(ClientKey.of(sighting.getUser(), sighting.getClientId()))
                    .forEach(key -> merge(key, sighting));
        }
        for (int i = 0; i < report.getGoneCount(); i++) {
            String user = i < report.getGoneUsersCount() ? report.getGoneUsers(i) : "";
            withId.apply(ClientKey.of(user, report.getGone(i))).forEach(this::leave);
        }
    }

    /** For reports of older replicas, which know no users: what they say holds for each client with the id. */
    private Function<String, List<String>> keysById() {
        Map<String, List<String>> keys = clients.keySet().stream().collect(Collectors.groupingBy(ClientKey::clientId));
        return id -> keys.getOrDefault(id, List.of(id));
    }

    private void merge(String key, ClientSighting sighting) {
        long nowNanos = nanoClock.getAsLong();
        long seenNanos = nowNanos - TimeUnit.MILLISECONDS.toNanos(sighting.getAgeMillis());
        Client client = clients.get(key);
        if (client == null) {
            client = add(key);
            client.seenNanos = seenNanos;
        } else if (seenNanos - client.seenNanos > 0) {
            client.seenNanos = seenNanos;
            client.gone = false;
            client.goneFromHere = false;
        }
        // Without a type it is a sign of life, and nothing else about the client has changed.
        if (sighting.getClientType() != ClientKind.UNSPECIFIED.number() && clients.get(key) == client) {
            client.type = ClientKind.ofNumber(sighting.getClientType()).orElse(ClientKind.UNSPECIFIED);
            client.group = sighting.getGroup();
            uses(client, list(ClientKey.user(key), sighting), true);
            if (sighting.getReplicaId() != 0) {
                client.replica = sighting.getReplicaId();
                client.program = new ClientProgram(
                        sighting.getLanguage(), sighting.getVersion(), sighting.getAddress(), sighting.getNamespace());
                client.writesElsewhere =
                        new SomeTopics(sighting.getWrittenTopicsList(), sighting.getMoreWrittenTopics());
            }
        }
    }

    /**
     * For the leader.
     *
     * @param everything all clients of this replica with all about them, not just what is new since the last report
     */
    public ClientReport report(boolean everything) {
        long nowNanos = nanoClock.getAsLong();
        ClientReport.Builder report = ClientReport.newBuilder().setTellsUsers(true);
        int[] listsBytes = {0};
        clients.forEach((clientId, client) -> {
            if (everything) {
                client.untold = true;
            }
            long seenNanos = client.seenHereNanos;
            if (client.seenHere && !client.gone && (client.untold || seenNanos - reportedNanos >= 0)) {
                ClientSighting.Builder sighting = report.addSeenBuilder()
                        .setClientId(ClientKey.clientId(clientId))
                        .setUser(ClientKey.user(clientId))
                        .setAgeMillis((int) TimeUnit.NANOSECONDS.toMillis(nowNanos - seenNanos));
                if (client.untold || seenNanos - client.toldSeenNanos >= TOLD_AGAIN.toNanos()) {
                    // First, because it may change while it is written.
                    client.untold = false;
                    client.toldSeenNanos = seenNanos;
                    sighting.setClientType(client.type.number()).setGroup(client.group);
                    if (listsBytes[0] >= LISTS_BYTES_MAX) {
                        client.untold = true;
                    } else {
                        client.reads.ifPresent(list -> tell(list, sighting));
                        describe(client, sighting);
                        listsBytes[0] += sighting.build().getSerializedSize();
                    }
                }
            }
        });
        for (String gone = goneSinceReport.poll(); gone != null; gone = goneSinceReport.poll()) {
            report.addGone(ClientKey.clientId(gone)).addGoneUsers(ClientKey.user(gone));
        }
        reportedNanos = nowNanos;
        return report.build();
    }

    private static void tell(TopicList list, ClientSighting.Builder sighting) {
        sighting.setSubscriptionsKnown(true);
        list.filters()
                .forEach((topic, filter) -> sighting.addSubscriptionsBuilder()
                        .setTopic(topic)
                        .setExpression(filter.expression().text())
                        .setSql(filter.expression().sql()));
    }

    private static void describe(Client client, ClientSighting.Builder sighting) {
        SomeTopics written = written(client);
        sighting.setReplicaId(client.replica)
                .setLanguage(client.program.language())
                .setVersion(client.program.version())
                .setAddress(client.program.address())
                .setNamespace(client.program.namespace())
                .addAllWrittenTopics(written.names())
                .setMoreWrittenTopics(written.more());
    }

    private Client add(String clientId) {
        Client fresh = new Client();
        fresh.seenNanos = nanoClock.getAsLong();
        if (clients.size() >= CLIENTS_MAX) {
            return fresh;
        }
        if (!ClientKey.user(clientId).isEmpty()) {
            withUser.put(ClientKey.clientId(clientId), clientId);
        }
        Client other = clients.putIfAbsent(clientId, fresh);
        if (other != null) {
            return other;
        }
        if (!ClientKey.user(clientId).isEmpty()) {
            ofUsers.merge(ClientKey.user(clientId), 1, Integer::sum);
        }
        return fresh;
    }

    private void leave(String clientId) {
        Client client = clients.get(clientId);
        if (client == null) {
            client = add(clientId);
        }
        if (!client.gone) {
            client.gone = true;
            left(clientId, client, client.goneFromHere ? SeenClient.End.SILENCE : SeenClient.End.GOODBYE);
            tellGone(clientId);
        }
    }

    private void tellGone(String clientId) {
        if (!hasGotAUser(clientId)) {
            goneListeners.forEach(listener -> listener.accept(clientId));
        }
    }

    private Optional<TopicList> list(String user, ClientSighting sighting) {
        if (!sighting.getSubscriptionsKnown()) {
            return Optional.empty();
        }
        Map<String, MessageSelector> wanted = new HashMap<>();
        for (TopicFilter each : sighting.getSubscriptionsList()) {
            wanted.put(each.getTopic(), new MessageSelector(each.getSql(), each.getExpression()));
        }
        return lists.keep(user, wanted);
    }
}
