package io.argosy.client.sim;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * One connection. It breaks when its host dies or is cut off, and is made again with the next call that can reach the
 * host.
 */
final class SimulatedChannel extends ManagedChannel {

    /** As long as the client's keep-alive takes to notice. */
    private static final double KEEP_ALIVE_TIMEOUT_MILLIS = 13_000;

    private final SimulatedHost host;
    private final SimulatedNetwork network;
    private final List<SimulatedCall<?, ?>> openCalls = new ArrayList<>();
    private final List<Runnable> stateChangeCallbacks = new ArrayList<>();
    private ConnectivityState state = ConnectivityState.IDLE;

    SimulatedChannel(SimulatedHost host, SimulatedNetwork network) {
        this.host = host;
        this.network = network;
    }

    boolean connectsTo(SimulatedHost other) {
        return host == other;
    }

    SimulatedHost host() {
        return host;
    }

    @Override
    public ConnectivityState getState(boolean connect) {
        if (connect && state == ConnectivityState.IDLE) {
            connect();
        }
        return state;
    }

    private void connect() {
        setState(ConnectivityState.CONNECTING);
        network.time.scheduleMillis(network.latencyMillis(), () -> {
            if (host.isDown()) {
                refuseConnection();
            } else {
                host.run(this::acceptConnection); // A frozen server says nothing yet.
            }
        });
    }

    private void refuseConnection() {
        if (state == ConnectivityState.CONNECTING) {
            setState(ConnectivityState.TRANSIENT_FAILURE);
            closeCalls(refusedStatus());
        }
    }

    private void acceptConnection() {
        if (state == ConnectivityState.CONNECTING) {
            setState(ConnectivityState.READY);
            List.copyOf(openCalls).forEach(SimulatedCall::connected);
            checkKeepAlive();
        }
    }

    private void checkKeepAlive() {
        network.time.scheduleMillis(KEEP_ALIVE_TIMEOUT_MILLIS / 2, () -> {
            if (state == ConnectivityState.READY && host.isFrozen()) {
                network.time.scheduleMillis(KEEP_ALIVE_TIMEOUT_MILLIS / 2, () -> {
                    if (state == ConnectivityState.READY && host.isFrozen()) {
                        onConnectionLost(
                                Status.UNAVAILABLE.withDescription("Keepalive failed. The connection is likely gone"));
                    }
                });
            }
            if (state == ConnectivityState.READY) {
                checkKeepAlive();
            }
        });
    }

    private static Status refusedStatus() {
        return Status.UNAVAILABLE.withDescription("io exception").withCause(new ConnectException("Connection refused"));
    }

    void onConnectionLost(Status status) {
        if (state != ConnectivityState.SHUTDOWN) {
            setState(host.isDown() ? ConnectivityState.TRANSIENT_FAILURE : ConnectivityState.IDLE);
            closeCalls(status);
        }
    }

    private void closeCalls(Status status) {
        List<SimulatedCall<?, ?>> ending = new ArrayList<>(openCalls);
        while (!ending.isEmpty()) {
            ending.remove(network.random.nextInt(ending.size())).closeCall(status);
        }
    }

    private void setState(ConnectivityState next) {
        if (state != next) {
            state = next;
            List<Runnable> told = List.copyOf(stateChangeCallbacks);
            stateChangeCallbacks.clear();
            told.forEach(Runnable::run);
        }
    }

    @Override
    public void notifyWhenStateChanged(ConnectivityState source, Runnable callback) {
        if (state != source) {
            network.time.scheduleMillis(0, callback);
        } else {
            stateChangeCallbacks.add(callback);
        }
    }

    @Override
    public void resetConnectBackoff() {
        if (state == ConnectivityState.TRANSIENT_FAILURE) {
            connect();
        }
    }

    @Override
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
        return new SimulatedCall<>(this, network, method, options);
    }

    /** Once it has started. */
    void onCallStarted(SimulatedCall<?, ?> call) {
        switch (state) {
            case READY -> {
                openCalls.add(call);
                call.connected();
            }
            case IDLE -> {
                openCalls.add(call);
                connect();
            }
            case CONNECTING -> openCalls.add(call);
            // gRPC tells it before start returns.
            case TRANSIENT_FAILURE -> call.closeCall(refusedStatus());
            case SHUTDOWN -> call.closeCall(Status.UNAVAILABLE.withDescription("Channel shutdown invoked"));
        }
    }

    void onCallFinished(SimulatedCall<?, ?> call) {
        openCalls.remove(call);
    }

    @Override
    public String authority() {
        return host.address.toString();
    }

    @Override
    public ManagedChannel shutdown() {
        setState(ConnectivityState.SHUTDOWN);
        return this;
    }

    @Override
    public ManagedChannel shutdownNow() {
        setState(ConnectivityState.SHUTDOWN);
        closeCalls(Status.UNAVAILABLE.withDescription("Channel shutdownNow invoked"));
        return this;
    }

    @Override
    public boolean isShutdown() {
        return state == ConnectivityState.SHUTDOWN;
    }

    @Override
    public boolean isTerminated() {
        return isShutdown();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return true;
    }
}
