package io.argosy.chaos;

import static io.argosy.chaos.KafkaOutageWorkload.PARTITIONS;
import static io.argosy.chaos.KafkaOutageWorkload.TOPIC;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.embedded.topology.Topology;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Stops each of three broker groups in turn, under Kafka consumers and Streams with {@code exactly_once_v2}. The servers' data
 * and logs are kept after a failure.
 */
@LongRun
final class KafkaOutagesIT {

    private static final int REPLICAS = LongRun.RELEASE ? 3 : 1;
    private static final Duration PAUSE_LIMIT = Duration.ofSeconds(30);

    /** A consumer that waits for the broker group's return exceeds the limit. */
    private static final Duration OUTAGE = PAUSE_LIMIT.plusSeconds(5);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    /** Streams commits every 100 ms, so an outage usually begins during a transaction. */
    private static final long LINE_INTERVAL_MILLIS = 200;

    private enum Fault {
        /** Each consumer group gets another member. A restart would measure Java's close(), which waits 30 s for a frozen broker. */
        FREEZE,
        /** Each consumer group gets another member, and may pause without limit. */
        KILL_COORDINATOR,
        /** Streams crashes, and all applications restart. */
        KILL
    }

    private final Topology topology = Topology.ofReplicas(REPLICAS, REPLICAS, REPLICAS);

    @AutoClose("shutdownNow")
    private final ScheduledExecutorService lineSender = Executors.newSingleThreadScheduledExecutor();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    void nothingIsSkippedNoOutputRepeatsAndHealthyPartitionsContinue() throws Exception {
        // Skips the test before it starts a cluster, if the clients are not installed.
        var _ = KafkaPrograms.python("member.py");
        try (var cluster = new KafkaBrokerGroups(topology, directory, Map.of())) {
            cluster.start();
            String servers = cluster.runner.kafkaBootstrapServers();
            try (var words = new WordCountWorkload(servers, 3, directory.resolve("streams"));
                    var orders = new KafkaOutageWorkload(servers, InstantSource.system())) {
                words.awaitExactCounts();
                orders.awaitProgress();
                new Scenario(cluster.runner, words, orders).run();
                orders.finish();
            }
        }
    }

    private final class Scenario {
        private final ProcessRunner runner;
        private final WordCountWorkload words;
        private final KafkaOutageWorkload orders;

        Scenario(ProcessRunner runner, WordCountWorkload words, KafkaOutageWorkload orders) {
            this.runner = runner;
            this.words = words;
            this.orders = orders;
        }

        /** The last outage meets a coordinator that has restarted. */
        void run() throws Exception {
            String coordinator = coordinator();
            List<String> others = brokerGroupsExcept(coordinator);
            runOutage(others.get(0), Fault.FREEZE);
            runOutage(coordinator, Fault.KILL_COORDINATOR);
            runOutage(others.get(1), Fault.KILL);
            assertThat(coordinator()).isEqualTo(coordinator);
        }

        private void runOutage(String brokerGroup, Fault fault) throws Exception {
            List<Integer> healthy = partitionsOutside(brokerGroup);
            Future<?> lines =
                    lineSender.scheduleWithFixedDelay(() -> words.send(3), 0, LINE_INTERVAL_MILLIS, MILLISECONDS);
            words.awaitMoreResultsThan(words.resultCount(), POLL_INTERVAL);
            orders.groups.forEach(group -> group.checker.startMeasurement());

            try {
                begin(brokerGroup, fault);
                long firstOffset = orders.nextOffset();
                orders.awaitWithoutViolations("the end of the outage")
                        .during(OUTAGE)
                        .until(() -> true);
                if (fault != Fault.KILL_COORDINATOR) {
                    assertShortPauses(healthy);
                    assertNewMembersReceiveAndCommit(brokerGroup, healthy, firstOffset);
                }
                end(brokerGroup, fault);
                orders.awaitProgress();
                for (KafkaOutageGroup group : orders.groups) {
                    orders.awaitWithoutViolations("the new member of " + group.name)
                            .until(group::newestMemberHasReceived);
                }
            } finally {
                printPauses(brokerGroup, fault, healthy);
            }

            assertThat(lines.cancel(false))
                    .as("the lines were still being sent")
                    .isTrue();
            words.awaitExactCounts();
            if (fault != Fault.KILL_COORDINATOR) {
                assertShortPauses(healthy);
            }
        }

        private void begin(String brokerGroup, Fault fault) throws Exception {
            String servers = runner.kafkaBootstrapServers();
            switch (fault) {
                case FREEZE -> {
                    runner.freezeGroup(brokerGroup);
                    // A Java client that bootstraps from a frozen broker waits for its request timeout of 30 s.
                    orders.groups.forEach(group -> group.addMember(serversOutside(brokerGroup)));
                }
                case KILL_COORDINATOR -> {
                    runner.killGroup(brokerGroup);
                    orders.groups.forEach(group -> group.addMember(servers));
                }
                case KILL -> {
                    runner.killGroup(brokerGroup);
                    orders.groups.forEach(group -> group.restart(servers));
                    words.killAndRestartStreams();
                }
            }
        }

        private void end(String brokerGroup, Fault fault) {
            if (fault == Fault.FREEZE) {
                runner.resumeGroup(brokerGroup);
            } else {
                runner.restartGroup(brokerGroup);
            }
        }

        private void assertShortPauses(List<Integer> healthy) {
            assertThat(orders.groups)
                    .allSatisfy(group -> assertThat(group.checker.longestPause(healthy))
                            .as("the longest pause of %s in the healthy partitions %s", group.name, healthy)
                            .isLessThanOrEqualTo(PAUSE_LIMIT));
        }

        private void assertNewMembersReceiveAndCommit(String down, List<Integer> healthy, long firstOffset) {
            try (Admin admin = Admin.create(Map.of("bootstrap.servers", serversOutside(down)))) {
                for (KafkaOutageGroup group : orders.groups) {
                    orders.awaitWithoutViolations(group.name + " while " + down + " is down")
                            .pollDelay(Duration.ZERO)
                            .untilAsserted(() -> {
                                assertThat(group.newestMemberHasReceived())
                                        .as("the new member has received records")
                                        .isTrue();
                                KafkaOutageWorkload.assertCommitted(admin, group, healthy, firstOffset + 1);
                            });
                }
            }
        }

        private void printPauses(String brokerGroup, Fault fault, List<Integer> healthy) {
            for (KafkaOutageGroup group : orders.groups) {
                System.out.printf(
                        "%s %s, %s: longest pause %d ms in healthy partitions and %d ms in all; %d repeats%n",
                        fault,
                        brokerGroup,
                        group.name,
                        group.checker.longestPause(healthy).toMillis(),
                        group.checker.longestPause(PARTITIONS).toMillis(),
                        group.checker.repeatCount());
            }
        }

        private String coordinator() throws ExecutionException, InterruptedException {
            try (Admin admin = Admin.create(Map.of("bootstrap.servers", runner.kafkaBootstrapServers()))) {
                var described = admin.describeConsumerGroups(List.of(orders.groups.get(0).name))
                        .all()
                        .get();
                return brokerGroupAt(
                        described.values().iterator().next().coordinator().port());
            }
        }

        private List<Integer> partitionsOutside(String brokerGroup) throws ExecutionException, InterruptedException {
            List<Integer> ports = KafkaTopics.leaderPorts(runner.kafkaBootstrapServers(), TOPIC);
            List<Integer> outside = PARTITIONS.stream()
                    .filter(partition -> !brokerGroupAt(ports.get(partition)).equals(brokerGroup))
                    .toList();
            assertThat(outside).as("the partitions outside %s", brokerGroup).hasSize(4);
            return outside;
        }

        private String brokerGroupAt(int port) {
            return topology.groupNames().stream()
                    .filter(group -> topology.group(group).replicas().stream()
                            .anyMatch(replica ->
                                    runner.clientAddress(group, replica).port() == port))
                    .findFirst()
                    .orElseThrow();
        }

        private String serversOutside(String brokerGroup) {
            return brokerGroupsExcept(brokerGroup).stream()
                    .map(group -> KafkaTopics.bootstrapServers(runner.group(group)))
                    .collect(joining(","));
        }

        private List<String> brokerGroupsExcept(String brokerGroup) {
            return topology.groupNames().stream()
                    .filter(group -> !group.equals(brokerGroup))
                    .toList();
        }
    }
}
