package io.argosy.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.BulkGrpc;
import io.argosy.proto.v1.FetchRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FetchStreamClientTest {

    private final SimulatedLink simulation = new SimulatedLink(3);
    private final FetchStreamClient client = new FetchStreamClient(simulation.link, "g1", simulation.signer);

    @Test
    void nextFetchMovesAllFetchesToTheLeaderOnceItIsKnown() {
        List<FetchRequest> fetchesAtThird = new ArrayList<>();
        simulation.group.hosts().get(2).registerMethod(BulkGrpc.getFetchMethod(), responses -> fetchesAtThird::add);
        fetch(0);
        simulation.group.setLeader(3);
        simulation.time.await(simulation.link.discoverGroups(Duration.ofSeconds(1)));

        fetch(1);
        simulation.time.advance(Duration.ofMillis(100));

        assertThat(fetchesAtThird).map(FetchRequest::getQueueId).containsExactly(0, 1);
    }

    private void fetch(int queueId) {
        client.fetch(
                FetchRequest.newBuilder().setTopic("t").setQueueId(queueId).setWaitMillis(10_000),
                ResponseCallback.of(response -> {}, failure -> {}));
    }
}
