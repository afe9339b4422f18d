package io.argosy.broker.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.route.RouteSource;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class CachingRouteSourceTest implements RouteSource {

    private long nowMillis = 1000;
    private long term = 1;
    private final CachingRouteSource cache = new CachingRouteSource(this, () -> Instant.ofEpochMilli(nowMillis));

    @Test
    void routesAreRefreshedAfterCacheExpiryOrABackwardClockJump() {
        assertThat(cachedTerm()).isEqualTo(1);

        term = 2;
        nowMillis += CachingRouteSource.AGE_MILLIS_MAX;
        assertThat(cachedTerm()).isEqualTo(1);
        nowMillis++;
        assertThat(cachedTerm()).isEqualTo(2);

        term = 3;
        nowMillis = 500;
        assertThat(cachedTerm()).isEqualTo(3);
    }

    private long cachedTerm() {
        return cache.localBrokerGroups().get(0).term();
    }

    @Override
    public List<BrokerGroup> allBrokerGroups() {
        return List.of(new BrokerGroup("g1", Optional.empty(), term, Optional.empty(), List.of(), Optional.empty()));
    }

    @Override
    public List<TopicQueues> queuesPerBrokerGroup(String topic) {
        return List.of();
    }
}
