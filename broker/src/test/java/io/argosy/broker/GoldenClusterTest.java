package io.argosy.broker;

import static io.argosy.broker.GoldenBrokerGroups.NAMES;
import static io.argosy.broker.GoldenBrokerGroups.STORAGE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.proto.v1.RaiseFeaturesRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two broker groups of the last release ({@link GoldenClusterWriter}) must stay usable, and so must their backups. */
final class GoldenClusterTest {

    private static final GoldenFile FILE = new GoldenFile("level-22/two-broker-groups");

    @TempDir
    private Path directory;

    /** Within the timeout of the open transaction. */
    private final Instant reopenedAt = FILE.writtenAt().plus(Duration.ofMinutes(10));

    @BeforeEach
    void unzip() throws IOException {
        FILE.unzip(directory, name -> true);
    }

    @Test
    void dataIsFullyReadableAndItsLogReplaysToIdenticalRows() throws Exception {
        int openBranches = 0;
        for (String group : NAMES) {
            try (var replica = StoppedReplica.open(LocalCluster.dataDir(directory.resolve(group), 1), STORAGE)) {
                assertThat(replica.log()).isEqualTo(expected("log-" + group));
                assertThat(replica.dumpStoreRows()).isEqualTo(expected("rows-" + group));
                assertThat(replica.dumpState()).isEqualTo(expected("view-" + group));
                assertThat(GoldenWriter.stateRowsAfterReplaying(replica.entries()))
                        .isEqualTo(expected("replayed-" + group));
                openBranches +=
                        replica.replicated().transactions().branches().all().size();
            }
        }
        assertThat(openBranches).isOne();
    }

    @Test
    void openTransactionCommitsOnBothBrokerGroupsAfterTheUpgrade() throws Exception {
        try (GoldenBrokerGroups groups = newCluster()) {
            NAMES.forEach(group -> groups.start(group, directory.resolve(group), BackupConfig.DEFAULT));
            GoldenClusterApplications applications = upgradeAndCheck(groups);

            applications.commitOpenTransaction();

            applications.assertLedgerHas("committed", "open");
            applications.commitNewTransaction("new");
            applications.assertLedgerHas("committed", "open", "new");
        }
    }

    @Test
    void restoredBackupsFormOneClusterWithoutTheOpenTransaction() throws Exception {
        try (GoldenBrokerGroups groups = newCluster()) {
            for (String group : NAMES) {
                var backup = new GoldenBackup(directory.resolve(group), group);
                groups.start(group, backup.restore(reopenedAt, /* hasBranches= */ true), BackupConfig.DEFAULT);
            }
            GoldenClusterApplications applications = upgradeAndCheck(groups);

            applications.commitNewTransaction("new");

            applications.assertLedgerHas("committed", "new");
        }
    }

    private GoldenBrokerGroups newCluster() {
        return new GoldenBrokerGroups(directory.resolve("g1").resolve(GoldenClusterWriter.SECRET_FILE), reopenedAt);
    }

    private GoldenClusterApplications upgradeAndCheck(GoldenBrokerGroups groups) throws Exception {
        groups.awaitConnected();
        for (String group : NAMES) {
            var admin = groups.admin(group);
            await().until(() -> {
                var _ = admin.raiseFeatures(RaiseFeaturesRequest.getDefaultInstance());
                return groups.broker(group).isAtLatestFeatureLevel();
            });
        }
        var applications = new GoldenClusterApplications(groups);
        applications.assertSettingsAreKept();
        applications.assertTraceIsStoredAt(1);
        assertThat(applications.sendToEachKey()).isEqualTo(expected("queues-of-keys"));
        return applications;
    }

    private List<String> expected(String name) throws IOException {
        return GoldenWriter.readExpectedLines(directory, name);
    }
}
