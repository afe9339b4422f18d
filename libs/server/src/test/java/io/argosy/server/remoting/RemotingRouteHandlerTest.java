package io.argosy.server.remoting;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v2.MessageType;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.Replica;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class RemotingRouteHandlerTest {

    private static String route(boolean secondIsLive, boolean listsFailedReplicas) {
        List<Replica> replicas = List.of(
                new Replica(1, "one", 81, "", true),
                new Replica(2, "two", 82, "", secondIsLive),
                new Replica(3, "three", 83, "", true));
        var group = new BrokerGroup("g1", Optional.empty(), 1, Optional.of(1), replicas, Optional.empty(), false, true);
        return RemotingRouteHandler.formatRouteJson(
                List.of(new TopicQueues(group, 4, List.of(MessageType.NORMAL))), false, listsFailedReplicas);
    }

    @Test
    void failedReplicaIsListedOnlyUnderAnIdThatNoPullUses() {
        assertThat(route(false, true))
                .contains("{0:\"one:81\",1:\"one:81\",2:\"one:81\",3:\"three:83\",1026:\"two:82\"}")
                .containsOnlyOnce("two:82");
        assertThat(route(false, false)).doesNotContain("two:82");
    }

    @Test
    void routeOfLiveReplicasIsTheSameForAllVersions() {
        assertThat(route(true, true)).isEqualTo(route(true, false));
    }
}
