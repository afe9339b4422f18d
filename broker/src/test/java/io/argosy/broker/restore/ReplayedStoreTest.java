package io.argosy.broker.restore;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.archive.ArchivedEntry;
import io.argosy.archive.LogPosition;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.retention.TrimFixture;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.ReleaseSavedMessages;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.saved.SavedMessageTable;
import io.argosy.broker.state.saved.SavedRow;
import io.argosy.broker.state.store.RocksStateStore;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftMember;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.FileSystemDisk;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores saved messages, which are in the state store instead of the log, from checkpoints and log entries. */
final class ReplayedStoreTest {

    private static final long STATE_STORE_MEMORY_BYTES = 32 << 20;
    private static final int TOPIC_ID = 1;
    private static final ReplicaId SELF = new ReplicaId(1);
    private static final String CHECKPOINT_DIRECTORY_NAME = "downloaded";

    /** A checkpoint in the data directory of an empty replica, and the last entry that it does not need. */
    private record ReplayStart(ReplayedStore.Location location, long trimIndex) {}

    @TempDir
    private Path directory;

    @Test
    void savedMessagesComeFromTheCheckpointOrTheReplayAndSurviveACrash() throws IOException {
        try (RocksStateStore store = RocksStateStore.open(directory.resolve("primary"), STATE_STORE_MEMORY_BYTES)) {
            LeaderFixture primary = new LeaderFixture(store);
            List<LogEntry> log = new ArrayList<>();
            primary.machine.onApplied(log::addAll);
            primary.commit(new RaiseFeatureLevel(primary.nowMillis.get(), Feature.HISTORY_FILES.level() - 1));
            primary.commit(new CreateTopic(primary.nowMillis.get(), "invoices", 1, Duration.ofDays(3)));
            publish(primary, "read", "saved first");
            ReplayStart withoutSaved = createCheckpoint(primary, "early");
            TrimFixture.saveMessagesAndTrimWholeLog(primary);
            publish(primary, "saved later");
            ReplayStart withSaved = createCheckpoint(primary, "late");
            TrimFixture.saveMessagesAndTrimWholeLog(primary);
            SavedMessageTable saved = primary.state.savedMessages();
            primary.commit(new ReleaseSavedMessages(
                    primary.nowMillis.get(),
                    List.of(saved.planReleaseBelow(saved.find(TOPIC_ID, 0).orElseThrow(), 1)
                            .orElseThrow())));
            publish(primary, "in the log");
            assertThat(savedMessageRows(primary.state)).hasSize(2);

            for (ReplayStart start : List.of(withoutSaved, withSaved)) {
                replay(start, log);
                try (ReplayedStore restarted = ReplayedStore.open(start.location)) {
                    restarted.applyLogUpTo(restarted.lastIndex());

                    ReplicatedState restored = restarted.state();
                    assertThat(savedMessageRows(restored)).isEqualTo(savedMessageRows(primary.state));
                    assertThat(restored.savedMessages().queues()).isEqualTo(saved.queues());
                    assertThat(restored.queues().minOffset(TOPIC_ID, 0)).isEqualTo(1);
                    assertThat(restored.queues().firstOffsetInLog(TOPIC_ID, 0)).isEqualTo(3);
                    assertThat(restored.queues().maxOffset(TOPIC_ID, 0)).isEqualTo(4);
                }
            }
        }
    }

    private static void publish(LeaderFixture leader, String... bodies) {
        for (String body : bodies) {
            ByteBuffer message = ByteString.copyFromUtf8(body).asReadOnlyByteBuffer();
            int bytes = message.remaining();
            leader.commit(new PublishBatch.Builder(TOPIC_ID, 0, leader.nowMillis.get(), ClientHash.NONE, 1, bytes)
                    .add(message, 0, bytes, 0)
                    .build());
        }
    }

    private static List<SavedRow> savedMessageRows(ReplicatedState state) {
        return state.savedMessages().read(TOPIC_ID, 0, 1, Long.MAX_VALUE, Long.MAX_VALUE);
    }

    private ReplayStart createCheckpoint(LeaderFixture primary, String name) throws IOException {
        InetSocketAddress unusedAddress = InetSocketAddress.createUnresolved("localhost", 1);
        RaftConfig raft = new RaftConfig(
                "g1",
                SELF,
                Map.of(SELF, unusedAddress),
                unusedAddress,
                Files.createDirectory(directory.resolve(name)),
                RaftConfig.ElectionTiming.DEFAULT,
                RaftConfig.ReplicationLimits.DEFAULT,
                new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 1 << 20, 0));
        var location = new ReplayedStore.Location(new FileSystemDisk(), raft, STATE_STORE_MEMORY_BYTES);
        primary.machine.snapshot(location.resolve(CHECKPOINT_DIRECTORY_NAME));
        return new ReplayStart(location, primary.queues.trimIndex());
    }

    /** Replays the entries in one batch, and closes the store without flushing its state. */
    private static void replay(ReplayStart start, List<LogEntry> log) throws IOException {
        Membership membership = new Membership(new UUID(1, 1), List.of(new RaftMember(SELF, new UUID(2, 2))));
        LogPosition base = new LogPosition(start.trimIndex, start.trimIndex == 0 ? 0 : 1, 0, 0);
        try (ReplayedStore store =
                ReplayedStore.create(start.location, membership, base, Optional.of(CHECKPOINT_DIRECTORY_NAME))) {
            store.append(log.stream()
                    .filter(entry -> entry.index() > store.lastIndex())
                    .map(entry -> new ArchivedEntry(
                            entry.index(), entry.term(), entry.type().code(), 0, entry.payloadCrc(), entry.payload()))
                    .toList());
            store.sync();
        }
    }
}
