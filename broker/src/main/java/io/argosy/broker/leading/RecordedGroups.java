package io.argosy.broker.leading;

import io.argosy.broker.consume.ConsumerRecorder;
import io.argosy.broker.leader.RecentEntries;
import io.argosy.broker.session.ClientRegistry;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The two consumer records of a consumer group: whether it broadcasts, and the term since which it has had pull or
 * remoting consumers connected. See docs/adr/0035. Valid on the leader; thread-safe. No lock is held while a record
 * changes, because that may propose.
 */
final class RecordedGroups {

    /** Not a valid user name, so the records of consumer groups have their own share of the table. */
    private static final String OWNER = "consumer groups";

    private record Term(long number, long startNanos) {}

    private final ConsumerRecorder recorder;
    private final Supplier<List<String>> storedGroups;
    private final LongSupplier nanoClock;

    // Guarded by this.
    private Term term = new Term(0, 0);

    /** The groups that may be recorded as connected. */
    private final Set<String> watched = new HashSet<>();

    RecordedGroups(ConsumerRecorder recorder, Supplier<List<String>> storedGroups, LongSupplier nanoClock) {
        this.recorder = recorder;
        this.storedGroups = storedGroups;
        this.nanoClock = nanoClock;
    }

    /** Returns whether the group's most recent consumer broadcasts, even if that consumer has stopped. */
    boolean broadcasts(String group) {
        return recorder.get(broadcastKey(group)) != 0;
    }

    void setBroadcasts(String group, boolean broadcasts) {
        recorder.put(broadcastKey(group), broadcasts ? 1 : 0);
    }

    /** Records that the group has a pull or remoting consumer. */
    void connected(String group) {
        long number = term().number;
        synchronized (this) {
            watched.add(group);
        }
        RecentEntries.Key key = connectedKey(group);
        if (recorder.get(key) == 0) {
            recorder.put(key, number);
        }
    }

    /** Records that exactly these groups have pull or remoting consumers, as far as this leader knows. */
    void onlyConnected(Set<String> groups) {
        groups.forEach(this::connected);
        Set<String> left;
        synchronized (this) {
            term();
            left = new HashSet<>(watched);
            left.removeAll(groups);
            watched.removeAll(left);
        }
        for (String group : left) {
            if (reconnectTimeLeft(group).isPresent()) {
                connected(group);
            } else {
                recorder.put(connectedKey(group), 0);
            }
        }
    }

    /** Returns how much longer consumers that were connected to an earlier leader may be unknown to this one. */
    Optional<Duration> reconnectTimeLeft(String group) {
        Term now = term();
        long since = recorder.get(connectedKey(group));
        Duration left = ClientRegistry.GRACE.minusNanos(nanoClock.getAsLong() - now.startNanos);
        return since == 0 || since == now.number || left.isNegative() ? Optional.empty() : Optional.of(left);
    }

    /** A term is timed from its first use, which is never before this replica began to lead. */
    private synchronized Term term() {
        long number = recorder.term();
        if (number != term.number) {
            term = new Term(number, nanoClock.getAsLong());
            watched.clear();
            watched.addAll(storedGroups.get());
        }
        return term;
    }

    private static RecentEntries.Key broadcastKey(String group) {
        return RecentEntries.keyOfUser(OWNER, "broadcasts", group);
    }

    private static RecentEntries.Key connectedKey(String group) {
        return RecentEntries.keyOfUser(OWNER, "connected", group);
    }
}
