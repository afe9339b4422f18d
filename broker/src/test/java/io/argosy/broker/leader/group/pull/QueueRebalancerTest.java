package io.argosy.broker.leader.group.pull;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.QueueAssignmentApi.Strategy;
import io.argosy.broker.leader.core.ManualTimers;
import io.argosy.wire.testing.LongRun;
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
    private static final Duration LEASE_DURATION = Duration.ofSeconds(8);
    private static final Duration TIME_STEP = Duration.ofMillis(10);

    private final ManualTimers timers = new ManualTimers();
    private final List<Member> members = new ArrayList<>();
    private Random random = new Random(1);
    private QueueRebalancer rebalancer = new QueueRebalancer(timers, QUEUES, true, () -> {});
    private int queueCount = QUEUES;

    /** Reads what it may, puts down what it must, and asks again. */
    private final class Member {
        private final String name;
        private final BitSet ownedQueues = new BitSet();
        /** How often a queue came or went. */
        private int ownershipChangeCount;

        private long sequence;
        private long leaseEndNanos;
        private boolean dead;

        Member(String name) {
            this.name = name;
            members.add(this);
            poll();
        }

        void poll() {
            long asked = ++sequence;
            long sentNanos = timers.nanoTime();
            BitSet held = (BitSet) ownedQueues.clone();
            Response response = new Response() {
                @Override
                public void complete(BitSet mine) {
                    BitSet copy = (BitSet) mine.clone();
                    schedule(20, () -> onResponse(asked, sentNanos, copy));
                }

                @Override
                public void notLeader() {
                    schedule(100, () -> pollIfSequenceUnchanged(asked));
                }
            };
            schedule(
                    20,
                    () -> rebalancer.poll(
                            new QueueRebalancer.MemberRequest(
                                    name, "", asked, Strategy.STICKY, held, Duration.ofSeconds(2)),
                            response));
            timers.schedule(Duration.ofSeconds(3).toNanos(), () -> pollIfSequenceUnchanged(asked));
        }

        private void pollIfSequenceUnchanged(long asked) {
            if (!dead && asked == sequence) {
                poll();
            }
        }

        private void onResponse(long asked, long sentNanos, BitSet mine) {
            if (dead || asked != sequence) {
                return;
            }
            leaseEndNanos = sentNanos + LEASE_DURATION.toNanos();
            BitSet unwanted = (BitSet) ownedQueues.clone();
            unwanted.andNot(mine);
            int before = ownedQueues.cardinality();
            ownedQueues.or(mine);
            ownershipChangeCount += ownedQueues.cardinality() - before + unwanted.cardinality();
            if (unwanted.isEmpty()) {
                poll();
            } else {
                schedule(200, () -> {
                    if (asked == sequence) {
                        ownedQueues.andNot(unwanted);
                        poll();
                    }
                });
            }
        }

        private void checkLease() {
            if (timers.nanoTime() - leaseEndNanos >= 0) {
                ownedQueues.clear();
            }
        }
    }

    private void schedule(int millisMax, Runnable action) {
        timers.schedule(Duration.ofMillis(1 + random.nextInt(millisMax)).toNanos(), action);
    }

    private void advanceTime(Duration time) {
        for (Duration passed = Duration.ZERO; passed.compareTo(time) < 0; passed = passed.plus(TIME_STEP)) {
            timers.advance(TIME_STEP);
            members.forEach(Member::checkLease);
            BitSet read = new BitSet();
            for (Member member : members) {
                assertThat(read.intersects(member.ownedQueues))
                        .as("two members read one queue")
                        .isFalse();
                read.or(member.ownedQueues);
            }
        }
    }

    private int[] queueCounts() {
        return members.stream()
                .filter(member -> !member.dead)
                .mapToInt(member -> member.ownedQueues.cardinality())
                .sorted()
                .toArray();
    }

    private void failOver() {
        QueueRebalancer before = rebalancer;
        QueueRebalancer next = new QueueRebalancer(timers, queueCount, false, () -> {});
        rebalancer = next;
        before.close();
        timers.schedule(QueueRebalancer.SESSION_TIMEOUT.toNanos(), next::endGracePeriod);
    }

    @Test
    void joiningMemberTakesOnlyItsShare() {
        Member first = new Member("a");
        advanceTime(Duration.ofSeconds(1));
        Member second = new Member("b");
        advanceTime(Duration.ofSeconds(1));
        assertThat(queueCounts()).containsExactly(4, 4);
        int before = first.ownershipChangeCount + second.ownershipChangeCount;

        Member third = new Member("c");
        advanceTime(Duration.ofSeconds(1));

        assertThat(queueCounts()).containsExactly(2, 3, 3);
        assertThat(first.ownershipChangeCount + second.ownershipChangeCount - before)
                .isEqualTo(2);
        assertThat(third.ownershipChangeCount).isEqualTo(2);
    }

    @Test
    void queuesAreReassignedImmediatelyOnLeaveAndWithinTenSecondsOnCrash() {
        Member stays = new Member("a");
        Member leaves = new Member("b");
        Member dies = new Member("c");
        advanceTime(Duration.ofSeconds(1));
        assertThat(queueCounts()).containsExactly(2, 3, 3);

        leaves.dead = true;
        leaves.ownedQueues.clear();
        rebalancer.leave("b", leaves.sequence + 1);
        advanceTime(Duration.ofMillis(500));
        assertThat(queueCounts()).containsExactly(4, 4);

        dies.dead = true;
        advanceTime(Duration.ofSeconds(10).plusMillis(500));
        assertThat(stays.ownedQueues.cardinality()).isEqualTo(QUEUES);
    }

    @Test
    void addedQueuesAreAssignedImmediatelyWithoutMovingOthers() {
        Member first = new Member("a");
        Member second = new Member("b");
        advanceTime(Duration.ofSeconds(1));
        int before = first.ownershipChangeCount + second.ownershipChangeCount;

        rebalancer.setQueueCount(QUEUES + 4);
        advanceTime(Duration.ofMillis(500));

        assertThat(queueCounts()).containsExactly(6, 6);
        assertThat(first.ownershipChangeCount + second.ownershipChangeCount - before)
                .isEqualTo(4);
    }

    @Test
    void newLeaderMovesNothingWhileAllMembersLive() {
        Member first = new Member("a");
        Member second = new Member("b");
        Member third = new Member("c");
        advanceTime(Duration.ofSeconds(1));
        int before = first.ownershipChangeCount + second.ownershipChangeCount + third.ownershipChangeCount;

        failOver();
        advanceTime(Duration.ofSeconds(15));

        assertThat(queueCounts()).containsExactly(2, 3, 3);
        assertThat(first.ownershipChangeCount + second.ownershipChangeCount + third.ownershipChangeCount)
                .isEqualTo(before);
    }

    @Test
    void newLeaderDoesNotReassignAQueueThatAnUnresponsiveMemberMayStillOwn() {
        Member silent = new Member("a");
        Member other = new Member("b");
        advanceTime(Duration.ofSeconds(1));

        silent.dead = true;
        failOver();
        advanceTime(Duration.ofSeconds(7));
        assertThat(other.ownedQueues.cardinality()).isEqualTo(4);

        advanceTime(Duration.ofSeconds(4));
        assertThat(other.ownedQueues.cardinality()).isEqualTo(QUEUES);
    }

    @Test
    void staleRequestDoesNotRevertTheAssignment() {
        List<BitSet> responses = new ArrayList<>();
        BitSet all = new BitSet();
        all.set(0, QUEUES);
        poll("a", 2, all, responses::add);

        poll("a", 1, new BitSet(), responses::add);
        poll("b", 1, new BitSet(), responses::add);
        timers.advance(Duration.ofMillis(1));

        // The first is told to put some down; the other gets none before that.
        assertThat(responses.get(0)).isEqualTo(new BitSet());
        assertThat(responses.get(1).cardinality()).isEqualTo(4);
        assertThat(responses).hasSize(2);
    }

    /** A response to a member, which is never rejected or canceled. */
    private interface Response extends Completion<BitSet> {
        @Override
        default void reject(BrokerError error) {
            throw new AssertionError(error);
        }

        @Override
        default boolean isCancelled() {
            return false;
        }

        @Override
        default void onCancel(Runnable action) {}
    }

    private void poll(String member, long sequence, BitSet held, Consumer<BitSet> responses) {
        rebalancer.poll(
                new QueueRebalancer.MemberRequest(member, "", sequence, Strategy.STICKY, held, Duration.ofSeconds(2)),
                new Response() {
                    @Override
                    public void complete(BitSet queues) {
                        responses.accept(queues);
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
        for (int seed = 0; seed < (LongRun.ENABLED ? 60 : 20); seed++) {
            random = new Random(seed);
            members.clear();
            queueCount = 1 + random.nextInt(20);
            rebalancer = new QueueRebalancer(timers, queueCount, true, () -> {});
            for (int step = 0; step < 25; step++) {
                injectFault("member-" + seed + "-" + step);
                advanceTime(Duration.ofMillis(random.nextInt(4_000)));
            }
            Member last = new Member("last-" + seed);
            advanceTime(Duration.ofSeconds(25));

            BitSet read = new BitSet();
            members.forEach(member -> read.or(member.ownedQueues));
            assertThat(read.stream().toArray())
                    .as("seed %d", seed)
                    .isEqualTo(IntStream.range(0, queueCount).toArray());
            int[] counts = queueCounts();
            assertThat(counts[counts.length - 1] - counts[0])
                    .as("seed %d", seed)
                    .isLessThanOrEqualTo(1);
            assertThat(last.dead).isFalse();
            members.forEach(member -> member.dead = true);
            advanceTime(Duration.ofSeconds(1));
        }
    }

    private void injectFault(String name) {
        List<Member> living = members.stream().filter(member -> !member.dead).toList();
        switch (random.nextInt(6)) {
            case 0 -> failOver();
            case 1 -> {
                queueCount += random.nextInt(3);
                rebalancer.setQueueCount(queueCount);
            }
            case 2 -> living.stream().findAny().ifPresent(member -> member.dead = true);
            case 3 ->
                living.stream().reduce((earlier, later) -> later).ifPresent(member -> {
                    member.dead = true;
                    member.ownedQueues.clear();
                    rebalancer.leave(member.name, ++member.sequence);
                });
            default -> new Member(name);
        }
    }
}
