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
 * How many clients may come on one connection, and how many one user may have: each takes memory here, and of those
 * beyond the maximum of all nothing is known. Any thread; two clients that come at the same time may both be let in.
 */
final class NewClients {

    /** Clients that have closed do not count. RocketMQ clients use one connection each. */
    static final int OF_A_CONNECTION_MAX = 1_000;

    /** Those that left in the last two minutes count as well. */
    static final int OF_A_USER_MAX = 10_000;

    private final ClientRegistry clients;

    /** By {@link ClientKey}. */
    private final Map<ClientConnection, Set<String>> onConnections = new ConcurrentHashMap<>();

    NewClients(ClientRegistry clients) {
        this.clients = clients;
    }

    /** A client makes its first call on the connection; once that has ended, the client may be gone. */
    void arrived(String client, ClientConnection connection) {
        Set<String> all = on(connection);
        all.add(client);
        clients.touch(client, connection);
        if (onConnections.get(connection) != all) { // It has ended meanwhile.
            clients.ended(client, connection);
        }
    }

    private Set<String> on(ClientConnection connection) {
        Set<String> known = onConnections.get(connection);
        if (known != null) {
            return known;
        }
        Set<String> fresh = ConcurrentHashMap.newKeySet(1);
        Set<String> other = onConnections.putIfAbsent(connection, fresh);
        if (other != null) {
            return other;
        }
        connection.onClosed(() -> {
            onConnections.remove(connection);
            fresh.forEach(client -> clients.ended(client, connection));
        });
        return fresh;
    }

    /**
     * Counts the client if it may come.
     *
     * @param ofServer the connection is one of another server, which brings the calls of many clients
     * @return why it may not
     */
    Optional<BrokerError> problem(String client, ClientConnection connection, boolean ofServer) {
        Set<String> all = on(connection);
        if (all.contains(client)) {
            return Optional.empty();
        }
        if (!ofServer && all.size() >= OF_A_CONNECTION_MAX) {
            for (String each : Set.copyOf(all)) {
                if (!clients.isActive(each) && all.remove(each)) {
                    clients.ended(each, connection); // So that a client which returns is counted again.
                }
            }
            if (all.size() >= OF_A_CONNECTION_MAX) {
                return Optional.of(new BrokerError(
                        ErrorCode.TOO_MANY_REQUESTS,
                        "this connection has reached its limit of " + OF_A_CONNECTION_MAX
                                + " client ids: reuse one client for many requests"));
            }
        }
        String user = ClientKey.user(client);
        if (!user.isEmpty() && clients.countOf(user) >= OF_A_USER_MAX && !clients.knows(client)) {
            return Optional.of(new BrokerError(
                    ErrorCode.TOO_MANY_REQUESTS,
                    "user '" + user + "' has reached the limit of " + OF_A_USER_MAX
                            + " client ids on this broker; a client id expires after two minutes without use"));
        }
        all.add(client);
        return Optional.empty();
    }
}
