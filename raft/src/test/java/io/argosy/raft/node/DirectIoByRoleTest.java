package io.argosy.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FaultyDisk;
import io.argosy.raft.storage.ForwardingDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;

class DirectIoByRoleTest {

    /** Replicas that have offered an append to their disk for direct I/O. */
    private final Set<Integer> directIoReplicas = ConcurrentHashMap.newKeySet();

    private Disk diskOf(int replica) {
        return new ForwardingDisk(new FaultyDisk(new SplittableRandom(replica))) {
            @Override
            public DiskFile open(Path file, boolean create) throws IOException {
                return new ForwardingFile(super.open(file, create)) {
                    @Override
                    public OptionalInt directIoBlockBytes(long appendBytes) {
                        directIoReplicas.add(replica);
                        return OptionalInt.empty();
                    }
                };
            }
        };
    }

    @Test
    void onlyFollowersMayBypassThePageCache() throws IOException {
        try (Replicas replicas = Replicas.inMemory(Path.of("/group"), 3, new MemoryNetwork())) {
            for (int replica = 1; replica <= 3; replica++) {
                replicas.withDisk(replica, diskOf(replica));
            }
            replicas.bootstrapped().commit("first");
            replicas.awaitCommands(commands -> commands.contains("first"));
            directIoReplicas.clear();

            replicas.commit("second");
            replicas.awaitCommands(commands -> commands.contains("second"));

            assertThat(directIoReplicas).hasSize(2).doesNotContain(replicas.leader());
        }
    }
}
