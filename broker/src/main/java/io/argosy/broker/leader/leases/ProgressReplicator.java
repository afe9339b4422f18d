package io.argosy.broker.leader.leases;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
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
 * Batches consumer progress changes into log entries. While one entry is in flight, changes collect for the next, so
 * they are committed in the order of the leader's decisions and a thousand acknowledgements can share one entry. Runs
 * on the event loop.
 *
 * <p>If the log is busy, the same entry is retried, so the leader never has to undo a decision during its term. Waiting
 * callers are notified after a timeout.
 */
public final class ProgressReplicator {

    private static final Outcome<?> DONE = new Outcome.Done<>(true);
    public static final Outcome<?> NOT_LEADER = new Outcome.NotLeader<>(Optional.empty());

    /**
     * Maximum number of changes in one entry. At no more than about 100 bytes each, they stay far below the entry size
     * limit.
     */
    private static final int CHANGES_PER_ENTRY = 20_000;

    /**
     * When an entry is filled, a change with a failure reason counts as this many changes, because the reason can have
     * 900 bytes.
     */
    private static final int FAILURE_WEIGHT = 10;

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final CommandProposer proposer;
    private final EventLoop loop;
    private final InstantSource clock;

    private List<QueueChange> pending = new ArrayList<>();
    private Set<String> pendingGroups = new LinkedHashSet<>();
    private List<Consumer<Outcome<?>>> pendingListeners = new ArrayList<>();
    private Optional<InFlightEntry> inFlight = Optional.empty();
    private Optional<EventLoop.Timer> delay = Optional.empty();
    private boolean urgent;
    private Optional<Runnable> whenIdle = Optional.empty();
    private Runnable onLost = () -> {};

    public ProgressReplicator(CommandProposer proposer, EventLoop loop, InstantSource clock) {
        this.proposer = proposer;
        this.loop = loop;
        this.clock = clock;
    }

    /**
     * Sets the listener for a possibly lost entry, after which the leader's in-memory state may differ from the log.
     */
    public void onLost(Runnable listener) {
        onLost = listener;
    }

    /**
     * Replicates a change after a batching delay of at most {@link ConsumeConfig#LEASE_LINGER}. It is included in any
     * entry that is proposed sooner.
     */
    public void later(GroupQueueKey queue, ProgressChange change) {
        add(queue, change);
        startDelay();
    }

    void createGroup(String group) {
        pendingGroups.add(group);
        startDelay();
    }

    /** Replicates a change with the next entry. */
    public void now(GroupQueueKey queue, ProgressChange change) {
        add(queue, change);
        urgent = true;
    }

    private void add(GroupQueueKey queue, ProgressChange change) {
        int last = pending.size() - 1;
        Optional<ProgressChange> joined = last >= 0 && pending.get(last).queue().equals(queue)
                ? pending.get(last).change().merge(change)
                : Optional.empty();
        joined.ifPresentOrElse(
                both -> pending.set(last, new QueueChange(queue, both)),
                () -> pending.add(new QueueChange(queue, change)));
    }

    /**
     * Calls the listener once all changes so far are committed; immediately if they already are. After
     * {@link Outcome.Later}, the changes are still proposed and take effect unless the leader changes.
     */
    public void onCommit(Consumer<Outcome<?>> listener) {
        if (pending.isEmpty() && pendingGroups.isEmpty()) {
            if (inFlight.isPresent()) {
                inFlight.get().answers.add(listener);
            } else {
                listener.accept(DONE);
            }
            return;
        }
        urgent = true;
        pendingListeners.add(listener);
    }

    /** Returns the error for requests that arrive while the proposer is {@link #overloaded}. */
    public static BrokerError overloadError() {
        return BrokerError.later("too many changes are waiting to be replicated");
    }

    public boolean overloaded() {
        return pending.size() >= ConsumeConfig.PENDING_MAX;
    }

    /** Proposes the pending changes if they are due. Called at the end of each event loop iteration. */
    public void flush() {
        if (urgent && inFlight.isEmpty()) {
            propose();
        }
    }

    /** Discards the pending changes, because this replica is no longer the leader. */
    void abandon() {
        pending = new ArrayList<>();
        pendingGroups = new LinkedHashSet<>();
        urgent = false;
        delay.ifPresent(EventLoop.Timer::cancel);
        delay = Optional.empty();
        inFlight.ifPresent(entry -> entry.abandoned = true);
        takeAnswers().forEach(answer -> answer.accept(NOT_LEADER));
    }

    /**
     * Runs the action once no entry is in flight, so that this replica's proposals from an earlier term are resolved.
     */
    void whenIdle(Runnable action) {
        if (inFlight.isEmpty()) {
            action.run();
        } else {
            whenIdle = Optional.of(action);
        }
    }

    private void startDelay() {
        if (delay.isEmpty()) {
            delay = Optional.of(loop.at(loop.nanoTime() + ConsumeConfig.LEASE_LINGER.toNanos(), () -> {
                delay = Optional.empty();
                urgent = true;
            }));
        }
    }

    private void propose() {
        delay.ifPresent(EventLoop.Timer::cancel);
        delay = Optional.empty();
        urgent = false;
        List<QueueChange> changes = pending;
        pending = new ArrayList<>();
        int fitting = fitting(changes);
        if (fitting < changes.size()) {
            int end = endOfEntry(changes, fitting);
            pending.addAll(changes.subList(end, changes.size()));
            changes = changes.subList(0, end);
            urgent = true;
        }
        UpdateConsumerProgress command =
                new UpdateConsumerProgress(clock.millis(), List.copyOf(pendingGroups), changes);
        pendingGroups = new LinkedHashSet<>();
        // The listeners wait for the entry that contains the last pending change.
        List<Consumer<Outcome<?>>> answers = pending.isEmpty() ? takeAnswers() : new ArrayList<>();
        InFlightEntry entry = new InFlightEntry(command.encode(), answers, loop.nanoTime());
        inFlight = Optional.of(entry);
        send(entry);
    }

    /** Returns how many of the changes fit in one entry. */
    private static int fitting(List<QueueChange> changes) {
        int count = 0;
        for (int weight = 0; weight < CHANGES_PER_ENTRY && count < changes.size(); count++) {
            boolean hasText = changes.get(count).change() instanceof ProgressChange.Leased leased
                    && !leased.lease().failure().isEmpty();
            weight += hasText ? FAILURE_WEIGHT : 1;
        }
        return count;
    }

    /**
     * Returns where to split the changes. A seek and the following changes of its queue must be committed atomically.
     */
    private static int endOfEntry(List<QueueChange> changes, int fitting) {
        GroupQueueKey queue = changes.get(fitting).queue();
        for (int i = fitting; i > 0 && changes.get(i).queue().equals(queue); i--) {
            if (changes.get(i).change() instanceof ProgressChange.OffsetReset) {
                return i;
            }
        }
        return fitting;
    }

    private void send(InFlightEntry entry) {
        proposer.propose(entry.payload, Object.class, outcome -> loop.execute(() -> decided(entry, outcome)));
    }

    private void decided(InFlightEntry entry, Outcome<?> outcome) {
        if (outcome.isBusy() && !entry.abandoned) {
            loop.at(loop.nanoTime() + RETRY_NANOS, () -> retry(entry, outcome));
            return;
        }
        inFlight = Optional.empty();
        entry.finish(outcome.isBusy() ? NOT_LEADER : outcome);
        if (!entry.abandoned && !outcome.isDone()) {
            onLost.run();
        }
        Optional<Runnable> waiting = whenIdle;
        whenIdle = Optional.empty();
        waiting.ifPresent(Runnable::run);
    }

    private void retry(InFlightEntry entry, Outcome<?> later) {
        if (entry.abandoned) {
            decided(entry, NOT_LEADER);
            return;
        }
        if (loop.nanoTime() - entry.sinceNanos > ConsumeConfig.BUSY_TIMEOUT.toNanos()) {
            entry.finish(later);
            takeAnswers().forEach(answer -> answer.accept(later));
        }
        send(entry);
    }

    private List<Consumer<Outcome<?>>> takeAnswers() {
        List<Consumer<Outcome<?>>> answers = pendingListeners;
        pendingListeners = new ArrayList<>();
        return answers;
    }

    private static final class InFlightEntry {

        private final ByteBuffer payload;
        private List<Consumer<Outcome<?>>> answers;
        private final long sinceNanos;
        private boolean abandoned;

        InFlightEntry(ByteBuffer payload, List<Consumer<Outcome<?>>> answers, long sinceNanos) {
            this.payload = payload;
            this.answers = answers;
            this.sinceNanos = sinceNanos;
        }

        void finish(Outcome<?> outcome) {
            List<Consumer<Outcome<?>>> told = answers;
            answers = new ArrayList<>();
            told.forEach(answer -> answer.accept(outcome));
        }
    }
}
