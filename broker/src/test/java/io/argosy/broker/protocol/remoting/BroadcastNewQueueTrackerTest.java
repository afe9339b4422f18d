package io.argosy.broker.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.ConsumerMode;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The queues in which a broadcast consumer starts at the first message. */
class BroadcastNewQueueTrackerTest {

    private static final ConsumerMode BROADCAST = ConsumerMode.newBuilder()
            .setBroadcasting(true)
            .setStartPosition("CONSUME_FROM_LAST_OFFSET")
            .build();

    private Instant now = Instant.EPOCH;
    private final BroadcastNewQueueTracker tracker = new BroadcastNewQueueTracker(() -> now);

    private void heartbeat(ConsumerMode mode, int queueCount) {
        tracker.onHeartbeat(mode, Set.of("t"), topic -> queueCount, topic -> 0);
    }

    private List<Integer> addedQueueIds() {
        return IntStream.range(0, 4)
                .filter(id -> tracker.isUnpulledNewQueue("t", id))
                .boxed()
                .toList();
    }

    @Test
    void queueCountsAsAddedUntilTheConsumerPullsIt() {
        heartbeat(BROADCAST, 2);
        assertThat(addedQueueIds()).containsExactly(2, 3);

        heartbeat(BROADCAST, 4);
        tracker.onPulled("t", 2, topic -> 4);

        assertThat(addedQueueIds()).containsExactly(3);
    }

    @Test
    void allQueuesOfATopicThatIsCreatedAfterTheSubscriptionCountAsAdded() {
        heartbeat(BROADCAST, 0);
        heartbeat(BROADCAST, 4);

        assertThat(addedQueueIds()).containsExactly(0, 1, 2, 3);
    }

    @Test
    void newQueueStopsBeingTrackedIfNotPulledInTime() {
        heartbeat(BROADCAST, 2);
        now = now.plus(BroadcastNewQueueTracker.RETENTION);
        heartbeat(BROADCAST, 4);
        heartbeat(BROADCAST, 4);
        assertThat(addedQueueIds()).containsExactly(2, 3);

        now = now.plus(BroadcastNewQueueTracker.RETENTION);
        heartbeat(BROADCAST, 4);

        assertThat(addedQueueIds()).isEmpty();
    }

    @Test
    void timeOfASubscriptionIsKnownUntilTheQueueIsPulled() {
        now = now.plusSeconds(1);
        heartbeat(BROADCAST, 2);
        tracker.onPulled("t", 1, topic -> 2);

        assertThat(tracker.subscriptionMillis("t", 0)).hasValue(0);
        assertThat(tracker.subscriptionMillis("t", 1)).isEmpty();
        now = now.plus(BroadcastNewQueueTracker.RETENTION);
        assertThat(tracker.subscriptionMillis("t", 0)).isEmpty();
    }

    @Test
    void slowClockOfAClientMovesItsSubscriptionBackByAtMostAMinute() {
        now = now.plusSeconds(3600);
        heartbeat(BROADCAST, 2);

        assertThat(tracker.subscriptionMillis("t", 0))
                .hasValue(now.minusSeconds(60).toEpochMilli());
    }

    @Test
    void clusteringAndFromFirstOffsetConsumersAreNotTracked() {
        for (ConsumerMode.Builder mode : List.of(
                BROADCAST.toBuilder().setBroadcasting(false),
                BROADCAST.toBuilder().setStartPosition("CONSUME_FROM_FIRST_OFFSET"))) {
            heartbeat(mode.build(), 2);

            assertThat(addedQueueIds()).isEmpty();
        }
    }
}
