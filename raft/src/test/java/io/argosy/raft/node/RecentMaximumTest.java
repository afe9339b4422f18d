package io.argosy.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RecentMaximumTest {

    private static final long MILLI = 1_000_000;

    @Test
    void keepsTheLongestDurationForAtLeastFiveSeconds() {
        RecentMaximum maximum = new RecentMaximum(0);

        maximum.record(300 * MILLI, 4_999 * MILLI);
        maximum.record(20 * MILLI, 5_000 * MILLI);
        maximum.record(MILLI, 9_999 * MILLI);
        assertThat(maximum.maximumMillis()).isEqualTo(300);

        maximum.record(MILLI, 10_000 * MILLI);
        assertThat(maximum.maximumMillis()).isEqualTo(20);
    }
}
