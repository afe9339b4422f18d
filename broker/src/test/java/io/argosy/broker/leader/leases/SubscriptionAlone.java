package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.WorkingMemory;
import io.argosy.broker.state.filter.Filter;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.QueueRef;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * What a {@link Subscription} needs around it when it is tested without a broker: no filters, and no end of attempts.
 */
abstract class SubscriptionAlone implements Selection.Outside, HeldMessages.LastAttempts {

    /** What it wants to know of its queue, to be told when the test says so. */
    final Deque<Runnable> looks = new ArrayDeque<>();

    /** Of one queue, not yet open. */
    final Subscription subscription(boolean inOrder, WorkingMemory memory) {
        ConsumersAtWork consumers = new ConsumersAtWork(new ManualLoop(), client -> false);
        List.of("c", "slow", "fast").forEach(consumers::asks);
        Outage outage = new Outage("g", "t", () -> false, consumers::steadyMillis, new ManualLoop());
        return new Subscription(
                "g",
                1,
                1,
                inOrder,
                ConsumeConfig.DEFAULT,
                memory,
                (queue, change) -> {},
                this,
                this,
                outage,
                consumers);
    }

    @Override
    public Optional<Selection.Audience> audience(Collection<Filter> asked) {
        return Optional.empty();
    }

    @Override
    public void askedForAll() {}

    @Override
    public void keptNoLonger(int queueId, long before) {
        throw new AssertionError("there is no filter");
    }

    @Override
    public void look(int queueId, Lookahead ahead, long limit) {
        throw new AssertionError("there is no filter");
    }

    @Override
    public void dropped(int queueId, long offset) {}

    @Override
    public boolean isLast(int attempt) {
        return false;
    }

    @Override
    public void failed(QueueRef queue, long offset, Lease lease, String reason) {}
}
