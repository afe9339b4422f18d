package io.argosy.broker.simulation.leading;

import static io.argosy.broker.TestProtos.parse;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.argosy.broker.simulation.leading.Connection.ResponseListener;
import io.argosy.broker.simulation.leading.Connection.Transit;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import io.argosy.proto.v2.Resource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** A client's program: it connects to any replica that lives, may stand still, and dies with all that it holds. */
abstract class ClientProcess {

    private static final long CONNECT_NANOS = 200 * VirtualTime.MILLI;
    private static final long HEARTBEAT_NANOS = 10 * VirtualTime.SECOND;

    final BrokerSimulation simulation;
    final String name;
    final SplittableRandom random;

    private Optional<Connection> connection = Optional.empty();
    private final Deque<Runnable> deferredTasks = new ArrayDeque<>();
    private long pausedUntilNanos;
    private long dropsUntilNanos;
    private Transit drops = Transit.DROPPED;
    private boolean alive = true;
    /** When the answer came that is being looked at: the program may have stood still. */
    long arrivedMillis;

    ClientProcess(BrokerSimulation simulation, String name, SplittableRandom random) {
        this.simulation = simulation;
        this.name = name;
        this.random = random;
    }

    abstract String language();

    String userAgent() {
        return language().equals("NODE") ? "grpc-node-js/1.9" : "grpc-java-netty/1.50";
    }

    /** The replica hears of a client that has connected to it. */
    abstract void register(BrokerProcess replica);

    void start() {
        heartbeat();
    }

    private void heartbeat() {
        after(HEARTBEAT_NANOS, this::heartbeat);
        connected().ifPresent(known -> known.broker().run(simulation.group().delay(), () -> register(known.broker())));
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
        connected()
                .ifPresent(known -> known.broker()
                        .run(
                                simulation.group().delay(),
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

    void slowDown(long nanos) {
        connected().ifPresent(known -> known.slowDown(nanos));
    }

    /** Drops half of the responses to this client, of any request, for up to 20 s. Its connection stays open. */
    void dropResponses(SplittableRandom random) {
        long nanos = random.nextLong(20 * VirtualTime.SECOND);
        drops = random.nextBoolean() ? Transit.DROPPED : Transit.DROPPED_BY_RELAY;
        dropsUntilNanos = simulation.time().nanos() + nanos;
        simulation
                .checker()
                .note("responses to " + name + " may be " + drops + " for " + nanos / VirtualTime.MILLI + " ms");
    }

    void pause(long nanos) {
        pausedUntilNanos = Math.max(pausedUntilNanos, simulation.time().nanos() + nanos);
    }

    private boolean isPaused() {
        return pausedUntilNanos > simulation.time().nanos();
    }

    /** Runs the action as this program would: later if it stands still, never if it has died. */
    void after(long nanos, Runnable action) {
        simulation.time().after(nanos, () -> inProcess(action));
    }

    private void inProcess(Runnable action) {
        if (!alive) {
            return;
        }
        if (deferredTasks.isEmpty() && !isPaused()) {
            action.run();
            return;
        }
        deferredTasks.add(action);
        if (deferredTasks.size() == 1) {
            simulation.time().after(pausedUntilNanos - simulation.time().nanos(), this::release);
        }
    }

    private void release() {
        if (isPaused()) {
            simulation.time().after(pausedUntilNanos - simulation.time().nanos(), this::release);
            return;
        }
        while (alive && !deferredTasks.isEmpty()) {
            deferredTasks.removeFirst().run();
        }
    }

    private Optional<Connection> connected() {
        if (connection.filter(Connection::isOpen).isEmpty()) {
            List<BrokerProcess> able = new ArrayList<>();
            simulation
                    .group()
                    .machines()
                    .forEach(machine -> machine.life()
                            .filter(process -> !machine.isPaused())
                            .ifPresent(able::add));
            connection = able.isEmpty()
                    ? Optional.empty()
                    : Optional.of(new Connection(
                            simulation,
                            able.get(random.nextInt(able.size())),
                            name,
                            language(),
                            userAgent(),
                            this::onDisconnected));
            connection.ifPresent(made -> made.broker().run(simulation.group().delay(), () -> register(made.broker())));
        }
        return connection;
    }

    /** The replica that it talked to is gone. */
    void onDisconnected() {}

    /** An answer is there, and the program may stand still. */
    void onArrived(Object response) {}

    /** A leader has sent a response to the request. */
    void responseSent(MessageLite request, List<?> responses, boolean connectionIsOpen) {}

    /** A response is dropped, and the connection stays open. */
    void responseDropped(List<?> responses) {}

    /** @param failed also if there is no replica to connect to */
    <T> void call(
            String method,
            MessageLite request,
            Parser<T> parser,
            long timeoutNanos,
            Consumer<List<T>> heard,
            Runnable failed) {
        Optional<Connection> to = connected();
        if (to.isEmpty()) {
            after(CONNECT_NANOS, failed);
            return;
        }
        to.get().call(method, request, timeoutNanos, new ResponseListener() {
            private List<T> parsed(List<ByteString> responses) {
                return responses.stream()
                        .map(response -> parse(parser, response))
                        .toList();
            }

            @Override
            public void sent(List<ByteString> responses, boolean connectionIsOpen) {
                responseSent(request, parsed(responses), connectionIsOpen);
            }

            @Override
            public Transit transit() {
                return simulation.time().nanos() < dropsUntilNanos && random.nextBoolean() ? drops : Transit.ARRIVES;
            }

            @Override
            public void onDropped(List<ByteString> responses) {
                onTooLate(responses);
                responseDropped(parsed(responses));
            }

            @Override
            public void onResponse(List<ByteString> responses) {
                List<T> parsed = parsed(responses);
                long now = simulation.time().millis();
                parsed.forEach(ClientProcess.this::onArrived);
                inProcess(() -> {
                    arrivedMillis = now;
                    heard.accept(parsed);
                });
            }

            @Override
            public void onTooLate(List<ByteString> responses) {
                responses.forEach(response -> onArrived(parse(parser, response)));
            }

            @Override
            public void onLost(List<ByteString> responses) {
                if (!alive) {
                    onTooLate(responses); // For the leader it ended with them.
                }
            }

            @Override
            public void failed() {
                inProcess(failed);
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

    static FilterExpression tags(String expression) {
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
