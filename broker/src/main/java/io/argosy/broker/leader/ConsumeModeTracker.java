package io.argosy.broker.leader;

import io.argosy.broker.leader.consume.ConsumerMetadataReplicator;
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
 * Replicates two facts about each consumer group, so that the next leader knows them: whether the group broadcasts, and
 * since which Raft term it has had pull or remoting consumers connected. See docs/adr/0035.
 *
 * <p>The records are stored in a bounded table, and each counts against the user whose consumer caused it. Valid on the
 * leader; thread-safe. No lock is held while a record changes, because the change may propose a log entry.
 */
final class ConsumeModeTracker {

    private record Term(long number, long startNanos) {}

    private final ConsumerMetadataReplicator recorder;
    private final Supplier<List<String>> storedGroups;
    private final LongSupplier nanoClock;

    // Guarded by this.
    private Term term = new Term(0, 0);

    /**
     * The groups that may have a record of connected consumers, which must be removed once those consumers are gone.
     */
    private final Set<String> watched = new HashSet<>();

    ConsumeModeTracker(
            ConsumerMetadataReplicator recorder, Supplier<List<String>> storedGroups, LongSupplier nanoClock) {
        this.recorder = recorder;
        this.storedGroups = storedGroups;
        this.nanoClock = nanoClock;
    }

    /** Returns whether the group's most recent consumer broadcasts, even if that consumer has stopped. */
    boolean broadcasts(String group) {
        return recorder.get(broadcastKey(group)) != 0;
    }

    void setBroadcasts(String user, String group, boolean broadcasts) {
        recorder.put(user, broadcastKey(group), broadcasts ? 1 : 0);
    }

    /** Deletes both records of the group. */
    void forget(String group) {
        recorder.remove(broadcastKey(group));
        recorder.remove(connectedKey(group));
    }

    /** Records that the group has a pull or remoting consumer. */
    void connected(String user, String group) {
        long number = term().number;
        watch(group);
        UUID key = connectedKey(group);
        if (recorder.get(key) == 0) {
            recorder.put(user, key, number);
        }
    }

    private synchronized void watch(String group) {
        watched.add(group);
    }

    /**
     * Records that the given groups have pull or remoting consumers, and that this leader knows of none in other
     * groups.
     *
     * @param usersByGroup for each group, the user of one of those consumers
     */
    void onlyConnected(Map<String, String> usersByGroup) {
        usersByGroup.forEach((group, user) -> connected(user, group));
        Set<String> left;
        synchronized (this) {
            term();
            left = new HashSet<>(watched);
            left.removeAll(usersByGroup.keySet());
            watched.removeAll(left);
        }
        for (String group : left) {
            if (reconnectTimeLeft(group).isPresent()) {
                watch(group);
            } else {
                recorder.remove(connectedKey(group));
            }
        }
    }

    /**
     * Returns the time that the group's consumers still have to reconnect after a leader change. Until then, this
     * leader may not know all of them. Empty if no reconnection is expected.
     */
    Optional<Duration> reconnectTimeLeft(String group) {
        Term now = term();
        long since = recorder.get(connectedKey(group));
        Duration left = ClientRegistry.GRACE.minusNanos(nanoClock.getAsLong() - now.startNanos);
        return since == 0 || since == now.number || left.isNegative() ? Optional.empty() : Optional.of(left);
    }

    /**
     * Returns the current term. Its start time is taken at its first use, which is never before this replica became the
     * leader.
     */
    private synchronized Term term() {
        long number = recorder.term();
        if (number != term.number) {
            term = new Term(number, nanoClock.getAsLong());
            watched.clear();
            watched.addAll(storedGroups.get());
        }
        return term;
    }

    private static UUID broadcastKey(String group) {
        return PerUserLruCache.key("broadcasts", group).digest();
    }

    private static UUID connectedKey(String group) {
        return PerUserLruCache.key("connected", group).digest();
    }
}
