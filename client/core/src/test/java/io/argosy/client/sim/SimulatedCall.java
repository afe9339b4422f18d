package io.argosy.client.sim;

import io.argosy.client.sim.SimulatedHost.Incoming;
import io.argosy.client.sim.SimulatedHost.Outgoing;
import io.argosy.client.sim.SimulatedHost.Served;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A call that keeps gRPC's contract to the letter and no further, as {@code ClientCallImpl} does with a direct
 * executor: it throws when it is used after {@link #cancel} or {@link #halfClose}, ignores what is sent after its end,
 * tells the listener one thing at a time, and its end exactly once; perhaps inside the method that caused it, perhaps
 * much later.
 */
final class SimulatedCall<Q, R> extends ClientCall<Q, R> {

    private static final double LATE_MILLIS = 5_000;

    private final SimulatedChannel channel;
    private final SimulatedNetwork network;
    private final MethodDescriptor<Q, R> method;
    private final CallOptions options;

    private @Nullable Listener<R> listener;
    private boolean cancelled;
    private boolean halfClosed;
    private boolean ended;
    private boolean hangs;

    /** What the client did before the connection stood. */
    private final List<Runnable> early = new ArrayList<>();

    private boolean connected;
    private Optional<Receiver<?, ?>> receiver = Optional.empty();

    private final Deque<byte[]> answers = new ArrayDeque<>();
    private int wanted;
    private @Nullable Status last;

    /** What is to be told, one after the other. */
    private final Deque<Runnable> telling = new ArrayDeque<>();

    private boolean inListener;
    private long upNanos;
    private long downNanos;

    SimulatedCall(
            SimulatedChannel channel, SimulatedNetwork network, MethodDescriptor<Q, R> method, CallOptions options) {
        this.channel = channel;
        this.network = network;
        this.method = method;
        this.options = options;
    }

    // --- the client's side

    @Override
    public void start(Listener<R> hearer, Metadata headers) {
        check(listener == null, "Already started");
        check(!cancelled, "call was cancelled");
        listener = hearer;
        Deadline deadline = options.getDeadline();
        if (deadline != null) {
            network.time.at(
                    network.time.nanoTime() + deadline.timeRemaining(TimeUnit.NANOSECONDS),
                    () -> end(Status.DEADLINE_EXCEEDED.withDescription("deadline exceeded")));
        }
        if (!endsNow()) {
            channel.begun(this);
        }
    }

    @Override
    public void request(int count) {
        check(listener != null, "Not started");
        wanted = (int) Math.min(Integer.MAX_VALUE, (long) wanted + count);
        give();
    }

    @Override
    public void sendMessage(Q message) {
        check(listener != null, "Not started");
        check(!cancelled, "call was cancelled");
        check(!halfClosed, "call already half-closed");
        if (ended || endsNow()) {
            return;
        }
        boolean fails = network.happens(network.faults().throwsOnSend());
        if (!fails || network.random.nextBoolean()) {
            byte[] bytes = bytes(message);
            up(() -> receiver.ifPresent(server -> server.message(bytes)));
        }
        if (fails) {
            throw new IllegalStateException("could not be sent");
        }
        if (network.happens(network.faults().hangs())) {
            hangs = true;
        }
        if (network.happens(network.faults().ends())) {
            network.time.afterMillis(network.random.nextDouble() * 20, () -> end(anyEnd()));
        }
    }

    @Override
    public void halfClose() {
        check(listener != null, "Not started");
        check(!cancelled, "call was cancelled");
        check(!halfClosed, "call already half-closed");
        halfClosed = true;
        up(() -> receiver.ifPresent(Receiver::finished));
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
        if (cancelled) {
            return;
        }
        cancelled = true;
        if (listener == null || ended) {
            return;
        }
        Status status = Status.CANCELLED.withDescription(message).withCause(cause);
        if (network.happens(network.faults().cancelsLate())) {
            network.time.afterMillis(network.random.nextDouble() * LATE_MILLIS, () -> end(status));
        } else if (network.random.nextBoolean()) {
            end(status);
        } else {
            network.time.afterMillis(network.latencyMillis(), () -> end(status));
        }
    }

    private static void check(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalStateException(otherwise);
        }
    }

    private boolean endsNow() {
        boolean now = network.happens(network.faults().endsInside());
        if (now) {
            end(anyEnd());
        }
        return now;
    }

    private Status anyEnd() {
        return switch (network.random.nextInt(5)) {
            case 0 -> Status.OK;
            case 1 -> Status.CANCELLED.withDescription("RST_STREAM");
            case 2 -> Status.INTERNAL.withDescription("a frame was out of place");
            case 3 -> Status.UNKNOWN;
            default -> SimulatedNetwork.unavailable();
        };
    }

    private byte[] bytes(Q message) {
        try (var stream = method.streamRequest(message)) {
            return stream.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    // --- the network

    /** The connection stands. */
    void connected() {
        if (connected || ended) {
            return;
        }
        connected = true;
        up(() -> {
            var served = channel.host().method(method.getFullMethodName());
            if (served.isPresent()) {
                receiver = Optional.of(new Receiver<>(served.get()));
            } else {
                down(() -> end(Status.UNIMPLEMENTED.withDescription(method.getFullMethodName())));
            }
        });
        early.forEach(this::up);
        early.clear();
    }

    private void up(Runnable task) {
        if (!connected) {
            early.add(task);
        } else if (!hangs) {
            upNanos = Math.max(upNanos, arrivalNanos());
            network.time.at(upNanos, () -> channel.host().run(task));
        }
    }

    private void down(Runnable task) {
        if (!hangs) {
            downNanos = Math.max(downNanos, arrivalNanos());
            network.time.at(downNanos, task);
        }
    }

    private long arrivalNanos() {
        return network.time.nanoTime() + (long) (network.latencyMillis() * 1_000_000);
    }

    private void give() {
        while (wanted > 0 && !answers.isEmpty() && !ended && !cancelled) {
            wanted--;
            byte[] bytes = answers.remove();
            tell(hearer -> hearer.onMessage(method.parseResponse(new ByteArrayInputStream(bytes))));
        }
        if (last != null && answers.isEmpty()) {
            end(last);
        }
    }

    /** The only end there is. */
    void end(Status status) {
        if (ended) {
            return;
        }
        ended = true;
        channel.over(this);
        receiver.ifPresent(server -> channel.host().runAfter(network.latencyMillis(), server::gone));
        tell(hearer -> hearer.onClose(status, new Metadata()));
    }

    private interface Told<R> {
        void to(Listener<R> listener);
    }

    private void tell(Told<R> what) {
        Listener<R> hearer = listener;
        if (hearer == null) {
            return;
        }
        telling.add(() -> what.to(hearer));
        if (inListener) {
            return;
        }
        inListener = true;
        try {
            while (!telling.isEmpty()) {
                Runnable next = telling.remove();
                try {
                    next.run();
                } catch (RuntimeException e) {
                    // gRPC ends a call whose listener throws, and only writes down what the end itself threw.
                    network.time.thrown().add(e);
                    end(Status.CANCELLED
                            .withDescription("Failed to read message.")
                            .withCause(e));
                }
            }
        } finally {
            inListener = false;
        }
    }

    /** The server's side of it. */
    private final class Receiver<S, A> implements Outgoing<A> {
        private final Served<S, A> served;
        private final Incoming<S> service;
        private boolean closed;

        Receiver(Served<S, A> served) {
            this.served = served;
            this.service = served.service().begin(this);
        }

        void message(byte[] bytes) {
            if (!closed) {
                service.message(served.method().parseRequest(new ByteArrayInputStream(bytes)));
            }
        }

        void finished() {
            if (!closed) {
                service.finished();
            }
        }

        /** The client has left, or the connection. */
        void gone() {
            if (!closed) {
                closed = true;
                service.ended();
            }
        }

        @Override
        public void send(A answer) {
            if (!closed) {
                try (var stream = served.method().streamResponse(answer)) {
                    byte[] bytes = stream.readAllBytes();
                    down(() -> {
                        answers.add(bytes);
                        give();
                    });
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }

        @Override
        public void close(Status status) {
            if (!closed) {
                closed = true;
                service.ended();
                down(() -> {
                    last = status;
                    give();
                });
            }
        }
    }
}
