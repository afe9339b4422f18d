package io.argosy.broker.protocol.registration;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.publish.OtherPlaces;
import io.argosy.proto.v1.AutoCreate;
import io.argosy.proto.v1.DescribeRoutesRequest;
import io.argosy.proto.v1.DescribeRoutesResponse;
import io.argosy.proto.v1.GroupRetries;
import io.argosy.proto.v1.GroupRoutes;
import io.argosy.proto.v1.KnownTopics;
import io.argosy.proto.v1.ReplicaAddress;
import io.argosy.proto.v1.RoutedReplica;
import io.argosy.proto.v1.RoutesGrpc;
import io.argosy.proto.v1.TopicRoute;
import io.argosy.proto.v2.MessageType;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.OneAnswer;
import io.argosy.wire.route.RouteEncoder;
import io.argosy.wire.route.RouteSource.Group;
import io.argosy.wire.route.RouteSource.Place;
import io.argosy.wire.route.RouteSource.Replica;
import io.grpc.ManagedChannel;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The other broker groups of the cluster, as a name server tells them: asked regularly, and once more before a topic is
 * created for its first message. While no name server answers, what was known last stays. Read from any thread, changed
 * by its own.
 */
public final class OtherGroups implements OtherPlaces, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(OtherGroups.class);

    /** As large as the full state that a name server takes. */
    private static final int ANSWER_BYTES_MAX = 64 << 20;

    /** A first message waits no longer for a name server that is frozen. */
    private static final Duration PATIENCE = Duration.ofSeconds(1);

    /** Between questions, until one was answered. */
    private static final long FIRST_AGAIN_MILLIS = 200;

    private final String ownGroup;
    private final int self;
    private final List<HostPort> nameServers;
    private final PeerProver prover;
    private final Duration interval;
    private final ScheduledThreadPoolExecutor thread;

    private volatile Map<String, Known> known = Map.of();
    private volatile Optional<Group> own = Optional.empty();
    private volatile boolean told;

    // Own thread only.
    private final FifoTopicLocations fifoTopics;
    private final List<Runnable> waiting = new ArrayList<>();
    private Optional<ManagedChannel> channel = Optional.empty();
    private int asked;
    private boolean asking;
    private boolean again;
    private String lastTrouble = "";

    private record Known(GroupRoutes view, Group group, Map<String, TopicRoute> topics, Set<String> fifoTopics) {}

    /**
     * @param interval between requests to a name server
     * @param dataDirectory stores the locations of the other groups' FIFO topics
     */
    public OtherGroups(
            String ownGroup,
            int self,
            List<HostPort> nameServers,
            PeerProver prover,
            Duration interval,
            Path dataDirectory) {
        this.fifoTopics = new FifoTopicLocations(dataDirectory);
        this.ownGroup = ownGroup;
        this.self = self;
        this.nameServers = List.copyOf(nameServers);
        this.prover = prover;
        this.interval = interval;
        this.thread = new ScheduledThreadPoolExecutor(
                1,
                task -> {
                    Thread routes = new Thread(task, "other-groups-" + self);
                    routes.setDaemon(true);
                    return routes;
                },
                new ThreadPoolExecutor.DiscardPolicy());
    }

    public void start() {
        if (!nameServers.isEmpty()) {
            var unused = thread.scheduleWithFixedDelay(this::ask, 0, interval.toNanos(), TimeUnit.NANOSECONDS);
        }
    }

    /** Sorted by name. */
    public List<Group> groups() {
        return known.values().stream().map(Known::group).toList();
    }

    /** Those that may have settings of the cluster; empty until a name server has told them, if there is one. */
    public Optional<List<Group>> maybeWithSettings() {
        if (!told && !nameServers.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(known.values().stream()
                .filter(each -> !each.view.getNoSettings())
                .map(Known::group)
                .toList());
    }

    /**
     * The own group as the name server has it; empty if none is registered under the name, or no name server answers.
     */
    public Optional<Group> own() {
        return own;
    }

    /** The number of a process of the own group; 0 while no name server tells it. */
    public long process(int replicaId) {
        return own.stream()
                .flatMap(group -> group.replicas().stream())
                .filter(replica -> replica.id() == replicaId)
                .mapToLong(Replica::process)
                .findFirst()
                .orElse(0);
    }

    /** As {@link Replica#createsByName}, of a replica of the own group; false while no name server tells it. */
    public boolean createsByName(int replicaId) {
        return own.stream()
                .flatMap(group -> group.replicas().stream())
                .anyMatch(replica -> replica.id() == replicaId && replica.createsByName());
    }

    /**
     * Those of the own group that take classic clients, of which this replica is one; empty while that is not known,
     * because no name server tells it.
     */
    public Optional<Set<Integer>> takeClassicClients() {
        return own.map(group -> group.replicas().stream()
                        .filter(Replica::classic)
                        .map(Replica::id)
                        .collect(Collectors.toSet()))
                .filter(replicas -> replicas.contains(self));
    }

    /** Where the topic lives beside the own group, sorted by group name. */
    @Override
    public List<Place> places(String topic) {
        List<Place> places = new ArrayList<>();
        for (Known each : known.values()) {
            TopicRoute route = each.topics.get(topic);
            if (route != null) {
                places.add(Place.of(each.group, route));
            }
        }
        return places;
    }

    @Override
    public List<String> formerReaders(String topic) {
        return known.values().stream()
                .flatMap(each -> each.view.getFormerReadersList().stream())
                .filter(reader -> reader.getBegunTopicsList().contains(topic))
                .map(GroupRetries::getGroup)
                .distinct()
                .toList();
    }

    @Override
    public void whyNotHere(String topic, Consumer<Optional<String>> listener) {
        refresh(() -> listener.accept(whyNotHere(topic)));
    }

    /**
     * Runs the task after the next answer of a name server, or once none answers; at once if there is no name server.
     */
    public void refresh(Runnable task) {
        if (nameServers.isEmpty()) {
            task.run();
            return;
        }
        thread.execute(() -> {
            waiting.add(task);
            // An answer that is under way may be older than the topic.
            if (!asking) {
                ask();
            }
        });
    }

    private Optional<String> whyNotHere(String topic) {
        List<Place> places = places(topic);
        if (!places.isEmpty()) {
            return Optional.of("it is hosted on broker group "
                    + places.stream().map(place -> name(place.group())).collect(Collectors.joining(", "))
                    + ": refresh its route");
        }
        Optional<String> lastSeenIn = fifoTopics.brokerGroupOf(topic);
        if (lastSeenIn.isPresent()) {
            return Optional.of("it is a FIFO topic of broker group " + lastSeenIn.get() + ", which is unavailable."
                    + " Start that broker group. If it is permanently lost, run 'argosy topic create " + topic
                    + " --type fifo'");
        }
        // As the routes say it (D18): two groups must not both create it.
        List<Group> all = new ArrayList<>(groups());
        all.add(own.orElseGet(this::unregistered));
        return RouteEncoder.creator(topic, all)
                .filter(group -> !group.name().equals(ownGroup))
                .map(group -> "it is being created in broker group " + name(group) + ": refresh its route");
    }

    /** The own group as its clients see it, while no name server tells of it. */
    private Group unregistered() {
        return new Group(
                ownGroup,
                Optional.empty(),
                0,
                Optional.empty(),
                List.of(new Replica(self, "", 0, "", true)),
                Optional.of(1));
    }

    private static String name(Group group) {
        return group.name() + " ("
                + group.replicas().stream()
                        .map(replica -> new HostPort(replica.clientHost(), replica.clientPort()).toString())
                        .collect(Collectors.joining(", "))
                + ")";
    }

    @Override
    public void close() {
        thread.execute(this::disconnect);
        thread.shutdown();
    }

    // ---- own thread ----

    private void ask() {
        if (asking) {
            return;
        }
        asking = true;
        List<Runnable> answered = List.copyOf(waiting);
        waiting.clear();
        ManagedChannel open = channel.orElseGet(this::connect);
        channel = Optional.of(open);
        DescribeRoutesRequest request = request();
        var unused = prover.call(open, () -> {
                    OneAnswer<DescribeRoutesResponse> answer = new OneAnswer<>();
                    RoutesGrpc.newStub(open)
                            .withDeadlineAfter(PATIENCE.toMillis(), TimeUnit.MILLISECONDS)
                            .describeRoutes(request, answer);
                    return answer.future();
                })
                .whenComplete((response, failure) -> thread.execute(() -> {
                    asking = false;
                    if (failure == null) {
                        learn(response);
                    } else {
                        failed(failure);
                    }
                    answered.forEach(OtherGroups::run);
                    if (!waiting.isEmpty()) {
                        ask();
                    }
                }));
    }

    /** One client's trouble is not the others'. */
    private static void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            log.error("a request that waited for the routes of other broker groups failed", e);
        }
    }

    private void askAgain() {
        again = false;
        ask();
    }

    private ManagedChannel connect() {
        HostPort address = nameServers.get(asked % nameServers.size());
        return prover.connect(InetSocketAddress.createUnresolved(address.host(), address.port()), ANSWER_BYTES_MAX);
    }

    private DescribeRoutesRequest request() {
        DescribeRoutesRequest.Builder request =
                DescribeRoutesRequest.newBuilder().setOwnGroup(ownGroup);
        for (Known each : known.values()) {
            request.addKnown(KnownTopics.newBuilder()
                    .setGroupName(each.view.getName())
                    .setGroupUuid(each.view.getGroupUuid())
                    .setTerm(each.view.getTerm())
                    .setTopicsVersion(each.view.getTopicsVersion()));
        }
        return request.build();
    }

    /** The next question goes to the next name server, over a fresh channel, which looks its name up again. */
    private void failed(Throwable failure) {
        disconnect();
        asked++;
        String trouble = String.valueOf(failure.getMessage());
        if (!trouble.equals(lastTrouble)) {
            lastTrouble = trouble;
            log.info(
                    "the name server did not report the other broker groups; keeping the last known list"
                            + " groups={} reason={}",
                    known.keySet(),
                    trouble);
        }
        if (!told && !again) {
            // A new broker group waits for that.
            again = true;
            var unused = thread.schedule(this::askAgain, FIRST_AGAIN_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void disconnect() {
        channel.ifPresent(ManagedChannel::shutdownNow);
        channel = Optional.empty();
    }

    private void learn(DescribeRoutesResponse response) {
        lastTrouble = "";
        Map<String, Known> now = new TreeMap<>();
        Optional<Group> ownNow = Optional.empty();
        for (GroupRoutes view : response.getGroupsList()) {
            if (view.getName().equals(ownGroup)) {
                ownNow = Optional.of(group(view));
                continue;
            }
            Known before = known.get(view.getName());
            Map<String, TopicRoute> topics = view.getSameTopics() && before != null
                    ? before.topics
                    : view.getTopicsList().stream()
                            .collect(Collectors.toUnmodifiableMap(TopicRoute::getName, Function.identity()));
            Set<String> fifo = view.getSameTopics() && before != null ? before.fifoTopics : fifoTopicsOf(view);
            now.put(view.getName(), new Known(view.toBuilder().clearTopics().build(), group(view), topics, fifo));
        }
        if (!now.keySet().equals(known.keySet())) {
            log.info("other broker groups of the cluster groups={}", now.keySet());
        }
        Map<String, Set<String>> reported = new TreeMap<>();
        now.forEach((name, each) -> reported.put(name, each.fifoTopics));
        fifoTopics.update(reported);
        known = now;
        own = ownNow;
        told = true;
    }

    private static Set<String> fifoTopicsOf(GroupRoutes view) {
        return view.getTopicsList().stream()
                .filter(topic -> topic.getAcceptMessageTypesList().contains(MessageType.FIFO_VALUE))
                .map(TopicRoute::getName)
                .collect(Collectors.toUnmodifiableSet());
    }

    private static Group group(GroupRoutes view) {
        AutoCreate create = view.getAutoCreate();
        return new Group(
                view.getName(),
                uuid(view.getGroupUuid()),
                view.getTerm(),
                view.getLeaderId() == 0 ? Optional.empty() : Optional.of(view.getLeaderId()),
                view.getReplicasList().stream().map(OtherGroups::replica).toList(),
                create.getEnabled() ? Optional.of(create.getQueueCount()) : Optional.empty(),
                view.getLeaving());
    }

    private static Optional<UUID> uuid(ByteString bytes) {
        if (bytes.size() != 2 * Long.BYTES) {
            return Optional.empty();
        }
        ByteBuffer buffer = bytes.asReadOnlyByteBuffer();
        return Optional.of(new UUID(buffer.getLong(), buffer.getLong()));
    }

    private static Replica replica(RoutedReplica routed) {
        ReplicaAddress address = routed.getAddress();
        return new Replica(
                address.getReplicaId(),
                address.getClientHost(),
                address.getClientPort(),
                new HostPort(address.getAdminHost(), address.getAdminPort()).toString(),
                routed.getConnected(),
                routed.getIncarnation(),
                address.getClassicClients(),
                routed.getConnected() && !address.getCreatesByHash());
    }
}
