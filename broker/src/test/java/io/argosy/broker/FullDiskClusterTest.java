package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.retention.LogSpaceGate;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.raft.storage.ForwardingDisk;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Another program fills the disk of one of three replicas. */
final class FullDiskClusterTest {

    private static final String TOPIC = "ledger";
    private static final int BODY_BYTES = 512 << 10;
    private static final int BACKLOG_MESSAGES = 36;
    private static final long LIMIT_BYTES = 28 << 20;
    private static final long FREE_BYTES = 32 << 20;

    /** Raft keeps a sixteenth of the initial free space. The rest would still let the leader propose a deletion. */
    private static final long LOW_FREE_BYTES = FREE_BYTES / 16 + (128 << 10);

    private final List<Path> fullDirectories = new CopyOnWriteArrayList<>();
    private final Disk disk = new ForwardingDisk(new FileSystemDisk()) {
        @Override
        public long usableBytes(Path path) {
            return fullDirectories.stream().anyMatch(path::startsWith) ? LOW_FREE_BYTES : FREE_BYTES;
        }
    };

    @Test
    void leaderWithAFullDiskHandsOverAndSendsContinueWithoutADeletion(@TempDir Path directory) throws Exception {
        var storage = new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 2 << 20, LIMIT_BYTES);
        try (LocalCluster cluster =
                        LocalCluster.create(directory, 3, RaftConfig.ReplicationLimits.DEFAULT, storage, disk);
                ArgosyClient client = cluster.client();
                Producer producer =
                        client.producer().compression(Compression.NONE).build()) {
            int fullId = cluster.awaitLeader();
            Broker full = cluster.broker(fullId);
            Message message =
                    Message.builder(TOPIC, new byte[BODY_BYTES]).queueIndex(0).build();
            for (int i = 0; i < BACKLOG_MESSAGES; i++) {
                producer.send(message);
            }

            fullDirectories.add(LocalCluster.dataDir(directory, fullId));
            LogSpaceGate gate = full.leader().retention().gate();
            skipTimeUntil(cluster, () -> gate.rejectionReason().isPresent());
            assertThat(gate.rejectionReason().orElseThrow()).startsWith("disk full");
            // Raft gives a full leader 20 election timeouts to free space.
            skipTimeUntil(cluster, () -> !full.node().status().isLeader());
            assertThat(cluster.awaitLeader()).isNotEqualTo(fullId);
            producer.send(message);

            cluster.awaitApplied();
            for (int id = 1; id <= 3; id++) {
                ReplicatedState state = cluster.broker(id).leader().state();
                int topicId = state.topics().topic(TOPIC).orElseThrow().topicId();
                await().until(() -> state.history().storageLimitBytes() > 0);
                assertThat(state.history().storageLimitBytes()).isEqualTo(LIMIT_BYTES);
                assertThat(state.queues().minOffset(topicId, 0)).isZero();
                assertThat(state.queues().maxOffset(topicId, 0)).isEqualTo(BACKLOG_MESSAGES + 1);
            }
        }
    }

    private static void skipTimeUntil(LocalCluster cluster, BooleanSupplier condition) {
        await().until(() -> {
            cluster.skipMostOfAnElectionTimeout();
            return condition.getAsBoolean();
        });
    }
}
