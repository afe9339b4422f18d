package io.argosy.broker.leader.share;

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
 * The members of one consumer group that share one topic: what each reads, and which of them is still there. All on the
 * thread of the timers.
 *
 * <p>A queue changes hands in two steps. Its reader is told to put it down, does so and asks again without it; only
 * then does another get it. A member that says nothing loses its queues after {@link #SILENCE}; it puts them down by
 * itself before.
 *
 * <p>A new leader does not know what members read that have not asked yet. Until it does, or until they count as dead,
 * all keep what they have and nothing is given away.
 */
final class Sharing {

    /** For how long a question waits for news at most. */
    static final Duration WAIT_MAX = Duration.ofSeconds(2);

    /** After the wait of its last question, a member that asks nothing is taken for dead. */
    static final Duration SILENCE = Duration.ofSeconds(8);

    /** Where what a member may read is told, once. */
    interface Answer {

        void read(BitSet queues);

        void notLeader();
    }

    /**
     * @param user empty if the member has no access key
     * @param sequence rises with each question of the member
     * @param held what it reads
     */
    record Question(String member, String user, long sequence, Strategy strategy, BitSet held, Duration patience) {}

    private static final class Member {
        private String user = "";
        private long sequence;
        private Strategy strategy = Strategy.STICKY;
        /** What it said it reads. */
        private BitSet said = new BitSet();
        /** What it may be reading: also what it was given since, and what it has not put down yet. */
        private BitSet reads = new BitSet();

        private Optional<Answer> waiting = Optional.empty();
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
    /** Whether every member that reads a queue is known here. */
    private boolean settled;

    private Map<String, BitSet> plan = Map.of();

    /**
     * @param settled whether no member can have got a queue from an earlier leader
     * @param whenEmpty told when the last member is gone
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
        int size = 0;
        for (Member member : members.values()) {
            size += member.user.equals(user) ? 1 : 0;
        }
        return size;
    }

    boolean has(String member) {
        return members.containsKey(member);
    }

    void ask(Question question, Answer answer) {
        boolean joins = !members.containsKey(question.member);
        Member member = members.computeIfAbsent(question.member, name -> new Member());
        if (question.sequence < member.sequence) {
            answer.read(question.held);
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

    /** The member puts down all it has; a call that is older than its last question changes nothing. */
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

    /** The caller would not get the answer: queues that it is given would not be read. */
    void forget(Answer answer) {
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

    /** Members that have not asked by now are dead. */
    void settle() {
        if (!settled) {
            settled = true;
            plan();
        }
    }

    /** Another replica leads. */
    void end() {
        for (Member member : members.values()) {
            member.stopTimers();
            member.waiting.ifPresent(Answer::notLeader);
            member.waiting = Optional.empty();
        }
        members.clear();
    }

    /**
     * Only when something has changed for good: a plan that followed each step of the members would move more than it
     * must.
     */
    private void plan() {
        SortedMap<String, BitSet> held = new TreeMap<>();
        members.forEach((name, member) -> held.put(name, member.reads));
        settled |= taken().nextClearBit(0) >= queueCount;
        plan = settled ? Assignment.of(strategy(), queueCount, held) : held;
        tellAll();
    }

    /** While members disagree, as they do when a setting is rolled out, the fewest queues move. */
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

    /** Answers the member if it is to read something else than it said. */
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
        Optional<Answer> waiting = member.waiting;
        member.waiting = Optional.empty();
        waiting.ifPresent(answer -> {
            member.reads.or(queues);
            answer.read(queues);
        });
    }
}
