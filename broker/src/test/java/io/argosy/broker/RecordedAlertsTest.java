package io.argosy.broker;

import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.createTopicRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.metrics.AlertRules;
import io.argosy.broker.metrics.Promtool;
import io.argosy.proto.v1.AdminGrpc.AdminBlockingStub;
import io.argosy.proto.v1.BuryMessageRequest;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.server.config.HostPort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Evaluates the Prometheus alerts against a real cluster's metrics: none fires while it is healthy, and only the
 * expected ones after a fault. Every dashboard chart must have data.
 */
final class RecordedAlertsTest {

    @TempDir
    private Path directory;

    @Test
    void clusterFaultsRaiseExactlyTheirAlerts() throws Exception {
        Promtool promtool = Promtool.find();
        RecordedSeries series = new RecordedSeries();
        int well;
        int leader;
        int lost;
        try (LocalCluster cluster = LocalCluster.start(directory, 3)) {
            leader = cluster.awaitLeader();
            lost = leader % 3 + 1;
            AdminBlockingStub admin = cluster.admin(leader);
            assertOk(admin.createTopic(createTopicRequest(RocketMqGrpcOrders.TOPIC, 1))
                    .getStatus());
            RocketMqGrpcOrders orders = new RocketMqGrpcOrders(cluster.endpoints());
            try (Producer producer = orders.producer()) {
                orders.send(producer, 0, 3);
                orders.receive(3);
                orders.send(producer, 3, 4);
            }
            Map<String, HostPort> ports = new TreeMap<>();
            for (int id = 1; id <= 3; id++) {
                ports.put("broker-" + id, cluster.broker(id).opsAddress());
            }
            ports.put("namesrv", cluster.namesrv().opsAddress());
            await().until(() -> exportsMetric(cluster, leader, "argosy_group_paused{group=\"readers\"", "0.0"));
            recordMetricSamples(series, ports);
            well = series.lastSampleSeconds();

            assertOk(admin.buryMessage(BuryMessageRequest.newBuilder()
                            .setGroup("readers")
                            .setTopic(RocketMqGrpcOrders.TOPIC)
                            .setOffset(3)
                            .build())
                    .getStatus());
            assertOk(admin.configureGroup(ConfigureGroupRequest.newBuilder()
                            .setName("readers")
                            .setPauseMillis(3_600_000)
                            .build())
                    .getStatus());
            cluster.stopBroker(lost);
            await().until(() -> exportsMetric(cluster, leader, "argosy_group_paused{group=\"readers\"", "1.0")
                    && exportsMetric(cluster, leader, "argosy_group_dead_letters_total{group=\"readers\"", "1.0")
                    && exportsMetric(cluster, leader, "argosy_raft_peer_reachable{peer=\"" + lost + "\"", "0.0"));
            recordMetricSamples(series, ports);
        }

        Path test = Files.writeString(
                directory.resolve("recorded.test.yaml"),
                "rule_files: [" + AlertRules.DIRECTORY.resolve("alerts.yaml").toAbsolutePath() + "]\n"
                        + "evaluation_interval: 15s\ntests:\n  - interval: " + RecordedSeries.INTERVAL_SECONDS
                        + "s\n    input_series:\n" + series.toYaml() + "    alert_rule_test:\n"
                        + RecordedSeries.expectedAlertsYaml(well, Map.of())
                        + RecordedSeries.expectedAlertsYaml(series.lastSampleSeconds(), expectedAlerts(leader, lost))
                        + "    promql_expr_test:\n" + series.dashboardQueryTestsYaml(well));
        assertThat(promtool.run("test", "rules", test.toString())).contains("SUCCESS");
    }

    /** Records enough samples for an alert that fires after one minute. */
    private static void recordMetricSamples(RecordedSeries series, Map<String, HostPort> ports)
            throws InterruptedException {
        for (int i = 0; i < 7; i++) {
            series.scrape(ports);
        }
    }

    private static boolean exportsMetric(LocalCluster cluster, int replica, String series, String value)
            throws Exception {
        return ServedMetrics.scrape(cluster.broker(replica).opsAddress())
                .lines()
                .anyMatch(line -> line.startsWith(series) && line.endsWith(" " + value));
    }

    private static Map<String, String> expectedAlerts(int leader, int lost) {
        return Map.of(
                "ArgosyProcessDown",
                alert(
                        "job: argosy, instance: broker-" + lost + ", severity: critical",
                        "broker-" + lost + " is not responding"),
                "ArgosyReplicaUnreachable",
                alert(
                        "job: argosy, instance: broker-" + leader + ", peer: \"" + lost + "\", severity: warning",
                        "The leader broker-" + leader + " cannot reach replica " + lost),
                "ArgosyNewDeadLetters",
                alert(
                        "job: argosy, group: readers, severity: warning",
                        "Consumer group readers has new messages in its dead-letter queue"),
                "ArgosyConsumerGroupPaused",
                alert(
                        "job: argosy, group: readers, severity: info",
                        "Consumer group readers is paused and receives no messages"));
    }

    private static String alert(String labels, String summary) {
        return "{exp_labels: {" + labels + "}, exp_annotations: {summary: \"" + summary + "\"}}";
    }
}
