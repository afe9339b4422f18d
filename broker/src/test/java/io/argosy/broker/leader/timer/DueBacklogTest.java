package io.argosy.broker.leader.timer;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.publish.CompactBatches;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.raft.ProposeResult;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchBuilder;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.Test;

/** Delayed messages that are due at the same moment, and fill several windows of releases. Runs in virtual time. */
class DueBacklogTest implements LeadershipView, ScheduledTaskThread {

    private static final int ENTRIES = 1024;
    private static final int MESSAGES_PER_ENTRY = 8;
    private static final int MESSAGES = ENTRIES * MESSAGES_PER_ENTRY;
    private static final int BODY_BYTES = 3 << 10;
    private static final long COMMIT_LATENCY_MILLIS = 10;

    private record Task(long atMillis, Runnable action) {}

    private final List<Task> tasks = new ArrayList<>();
    private final LeaderFixture leader = new LeaderFixture(scanCountingStore(new InMemoryStateStore()));
    private long rowsScanned;
    private boolean producersActive;
    private long sendCount;

    @Test
    void indexIsScannedAboutOnce() {
        storeDelayedBacklog();

        advanceTime(1);

        assertThat(enqueuedCount()).isEqualTo(MESSAGES);
        assertThat(rowsScanned).isBetween((long) ENTRIES, ENTRIES * 3L / 2);
    }

    @Test
    void dueMessageDeliveryIsThrottledOnlyWhileProducersSend() {
        storeDelayedBacklog();
        producersActive = true;

        long first = commitAndCountReleasedMessages();
        assertThat(first * BODY_BYTES).isBetween(1L << 20, DelayedDeliveryPacer.IN_FLIGHT_BYTES_DURING_SENDS_MAX);

        advanceTime(COMMIT_LATENCY_MILLIS - 1);
        assertThat(enqueuedCount()).as("during the pause").isEqualTo(first);
        assertThat(commitAndCountReleasedMessages() * BODY_BYTES)
                .isBetween(1L << 20, DelayedDeliveryPacer.IN_FLIGHT_BYTES_DURING_SENDS_MAX);

        producersActive = false;
        advanceTime(DelayedDeliveryPacer.PRODUCER_IDLE_MILLIS);
        assertThat(enqueuedCount()).isEqualTo(MESSAGES);
    }

    @Test
    void busyLogIsNotRetriedInALoop() {
        storeDelayedBacklog();
        leader.raft.rejectProposalsWith(new ProposeResult.Busy("full"));

        advanceTime(1);
        assertThat(rowsScanned).isLessThan(ENTRIES);

        leader.raft.acceptAllProposals();
        advanceTime(100);
        assertThat(enqueuedCount()).isEqualTo(MESSAGES);
    }

    @Test
    void deliveryThrottlePauseEndsWhenTheClockJumpsBackward() {
        DelayedDeliveryPacer pacer = new DelayedDeliveryPacer(() -> ++sendCount);
        pacer.onProposed(1, DelayedDeliveryPacer.IN_FLIGHT_BYTES_DURING_SENDS_MAX);
        assertThat(pacer.freeBytes(100_000)).isZero();
        pacer.onCompleted(1, DelayedDeliveryPacer.IN_FLIGHT_BYTES_DURING_SENDS_MAX);

        assertThat(pacer.freeBytes(101_000)).isZero();
        assertThat(pacer.pauseMillis(101_000)).isEqualTo(DelayedDeliveryPacer.PAUSE_MILLIS_MAX);
        assertThat(pacer.freeBytes(50_000)).isEqualTo(DelayedDeliveryPacer.IN_FLIGHT_BYTES_DURING_SENDS_MAX);
    }

    /** All messages are due in one millisecond. */
    private void storeDelayedBacklog() {
        long now = leader.nowMillis.get();
        leader.commit(new CreateTopic(now, "bills", 8, CreateTopic.RETENTION_DEFAULT));
        for (int entry = 0; entry < ENTRIES; entry++) {
            CompactBatchBuilder builder = new CompactBatchBuilder(new byte[32 << 10], "there");
            for (int i = 0; i < MESSAGES_PER_ENTRY; i++) {
                builder.add(ByteBuffer.allocate(BODY_BYTES));
                builder.setDueTime(now + 1);
            }
            byte[] sealed = CompactBatches.sealToBytes(builder, entry + 1, entry % 8, 1);
            leader.commit(
                    new StorePendingBatch(now, "", "bills", CompactBatch.of(CompactBatches.command(sealed, now, 1))));
        }
        var _ = new DelayedMessageScheduler(
                leader.proposer,
                this,
                leader.pendingTable,
                leader.pendingReader,
                leader.features,
                leader.clock,
                () -> producersActive ? ++sendCount : sendCount,
                this);
        advanceTime(0);
        assertThat(enqueuedCount()).isZero();
        rowsScanned = 0;
    }

    /** Lets a millisecond pass, and commits what was proposed in it after {@link #COMMIT_LATENCY_MILLIS}. */
    private long commitAndCountReleasedMessages() {
        long before = enqueuedCount();
        leader.raft.pauseCommits();
        advanceTime(1 + COMMIT_LATENCY_MILLIS);
        leader.raft.resumeCommits();
        return enqueuedCount() - before;
    }

    private long enqueuedCount() {
        return MESSAGES - leader.pendingTable.totals().messages();
    }

    @SuppressWarnings("unchecked") // The last argument of scan is its visitor.
    private StateStore scanCountingStore(StateStore store) {
        return (StateStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {StateStore.class}, (proxy, method, arguments) -> {
                    if (method.isDefault()) {
                        return InvocationHandler.invokeDefault(proxy, method, arguments);
                    }
                    if (method.getName().equals("scan")) {
                        BiPredicate<byte[], byte[]> visitor = (BiPredicate<byte[], byte[]>) arguments[3];
                        arguments[3] = (BiPredicate<byte[], byte[]>) (key, value) -> {
                            rowsScanned++;
                            return visitor.test(key, value);
                        };
                    }
                    return method.invoke(store, arguments);
                });
    }

    private void advanceTime(long millis) {
        long end = leader.nowMillis.get() + millis;
        for (int steps = 0; steps < 10_000; steps++) {
            Optional<Task> next =
                    tasks.stream().filter(task -> task.atMillis <= end).min(Comparator.comparingLong(Task::atMillis));
            if (next.isEmpty()) {
                leader.nowMillis.set(end);
                return;
            }
            tasks.remove(next.get());
            leader.nowMillis.accumulateAndGet(next.get().atMillis, Math::max);
            next.get().action.run();
        }
        throw new AssertionError("the tasks of the timer do not end");
    }

    @Override
    public void execute(Runnable task) {
        scheduleAfter(0, task);
    }

    @Override
    public Runnable scheduleAfter(long millis, Runnable action) {
        Task task = new Task(leader.nowMillis.get() + millis, action);
        tasks.add(task);
        return () -> tasks.remove(task);
    }

    @Override
    public void close() {
        tasks.clear();
    }

    @Override
    public View view() {
        return new View(1, Optional.empty(), true);
    }

    @Override
    public void onChange(Runnable listener) {
        // The leadership never changes.
    }
}
