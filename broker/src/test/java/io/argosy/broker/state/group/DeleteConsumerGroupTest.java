package io.argosy.broker.state.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.RetainedFilter;
import io.argosy.broker.state.command.StoreConsumerFilters;
import io.argosy.broker.state.group.ConsumerGroupViews.FirstUnreadOffset;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore.Family;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DeleteConsumerGroupTest {

    private final InMemoryStateStore store = new InMemoryStateStore();
    private final LeaderFixture leader = new LeaderFixture(store);

    private void consumeAsGroup(LeaderFixture by, String group) {
        GroupQueueKey queue = new GroupQueueKey(group, 1, 0);
        by.commit(new UpdateConsumerProgress(
                2,
                List.of(group),
                List.of(
                        new QueueChange(queue, new ProgressChange.Opened(3)),
                        new QueueChange(queue, new ProgressChange.Acked(9000, 5)))));
    }

    private int rowCount(Family family) {
        List<byte[]> keys = new ArrayList<>();
        store.scan(family, new byte[0], new byte[] {-1, -1, -1, -1, -1}, (key, value) -> keys.add(key));
        return keys.size();
    }

    @Test
    void deletedGroupLeavesNothingAndItsIdIsNotUsedAgain() {
        leader.commit(new CreateTopic(1, "t", 1, Duration.ofHours(1)));
        consumeAsGroup(leader, "readers");
        assertThat(rowCount(Family.PROGRESS)).isEqualTo(2);

        leader.commit(new DeleteConsumerGroup(3, "readers", 77, 0));
        leader.commit(new DeleteConsumerGroup(3, "nobody", 99, 0));

        assertThat(leader.groupTable.groups()).isEmpty();
        assertThat(rowCount(Family.PROGRESS) + rowCount(Family.GROUPS)).isZero();
        store.flush();
        LeaderFixture restarted = new LeaderFixture(store.crashAndReopen(), leader.raft.entries());
        consumeAsGroup(restarted, "readers");
        assertThat(restarted.groupTable.group("readers").orElseThrow().groupId())
                .isEqualTo(2);
        assertThat(restarted.groupTable.minValidHandleNonce("readers")).isEqualTo(77);
        assertThat(new LeaderFixture(restarted.store).groupTable.minValidHandleNonce("readers"))
                .isEqualTo(77);
    }

    @Test
    void deletingTopicProgressAffectsNoOtherTopicOrGroup() {
        leader.commit(new CreateTopic(1, "t", 1, Duration.ofHours(1)));
        leader.commit(new CreateTopic(1, "u", 1, Duration.ofHours(1)));
        consumeAsGroup(leader, "readers");
        consumeAsGroup(leader, "others");
        GroupQueueKey forgotten = new GroupQueueKey("readers", 1, 0);
        GroupQueueKey kept = new GroupQueueKey("readers", 2, 0);
        leader.commit(new UpdateConsumerProgress(
                2, List.of("readers"), List.of(new QueueChange(kept, new ProgressChange.Opened(7)))));
        leader.commit(new StoreConsumerFilters(3, "readers", 1, List.of(new RetainedFilter(false, "paid", 3))));

        leader.commit(new DeleteTopicProgress(4, "readers", 1));
        leader.commit(new DeleteTopicProgress(4, "nobody", 1));

        for (ConsumerGroupTable progress : List.of(leader.groupTable, new LeaderFixture(store).groupTable)) {
            assertThat(progress.groups()).containsExactly("others", "readers");
            assertThat(progress.copyProgress(forgotten)).isEmpty();
            assertThat(progress.retainedFilters("readers", 1)).isEmpty();
            assertThat(progress.copyProgress(kept).orElseThrow().baseOffset()).isEqualTo(7);
            assertThat(progress.firstUnreadOffsets(1))
                    .extracting(FirstUnreadOffset::group)
                    .containsExactly("others");
        }
        consumeAsGroup(leader, "readers");
        assertThat(new LeaderFixture(store).groupTable.copyProgress(forgotten)).isPresent();
    }

    @Test
    void filtersSurviveRestartsAndAreDeletedWithTheirGroupOrTopic() {
        leader.commit(new CreateTopic(1, "t", 1, Duration.ofHours(1)));
        leader.commit(new CreateTopic(1, "u", 1, Duration.ofHours(1)));
        consumeAsGroup(leader, "readers");
        RetainedFilter paid = new RetainedFilter(false, "paid", 5);
        RetainedFilter dear = new RetainedFilter(true, "price > 100", 6);
        leader.commit(new StoreConsumerFilters(7, "readers", 1, List.of(paid, dear)));
        leader.commit(new StoreConsumerFilters(7, "readers", 2, List.of(paid)));
        leader.commit(new StoreConsumerFilters(7, "nobody", 1, List.of(paid)));
        leader.commit(new StoreConsumerFilters(8, "readers", 1, List.of(new RetainedFilter(false, "paid", 9))));
        store.flush();

        LeaderFixture restarted = new LeaderFixture(store.crashAndReopen(), leader.raft.entries());

        assertThat(restarted.groupTable.groups()).containsExactly("readers");
        assertThat(restarted.groupTable.retainedFilters("readers", 1))
                .containsExactly(new RetainedFilter(false, "paid", 9), dear);
        restarted.commit(new StoreConsumerFilters(10, "readers", 1, List.of(new RetainedFilter(false, "paid", 0))));
        assertThat(restarted.groupTable.retainedFilters("readers", 1)).containsExactly(dear);
        restarted.commit(new DeleteTopic(11, "u"));
        assertThat(restarted.groupTable.retainedFilters("readers", 2)).isEmpty();
        restarted.commit(new DeleteConsumerGroup(12, "readers", 77, 0));
        assertThat(restarted.groupTable.retainedFilters("readers", 1)).isEmpty();
        assertThat(new LeaderFixture(restarted.store).groupTable.retainedFilters("readers", 1))
                .isEmpty();
    }

    @Test
    void leastRecentlyUsedFiltersAreEvictedAtTheLimit() {
        leader.commit(new CreateTopic(1, "t", 1, Duration.ofHours(1)));
        consumeAsGroup(leader, "readers");
        for (int i = 1; i <= RetainedFilterMerger.FILTERS_MAX + 3; i++) {
            leader.commit(new StoreConsumerFilters(i, "readers", 1, List.of(new RetainedFilter(false, "tag" + i, i))));
        }

        assertThat(leader.groupTable.retainedFilters("readers", 1))
                .hasSize(RetainedFilterMerger.FILTERS_MAX)
                .allMatch(filter -> filter.lastUsedMillis() > 3);
        String longest = "x".repeat(RetainedFilterMerger.CHARACTERS_MAX - 10);
        leader.commit(new StoreConsumerFilters(999, "readers", 1, List.of(new RetainedFilter(false, longest, 999))));
        assertThat(leader.groupTable.retainedFilters("readers", 1)).hasSize(2);
    }

    @Test
    void originalStorageFormatIsKeptUntilAGroupIsDeleted() {
        leader.commit(new CreateTopic(1, "t", 1, Duration.ofHours(1)));
        consumeAsGroup(leader, "readers");

        assertThat(store.get(Family.GROUPS, "readers".getBytes(StandardCharsets.UTF_8)))
                .hasValueSatisfying(value -> assertThat(value).hasSize(13).startsWith(1));
    }

    @Test
    void commandRoundTrips() {
        DeleteConsumerGroup command = new DeleteConsumerGroup(3, "Leser-ü", 1L << 40, 0);

        assertThat(DeleteConsumerGroup.decode(command.encode())).isEqualTo(command);
        assertThatThrownBy(() -> DeleteConsumerGroup.decode(ByteBuffer.allocate(18)))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
