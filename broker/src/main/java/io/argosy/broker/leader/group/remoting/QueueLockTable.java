package io.argosy.broker.leader.group.remoting;

import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.QueueLockApi;
import io.argosy.broker.api.QueueLockApi.LockRequest;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.server.listener.ByteBudget;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The leader's queue locks for consumers that use RocketMQ's remoting protocol and process messages in order. Such a
 * consumer reads a queue only while it holds the queue's lock, which it renews every 20 s. Members whose subscriptions
 * do not overlap read different messages, so they can lock the same queue.
 *
 * <p>A new leader starts without locks. That is safe while the consumer group's members are unchanged, because each
 * member locks only its own queues. The state is confined to the timer thread.
 */
public final class QueueLockTable implements QueueLockApi {

    /** How long a lock lasts without renewal; the same as in RocketMQ. */
    static final Duration LOCK_DURATION = Duration.ofSeconds(60);

    /** The maximum number of locks of all consumer groups; each takes about 200 bytes. */
    static final int LOCKS_MAX = 200_000;

    /** To bound memory, a lock counts one extra time for every this many characters of its owner's client ID. */
    private static final int CLIENT_ID_CHARS_PER_QUOTA_UNIT = 256;

    private static final long SWEEP_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    private record Key(String group, QueueName queue) {}

    /**
     * The consumer that holds a queue lock.
     *
     * @param queueSharingMembers the members of its consumer group with which it splits the queues; empty if the leader does not know
     *     this consumer
     */
    private record Owner(
            String member,
            Optional<QueueSharingMembers> queueSharingMembers,
            long lockExpiryNanos,
            ByteBudget userBudget) {

        int lockQuotaUnits() {
            return 1 + member.length() / CLIENT_ID_CHARS_PER_QUOTA_UNIT;
        }

        boolean conflictsWith(Owner other) {
            return !member.equals(other.member)
                    && (queueSharingMembers.isEmpty()
                            || other.queueSharingMembers.isEmpty()
                            || queueSharingMembers.get().overlaps(other.queueSharingMembers.get()));
        }
    }

    private final TopicAccessChecker topicAccess;
    private final LeadershipView leadership;
    private final MonotonicScheduler timers;
    private final RemotingGroupRegistry groups;
    private final Map<Key, List<Owner>> owners = new HashMap<>();
    private final ByteBudget lockSlotBudget = new ByteBudget(LOCKS_MAX, 0);
    private long term;
    private long lastSweepNanos;

    public QueueLockTable(
            TopicAccessChecker topicAccess,
            LeadershipView leadership,
            MonotonicScheduler timers,
            RemotingGroupRegistry groups) {
        this.groups = groups;
        this.topicAccess = topicAccess;
        this.leadership = leadership;
        this.timers = timers;
        this.lastSweepNanos = timers.nanoTime();
    }

    @Override
    public void lock(CallContext context, LockRequest request, Completion<List<Integer>> completion) {
        String group = topicAccess.authorizeGroup(context, request.group());
        Set<Integer> there = new HashSet<>();
        for (int i = 0; i < request.queues().size(); i++) {
            if (queueExists(context, group, request.queues().get(i))) {
                there.add(i);
            }
        }
        ByteBudget share = lockSlotBudget.forUser(context.identity().user());
        MonotonicScheduler.Handle _ = timers.schedule(0, () -> handleRequest(share, group, request, there, completion));
    }

    /** Locks on nonexistent queues are rejected, because clients could fill the leader's memory with them. */
    private boolean queueExists(CallContext context, String group, QueueName queue) {
        String name = queue.topic();
        Optional<TopicView> topic = topicAccess.findAuthorizedTopic(context, TopicAccessChecker.Use.ACKNOWLEDGE, name);
        // Consumers lock the queue of their retry topic before that topic exists.
        return topic.map(found -> found.hasQueue(queue.queueId()))
                .orElse(name.equals(ResourceNames.RETRY_PREFIX + group) && queue.queueId() == 0);
    }

    /**
     * Locks or unlocks the requested queues, on the timer thread.
     *
     * @param there the positions in the request of the queues that exist
     */
    private void handleRequest(
            ByteBudget share,
            String group,
            LockRequest request,
            Set<Integer> there,
            Completion<List<Integer>> completion) {
        LeadershipView.View view = leadership.view();
        if (!view.isLeader()) {
            completion.notLeader();
            return;
        }
        long nowNanos = timers.nanoTime();
        Predicate<Owner> expired = owner -> owner.lockExpiryNanos - nowNanos <= 0;
        if (view.term() != term) {
            term = view.term();
            releaseInAllQueues(owner -> true);
        }
        if (nowNanos - lastSweepNanos > SWEEP_INTERVAL_NANOS) {
            lastSweepNanos = nowNanos;
            releaseInAllQueues(expired);
        }
        Owner caller = new Owner(
                request.member(),
                groups.membership(group).queueSharingMembersOf(request.member()),
                nowNanos + LOCK_DURATION.toNanos(),
                share);
        // Cache whether each lock owner conflicts with the caller. One owner usually holds the locks of many queues, so
        // the same check would otherwise be repeated.
        IdentityHashMap<Owner, Boolean> excluded = new IdentityHashMap<>();
        Predicate<Owner> excludes = owner -> excluded.computeIfAbsent(owner, caller::conflictsWith);
        List<Integer> locked = new ArrayList<>();
        for (int i = 0; i < request.queues().size(); i++) {
            Key key = new Key(group, request.queues().get(i));
            List<Owner> holders = new ArrayList<>(owners.getOrDefault(key, List.of()));
            release(holders, expired);
            boolean renews = release(holders, owner -> owner.member.equals(caller.member));
            // A renewal always succeeds, even if the user is now over the limit on locks.
            if (!request.unlock()
                    && there.contains(i)
                    && holders.stream().noneMatch(excludes)
                    && (renews || !share.isFull())) {
                share.forceReserve(caller.lockQuotaUnits());
                holders.add(caller);
                locked.add(i);
            }
            if (holders.isEmpty()) {
                owners.remove(key);
            } else {
                owners.put(key, holders);
            }
        }
        completion.complete(locked);
    }

    private void releaseInAllQueues(Predicate<Owner> chosen) {
        owners.values().forEach(holders -> release(holders, chosen));
        owners.values().removeIf(List::isEmpty);
    }

    /** Removes the matching owners, also from the count toward the lock limit. Returns whether there were any. */
    private static boolean release(List<Owner> holders, Predicate<Owner> chosen) {
        holders.stream().filter(chosen).forEach(owner -> owner.userBudget.release(owner.lockQuotaUnits()));
        return holders.removeIf(chosen);
    }
}
