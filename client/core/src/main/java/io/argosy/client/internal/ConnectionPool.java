package io.argosy.client.internal;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Keeps one gRPC connection per server, and reports a lost connection immediately. Failed connections are retried at a
 * fixed interval, because gRPC's own backoff grows to two minutes. During that time, requests for a recovered leader
 * would take a detour through another replica.
 */
final class ConnectionPool {

    private final ChannelFactory channelFactory;
    private final Consumer<HostPort> onConnectionLost;
    private final Map<HostPort, ManagedChannel> channels = new ConcurrentHashMap<>();
    /** The servers whose connection has failed. A server stays in this set until a reconnect has succeeded. */
    private final Set<HostPort> failedServers = ConcurrentHashMap.newKeySet();

    private volatile boolean closed;

    /**
     * Creates an empty set of connections.
     *
     * @param onConnectionLost called on a network thread when an established connection is lost
     */
    ConnectionPool(ChannelFactory channelFactory, Consumer<HostPort> onConnectionLost) {
        this.channelFactory = channelFactory;
        this.onConnectionLost = onConnectionLost;
    }

    ManagedChannel channel(HostPort server) {
        ManagedChannel channel = channels.get(server);
        return channel != null ? channel : channels.computeIfAbsent(server, this::open);
    }

    /** Starts connecting in advance, so that the replica is ready when it is needed. */
    void preconnect(HostPort server) {
        channel(server).getState(true);
    }

    boolean isReady(HostPort server) {
        ManagedChannel channel = channels.get(server);
        return channel != null && channel.getState(false) == ConnectivityState.READY;
    }

    /** Returns whether the connection failed recently and has not been reestablished. */
    boolean isBroken(HostPort server) {
        ManagedChannel channel = channels.get(server);
        return channel != null && channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE;
    }

    boolean isDown(HostPort server) {
        return failedServers.contains(server);
    }

    /** Closes the connection and stops reconnecting, until a call needs this server again. */
    void evict(HostPort server) {
        Optional.ofNullable(channels.remove(server)).ifPresent(ManagedChannel::shutdownNow);
        failedServers.remove(server);
    }

    /** Resets the reconnect backoff of failed connections. Called every second. */
    void resetConnectBackoff() {
        for (ManagedChannel channel : channels.values()) {
            ConnectivityState state = channel.getState(true);
            if (state == ConnectivityState.TRANSIENT_FAILURE) {
                channel.resetConnectBackoff();
            }
        }
    }

    void close() {
        closed = true;
        var open = new ArrayList<>(channels.values());
        open.forEach(ManagedChannel::shutdownNow);
        for (ManagedChannel channel : open) {
            try {
                channel.awaitTermination(1, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    private ManagedChannel open(HostPort server) {
        ManagedChannel channel = channelFactory.dial(server);
        watchState(server, channel, ConnectivityState.IDLE);
        if (closed) {
            channel.shutdownNow();
        }
        return channel;
    }

    private void watchState(HostPort server, ManagedChannel channel, ConnectivityState last) {
        ConnectivityState now = channel.getState(false);
        if (now == ConnectivityState.SHUTDOWN) {
            return;
        }
        if (now == ConnectivityState.TRANSIENT_FAILURE) {
            failedServers.add(server);
        } else if (now == ConnectivityState.READY) {
            failedServers.remove(server);
        }
        if (last == ConnectivityState.READY && now != ConnectivityState.READY) {
            onConnectionLost.accept(server);
        }
        channel.notifyWhenStateChanged(now, () -> watchState(server, channel, now));
    }
}
