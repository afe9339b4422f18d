package io.argosy.broker;

import static io.argosy.broker.GoldenOffloadingWriter.MESSAGE_COUNT;
import static io.argosy.broker.GoldenOffloadingWriter.STORAGE;
import static io.argosy.broker.GoldenOffloadingWriter.TOPIC;
import static io.argosy.broker.GoldenOffloadingWriter.rowsOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.client.ArgosyClient;
import io.argosy.client.PullConsumer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The offloaded files that {@link GoldenOffloadingWriter} has written must stay readable. */
final class GoldenOffloadingTest {

    private static final GoldenFile FILE = new GoldenFile("level-23/offloaded");

    @TempDir
    private Path directory;

    private final Instant reopenedAt = FILE.writtenAt().plus(Duration.ofHours(3));

    @BeforeEach
    void unzip() throws IOException {
        FILE.unzip(directory, name -> true);
    }

    @Test
    void replicaServesItsOffloadedMessages() throws Exception {
        assertThat(rowsOf(directory)).isEqualTo(GoldenWriter.readExpectedLines(directory, "rows"));
        assertServesAllMessages(directory);
    }

    @Test
    void backupReplaysToIdenticalRowsAndServesItsOffloadedMessages() throws Exception {
        Path restored = new GoldenBackup(directory).restore(reopenedAt, /* hasBranches= */ false);

        assertThat(rowsOf(restored)).isEqualTo(GoldenWriter.readExpectedLines(directory, "rows-restored"));
        assertServesAllMessages(restored);
    }

    private void assertServesAllMessages(Path replicas) throws Exception {
        var backup = new GoldenBackup(directory).config();
        try (LocalCluster cluster = LocalCluster.reopen(
                        replicas, 1, STORAGE, GoldenWriter.disk(), reopenedAt, config -> config.withBackup(backup));
                ArgosyClient client = cluster.client();
                PullConsumer consumer = client.pullConsumer("readers").build()) {
            consumer.assign(client.queues(TOPIC).get(0), 0);
            List<String> bodies = new ArrayList<>();
            await().atMost(OffloadingCluster.TIMEOUT).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(message -> bodies.add(new String(message.body(), UTF_8)));
                return bodies.size() >= MESSAGE_COUNT;
            });

            assertThat(bodies)
                    .isEqualTo(IntStream.range(0, MESSAGE_COUNT)
                            .mapToObj(GoldenOffloadingWriter::body)
                            .toList());
            LeaderWiring leader = cluster.broker(1).leader();
            assertThat(Instant.ofEpochMilli(
                            leader.archiver().status().getOffloading().getReadableUntilMillis()))
                    .isCloseTo(
                            FILE.writtenAt().plus(BackupState.RESTORE_WINDOW_DEFAULT), within(10, ChronoUnit.MINUTES));
            assertThat(leader.historyCache().downloadedBytes()).isPositive();
            assertThat(leader.state().history().manifest().offloading()).isEqualTo(GoldenOffloadingWriter.SETTINGS);
        }
    }
}
