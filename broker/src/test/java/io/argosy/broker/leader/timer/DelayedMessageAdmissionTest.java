package io.argosy.broker.leader.timer;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.store.InMemoryStateStore;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What waits for its time is in the state of each replica, so it has limits. */
class DelayedMessageAdmissionTest {

    private static final int BYTES = 100;

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());

    private void hold(int count) {
        long now = leader.clock.millis();
        leader.commit(new RaiseFeatureLevel(now, Feature.LEVEL_SUPPORTED));
        leader.commit(new CreateTopic(now, "bills", 1, Duration.ofDays(3)));
        for (int i = 0; i < count; i++) {
            leader.commit(new StorePendingMessages(
                    now,
                    List.of(new PendingReleaseCondition.Time(now + 60_000)),
                    new PublishBatch.Builder(1, 0, now, ClientHash.NONE, 1, BYTES)
                            .add(ByteBuffer.allocate(BYTES), 0, BYTES, 0)
                            .build(),
                    ""));
        }
    }

    private boolean isOpen(long messagesMax, long bytesMax) {
        return new DelayedMessageAdmission("g1", leader.features, leader.waiting, () -> true, messagesMax, bytesMax)
                .closed()
                .map(refusal -> refusal.code() != ErrorCode.TOO_MANY_REQUESTS)
                .orElse(true);
    }

    @Test
    void asManyMayWaitAsTheLimitSays() {
        hold(3);

        assertThat(isOpen(4, Long.MAX_VALUE)).isTrue();
        assertThat(isOpen(3, Long.MAX_VALUE)).isFalse();
    }

    @Test
    void theirBytesHaveALimitToo() {
        hold(3);
        long bytes = leader.waiting.totals().bytes();

        assertThat(bytes).isGreaterThanOrEqualTo(3 * BYTES);
        assertThat(isOpen(4, bytes + 1)).isTrue();
        assertThat(isOpen(4, bytes)).isFalse();
    }
}
