package io.argosy.broker.leader.group;

import io.argosy.broker.leader.core.PerUserLruCache;
import io.argosy.broker.leader.session.ClientRegistry;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Replicates four facts about each consumer group, so that the next leader knows them (docs/adr/0035):
 * <ul>
 *   <li>Whether the consumer group is in broadcast mode, in which every consumer gets every message.
 *   <li>Whether its latest consumers were all Kafka consumers.
 *   <li>Whether it is a share group. Every broker group records this, because it can become the coordinator.
 *   <li>Whether it has connected consumers that read by offset, and since which Raft term. These are pull consumers and
 *       consumers that use RocketMQ's remoting protocol.
 * </ul>
 *
 * <p>The records are stored in a table of bounded size. Each counts against the user whose consumer caused it. Valid on
 * the leader; thread-safe. No lock is held while a record changes, because the change may propose a log entry.
 */
final class ConsumeModeTracker {

    private record Term(long number, long startNanos) {}

    private final ConsumerMetadataReplicator replicator;
    private final Supplier<List<String>> storedGroups;
    private final LongSupplier nanoClock;

    // Guarded by this.
    private Term term = new Term(0, 0);

    /** Consumer groups that may be recorded as connected. Polled to clear that mark once their consumers leave. */
    private final Set<String> watchedGroups = new HashSet<>();

    ConsumeModeTracker(
            ConsumerMetadataReplicator replicator, Supplier<List<String>> storedGroups, LongSupplier nanoClock) {
        this.replicator = replicator;
        this.storedGroups = storedGroups;
        this.nanoClock = nanoClock;
    }

    /** Returns whether the consumer group's latest consumer used broadcast mode, even if it has stopped. */
    boolean isBroadcast(String group) {
        return replicator.get(broadcastModeMetadataKey(group)) != 0;
    }

    void setBroadcastMode(String user, String group, boolean broadcasts) {
        replicator.put(user, broadcastModeMetadataKey(group), broadcasts ? 1 : 0);
    }

    boolean isKafka(String group) {
        return replicator.get(kafkaMetadataKey(group)) != 0;
    }

    void setKafka(String user, String group, boolean kafka) {
        replicator.put(user, kafkaMetadataKey(group), kafka ? 1 : 0);
    }

    /** The record holds the consumer group's ID, so it applies again after an undelete, but not to a new group of that name. */
    boolean isShareGroup(String group, int groupId) {
        return groupId != 0 && replicator.get(shareMetadataKey(group)) == groupId;
    }

    void setShareGroup(String user, String group, int groupId, boolean isShareGroup) {
        replicator.put(user, shareMetadataKey(group), isShareGroup ? groupId : 0);
    }

    /** Deletes the consumer group's records, except that of a share group. */
    void removeGroup(String group) {
        replicator.remove(kafkaMetadataKey(group));
        replicator.remove(broadcastModeMetadataKey(group));
        replicator.remove(connectedGroupMetadataKey(group));
    }

    /** Replicates that the consumer group has a connected pull or remoting consumer. */
    void onConnected(String user, String group) {
        long number = term().number;
        watch(group);
        UUID key = connectedGroupMetadataKey(group);
        if (replicator.get(key) == 0) {
            replicator.put(user, key, number);
        }
    }

    private synchronized void watch(String group) {
        watchedGroups.add(group);
    }

    /**
     * Updates the replicated list of consumer groups that have a connected consumer that reads by offset. The given
     * consumer groups are added, and all others are removed. A removal is postponed while consumers may still be
     * reconnecting after a leader change.
     *
     * @param usersByGroup for each consumer group, the user of one of its connected consumers
     */
    void replaceConnectedGroups(Map<String, String> usersByGroup) {
        usersByGroup.forEach((group, user) -> onConnected(user, group));
        Set<String> left;
        synchronized (this) {
            term();
            left = new HashSet<>(watchedGroups);
            left.removeAll(usersByGroup.keySet());
            watchedGroups.removeAll(left);
        }
        for (String group : left) {
            if (reconnectTimeLeft(group).isPresent()) {
                watch(group);
            } else {
                replicator.remove(connectedGroupMetadataKey(group));
            }
        }
    }

    /**
     * Returns how much longer this new leader waits for the consumer group's consumers to reconnect after a leader
     * change. During that time, the leader may not know all of them. Returns empty if no reconnection is expected.
     */
    Optional<Duration> reconnectTimeLeft(String group) {
        Term now = term();
        long since = replicator.get(connectedGroupMetadataKey(group));
        Duration left = ClientRegistry.NEW_LEADER_GRACE.minusNanos(nanoClock.getAsLong() - now.startNanos);
        return since == 0 || since == now.number || left.isNegative() ? Optional.empty() : Optional.of(left);
    }

    /** The start time is that of the first call in the Raft term, so it never precedes this replica's election. */
    private synchronized Term term() {
        long number = replicator.term();
        if (number != term.number) {
            term = new Term(number, nanoClock.getAsLong());
            watchedGroups.clear();
            watchedGroups.addAll(storedGroups.get());
        }
        return term;
    }

    private static UUID broadcastModeMetadataKey(String group) {
        return PerUserLruCache.key("broadcasts", group).digest();
    }

    private static UUID kafkaMetadataKey(String group) {
        return PerUserLruCache.key("kafka", group).digest();
    }

    private static UUID shareMetadataKey(String group) {
        return PerUserLruCache.key("share", group).digest();
    }

    private static UUID connectedGroupMetadataKey(String group) {
        return PerUserLruCache.key("connected", group).digest();
    }
}
