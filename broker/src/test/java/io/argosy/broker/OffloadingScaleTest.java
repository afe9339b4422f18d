package io.argosy.broker;

import static io.argosy.broker.OffloadingCluster.assertOk;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.archive.s3.S3Server;
import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.proto.v1.ChangeBackupRequest.Action;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A disk limit of 512 MiB serves 1 GiB, or 10 GiB before a release. {@code -Dargosy.mebibytes} sets another size. */
@LongRun
@Timeout(value = 1, unit = TimeUnit.HOURS)
final class OffloadingScaleTest {

    private static final Logger log = LoggerFactory.getLogger(OffloadingScaleTest.class);

    private static final long DISK_BYTES = 512L << 20;
    private static final long SENT_BYTES = Long.getLong("argosy.mebibytes", LongRun.RELEASE ? 10_240 : 1024) << 20;

    @TempDir
    private Path directory;

    @Test
    void everyClientReadsAllMessagesFromADirectory() throws Exception {
        sendAndRead("file:" + directory.resolve("store"), BackupConfig.S3.DEFAULT);
    }

    @Test
    void everyClientReadsAllMessagesFromS3() throws Exception {
        try (S3Server s3 = S3Server.start(directory.resolve("s3"))) {
            sendAndRead(
                    "s3://" + S3Server.BUCKET + "/prod",
                    new BackupConfig.S3(
                            Optional.of(s3.endpoint()),
                            Optional.of(S3Server.REGION),
                            true,
                            BackupConfig.S3.DEFAULT.createOnlyHeader()));
        }
    }

    private void sendAndRead(String url, BackupConfig.S3 service) throws Exception {
        var backup = new BackupConfig(
                Optional.of(url),
                Optional.empty(),
                BackupConfig.DEFAULT.interval(),
                BackupConfig.DEFAULT.checkpointInterval(),
                0,
                service);
        try (var group = new OffloadingCluster(directory, 1, DISK_BYTES, backup)) {
            assertOk(group.withBackup().change(Action.OFFLOAD_ON));
            group.send(SENT_BYTES);
            group.awaitOffloaded();
            assertThat(group.leader().archiver().status().getGapsList()).isEmpty();

            for (var reader : group.clients().readers(group.client, "billing").entrySet()) {
                long downloadedBefore = group.leader().historyCache().downloadedBytes();

                assertThat(reader.getValue().call()).as(reader.getKey()).isEqualTo(group.sent);
                double downloadRatio =
                        (double) (group.leader().historyCache().downloadedBytes() - downloadedBefore) / SENT_BYTES;
                log.info("replayed client={} downloadRatio={}", reader.getKey(), downloadRatio);
                assertThat(downloadRatio).as("downloads of %s", reader.getKey()).isLessThan(1.5);
                assertThat(sizeOf(LocalCluster.dataDir(directory, 1).resolve(HistoryDirectory.CACHE_NAME))
                                + group.cluster.broker(1).node().status().logBytes())
                        .isLessThan(DISK_BYTES);
            }
        }
    }

    private static long sizeOf(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.mapToLong(file -> file.toFile().length()).sum();
        }
    }
}
