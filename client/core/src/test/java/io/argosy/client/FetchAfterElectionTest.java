package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.sim.SimulatedGroup;
import io.argosy.proto.v1.BulkGrpc;
import io.argosy.proto.v1.FetchRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The previous leader keeps serving fetches, so only the periodic leader lookup reveals an election. */
final class FetchAfterElectionTest extends SimulationFixture {

    @Test
    void fetchSwitchesToTheNewLeader() {
        SimulatedGroup group = cluster.createBrokerGroup("g1", 3);
        List<FetchRequest> fetchesAtThird = new ArrayList<>();
        group.hosts().get(2).registerMethod(BulkGrpc.getFetchMethod(), responses -> fetchesAtThird::add);
        ArgosyClient client = connect("g1-1;g1-2;g1-3", 1);
        time.advance(Duration.ofSeconds(1));
        client.pullConsumer("g").longPolling(Duration.ofSeconds(1)).build().assign(new QueueRef("t", "g1", 0), 0);
        time.advance(Duration.ofSeconds(10));
        assertThat(fetchesAtThird).isEmpty();

        group.setLeader(3);

        assertWithin(Duration.ofSeconds(7), () -> !fetchesAtThird.isEmpty());
    }
}
