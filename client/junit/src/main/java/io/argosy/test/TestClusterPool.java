package io.argosy.test;

import io.argosy.embedded.PortBlockReservation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Assigns clusters to the classes of one test run, and closes them. Thread-safe, for classes that run in parallel. */
final class TestClusterPool {

    /**
     * The system property in which the test cluster's address is published. Spring also reads it as a configuration
     * property.
     */
    static final String ENDPOINTS_PROPERTY = "argosy.endpoints";

    /** Not Spring's own property, because a test may use a real Kafka cluster beside Argosy. */
    static final String KAFKA_PROPERTY = "argosy.kafka.bootstrap-servers";

    private final Optional<String> originalEndpointsProperty =
            Optional.ofNullable(System.getProperty(ENDPOINTS_PROPERTY));
    private final Optional<String> originalKafkaProperty = Optional.ofNullable(System.getProperty(KAFKA_PROPERTY));

    /** The clusters in use, with one entry per running class, newest last. */
    private final List<ArgosyCluster> activeClusters = new ArrayList<>();

    private Optional<ArgosyCluster> sharedCluster = Optional.empty();

    /**
     * The ports of the cluster that test classes share. They stay reserved even when that cluster is replaced, so that
     * no other process can start a cluster on them. This matters because Spring reuses cached application contexts,
     * which keep connecting to these ports.
     */
    private final PortBlockReservation ports = PortBlockReservation.take(1);

    /** Returns the cluster for a test class that is starting. */
    synchronized ArgosyCluster acquire(boolean own) {
        ArgosyCluster cluster = own ? ArgosyCluster.start() : getOrStartSharedCluster();
        activeClusters.add(cluster);
        updateProperties();
        return cluster;
    }

    private ArgosyCluster getOrStartSharedCluster() {
        sharedCluster.filter(ArgosyCluster::isUnfitForReuse).ifPresent(this::stopSharingAndCloseIfUnused);
        if (sharedCluster.isEmpty()) {
            sharedCluster = Optional.of(ArgosyCluster.startOnReservedPorts(ports));
        }
        return sharedCluster.orElseThrow();
    }

    /** Releases the cluster of a test class that has finished. */
    synchronized void release(ArgosyCluster cluster) {
        activeClusters.remove(activeClusters.lastIndexOf(cluster));
        updateProperties();
        if (!isShared(cluster) || cluster.isUnfitForReuse()) {
            stopSharingAndCloseIfUnused(cluster);
        }
    }

    /** Stops assigning the cluster to classes, and closes it unless a class still uses it. */
    private void stopSharingAndCloseIfUnused(ArgosyCluster cluster) {
        if (isShared(cluster)) {
            sharedCluster = Optional.empty();
        }
        if (!activeClusters.contains(cluster)) {
            cluster.close();
        }
    }

    private boolean isShared(ArgosyCluster cluster) {
        return sharedCluster.filter(cluster::equals).isPresent();
    }

    private void updateProperties() {
        Optional<ArgosyCluster> newest = activeClusters.stream().reduce((older, newer) -> newer);
        setProperty(ENDPOINTS_PROPERTY, newest.map(ArgosyCluster::endpoints).or(() -> originalEndpointsProperty));
        setProperty(
                KAFKA_PROPERTY, newest.map(ArgosyCluster::kafkaBootstrapServers).or(() -> originalKafkaProperty));
    }

    private static void setProperty(String name, Optional<String> value) {
        value.ifPresentOrElse(text -> System.setProperty(name, text), () -> System.clearProperty(name));
    }

    /** Closes the shared cluster at the end of the test run. */
    synchronized void close() {
        try (ports) {
            sharedCluster.ifPresent(this::stopSharingAndCloseIfUnused);
        }
    }
}
