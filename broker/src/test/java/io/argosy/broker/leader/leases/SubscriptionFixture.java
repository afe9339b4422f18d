package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.history.FileNotCachedException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** The dependencies of a {@link SubscriptionDispatcher} without a broker: no filters or expiry, and unlimited attempts. */
abstract class SubscriptionFixture
        implements SubscriptionFilters.FilterEnvironment, LeaseTable.AttemptLimit, MessageExpiry.Environment {

    /** Queue scans that run when the test triggers them. */
    final Deque<Runnable> pendingScans = new ArrayDeque<>();

    /** Of one queue, not yet open. */
    final SubscriptionDispatcher subscription(boolean inOrder, LeaderMemoryBudget memory) {
        return subscription(inOrder, memory, ConsumeConfig.DEFAULT);
    }

    final SubscriptionDispatcher subscription(boolean inOrder, LeaderMemoryBudget memory, ConsumeConfig config) {
        ConsumerCrashTracker consumers = new ConsumerCrashTracker(new ManualLoop(), client -> false);
        List.of("c", "slow", "fast").forEach(consumers::onPolled);
        FailingConsumerBackoff outage =
                new FailingConsumerBackoff("g", "t", () -> false, consumers::monotonicMillis, new ManualLoop());
        return new SubscriptionDispatcher(
                "g",
                1,
                1,
                inOrder,
                config,
                memory,
                (queue, change) -> {},
                this,
                this,
                outage,
                consumers,
                this,
                Optional.empty());
    }

    @Override
    public Optional<SubscriptionFilters.ActiveFilters> activeFilters(Collection<MessageFilter> asked) {
        return Optional.empty();
    }

    @Override
    public void onUnfilteredSubscription() {}

    @Override
    public boolean hasStoredFilters() {
        return false;
    }

    @Override
    public void onOfflineConsumerBacklogEvicted(int queueId, long before) {
        throw new AssertionError("there is no filter");
    }

    @Override
    public void scan(int queueId, FilterMatchOffsets matches, long limit) {
        throw new AssertionError("there is no filter");
    }

    @Override
    public long dropDeleted(int queueId, long from) {
        return 0;
    }

    @Override
    public void onUnmatchedRedeliverySkipped(int queueId, long offset) {}

    @Override
    public boolean hasExpiringMessages() {
        return false;
    }

    @Override
    public long[] readDeadlines(int queueId, long offset, int count) {
        throw new AssertionError("no message expires");
    }

    @Override
    public long nowMillis() {
        throw new AssertionError("no message expires");
    }

    @Override
    public void awaitDownload(int queueId, FileNotCachedException miss) {
        throw new AssertionError("no message is offloaded");
    }

    @Override
    public boolean discardsExpired() {
        throw new AssertionError("no message expires");
    }

    @Override
    public void deadLetterExpired(int queueId) {
        throw new AssertionError("no message expires");
    }

    @Override
    public void scheduleNextStep(Runnable action) {
        throw new AssertionError("no message expires");
    }

    @Override
    public OptionalInt attemptsMax() {
        return OptionalInt.empty();
    }

    @Override
    public void onAttemptsExhausted(GroupQueueKey queue, long offset, Lease lease, String reason) {}
}
