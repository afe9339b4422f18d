package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.access.NamespaceReserves;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.RaftNode;
import io.argosy.raft.RaftStatus;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntToLongFunction;
import java.util.function.LongSupplier;

/**
 * Computes the {@link ReserveAllocation} from this replica's state, and holds the latest one. Any thread may call it.
 * Unless noted, its methods may block on the disk.
 */
public final class ReserveAllocator {

    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long UNMEASURED = -1;

    private final RaftNode raft;
    private final ReplicatedState state;
    private final TopicBacklogs backlogs;
    private final LogCapacity capacity;
    private final IntToLongFunction savedMessageBytesOfTopic;
    private final LongSupplier totalSavedMessageBytes;

    private final AtomicLong poolBytes = new AtomicLong(UNMEASURED);
    private volatile NamespaceReserves namespaces = NamespaceReserves.NONE;
    private volatile ReserveAllocation latestAllocation = ReserveAllocation.NONE;

    // Used only by the thread that calls refreshIfDue.
    private boolean wasLeading;
    private long lastRefreshNanos;

    /**
     * Creates the allocator. Call it before the first entry is applied.
     *
     * @param savedMessageBytesOfTopic returns the size of a topic's saved messages, given its ID
     * @param totalSavedMessageBytes returns the size of all saved messages
     */
    public ReserveAllocator(
            RaftNode raft,
            ReplicatedState state,
            TopicBacklogs backlogs,
            LogCapacity capacity,
            IntToLongFunction savedMessageBytesOfTopic,
            LongSupplier totalSavedMessageBytes) {
        this.raft = raft;
        this.state = state;
        this.backlogs = backlogs;
        this.capacity = capacity;
        this.savedMessageBytesOfTopic = savedMessageBytesOfTopic;
        this.totalSavedMessageBytes = totalSavedMessageBytes;
        state.settings().onChange(this::readNamespaces);
        readNamespaces();
    }

    private void readNamespaces() {
        namespaces = state.settings().current().map(NamespaceReserves::of).orElse(NamespaceReserves.NONE);
    }

    /** Returns the namespaces and their limits. Does not block. */
    public NamespaceReserves namespaces() {
        return namespaces;
    }

    /** Returns the current size of the reserve pool. */
    public long poolBytes() {
        RaftStatus status = raft.status();
        // Count the saved messages as free space. Otherwise saving them would shrink the pool that they must fit into.
        long logBytesMax = capacity.logBytesMax(
                status.logBytes(), status.spareSegmentBytes() + totalSavedMessageBytes.getAsLong());
        return poolBytes.updateAndGet(previous -> capacity.isFixed()
                ? ReservePool.poolBytesFor(logBytesMax)
                : ReservePool.poolBytesWithHysteresis(logBytesMax, previous));
    }

    /** Returns the pool as last measured, without blocking. Until the first measurement, it has its maximum size. */
    public ReservePool lastPool() {
        long bytes = poolBytes.get();
        return new ReservePool(bytes == UNMEASURED ? TopicLimits.RESERVE_BYTES_MAX : bytes, namespaces);
    }

    /** Returns {@link ReservePool#backlogBytesSavableFromTrim} for the given backlogs of all topics. */
    public long backlogBytesSavableFromTrim(TopicView topic, long reserveBytes, List<TopicBacklog> all) {
        return new ReservePool(poolBytes(), namespaces)
                .backlogBytesSavableFromTrim(topic, reserveBytes, all, spareBytesBeyondReserves());
    }

    private long spareBytesBeyondReserves() {
        RaftStatus status = raft.status();
        return capacity.spareBytesBeyondReserves(
                status.logBytes(), status.spareSegmentBytes() + totalSavedMessageBytes.getAsLong());
    }

    /**
     * Returns the last allocation that was computed, without blocking. The leader refreshes it every few seconds. On a
     * follower, it is {@link ReserveAllocation#NONE}.
     */
    public ReserveAllocation latestAllocation() {
        return latestAllocation;
    }

    /** Measures all topics now and allocates the pool. A trim must use this method. Call it only on the leader. */
    public ReserveAllocation refresh() {
        ReserveAllocation allocation = allocate(backlogs.measureAll());
        latestAllocation = allocation;
        return allocation;
    }

    /** Allocates the pool for display, on any replica. It uses {@link TopicBacklogs#recentBacklogs}. */
    public ReserveAllocation recentAllocation() {
        return allocate(backlogs.recentBacklogs());
    }

    /** Keeps {@link #latestAllocation} up to date. Call it about twice a second, from one thread. */
    public void refreshIfDue(boolean leading, long nowNanos) {
        if (leading == wasLeading && Math.abs(nowNanos - lastRefreshNanos) < REFRESH_NANOS) {
            return;
        }
        wasLeading = leading;
        lastRefreshNanos = nowNanos;
        // Followers track the size of the pool too, so that it does not shrink when the leader changes.
        var unused = poolBytes();
        latestAllocation =
                leading && state.features().isOn(Feature.RESERVES) ? recentAllocation() : ReserveAllocation.NONE;
    }

    private ReserveAllocation allocate(List<TopicBacklog> measured) {
        return state.features().isOn(Feature.RESERVES)
                ? new ReservePool(poolBytes(), namespaces)
                        .allocate(measured, savedMessageBytesOfTopic, spareBytesBeyondReserves())
                : ReserveAllocation.withoutReservePool(measured);
    }
}
