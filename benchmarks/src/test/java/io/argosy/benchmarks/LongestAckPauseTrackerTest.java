package io.argosy.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LongestAckPauseTrackerTest {

    private final LongestAckPauseTracker tracker = new LongestAckPauseTracker();

    @Test
    void longestPauseIsMeasuredBetweenConsecutiveAcks() {
        tracker.onAck(100);
        tracker.onAck(700);
        tracker.onAck(800);

        assertThat(tracker.longestNanos()).isEqualTo(600);
    }

    @Test
    void gapThatSpansAResetCountsInFull() {
        tracker.onAck(100);
        tracker.onAck(900);
        tracker.reset();
        tracker.onAck(1000);

        assertThat(tracker.longestNanos()).isEqualTo(100);
    }
}
