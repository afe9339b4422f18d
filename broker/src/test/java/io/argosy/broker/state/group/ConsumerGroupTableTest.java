package io.argosy.broker.state.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.state.group.ProgressChange.Acked;
import io.argosy.broker.state.group.ProgressChange.Advanced;
import io.argosy.broker.state.group.ProgressChange.Leased;
import io.argosy.broker.state.group.ProgressChange.Opened;
import io.argosy.broker.state.group.ProgressChange.PullCommitted;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.queue.QueueOffsetRanges;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.topic.TopicTable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConsumerGroupTableTest {

    private static final GroupQueueKey QUEUE = new GroupQueueKey("group", 3, 5);

    @Test
    void commandRoundTrips() {
        Lease lease = new Lease(2, 1_700_000_000_000L, 9L << 32 | 4, "host@1@0@x", -12345, true);
        UpdateConsumerProgress command = new UpdateConsumerProgress(
                1_700_000_000_123L,
                List.of("empty", "group"),
                List.of(
                        new QueueChange(QUEUE, new Opened(17)),
                        new QueueChange(QUEUE, new Leased(17, 32, lease)),
                        new QueueChange(
                                QUEUE,
                                new Leased(18, 1, new Lease(2, 5, 6, "", 0, Lease.Kind.TIMED, "NoRoute: \u8ba2"))),
                        new QueueChange(new GroupQueueKey("group", 3, 6), new Acked(1L << 40, 1)),
                        new QueueChange(QUEUE, new Advanced(20)),
                        new QueueChange(QUEUE, new PullCommitted(99))));

        assertThat(UpdateConsumerProgress.decode(command.encode())).isEqualTo(command);
    }

    @Test
    void failedDeliveriesArePersistedWithOtherLeases() {
        InMemoryStateStore store = new InMemoryStateStore();
        ConsumerGroupTable groupTable = newGroupTable(store, topicId -> true, readableRanges(0, 100));
        Lease nacked = new Lease(1, 5, 6, "", 0, Lease.Kind.TIMED, "NoRoute");
        Lease inWork = new Lease(1, 5, 6, "me", 0, true);
        List<QueueChange> changes = List.of(
                new QueueChange(QUEUE, new Opened(10)),
                new QueueChange(QUEUE, new Leased(10, 3, inWork)),
                new QueueChange(QUEUE, new Leased(11, 1, nacked)));

        apply(groupTable, store, new UpdateConsumerProgress(1, List.of("group"), changes));

        ConsumerGroupTable reopened = newGroupTable(store, topicId -> true, readableRanges(0, 100));
        assertThat(reopened.copyProgress(QUEUE).orElseThrow().leases().values())
                .containsExactly(inWork, nacked, inWork);
    }

    @Test
    void payloadOfAnotherCommandKindIsRejected() {
        assertThatThrownBy(() -> UpdateConsumerProgress.decode(ByteBuffer.wrap(new byte[20])))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void groupIsCreatedByTheFirstEntryThatReferencesIt() {
        InMemoryStateStore store = new InMemoryStateStore();
        ConsumerGroupTable groupTable = newGroupTable(store, topicId -> true, readableRanges(0, 0));

        apply(groupTable, store, new UpdateConsumerProgress(1000, List.of("b", "a"), List.of()));
        apply(groupTable, store, new UpdateConsumerProgress(2000, List.of("a", "c"), List.of()));

        assertThat(groupTable.groups()).containsExactly("a", "b", "c");
        assertThat(groupTable.group("b").orElseThrow().groupId()).isEqualTo(1);
        assertThat(groupTable.group("a").orElseThrow().groupId()).isEqualTo(2);
        assertThat(groupTable.group("a").orElseThrow().createdMillis()).isEqualTo(1000);
        assertThat(newGroupTable(store, topicId -> true, readableRanges(0, 0))
                        .group("c")
                        .orElseThrow()
                        .groupId())
                .isEqualTo(3);
    }

    @Test
    void groupViewShowsOffsets() {
        InMemoryStateStore store = new InMemoryStateStore();
        ConsumerGroupTable groupTable = newGroupTable(store, topicId -> true, readableRanges(0, 100));
        apply(
                groupTable,
                store,
                progressUpdateCommand(
                        1, new Opened(10), new Leased(10, 5, new Lease(1, 5, 6, "me", 0, false)), new Acked(11, 2)));

        ConsumerGroupViews.GroupView view = groupTable.group("group").orElseThrow();

        assertThat(view.clientIds()).containsExactly("me");
        assertThat(view.queues())
                .containsExactly(
                        new ConsumerGroupViews.QueueView(3, 5, 10, 2, 3, 88, OptionalLong.empty(), 0, 100, false));
    }

    @Test
    void deletedMessagesCountNeitherAsReadNorAsLag() {
        InMemoryStateStore store = new InMemoryStateStore();
        Lease inHand = new Lease(1, 1000, 6, "me", 0, false);
        var command = progressUpdateCommand(1, new Opened(10), new Leased(10, 5, inHand), new Acked(45, 10));
        apply(newGroupTable(store, topicId -> true, readableRanges(0, 100)), store, command);
        ConsumerGroupTable groupTable = newGroupTable(store, topicId -> true, readableRanges(50, 100));

        assertThat(singleQueue(groupTable.group("group"))).satisfies(queue -> {
            assertThat(queue.baseOffset()).isEqualTo(10);
            assertThat(queue.lag()).isEqualTo(45);
            assertThat(queue.deletedUnreadCount()).isEqualTo(35);
        });

        apply(
                groupTable,
                store,
                new UpdateConsumerProgress(999, List.of(), List.of(new QueueChange(QUEUE, new Advanced(50)))));

        assertThat(singleQueue(groupTable.group("group"))).satisfies(queue -> {
            assertThat(queue.baseOffset()).isEqualTo(55);
            assertThat(queue.lag()).isEqualTo(45);
            assertThat(queue.deletedUnreadCount()).isEqualTo(35);
        });
    }

    @Test
    void millionsOfOutOfOrderAcksAreStoredUntilTheMissingAckArrives() {
        InMemoryStateStore store = new InMemoryStateStore();
        ConsumerGroupTable groupTable = newGroupTable(store, topicId -> true, readableRanges(0, 3_000_000));
        for (int first = 1; first < 3_000_000; first += 100_000) {
            int count = Math.min(100_000, 3_000_000 - first);
            apply(
                    groupTable,
                    store,
                    new UpdateConsumerProgress(
                            1, List.of("group"), List.of(new QueueChange(QUEUE, new Acked(first, count)))));
        }
        ConsumerGroupTable restarted = newGroupTable(store, topicId -> true, readableRanges(0, 3_000_000));
        assertThat(restarted.copyProgress(QUEUE)).isEqualTo(groupTable.copyProgress(QUEUE));
        assertThat(singleQueue(restarted.group("group")).lag()).isEqualTo(1);

        apply(
                restarted,
                store,
                new UpdateConsumerProgress(1, List.of(), List.of(new QueueChange(QUEUE, new Acked(0, 1)))));

        assertThat(store.dumpRows(StateStore.Family.PROGRESS)).hasSize(1);
        assertThat(singleQueue(newGroupTable(store, topicId -> true, readableRanges(0, 3_000_000))
                                .group("group"))
                        .baseOffset())
                .isEqualTo(3_000_000);
    }

    /** A delivered message is unread until it is acknowledged, whether or not its lease has expired. */
    @Test
    void trimmedUnackedMessagesAreCountedAsDeletedUnread() {
        InMemoryStateStore store = new InMemoryStateStore();
        ConsumerGroupTable groupTable = newGroupTable(store, topicId -> true, readableRanges(20, 20));
        Leased expired = new Leased(0, 4, new Lease(1, 1999, 6, "me", 0, false));
        Leased active = new Leased(4, 3, new Lease(1, 2001, 7, "me", 0, false));
        apply(groupTable, store, progressUpdateCommand(2000, expired, active, new Advanced(20)));

        assertThat(singleQueue(groupTable.group("group")).deletedUnreadCount()).isEqualTo(20);
    }

    @Test
    void pullGroupCountsCommittedMessagesAsConsumed() {
        InMemoryStateStore store = new InMemoryStateStore();
        apply(
                newGroupTable(store, topicId -> true, readableRanges(0, 100)),
                store,
                new UpdateConsumerProgress(1, List.of(), List.of(new QueueChange(QUEUE, new PullCommitted(30)))));
        ConsumerGroupTable groupTable = newGroupTable(store, topicId -> true, readableRanges(50, 100));

        assertThat(singleQueue(groupTable.group("group"))).satisfies(queue -> {
            assertThat(queue.baseOffset()).isEqualTo(30);
            assertThat(queue.lag()).isEqualTo(50);
            assertThat(queue.deletedUnreadCount()).isEqualTo(20);
        });
        assertThat(groupTable.firstUnreadOffsets(QUEUE.topicId()))
                .containsExactly(new ConsumerGroupViews.FirstUnreadOffset("group", 5, 30));

        apply(
                groupTable,
                store,
                new UpdateConsumerProgress(2, List.of(), List.of(new QueueChange(QUEUE, new PullCommitted(60)))));

        assertThat(singleQueue(groupTable.group("group")).lag()).isEqualTo(40);
        assertThat(singleQueue(groupTable.group("group")).deletedUnreadCount()).isEqualTo(20);
    }

    private static ConsumerGroupViews.QueueView singleQueue(Optional<ConsumerGroupViews.GroupView> group) {
        assertThat(group.orElseThrow().queues()).hasSize(1);
        return group.orElseThrow().queues().get(0);
    }

    @Test
    void deletingATopicDeletesItsConsumerProgress() {
        InMemoryStateStore store = new InMemoryStateStore();
        ConsumerGroupTable groupTable = newGroupTable(store, topicId -> true, readableRanges(0, 0));
        apply(
                groupTable,
                store,
                new UpdateConsumerProgress(1, List.of(), List.of(new QueueChange(QUEUE, new Acked(3, 2)))));

        StateStore.Batch batch = store.newBatch();
        groupTable.onTopicDeleted(QUEUE.topicId());
        groupTable.writeChanges(batch);
        store.write(batch, 2);

        assertThat(groupTable.copyProgress(QUEUE)).isEmpty();
        assertThat(store.dumpRows(StateStore.Family.PROGRESS)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void replayAfterARestartAtAnyPointProducesIdenticalState(long seed) {
        Random random = new Random(seed);
        List<UpdateConsumerProgress> log = new ArrayList<>();
        InMemoryStateStore store = new InMemoryStateStore();
        ConsumerGroupTable groupTable = newGroupTable(store, topicId -> true, readableRanges(0, 0));
        Map<GroupQueueKey, QueueProgress> ahead =
                new java.util.TreeMap<>(java.util.Comparator.comparing(GroupQueueKey::toString));

        for (int i = 0; i < 300; i++) {
            UpdateConsumerProgress command = randomCommand(random, i, ahead);
            log.add(command);
            apply(groupTable, store, command);
            if (random.nextInt(20) == 0) {
                groupTable = newGroupTable(store, topicId -> true, readableRanges(0, 0));
            }
        }

        InMemoryStateStore replayed = new InMemoryStateStore();
        ConsumerGroupTable follower = newGroupTable(replayed, topicId -> true, readableRanges(0, 0));
        log.forEach(command -> apply(follower, replayed, command));
        for (StateStore.Family family : StateStore.Family.values()) {
            assertThat(store.dumpRows(family)).isEqualTo(replayed.dumpRows(family));
        }
        for (Map.Entry<GroupQueueKey, QueueProgress> queue : ahead.entrySet()) {
            assertThat(groupTable.copyProgress(queue.getKey())).contains(queue.getValue());
        }
    }

    /** Ends of all queues. */
    private static QueueOffsetRanges readableRanges(long minOffset, long maxOffset) {
        return new QueueOffsetRanges() {
            @Override
            public long minOffset(int topicId, int queueId) {
                return minOffset;
            }

            @Override
            public long maxOffset(int topicId, int queueId) {
                return maxOffset;
            }
        };
    }

    private static UpdateConsumerProgress randomCommand(
            Random random, int step, Map<GroupQueueKey, QueueProgress> ahead) {
        List<QueueChange> changes = new ArrayList<>();
        for (int i = random.nextInt(20); i >= 0; i--) {
            GroupQueueKey queue = new GroupQueueKey("g" + random.nextInt(2), 1, random.nextInt(3));
            QueueProgress progress = ahead.computeIfAbsent(queue, absent -> new QueueProgress());
            long first = progress.baseOffset() + random.nextInt(6000);
            int count = 1 + random.nextInt(500);
            ProgressChange change = switch (random.nextInt(10)) {
                case 0 -> new Advanced(first);
                case 1 -> new PullCommitted(first);
                case 2 -> new Opened(first);
                case 3, 4, 5 ->
                    new Leased(
                            first,
                            count,
                            new Lease(1 + random.nextInt(3), step, step, "c" + random.nextInt(3), 0, false));
                case 6, 7 -> new Acked(progress.baseOffset(), count);
                default -> new Acked(first, count);
            };
            change.applyTo(progress);
            changes.add(new QueueChange(queue, change));
        }
        return UpdateConsumerProgress.decode(new UpdateConsumerProgress(step, List.of(), changes).encode());
    }

    private static void apply(ConsumerGroupTable groupTable, InMemoryStateStore store, UpdateConsumerProgress command) {
        StateStore.Batch batch = store.newBatch();
        groupTable.apply(UpdateConsumerProgress.decode(command.encode()), command.timestampMillis());
        groupTable.writeChanges(batch);
        store.write(batch, store.appliedIndex() + 1);
    }

    private static ConsumerGroupTable newGroupTable(
            StateStore store, IntPredicate topicExists, QueueOffsetRanges offsetRanges) {
        DeletionCounts deletions = new DeletionCounts(new TopicTable(store), offsetRanges, () -> true);
        return new ConsumerGroupTable(store, topicExists, topicId -> true, offsetRanges, deletions, feature -> true);
    }

    private static UpdateConsumerProgress progressUpdateCommand(long millis, ProgressChange... changes) {
        List<QueueChange> ofQueue =
                Stream.of(changes).map(change -> new QueueChange(QUEUE, change)).toList();
        return new UpdateConsumerProgress(millis, List.of("group"), ofQueue);
    }
}
