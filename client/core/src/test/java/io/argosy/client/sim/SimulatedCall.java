package io.argosy.client.sim;

import io.argosy.client.sim.SimulatedHost.Incoming;
import io.argosy.client.sim.SimulatedHost.MethodHandler;
import io.argosy.client.sim.SimulatedHost.Outgoing;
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

    private static final double CLOSE_DELAY_MAX_MILLIS = 5_000;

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
    private final List<Runnable> actionsAwaitingConnection = new ArrayList<>();

    private boolean connected;
    private Optional<Receiver<?, ?>> receiver = Optional.empty();

    private final Deque<byte[]> responses = new ArrayDeque<>();
    private int requestedResponses;
    private @Nullable Status finalStatus;

    /** What is to be told, one after the other. */
    private final Deque<Runnable> pendingCallbacks = new ArrayDeque<>();

    private boolean listenerCallbackRunning;
    private long requestArrivalNanos;
    private long responseArrivalNanos;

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
        checkState(listener == null, "Already started");
        checkState(!cancelled, "call was cancelled");
        listener = target;
        Deadline deadline = options.getDeadline();
        if (deadline != null) {
            network.time.scheduleAt(
                    network.time.nanoTime() + deadline.timeRemaining(TimeUnit.NANOSECONDS),
                    () -> closeCall(Status.DEADLINE_EXCEEDED.withDescription("deadline exceeded")));
        }
        if (!maybeInjectSynchronousClose()) {
            channel.onCallStarted(this);
        }
    }

    @Override
    public void request(int count) {
        checkState(listener != null, "Not started");
        requestedResponses = (int) Math.min(Integer.MAX_VALUE, (long) requestedResponses + count);
        deliverResponses();
    }

    @Override
    public void sendMessage(Q message) {
        checkState(listener != null, "Not started");
        checkState(!cancelled, "call was cancelled");
        checkState(!halfClosed, "call already half-closed");
        if (ended || maybeInjectSynchronousClose()) {
            return;
        }
        boolean fails = network.withProbability(network.faults().sendExceptionRate());
        if (!fails || network.random.nextBoolean()) {
            byte[] bytes = serialize(message);
            sendToServer(() -> receiver.ifPresent(server -> server.onMessage(bytes)));
        }
        if (fails) {
            throw new IllegalStateException("could not be sent");
        }
        if (network.withProbability(network.faults().callHangProbability())) {
            hangs = true;
        }
        if (network.withProbability(network.faults().callCloseRate())) {
            network.time.scheduleMillis(network.random.nextDouble() * 20, () -> closeCall(randomStatus()));
        }
    }

    @Override
    public void halfClose() {
        checkState(listener != null, "Not started");
        checkState(!cancelled, "call was cancelled");
        checkState(!halfClosed, "call already half-closed");
        halfClosed = true;
        sendToServer(() -> receiver.ifPresent(Receiver::onHalfClose));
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
        if (network.withProbability(network.faults().delayedCancellationProbability())) {
            network.time.scheduleMillis(network.random.nextDouble() * CLOSE_DELAY_MAX_MILLIS, () -> closeCall(status));
        } else if (network.random.nextBoolean()) {
            closeCall(status);
        } else {
            network.time.scheduleMillis(network.latencyMillis(), () -> closeCall(status));
        }
    }

    private static void checkState(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalStateException(otherwise);
        }
    }

    private boolean maybeInjectSynchronousClose() {
        boolean now = network.withProbability(network.faults().synchronousCallCloseProbability());
        if (now) {
            closeCall(randomStatus());
        }
        return now;
    }

    private Status randomStatus() {
        return switch (network.random.nextInt(5)) {
            case 0 -> Status.OK;
            case 1 -> Status.CANCELLED.withDescription("RST_STREAM");
            case 2 -> Status.INTERNAL.withDescription("a frame was out of place");
            case 3 -> Status.UNKNOWN;
            default -> SimulatedNetwork.unavailable();
        };
    }

    private byte[] serialize(Q message) {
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
                sendToClient(() -> closeCall(Status.UNIMPLEMENTED.withDescription(method.getFullMethodName())));
            }
        });
        actionsAwaitingConnection.forEach(this::sendToServer);
        actionsAwaitingConnection.clear();
    }

    private void sendToServer(Runnable task) {
        if (!connected) {
            actionsAwaitingConnection.add(task);
        } else if (!hangs) {
            requestArrivalNanos = Math.max(requestArrivalNanos, randomArrivalNanos());
            network.time.scheduleAt(requestArrivalNanos, () -> channel.host().run(task));
        }
    }

    private void sendToClient(Runnable task) {
        if (!hangs) {
            responseArrivalNanos = Math.max(responseArrivalNanos, randomArrivalNanos());
            network.time.scheduleAt(responseArrivalNanos, task);
        }
    }

    private long randomArrivalNanos() {
        return network.time.nanoTime() + (long) (network.latencyMillis() * 1_000_000);
    }

    private void deliverResponses() {
        while (requestedResponses > 0 && !responses.isEmpty() && !ended && !cancelled) {
            requestedResponses--;
            byte[] bytes = responses.remove();
            notifyListener(target -> target.onMessage(method.parseResponse(new ByteArrayInputStream(bytes))));
        }
        if (finalStatus != null && responses.isEmpty()) {
            closeCall(finalStatus);
        }
    }

    /** The only end there is. */
    void closeCall(Status status) {
        if (ended) {
            return;
        }
        ended = true;
        channel.onCallFinished(this);
        receiver.ifPresent(server -> channel.host().runAfter(network.latencyMillis(), server::onClientGone));
        notifyListener(target -> target.onClose(status, new Metadata()));
    }

    private interface Callback<R> {
        void invoke(Listener<R> listener);
    }

    private void notifyListener(Callback<R> what) {
        Listener<R> target = listener;
        if (target == null) {
            return;
        }
        pendingCallbacks.add(() -> what.invoke(target));
        if (listenerCallbackRunning) {
            return;
        }
        listenerCallbackRunning = true;
        try {
            while (!pendingCallbacks.isEmpty()) {
                Runnable next = pendingCallbacks.remove();
                try {
                    next.run();
                } catch (RuntimeException e) {
                    // gRPC ends a call whose listener throws, and only writes down what the end itself threw.
                    network.time.taskFailures().add(e);
                    closeCall(Status.CANCELLED
                            .withDescription("Failed to read message.")
                            .withCause(e));
                }
            }
        } finally {
            listenerCallbackRunning = false;
        }
    }

    /** The server's side of it. */
    private final class Receiver<S, A> implements Outgoing<A> {
        private final MethodHandler<S, A> methodHandler;
        private final Incoming<S> service;
        private boolean closed;

        Receiver(MethodHandler<S, A> methodHandler) {
            this.methodHandler = methodHandler;
            this.service = methodHandler.service().startCall(this);
        }

        void onMessage(byte[] bytes) {
            if (!closed) {
                service.onMessage(methodHandler.method().parseRequest(new ByteArrayInputStream(bytes)));
            }
        }

        void onHalfClose() {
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
                try (var stream = methodHandler.method().streamResponse(response)) {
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
                    finalStatus = status;
                    deliverResponses();
                });
            }
        }
    }
}
