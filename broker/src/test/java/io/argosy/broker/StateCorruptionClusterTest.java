package io.argosy.broker;

import static io.argosy.broker.AdminCalls.describeTopic;
import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.createTopicRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ServerStartException;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replica with corrupt state rebuilds it and rejoins. A replica that has lost its vote is rejected. */
final class StateCorruptionClusterTest {

    @TempDir
    private Path directory;

    private static void corrupt(Path file) throws IOException {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            for (long at = 0; at < open.length(); at += 40) {
                open.seek(at);
                int old = open.read();
                open.seek(at);
                open.write(old ^ 0x10);
            }
        }
    }

    private List<Path> stateFiles(int replica, String part) throws IOException {
        try (Stream<Path> files =
                Files.list(directory.resolve("broker-" + replica).resolve("state"))) {
            return files.filter(file -> file.toString().contains(part)).toList();
        }
    }

    @Test
    @Tag("R56")
    void replicaRebuildsCorruptStateFromItsLog() throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 1)) {
            assertOk(cluster.admin(1).createTopic(createTopicRequest("kept", 3)).getStatus());
            cluster.stopBroker(1);
            corrupt(stateFiles(1, "MANIFEST").get(0));

            cluster.startBroker(1);

            assertThat(describeTopic(cluster.admin(1), "kept").getQueuesCount()).isEqualTo(3);
        }
    }

    @Test
    @Tag("R56")
    @LongRun
    void replicasRebuildCorruptStateWithoutDataLoss() throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 3)) {
            RocketMqGrpcOrders orders = new RocketMqGrpcOrders(cluster.endpoints());
            try (Producer producer = orders.producer()) {
                orders.send(producer, 0, 20);
            }

            cluster.stopBroker(1);
            corrupt(stateFiles(1, "MANIFEST").get(0));
            cluster.startBroker(1);

            cluster.stopBroker(2);
            for (Path table : stateFiles(2, ".sst")) {
                corrupt(table);
            }
            cluster.startBroker(2);

            cluster.stopBroker(1);
            corrupt(stateFiles(1, "CURRENT").get(0));
            cluster.startBroker(1);

            cluster.stopBroker(3);
            cluster.awaitLeader();
            assertThat(new HashSet<>(orders.receive(20)))
                    .isEqualTo(IntStream.range(0, 20)
                            .mapToObj(RocketMqGrpcOrders::orderBody)
                            .collect(Collectors.toSet()));
        }
    }

    @Test
    void replicaWithLostVoteStateIsRejectedWithARecoveryCommand() throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 3)) {
            cluster.stopBroker(2);
            corrupt(directory.resolve("broker-2").resolve("hardstate"));

            assertThatThrownBy(() -> cluster.startBroker(2))
                    .isInstanceOfSatisfying(
                            ServerStartException.class,
                            e -> assertThat(e.exitCode()).isEqualTo(ExitCode.DATA_FOLDER_REFUSED))
                    .hasMessageContaining("hardstate")
                    .hasMessageContaining("argosy raft replace --replica 2 --with ID --peer HOST:PORT");
        }
    }
}
