package io.argosy.client.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.client.ArgosyClient;
import io.argosy.client.internal.HostPort;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.bulk.InboundProduceRequest;
import io.argosy.wire.route.DescribeClusterService;
import io.argosy.wire.route.HistoryTerms;
import io.argosy.wire.testing.FreePort;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The simulated broker group "g1" behind loopback ports, for tests of blocking methods, threads and real connections. A
 * thread advances the virtual time at the speed of the real time. This object's monitor guards the simulation.
 */
public final class LoopbackCluster implements AutoCloseable {

    /** A send request that a replica received. A compact batch is converted to the equivalent request. */
    public record Arrival(int replica, String clientId, SendMessageRequest request) {
        public List<String> messageIds() {
            return request.getMessagesList().stream()
                    .map(message -> message.getSystemProperties().getMessageId())
                    .toList();
        }
    }

    private static final int TICK_MILLIS = 4;

    public final List<Arrival> arrivals = new CopyOnWriteArrayList<>();

    volatile ByteString groupUuid = DescribeClusterService.uuidToBytes(new UUID(1, 1));
    volatile long recoveredTerm;
    Predicate<Arrival> isHeld = arrival -> false;

    private final VirtualTime time = new VirtualTime();
    private final SimulatedCluster cluster = new SimulatedCluster(new SimulatedNetwork(time, new Random(1)));
    private final SimulatedGroup group;
    private final List<Server> servers = new ArrayList<>();
    private final List<Object> requests = new ArrayList<>();
    private final Map<Class<?>, BiFunction<Integer, Object, Object>> responseChanges = new HashMap<>();
    private final ScheduledExecutorService ticker = Executors.newSingleThreadScheduledExecutor();
    private final Future<?> ticks;

    public LoopbackCluster(int replicas) throws IOException {
        group = cluster.createBrokerGroup(
                "g1",
                Stream.generate(() ->
                                new HostPort("127.0.0.1", FreePort.address().getPort()))
                        .limit(replicas)
                        .toList());
        group.uuid = groupUuid;
        group.pollMillis = TICK_MILLIS;
        group.runsPerFetchMax = Integer.MAX_VALUE;
        group.deliveries.redeliverOnlyToRetries();
        tick();
        for (int id = 1; id <= replicas; id++) {
            servers.add(startServer(id));
        }
        ticks = ticker.scheduleAtFixedRate(this::tick, 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private Server startServer(int id) throws IOException {
        HostPort address = host(id).address;
        return LoopbackServer.start(this, id, new InetSocketAddress(address.host(), address.port()));
    }

    private synchronized void tick() {
        time.advance(Duration.ofMillis(TICK_MILLIS));
    }

    SimulatedHost host(int id) {
        return group.hosts().get(id - 1);
    }

    public String endpoints() {
        return host(1).address.toString();
    }

    public String allEndpoints() {
        return group.hosts().stream().map(host -> host.address.toString()).collect(Collectors.joining(";"));
    }

    /** Builds a client that does not retry merely because the machine is slow, since tests count the requests. */
    public static ArgosyClient longTimeoutClient(String endpoints) {
        return clientBuilder(endpoints).build();
    }

    public static ArgosyClient.Builder clientBuilder(String endpoints) {
        return ArgosyClient.builder().endpoints(endpoints).requestTimeout(Duration.ofSeconds(60));
    }

    // --- state

    public synchronized void configure(Consumer<SimulatedGroup> change) {
        change.accept(group);
    }

    public synchronized <Q, R> void serve(MethodDescriptor<Q, R> method, SimulatedHost.Unary<Q, R> service) {
        group.hosts().forEach(host -> host.registerUnaryMethod(method, service));
    }

    public synchronized void createTopic(String name, int queues) {
        cluster.createTopic(name, queues);
    }

    /** Appends a message to queue 0. */
    public synchronized void publish(String topic, String body) {
        group.log.publish(
                topic,
                List.of(Message.newBuilder()
                        .setBody(ByteString.copyFromUtf8(body))
                        .build()));
    }

    /** Returns the messages of compact batches, followed by the messages of send requests. */
    public synchronized List<Message> storedMessages(String topic) {
        return Stream.concat(
                        group.log.topicMessages(topic),
                        group.sendLog.storedMessages().stream()
                                .filter(message -> message.getTopic().getName().equals(topic)))
                .toList();
    }

    public List<Message> storedMessages(String topic, int queue) {
        return storedMessages(topic).stream()
                .filter(message -> message.getSystemProperties().getQueueId() == queue)
                .toList();
    }

    public synchronized long committedOffset(String consumerGroup, String topic, int queue) {
        return group.committedOffsets.getOrDefault(new SimulatedGroup.OffsetKey(consumerGroup, topic, queue), -1L);
    }

    // --- requests and responses

    /** Returns the requests of this type that the replicas have received. */
    public synchronized <Q> List<Q> requests(Class<Q> type) {
        return requests.stream().filter(type::isInstance).map(type::cast).toList();
    }

    /** Returns the sends that the request contains. */
    List<Arrival> recordRequest(int replica, String clientId, Object request) {
        requests.add(request);
        List<Arrival> sends = new ArrayList<>();
        if (request instanceof SendMessageRequest send) {
            sends.add(new Arrival(replica, clientId, send));
        } else if (request instanceof InboundProduceRequest produce) {
            for (InboundProduceRequest.BatchRange range : produce.batches()) {
                var batch = CompactBatch.of(ByteBuffer.wrap(produce.bytes(), range.offset(), range.sizeBytes()));
                var send = SendMessageRequest.newBuilder().addAllMessages(StoredLog.decode(batch));
                sends.add(new Arrival(replica, clientId, send.build()));
            }
        }
        arrivals.addAll(sends);
        return sends;
    }

    /** Processes a request with a matching send only after the latch has opened. */
    public synchronized void holdSends(CountDownLatch latch, Predicate<Arrival> matches) {
        isHeld = arrival -> latch.getCount() > 0 && matches.test(arrival);
    }

    /** Passes each response of this type, with the ID of its replica, through the function. */
    public synchronized <R> void changeResponses(Class<R> type, BiFunction<Integer, R, R> change) {
        responseChanges.put(type, (replica, response) -> change.apply(replica, type.cast(response)));
    }

    @SuppressWarnings("unchecked") // A change returns the type for which it was registered.
    <R> R changeResponse(int replica, R response) {
        return (R) responseChanges
                .getOrDefault(response.getClass(), (id, same) -> same)
                .apply(replica, response);
    }

    // --- faults

    /** Elects the replica, and returns when all running replicas know it. */
    public synchronized void leader(int id) {
        group.setLeader(id);
        time.advance(Duration.ofMillis(10));
    }

    /** Leaves the broker group without a leader, so that sends wait until {@link #leader} is called. */
    public void pause() {
        leader(0);
    }

    /** Cuts all connections of the replica at once. */
    public void kill(int id) {
        synchronized (this) {
            host(id).kill();
            if (group.isLeader(id)) {
                pause();
            }
        }
        servers.get(id - 1).shutdownNow();
    }

    public void restart(int id) {
        synchronized (this) {
            host(id).start();
        }
        // The port is free only a moment after the kill.
        servers.set(
                id - 1,
                await().ignoreExceptionsInstanceOf(IOException.class).until(() -> startServer(id), started -> true));
    }

    /**
     * Replaces the broker group by one with the same addresses and messages, but a new UUID or a much higher term. Leader lookups return the
     * old values until {@link #advertiseNewGroupUuid}, as if they were slower than the client's other requests.
     */
    public void simulateRestore(boolean forcedRecovery) {
        IntStream.rangeClosed(1, servers.size()).forEach(this::kill);
        if (forcedRecovery) {
            recoveredTerm = HistoryTerms.JUMP;
        } else {
            groupUuid = DescribeClusterService.uuidToBytes(new UUID(2, 2));
        }
        IntStream.rangeClosed(1, servers.size()).forEach(this::restart);
        leader(1);
    }

    public synchronized void advertiseNewGroupUuid() {
        group.skippedTerms = recoveredTerm;
        group.uuid = groupUuid;
    }

    @Override
    public void close() {
        servers.forEach(Server::shutdownNow);
        try {
            synchronized (this) {
                assertThat(ticks).isNotDone();
                assertThat(time.taskFailures()).isEmpty();
            }
        } finally {
            ticker.shutdownNow();
        }
    }
}
