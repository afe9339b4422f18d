package io.argosy.broker.leader.share;

import io.argosy.broker.api.Completion;
import io.argosy.broker.api.QueueAssignments.Strategy;
import io.argosy.broker.leader.core.Timers;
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
 * then does another member get the queue. An unresponsive member loses its queues after {@link #SILENCE}, and stops
 * reading them on its own before that.
 *
 * <p>A new leader does not know the queues of members that have not polled yet. Until all queues are accounted for or
 * those members have timed out, every member keeps its queues and none is assigned.
 */
final class Sharing {

    /** Maximum time that a request waits for a change of the assignment. */
    static final Duration WAIT_MAX = Duration.ofSeconds(2);

    /** The session timeout of a member, measured from the end of its last request's waiting time. */
    static final Duration SILENCE = Duration.ofSeconds(8);

    /**
     * A member's request for its assignment.
     *
     * @param user the member's user; empty if it has no access key
     * @param sequence a number that increases with each request of the member
     * @param held the queues that the member currently reads
     */
    record Question(String member, String user, long sequence, Strategy strategy, BitSet held, Duration patience) {}

    private static final class Member {
        private String user = "";
        private long sequence;
        private Strategy strategy = Strategy.STICKY;
        /** The queues that the member reported in its last request. */
        private BitSet said = new BitSet();
        /**
         * The queues that the member may be reading, including those granted since its last request and those not yet
         * released.
         */
        private BitSet reads = new BitSet();

        private Optional<Completion<BitSet>> waiting = Optional.empty();
        private Timers.Handle patience = () -> {};
        private Timers.Handle death = () -> {};

        private void stopTimers() {
            patience.cancel();
            death.cancel();
        }
    }

    private final Timers timers;
    private final Runnable whenEmpty;
    private final SortedMap<String, Member> members = new TreeMap<>();
    private int queueCount;
    /** Whether all members that own a queue are known. */
    private boolean settled;

    private Map<String, BitSet> plan = Map.of();

    /**
     * @param settled whether it is certain that no member has a queue from an earlier leader
     * @param whenEmpty runs when the last member has left
     */
    Sharing(Timers timers, int queueCount, boolean settled, Runnable whenEmpty) {
        this.timers = timers;
        this.queueCount = queueCount;
        this.settled = settled;
        this.whenEmpty = whenEmpty;
    }

    int size() {
        return members.size();
    }

    /** Returns the number of members that belong to the user. */
    int sizeOf(String user) {
        return (int) members.values().stream()
                .filter(member -> member.user.equals(user))
                .count();
    }

    boolean has(String member) {
        return members.containsKey(member);
    }

    void ask(Question question, Completion<BitSet> answer) {
        boolean joins = !members.containsKey(question.member);
        Member member = members.computeIfAbsent(question.member, name -> new Member());
        if (question.sequence < member.sequence) {
            answer.complete(question.held);
            return;
        }
        give(member, member.said);
        member.stopTimers();
        member.user = question.user;
        member.sequence = question.sequence;
        member.said = question.held;
        member.waiting = Optional.of(answer);
        member.patience = timers.schedule(question.patience.toNanos(), () -> give(member, member.said));
        member.death = timers.schedule(
                question.patience.plus(SILENCE).toNanos(), () -> leave(question.member, question.sequence));

        BitSet reads = (BitSet) question.held.clone();
        members.values().stream().filter(other -> other != member).forEach(other -> reads.andNot(other.reads));
        boolean putDown = !member.reads.equals(reads);
        boolean planned = settled && !joins && member.strategy == question.strategy;
        member.strategy = question.strategy;
        member.reads = reads;
        if (!planned) {
            plan();
        } else if (putDown) {
            tellAll();
        } else {
            tell(question.member, member, taken());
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
        give(member, new BitSet());
        if (members.isEmpty()) {
            whenEmpty.run();
        } else {
            plan();
        }
    }

    /** Drops a canceled request, so that no queue is granted in a response that the member would never get. */
    void forget(Completion<BitSet> answer) {
        members.values().stream()
                .filter(member -> member.waiting.filter(answer::equals).isPresent())
                .forEach(member -> {
                    member.waiting = Optional.empty();
                    member.patience.cancel();
                });
    }

    void resize(int queues) {
        if (queueCount != queues) {
            queueCount = queues;
            plan();
        }
    }

    /** Ends the wait for members of earlier leaders, and assigns their queues. */
    void settle() {
        if (!settled) {
            settled = true;
            plan();
        }
    }

    /** Fails the waiting requests and removes all members, because the term has ended. */
    void end() {
        for (Member member : members.values()) {
            member.stopTimers();
            member.waiting.ifPresent(Completion::notLeader);
            member.waiting = Optional.empty();
        }
        members.clear();
    }

    /**
     * Computes the target assignment. It is not recomputed after each handover step, which would move more queues than
     * necessary.
     */
    private void plan() {
        SortedMap<String, BitSet> held = new TreeMap<>();
        members.forEach((name, member) -> held.put(name, member.reads));
        settled |= taken().nextClearBit(0) >= queueCount;
        plan = settled ? Assignment.of(strategy(), queueCount, held) : held;
        tellAll();
    }

    /** Returns the members' common strategy, or the sticky strategy while they disagree, as during a rolling change. */
    private Strategy strategy() {
        List<Strategy> wanted = members.values().stream()
                .map(member -> member.strategy)
                .distinct()
                .toList();
        return wanted.size() == 1 ? wanted.get(0) : Strategy.STICKY;
    }

    private BitSet taken() {
        BitSet taken = new BitSet();
        members.values().forEach(member -> taken.or(member.reads));
        return taken;
    }

    private void tellAll() {
        BitSet taken = taken();
        members.forEach((name, member) -> tell(name, member, taken));
    }

    /** Responds to a waiting member if its assignment differs from the queues that it reported. */
    private void tell(String name, Member member, BitSet taken) {
        if (member.waiting.isPresent()) {
            BitSet othersRead = (BitSet) taken.clone();
            othersRead.andNot(member.reads);
            BitSet mayRead = (BitSet) plan.getOrDefault(name, new BitSet()).clone();
            mayRead.andNot(othersRead);
            if (!mayRead.equals(member.said)) {
                give(member, mayRead);
            }
        }
    }

    private static void give(Member member, BitSet queues) {
        member.patience.cancel();
        Optional<Completion<BitSet>> waiting = member.waiting;
        member.waiting = Optional.empty();
        waiting.ifPresent(answer -> {
            member.reads.or(queues);
            answer.complete(queues);
        });
    }
}
