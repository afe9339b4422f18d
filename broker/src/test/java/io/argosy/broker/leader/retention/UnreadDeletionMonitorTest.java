package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderUnderTest;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.RetainedFilter;
import io.argosy.broker.state.group.ConsumerGroupViews;
import io.argosy.broker.state.store.InMemoryStateStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class UnreadDeletionMonitorTest {

    private final AtomicLong nanos = new AtomicLong();
    private final AtomicLong deletions = new AtomicLong();
    private final AtomicLong unread = new AtomicLong();
    private final LeaderUnderTest leader = new LeaderUnderTest(new InMemoryStateStore());
    private final UnreadDeletionMonitor deleted =
            new UnreadDeletionMonitor(new OneGroup(), leader.topics, deletions::get, nanos::get);

    /** It has lost the number of messages in each of two queues of topic 1. */
    private final class OneGroup implements ConsumerGroupViews {

        @Override
        public List<String> groups() {
            return List.of("slow");
        }

        @Override
        public ConsumerGroupSettings settings(String name) {
            return ConsumerGroupSettings.NONE;
        }

        @Override
        public Optional<GroupView> group(String name) {
            return Optional.of(new GroupView(name, 1, 0, List.of(queue(0), queue(1)), Map.of()));
        }

        private QueueView queue(int queueId) {
            return new QueueView(1, queueId, 0, 0, 0, 0, OptionalLong.empty(), unread.get(), 0);
        }

        @Override
        public List<RetainedFilter> keptFilters(String name, int topicId) {
            return List.of();
        }

        @Override
        public List<FailingMessageView> failing(String name, int maxOfQueue) {
            return List.of();
        }

        @Override
        public List<FirstUnreadOffset> unread(int topicId) {
            throw new AssertionError("not asked");
        }
    }

    private void delete(long messages) {
        deletions.incrementAndGet();
        unread.addAndGet(messages);
    }

    @Test
    void theLeaderWarnsAtOnceAndThenOnceAnHourIfItGoesOn() {
        leader.commit(new CreateTopic(1, "orders", 2, Duration.ofDays(3)));
        assertThat(deleted.scan(true)).as("nothing was deleted").isEmpty();

        int warnings = 0;
        for (int minute = 0; minute < 150; minute++) {
            delete(10);
            warnings += deleted.scan(true).size();
            nanos.addAndGet(Duration.ofMinutes(1).toNanos());
        }

        assertThat(warnings).isEqualTo(3);
        assertThat(deleted.losses()).singleElement().satisfies(loss -> {
            assertThat(loss.group()).isEqualTo("slow");
            assertThat(loss.topic().name()).isEqualTo("orders");
            assertThat(loss.messages()).isEqualTo(3000);
        });
    }

    @Test
    void aFollowerCountsAndLeavesTheWarningToTheLeader() {
        leader.commit(new CreateTopic(1, "orders", 2, Duration.ofDays(3)));
        delete(10);

        assertThat(deleted.scan(false)).isEmpty();
        assertThat(deleted.losses()).hasSize(1);
    }
}
