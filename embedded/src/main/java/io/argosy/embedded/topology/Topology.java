package io.argosy.embedded.topology;

import io.argosy.embedded.DevPorts;
import io.argosy.embedded.PortBlockReservation;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The broker groups of a cluster on loopback, which also has one name server. The name server listens on a base port,
 * and the replicas follow in the order of their broker groups, ten ports apart.
 */
public record Topology(List<Group> groups) {

    private static final int PORTS_PER_SERVER = 10;

    /**
     * One broker group.
     *
     * @param settings the keys and values of docs/reference/configuration.md that differ from a server's defaults
     */
    public record Group(String name, int replicaCount, Map<String, String> settings) {
        public Group {
            settings = Map.copyOf(settings);
            if (replicaCount < 1) {
                throw new IllegalArgumentException("broker group " + name + " needs at least one replica");
            }
        }

        /** Returns the IDs of the replicas, which start at 1. */
        public List<Integer> replicas() {
            return IntStream.rangeClosed(1, replicaCount).boxed().toList();
        }

        private Group withSetting(String key, String value) {
            Map<String, String> changed = new HashMap<>(settings);
            changed.put(key, value);
            return new Group(name, replicaCount, changed);
        }
    }

    public Topology {
        groups = List.copyOf(groups);
        if (groups.isEmpty() || groups.stream().map(Group::name).distinct().count() < groups.size()) {
            throw new IllegalArgumentException("a topology needs broker groups with different names, not " + groups);
        }
    }

    /** Returns the broker groups g1, g2 and so on, with these numbers of replicas and the default settings. */
    public static Topology ofReplicas(int... replicaCounts) {
        List<Group> groups = new ArrayList<>();
        for (int count : replicaCounts) {
            groups.add(new Group("g" + (groups.size() + 1), count, Map.of()));
        }
        return new Topology(groups);
    }

    /** Returns a copy in which all broker groups have the setting. */
    public Topology withSetting(String key, String value) {
        return new Topology(
                groups.stream().map(group -> group.withSetting(key, value)).toList());
    }

    /** Returns a copy in which one broker group has the setting. */
    public Topology withGroupSetting(String name, String key, String value) {
        Group group = group(name);
        List<Group> changed = new ArrayList<>(groups);
        changed.set(groups.indexOf(group), group.withSetting(key, value));
        return new Topology(changed);
    }

    /** Returns a copy that keeps its backup in a directory, from the time when {@code argosy backup enable} runs. */
    public Topology withBackup(Path directory) {
        return withSetting("backup.url", "file:" + directory.toAbsolutePath());
    }

    public List<String> groupNames() {
        return groups.stream().map(Group::name).toList();
    }

    public Group group(String name) {
        return groups.stream()
                .filter(group -> group.name.equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "there is no broker group " + name + ": choose one of " + groupNames()));
    }

    /** Returns the client port of a replica, which is followed by its peer, admin and health ports. */
    public int clientPort(int basePort, String group, int replica) {
        List<Group> earlier = groups.subList(0, groups.indexOf(group(group)));
        return basePort + PORTS_PER_SERVER * (countReplicas(earlier) + replica);
    }

    /** Reserves the ports of all servers. The name server's port of the result is the base port. */
    public PortBlockReservation reservePorts() {
        // A reservation has three replicas in its first broker group, and one in each other.
        return PortBlockReservation.take(1 + Math.max(0, countReplicas(groups) - DevPorts.REPLICAS));
    }

    private static int countReplicas(List<Group> groups) {
        return groups.stream().mapToInt(Group::replicaCount).sum();
    }
}
