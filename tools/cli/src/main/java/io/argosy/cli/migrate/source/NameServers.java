package io.argosy.cli.migrate.source;

import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingJson;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RequestCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Queries RocketMQ's name servers. They do not share their data, and one that has just started knows no brokers. */
final class NameServers implements AutoCloseable {

    /** @param addresses the address of each replica by its broker ID, which is 0 for the master */
    record Registration(String cluster, Map<String, String> addresses) {

        Optional<String> master() {
            return Optional.ofNullable(addresses.get("0"));
        }
    }

    private static final SourceRequest CLUSTER_INFO = SourceRequest.of(RequestCode.GET_CLUSTER_INFO.number());

    private final SourceAccess access;
    private final SourceSockets sockets;
    private final Map<String, SourceConnection> connections = new HashMap<>();
    private int preferred;

    NameServers(SourceAccess access, SourceSockets sockets) {
        this.access = access;
        this.sockets = sockets;
    }

    /** Returns the brokers that any name server lists, by name. */
    Map<String, Registration> allBrokers() throws IOException {
        Map<String, Registration> brokers = new TreeMap<>();
        ask(CLUSTER_INFO, response -> false).forEach(response -> brokers.putAll(registrations(response)));
        return brokers;
    }

    /** Returns the replicas of a broker, from a name server that knows its master if there is one. */
    Optional<Registration> broker(String name) throws IOException {
        List<RemotingFrame> responses = ask(
                CLUSTER_INFO,
                response -> find(response, name).flatMap(Registration::master).isPresent());
        return find(responses.get(responses.size() - 1), name);
    }

    /** Returns a topic's route, which is empty if no name server knows the topic. */
    RemotingJson route(String topic) throws IOException {
        List<RemotingFrame> responses =
                ask(SourceRequest.of(RequestCode.GET_ROUTE.number(), "topic", topic), SourceResponses::isSuccess);
        return SourceResponses.json(responses.get(responses.size() - 1));
    }

    private static Optional<Registration> find(RemotingFrame response, String broker) {
        return Optional.ofNullable(registrations(response).get(broker));
    }

    private static Map<String, Registration> registrations(RemotingFrame response) {
        RemotingJson table = SourceResponses.json(response).getObject("brokerAddrTable");
        Map<String, Registration> brokers = new TreeMap<>();
        for (String name : table.members().keySet()) {
            RemotingJson broker = table.getObject(name);
            brokers.put(
                    name,
                    new Registration(
                            broker.text("cluster").orElse(""),
                            broker.getObject("brokerAddrs").toStringMap()));
        }
        return brokers;
    }

    /** Asks one name server after the other until a response suffices, and returns at least one response. */
    private synchronized List<RemotingFrame> ask(SourceRequest request, Predicate<RemotingFrame> suffices)
            throws IOException {
        List<String> addresses = access.nameServers();
        List<RemotingFrame> responses = new ArrayList<>();
        List<String> failures = new ArrayList<>();
        int first = preferred;
        for (int i = 0; i < addresses.size(); i++) {
            int index = (first + i) % addresses.size();
            try {
                RemotingFrame response = connection(addresses.get(index)).call(request);
                if (!SourceResponses.isSuccess(response) && response.code() != RemotingResponseCode.NO_TOPIC) {
                    throw new IOException(SourceResponses.errorOf(response));
                }
                responses.add(response);
                preferred = index;
                if (suffices.test(response)) {
                    break;
                }
            } catch (IOException e) {
                failures.add(addresses.get(index) + ": " + SourceResponses.describe(e));
            }
        }
        if (responses.isEmpty()) {
            throw new IOException("no RocketMQ name server responds (" + String.join("; ", failures) + ")");
        }
        return responses;
    }

    private SourceConnection connection(String address) throws IOException {
        SourceConnection connection = connections.get(address);
        if (connection == null || !connection.isOpen()) {
            connection = SourceConnection.open(address, sockets, access.credentials());
            connections.put(address, connection);
        }
        return connection;
    }

    @Override
    public synchronized void close() {
        connections.values().forEach(SourceConnection::close);
    }
}
