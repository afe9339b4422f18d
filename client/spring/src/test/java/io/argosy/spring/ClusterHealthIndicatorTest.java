package io.argosy.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ClusterDescription;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.ClusterDescription.Replica;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;

final class ClusterHealthIndicatorTest {

    private static final Group GROUP_WITH_LEADER = group("g1", Optional.of(1), true);
    private static final Group ELECTING_GROUP = group("g2", Optional.empty(), true);
    private static final Group DISCONNECTED_GROUP = group("g3", Optional.of(1), false);

    private static Group group(String name, Optional<Integer> leader, boolean connected) {
        return new Group(name, "", 1, leader, List.of(new Replica(1, name + ":10911", "", connected)));
    }

    private static Health healthOf(Group... groups) {
        return new ClusterHealthIndicator(() -> new ClusterDescription(List.of(groups))).health();
    }

    @Test
    void healthIsUpIfAnyBrokerGroupHasALeaderAndListsAllGroups() {
        assertThat(healthOf(GROUP_WITH_LEADER, ELECTING_GROUP, DISCONNECTED_GROUP))
                .isEqualTo(Health.up()
                        .withDetail("leaders", Map.of("g1", "g1:10911", "g2", "none", "g3", "none"))
                        .build());
    }

    @Test
    void healthIsDownWithoutALeader() {
        assertThat(healthOf(ELECTING_GROUP, DISCONNECTED_GROUP).getStatus()).isEqualTo(Status.DOWN);
        assertThat(healthOf().getStatus()).isEqualTo(Status.DOWN);
    }

    @Test
    void healthIsDownWithAReasonIfTheClusterDoesNotRespond() throws IOException {
        try (UnresponsiveServer server = new UnresponsiveServer();
                ArgosyClient client = server.client()) {
            Health health = new ClusterHealthIndicator(client::describeCluster).health();

            assertThat(health.getStatus()).isEqualTo(Status.DOWN);
            assertThat(health.getDetails().toString()).contains(server.endpoints());
        }
    }
}
