package io.argosy.client.internal.send;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class InFlightLimiterTest {

    /** Has so many requests of ten bytes. */
    private static final class FakeSource implements InFlightLimiter.RequestSource {
        private final String name;
        private int remainingRequests;

        FakeSource(String name, int remainingRequests) {
            this.name = name;
            this.remainingRequests = remainingRequests;
        }

        @Override
        public boolean hasReadyRequest() {
            return remainingRequests > 0;
        }

        @Override
        public InFlightLimiter.Request nextRequest() {
            remainingRequests--;
            return new FakeRequest(name);
        }
    }

    private final FakeSource a = new FakeSource("a", 9);

    private record FakeRequest(String sourceName) implements InFlightLimiter.Request {
        @Override
        public long sizeBytes() {
            return 10;
        }

        @Override
        public void send() {}
    }

    @Test
    void sourcesShareTheInFlightLimitRoundRobin() {
        InFlightLimiter limiter = limiter(3, 1_000);

        assertThat(takeReadyRequestSourceNames(limiter)).containsExactly("a", "b", "a");
        assertThat(takeReadyRequestSourceNames(limiter)).isEmpty();
        limiter.releaseBytes(10);
        limiter.releaseRequest(a);
        assertThat(takeReadyRequestSourceNames(limiter)).containsExactly("b");
        limiter.releaseBytes(10);
        limiter.releaseRequest(a);
        assertThat(takeReadyRequestSourceNames(limiter)).as("b has no more").containsExactly("a");
    }

    /** Requests to a broker group that is down keep their places. */
    @Test
    void busySourceDoesNotStarveOtherSources() {
        InFlightLimiter limiter = new InFlightLimiter(3, 1_000);
        limiter.addSource(a);
        assertThat(takeReadyRequestSourceNames(limiter)).containsExactly("a", "a", "a");

        limiter.addSource(new FakeSource("b", 2));

        assertThat(takeReadyRequestSourceNames(limiter)).containsExactly("b");
        assertThat(takeReadyRequestSourceNames(limiter)).isEmpty();
    }

    @Test
    void sourcesShareTheByteLimit() {
        InFlightLimiter limiter = limiter(100, 15);

        assertThat(takeReadyRequestSourceNames(limiter)).containsExactly("a", "b");
        limiter.releaseBytes(10);
        assertThat(takeReadyRequestSourceNames(limiter)).containsExactly("a");
        assertThat(takeReadyRequestSourceNames(limiter)).isEmpty();
    }

    private InFlightLimiter limiter(int requestsMax, long bytesMax) {
        InFlightLimiter limiter = new InFlightLimiter(requestsMax, bytesMax);
        limiter.addSource(a);
        limiter.addSource(new FakeSource("b", 2));
        return limiter;
    }

    private static List<String> takeReadyRequestSourceNames(InFlightLimiter limiter) {
        return limiter.takeReadyRequests().stream()
                .map(request -> ((FakeRequest) request).sourceName())
                .toList();
    }
}
