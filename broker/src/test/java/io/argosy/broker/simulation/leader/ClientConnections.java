package io.argosy.broker.simulation.leader;

import java.util.ArrayList;
import java.util.List;

/** All connections of clients; tells them when a process at one of their ends has died. */
final class ClientConnections {

    private final List<Connection> openConnections = new ArrayList<>();

    void onOpened(Connection connection) {
        openConnections.add(connection);
    }

    void onClosed(Connection connection) {
        openConnections.remove(connection);
    }

    void onBrokerDied(BrokerProcess process) {
        List.copyOf(openConnections).forEach(connection -> connection.onBrokerDied(process));
    }

    /** A replica knows of another leader, or of none. */
    void onLeadershipChanged(BrokerProcess process) {
        List.copyOf(openConnections).stream()
                .filter(connection -> connection.broker() == process)
                .forEach(Connection::forwardPendingCalls);
    }
}
