package io.argosy.broker.leader.backup;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.InMemoryStore;
import io.argosy.archive.ObjectStore;
import io.argosy.archive.VerificationProgress;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.feature.Feature;
import io.argosy.raft.LogEntry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BackupScrubberTest {

    @TempDir
    private Path directory;

    private final InMemoryStore store = new InMemoryStore();

    private int featureLevel = Feature.LEVEL_SUPPORTED;

    private ArchivingReplica start(long rate, List<LogEntry> log) {
        var config = new BackupConfig(
                Optional.empty(), Optional.empty(), ofSeconds(5), ofDays(1), 0, BackupConfig.S3.DEFAULT, rate);
        return new ArchivingReplica(store, config, directory, log, 0, featureLevel);
    }

    private ArchivingReplica startWithBackup(long rate) {
        ArchivingReplica replica = start(rate, List.of());
        replica.configureBackup(ConfigureBackup.Action.ENABLE, ofDays(2));
        for (int i = 0; i < 30; i++) {
            replica.commit(replica.dataCommand(10));
            replica.runFor(ofSeconds(6));
        }
        replica.advanceClockWithoutRunningTasks(ofHours(1));
        return replica;
    }

    private ArchivingReplica startNextLeader(ArchivingReplica replica, long rate) {
        return start(rate, replica.raft.entries());
    }

    private String corruptOldestChunk() throws IOException {
        String key = store.keys().stream()
                .filter(each -> each.contains("/log/"))
                .findFirst()
                .orElseThrow();
        byte[] bytes = store.get(key, 0, ObjectStore.OBJECT_BYTES_MAX).orElseThrow();
        bytes[bytes.length - 1] ^= 1;
        store.overwrite(key, bytes);
        return key;
    }

    private boolean isBackupIntact() throws IOException {
        return new Archive(store, ArchiveKeys.NONE, "g1")
                .verify(true, VerificationProgress.NONE)
                .isIntact();
    }

    @Test
    void rateLimitedScrubResumesAfterFailoverAndReuploadsACorruptChunk() throws IOException {
        long oneObjectPerSecond = 64 << 10;
        ArchivingReplica replica = startWithBackup(oneObjectPerSecond);
        corruptOldestChunk();
        replica.runFor(ofSeconds(35));
        assertThat(isBackupIntact()).isFalse();

        for (int leader = 0; leader < 2; leader++) {
            replica = startNextLeader(replica, oneObjectPerSecond);
            replica.runFor(ofSeconds(35));
        }

        assertThat(isBackupIntact()).isTrue();
        assertThat(replica.status().getDamage()).isEmpty();
        assertThat(store.keys()).filteredOn(key -> key.contains("/scrub/")).hasSize(1);
    }

    @Test
    void corruptionIsReportedAcrossLeadersUntilItIsRepaired() throws IOException {
        featureLevel = Feature.SALVAGE.level() - 1;
        ArchivingReplica replica = startWithBackup(1 << 20);
        String chunk = corruptOldestChunk();
        store.setFaults((operation, key) -> operation == InMemoryStore.Operation.DELETE && key.equals(chunk)
                ? InMemoryStore.Fault.DROP_REQUEST
                : InMemoryStore.Fault.NONE);
        replica.runFor(ofSeconds(40));
        assertThat(replica.status().getDamage()).contains(chunk, "cannot be uploaded again");

        store.setFaults(InMemoryStore.FaultPolicy.NONE);
        replica = startNextLeader(replica, 0);
        replica.advanceClockWithoutRunningTasks(ofHours(2));
        replica.runFor(ofSeconds(20));
        assertThat(replica.status().getDamage()).contains(chunk, "affects entries");

        replica = startNextLeader(replica, 1 << 20);
        replica.runFor(ofSeconds(20));
        replica.advanceClockWithoutRunningTasks(ofHours(2));
        replica.runFor(ofSeconds(20));
        assertThat(replica.status().getDamage()).isEmpty();
        assertThat(store.keys()).as("below the feature level").noneMatch(key -> key.contains("/scrub/"));
    }
}
