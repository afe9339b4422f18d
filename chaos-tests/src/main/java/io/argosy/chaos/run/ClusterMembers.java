package io.argosy.chaos.run;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

/** The replicas that currently belong to the Raft group. One thread changes the list, and any thread reads it. */
final class ClusterMembers {
    private final List<Integer> replicas = new CopyOnWriteArrayList<>();
    private int highestId;

    ClusterMembers(int count) {
        highestId = count;
        IntStream.rangeClosed(1, count).forEach(replicas::add);
    }

    List<Integer> replicaIds() {
        return List.copyOf(replicas);
    }

    /** Returns a replica ID that this run has not used yet. */
    int newId() {
        return ++highestId;
    }

    void add(int replica) {
        replicas.add(replica);
    }

    void remove(int replica) {
        replicas.remove(/* element */ (Integer) replica);
    }
}
