package io.argosy.broker.leader.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.QueueAssignmentApi.Strategy;
import io.argosy.broker.leader.core.ManualTimers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Members that do what the client does, on a clock that only the test moves. */
final class QueueRebalancerTest {

    private static final int QUEUES = 8;
    private static final Duration LEASE = Duration.ofSeconds(8);
    private static final Duration STEP = Duration.ofMillis(10);

    private final ManualTimers timers = new ManualTimers();
    private final List<Member> members = new ArrayList<>();
    private Random random = new Random(1);
    private QueueRebalancer leader = new QueueRebalancer(timers, QUEUES, true, () -> {});
    private int queues = QUEUES;

    /** Reads what it may, puts down what it must, and asks again. */
    private final class Member {
        private final String name;
        private final BitSet reads = new BitSet();
        /** How often a queue came or went. */
        private int changes;

        private long sequence;
        private long leaseEndNanos;
        private boolean dead;

        Member(String name) {
            this.name = name;
            members.add(this);
            ask();
        }

        void ask() {
            long asked = ++sequence;
            long sentNanos = timers.nanoTime();
            BitSet held = (BitSet) reads.clone();
            Response answer = new Response() {
                @Override
                public void complete(BitSet mine) {
                    BitSet copy = (BitSet) mine.clone();
                    later(20, () -> answered(asked, sentNanos, copy));
                }

                @Override
                public void notLeader() {
                    later(100, () -> again(asked));
                }
            };
            later(
                    20,
                    () -> leader.poll(
                            new QueueRebalancer.MemberRequest(
                                    name, "", asked, Strategy.STICKY, held, Duration.ofSeconds(2)),
                            answer));
            timers.schedule(Duration.ofSeconds(3).toNanos(), () -> again(asked));
        }

        private void again(long asked) {
            if (!dead && asked == sequence) {
                ask();
            }
        }

        private void answered(long asked, long sentNanos, BitSet mine) {
            if (dead || asked != sequence) {
                return;
            }
            leaseEndNanos = sentNanos + LEASE.toNanos();
            BitSet unwanted = (BitSet) reads.clone();
            unwanted.andNot(mine);
            int before = reads.cardinality();
            reads.or(mine);
            changes += reads.cardinality() - before + unwanted.cardinality();
            if (unwanted.isEmpty()) {
                ask();
            } else {
                later(200, () -> {
                    if (asked == sequence) {
                        reads.andNot(unwanted);
                        ask();
                    }
                });
            }
        }

        private void look() {
            if (timers.nanoTime() - leaseEndNanos >= 0) {
                reads.clear();
            }
        }
    }

    private void later(int millisMax, Runnable action) {
        timers.schedule(Duration.ofMillis(1 + random.nextInt(millisMax)).toNanos(), action);
    }

    private void pass(Duration time) {
        for (Duration passed = Duration.ZERO; passed.compareTo(time) < 0; passed = passed.plus(STEP)) {
            timers.advance(STEP);
            members.forEach(Member::look);
            BitSet read = new BitSet();
            for (Member member : members) {
                assertThat(read.intersects(member.reads))
                        .as("two members read one queue")
                        .isFalse();
                read.or(member.reads);
            }
        }
    }

    private int[] counts() {
        return members.stream()
                .filter(member -> !member.dead)
                .mapToInt(member -> member.reads.cardinality())
                .sorted()
                .toArray();
    }

    private void newLeader() {
        QueueRebalancer before = leader;
        QueueRebalancer next = new QueueRebalancer(timers, queues, false, () -> {});
        leader = next;
        before.end();
        timers.schedule(
                QueueRebalancer.WAIT_MAX.plus(QueueRebalancer.SESSION_TIMEOUT).toNanos(), next::settle);
    }

    @Test
    void aMemberThatComesTakesOnlyItsShare() {
        Member first = new Member("a");
        pass(Duration.ofSeconds(1));
        Member second = new Member("b");
        pass(Duration.ofSeconds(1));
        assertThat(counts()).containsExactly(4, 4);
        int before = first.changes + second.changes;

        Member third = new Member("c");
        pass(Duration.ofSeconds(1));

        assertThat(counts()).containsExactly(2, 3, 3);
        assertThat(first.changes + second.changes - before).isEqualTo(2);
        assertThat(third.changes).isEqualTo(2);
    }

    @Test
    void queuesOfALeavingMemberMoveImmediatelyAndThoseOfADeadMemberWithinTenSeconds() {
        Member stays = new Member("a");
        Member leaves = new Member("b");
        Member dies = new Member("c");
        pass(Duration.ofSeconds(1));
        assertThat(counts()).containsExactly(2, 3, 3);

        leaves.dead = true;
        leaves.reads.clear();
        leader.leave("b", leaves.sequence + 1);
        pass(Duration.ofMillis(500));
        assertThat(counts()).containsExactly(4, 4);

        dies.dead = true;
        pass(Duration.ofSeconds(10).plusMillis(500));
        assertThat(stays.reads.cardinality()).isEqualTo(QUEUES);
    }

    @Test
    void queuesThatAreAddedAreReadAtOnceAndOthersStay() {
        Member first = new Member("a");
        Member second = new Member("b");
        pass(Duration.ofSeconds(1));
        int before = first.changes + second.changes;

        leader.resize(QUEUES + 4);
        pass(Duration.ofMillis(500));

        assertThat(counts()).containsExactly(6, 6);
        assertThat(first.changes + second.changes - before).isEqualTo(4);
    }

    @Test
    void aNewLeaderMovesNothingWhileAllMembersLive() {
        Member first = new Member("a");
        Member second = new Member("b");
        Member third = new Member("c");
        pass(Duration.ofSeconds(1));
        int before = first.changes + second.changes + third.changes;

        newLeader();
        pass(Duration.ofSeconds(15));

        assertThat(counts()).containsExactly(2, 3, 3);
        assertThat(first.changes + second.changes + third.changes).isEqualTo(before);
    }

    @Test
    void aNewLeaderGivesNobodyAQueueThatASilentMemberMayStillRead() {
        Member silent = new Member("a");
        Member other = new Member("b");
        pass(Duration.ofSeconds(1));

        silent.dead = true;
        newLeader();
        pass(Duration.ofSeconds(7));
        assertThat(other.reads.cardinality()).isEqualTo(4);

        pass(Duration.ofSeconds(4));
        assertThat(other.reads.cardinality()).isEqualTo(QUEUES);
    }

    @Test
    void aCallThatComesLateTakesNothingBack() {
        List<BitSet> answers = new ArrayList<>();
        BitSet all = new BitSet();
        all.set(0, QUEUES);
        ask("a", 2, all, answers::add);

        ask("a", 1, new BitSet(), answers::add);
        ask("b", 1, new BitSet(), answers::add);
        timers.advance(Duration.ofMillis(1));

        // The first is told to put some down; the other gets none before that.
        assertThat(answers.get(0)).isEqualTo(new BitSet());
        assertThat(answers.get(1).cardinality()).isEqualTo(4);
        assertThat(answers).hasSize(2);
    }

    /** A response to a member, which is never rejected or canceled. */
    private interface Response extends Completion<BitSet> {
        @Override
        default void reject(BrokerError error) {
            throw new AssertionError(error);
        }

        @Override
        default boolean cancelled() {
            return false;
        }

        @Override
        default void onCancel(Runnable action) {}
    }

    private void ask(String member, long sequence, BitSet held, Consumer<BitSet> answers) {
        leader.poll(
                new QueueRebalancer.MemberRequest(member, "", sequence, Strategy.STICKY, held, Duration.ofSeconds(2)),
                new Response() {
                    @Override
                    public void complete(BitSet queues) {
                        answers.accept(queues);
                    }

                    @Override
                    public void notLeader() {
                        throw new AssertionError("it leads");
                    }
                });
    }

    /** They come, leave and die, and so do leaders: no queue is read twice, and in the end each is read. */
    @Test
    void noQueueEverHasTwoReaders() {
        for (int seed = 0; seed < 60; seed++) {
            random = new Random(seed);
            members.clear();
            queues = 1 + random.nextInt(20);
            leader = new QueueRebalancer(timers, queues, true, () -> {});
            for (int step = 0; step < 25; step++) {
                disturb("member-" + seed + "-" + step);
                pass(Duration.ofMillis(random.nextInt(4_000)));
            }
            Member last = new Member("last-" + seed);
            pass(Duration.ofSeconds(25));

            BitSet read = new BitSet();
            members.forEach(member -> read.or(member.reads));
            assertThat(read.stream().toArray())
                    .as("seed %d", seed)
                    .isEqualTo(IntStream.range(0, queues).toArray());
            int[] counts = counts();
            assertThat(counts[counts.length - 1] - counts[0])
                    .as("seed %d", seed)
                    .isLessThanOrEqualTo(1);
            assertThat(last.dead).isFalse();
            members.forEach(member -> member.dead = true);
            pass(Duration.ofSeconds(1));
        }
    }

    private void disturb(String name) {
        List<Member> living = members.stream().filter(member -> !member.dead).toList();
        switch (random.nextInt(6)) {
            case 0 -> newLeader();
            case 1 -> {
                queues += random.nextInt(3);
                leader.resize(queues);
            }
            case 2 -> living.stream().findAny().ifPresent(member -> member.dead = true);
            case 3 ->
                living.stream().reduce((earlier, later) -> later).ifPresent(member -> {
                    member.dead = true;
                    member.reads.clear();
                    leader.leave(member.name, ++member.sequence);
                });
            default -> new Member(name);
        }
    }
}
