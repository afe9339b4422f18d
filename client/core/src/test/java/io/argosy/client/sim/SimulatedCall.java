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
    private final List<Runnable> queuedBeforeConnect = new ArrayList<>();

    private boolean connected;
    private Optional<Receiver<?, ?>> receiver = Optional.empty();

    private final Deque<byte[]> responses = new ArrayDeque<>();
    private int requested;
    private @Nullable Status last;

    /** What is to be told, one after the other. */
    private final Deque<Runnable> pendingCallbacks = new ArrayDeque<>();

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
    public void start(Listener<R> target, Metadata headers) {
        check(listener == null, "Already started");
        check(!cancelled, "call was cancelled");
        listener = target;
        Deadline deadline = options.getDeadline();
        if (deadline != null) {
            network.time.scheduleAt(
                    network.time.nanoTime() + deadline.timeRemaining(TimeUnit.NANOSECONDS),
                    () -> end(Status.DEADLINE_EXCEEDED.withDescription("deadline exceeded")));
        }
        if (!endsNow()) {
            channel.onCallStarted(this);
        }
    }

    @Override
    public void request(int count) {
        check(listener != null, "Not started");
        requested = (int) Math.min(Integer.MAX_VALUE, (long) requested + count);
        deliverResponses();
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
            sendToServer(() -> receiver.ifPresent(server -> server.message(bytes)));
        }
        if (fails) {
            throw new IllegalStateException("could not be sent");
        }
        if (network.happens(network.faults().hangRate())) {
            hangs = true;
        }
        if (network.happens(network.faults().closeRate())) {
            network.time.afterMillis(network.random.nextDouble() * 20, () -> end(anyEnd()));
        }
    }

    @Override
    public void halfClose() {
        check(listener != null, "Not started");
        check(!cancelled, "call was cancelled");
        check(!halfClosed, "call already half-closed");
        halfClosed = true;
        sendToServer(() -> receiver.ifPresent(Receiver::finished));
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
        if (network.happens(network.faults().lateCancelRate())) {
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
        sendToServer(() -> {
            var served = channel.host().method(method.getFullMethodName());
            if (served.isPresent()) {
                receiver = Optional.of(new Receiver<>(served.get()));
            } else {
                sendToClient(() -> end(Status.UNIMPLEMENTED.withDescription(method.getFullMethodName())));
            }
        });
        queuedBeforeConnect.forEach(this::sendToServer);
        queuedBeforeConnect.clear();
    }

    private void sendToServer(Runnable task) {
        if (!connected) {
            queuedBeforeConnect.add(task);
        } else if (!hangs) {
            upNanos = Math.max(upNanos, arrivalNanos());
            network.time.scheduleAt(upNanos, () -> channel.host().run(task));
        }
    }

    private void sendToClient(Runnable task) {
        if (!hangs) {
            downNanos = Math.max(downNanos, arrivalNanos());
            network.time.scheduleAt(downNanos, task);
        }
    }

    private long arrivalNanos() {
        return network.time.nanoTime() + (long) (network.latencyMillis() * 1_000_000);
    }

    private void deliverResponses() {
        while (requested > 0 && !responses.isEmpty() && !ended && !cancelled) {
            requested--;
            byte[] bytes = responses.remove();
            notifyListener(target -> target.onMessage(method.parseResponse(new ByteArrayInputStream(bytes))));
        }
        if (last != null && responses.isEmpty()) {
            end(last);
        }
    }

    /** The only end there is. */
    void end(Status status) {
        if (ended) {
            return;
        }
        ended = true;
        channel.onCallFinished(this);
        receiver.ifPresent(server -> channel.host().runAfter(network.latencyMillis(), server::onClientGone));
        notifyListener(target -> target.onClose(status, new Metadata()));
    }

    private interface Callback<R> {
        void to(Listener<R> listener);
    }

    private void notifyListener(Callback<R> what) {
        Listener<R> target = listener;
        if (target == null) {
            return;
        }
        pendingCallbacks.add(() -> what.to(target));
        if (inListener) {
            return;
        }
        inListener = true;
        try {
            while (!pendingCallbacks.isEmpty()) {
                Runnable next = pendingCallbacks.remove();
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
            this.service = served.service().startCall(this);
        }

        void message(byte[] bytes) {
            if (!closed) {
                service.message(served.method().parseRequest(new ByteArrayInputStream(bytes)));
            }
        }

        void finished() {
            if (!closed) {
                service.onHalfClose();
            }
        }

        /** The client has left, or the connection. */
        void onClientGone() {
            if (!closed) {
                closed = true;
                service.onClosed();
            }
        }

        @Override
        public void send(A response) {
            if (!closed) {
                try (var stream = served.method().streamResponse(response)) {
                    byte[] bytes = stream.readAllBytes();
                    sendToClient(() -> {
                        responses.add(bytes);
                        deliverResponses();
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
                service.onClosed();
                sendToClient(() -> {
                    last = status;
                    deliverResponses();
                });
            }
        }
    }
}
