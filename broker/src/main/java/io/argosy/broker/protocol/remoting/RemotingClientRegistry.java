package io.argosy.broker.protocol.remoting;

import io.argosy.proto.v1.RemotingProducers;
import io.argosy.proto.v2.RecoverOrphanedTransactionCommand;
import io.argosy.server.remoting.RemotingAccessControl;
import io.argosy.server.remoting.RemotingConnection;
import io.argosy.server.session.TelemetryStreamHandler.OfferResult;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The remoting clients that have sent a heartbeat or a message to this replica. Thread-safe. */
final class RemotingClientRegistry {

    /** The producer group that every Java client registers, even if the application only consumes. */
    private static final String INNER_PRODUCER_GROUP = "CLIENT_INNER_PRODUCER";

    final GroupSqlFilterRegistry filters = new GroupSqlFilterRegistry();
    final Map<RemotingClientIdentity, RemotingClientSessions> sessionsByClient = new ConcurrentHashMap<>();

    /** The connected producers, by the full name of their producer group. */
    private final Map<String, Set<RemotingClientSessions>> producersByGroup = new ConcurrentHashMap<>();

    /** The clients that have sent a message. A producer may send long before its first heartbeat. */
    private final Set<RemotingClientSessions> clientsThatSentMessages = ConcurrentHashMap.newKeySet();

    private final Supplier<Map<String, Set<String>>> openTransactions;
    private final RemotingAccessControl accessControl;
    private final OffsetMessageIds offsetIds;

    /**
     * Creates an empty registry.
     *
     * @param openTransactions supplies the topics with open transactions, by producer group; see
     *     {@link OpenTransactionScanner#openTransactions}
     */
    RemotingClientRegistry(
            Supplier<Map<String, Set<String>>> openTransactions,
            RemotingAccessControl accessControl,
            OffsetMessageIds offsetIds) {
        this.openTransactions = openTransactions;
        this.accessControl = accessControl;
        this.offsetIds = offsetIds;
    }

    void addProducer(String group, RemotingClientSessions client) {
        producersByGroup
                .computeIfAbsent(group, first -> ConcurrentHashMap.newKeySet())
                .add(client);
    }

    void removeProducer(String group, RemotingClientSessions client) {
        producersByGroup.computeIfPresent(group, (key, clients) -> {
            clients.remove(client);
            return clients.isEmpty() ? null : clients;
        });
    }

    void recordSend(RemotingClientSessions client) {
        client.lastSendNanos = client.nanoClock.getAsLong();
        if (!clientsThatSentMessages.contains(client)) { // Unlike add, this takes no lock.
            clientsThatSentMessages.add(client);
        }
    }

    RemotingProducers describeProducers(long nowNanos) {
        RemotingProducers.Builder description = RemotingProducers.newBuilder()
                .setConnected(
                        producersByGroup.keySet().stream().anyMatch(group -> !group.endsWith(INNER_PRODUCER_GROUP)));
        clientsThatSentMessages.stream()
                .mapToLong(client -> TimeUnit.NANOSECONDS.toMillis(Math.max(0, nowNanos - client.lastSendNanos)))
                .min()
                .ifPresent(idleMillis -> description.setConnected(true).setIdleMillis(idleMillis));
        return description.build();
    }

    /** Removes a client whose connection has closed. */
    void remove(Optional<RemotingClientIdentity> name, RemotingClientSessions client) {
        name.ifPresent(known -> sessionsByClient.remove(known, client));
        clientsThatSentMessages.remove(client);
        producersByGroup.keySet().forEach(group -> removeProducer(group, client));
    }

    /** Returns the producer groups that have open transactions in the topic and a producer on this replica. */
    List<String> producersOf(String topic) {
        return openTransactions.get().entrySet().stream()
                .filter(group -> group.getValue().contains(topic) && producersByGroup.containsKey(group.getKey()))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    /** Returns the topics that have open transactions of a producer group that is connected to this replica. */
    Set<String> topicsOfProducers() {
        if (producersByGroup.isEmpty()) {
            return Set.of();
        }
        return openTransactions.get().entrySet().stream()
                .filter(group -> producersByGroup.containsKey(group.getKey()))
                .flatMap(group -> group.getValue().stream())
                .collect(Collectors.toSet());
    }

    /**
     * Sends a transaction status check to a producer of the given producer group.
     *
     * @param topic the full name of the topic
     * @param user the user who sent the transactional message; only that user's producers may receive the check. Empty
     *     if unknown
     * @return {@link OfferResult#GONE} if no producer on this replica may receive the check
     */
    OfferResult sendTransactionCheck(
            String group, String topic, String user, RecoverOrphanedTransactionCommand question) {
        List<RemotingConnection> able = producersByGroup.getOrDefault(group, Set.of()).stream()
                .filter(producer -> user.isEmpty() || producer.user().equals(user))
                .filter(producer -> accessControl.mayWrite(producer.user(), topic))
                .map(producer -> producer.connection)
                .toList();
        Optional<RemotingConnection> reading =
                able.stream().filter(RemotingConnection::isWritable).findAny();
        reading.ifPresent(producer -> TransactionCheckSender.sendCheck(producer, offsetIds, question));
        return reading.isPresent() ? OfferResult.SENT : able.isEmpty() ? OfferResult.GONE : OfferResult.BUSY;
    }
}
