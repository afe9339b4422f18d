package io.argosy.broker.consume;

import io.argosy.broker.command.RecordConsumers;
import io.argosy.broker.group.ConsumerRecords;
import io.argosy.broker.leader.Leadership;
import io.argosy.broker.leader.Proposals;
import io.argosy.broker.leader.RecentEntries;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/**
 * The leader's view of the {@link ConsumerRecords}. A change is visible at once and is replicated in the background,
 * with one proposal in flight. Below the feature level, changes stay in memory and end with the term. Thread-safe:
 * network threads and workers hold the lock for one lookup.
 */
public final class ConsumerRecorder {

    /** Beyond this number the oldest change is dropped. The consumer's next request repeats it. */
    private static final int PENDING_MAX = 10_000;

    private final ConsumerRecords records;
    private final Proposals proposals;
    private final Leadership leadership;
    private final BooleanSupplier featureOn;
    private final Executor workers;
    private final InstantSource clock;

    /** Changes of {@link #pendingTerm} that are not applied yet, the oldest first. */
    private final Map<RecentEntries.Key, Long> pending = new LinkedHashMap<>();

    private long pendingTerm;
    private boolean proposing;

    public ConsumerRecorder(
            ConsumerRecords records,
            Proposals proposals,
            Leadership leadership,
            BooleanSupplier featureOn,
            Executor workers,
            InstantSource clock) {
        this.records = records;
        this.proposals = proposals;
        this.leadership = leadership;
        this.featureOn = featureOn;
        this.workers = workers;
        this.clock = clock;
    }

    /** Returns whether the next leader will know the records. */
    boolean isReplicated() {
        return featureOn.getAsBoolean();
    }

    /** Returns the current Raft term. */
    public long term() {
        return leadership.view().term();
    }

    /** Returns 0 if there is no such record. */
    public synchronized long get(RecentEntries.Key key) {
        dropChangesOfEarlierTerm();
        Long value = pending.get(key);
        return value != null ? value : records.get(key.user(), key.digest());
    }

    /** Sets a record, or deletes it if the value is 0. Has no effect on a follower. */
    public void put(RecentEntries.Key key, long value) {
        synchronized (this) {
            if (get(key) == value || !leadership.view().self()) {
                return;
            }
            pending.put(key, value);
            if (pending.size() > PENDING_MAX) {
                pending.remove(pending.keySet().iterator().next());
            }
        }
        flush();
    }

    /** Returns whether all changes are replicated. */
    public synchronized boolean isIdle() {
        dropChangesOfEarlierTerm();
        return pending.isEmpty();
    }

    /** Proposes the pending changes. Call it regularly, to retry after the log has rejected a proposal. */
    public void flush() {
        List<RecordConsumers.Change> changes;
        synchronized (this) {
            if (proposing || isIdle() || !isReplicated()) {
                return;
            }
            proposing = true;
            changes = pending.entrySet().stream()
                    .limit(RecordConsumers.CHANGES_MAX)
                    .map(each -> new RecordConsumers.Change(
                            each.getKey().user(), each.getKey().digest(), each.getValue()))
                    .toList();
        }
        proposals.propose(new RecordConsumers(clock.millis(), changes), outcome -> {
            synchronized (this) {
                proposing = false;
                if (!outcome.isDone()) {
                    return;
                }
                changes.forEach(change ->
                        pending.remove(new RecentEntries.Key(change.owner(), change.digest()), change.value()));
            }
            workers.execute(this::flush);
        });
    }

    private void dropChangesOfEarlierTerm() {
        long term = term();
        if (term != pendingTerm) {
            pendingTerm = term;
            pending.clear();
        }
    }
}
