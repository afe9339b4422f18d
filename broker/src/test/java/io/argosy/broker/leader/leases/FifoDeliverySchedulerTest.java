package io.argosy.broker.leader.leases;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.wire.testing.LongRun;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Order within message groups whose messages do not fit into what is known of them. */
class FifoDeliverySchedulerTest extends SubscriptionFixture {

    private static final int MESSAGES = LongRun.ENABLED ? 12_000 : 5_000;
    private static final int LEASE_MILLIS = 100;

    /** With fewer, each message is redelivered more often before it is acknowledged, and the test takes longer. */
    private static final int ACKNOWLEDGEMENTS_PER_STEP = LongRun.ENABLED ? 1 : 8;

    private LeaderMemoryBudget memory = new LeaderMemoryBudget(0);
    private final int[] messageGroupHashes = new int[MESSAGES];
    private final boolean[] acked = new boolean[MESSAGES];
    /** The in-flight messages, by offset. */
    private final Map<Long, ReceiptHandle> inFlightHandlesByOffset = new TreeMap<>();

    private Random random = new Random();
    private Optional<SubscriptionDispatcher> subscription = Optional.empty();
    private long lastLeaseNonce;
    private long nowMillis = 1;
    private int unackedCount = MESSAGES;
    /** The unacknowledged offsets of each message group. */
    private final Map<Integer, NavigableSet<Long>> unackedOffsetsByGroupHash = new HashMap<>();

    private SubscriptionDispatcher subscription() {
        return subscription.orElseThrow();
    }

    private void becomeLeader(QueueProgress progress) {
        subscription.ifPresent(SubscriptionDispatcher::close);
        pendingScans.clear();
        SubscriptionDispatcher next = subscription(true, memory);
        subscription = Optional.of(next);
        next.openQueue(0, progress, MESSAGES, 0);
        next.leases.expire(nowMillis);
    }

    /** Six in a row have each size of memory with few and with many groups. */
    static IntStream seeds() {
        if (LongRun.ENABLED) {
            return IntStream.rangeClosed(1, 20);
        }
        int first = 1 + (int) (Long.getLong("argosy.firstSeed", 0) % 15);
        return IntStream.range(first, first + 6);
    }

    /** Clients that work, are slow, fail and do not get their answers; messages that go elsewhere; leaders that die. */
    @ParameterizedTest
    @MethodSource("seeds")
    void allMessagesAreDeliveredInOrder(int seed) {
        random = new Random(seed);
        memory = new LeaderMemoryBudget(seed % 3 == 0 ? 1 << 20 : seed % 3 == 1 ? 0 : 20_000);
        int groups = 1 + random.nextInt(seed % 2 == 0 ? 5 : 300);
        for (int offset = 0; offset < MESSAGES; offset++) {
            // A hash of 0 is a message without a group; some groups are rare.
            int first = random.nextInt(groups + 1);
            int second = random.nextInt(groups + 1);
            messageGroupHashes[offset] = Math.min(first, second);
            unackedOffsetsByGroupHash
                    .computeIfAbsent(messageGroupHashes[offset], hash -> new TreeSet<>())
                    .add((long) offset);
        }
        becomeLeader(new QueueProgress());

        int steps = 0;
        while (unackedCount > 0) {
            if (++steps > 400_000) {
                throw new AssertionError(unackedCount + " messages are left after " + steps + " steps");
            }
            int roll = random.nextInt(1000);
            if (roll < 450) {
                leaseMessages();
            } else if (roll < 930) {
                for (int i = 0; i < ACKNOWLEDGEMENTS_PER_STEP; i++) {
                    acknowledgeOneMessage();
                }
            } else if (roll < 960) {
                nowMillis += random.nextInt(LEASE_MILLIS);
                subscription().leases.expire(nowMillis);
                inFlightHandlesByOffset.values().removeIf(handle -> handle.visibleAtMillis() <= nowMillis);
            } else if (roll < 970) {
                reserveMessageForDeadLettering();
            } else if (roll == 970) {
                becomeLeader(new QueueProgress(subscription().leases.progress(0).orElseThrow()));
            } else if (!pendingScans.isEmpty()) {
                pendingScans.pollFirst().run();
            }
        }

        assertThat(subscription().leases.progress(0).orElseThrow().baseOffset()).isEqualTo(MESSAGES);
        assertThat(leaseMessages()).isZero();
        assertThat(memory.accountFor(LeaderMemoryBudget.Category.MESSAGE_GROUPS).categoryBytes())
                .isZero();
        assertThat(memory.accountFor(LeaderMemoryBudget.Category.HELD_MESSAGES).categoryBytes())
                .isZero();
    }

    /** The message was leased when this leader took over and has expired since, so it was never counted as waiting. */
    @Test
    void releasedMessageOutsideTheScanWindowIsRedeliveredInOrder() {
        FifoDeliveryScheduler groups = new FifoDeliveryScheduler(
                0,
                offset -> acked[(int) offset],
                new MemoryCharge(memory.accountFor(LeaderMemoryBudget.Category.MESSAGE_GROUPS)));
        groups.blockMessageGroupOf(50);
        assertThat(groups.scan(0, 100, false)).contains(new FifoDeliveryScheduler.ScanRange(50, 51));
        groups.onScanned(50, List.of(7));
        assertThat(groups.scan(0, 100, false)).contains(new FifoDeliveryScheduler.ScanRange(0, 100));
        groups.onScanned(0, Collections.nCopies(100, 7));
        assertThat(groups.hasReadyGroup()).isFalse();

        groups.unblockMessageGroupOf(50);

        for (long offset = 0; offset < 100; offset++) {
            if (!groups.hasReadyGroup()) {
                FifoDeliveryScheduler.ScanRange back =
                        groups.scan(0, 100, false).orElseThrow();
                groups.onScanned(back.from(), Collections.nCopies((int) (back.limit() - back.from()), 7));
            }
            FifoDeliveryScheduler.PendingMessageGroup group =
                    groups.pollReadyGroup().orElseThrow();
            assertThat(group.nextOffsets(1)).containsExactly(offset);
            groups.onDelivered(group, offset);
            acked[(int) offset] = true;
            groups.onAcked(offset, offset + 1);
        }
    }

    private int leaseMessages() {
        boolean oneOfAGroup = random.nextBoolean();
        SubscriptionDispatcher.LeaseRequest claim = new SubscriptionDispatcher.LeaseRequest(
                1 + random.nextInt(60),
                "c",
                0,
                nowMillis + LEASE_MILLIS,
                ++lastLeaseNonce,
                random.nextBoolean() ? Lease.Kind.PUSH : Lease.Kind.TIMED,
                oneOfAGroup,
                MessageFilter.ALL);
        LeasedBatch delivery = subscription().lease(claim);
        while (delivery.isEmpty() && !pendingScans.isEmpty()) {
            pendingScans.pollFirst().run();
            delivery = subscription().lease(claim);
        }
        List<ReceiptHandle> response = new ArrayList<>();
        for (LeasedBatch.LeasedRange slice : delivery.ranges()) {
            for (long offset = slice.firstOffset(); offset < slice.firstOffset() + slice.count(); offset++) {
                response.add(ReceiptHandle.of(
                        slice.queue().key, subscription().leases.consumerGroupHash(), offset, slice.lease()));
            }
        }
        Set<Long> offsets = response.stream().map(ReceiptHandle::offset).collect(Collectors.toSet());
        assertNextInOrder(offsets);
        if (random.nextInt(10) == 0) {
            delivery.ranges()
                    .forEach(slice ->
                            subscription().leases.undoLeases(0, slice.firstOffset(), slice.count(), slice.lease()));
        } else {
            response.forEach(handle -> inFlightHandlesByOffset.put(handle.offset(), handle));
        }
        return response.size();
    }

    /** Runs for millions of offsets, so it creates no assertion objects. */
    private void assertNextInOrder(Set<Long> response) {
        BitSet groups = new BitSet();
        for (long offset : response) {
            if (acked[(int) offset] || inFlightHandlesByOffset.containsKey(offset)) {
                throw new AssertionError(offset + " came although it is acknowledged or held");
            }
            if (messageGroupHashes[(int) offset] != 0) {
                groups.set(messageGroupHashes[(int) offset]);
                // A predecessor in the same response has its own predecessor checked by this loop.
                Long before = unackedOffsetsInSameMessageGroup(offset).lower(offset);
                if (before != null && !response.contains(before)) {
                    throw new AssertionError(offset + " came before " + before);
                }
            }
        }
        if (!groups.isEmpty()) {
            for (long held : inFlightHandlesByOffset.keySet()) {
                if (groups.get(messageGroupHashes[(int) held])) {
                    throw new AssertionError(response + " came while " + held + " is held");
                }
            }
        }
    }

    private NavigableSet<Long> unackedOffsetsInSameMessageGroup(long offset) {
        return requireNonNull(unackedOffsetsByGroupHash.get(messageGroupHashes[(int) offset]));
    }

    private void markAcknowledged(long offset) {
        acked[(int) offset] = true;
        unackedOffsetsInSameMessageGroup(offset).remove(offset);
        unackedCount--;
    }

    private void acknowledgeOneMessage() {
        if (!inFlightHandlesByOffset.isEmpty()) {
            ReceiptHandle handle = inFlightHandlesByOffset.values().stream()
                    .skip(random.nextInt(inFlightHandlesByOffset.size()))
                    .findFirst()
                    .orElseThrow();
            assertThat(subscription().leases.validate(handle, nowMillis)).isEqualTo(LeaseTable.HandleStatus.VALID);
            subscription().leases.ack(handle);
            inFlightHandlesByOffset.remove(handle.offset());
            markAcknowledged(handle.offset());
        }
    }

    /** As for a message that is about to be deleted: it goes to the dead letters, or comes back. */
    private void reserveMessageForDeadLettering() {
        List<Long> attempted = subscription().leases.unackedOffsets(0, MESSAGES).stream()
                .filter(offset -> !inFlightHandlesByOffset.containsKey(offset))
                .toList();
        if (!attempted.isEmpty()) {
            long offset = attempted.get(random.nextInt(attempted.size()));
            subscription().leases.leaseForDlqMove(0, offset, nowMillis + LEASE_MILLIS);
            if (random.nextBoolean()) {
                subscription().leases.onDlqMoveCompleted(0, offset);
                markAcknowledged(offset);
            }
        }
    }

    // ---- what a subscription looks into ----

    @Override
    public void scanMessageGroups(int queueId, long from, long limit) {
        SubscriptionDispatcher asking = subscription();
        pendingScans.addLast(() -> {
            List<Integer> seen = new ArrayList<>();
            long end = Math.min(limit, from + 1 + random.nextInt(1000));
            for (long offset = from; offset < end; offset++) {
                seen.add(messageGroupHashes[(int) offset]);
            }
            asking.onMessageGroupsScanned(queueId, 0, from, seen);
        });
    }
}
