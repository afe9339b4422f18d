package io.argosy.broker.leader.leases;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Batches changes of consumer progress, such as leases and acknowledgements, into Raft log entries. Only one entry is
 * in flight at a time, and new changes are collected for the next. The changes are thus committed in the order in which
 * the leader made them, and a thousand acknowledgements can share one entry. Runs on the event loop.
 *
 * <p>If the log temporarily rejects an entry, the same entry is retried, so the leader never has to undo a change
 * during its term. Callers that wait for the commit are told after a timeout that the log is busy.
 */
public final class ProgressReplicator {

    private static final Outcome<?> DONE = new Outcome.Done<>(true);
    public static final Outcome<?> NOT_LEADER = new Outcome.NotLeader<>(Optional.empty());

    /** At no more than about 100 bytes each, this many changes stay far below the entry size limit. */
    private static final int CHANGES_PER_ENTRY = 20_000;

    /** A change with an error text counts as this many changes, because the text can have up to 900 bytes. */
    private static final int FAILURE_TEXT_CHANGE_WEIGHT = 10;

    /** This much metadata of an offset commit counts as one more change. */
    private static final int METADATA_CHARS_PER_CHANGE = 30;

    private static final long SHARED_COMMIT_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final CommandProposer proposer;
    private final EventLoop loop;
    private final InstantSource clock;

    private List<QueueChange> pendingChanges = new ArrayList<>();
    private int pendingMetadataWeight;
    private Set<String> pendingGroups = new LinkedHashSet<>();
    private List<Consumer<Outcome<?>>> pendingListeners = new ArrayList<>();
    private Optional<InFlightEntry> inFlight = Optional.empty();
    private Optional<EventLoop.Timer> lingerTimer = Optional.empty();
    private boolean urgent;

    /** The earliest time for the next entry that only listeners of {@link #onSharedCommit} wait for. */
    private long nextSharedCommitNanos;

    private Optional<Runnable> idleCallback = Optional.empty();
    private Runnable onCommitUncertain = () -> {};

    public ProgressReplicator(CommandProposer proposer, EventLoop loop, InstantSource clock) {
        this.proposer = proposer;
        this.loop = loop;
        this.clock = clock;
        this.nextSharedCommitNanos = loop.nanoTime();
    }

    /** Sets the listener for an uncertain commit, after which memory may differ from the replicated state. */
    public void onCommitUncertain(Runnable listener) {
        onCommitUncertain = listener;
    }

    /** Queues a change for the next entry, proposed within {@link ConsumeConfig#LEASE_REPLICATION_LINGER}. */
    public void enqueue(GroupQueueKey queue, ProgressChange change) {
        add(queue, change);
        startLingerTimer();
    }

    void createGroup(String group) {
        pendingGroups.add(group);
        startLingerTimer();
    }

    /** Queues a change that is proposed as soon as no other progress entry is in flight. */
    public void enqueueUrgently(GroupQueueKey queue, ProgressChange change) {
        add(queue, change);
        urgent = true;
    }

    private void add(GroupQueueKey queue, ProgressChange change) {
        pendingMetadataWeight += metadataWeight(change);
        int last = pendingChanges.size() - 1;
        Optional<ProgressChange> joined =
                last >= 0 && pendingChanges.get(last).queue().equals(queue)
                        ? pendingChanges.get(last).change().merge(change)
                        : Optional.empty();
        joined.ifPresentOrElse(
                both -> pendingChanges.set(last, new QueueChange(queue, both)),
                () -> pendingChanges.add(new QueueChange(queue, change)));
    }

    /**
     * Calls the listener once all consumer progress changes made so far are committed, or immediately if they already
     * are. If the listener gets the outcome {@code Busy}, the changes are still being retried, and take effect unless
     * the leader changes.
     */
    public void onCommit(Consumer<Outcome<?>> listener) {
        if (pendingChanges.isEmpty() && pendingGroups.isEmpty()) {
            if (inFlight.isPresent()) {
                inFlight.get().callbacks.add(listener);
            } else {
                listener.accept(DONE);
            }
            return;
        }
        urgent = true;
        pendingListeners.add(listener);
    }

    /** Like {@link #onCommit}, but under load waits up to 5 ms, so that more requests share an fsync. */
    public void onSharedCommit(Consumer<Outcome<?>> listener) {
        if (pendingChanges.isEmpty() || loop.nanoTime() - nextSharedCommitNanos >= 0) {
            onCommit(listener);
            return;
        }
        if (pendingListeners.isEmpty()) {
            proposeAt(nextSharedCommitNanos);
        }
        pendingListeners.add(listener);
    }

    /** Returns the retryable error for requests that arrive while {@link #isOverloaded} is true. */
    public static BrokerError overloadError() {
        return BrokerError.retryLater("too many changes are waiting to be replicated");
    }

    public boolean isOverloaded() {
        return pendingChanges.size() + pendingMetadataWeight >= ConsumeConfig.PENDING_UPDATES_MAX;
    }

    /**
     * Proposes the collected consumer progress changes as one log entry, unless their batching delay is still running
     * or another entry is in flight. Called at the end of each event loop iteration.
     */
    public void flush() {
        if (urgent && inFlight.isEmpty()) {
            propose();
        }
    }

    /** Discards the unproposed changes after a loss of leadership. */
    void discardPending() {
        pendingMetadataWeight = 0;
        pendingChanges = new ArrayList<>();
        pendingGroups = new LinkedHashSet<>();
        urgent = false;
        lingerTimer.ifPresent(EventLoop.Timer::cancel);
        lingerTimer = Optional.empty();
        inFlight.ifPresent(entry -> entry.abandoned = true);
        takeCallbacks().forEach(callback -> callback.accept(NOT_LEADER));
    }

    /** Runs the action once no progress entry is in flight, so a re-elected leader can await its old proposal. */
    void whenIdle(Runnable action) {
        if (inFlight.isEmpty()) {
            action.run();
        } else {
            idleCallback = Optional.of(action);
        }
    }

    private void startLingerTimer() {
        if (lingerTimer.isEmpty()) {
            proposeAt(loop.nanoTime() + ConsumeConfig.LEASE_REPLICATION_LINGER.toNanos());
        }
    }

    private void proposeAt(long nanoTime) {
        lingerTimer.ifPresent(EventLoop.Timer::cancel);
        lingerTimer = Optional.of(loop.scheduleAt(nanoTime, () -> {
            lingerTimer = Optional.empty();
            urgent = true;
        }));
    }

    private void propose() {
        lingerTimer.ifPresent(EventLoop.Timer::cancel);
        lingerTimer = Optional.empty();
        urgent = false;
        // A single listener shows that there is nothing to share.
        nextSharedCommitNanos = loop.nanoTime() + (pendingListeners.size() > 1 ? SHARED_COMMIT_INTERVAL_NANOS : 0);
        List<QueueChange> changes = pendingChanges;
        pendingChanges = new ArrayList<>();
        int fitting = countChangesFittingOneEntry(changes);
        if (fitting < changes.size()) {
            int end = entrySplitIndex(changes, fitting);
            pendingChanges.addAll(changes.subList(end, changes.size()));
            changes = changes.subList(0, end);
            urgent = true;
        }
        changes.forEach(proposed -> pendingMetadataWeight -= metadataWeight(proposed.change()));
        UpdateConsumerProgress command =
                new UpdateConsumerProgress(clock.millis(), List.copyOf(pendingGroups), changes);
        pendingGroups = new LinkedHashSet<>();
        // If some changes did not fit in this log entry, the commit listeners keep waiting for the later entry that
        // contains the last of them.
        List<Consumer<Outcome<?>>> callbacks = pendingChanges.isEmpty() ? takeCallbacks() : new ArrayList<>();
        InFlightEntry entry = new InFlightEntry(command.encode(), callbacks, loop.nanoTime());
        inFlight = Optional.of(entry);
        send(entry);
    }

    private static int metadataWeight(ProgressChange change) {
        return change instanceof CommittedOffset commit ? commit.metadata().length() / METADATA_CHARS_PER_CHANGE : 0;
    }

    private static int countChangesFittingOneEntry(List<QueueChange> changes) {
        int count = 0;
        for (int weight = 0; weight < CHANGES_PER_ENTRY && count < changes.size(); count++) {
            boolean hasText = changes.get(count).change() instanceof ProgressChange.Leased leased
                    && !leased.lease().failure().isEmpty();
            weight += hasText
                    ? FAILURE_TEXT_CHANGE_WEIGHT
                    : 1 + metadataWeight(changes.get(count).change());
        }
        return count;
    }

    /**
     * Returns the index at which to split the progress changes between this log entry and the next. An offset reset and
     * the following changes to the same queue must be committed atomically. If the split would separate them, it is
     * moved to before the reset.
     */
    private static int entrySplitIndex(List<QueueChange> changes, int fitting) {
        GroupQueueKey queue = changes.get(fitting).queue();
        for (int i = fitting; i > 0 && changes.get(i).queue().equals(queue); i--) {
            if (changes.get(i).change() instanceof ProgressChange.OffsetReset) {
                return i;
            }
        }
        return fitting;
    }

    private void send(InFlightEntry entry) {
        proposer.propose(entry.payload, Object.class, outcome -> loop.execute(() -> onOutcome(entry, outcome)));
    }

    private void onOutcome(InFlightEntry entry, Outcome<?> outcome) {
        if (outcome.isBusy() && !entry.abandoned) {
            loop.scheduleAt(loop.nanoTime() + RETRY_NANOS, () -> retry(entry, outcome));
            return;
        }
        inFlight = Optional.empty();
        entry.finish(outcome.isBusy() ? NOT_LEADER : outcome);
        if (!entry.abandoned && !outcome.isDone()) {
            onCommitUncertain.run();
        }
        Optional<Runnable> waiting = idleCallback;
        idleCallback = Optional.empty();
        waiting.ifPresent(Runnable::run);
    }

    private void retry(InFlightEntry entry, Outcome<?> later) {
        if (entry.abandoned) {
            onOutcome(entry, NOT_LEADER);
            return;
        }
        if (loop.nanoTime() - entry.sinceNanos > ConsumeConfig.LOG_BUSY_TIMEOUT.toNanos()) {
            entry.finish(later);
            takeCallbacks().forEach(callback -> callback.accept(later));
        }
        send(entry);
    }

    private List<Consumer<Outcome<?>>> takeCallbacks() {
        List<Consumer<Outcome<?>>> callbacks = pendingListeners;
        pendingListeners = new ArrayList<>();
        return callbacks;
    }

    private static final class InFlightEntry {

        private final ByteBuffer payload;
        private List<Consumer<Outcome<?>>> callbacks;
        private final long sinceNanos;
        private boolean abandoned;

        InFlightEntry(ByteBuffer payload, List<Consumer<Outcome<?>>> callbacks, long sinceNanos) {
            this.payload = payload;
            this.callbacks = callbacks;
            this.sinceNanos = sinceNanos;
        }

        void finish(Outcome<?> outcome) {
            List<Consumer<Outcome<?>>> toNotify = callbacks;
            callbacks = new ArrayList<>();
            toNotify.forEach(callback -> callback.accept(outcome));
        }
    }
}
