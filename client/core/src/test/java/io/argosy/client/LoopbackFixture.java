package io.argosy.client;

import io.argosy.client.sim.LoopbackCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.TestInfo;

/** The base of tests that start a {@link LoopbackCluster} and a client for each test. */
@SuppressWarnings("NullAway.Init") // Each subclass sets the fields before a test.
abstract class LoopbackFixture {

    static final String THREE_REPLICAS = "three-replicas";

    LoopbackCluster cluster;
    ArgosyClient client;

    /** One replica, unless a test needs more: a slow call is repeated at the leader once that is known. */
    static int replicaCountFor(TestInfo test) {
        return test.getTags().contains(THREE_REPLICAS) ? 3 : 1;
    }

    final void startClusterAndClient(int replicas) throws IOException {
        cluster = new LoopbackCluster(replicas);
        client = LoopbackCluster.longTimeoutClient(cluster.endpoints());
    }

    static Message textMessage(String topic, String body) {
        return Message.of(topic, body.getBytes(StandardCharsets.UTF_8));
    }

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }
}
