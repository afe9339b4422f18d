package io.argosy.cli.migrate.source;

import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;

/** A RocketMQ cluster, which a {@link SourceAccess} describes. */
public interface SourceCluster extends AutoCloseable {

    /** Returns the name of the cluster, its {@code brokerClusterName}. */
    String name();

    /** Returns the brokers that the name servers have listed since the cluster was opened, by name. */
    NavigableMap<String, SourceBroker> brokers();

    /** Returns one of the {@link #brokers}. Unlike that method, it need not ask the name servers, so it suits every read. */
    default Optional<SourceBroker> findBroker(String name) {
        return Optional.ofNullable(brokers().get(name));
    }

    /**
     * Returns the names of the brokers that have the topic, in the order in which producers list their queues: that of
     * {@code orderTopicConf} if the name servers supply one, and otherwise by name. A seal does not change the result.
     */
    List<String> producerOrder(String topic);

    @Override
    void close();
}
