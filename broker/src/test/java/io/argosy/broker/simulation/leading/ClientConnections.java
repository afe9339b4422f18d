package io.argosy.broker.simulation.leading;

import java.util.ArrayList;
import java.util.List;

/** All connections of clients; tells them when a process at one of their ends has died. */
final class ClientConnections {

    private final List<Connection> open = new ArrayList<>();

    void onOpened(Connection connection) {
        open.add(connection);
    }

    void closed(Connection connection) {
        open.remove(connection);
    }

    void onBrokerDied(BrokerProcess process) {
        List.copyOf(open).forEach(connection -> connection.onBrokerDied(process));
    }

    /** A replica knows of another leader, or of none. */
    void leadershipChanged(BrokerProcess process) {
        List.copyOf(open).stream()
                .filter(connection -> connection.broker() == process)
                .forEach(Connection::drain);
    }
}
