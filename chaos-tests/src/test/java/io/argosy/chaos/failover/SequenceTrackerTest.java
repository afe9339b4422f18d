package io.argosy.chaos.failover;

import static io.argosy.chaos.failover.ClientAdapter.KEYS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SequenceTrackerTest {

    private long nowMillis;
    private final SequenceTracker tracker = new SequenceTracker(true, () -> nowMillis);

    private void send(int messages) {
        for (int i = 0; i < messages; i++) {
            tracker.beginSend();
            tracker.endSend();
        }
    }

    private void deliver(long... sequences) {
        for (long sequence : sequences) {
            tracker.beginListener(sequence);
            tracker.endListener(sequence);
        }
    }

    @Test
    void oneStalledQueueIsAPauseWhileTheOthersDeliver() {
        send(2);
        nowMillis = 10;
        deliver(1);
        nowMillis = 30_000;
        deliver(0);

        assertThat(tracker.takeDeliveryPauseMillis()).isEqualTo(30_000);
        assertThat(tracker.takeDeliveryPauseMillis()).isZero();
        assertThat(tracker.takeSendPauseMillis()).isZero();
    }

    @Test
    void sendWithoutAResponseIsAPauseEvenIfItsMessageArrived() {
        deliver(tracker.beginSend());
        nowMillis = 5000;

        assertThat(tracker.waitMillis()).isEqualTo(5000);
        assertThat(tracker.takeSendPauseMillis()).isEqualTo(5000);
    }

    @Test
    void lostMessageStaysUndeliveredAfterTheWaitForItEnds() {
        send(2);
        deliver(1, 1);
        nowMillis = 60_000;
        assertThat(tracker.takeDeliveryPauseMillis()).isEqualTo(60_000);

        tracker.stopWaiting();

        assertThat(tracker.waitMillis()).isZero();
        assertThat(tracker.undelivered()).isEqualTo(1);
        assertThat(tracker.delivered()).isEqualTo(1);
    }

    @Test
    void onlyOvertakingWithinAKeyViolatesTheOrder() {
        send(2 * KEYS);
        deliver(1, 1, KEYS + 1);
        assertThat(tracker.orderViolations()).isZero();

        deliver(KEYS);
        assertThat(tracker.orderViolations()).isEqualTo(1);
    }

    @Test
    void redeliveryDuringTheFirstListenerViolatesTheOrder() {
        send(1);
        tracker.beginListener(0);
        deliver(0);

        assertThat(tracker.orderViolations()).isEqualTo(1);
    }
}
