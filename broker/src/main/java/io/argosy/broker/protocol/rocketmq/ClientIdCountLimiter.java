package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.session.ClientKey;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits the number of client IDs per connection and per user. Each tracked client uses memory, and one caller could
 * otherwise fill the client registry, which has a fixed capacity. Thread-safe, but concurrent arrivals may slightly
 * exceed a limit.
 */
final class ClientIdCountLimiter {

    /** The limit of active clients per connection. RocketMQ clients use one connection each. */
    static final int PER_CONNECTION_MAX = 1_000;

    /** The limit of clients per user, including those that left in the last two minutes. */
    static final int PER_USER_MAX = 10_000;

    private final ClientRegistry clients;

    /** The {@link ClientKey client keys} seen on each connection. */
    private final Map<ClientConnection, Set<String>> clientIdsByConnection = new ConcurrentHashMap<>();

    ClientIdCountLimiter(ClientRegistry clients) {
        this.clients = clients;
    }

    /** Registers a client's first call on the connection. The registry is notified when the connection closes. */
    @SuppressWarnings("ReferenceEquality")
    void register(String client, ClientConnection connection) {
        Set<String> all = clientIdsOf(connection);
        all.add(client);
        clients.touch(client, connection);
        if (clientIdsByConnection.get(connection) != all) { // The connection has closed meanwhile.
            clients.onConnectionEnded(client, connection);
        }
    }

    private Set<String> clientIdsOf(ClientConnection connection) {
        Set<String> known = clientIdsByConnection.get(connection);
        if (known != null) {
            return known;
        }
        Set<String> fresh = ConcurrentHashMap.newKeySet(1);
        Set<String> other = clientIdsByConnection.putIfAbsent(connection, fresh);
        if (other != null) {
            return other;
        }
        connection.onClosed(() -> {
            clientIdsByConnection.remove(connection);
            fresh.forEach(client -> clients.onConnectionEnded(client, connection));
        });
        return fresh;
    }

    /**
     * Admits and counts the client unless that would exceed a limit.
     *
     * @param ofServer whether the connection comes from another server, which forwards the calls of many clients
     * @return the error if the client is not admitted
     */
    Optional<BrokerError> checkLimits(String client, ClientConnection connection, boolean ofServer) {
        Set<String> all = clientIdsOf(connection);
        if (all.contains(client)) {
            return Optional.empty();
        }
        if (!ofServer && all.size() >= PER_CONNECTION_MAX) {
            for (String each : Set.copyOf(all)) {
                if (!clients.isActive(each) && all.remove(each)) {
                    // Forget the inactive client, so that it is counted again if it returns.
                    clients.onConnectionEnded(each, connection);
                }
            }
            if (all.size() >= PER_CONNECTION_MAX) {
                return Optional.of(new BrokerError(
                        ErrorCode.TOO_MANY_REQUESTS,
                        "this connection has reached its limit of " + PER_CONNECTION_MAX
                                + " client ids: reuse one client for many requests"));
            }
        }
        String user = ClientKey.user(client);
        if (!user.isEmpty() && clients.clientCountOf(user) >= PER_USER_MAX && !clients.isKnown(client)) {
            return Optional.of(new BrokerError(
                    ErrorCode.TOO_MANY_REQUESTS,
                    "user '" + user + "' has reached the limit of " + PER_USER_MAX
                            + " client ids on this broker; a client id expires after two minutes without use"));
        }
        all.add(client);
        return Optional.empty();
    }
}
