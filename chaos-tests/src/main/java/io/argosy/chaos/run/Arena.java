package io.argosy.chaos.run;

import io.argosy.chaos.Cluster;
import io.argosy.chaos.Patience;
import io.argosy.chaos.faulty.Trouble;
import io.argosy.chaos.history.Group;
import io.argosy.chaos.link.Links;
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
record Arena(
        Cluster cluster,
        Members membership,
        Links links,
        Clients clients,
        Observer observer,
        ArgosyClient client,
        Random random,
        Set<Group> groups) {

    /** The minimum duration of a fault. A shorter fault might not cause a leader change. */
    private static final int LASTS_MILLIS = 4_000;

    private static final Duration ELECTION = Duration.ofSeconds(10);

    /** Returns whether the message has been delivered to the {@link Group#STUCK} consumer group. */
    boolean came(long id) {
        observer.catchUp();
        return observer.history().came(Group.STUCK, id);
    }

    /** Returns the IDs of the current members of the Raft group. */
    List<Integer> members() {
        return membership.get();
    }

    int leader() {
        OptionalInt[] found = {OptionalInt.empty()};
        Patience.await("there is a leader", () -> {
            found[0] = findLeader();
            return found[0].isPresent();
        });
        return found[0].orElseThrow();
    }

    /** Returns the current leader, or empty if no responsive replica is the leader. */
    OptionalInt findLeader() {
        return members().stream()
                .mapToInt(Integer::intValue)
                .filter(cluster::leads)
                .findFirst();
    }

    /** Returns all replicas except the given one, in random order. */
    List<Integer> followers(int leader) {
        List<Integer> others = new ArrayList<>(members());
        others.remove((Integer) leader);
        Collections.shuffle(others, random);
        return others;
    }

    int follower() {
        return followers(leader()).get(0);
    }

    /** Allocates an ID for a new replica and creates its proxies. */
    int newReplica() {
        int replica = membership.newId();
        links.add(replica);
        return replica;
    }

    void left(int replica) {
        membership.remove(replica);
        links.remove(replica);
    }

    Trouble trouble(int replica) {
        return Trouble.of(cluster.folder(), replica);
    }

    /** Sleeps while a fault is active, long enough for a leader change. */
    void last() {
        Patience.pause(LASTS_MILLIS + random.nextInt(3_000));
    }

    /** Waits for another replica to become the leader, and throws {@link NoEffect} if none does. */
    void requireDeposed(int leader) {
        if (!Patience.comes(
                ELECTION, () -> members().stream().anyMatch(replica -> replica != leader && cluster.leads(replica)))) {
            throw new NoEffect("no other replica took the place of replica " + leader);
        }
    }

    void awaitReady(int replica) {
        Patience.await("replica " + replica + " is ready", () -> cluster.ready(replica));
    }
}
