package io.argosy.cli.backup;

import static io.argosy.cli.backup.StoredMessages.read;
import static io.argosy.cli.backup.StoredMessages.send;
import static io.argosy.cli.backup.StoredMessages.timeBetweenRequests;
import static io.argosy.cli.backup.StoredMessages.uncompressedProducer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.cli.backup.StoredMessages.Position;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Producer;
import io.argosy.embedded.DevBackup;
import io.argosy.embedded.DevCluster;
import io.argosy.embedded.DevPorts;
import io.argosy.embedded.PortBlockReservation;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The backup of {@code argosy dev}, and the restore behind {@code --restore-to}. */
@LongRun
@SuppressWarnings("try") // A DevBackup works in the background until it is closed.
class DevRestoreTest {

    @TempDir
    private Path directory;

    private final List<String> notes = new CopyOnWriteArrayList<>();

    @Test
    void restoreUndoesLaterSendsAndCanItselfBeUndone() throws IOException {
        Map<Position, String> early;
        Map<Position, String> all;
        Instant first;
        Instant second;
        try (DevCluster cluster = TestClusters.start(directory);
                ArgosyClient client = TestClusters.client(cluster.endpoints());
                Producer producer = client.producer().build();
                DevBackup _ = cluster.manageBackup(1L << 30, notes::add)) {
            await().until(() -> backupStatus(cluster).hasNonNull("restorableFrom"));
            early = send(producer, "orders", "early-", 5);
            first = timeBetweenRequests();
            all = new HashMap<>(early);
            all.putAll(send(producer, "orders", "late-", 5));
            second = timeBetweenRequests();
            send(producer, "orders", "last-", 1);
            awaitArchivedAfter(cluster, second);
            assertThatThrownBy(() -> restore(first)).hasMessageContaining("is running");
        }

        assertThatThrownBy(() -> restore(first.minus(Duration.ofHours(1))))
                .hasMessageContainingAll("nearest later restorable time", "unchanged");
        restore(first);
        try (DevCluster cluster = TestClusters.start(directory);
                ArgosyClient client = TestClusters.client(cluster.endpoints())) {
            assertThat(read(client, "orders")).isEqualTo(early);
            awaitArchivedAfter(cluster, second);
        }

        restore(second);
        try (DevCluster cluster = TestClusters.start(directory);
                ArgosyClient client = TestClusters.client(cluster.endpoints())) {
            assertThat(read(client, "orders")).isEqualTo(all);
        }
    }

    @Test
    void backupThatReachesTheSizeLimitStaysDisabled() throws IOException {
        try (DevCluster cluster = TestClusters.start(directory, DevPorts::alone);
                ArgosyClient client = TestClusters.client(cluster.endpoints());
                Producer producer = uncompressedProducer(client)) {
            try (DevBackup _ = cluster.manageBackup(0, notes::add)) {
                await().until(() -> !notes.isEmpty());
                assertThat(notes).singleElement().asString().contains("g1 has no backup", "log is larger");
                assertThat(directory.resolve("backup")).doesNotExist();
            }
            notes.clear();

            try (DevBackup _ = cluster.manageBackup(16 << 20, notes::add)) {
                await().until(() -> backupStatus(cluster).hasNonNull("restorableFrom"));
                assertThat(backupStatus(cluster).get("windowMillis").asLong())
                        .isEqualTo(Duration.ofDays(1).toMillis());
                send(producer, "orders", "large-", 20, 1 << 20);
                await().until(() -> !notes.isEmpty());
                assertThat(notes).singleElement().asString().contains("disabled the backup of g1", "--backup-limit");
            }

            try (DevBackup _ = cluster.manageBackup(1L << 30, notes::add)) {
                await().during(Duration.ofSeconds(2))
                        .until(() -> backupStatus(cluster).get("state").asText().equals("off"));
                assertThat(Run.asOperator(cluster, "audit list").out()).containsOnlyOnce("ENABLE");
            }
        }
    }

    private void restore(Instant time) {
        try (PortBlockReservation ports = PortBlockReservation.take(1)) {
            DevCluster.restore(directory, ports.ports(), time, List.of(), line -> {});
        }
    }

    private static void awaitArchivedAfter(DevCluster cluster, Instant time) {
        await().until(() -> {
            JsonNode until = backupStatus(cluster).path("archivedUntil");
            return until.isTextual() && Instant.parse(until.asText()).isAfter(time);
        });
    }

    private static JsonNode backupStatus(DevCluster cluster) throws IOException {
        return Run.asOperator(cluster, "backup status -o json").items().get(0);
    }
}
