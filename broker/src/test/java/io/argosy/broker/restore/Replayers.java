package io.argosy.broker.restore;

import io.argosy.archive.Archive;
import io.argosy.proto.v1.InspectStandbyRequest;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.wire.auth.ClusterSecret;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;

/** Creates the replayer of a broker group that has one replica. */
final class Replayers {

    static final long START_MILLIS = 1_700_000_000_000L;
    static final long STATE_STORE_MEMORY_BYTES = 32 << 20;

    private Replayers() {}

    static RaftConfig raftConfig(Path dataDir) {
        InetSocketAddress unused = InetSocketAddress.createUnresolved("localhost", 1);
        return new RaftConfig(
                "g1",
                new ReplicaId(1),
                Map.of(new ReplicaId(1), unused),
                unused,
                dataDir,
                RaftConfig.ElectionTiming.DEFAULT,
                RaftConfig.ReplicationLimits.DEFAULT,
                new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 1 << 20, 0));
    }

    private static final class NoPeers implements RestorePeers {
        @Override
        public List<RestorePeers.Peer> queryState(boolean pause) {
            return List.of();
        }

        @Override
        public List<RestorePeers.Inspection> inspect(List<Integer> ids, InspectStandbyRequest request) {
            return List.of();
        }
    }

    static BackupReplayer start(Archive archive, Path dataDir, boolean salvage, Optional<Instant> to)
            throws IOException {
        RaftConfig raft = raftConfig(dataDir);
        FileSystemDisk disk = new FileSystemDisk();
        RestoreFile file = RestoreFile.open(disk, raft.dataDir());
        new RestoreAgreement(raft, file, UUID::randomUUID).applyPeerResponses(List.of());
        return new BackupReplayer(
                new RestoringReplica.Dependencies(
                        new RestoreConfig("file:/backup", to, Optional.empty(), salvage),
                        () -> archive,
                        Optional.empty(),
                        Duration.ofSeconds(5),
                        raft,
                        disk,
                        new DiskReplayStorage(disk, raft, STATE_STORE_MEMORY_BYTES),
                        (logBytes, spareBytes) -> 1 << 30,
                        ClusterSecret.of("a secret for this test".getBytes(StandardCharsets.UTF_8)),
                        new TreeMap<>(),
                        new NoPeers(),
                        Runnable::run,
                        () -> {},
                        () -> Instant.ofEpochMilli(START_MILLIS),
                        () -> 0,
                        new SplittableRandom(1)),
                file);
    }
}
