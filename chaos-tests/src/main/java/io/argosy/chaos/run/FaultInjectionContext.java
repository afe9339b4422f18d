package io.argosy.chaos.run;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.faulty.FaultControlFile;
import io.argosy.chaos.history.ChaosConsumerGroup;
import io.argosy.chaos.link.ClusterLinkProxies;
import io.argosy.client.ArgosyClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;

/**
 * Gives a fault access to the cluster, its network proxies, the client processes and the history.
 *
 * @param client an Argosy client that runs in this process
 * @param random chooses the targets and durations of faults
 * @param groups the consumer groups that take part in the run
 */
record FaultInjectionContext(
        ProcessCluster cluster,
        ClusterMembers membership,
        ClusterLinkProxies linkProxies,
        ChaosClientProcesses clients,
        HistoryFileTailer tailer,
        ArgosyClient client,
        Random random,
        Set<ChaosConsumerGroup> groups) {

    /** The minimum duration of a fault. A shorter fault might not cause a leader change. */
    private static final int FAULT_MILLIS_MIN = 4_000;

    private static final Duration ELECTION_WAIT = Duration.ofSeconds(10);

    /** Returns whether the message has been delivered to {@link ChaosConsumerGroup#STUCK}. */
    boolean wasDelivered(long id) {
        tailer.catchUp();
        return tailer.history().wasDelivered(ChaosConsumerGroup.STUCK, id);
    }

    /** Returns the IDs of the current members of the Raft group. */
    List<Integer> members() {
        return membership.replicaIds();
    }

    int leader() {
        OptionalInt[] found = {OptionalInt.empty()};
        PollingWaiter.await("there is a leader", () -> {
            found[0] = findLeader();
            return found[0].isPresent();
        });
        return found[0].orElseThrow();
    }

    /** Returns the current leader, or empty if no responsive replica is the leader. */
    OptionalInt findLeader() {
        return members().stream()
                .mapToInt(Integer::intValue)
                .filter(cluster::isLeader)
                .findFirst();
    }

    /** Returns all replicas except the given one, in random order. */
    List<Integer> followers(int leader) {
        List<Integer> others = new ArrayList<>(members());
        others.remove(/* element */ (Integer) leader);
        Collections.shuffle(others, random);
        return others;
    }

    int follower() {
        return followers(leader()).get(0);
    }

    /** Allocates an ID for a new replica, and creates the proxies for its network links. */
    int newReplica() {
        int replica = membership.newId();
        linkProxies.add(replica);
        return replica;
    }

    void onReplicaRemoved(int replica) {
        membership.remove(replica);
        linkProxies.remove(replica);
    }

    FaultControlFile faultControl(int replica) {
        return FaultControlFile.of(cluster.directory(), replica);
    }

    /** Sleeps while a fault is active, long enough for a leader change. */
    void sleepForFaultDuration() {
        PollingWaiter.pause(FAULT_MILLIS_MIN + random.nextInt(3_000));
    }

    /** Waits for another replica to become the leader, and throws {@link IneffectiveFaultException} if none does. */
    void requireLeaderChange(int leader) {
        if (!PollingWaiter.waitUntil(
                ELECTION_WAIT,
                () -> members().stream().anyMatch(replica -> replica != leader && cluster.isLeader(replica)))) {
            throw new IneffectiveFaultException("no other replica took over from replica " + leader);
        }
    }

    void awaitReady(int replica) {
        PollingWaiter.await("replica " + replica + " is ready", () -> cluster.isReady(replica));
    }
}
