package io.argosy.raft.node;

import static io.argosy.raft.node.Replicas.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.raft.RaftAdminResult;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.core.LogEnd;
import io.argosy.raft.storage.DiskReplicaStore;
import io.argosy.raft.storage.FaultyDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A group that acknowledges before it syncs, and back (D3). */
class AsyncGroupTest {

    private static final Path DIRECTORY = Path.of("/group");

    private final Map<Integer, FaultyDisk> disks = new TreeMap<>();
    private final Replicas replicas = Replicas.inMemory(DIRECTORY, 3, new MemoryNetwork());

    @BeforeEach
    void useSeparateDisks() {
        for (int i = 1; i <= 3; i++) {
            disks.put(i, new FaultyDisk(new SplittableRandom(i)));
            replicas.withDisk(i, disk(i));
        }
    }

    @AfterEach
    void stopAll() {
        replicas.close();
    }

    private FaultyDisk disk(int replica) {
        return Objects.requireNonNull(disks.get(replica));
    }

    private static RaftConfig.StorageConfig storage(RaftConfig.FlushMode flush) {
        return new RaftConfig.StorageConfig(flush, 1 << 20, 1L << 30, RaftConfig.ScrubConfig.NEVER);
    }

    private long commit(String command) {
        return replicas.commit(command).index();
    }

    private void changeFlushMode(RaftConfig.FlushMode flush) {
        RaftAdminResult result =
                replicas.leaderNode().operations().changeFlushMode(flush).join();
        assertThat(result).isInstanceOf(RaftAdminResult.Done.class);
    }

    private DiskReplicaStore openStoreAfterPowerLoss(int replica) throws IOException {
        FaultyDisk left = disk(replica).crash();
        return DiskReplicaStore.openWithoutMaintenanceThread(
                left, replicas.directoryOf(id(replica)), storage(RaftConfig.FlushMode.FSYNC), UUID::randomUUID);
    }

    @Test
    void entryThatDisablesAsyncFlushIsFsynced() throws Exception {
        replicas.storage(storage(RaftConfig.FlushMode.FSYNC)).bootstrapped();
        // A leader rejects changes until it has committed an entry of its own term.
        commit("first");
        changeFlushMode(RaftConfig.FlushMode.ASYNC);
        commit("in memory");
        changeFlushMode(RaftConfig.FlushMode.FSYNC);
        long index = commit("on disk");

        int whole = 0;
        for (int i = 1; i <= 3; i++) {
            try (DiskReplicaStore store = openStoreAfterPowerLoss(i)) {
                if (store.log().lastIndex() >= index) {
                    assertThat(store.hardState().highestLogEnd()).isEqualTo(LogEnd.NONE);
                    whole++;
                }
            }
        }
        assertThat(whole).isGreaterThanOrEqualTo(2);
    }

    @Test
    void bootstrapSetsTheGroupFlushModeThatAllReplicasUse() throws Exception {
        replicas.storage(storage(RaftConfig.FlushMode.ASYNC)).bootstrapped();
        int follower = replicas.follower();
        replicas.stop(follower);
        replicas.storage(storage(RaftConfig.FlushMode.FSYNC)).start(follower);
        long index = commit("in memory");

        await().until(() -> replicas.node(follower).status().appliedIndex() >= index);
        assertThat(replicas.node(follower).status().membership().orElseThrow().usesAsyncFlush())
                .isTrue();
        try (DiskReplicaStore store = openStoreAfterPowerLoss(follower)) {
            assertThat(store.hardState().highestLogEnd().isUnknown()).isTrue();
        }
    }

    @Test
    void replicaRejoinsAfterPowerLossOnceItHasCaughtUp() throws Exception {
        replicas.storage(storage(RaftConfig.FlushMode.ASYNC)).bootstrapped();
        int victim = replicas.follower();
        for (int i = 0; i < 20; i++) {
            commit("before " + i);
        }
        disks.put(victim, disk(victim).crash());
        replicas.stop(victim);
        replicas.withDisk(victim, disk(victim));
        replicas.deleteState(victim);
        replicas.start(victim);
        long index = commit("after");
        await().until(() -> replicas.node(victim).status().appliedIndex() >= index);

        // One of the other two stops: no replica can become leader without the victim's vote.
        replicas.stop(replicas.leader());

        assertThat(commit("with its vote")).isGreaterThan(index);
    }
}
