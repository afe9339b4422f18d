package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.access.NamespaceReserves;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.Offloading;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.RaftNode;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Computes the {@link SpacePolicy} from this replica's state, and holds the latest one. Any thread may call it. Unless noted, its
 * methods may block on the disk.
 */
public final class SpaceMonitor {

    private static final Logger log = LoggerFactory.getLogger(SpaceMonitor.class);

    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final ReplicaCapacities capacities;
    private final ReplicatedState state;
    private final TopicBacklogs backlogs;
    private final LogCapacity capacity;

    // Until the first measurement, the limits reject nothing.
    private volatile long localLimitBytes = Long.MAX_VALUE / 4;
    private final AtomicLong poolBytes = new AtomicLong(-1);

    private volatile NamespaceReserves namespaces = NamespaceReserves.NONE;
    private volatile Optional<SpacePolicy> latestPolicy = Optional.empty();
    private volatile long deferredLimitBytes;

    // Used only by the thread that calls refreshIfDue.
    private boolean wasLeading;
    private long lastRefreshNanos;

    /** Creates the monitor. Call it before the first entry is applied. */
    public SpaceMonitor(
            RaftNode raft, ReplicatedState state, TopicBacklogs backlogs, RetentionConfig config, InstantSource clock) {
        this.capacities = new ReplicaCapacities(raft, state, config, clock);
        this.state = state;
        this.backlogs = backlogs;
        this.capacity = config.capacity();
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

    ReplicaCapacities capacities() {
        return capacities;
    }

    /** Measures the limits now. */
    public StorageLimits limits() {
        return updateLimits(capacities.measure().capacity().limitBytes());
    }

    private StorageLimits updateLimits(long limit) {
        localLimitBytes = limit;
        // A limit that follows the free disk space changes all the time, so the pool shrinks only after it has fallen
        // by a fifth.
        long regular = StorageLimits.poolBytesFor(offloading().storageLimitBytes(limit));
        poolBytes.updateAndGet(previous ->
                capacity.isFixed() ? regular : Math.max(regular, Math.min(previous, regular + regular / 4)));
        return lastLimits();
    }

    /** Returns the limits as last measured. Does not block. */
    public StorageLimits lastLimits() {
        long pool = poolBytes.get();
        return new StorageLimits(
                offloading().storageLimitBytes(localLimitBytes),
                pool < 0 ? TopicLimits.RESERVE_BYTES_MAX : pool,
                namespaces,
                state.features().isOn(Feature.HISTORY_FILES),
                localLimitBytes);
    }

    private Offloading offloading() {
        return state.history().manifest().offloading();
    }

    /** Returns the policy that the leader refreshes every few seconds; empty on a follower. Does not block. */
    public Optional<SpacePolicy> latestPolicy() {
        return latestPolicy;
    }

    /**
     * Measures all topics now. Call it only on the leader. The policy has the limit that the leader
     * must store, which is a lower {@code raft.maxBytes} even during its grace period, if that does no harm.
     */
    public SpacePolicy refresh() {
        return refreshWith(backlogs.measureAll());
    }

    /** Like {@link #refresh}, but first reads the origins of all dead letters and retries, which can take minutes after a restart. */
    SpacePolicy refreshWithAllOrigins(BooleanSupplier isWanted) {
        List<TopicBacklog> all = backlogs.measureAll();
        return refreshWith(backlogs.origins().examineRemaining(all, isWanted) ? backlogs.measureAll() : all);
    }

    private SpacePolicy refreshWith(List<TopicBacklog> all) {
        ReplicaCapacities.Measurement measured = capacities.measure();
        StorageLimits limits = updateLimits(measured.capacity().limitBytes());
        SpacePolicy policy = new SpacePolicy(limits, all);
        long targetBytes = measured.targetLimitBytes();
        long deferredBytes = 0;
        if (targetBytes < limits.localLimitBytes()) {
            LimitReduction reduction = reductionTo(targetBytes, all);
            Optional<String> harm = reduction.harm();
            if (harm.isEmpty()) {
                policy = reduction.policy();
            } else {
                deferredBytes = targetBytes;
                warnOnce(targetBytes, harm.get());
            }
        }
        deferredLimitBytes = deferredBytes;
        latestPolicy = Optional.of(policy).filter(any -> hasSizes());
        return policy;
    }

    boolean hasPeerReader(TopicView topic) {
        return backlogs.hasPeerReader(topic);
    }

    /** Measures one topic now; empty if it is deleted. */
    Optional<TopicBacklog> backlogOf(int topicId) {
        return state.topics().topic(topicId).map(backlogs::backlogOf);
    }

    private LimitReduction reductionTo(long bytes, List<TopicBacklog> all) {
        return new LimitReduction(policyWith(offloading(), bytes, all));
    }

    private SpacePolicy policyWith(Offloading offloading, long localBytes, List<TopicBacklog> all) {
        long bytes = offloading.storageLimitBytes(localBytes);
        return new SpacePolicy(
                new StorageLimits(
                        bytes,
                        StorageLimits.poolBytesFor(bytes),
                        namespaces,
                        state.features().isOn(Feature.HISTORY_FILES),
                        localBytes),
                all);
    }

    /** Returns why other settings of offloading would delete messages or reject sends; empty if they are harmless. */
    public Optional<String> harmOf(Offloading wanted) {
        long localBytes = limits().localLimitBytes();
        if (wanted.localLogBytes() > wanted.localLogBytesWithin(localBytes)) {
            return Optional.of(
                    "the local log can be at most " + ByteSizes.format(wanted.localLogBytesWithin(localBytes))
                            + ", a quarter of what the replicas can hold. Lower --local-log, or raise raft.maxBytes");
        }
        List<TopicBacklog> all = backlogs.measureAll();
        SpacePolicy before = policyWith(offloading(), localBytes, all);
        SpacePolicy after = policyWith(wanted, localBytes, all);
        long keptBytes =
                (long) (StorageThresholds.THRESHOLDS.retained() * after.limits().limitBytes());
        String remedy = ". Shorten the retention or truncate topics first, or raise "
                + (wanted.enabled() ? "--limit" : "raft.maxBytes");
        // Delayed and transactional messages count once they are due.
        long storedBytes = after.retainedBytes()
                + all.stream().mapToLong(TopicBacklog::pendingBytes).sum();
        if (after.limits().limitBytes() < before.limits().limitBytes() && storedBytes > keptBytes) {
            return Optional.of("it retains " + ByteSizes.format(storedBytes) + " of messages, but a storage limit of "
                    + ByteSizes.format(after.limits().limitBytes()) + " keeps only "
                    + ByteSizes.format(keptBytes) + remedy);
        }
        for (TopicBacklog backlog : all) {
            if (rejectsSends(after, backlog) && !rejectsSends(before, backlog)) {
                return Optional.of("topic " + backlog.topic().name() + " would exceed its share of "
                        + ByteSizes.format(after.shareBytes(backlog)) + ", and reject sends"
                        + (Offloading.appliesTo(backlog.topic())
                                ? remedy
                                : ". Compacted topics stay on the replicas, so raise raft.maxBytes"));
            }
        }
        return Optional.empty();
    }

    private static boolean rejectsSends(SpacePolicy policy, TopicBacklog backlog) {
        return policy.sendLimitOf(backlog)
                .filter(limit -> limit.freeBytes() <= 0)
                .isPresent();
    }

    private void warnOnce(long targetBytes, String harm) {
        if (targetBytes != deferredLimitBytes) {
            log.warn(
                    "a lower raft.maxBytes applies only an hour after the change, because {}. To prevent that, raise"
                            + " raft.maxBytes and run 'argosy raft reload' for each replica limitBytes={} lowerBytes={}",
                    harm,
                    localLimitBytes,
                    targetBytes);
        }
    }

    /** Returns the lower limit that the last policy has left to the end of its grace period, or 0. Does not block. */
    long deferredLimitBytes() {
        return deferredLimitBytes;
    }

    /** Describes what a storage limit would do to messages that are still needed, and when; empty if it is harmless or no reduction. */
    public Optional<String> warningForLimit(long bytes) {
        if (bytes >= limits().localLimitBytes() || !state.features().isOn(Feature.HISTORY_FILES)) {
            return Optional.empty();
        }
        String time = state.features().isOn(Feature.STORAGE_LIMIT)
                ? ". The current limit stays for an hour after most replicas have the lower one; raise raft.maxBytes"
                        + " within that hour to undo the change"
                : ". Below feature level 22, the lower limit has no grace period";
        return reductionTo(bytes, backlogs.measureAll()).harm().map(harm -> harm + time);
    }

    /** Returns the policy for display, on any replica. It uses {@link TopicBacklogs#recentBacklogs}. */
    public SpacePolicy recentPolicy() {
        return new SpacePolicy(limits(), backlogs.recentBacklogs());
    }

    /** Returns whether the feature level lets the state count the bytes of topics. Does not block. */
    boolean hasSizes() {
        return state.features().isOn(Feature.RESERVES);
    }

    /** Keeps {@link #latestPolicy} up to date. Call it about twice a second, from one thread. */
    public void refreshIfDue(boolean leading, long nowNanos) {
        if (leading == wasLeading && Math.abs(nowNanos - lastRefreshNanos) < REFRESH_NANOS) {
            return;
        }
        wasLeading = leading;
        lastRefreshNanos = nowNanos;
        if (leading && hasSizes()) {
            // Retention may be waiting for the settings of a peer, and a lower limit needs its warning meanwhile.
            var _ = refreshWith(backlogs.recentBacklogs());
        } else {
            // Followers track the limits too, so that a new leader knows them at once.
            var _ = limits();
            latestPolicy = Optional.empty();
        }
    }
}
