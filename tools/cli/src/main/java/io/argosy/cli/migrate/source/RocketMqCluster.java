package io.argosy.cli.migrate.source;

import io.argosy.admin.CommandFailure;
import io.argosy.server.remoting.RemotingJson;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** A running RocketMQ cluster. */
public final class RocketMqCluster implements SourceCluster {

    private static final String CHECK_ADDRESS = "Check that --from names a RocketMQ name server";

    private final String name;
    private final SourceAccess access;
    private final SourceSockets sockets;
    private final NameServers nameServers;
    private final NavigableMap<String, RocketMqBroker> brokers = new TreeMap<>();

    private RocketMqCluster(String name, SourceAccess access, SourceSockets sockets, NameServers nameServers) {
        this.name = name;
        this.access = access;
        this.sockets = sockets;
        this.nameServers = nameServers;
    }

    /** Fails at once if no name server responds or lists a broker. */
    public static RocketMqCluster open(SourceAccess access) {
        SourceSockets sockets = new SourceSockets(access.tls());
        NameServers nameServers = new NameServers(access, sockets);
        try {
            Map<String, NameServers.Registration> registered = nameServers.allBrokers();
            var cluster = new RocketMqCluster(chooseCluster(access, registered), access, sockets, nameServers);
            cluster.addBrokers(registered);
            return cluster;
        } catch (IOException e) {
            nameServers.close();
            throw new SourceException(SourceException.Reason.UNREACHABLE, e.getMessage() + ". " + CHECK_ADDRESS);
        } catch (RuntimeException e) {
            nameServers.close();
            throw e;
        }
    }

    private static String chooseCluster(SourceAccess access, Map<String, NameServers.Registration> registered)
            throws IOException {
        TreeSet<String> names = new TreeSet<>();
        registered.values().forEach(broker -> names.add(broker.cluster()));
        if (names.isEmpty()) {
            throw new IOException("the RocketMQ name servers list no broker");
        }
        String known = "the name servers list the clusters " + String.join(", ", names) + "; ";
        if (access.cluster().isEmpty()) {
            CommandFailure.throwUsageErrorIf(names.size() > 1, known + "select one with --from-cluster");
            return names.first();
        }
        String wanted = access.cluster().get();
        CommandFailure.throwUsageErrorIf(!names.contains(wanted), known + "none is named '" + wanted + "'");
        return wanted;
    }

    private synchronized NavigableMap<String, RocketMqBroker> addBrokers(
            Map<String, NameServers.Registration> registered) {
        registered.forEach((broker, registration) -> {
            if (registration.cluster().equals(name) && !brokers.containsKey(broker)) {
                brokers.put(broker, new RocketMqBroker(name, new BrokerChannel(broker, access, sockets, nameServers)));
            }
        });
        return new TreeMap<>(brokers);
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public NavigableMap<String, SourceBroker> brokers() {
        return Collections.unmodifiableNavigableMap(
                addBrokers(Retries.run(access.patience(), "list the brokers", CHECK_ADDRESS, nameServers::allBrokers)));
    }

    @Override
    public Optional<SourceBroker> findBroker(String broker) {
        SourceBroker known = addBrokers(Map.of()).get(broker);
        return Optional.ofNullable(known == null ? brokers().get(broker) : known);
    }

    /** Returns the users of each broker that has any. RocketMQ 5 shows them only to an administrator. */
    public List<SourceUsers> users() {
        return addBrokers(Map.of()).values().stream()
                .flatMap(broker -> SourceUsers.read(broker).stream())
                .toList();
    }

    @Override
    public List<String> producerOrder(String topic) {
        RemotingJson route = Retries.run(
                access.patience(),
                "read the route of topic '" + topic + "'",
                CHECK_ADDRESS,
                () -> nameServers.route(topic));
        Map<String, Long> routed = new TreeMap<>();
        route.getObjectList("queueDatas")
                .forEach(queues -> routed.put(queues.text("brokerName").orElse(""), queues.getLong("writeQueueNums")));
        Map<String, RocketMqBroker> known = addBrokers(Map.of());
        Set<String> hosts = new TreeSet<>(routed.keySet());
        if (!known.keySet().containsAll(hosts) && !brokers().keySet().containsAll(hosts)) {
            hosts.removeAll(brokers().keySet());
            throw unsupported(
                    topic,
                    "it also has queues on " + String.join(", ", hosts) + ", outside the cluster '" + name
                            + "'; remove it from those brokers first");
        }
        // A route omits a broker that is restarting.
        known.forEach((broker, source) -> {
            if (!hosts.contains(broker) && source.hasTopic(topic)) {
                hosts.add(broker);
            }
        });
        Optional<String> fixedOrder = route.text("orderTopicConf").filter(text -> !text.isBlank());
        if (fixedOrder.isPresent()) {
            return parseOrder(topic, fixedOrder.get(), hosts, routed);
        }
        requireEqualWritePermission(topic, route);
        return List.copyOf(hosts);
    }

    /** Only the route shows that a whole broker is read-only. Producers omit its queues, so keys would change their queues in Argosy. */
    private static void requireEqualWritePermission(String topic, RemotingJson route) {
        Set<String> readOnly = new TreeSet<>();
        boolean hasWritableBroker = false;
        for (RemotingJson queues : route.getObjectList("queueDatas")) {
            if ((queues.getLong("perm") & SourceTopic.WRITABLE) != 0) {
                hasWritableBroker = true;
            } else if (queues.getLong("writeQueueNums") > 0) {
                readOnly.add(queues.text("brokerName").orElse(""));
            }
        }
        if (hasWritableBroker && !readOnly.isEmpty()) {
            throw unsupported(
                    topic,
                    "its producers omit the read-only " + String.join(", ", readOnly)
                            + ", so keys would change their queues in Argosy; allow writes with brokerPermission or"
                            + " 'mqadmin addWritePerm', or delete the topic there");
        }
    }

    /** Producers use the queue counts of {@code orderTopicConf}, even if those of the brokers differ. */
    private static List<String> parseOrder(String topic, String text, Set<String> hosts, Map<String, Long> routed) {
        List<String> order = new ArrayList<>();
        boolean matches = true;
        for (String entry : text.replaceAll(";+$", "").split(";", -1)) {
            String broker = entry.substring(0, Math.max(0, entry.indexOf(':')));
            long queues = routed.getOrDefault(broker, 0L);
            matches &= queues == 0 || entry.equals(broker + ':' + queues);
            order.add(broker);
        }
        if (!matches || order.size() != hosts.size() || !order.containsAll(hosts)) {
            throw unsupported(
                    topic,
                    "its orderTopicConf '" + text + "' differs from its queues on the brokers; correct it with"
                            + " 'mqadmin updateOrderConf'");
        }
        return order;
    }

    private static SourceException unsupported(String topic, String cause) {
        return new SourceException(
                SourceException.Reason.UNSUPPORTED, "topic '" + topic + "' cannot be migrated: " + cause);
    }

    @Override
    public synchronized void close() {
        brokers.values().forEach(RocketMqBroker::close);
        nameServers.close();
    }
}
