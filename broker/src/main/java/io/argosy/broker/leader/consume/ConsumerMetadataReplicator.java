package io.argosy.broker.leader.consume;

import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.state.command.UpdateConsumerMetadata;
import io.argosy.broker.state.group.ConsumerMetadataTable;
import java.time.InstantSource;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Replicates the facts about pull and remoting consumers that the next leader needs ({@link ConsumerMetadataTable}). A change
 * is visible on this leader immediately, and is replicated in the background with one proposal in flight. If the
 * feature level does not support these records, changes stay in memory until the term ends. Thread-safe: network
 * threads and workers hold the lock for one lookup.
 */
public final class ConsumerMetadataReplicator {

    /** Maximum number of pending changes. The consumer's next request repeats a change that was dropped. */
    private static final int PENDING_MAX = 10_000;

    private final ConsumerMetadataTable records;
    private final CommandProposer proposer;
    private final LeadershipView leadership;
    private final BooleanSupplier featureOn;
    private final Executor workers;
    private final InstantSource clock;

    /** The changes made in {@link #pendingTerm} that are not applied yet, oldest first. */
    private final Map<UUID, UpdateConsumerMetadata.Change> pending = new LinkedHashMap<>();

    private long pendingTerm;
    private boolean proposing;

    public ConsumerMetadataReplicator(
            ConsumerMetadataTable records,
            CommandProposer proposer,
            LeadershipView leadership,
            BooleanSupplier featureOn,
            Executor workers,
            InstantSource clock) {
        this.records = records;
        this.proposer = proposer;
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

    /** Returns the value of a record, or 0 if it does not exist. */
    public synchronized long get(UUID digest) {
        dropChangesOfEarlierTerm();
        UpdateConsumerMetadata.Change change = pending.get(digest);
        return change != null ? change.value() : records.get(digest);
    }

    /** Deletes a record of any user. Has no effect on a follower. */
    public void remove(UUID digest) {
        put("", digest, 0);
    }

    /**
     * Sets a record. It counts against this user when the table is full and must evict records. Has no effect on a
     * follower.
     */
    public void put(String user, UUID digest, long value) {
        synchronized (this) {
            if (get(digest) == value || !leadership.view().self()) {
                return;
            }
            pending.put(digest, new UpdateConsumerMetadata.Change(user, digest, value));
            if (pending.size() > PENDING_MAX) {
                dropOldChangesOfBusiestUser();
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
        List<UpdateConsumerMetadata.Change> changes;
        synchronized (this) {
            if (proposing || isIdle() || !isReplicated()) {
                return;
            }
            proposing = true;
            changes = pending.values().stream()
                    .limit(UpdateConsumerMetadata.CHANGES_MAX)
                    .toList();
        }
        proposer.propose(new UpdateConsumerMetadata(clock.millis(), changes), outcome -> {
            synchronized (this) {
                proposing = false;
                if (!outcome.isDone()) {
                    return;
                }
                changes.forEach(change -> pending.remove(change.digest(), change));
            }
            workers.execute(this::flush);
        });
    }

    /**
     * Frees space by dropping the older half of the pending changes of the user who has the most. Dropping many at a
     * time amortizes the cost of finding that user.
     */
    private void dropOldChangesOfBusiestUser() {
        List<UpdateConsumerMetadata.Change> changes = Collections.max(
                pending.values().stream()
                        .collect(Collectors.groupingBy(UpdateConsumerMetadata.Change::owner))
                        .values(),
                Comparator.comparingInt(List::size));
        changes.subList(0, (changes.size() + 1) / 2).forEach(change -> pending.remove(change.digest()));
    }

    private void dropChangesOfEarlierTerm() {
        long term = term();
        if (term != pendingTerm) {
            pendingTerm = term;
            pending.clear();
        }
    }
}
