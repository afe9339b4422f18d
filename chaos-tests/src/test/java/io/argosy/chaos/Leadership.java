package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Moves the leadership of a {@link TestCluster}. */
final class Leadership {
    private Leadership() {}

    /** Waits until the replica leads. A transfer is rejected while the replica catches up or its disk is slow. */
    static void transfer(TestCluster cluster, int replica) {
        await().untilAsserted(() -> {
            String output = cluster.cliOutput("raft", "transfer", "--to", Integer.toString(replica));
            assertThat(cluster.isLeader(replica)).as("%s", output).isTrue();
        });
    }
}
