package io.argosy.broker.leader.leases;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.QueueProgress;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RangeLeasesTest extends SubscriptionFixture {

    private static final int MESSAGES = 1000;
    private static final long LEASE_END_MILLIS = 500;

    private final LeaderMemoryBudget memory = new LeaderMemoryBudget(64 << 20);
    private final SubscriptionDispatcher subscription = subscription(false, memory);
    private final LeaseTable leases = subscription.leases;
    private int expiryChecks;

    @BeforeEach
    void deliverAll() {
        subscription.openQueue(0, new QueueProgress(), MESSAGES, 0);
        receive(1);
    }

    private LeasedBatch receive(long nonce) {
        return subscription.lease(new SubscriptionDispatcher.LeaseRequest(
                MESSAGES, "c", nonce, LEASE_END_MILLIS, nonce, Lease.Kind.RENEWABLE, false, MessageFilter.ofTags("*")));
    }

    private ReceiptHandle handle(long offset, long nonce) {
        return new ReceiptHandle(leases.consumerGroupHash(), 1, 0, offset, 1, nonce, LEASE_END_MILLIS, true);
    }

    @Test
    void rangeIsSplitOnlyWhereItsMessagesDiffer() {
        leases.ack(handle(0, 1));
        assertThat(leases.ackRange(handle(1, 1), 99, 0)).isTrue();
        assertThat(leases.queue(0).deliveries).hasSize(1);

        assertThat(leases.ackRange(handle(200, 1), 100, 0)).isTrue();
        assertThat(leases.queue(0).deliveries).hasSize(2);
        assertThat(leases.count()).isEqualTo(800);
    }

    @Test
    void rangeWithOneInvalidMessageChangesNothing() {
        leases.ack(handle(5, 1));

        assertThat(leases.ackRange(handle(0, 1), 10, 0)).isFalse();
        assertThat(leases.ackRange(handle(990, 1), 11, 0)).isFalse();
        assertThat(leases.ackRange(handle(10, 2), 10, 0)).isFalse();
        assertThat(leases.ackRange(handle(10, 1), 0, 0)).isFalse();
        assertThat(leases.ackRange(handle(10, 1), 10, LEASE_END_MILLIS)).isFalse();
        assertThat(leases.count()).isEqualTo(MESSAGES - 1);
    }

    @Test
    void exactlyTheMessagesThatWereNeitherAcknowledgedNorRenewedAreRedelivered() {
        Random random = new Random(1);
        Set<Long> unacked = offsets(0, MESSAGES);
        Set<Long> renewed = new TreeSet<>();
        for (int step = 0; step < 150; step++) {
            long first = random.nextInt(MESSAGES);
            Set<Long> range = offsets(first, 1 + random.nextInt(20));
            boolean valid = unacked.containsAll(range);
            assertThat(leases.ackRange(handle(first, 1), range.size(), 0)).isEqualTo(valid);
            if (valid) {
                unacked.removeAll(range);
            } else if (leases.pushLeases.renew(handle(first, 1), "c", 0)) {
                renewed.add(first);
            }
        }
        assertThat(memory.accountFor(LeaderMemoryBudget.Category.HELD_MESSAGES).categoryBytes())
                .isEqualTo((long) unacked.size() * LeaseTable.BYTES_PER_LEASE);

        leases.expire(LEASE_END_MILLIS);

        unacked.removeAll(renewed);
        assertThat(receive(2).ranges())
                .flatMap(range -> offsets(range.firstOffset(), range.count()))
                .containsExactlyElementsOf(unacked);
    }

    @Test
    void receiveDoesNotVisitThePoisonSuspectsThatKeepWaiting() {
        leases.expire(LEASE_END_MILLIS);
        receive(2);
        leases.expire(LEASE_END_MILLIS);
        expiryChecks = 0;

        for (long offset = 0; offset < MESSAGES; offset++) {
            assertThat(receive(3 + offset).messageCount()).isOne();
            assertThat(leases.ackRange(handle(offset, 3 + offset), 1, 0)).isTrue();
        }

        assertThat(expiryChecks).isLessThan(10 * MESSAGES);
    }

    @Test
    void poisonSuspectThatAnAtomicSendAcknowledgesLetsTheNextOneBeDelivered() {
        leases.expire(LEASE_END_MILLIS);
        receive(2);
        leases.expire(LEASE_END_MILLIS);
        assertThat(receive(3).messageCount()).isOne();
        assertThat(receive(4).isEmpty()).isTrue();

        leases.markAcked(handle(0, 3));

        assertThat(receive(5).messageCount()).isOne();
    }

    @Test
    void deliveryThatReachesTheInFlightLimitIsUrgent() {
        subscription.onAppended(0, 2L * ConsumeConfig.DEFAULT.leasesMax(), queueId -> 0);
        LeasedBatch last = receive(2);
        for (long nonce = 3; !subscription.isFull(); nonce++) {
            assertThat(last.isUrgent()).isFalse();
            last = receive(nonce);
        }
        assertThat(last.isUrgent()).isTrue();
    }

    /** Called for every message that a receive considers for redelivery. */
    @Override
    public boolean hasExpiringMessages() {
        expiryChecks++;
        return false;
    }

    private static Set<Long> offsets(long first, int count) {
        return new TreeSet<>(LongStream.range(first, first + count).boxed().toList());
    }

    @Override
    public void scanMessageGroups(int queueId, long from, long limit) {
        throw new AssertionError("the topic is not FIFO");
    }
}
