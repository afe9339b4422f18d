package io.argosy.broker.leader.leases;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.core.LeaderMemoryBudget.Category;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.server.session.ClientKey;
import io.argosy.wire.testing.LongRun;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongToIntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The memory that a leader needs for one queue whose backlog exceeds {@link ConsumeConfig#offsetsBeyondFirstUnackedMax}. */
class LongBacklogsTest extends SubscriptionFixture {

    /** The ordinary run divides the span, the backlog and the memory bounds that depend on them by this factor. */
    private static final int SCALE_DOWN_FACTOR = LongRun.ENABLED ? 1 : 16;

    private static final ConsumeConfig CONFIG = new ConsumeConfig(
            ConsumeConfig.DEFAULT.offsetsBeyondFirstUnackedMax() / SCALE_DOWN_FACTOR,
            ConsumeConfig.DEFAULT.leasesMax(),
            ConsumeConfig.DEFAULT.longPollsPerSubscriptionMax(),
            ConsumeConfig.DEFAULT.longPollsMax(),
            false);

    /** More than are delivered above a queue's base when memory is short. */
    private static final int MESSAGES = LongRun.ENABLED ? 3_000_000 : 1_100_000 / SCALE_DOWN_FACTOR;

    /** For tests whose bounds are proportional to the length of the backlog. */
    private static final int SHORT_BACKLOG_MESSAGES = LongRun.ENABLED ? MESSAGES : 80_000;

    private static final int MESSAGES_PER_SCAN = 65_536;
    private static final int MESSAGE_GROUP_HASHES_PER_SCAN = 4096;
    private static final int MATCHES_PER_SCAN_MAX = 1024;

    private static final MessageFilter RARE_FILTER = MessageFilter.ofTags("rare");
    private static final MessageFilter MATCH_ALL_FILTER = MessageFilter.ofTags("rare || frequent");

    private static final MessageFilter EVEN_FILTER = MessageFilter.ofTags("even");
    private static final MessageFilter ODD_FILTER = MessageFilter.ofTags("odd");

    private LeaderMemoryBudget memory = new LeaderMemoryBudget(64 << 20);
    private LongToIntFunction messageGroupHashByOffset = offset -> 0;
    private SubscriptionDispatcher subscription = subscription(false);
    private long lastLeaseNonce;
    private int scannedCount;
    private Set<MessageFilter> offlineFilters = Set.of();
    private long firstRetainedOffset;

    private SubscriptionDispatcher subscription(boolean inOrder) {
        return dispatcherWithBacklog(inOrder, MESSAGES);
    }

    private SubscriptionDispatcher dispatcherWithBacklog(boolean inOrder, int messages) {
        SubscriptionDispatcher opened = subscription(inOrder, memory, CONFIG);
        opened.openQueue(0, new QueueProgress(), messages, 0);
        return opened;
    }

    @AfterEach
    void assertMemoryFreed() {
        subscription.close();
        LeaderMemoryAssertions.assertAllFreed(memory);
    }

    /** Asks until something comes or no look is left that could bring something. */
    private List<ReceiptHandle> leaseMessages(String client, MessageFilter filter, int max) {
        SubscriptionDispatcher.LeaseRequest claim = new SubscriptionDispatcher.LeaseRequest(
                max, client, 0, 1000, ++lastLeaseNonce, Lease.Kind.TIMED, false, filter);
        LeasedBatch delivery = subscription.lease(claim);
        while (delivery.isEmpty() && !pendingScans.isEmpty()) {
            pendingScans.pollFirst().run();
            delivery = subscription.lease(claim);
        }
        List<ReceiptHandle> handles = new ArrayList<>();
        for (LeasedBatch.LeasedRange slice : delivery.ranges()) {
            for (long offset = slice.firstOffset(); offset < slice.firstOffset() + slice.count(); offset++) {
                handles.add(ReceiptHandle.of(
                        slice.queue().key, subscription.leases.consumerGroupHash(), offset, slice.lease()));
            }
        }
        return handles;
    }

    private void ack(List<ReceiptHandle> handles) {
        for (ReceiptHandle handle : handles) {
            // Millions of times, so without an object for each assertion.
            LeaseTable.HandleStatus verdict = subscription.leases.validate(handle, 0);
            if (verdict != LeaseTable.HandleStatus.VALID) {
                throw new AssertionError(handle + " is " + verdict);
            }
            subscription.leases.ack(handle);
        }
    }

    private long baseOffset() {
        return subscription.leases.progress(0).orElseThrow().baseOffset();
    }

    @Test
    void userThatNeverAcksCannotExhaustTheMemoryOfOtherUsers() {
        memory = new LeaderMemoryBudget(4000L * LeaseTable.BYTES_PER_LEASE); // 2,000 messages can be in flight.
        SubscriptionDispatcher ofGreedy = subscription(false);
        subscription = ofGreedy;
        for (int i = 0; i < 30; i++) {
            leaseMessages(ClientKey.of("greedy", "c"), MessageFilter.ALL, 100);
        }
        subscription = subscription(false);
        for (int i = 0; i < 30; i++) {
            leaseMessages(ClientKey.of("modest", "c"), MessageFilter.ALL, 100);
        }

        assertThat(ofGreedy.leases.count()).isEqualTo(1000);
        assertThat(subscription.leases.count()).isEqualTo(500);

        leaseMessages(ClientKey.of("third", "c"), MessageFilter.ALL, 100);
        ofGreedy.close();
        subscription.close();
        subscription = subscription(false);
        for (int i = 0; i < 30; i++) {
            leaseMessages(ClientKey.of("modest", "c"), MessageFilter.ALL, 100);
        }
        assertThat(subscription.leases.count())
                .as("the charge moved to the user that received last, and ended with the subscription")
                .isEqualTo(1000);
    }

    @Test
    void unackedMessageDoesNotBlockOtherMessages() {
        List<ReceiptHandle> stuck = leaseMessages("slow", MessageFilter.ALL, 1);
        int others = 0;
        for (List<ReceiptHandle> taken = leaseMessages("c", MessageFilter.ALL, 1024);
                !taken.isEmpty();
                taken = leaseMessages("c", MessageFilter.ALL, 1024)) {
            others += taken.size();
            ack(taken);
        }

        assertThat(others).isEqualTo(MESSAGES - 1);
        assertThat(baseOffset()).isZero();
        assertThat(memory.accountFor(Category.ACKNOWLEDGED_MESSAGES).categoryBytes())
                .isLessThan(100_000 / SCALE_DOWN_FACTOR);
        ack(stuck);
        assertThat(baseOffset()).isEqualTo(MESSAGES);
        assertThat(memory.accountFor(Category.ACKNOWLEDGED_MESSAGES).categoryBytes())
                .isZero();
    }

    /** One consumer wants 1 in 10,000, the other one everything, slowly. */
    @Test
    void filterMatchesInABacklogUseLittleMemory() {
        int found = 0;
        for (List<ReceiptHandle> taken = leaseMessages("fast", RARE_FILTER, 32);
                !taken.isEmpty();
                taken = leaseMessages("fast", RARE_FILTER, 32)) {
            found += taken.size();
            ack(taken);
            ack(leaseMessages("slow", MATCH_ALL_FILTER, 10));
        }

        assertThat(found).isEqualTo(MESSAGES / 10_000);
        assertThat(memory.accountFor(Category.FILTERED_MESSAGES).categoryBytes())
                .isLessThan((1 << 20) / SCALE_DOWN_FACTOR);
    }

    /** One message of "other" comes after each long run of "stuck". */
    @Test
    void oneStuckMessageGroupBlocksNoOther() {
        long run = 1_000_000 / SCALE_DOWN_FACTOR;
        messageGroupHashByOffset = offset -> offset % run == run - 1 ? 2 : 1;
        subscription = subscription(true);
        List<ReceiptHandle> stuck = leaseMessages("slow", MessageFilter.ALL, 1);

        for (long offset = run - 1; offset < MESSAGES; offset += run) {
            List<ReceiptHandle> other = leaseMessages("c", MessageFilter.ALL, 1);
            assertThat(other).extracting(ReceiptHandle::offset).containsExactly(offset);
            ack(other);
        }
        assertThat(leaseMessages("c", MessageFilter.ALL, 1)).isEmpty();
        assertThat(memory.accountFor(Category.MESSAGE_GROUPS).categoryBytes()).isLessThan(10_000);

        ack(stuck);
        for (long offset = 1; offset < run / 10; ) {
            List<ReceiptHandle> next = leaseMessages("c", MessageFilter.ALL, 1024);
            assertThat(next).isNotEmpty();
            for (ReceiptHandle handle : next) {
                assertThat(handle.offset()).isEqualTo(offset++);
            }
            ack(next);
        }
        assertThat(memory.accountFor(Category.MESSAGE_GROUPS).categoryBytes()).isLessThan(20_000);
    }

    /** Each look back serves all groups that wait for it. */
    @Test
    void unblockedMessageGroupsAreScannedInBatches() {
        messageGroupHashByOffset = offset -> 1 + (int) (((offset * 2_654_435_761L) >>> 8) % 1000);
        subscription = dispatcherWithBacklog(true, SHORT_BACKLOG_MESSAGES);
        List<ReceiptHandle> stuck = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            stuck.addAll(leaseMessages("slow", MessageFilter.ALL, 1));
        }
        assertThat(leaseMessages("c", MessageFilter.ALL, 1)).isEmpty();
        scannedCount = 0;

        ack(stuck);
        int others = 0;
        for (List<ReceiptHandle> next = leaseMessages("c", MessageFilter.ALL, 1024); !next.isEmpty(); ) {
            others += next.size();
            ack(next);
            next = leaseMessages("c", MessageFilter.ALL, 1024);
        }

        assertThat(others).isEqualTo(SHORT_BACKLOG_MESSAGES - stuck.size());
        assertThat(scannedCount).isPositive().isLessThan(10 * SHORT_BACKLOG_MESSAGES / MESSAGE_GROUP_HASHES_PER_SCAN);
    }

    private static boolean matches(MessageFilter filter, long offset) {
        if (filter.equals(EVEN_FILTER) || filter.equals(ODD_FILTER)) {
            return offset % 2 == (filter.equals(ODD_FILTER) ? 1 : 0);
        }
        return filter.equals(MATCH_ALL_FILTER) || offset % 10_000 == 9_999;
    }

    private void runPendingScans() {
        while (!pendingScans.isEmpty()) {
            pendingScans.pollFirst().run();
        }
    }

    private int consumeAll(MessageFilter filter) {
        int worked = 0;
        for (List<ReceiptHandle> taken = leaseMessages("c", filter, 1024);
                !taken.isEmpty();
                taken = leaseMessages("c", filter, 1024)) {
            worked += taken.size();
            ack(taken);
        }
        return worked;
    }

    @Test
    void backlogOfAnOfflineConsumerCostsOneBitPerMessage() {
        subscription.close();
        subscription = dispatcherWithBacklog(false, SHORT_BACKLOG_MESSAGES);
        offlineFilters = Set.of(EVEN_FILTER);

        assertThat(consumeAll(ODD_FILTER)).isEqualTo(SHORT_BACKLOG_MESSAGES / 2);
        runPendingScans();

        assertThat(baseOffset()).isZero();
        assertThat(memory.accountFor(Category.ACKNOWLEDGED_MESSAGES).categoryBytes())
                .isLessThan(SHORT_BACKLOG_MESSAGES / 6);
        assertThat(memory.accountFor(Category.FILTERED_MESSAGES).categoryBytes())
                .isLessThan(50_000);
        offlineFilters = Set.of();
        assertThat(consumeAll(EVEN_FILTER)).isEqualTo(SHORT_BACKLOG_MESSAGES / 2);
    }

    @Test
    void backlogOfAnOfflineConsumerIsDroppedUnderMemoryPressure() {
        subscription.close();
        memory = new LeaderMemoryBudget(300_000 / SCALE_DOWN_FACTOR);
        subscription = subscription(false);
        offlineFilters = Set.of(EVEN_FILTER);

        int worked = 0;
        for (int i = 0; i < 100 && worked < MESSAGES / 2; i++) {
            worked += consumeAll(ODD_FILTER);
            subscription.reapplyFilters();
        }

        assertThat(worked).isEqualTo(MESSAGES / 2);
        assertThat(firstRetainedOffset).isPositive();
        assertThat(baseOffset()).isGreaterThanOrEqualTo(firstRetainedOffset);
        offlineFilters = Set.of();
        assertThat(consumeAll(EVEN_FILTER)).isGreaterThan(CONFIG.offsetsBeyondFirstUnackedMax() / 4);
    }

    @Test
    void inFlightMessageIsNotSkippedEvenIfNoFilterMatchesItAnyMore() {
        ReceiptHandle held = leaseMessages("c", EVEN_FILTER, 1).get(0);
        leaseMessages("c", ODD_FILTER, 1);
        subscription.reapplyFilters();
        runPendingScans();
        subscription.reapplyFilters();

        assertThat(baseOffset()).isEqualTo(held.offset());
        assertThat(subscription.leases.validate(held, 0)).isEqualTo(LeaseTable.HandleStatus.VALID);
    }

    // ---- what a subscription looks into ----

    @Override
    public Optional<SubscriptionFilters.ActiveFilters> activeFilters(Collection<MessageFilter> asked) {
        return Optional.of(new SubscriptionFilters.ActiveFilters(Set.copyOf(asked), offlineFilters));
    }

    @Override
    public void onOfflineConsumerBacklogEvicted(int queueId, long before) {
        firstRetainedOffset = before;
    }

    @Override
    public void scan(int queueId, FilterMatchOffsets matches, long limit) {
        pendingScans.addLast(() -> {
            List<Long> wanted = new ArrayList<>();
            long at = matches.scanEndOffset();
            long end = Math.min(limit, at + MESSAGES_PER_SCAN);
            while (at < end && wanted.size() < MATCHES_PER_SCAN_MAX) {
                if (matches(matches.filter, at)) {
                    wanted.add(at);
                }
                at++;
            }
            subscription.onFilterScanCompleted(queueId, matches, at, wanted);
        });
    }

    @Override
    public void scanMessageGroups(int queueId, long from, long limit) {
        scannedCount++;
        pendingScans.addLast(() -> {
            List<Integer> hashes = new ArrayList<>();
            for (long offset = from; offset < Math.min(limit, from + MESSAGE_GROUP_HASHES_PER_SCAN); offset++) {
                hashes.add(messageGroupHashByOffset.applyAsInt(offset));
            }
            subscription.onMessageGroupsScanned(queueId, 0, from, hashes);
        });
    }
}
