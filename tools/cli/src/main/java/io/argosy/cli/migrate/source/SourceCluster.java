package io.argosy.cli.migrate.source;

import java.util.List;
import java.util.NavigableMap;

/** A RocketMQ cluster, which a {@link SourceAccess} describes. */
public interface SourceCluster extends AutoCloseable {

    /** Returns the name of the cluster, its {@code brokerClusterName}. */
    String name();

    /** Returns the brokers that the name servers have listed since the cluster was opened, by name. */
    NavigableMap<String, SourceBroker> brokers();

    /**
     * Returns the names of the brokers that have the topic, in the order in which producers list their queues: that of
     * {@code orderTopicConf} if the name servers supply one, and otherwise by name. A seal does not change the result.
     */
    List<String> producerOrder(String topic);

    @Override
    void close();
}
