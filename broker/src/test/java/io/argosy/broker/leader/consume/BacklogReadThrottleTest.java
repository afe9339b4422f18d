package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.CommitLatencyMeter;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class BacklogReadThrottleTest {

    private static final long READ_DURATION_NANOS = 100_000;
    private static final long LONGEST_PAUSE_NANOS = BacklogReadThrottle.PAUSE_TO_WORK_RATIO_MAX * READ_DURATION_NANOS;
    private static final int NO_COMMITS = -1;

    private final AtomicLong nowNanos = new AtomicLong();
    private final AtomicLong publishedMessageCount = new AtomicLong(77);
    private final CommitLatencyMeter commitLatency = new CommitLatencyMeter();
    private long readerCount = 1;
    private final BacklogReadThrottle throttle =
            new BacklogReadThrottle(commitLatency, publishedMessageCount::get, () -> readerCount, nowNanos::get);

    private long pauseNanosAfterWindow(long windowNanos, long published, long read, int latencyMillis) {
        publishedMessageCount.addAndGet(published);
        throttle.recordSent(read);
        for (int i = 0; i < 3 && latencyMillis != NO_COMMITS; i++) {
            commitLatency.record(TimeUnit.MILLISECONDS.toNanos(latencyMillis));
        }
        nowNanos.addAndGet(windowNanos);
        return throttle.pauseNanos(READ_DURATION_NANOS);
    }

    /** Returns the pause after eight seconds with the given numbers per window. */
    private long pauseNanosAt(long published, long read, int latencyMillis) {
        for (int i = 0; i < 40; i++) {
            pauseNanosAfterWindow(BacklogReadThrottle.WINDOW_NANOS, published, read, latencyMillis);
        }
        return throttle.pauseNanos(READ_DURATION_NANOS);
    }

    private void sendWithoutReads(int latencyMillis) {
        pauseNanosAfterWindow(BacklogReadThrottle.IDLE_WINDOW_NANOS, 10, 0, latencyMillis);
    }

    @Test
    void pausesGrowWithTheCommitLatency() {
        sendWithoutReads(2);

        assertThat(pauseNanosAt(10, 1000, 11)).isZero();
        assertThat(pauseNanosAt(10, 1000, 17)).isBetween(LONGEST_PAUSE_NANOS / 3, LONGEST_PAUSE_NANOS / 2);
        assertThat(pauseNanosAt(10, 1000, 50)).isBetween(LONGEST_PAUSE_NANOS * 29 / 30, LONGEST_PAUSE_NANOS);
        assertThat(pauseNanosAt(10, 1000, 3)).isZero();
    }

    @Test
    void latencyThatIsAlsoHighWithoutReadsCausesNoPause() {
        sendWithoutReads(2);
        sendWithoutReads(40);

        assertThat(pauseNanosAt(10, 1000, 75)).isZero();
        assertThat(pauseNanosAt(10, 1000, 120)).isPositive();
    }

    @Test
    void firstLatencyDuringReadsIsReplacedByALowerOne() {
        assertThat(pauseNanosAt(10, 1000, 50)).isZero();
        assertThat(pauseNanosAt(10, 1000, 2)).isZero();
        assertThat(pauseNanosAt(10, 1000, 50)).isPositive();
    }

    @Test
    void permanentlyHigherLatencyBecomesTheUsualOne() {
        sendWithoutReads(2);
        assertThat(pauseNanosAt(10, 1000, 50)).isPositive();

        while (nowNanos.get() < BacklogReadThrottle.ADAPTATION_NANOS) {
            pauseNanosAt(10, 1000, 50);
        }

        assertThat(pauseNanosAt(10, 1000, 50)).isZero();
    }

    @Test
    void doesNotThrottleWithoutPublishersOrOnAFollower() {
        sendWithoutReads(2);

        assertThat(pauseNanosAt(0, 1000, 50)).isZero();
        assertThat(pauseNanosAt(10, 1000, NO_COMMITS)).isZero();
    }

    @Test
    void throttledReaderKeepsUpWithPublishers() {
        sendWithoutReads(2);

        assertThat(pauseNanosAt(1000, 3999, 50)).isZero();
        assertThat(pauseNanosAt(1000, 4000, 50)).isPositive();

        readerCount = 3;
        assertThat(pauseNanosAt(1000, 11_999, 50)).isZero();
        assertThat(pauseNanosAt(1000, 12_000, 50)).isPositive();
    }

    @Test
    void slowReadDoesNotCauseALongPause() {
        sendWithoutReads(2);
        pauseNanosAt(10, 1000, 50);

        assertThat(throttle.pauseNanos(1_000_000_000)).isEqualTo(BacklogReadThrottle.WINDOW_NANOS / 2);
    }
}
