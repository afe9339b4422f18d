package io.argosy.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.RemotingProducers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RemotingProducerWaiterTest {

    private static final Duration ROUTE_REFRESH = Duration.ofSeconds(30);

    private final List<String> notes = new ArrayList<>();
    private long nowSeconds;

    /** Returns a waiter for replica 1 and replica 2, one of which receives messages until the given time. */
    private RemotingProducerWaiter waiterWithProducerAt(int replica, long untilSeconds) {
        return new RemotingProducerWaiter(
                () -> List.of(
                        status(3 - replica, RemotingProducers.newBuilder()),
                        status(
                                replica,
                                RemotingProducers.newBuilder()
                                        .setConnected(true)
                                        .setIdleMillis(1000 * Math.max(0, nowSeconds - untilSeconds)))),
                this::advanceTime,
                notes::add);
    }

    private void advanceTime(Duration time) {
        nowSeconds += time.toSeconds();
    }

    private static DescribeReplicaResponse status(int id, RemotingProducers.Builder producers) {
        return DescribeReplicaResponse.newBuilder()
                .setReplicaId(id)
                .setRemotingProducers(producers)
                .build();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "leaves at its refresh, 1, 31, 35",
        "sends rarely, 1, -3600, 35",
        "has only used another replica, 2, 3600, 35",
        "misses one refresh, 1, 61, 70"
    })
    void drainWaitsUntilProducersHaveRefreshedTheirRoutes(
            String producer, int replica, long untilSeconds, long expectedSeconds) {
        assertThat(waiterWithProducerAt(replica, untilSeconds).awaitProducersRerouted(1, ROUTE_REFRESH))
                .isTrue();
        assertThat(nowSeconds).as(producer).isEqualTo(expectedSeconds);
    }

    @Test
    void producerThatKeepsSendingFailsTheDrainUnlessTheWaitIsSkipped() {
        RemotingProducerWaiter waiter = waiterWithProducerAt(1, 3600);

        assertThat(waiter.awaitProducersRerouted(1, Duration.ZERO)).isFalse();
        assertThatThrownBy(() -> waiter.awaitProducersRerouted(1, ROUTE_REFRESH))
                .hasMessageContaining("do not stop replica 1");
        assertThat(nowSeconds).isEqualTo(70);
    }

    @Test
    void drainDoesNotWaitWithoutKnownProducersButWarnsAboutOlderBrokers() {
        var all = List.of(
                status(1, RemotingProducers.newBuilder()),
                DescribeReplicaResponse.newBuilder().setReplicaId(2).build());
        RemotingProducerWaiter waiter = new RemotingProducerWaiter(() -> all, this::advanceTime, notes::add);

        assertThat(waiter.awaitProducersRerouted(1, ROUTE_REFRESH)).isFalse();
        assertThat(waiter.awaitProducersRerouted(2, ROUTE_REFRESH)).isFalse();

        assertThat(nowSeconds).isZero();
        assertThat(notes).singleElement().asString().contains("replica 2 runs an older version");
    }
}
