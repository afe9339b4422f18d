package io.argosy.chaos.soak;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class StalledConsumerHeapTest {

    @Test
    void missedStallIsNotReportedAsAMeasurement() {
        assertThat(new StalledConsumerHeap(200_000, 0, 1).toString()).startsWith("the push consumer did NOT STALL");
        assertThat(new StalledConsumerHeap(200_001, 15_000, 20).toString())
                .startsWith("heap of a stalled push consumer");
    }
}
