package io.argosy.embedded.topology;

import io.argosy.broker.ClusterReadiness;
import io.argosy.broker.ClusterReadiness.ReplicaState;
import io.argosy.server.config.HostPort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Runs a {@link Topology}, and stops and restarts its servers. Every wait ends with an {@link IllegalStateException}
 * after two minutes. Only one thread at a time may start or stop servers.
 */
public abstract class TopologyRunner implements AutoCloseable {

    protected static final String LOOPBACK = "127.0.0.1";

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final Topology topology;
    private final Duration pollInterval;

    protected TopologyRunner(Topology topology, Duration pollInterval) {
        this.topology = topology;
        this.pollInterval = pollInterval;
    }

    /** Creates all broker groups, and waits until clients can use them. */
    public abstract void createGroups();

    /** Stops a replica abruptly, as a crash would. Its data is kept. */
    public abstract void kill(String group, int replica);

    /** Starts a replica that is not running, and does not wait until it is ready. */
    public abstract void start(String group, int replica);

    /** Restarts the name server, which thereby forgets the broker groups that are down. */
    public abstract void restartNameServer();

    public abstract Path secretFile();

    /** Stops all servers. */
    @Override
    public abstract void close();

    protected abstract int basePort();

    /** Returns the states of the replicas that were started, and have not been killed or frozen since. */
    protected abstract List<ReplicaState> runningReplicas(String group);

    /** Kills all replicas of a broker group. */
    public void killGroup(String group) {
        topology.group(group).replicas().forEach(replica -> kill(group, replica));
    }

    /** Starts all replicas of a killed broker group, and waits as {@link #awaitReady} does. */
    public void restartGroup(String group) {
        topology.group(group).replicas().forEach(replica -> start(group, replica));
        awaitReady();
    }

    /** Waits until all running replicas pass {@link ClusterReadiness}. */
    public final void awaitReady() {
        awaitNoProblem(() -> {
            List<ReplicaState> running = topology.groupNames().stream()
                    .flatMap(group -> runningReplicas(group).stream())
                    .toList();
            return running.isEmpty() ? Optional.empty() : ClusterReadiness.notReadyReason(running, nameServerAddress());
        });
    }

    /** Returns the ID of a broker group's leader, waiting for an election if necessary. */
    public final int leader(String group) {
        List<ReplicaState> leaders = new ArrayList<>();
        awaitNoProblem(() -> {
            leaders.clear();
            runningReplicas(group).stream().filter(ReplicaState::isLeader).forEach(leaders::add);
            return leaders.size() == 1
                    ? Optional.empty()
                    : Optional.of("broker group " + group + " has " + leaders.size() + " leaders");
        });
        return leaders.get(0).id();
    }

    public final Topology topology() {
        return topology;
    }

    /** Returns the name server's address for RocketMQ and Argosy clients. */
    public final String endpoints() {
        return nameServerAddress().toString();
    }

    private HostPort nameServerAddress() {
        return new HostPort(LOOPBACK, basePort());
    }

    public final HostPort clientAddress(String group, int replica) {
        return new HostPort(LOOPBACK, topology.clientPort(basePort(), group, replica));
    }

    /** Returns {@code bootstrap.servers} for Kafka clients: all replicas of all broker groups. */
    public final String kafkaBootstrapServers() {
        List<String> addresses = new ArrayList<>();
        for (Topology.Group group : topology.groups()) {
            for (int replica : group.replicas()) {
                addresses.add(clientAddress(group.name(), replica).toString());
            }
        }
        return String.join(",", addresses);
    }

    /** Repeats a check until it finds no problem. After the timeout, the exception names the last problem. */
    protected final void awaitNoProblem(Supplier<Optional<String>> check) {
        long endNanos = System.nanoTime() + TIMEOUT.toNanos();
        for (Optional<String> problem = check.get(); problem.isPresent(); problem = check.get()) {
            if (System.nanoTime() - endNanos >= 0) {
                throw new IllegalStateException("timed out after " + TIMEOUT.toSeconds() + " s: " + problem.get());
            }
            try {
                TimeUnit.MILLISECONDS.sleep(pollInterval.toMillis());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted while " + problem.get(), e);
            }
        }
    }
}
