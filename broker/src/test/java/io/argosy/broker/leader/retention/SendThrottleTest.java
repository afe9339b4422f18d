package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.ManualTimers;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SendThrottleTest {

    private static final int MIB = 1 << 20;

    private final ManualTimers timers = new ManualTimers();
    private boolean trimIsDue = true;
    private long freeBytes = 300 * MIB;
    private int inFlight;
    private final SendThrottle throttle = new SendThrottle(
            topicId -> trimIsDue ? OptionalLong.of(freeBytes / 4) : OptionalLong.empty(),
            (topicId, hasLongestDelay) -> {},
            timers);

    /** Sends 1 MiB per interval to topic 1, with at most 16 MiB in flight. */
    private void produce(int seconds, int intervalMillis) {
        for (int millis = 0; millis < 1000 * seconds; millis += intervalMillis) {
            timers.advance(Duration.ofMillis(intervalMillis));
            if (inFlight < 16) {
                inFlight++;
                freeBytes -= MIB;
                throttle.respond(1, MIB, () -> inFlight--);
            }
        }
    }

    @Test
    void fastProducerIsThrottledSoThatFreeSpaceLastsEightSeconds() {
        produce(8, 2);

        assertThat(freeBytes).isBetween(1L, 50L * MIB);
        timers.advance(Duration.ofSeconds(1));
        assertThat(inFlight).isZero();
    }

    @Test
    void responseAfterTheTrimDoesNotOvertakeDelayedOnes() {
        produce(6, 2);
        trimIsDue = false;
        AtomicInteger overtaken = new AtomicInteger(-1);

        throttle.respond(1, MIB, () -> overtaken.set(inFlight));
        timers.advance(Duration.ofSeconds(1));

        assertThat(overtaken).hasValue(0);
    }

    @Test
    void shutdownReleasesEachDelayedResponseOnce() {
        produce(6, 2);
        assertThat(throttle.delayedCount()).isGreaterThan(16);

        throttle.stop();
        timers.advance(Duration.ofMillis(1));
        assertThat(inFlight).isZero();

        timers.advance(Duration.ofSeconds(1));
        assertThat(inFlight).isZero();
    }

    @Test
    void topicWithALowRateOfItsOwnBarelyDelaysABusierOne() {
        var paced = new SendThrottle(
                topicId -> OptionalLong.of(topicId == 1 ? MIB : 1000 * MIB), (topicId, hasLongestDelay) -> {}, timers);
        AtomicBoolean responded = new AtomicBoolean();
        paced.respond(1, MIB, () -> {});

        paced.respond(2, 2 * MIB, () -> responded.set(true));
        timers.advance(Duration.ofMillis(5));

        assertThat(responded).isTrue();
    }

    @Test
    void moderateRateIsNotDelayed() {
        produce(5, 50);

        assertThat(inFlight).isZero();
        assertThat(freeBytes).isEqualTo(200 * MIB);
    }

    @Test
    void nothingIsDelayedWhileNoTrimIsDue() {
        trimIsDue = false;
        produce(1, 2);

        assertThat(inFlight).isZero();
    }

    @Test
    void lowTrafficTopicIsBarelyDelayedWhileAnotherIsThrottled() {
        produce(6, 2);
        AtomicBoolean responded = new AtomicBoolean();

        throttle.respond(2, 1024, () -> responded.set(true));
        timers.advance(Duration.ofMillis(1));

        assertThat(responded).isTrue();
    }
}
