package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.sim.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PrefetchLimiterTest {

    private final VirtualTime time = new VirtualTime();
    private final List<String> grants = new ArrayList<>();

    private PrefetchLimiter limiter(int messagesMax, int concurrency) {
        return new PrefetchLimiter(new PrefetchLimiter.Limits(messagesMax, 1_000, concurrency, 1), time::nanoTime);
    }

    private void reserve(PrefetchLimiter limiter, String receive, int wanted) {
        limiter.reserve(wanted, 1, 0, messages -> grants.add(receive + messages));
    }

    @Test
    void waitingReceivesGetSpaceInOrderOfArrival() {
        PrefetchLimiter limiter = limiter(10, 16);
        reserve(limiter, "a", 8);
        reserve(limiter, "b", 8);
        reserve(limiter, "c", 1);
        reserve(limiter, "d", 1);
        assertThat(grants).containsExactly("a8", "b2");
        assertThat(limiter.hasWaiters()).isTrue();

        limiter.onReceived(8, 1, 3, 0);

        assertThat(grants).containsExactly("a8", "b2", "c1", "d1");
        assertThat(limiter.cachedMessages()).isEqualTo(3);
        assertThat(limiter.hasWaiters()).isFalse();
    }

    @Test
    void byteLimitBlocksReceivesUntilPrefetchedMessagesAreProcessed() {
        PrefetchLimiter limiter = limiter(10, 16);
        limiter.onReceived(0, 0, 1, 1_000);
        reserve(limiter, "a", 1);
        assertThat(grants).isEmpty();

        limiter.onMessageProcessed(1_000);

        assertThat(grants).containsExactly("a1");
    }

    @Test
    void manyTopicsDoNotMultiplyThePrefetchTarget() {
        PrefetchLimiter limiter = limiter(16_384, 1);
        List<Integer> granted = new ArrayList<>();
        limiter.onReceived(0, 0, 200, 0);
        for (int i = 0; i < 100; i++) {
            limiter.reserve(80, 1, 0, granted::add);
        }

        for (int i = 0; i < 110; i++) {
            limiter.onMessageProcessed(0);
        }

        assertThat(granted.stream().mapToInt(Integer::intValue).sum()).isBetween(100, 300);
    }

    @Test
    void prefetchTargetFollowsTheRecentConsumeRate() {
        PrefetchLimiter limiter = limiter(1_000, 2);
        reserve(limiter, "start", 128);
        limiter.onReceived(2, 1, 40, 0);
        for (int i = 0; i < 30; i++) {
            limiter.onMessageProcessed(0);
        }
        for (int i = 0; i < 10; i++) {
            limiter.onMessageDropped(0);
        }

        reserve(limiter, "fast", 128);
        time.advance(Duration.ofSeconds(1));
        reserve(limiter, "still", 128);
        time.advance(Duration.ofSeconds(1));
        reserve(limiter, "idle", 128);

        assertThat(grants).containsExactly("start2", "fast32", "still32", "idle2");
    }
}
