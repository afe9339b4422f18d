package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.FakeLeadership;
import io.argosy.broker.leader.core.ManualTimers;
import io.argosy.broker.state.topic.TopicView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Producers that ignore delayed responses fill the storage while a step of retention takes time. */
class FloodTest extends HistoryFixture {

    private final ManualTimers timers = new ManualTimers();
    private TopicSpaceGate gate;
    private Runnable resumeRetention = () -> {};
    private int flood;
    private int quiet;

    @BeforeEach
    void createTopics() {
        var limits = leader.spaceMonitor(LogCapacity.fixed(LIMIT_BYTES), group -> false);
        gate = new TopicSpaceGate(
                leader.state,
                new TopicBacklogs(leader.state, group -> false, leader.clock, () -> 0),
                limits::lastLimits,
                retention.gate(),
                timers,
                () -> true);
        flood = createTopic("flood", 1, THREE_DAYS);
        quiet = createTopic("quiet", 1, THREE_DAYS);
    }

    private void stallTheNextDeletion() {
        beforeDeletion = (losses, full, then) -> resumeRetention = then;
    }

    private Optional<String> rejectionOf(int topicId) {
        TopicView topic = leader.topics.topic(topicId).orElseThrow();
        return gate.rejectionReason().or(() -> gate.rejectionReason(topic));
    }

    /** Sends one message after the pause, unless the gate rejects it. */
    private boolean offer(int topicId, int pauseMillis) {
        leader.nowMillis.addAndGet(pauseMillis);
        timers.advance(Duration.ofMillis(pauseMillis));
        if (rejectionOf(topicId).isPresent()) {
            return false;
        }
        store(topicId, 1);
        gate.respondWithThrottling(topicId, MESSAGE_BYTES, () -> {});
        retention.check();
        return true;
    }

    private void floodUntilRejected(int pauseMillis) {
        for (int sent = 1; offer(flood, pauseMillis); sent++) {
            assertThat(sent).as("accepted messages").isLessThan(600);
            if (sent % 20 == 0) {
                assertThat(offer(quiet, 0)).isTrue();
            }
        }
    }

    @Test
    void onlyTheFloodingTopicIsRejectedUntilSpaceIsFreed() {
        stallTheNextDeletion();
        floodUntilRejected(50);

        assertThat(rejectionOf(flood).orElseThrow()).startsWith("topic flood receives messages faster");
        assertThat(retention.gate().logUsedRatio()).isLessThan(0.87);
        assertThat(gate.tombstoneRejectionReason(leader.topics.topic(flood).orElseThrow()))
                .isEqualTo(rejectionOf(flood));
        for (int second = 0; second < 10; second++) {
            assertThat(offer(quiet, 1000)).isTrue();
            assertThat(offer(flood, 0)).isFalse();
        }

        beforeDeletion = (losses, full, then) -> then.run();
        resumeRetention.run();
        settle();
        assertThat(offer(flood, 0)).isTrue();
    }

    @Test
    void floodStaysRejectedWhileRetentionWaitsForTheSettingsOfPeers() {
        var leadership = new FakeLeadership();
        retention.setSettingsWait(new SettingsCopyWait(() -> List.of("g2"), leadership, () -> 0));
        leadership.becomeLeader(1, 1);

        floodUntilRejected(0);

        assertThat(rejectionOf(flood).orElseThrow()).startsWith("topic flood");
        assertThat(offer(quiet, 1000)).isTrue();
        assertThat(offer(flood, 0)).isFalse();
    }

    @Test
    void floodThatIsFasterThanTheDelayGrowsIsRejectedFirstToo() {
        stallTheNextDeletion();
        floodUntilRejected(0);

        assertThat(rejectionOf(flood).orElseThrow()).startsWith("topic flood");
        assertThat(offer(quiet, 0)).isTrue();
    }

    @Test
    void producerThatWaitsForEachResponseIsOnlyDelayedWhileThatSlowsIt() {
        stallTheNextDeletion();
        while (rejectionOf(flood).isEmpty()) {
            var responded = new AtomicBoolean();
            store(flood, 1);
            gate.respondWithThrottling(flood, MESSAGE_BYTES, () -> responded.set(true));
            retention.check();
            while (!responded.get()) {
                leader.nowMillis.addAndGet(10);
                timers.advance(Duration.ofMillis(10));
            }
        }

        assertThat(retention.gate().logUsedRatio()).isGreaterThan(0.882);
    }

    @Test
    void topicWithinTheAllowedRateIsNotRejectedBeforeTheStorageIsFull() {
        stallTheNextDeletion();
        floodUntilRejected(1000);

        assertThat(rejectionOf(flood).orElseThrow()).startsWith("log full");
    }

    @Test
    void rejectionEndsIfRetentionCanFreeNothing() {
        store(createTopic("ledger", 1, FOREVER), 430);
        settle();
        assertThat(retention.gate().logUsedRatio()).isBetween(0.85, 0.9);
        retention.gate().floods().onRateExceeded(flood, true);
        assertThat(rejectionOf(flood)).isPresent();

        settle();

        assertThat(rejectionOf(flood)).isEmpty();
    }

    @Test
    void rejectionEndsWithTheLeadership() {
        stallTheNextDeletion();
        floodUntilRejected(10);

        leader.raft.setLeader(false);
        retention.check();

        assertThat(rejectionOf(flood)).isEmpty();
    }
}
