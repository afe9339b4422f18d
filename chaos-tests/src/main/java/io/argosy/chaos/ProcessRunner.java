package io.argosy.chaos;

import io.argosy.broker.ClusterReadiness.ReplicaState;
import io.argosy.embedded.topology.Topology;
import io.argosy.embedded.topology.TopologyRunner;
import io.argosy.server.config.ConfigKey;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Runs a {@link Topology} as processes, with one {@link ProcessCluster} for each broker group. The first broker group
 * has the directory and the name server, and each other one has a subdirectory with its name.
 */
public final class ProcessRunner extends TopologyRunner {

    /** Each poll scrapes the metrics of every replica. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(400);

    private record Replica(String group, int id) {}

    private final int basePort;
    private final List<ProcessCluster> clusters = new ArrayList<>();
    private final Set<Replica> killedReplicas = ConcurrentHashMap.newKeySet();
    private final Set<String> frozenGroups = ConcurrentHashMap.newKeySet();

    /**
     * Starts no process.
     *
     * @param argosyHome the source checkout or an unpacked distribution
     * @param basePort the name server's port
     * @param environment the variables of all processes, such as {@code ARGOSY_JAVA_OPTS}; the topology's settings take
     *     precedence
     */
    public ProcessRunner(
            Topology topology, Path argosyHome, Path directory, int basePort, Map<String, String> environment) {
        super(topology, POLL_INTERVAL);
        this.basePort = basePort;
        for (Topology.Group group : topology.groups()) {
            Map<String, String> variables = new HashMap<>(environment);
            group.settings().forEach((key, value) -> variables.put(ConfigKey.envVariable(key), value));
            // The script counts a broker group's ports from those of a replica 0.
            int groupBasePort = topology.clientPort(basePort, group.name(), 0);
            Path own = clusters.isEmpty() ? directory : directory.resolve(group.name());
            clusters.add(new ProcessCluster(argosyHome, own, groupBasePort, group.replicaCount(), variables));
        }
    }

    /** Returns the first broker group, which also runs the CLI for the whole cluster. */
    public ProcessCluster firstGroup() {
        return clusters.get(0);
    }

    /** Returns one broker group, for its metrics and logs. {@link #awaitReady} still waits for a replica that is stopped through it. */
    public ProcessCluster group(String name) {
        return clusters.get(topology().groups().indexOf(topology().group(name)));
    }

    @Override
    public void createGroups() {
        for (Topology.Group group : topology().groups()) {
            ProcessCluster cluster = group(group.name());
            List<String> arguments = new ArrayList<>(
                    List.of("start", "--nodes", Integer.toString(group.replicaCount()), "--group", group.name()));
            if (!cluster.equals(firstGroup())) {
                arguments.addAll(List.of("--join", firstGroup().directory().toString()));
            }
            cluster.runScript(arguments.toArray(String[]::new));
        }
        awaitReady();
    }

    @Override
    public void kill(String group, int replica) {
        killedReplicas.add(new Replica(group, replica));
        group(group).kill(replica);
    }

    @Override
    public void start(String group, int replica) {
        group(group).restart(replica);
        killedReplicas.remove(new Replica(group, replica));
    }

    /** Kills all replicas at once, so that none takes over from another. */
    @Override
    public void killGroup(String group) {
        topology().group(group).replicas().forEach(replica -> killedReplicas.add(new Replica(group, replica)));
        group(group).runScript("kill", "all");
        frozenGroups.remove(group);
    }

    /** Starts all replicas at once, because the script waits seconds for one that has no majority. */
    @Override
    public void restartGroup(String group) {
        group(group).runScript("restart", "all");
        killedReplicas.removeIf(replica -> replica.group.equals(group));
        frozenGroups.remove(group);
        awaitReady();
    }

    /** Suspends the running replicas of a broker group with SIGSTOP. Their connections stay open, as after a power failure. */
    public void freezeGroup(String group) {
        frozenGroups.add(group);
        liveReplicas(group).forEach(group(group)::pause);
    }

    /** Resumes a frozen broker group, and waits as {@link #awaitReady} does. */
    public void resumeGroup(String group) {
        liveReplicas(group).forEach(group(group)::resume);
        frozenGroups.remove(group);
        awaitReady();
    }

    private List<Integer> liveReplicas(String group) {
        return topology().group(group).replicas().stream()
                .filter(replica -> !killedReplicas.contains(new Replica(group, replica)))
                .toList();
    }

    @Override
    public void restartNameServer() {
        firstGroup().restartNameServers();
    }

    @Override
    protected List<ReplicaState> runningReplicas(String group) {
        if (frozenGroups.contains(group)) {
            return List.of();
        }
        ProcessCluster cluster = group(group);
        return liveReplicas(group).stream()
                .map(replica -> new ReplicaState(group, replica, cluster.isReady(replica), cluster.isLeader(replica)))
                .toList();
    }

    @Override
    protected int basePort() {
        return basePort;
    }

    @Override
    public Path secretFile() {
        return firstGroup().secretFile();
    }

    /** Stops the broker groups, the first one last. Their data and logs are kept. */
    @Override
    public void close() {
        closeFrom(0);
    }

    /** A broker group that fails to stop must not leave the others running. */
    private void closeFrom(int index) {
        if (index < clusters.size()) {
            try {
                closeFrom(index + 1);
            } finally {
                clusters.get(index).close();
            }
        }
    }
}
