package io.argosy.client.sim;

import io.argosy.client.internal.HostPort;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A machine with a server, which can be stopped and frozen: a frozen one keeps its connections and does all later. */
public final class SimulatedHost {

    final HostPort address;
    private final SimulatedNetwork network;
    private final Map<String, MethodHandler<?, ?>> methods = new HashMap<>();
    private final List<Runnable> deferredTasks = new ArrayList<>();
    private boolean frozen;
    private boolean down;

    /** A method as the server knows it. */
    record MethodHandler<Q, R>(MethodDescriptor<Q, R> method, Service<Q, R> service) {}

    public interface Service<Q, R> {
        Incoming<Q> startCall(Outgoing<R> responses);
    }

    /** What a server hears of a call. */
    public interface Incoming<Q> {
        void onMessage(Q request);

        /** The client sends no more. */
        default void onHalfClose() {}

        /** The call is over, whichever side ended it. */
        default void onClosed() {}
    }

    /** A server's answers on a call; once the call has ended, they are dropped. */
    public interface Outgoing<R> {
        void send(R response);

        void close(Status status);
    }

    /** Answers a request with one message. */
    public interface Unary<Q, R> {
        R respond(Q request);
    }

    SimulatedHost(HostPort address, SimulatedNetwork network) {
        this.address = address;
        this.network = network;
    }

    public <Q, R> void registerMethod(MethodDescriptor<Q, R> method, Service<Q, R> service) {
        methods.put(method.getFullMethodName(), new MethodHandler<>(method, service));
    }

    public <Q, R> void registerUnaryMethod(MethodDescriptor<Q, R> method, Unary<Q, R> service) {
        registerMethod(method, responses -> request -> {
            responses.send(service.respond(request));
            responses.close(Status.OK);
        });
    }

    Optional<MethodHandler<?, ?>> method(String name) {
        return Optional.ofNullable(methods.get(name));
    }

    public boolean isDown() {
        return down;
    }

    public boolean isFrozen() {
        return frozen;
    }

    /** Runs it on this machine: later, if it is frozen, and never, if it is down. */
    public void run(Runnable task) {
        if (frozen) {
            deferredTasks.add(task);
        } else if (!down) {
            task.run();
        }
    }

    public void runAfter(double millis, Runnable task) {
        network.time.scheduleMillis(millis, () -> run(task));
    }

    public void freeze() {
        frozen = true;
    }

    public void thaw() {
        frozen = false;
        List<Runnable> missed = List.copyOf(deferredTasks);
        deferredTasks.clear();
        missed.forEach(this::run);
    }

    public void kill() {
        down = true;
        frozen = false;
        deferredTasks.clear();
        network.disconnect(this);
    }

    public void start() {
        down = false;
    }
}
