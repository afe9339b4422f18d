package io.argosy.broker.leader.group.pull;

import io.argosy.broker.api.Completion;
import io.argosy.broker.api.QueueAssignmentApi.Strategy;
import io.argosy.broker.leader.core.MonotonicScheduler;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Rebalances the queues of one topic among the members of one consumer group. Runs on the timer thread.
 *
 * <p>A queue is reassigned in two steps. Its owner is told to release it, and confirms this by polling without it. Only
 * then does another member get the queue. An unresponsive member loses its queues after {@link #SESSION_TIMEOUT}, and stops
 * reading them on its own before that.
 *
 * <p>A new leader does not know the queues of members that have not polled yet. Until all queues are accounted for or
 * those members have timed out, every member keeps its queues and none is assigned.
 */
final class QueueRebalancer {

    /** Maximum time that a request waits for a change of the assignment. */
    static final Duration WAIT_MAX = Duration.ofSeconds(2);

    /** How long a member stays without a new request. This includes the wait of its last one. */
    static final Duration SESSION_TIMEOUT = Duration.ofSeconds(10);

    /**
     * A member's request for its assignment.
     *
     * @param user the member's user; empty if it has no access key
     * @param sequence a number that increases with each request of the member
     * @param ownedQueues the queues that the member currently reads
     */
    record MemberRequest(
            String member, String user, long sequence, Strategy strategy, BitSet ownedQueues, Duration maxWait) {}

    private static final class Member {
        private String user = "";
        private long sequence;
        private Strategy strategy = Strategy.STICKY;
        /** The queues that the member reported in its last request. */
        private BitSet reportedQueues = new BitSet();
        /** Includes queues assigned since the member's last request, and queues that it has yet to release. */
        private BitSet possiblyOwnedQueues = new BitSet();

        private Optional<Completion<BitSet>> pendingPoll = Optional.empty();
        private MonotonicScheduler.Handle pollTimer = () -> {};
        private MonotonicScheduler.Handle sessionTimer = () -> {};

        private void stopTimers() {
            pollTimer.cancel();
            sessionTimer.cancel();
        }
    }

    private final MonotonicScheduler timers;
    private final Runnable onEmpty;
    private final SortedMap<String, Member> members = new TreeMap<>();
    private int queueCount;
    /** False after a leader change until all members that own a queue have polled or timed out. */
    private boolean queueOwnersKnown;

    private Map<String, BitSet> targetAssignment = Map.of();

    /**
     * @param queueOwnersKnown whether it is certain that no member has a queue from an earlier leader
     * @param onEmpty runs when the last member has left
     */
    QueueRebalancer(MonotonicScheduler timers, int queueCount, boolean queueOwnersKnown, Runnable onEmpty) {
        this.timers = timers;
        this.queueCount = queueCount;
        this.queueOwnersKnown = queueOwnersKnown;
        this.onEmpty = onEmpty;
    }

    int memberCount() {
        return members.size();
    }

    int memberCountOf(String user) {
        return (int) members.values().stream()
                .filter(member -> member.user.equals(user))
                .count();
    }

    /** Returns a copy of each member's queues, including those that it has yet to release. */
    SortedMap<String, BitSet> queuesByMember() {
        SortedMap<String, BitSet> queues = new TreeMap<>();
        members.forEach((name, member) -> queues.put(name, (BitSet) member.possiblyOwnedQueues.clone()));
        return queues;
    }

    boolean hasMember(String member) {
        return members.containsKey(member);
    }

    void poll(MemberRequest request, Completion<BitSet> response) {
        boolean joins = !members.containsKey(request.member);
        Member member = members.computeIfAbsent(request.member, name -> new Member());
        if (request.sequence < member.sequence) {
            response.complete(request.ownedQueues);
            return;
        }
        respond(member, member.reportedQueues);
        member.stopTimers();
        member.user = request.user;
        member.sequence = request.sequence;
        member.reportedQueues = request.ownedQueues;
        member.pendingPoll = Optional.of(response);
        member.pollTimer = timers.schedule(request.maxWait.toNanos(), () -> respond(member, member.reportedQueues));
        member.sessionTimer = timers.schedule(SESSION_TIMEOUT.toNanos(), () -> leave(request.member, request.sequence));

        BitSet possiblyReading = (BitSet) request.ownedQueues.clone();
        members.values().stream()
                .filter(other -> other != member)
                .forEach(other -> possiblyReading.andNot(other.possiblyOwnedQueues));
        boolean putDown = !member.possiblyOwnedQueues.equals(possiblyReading);
        boolean planned = queueOwnersKnown && !joins && member.strategy == request.strategy;
        member.strategy = request.strategy;
        member.possiblyOwnedQueues = possiblyReading;
        if (!planned) {
            computeTargetAssignment();
        } else if (putDown) {
            notifyChangedAssignments();
        } else {
            respondIfChanged(request.member, member, occupiedQueues());
        }
    }

    /** Removes a member and releases its queues. A request that is older than the member's last one is ignored. */
    void leave(String name, long sequence) {
        Member member = members.get(name);
        if (member == null || sequence < member.sequence) {
            return;
        }
        members.remove(name);
        member.stopTimers();
        respond(member, new BitSet());
        if (members.isEmpty()) {
            onEmpty.run();
        } else {
            computeTargetAssignment();
        }
    }

    /** Drops a canceled request, so that no queue is granted in a response that the member would never get. */
    void cancelRequest(Completion<BitSet> response) {
        members.values().stream()
                .filter(member -> member.pendingPoll.filter(response::equals).isPresent())
                .forEach(member -> {
                    member.pendingPoll = Optional.empty();
                    member.pollTimer.cancel();
                });
    }

    void setQueueCount(int queues) {
        if (queueCount != queues) {
            queueCount = queues;
            computeTargetAssignment();
        }
    }

    /** Stops waiting for reports of earlier leaders' assignments, and assigns the unclaimed queues. */
    void endGracePeriod() {
        if (!queueOwnersKnown) {
            queueOwnersKnown = true;
            computeTargetAssignment();
        }
    }

    /** Fails the waiting requests and removes all members after a loss of leadership. */
    void close() {
        for (Member member : members.values()) {
            member.stopTimers();
            member.pendingPoll.ifPresent(Completion::notLeader);
            member.pendingPoll = Optional.empty();
        }
        members.clear();
    }

    /** The target stays fixed during handovers, because recomputing it would move more queues than necessary. */
    private void computeTargetAssignment() {
        SortedMap<String, BitSet> owned = new TreeMap<>();
        members.forEach((name, member) -> owned.put(name, member.possiblyOwnedQueues));
        queueOwnersKnown |= occupiedQueues().nextClearBit(0) >= queueCount;
        targetAssignment = queueOwnersKnown ? QueueAssignor.assign(strategy(), queueCount, owned) : owned;
        notifyChangedAssignments();
    }

    /** Returns the members' common strategy, or the sticky strategy while they disagree, as during a rolling change. */
    private Strategy strategy() {
        List<Strategy> wanted = members.values().stream()
                .map(member -> member.strategy)
                .distinct()
                .toList();
        return wanted.size() == 1 ? wanted.get(0) : Strategy.STICKY;
    }

    private BitSet occupiedQueues() {
        BitSet taken = new BitSet();
        members.values().forEach(member -> taken.or(member.possiblyOwnedQueues));
        return taken;
    }

    private void notifyChangedAssignments() {
        BitSet taken = occupiedQueues();
        members.forEach((name, member) -> respondIfChanged(name, member, taken));
    }

    /** Responds to the member's waiting request if its assignment differs from the queues that it reported. */
    private void respondIfChanged(String name, Member member, BitSet taken) {
        if (member.pendingPoll.isPresent()) {
            BitSet othersRead = (BitSet) taken.clone();
            othersRead.andNot(member.possiblyOwnedQueues);
            BitSet mayRead =
                    (BitSet) targetAssignment.getOrDefault(name, new BitSet()).clone();
            mayRead.andNot(othersRead);
            if (!mayRead.equals(member.reportedQueues)) {
                respond(member, mayRead);
            }
        }
    }

    private static void respond(Member member, BitSet queues) {
        member.pollTimer.cancel();
        Optional<Completion<BitSet>> waiting = member.pendingPoll;
        member.pendingPoll = Optional.empty();
        waiting.ifPresent(response -> {
            member.possiblyOwnedQueues.or(queues);
            response.complete(queues);
        });
    }
}
