package io.argosy.client.internal.send;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class InFlightLimiterTest {

    /** Has so many requests of ten bytes. */
    private static final class Stock implements InFlightLimiter.RequestSource {
        private final String name;
        private int left;

        Stock(String name, int left) {
            this.name = name;
            this.left = left;
        }

        @Override
        public boolean hasReady() {
            return left > 0;
        }

        @Override
        public InFlightLimiter.Request next() {
            left--;
            return new Parcel(name);
        }
    }

    private final Stock a = new Stock("a", 9);

    private record Parcel(String from) implements InFlightLimiter.Request {
        @Override
        public long sizeBytes() {
            return 10;
        }

        @Override
        public void send() {}
    }

    @Test
    void sourcesTakeTurnsWithinOneBound() {
        InFlightLimiter departures = departures(3, 1_000);

        assertThat(leaving(departures)).containsExactly("a", "b", "a");
        assertThat(leaving(departures)).isEmpty();
        departures.releaseBytes(10);
        departures.releaseRequest(a);
        assertThat(leaving(departures)).containsExactly("b");
        departures.releaseBytes(10);
        departures.releaseRequest(a);
        assertThat(leaving(departures)).as("b has no more").containsExactly("a");
    }

    /** Requests to a broker group that is down keep their places. */
    @Test
    void oneSourceNeverStopsTheOther() {
        InFlightLimiter departures = new InFlightLimiter(3, 1_000);
        departures.join(a);
        assertThat(leaving(departures)).containsExactly("a", "a", "a");

        departures.join(new Stock("b", 2));

        assertThat(leaving(departures)).containsExactly("b");
        assertThat(leaving(departures)).isEmpty();
    }

    @Test
    void theirBytesCountTogether() {
        InFlightLimiter departures = departures(100, 15);

        assertThat(leaving(departures)).containsExactly("a", "b");
        departures.releaseBytes(10);
        assertThat(leaving(departures)).containsExactly("a");
        assertThat(leaving(departures)).isEmpty();
    }

    private InFlightLimiter departures(int requestsMax, long bytesMax) {
        InFlightLimiter departures = new InFlightLimiter(requestsMax, bytesMax);
        departures.join(a);
        departures.join(new Stock("b", 2));
        return departures;
    }

    private static List<String> leaving(InFlightLimiter departures) {
        return departures.takeReady().stream()
                .map(request -> ((Parcel) request).from())
                .toList();
    }
}
