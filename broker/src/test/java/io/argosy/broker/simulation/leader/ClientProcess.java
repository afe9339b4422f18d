package io.argosy.broker.simulation.leader;

import static io.argosy.broker.TestProtos.parse;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.argosy.broker.simulation.leader.Connection.Arrival;
import io.argosy.broker.simulation.leader.Connection.ResponseListener;
import io.argosy.broker.simulation.leader.Connection.Transit;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.Resource;
import io.argosy.wire.protocol.RangeDelivery;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** A client process. It connects to any live replica, can be paused, and loses its state when it exits. */
abstract class ClientProcess {

    private static final long CONNECT_TIMEOUT_NANOS = 200 * VirtualTime.MILLI;
    private static final long HEARTBEAT_NANOS = 10 * VirtualTime.SECOND;

    final BrokerSimulation simulation;
    final String name;
    final SplittableRandom random;

    private Optional<Connection> connection = Optional.empty();
    private final Deque<Runnable> deferredTasks = new ArrayDeque<>();
    private long pausedUntilNanos;
    private long dropResponsesUntilNanos;
    private Transit responseDropMode = Transit.DROPPED;
    private boolean alive = true;
    /** The arrival time of the current response. The process may have been paused since. */
    long responseArrivalMillis;

    ClientProcess(BrokerSimulation simulation, String name, SplittableRandom random) {
        this.simulation = simulation;
        this.name = name;
        this.random = random;
    }

    abstract String language();

    String version() {
        return "5.0.7";
    }

    String userAgent() {
        return language().equals("NODE") ? "grpc-node-js/1.9" : "grpc-java-netty/1.50";
    }

    /** Registers the client at the replica to which it has connected. */
    abstract void register(BrokerProcess replica);

    void start() {
        heartbeat();
    }

    private void heartbeat() {
        schedule(HEARTBEAT_NANOS, this::heartbeat);
        ensureConnected()
                .ifPresent(known -> known.broker()
                        .runAfter(simulation.group().networkDelayNanos(), () -> register(known.broker())));
    }

    boolean isAlive() {
        return alive;
    }

    /** Without a word. */
    void crash() {
        alive = false;
        disconnect();
    }

    /** With a word to the replica that it is connected to. */
    void shutDown() {
        ensureConnected()
                .ifPresent(known -> known.broker()
                        .runAfter(
                                simulation.group().networkDelayNanos(),
                                () -> known.broker().leader().clients().onTermination(name)));
        crash();
    }

    boolean isConnectedTo(BrokerProcess replica) {
        return alive
                && connection
                        .filter(known -> known.isOpen() && known.broker() == replica)
                        .isPresent();
    }

    void disconnect() {
        connection.ifPresent(Connection::close);
        connection = Optional.empty();
    }

    void slowDownConnection(long nanos) {
        ensureConnected().ifPresent(known -> known.slowDown(nanos));
    }

    /** Drops half of the responses to this client, of any request, for up to 20 s. Its connection stays open. */
    void dropResponses(SplittableRandom random) {
        long nanos = random.nextLong(20 * VirtualTime.SECOND);
        responseDropMode = random.nextBoolean() ? Transit.DROPPED : Transit.DROPPED_BY_RELAY;
        dropResponsesUntilNanos = simulation.time().nanos() + nanos;
        simulation
                .checker()
                .recordEvent("responses to " + name + " may be " + responseDropMode + " for "
                        + nanos / VirtualTime.MILLI + " ms");
    }

    void pause(long nanos) {
        pausedUntilNanos = Math.max(pausedUntilNanos, simulation.time().nanos() + nanos);
    }

    private boolean isPaused() {
        return pausedUntilNanos > simulation.time().nanos();
    }

    /** Schedules an action. It is deferred while the process is paused, and dropped if the process exits. */
    void schedule(long nanos, Runnable action) {
        simulation.time().schedule(nanos, () -> runOrDefer(action));
    }

    private void runOrDefer(Runnable action) {
        if (!alive) {
            return;
        }
        if (deferredTasks.isEmpty() && !isPaused()) {
            action.run();
            return;
        }
        deferredTasks.add(action);
        if (deferredTasks.size() == 1) {
            simulation.time().schedule(pausedUntilNanos - simulation.time().nanos(), this::runDeferredTasks);
        }
    }

    private void runDeferredTasks() {
        if (isPaused()) {
            simulation.time().schedule(pausedUntilNanos - simulation.time().nanos(), this::runDeferredTasks);
            return;
        }
        while (alive && !deferredTasks.isEmpty()) {
            deferredTasks.removeFirst().run();
        }
    }

    private Optional<Connection> ensureConnected() {
        if (connection.filter(Connection::isOpen).isEmpty()) {
            List<BrokerProcess> able = new ArrayList<>();
            simulation
                    .group()
                    .machines()
                    .forEach(machine -> machine.process()
                            .filter(process -> !machine.isPaused())
                            .ifPresent(able::add));
            connection = able.isEmpty()
                    ? Optional.empty()
                    : Optional.of(new Connection(
                            simulation,
                            able.get(random.nextInt(able.size())),
                            name,
                            language(),
                            version(),
                            userAgent(),
                            this::onDisconnected));
            connection.ifPresent(made ->
                    made.broker().runAfter(simulation.group().networkDelayNanos(), () -> register(made.broker())));
        }
        return connection;
    }

    /** The replica that it talked to is gone. */
    void onDisconnected() {}

    /** Called when a response arrives, even if the process is paused. */
    void onResponseArrived(Object response) {}

    /** A leader has sent a response to the request. */
    void onResponseSent(MessageLite request, List<?> responses, boolean connectionIsOpen, Arrival arrival) {}

    /** A response is dropped, and the connection stays open. */
    void onResponseDropped(List<?> responses) {}

    /** @param failed is also called if no replica is reachable */
    <T> void call(
            String method,
            MessageLite request,
            Parser<T> parser,
            long timeoutNanos,
            Consumer<List<T>> heard,
            Runnable failed) {
        Optional<Connection> to = ensureConnected();
        if (to.isEmpty()) {
            schedule(CONNECT_TIMEOUT_NANOS, failed);
            return;
        }
        to.get().call(method, request, timeoutNanos, new ResponseListener() {
            private List<T> parseAll(List<ByteString> responses) {
                boolean hasRanges =
                        request instanceof ReceiveMessageRequest receive && RangeDelivery.bytesMax(receive) > 0;
                return (hasRanges ? RangeResponses.expand(responses) : responses)
                        .stream().map(response -> parse(parser, response)).toList();
            }

            @Override
            public void onSent(List<ByteString> responses, boolean connectionIsOpen, Arrival arrival) {
                onResponseSent(request, parseAll(responses), connectionIsOpen, arrival);
            }

            @Override
            public Transit chooseResponseDeliveryOutcome() {
                return simulation.time().nanos() < dropResponsesUntilNanos && random.nextBoolean()
                        ? responseDropMode
                        : Transit.ARRIVES;
            }

            @Override
            public void onDropped(List<ByteString> responses) {
                onLateResponse(responses);
                onResponseDropped(parseAll(responses));
            }

            @Override
            public void onResponse(List<ByteString> responses) {
                List<T> parsed = parseAll(responses);
                long now = simulation.time().millis();
                parsed.forEach(ClientProcess.this::onResponseArrived);
                runOrDefer(() -> {
                    responseArrivalMillis = now;
                    heard.accept(parsed);
                });
            }

            @Override
            public void onLateResponse(List<ByteString> responses) {
                parseAll(responses).forEach(ClientProcess.this::onResponseArrived);
            }

            @Override
            public void onSentAfterCallEnded(List<ByteString> responses) {
                if (!alive) {
                    onLateResponse(responses); // For the leader it ended with them.
                }
            }

            @Override
            public void onFailure() {
                runOrDefer(failed);
            }
        });
    }

    static Resource resource(String name) {
        return Resource.newBuilder().setName(name).build();
    }

    static com.google.protobuf.Duration duration(long millis) {
        return com.google.protobuf.Duration.newBuilder()
                .setSeconds(millis / 1000)
                .setNanos((int) (millis % 1000) * 1_000_000)
                .build();
    }

    static FilterExpression tagFilter(String expression) {
        return FilterExpression.newBuilder()
                .setType(FilterType.TAG)
                .setExpression(expression)
                .build();
    }

    @Override
    public String toString() {
        return name;
    }
}
