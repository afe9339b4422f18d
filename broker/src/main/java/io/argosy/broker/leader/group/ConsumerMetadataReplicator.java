package io.argosy.broker.leader.group;

import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.LogWriteMeter;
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
 * Replicates small key-value records about consumers that read by offset, so that the next leader knows them
 * ({@link ConsumerMetadataTable}). A change is visible on this leader immediately, and is replicated in the background,
 * one Raft proposal at a time. If the cluster's feature level does not support these records, changes stay in memory
 * until the Raft term ends. Thread-safe; the lock is held only briefly, because network threads take it.
 */
public final class ConsumerMetadataReplicator {

    /** Dropping a change beyond this limit is harmless, because the consumer's next request makes it again. */
    private static final int PENDING_CHANGES_MAX = 10_000;

    private final ConsumerMetadataTable records;
    private final CommandProposer proposer;
    private final LeadershipView leadership;
    private final BooleanSupplier featureEnabled;
    private final Executor workers;
    private final InstantSource clock;
    private final LogWriteMeter logWrites;

    /** The unreplicated changes of {@link #pendingChangesTerm}, oldest first. */
    private final Map<UUID, UpdateConsumerMetadata.Change> pendingChanges = new LinkedHashMap<>();

    private long pendingChangesTerm;
    private boolean proposing;

    public ConsumerMetadataReplicator(
            ConsumerMetadataTable records,
            CommandProposer proposer,
            LeadershipView leadership,
            BooleanSupplier featureEnabled,
            Executor workers,
            InstantSource clock,
            LogWriteMeter logWrites) {
        this.logWrites = logWrites;
        this.records = records;
        this.proposer = proposer;
        this.leadership = leadership;
        this.featureEnabled = featureEnabled;
        this.workers = workers;
        this.clock = clock;
    }

    /** Returns whether the feature level allows replication. If not, a leader change loses the metadata. */
    public boolean isEnabled() {
        return featureEnabled.getAsBoolean();
    }

    public long term() {
        return leadership.view().term();
    }

    /** Returns the value of a record, or 0 if it does not exist. */
    public synchronized long get(UUID digest) {
        dropChangesOfEarlierTerm();
        UpdateConsumerMetadata.Change change = pendingChanges.get(digest);
        return change != null ? change.value() : records.get(digest);
    }

    /** Deletes the metadata record with this key, whichever user stored it. Has no effect on a follower. */
    public void remove(UUID digest) {
        put("", digest, 0);
    }

    /**
     * Stores a number under a key in the {@link ConsumerMetadataTable}. Has no effect on a follower. The key is a hash
     * of the fact to record, for example that a consumer group has pull consumers. The record belongs to {@code user};
     * a full table evicts the oldest record of the user who has the most.
     */
    public void put(String user, UUID digest, long value) {
        synchronized (this) {
            if (get(digest) == value || !leadership.view().isLeader()) {
                return;
            }
            pendingChanges.put(digest, new UpdateConsumerMetadata.Change(user, digest, value));
            if (pendingChanges.size() > PENDING_CHANGES_MAX) {
                dropOldChangesOfBusiestUser();
            }
        }
        logWrites.charge(user, LogWriteMeter.Kind.PROGRESS, LogWriteMeter.entryBytes(user));
        flush();
    }

    /** Returns whether all changes are replicated. */
    public synchronized boolean isIdle() {
        dropChangesOfEarlierTerm();
        return pendingChanges.isEmpty();
    }

    /** Proposes the unreplicated changes. Call this periodically, so that rejected proposals are retried. */
    public void flush() {
        List<UpdateConsumerMetadata.Change> changes;
        synchronized (this) {
            if (proposing || isIdle() || !isEnabled()) {
                return;
            }
            proposing = true;
            changes = pendingChanges.values().stream()
                    .limit(UpdateConsumerMetadata.CHANGES_MAX)
                    .toList();
        }
        proposer.propose(new UpdateConsumerMetadata(clock.millis(), changes), outcome -> {
            synchronized (this) {
                proposing = false;
                if (!outcome.isDone()) {
                    return;
                }
                changes.forEach(change -> pendingChanges.remove(change.keyDigest(), change));
            }
            workers.execute(this::flush);
        });
    }

    /** Drops the older half of that user's changes at once, to amortize the cost of finding the user. */
    private void dropOldChangesOfBusiestUser() {
        List<UpdateConsumerMetadata.Change> changes = Collections.max(
                pendingChanges.values().stream()
                        .collect(Collectors.groupingBy(UpdateConsumerMetadata.Change::owningUser))
                        .values(),
                Comparator.comparingInt(List::size));
        changes.subList(0, (changes.size() + 1) / 2).forEach(change -> pendingChanges.remove(change.keyDigest()));
    }

    private void dropChangesOfEarlierTerm() {
        long term = term();
        if (term != pendingChangesTerm) {
            pendingChangesTerm = term;
            pendingChanges.clear();
        }
    }
}
