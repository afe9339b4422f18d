package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.chaos.order.KeyOrderChecker;
import io.argosy.chaos.order.KeyOrderWorkload;
import io.argosy.wire.testing.LongRun;
import org.junit.jupiter.api.Test;

/** Upgrades two broker groups as the manual describes, while a remoting producer selects queues by key. */
@LongRun
class KeyOrderUpgradeIT {

    private final KeyOrderChecker checker = new KeyOrderChecker();

    @Test
    void upgradeFromFeatureLevel21MovesNoKey() throws Exception {
        try (ReleaseClassLoader release = new ReleaseClassLoader(Release.LEVEL_21);
                SingleJvmCluster cluster = SingleJvmCluster.start("upgrade-key-order", release)) {
            TwoGroupUpgrade.addSecondGroup(cluster, release);
            cluster.runCli("topic", "create", "orders", "--queues", "8", "--groups", "2");
            try (KeyOrderWorkload load = new KeyOrderWorkload(TestCluster.homePath(), cluster, checker)) {
                load.run("send", "200");
                assertNoKeyMoved(load, "the start");
                TwoGroupUpgrade.run(cluster, release, step -> assertNoKeyMoved(load, step));

                removeReplica(cluster, "g1");
                assertNoKeyMoved(load, "a replica change with a plain topic");
                load.run("updateTopic");
                assertNoKeyMoved(load, "updateTopic -o true");
                removeReplica(cluster, "g2");
                assertNoKeyMoved(load, "a replica change with an ordered topic");

                SingleJvmCluster.G2_SERVERS.forEach(cluster::stopServer);
                load.awaitSends("g1");
                assertThat(checker.violationExamples())
                        .as("after the outage of g2")
                        .isEmpty();
            }
        }
    }

    private void assertNoKeyMoved(KeyOrderWorkload load, String step) {
        load.awaitSends("g1", "g2");
        assertThat(checker.violationExamples()).as("after %s", step).isEmpty();
    }

    private static void removeReplica(ProcessCluster cluster, String group) {
        cluster.runCli("raft", "remove", "--broker-group", group, "--replica", "3");
    }
}
