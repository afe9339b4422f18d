package io.argosy.broker.protocol.rocketmq;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the limiter in front of a simulated log, which also stores the sends whose clients have timed out. */
final class SendBacklogLimiterTest {

    private static final int TICKS_PER_SECOND = 10;
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private record Send(SendBacklogLimiter.Permit permit, long deadlineNanos) {}

    private final SendBacklogLimiter limiter = new SendBacklogLimiter();
    private final Deque<Send> inFlight = new ArrayDeque<>();
    private int abandonedInLog;
    private long nowNanos;
    private int acknowledged;
    private int rejected;

    /** Nine times the capacity is three times with two retries of each send. */
    @ParameterizedTest
    @ValueSource(ints = {1_200, 3_000, 9_000})
    void overloadKeepsTheGoodputAndEndsWithItsCause(int offeredPerSecond) {
        run(20, offeredPerSecond, 1_000);
        assertThat(acknowledged).isGreaterThan(10_000);
        run(10, offeredPerSecond, 1_000);
        assertThat(acknowledged).isGreaterThan(9_500);

        run(5, 500, 1_000);
        assertThat(inFlight).isEmpty();
        run(1, 20_000, 20_000);
        assertThat(rejected).isZero();
    }

    @Test
    void limitBeginsEvenIfNothingIsAnsweredAfterASlowSend() {
        run(1, 3_000, 0);
        inFlight.remove().permit.release(true, nowNanos);

        run(1, 3_000, 0);

        assertThat(rejected).isEqualTo(1_500);
    }

    @Test
    void combinedSendsCountLikeSingleOnes() {
        var slow = limiter.tryAcquire(1, 100, TIMEOUT_NANOS, 0).orElseThrow();
        assertThat(limiter.tryAcquire(256, 25_600, TIMEOUT_NANOS, 0)).isPresent();

        slow.release(true, TimeUnit.SECONDS.toNanos(1));

        assertThat(limiter.rejects(TIMEOUT_NANOS, TimeUnit.SECONDS.toNanos(2))).isTrue();
    }

    @Test
    void burstOfRetriesAfterAQuietSecondIsLimited() {
        run(5, 3_000, 1_000);
        run(2, 300, 1_000);
        assertThat(inFlight).isEmpty();

        run(1, 9_000, 1_000);

        assertThat(inFlight).hasSizeLessThan(1_000);
    }

    @Test
    void limitEndsAlthoughItRejectsBurstsThatTheBrokerStoresQuickly() {
        run(5, 3_000, 1_000);
        for (int burst = 0; burst < 3; burst++) {
            run(2, 0, 100_000);
            run(1, 20_000, 100_000, 1);
        }

        assertThat(rejected).isZero();
    }

    @Test
    void pauseUnderHeavyTrafficCausesNoRejection() {
        for (int pause = 0; pause < 3; pause++) {
            run(2, 5_000, 0);
            assertThat(rejected).isZero();
            run(3, 5_000, 10_000);
            assertThat(rejected).isZero();
        }
    }

    @Test
    void littleTrafficIsNotRejectedHoweverSlowTheBrokerIs() {
        run(60, 80, 10);

        assertThat(rejected).isZero();
    }

    @Test
    void coldBrokerThatCatchesUpRejectsNothing() {
        for (int capacity : new int[] {200, 800, 1_600, 3_200}) {
            run(1, 500, capacity);
            assertThat(rejected).isZero();
        }
    }

    @Test
    void limitRisesAsSoonAsAColdBrokerAnswersItsBacklog() {
        run(1, 3_000, 0);
        inFlight.remove().permit.release(true, nowNanos);
        run(1, 3_000, 0);
        run(1, 0, 100_000, 1);

        run(1, 5_000, 100_000);

        assertThat(rejected).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 10})
    void quietTimeDoesNotLowerTheLimit(int offeredPerSecond) {
        run(5, 3_000, 1_000);
        run(25, offeredPerSecond, 1_000, 1);

        run(1, 8_000, 1_000, 1);

        assertThat(rejected).isZero();
    }

    @Test
    void limitFallsWithTheThroughput() {
        run(5, 3_000, 2_000);

        run(20, 3_000, 500);

        assertThat(inFlight).hasSizeLessThan(600);
    }

    @Test
    void limitIsForgottenWhileNothingIsSent() {
        run(10, 3_000, 1_000);
        inFlight.forEach(send -> send.permit.release(false, nowNanos));
        inFlight.clear();
        run(10, 0, 1_000);

        run(1, 20_000, 20_000);

        assertThat(rejected).isZero();
    }

    private void run(int seconds, int offeredPerSecond, int storedPerSecond) {
        run(seconds, offeredPerSecond, storedPerSecond, TICKS_PER_SECOND);
    }

    private void run(int rounds, int offeredPerSecond, int storedPerSecond, int ticksPerRound) {
        acknowledged = 0;
        rejected = 0;
        for (int tick = 0; tick < rounds * ticksPerRound; tick++) {
            long deadlineNanos = nowNanos + TIMEOUT_NANOS;
            for (int i = 0; i < offeredPerSecond / TICKS_PER_SECOND; i++) {
                limiter.tryAcquire(1, 1_024, deadlineNanos, nowNanos)
                        .ifPresentOrElse(permit -> inFlight.add(new Send(permit, deadlineNanos)), () -> rejected++);
            }
            nowNanos += TimeUnit.SECONDS.toNanos(1) / TICKS_PER_SECOND;
            while (!inFlight.isEmpty() && inFlight.element().deadlineNanos <= nowNanos) {
                inFlight.remove().permit.release(false, nowNanos);
                abandonedInLog++;
            }
            for (int i = 0; i < storedPerSecond / TICKS_PER_SECOND; i++) {
                if (abandonedInLog > 0) {
                    abandonedInLog--;
                } else if (!inFlight.isEmpty()) {
                    inFlight.remove().permit.release(true, nowNanos);
                    acknowledged++;
                }
            }
        }
    }
}
