package io.argosy.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LongestAckPauseTrackerTest {

    private final LongestAckPauseTracker gaps = new LongestAckPauseTracker();

    @Test
    void longestSilenceIsBetweenTwoAcknowledgements() {
        gaps.acknowledged(100);
        gaps.acknowledged(700);
        gaps.acknowledged(800);

        assertThat(gaps.longestNanos()).isEqualTo(600);
    }

    @Test
    void gapThatSpansAResetCountsInFull() {
        gaps.acknowledged(100);
        gaps.acknowledged(900);
        gaps.reset();
        gaps.acknowledged(1000);

        assertThat(gaps.longestNanos()).isEqualTo(100);
    }
}
