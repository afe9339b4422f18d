package io.argosy.benchmarks.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class DeliveryTrackerTest {

    private final DeliveryTracker tracker = new DeliveryTracker();
    private final byte[] body = new byte[16];

    @Test
    void duplicateDoesNotHideALostMessage() {
        tracker.assignSequence(body);
        for (int i = 0; i < 200; i++) {
            tracker.assignSequence(body);
            assertThat(tracker.onDelivery(ByteBuffer.wrap(body))).isTrue();
        }

        assertThat(tracker.onDelivery(ByteBuffer.wrap(body))).isFalse();
        assertThat(tracker.onDelivery(ByteBuffer.allocate(16))).isFalse();
        assertThat(tracker.takeDuplicateCount()).isOne();
        assertThat(tracker.pendingCount()).isOne();
    }

    @Test
    void failedSendIsNotAwaitedAndMayStillBeDeliveredOnce() {
        tracker.onSendFailure(tracker.assignSequence(body));
        assertThat(tracker.pendingCount()).isZero();

        assertThat(tracker.onDelivery(ByteBuffer.wrap(body))).isTrue();
        assertThat(tracker.onDelivery(ByteBuffer.wrap(body))).isFalse();
        assertThat(tracker.pendingCount()).isZero();
    }
}
