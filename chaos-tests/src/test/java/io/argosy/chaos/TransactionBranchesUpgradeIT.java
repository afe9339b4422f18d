package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.wire.testing.LongRun;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Upgrades two broker groups while a Kafka transaction is open on both, in a topic with a partition map. */
@LongRun
class TransactionBranchesUpgradeIT {

    private static final String USER = "admin";
    private static final String TOPIC = "ledger";

    @Test
    void transactionOfFeatureLevel22GrowsAtEachStepAndCommitsOnBothBrokerGroups() throws Exception {
        try (ReleaseClassLoader release = new ReleaseClassLoader(Release.LEVEL_22);
                SingleJvmCluster cluster = SingleJvmCluster.start("upgrade-branches", release)) {
            TwoGroupUpgrade.addSecondGroup(cluster, release);
            String secret = cluster.cliJson("user", "create", USER, "--superuser")
                    .get("secret")
                    .asText();
            cluster.runCli("topic", "create", TOPIC, "--pin", "--groups=2", "--queues=2");
            assertThat(cluster.cliJson("topic", "describe", TOPIC)
                            .get("queueList")
                            .findValuesAsText("brokerGroup"))
                    .containsExactlyInAnyOrder("g1", "g2");
            List<String> expected = new ArrayList<>();

            try (var transaction = new OpenKafkaTransaction(cluster, USER, secret);
                    var roundTrips = new KafkaRoundTrips(cluster, "g2", USER, secret)) {
                transaction.begin();
                Consumer<String> check = step -> {
                    transaction.addRecord();
                    transaction.addToEachPartition(TOPIC, step);
                    expected.addAll(List.of("0 " + step, "1 " + step));
                    roundTrips.sendAndReceive();
                };
                check.accept("the start");
                TwoGroupUpgrade.run(cluster, release, check);
                assertThat(committedRecords(cluster)).isEmpty();
                transaction.commitAndReceive();
            }

            await().pollInSameThread()
                    .untilAsserted(
                            () -> assertThat(committedRecords(cluster)).containsExactlyInAnyOrderElementsOf(expected));
        }
    }

    private static List<String> committedRecords(ProcessCluster cluster) {
        try (var records = new CommittedRecords(KafkaTopics.bootstrapServers(cluster), TOPIC)) {
            return records.read().stream()
                    .map(record -> record.partition() + " " + record.value())
                    .toList();
        }
    }
}
