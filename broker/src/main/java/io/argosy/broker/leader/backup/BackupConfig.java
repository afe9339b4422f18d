package io.argosy.broker.leader.backup;

import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * The backup settings of one broker process. Two settings are replicated instead, and are not here: whether the backup
 * is enabled, and how far back it must be restorable.
 *
 * @param url the object store; empty if this replica cannot write a backup
 * @param keyFile the file with the encryption keys; empty for an unencrypted backup
 * @param interval the longest time for which committed entries wait before their upload starts
 * @param checkpointInterval the time between checkpoints of the state
 * @param bytesPerSecond the maximum upload rate; 0 for unlimited
 * @param scrubBytesPerSecond the maximum rate at which the leader downloads the backup to check it; 0 for never
 * @param originUrl the store from which the broker group was restored. It is only read, for offloaded files that {@code url} lacks
 */
public record BackupConfig(
        Optional<String> url,
        Optional<Path> keyFile,
        Duration interval,
        Duration checkpointInterval,
        long bytesPerSecond,
        S3 s3,
        long scrubBytesPerSecond,
        Optional<String> originUrl) {

    /** Creates settings without an origin. */
    public BackupConfig(
            Optional<String> url,
            Optional<Path> keyFile,
            Duration interval,
            Duration checkpointInterval,
            long bytesPerSecond,
            S3 s3,
            long scrubBytesPerSecond) {
        this(url, keyFile, interval, checkpointInterval, bytesPerSecond, s3, scrubBytesPerSecond, Optional.empty());
    }

    /** Creates settings with the default scrub rate. */
    public BackupConfig(
            Optional<String> url,
            Optional<Path> keyFile,
            Duration interval,
            Duration checkpointInterval,
            long bytesPerSecond,
            S3 s3) {
        this(url, keyFile, interval, checkpointInterval, bytesPerSecond, s3, 1 << 20);
    }

    public static final BackupConfig DEFAULT = new BackupConfig(
            Optional.empty(), Optional.empty(), Duration.ofSeconds(5), Duration.ofHours(1), 0, S3.DEFAULT);

    /**
     * The settings of an {@code s3://} store.
     *
     * @param endpoint the URL of an S3-compatible service; empty for Amazon S3
     * @param region empty for the region that the AWS SDK finds in its environment
     * @param pathStyle whether the bucket is named in the path instead of the host name
     * @param createOnlyHeader the request header, as {@code Name: value}, that makes a write fail if the object exists
     */
    public record S3(Optional<String> endpoint, Optional<String> region, boolean pathStyle, String createOnlyHeader) {
        public static final S3 DEFAULT = new S3(Optional.empty(), Optional.empty(), false, "If-None-Match: *");
    }

    /** Returns the settings for an unencrypted backup to a directory. */
    public static BackupConfig toDirectory(Path directory, Duration interval, Duration checkpointInterval) {
        return new BackupConfig(
                Optional.of("file:" + directory.toAbsolutePath()),
                Optional.empty(),
                interval,
                checkpointInterval,
                0,
                S3.DEFAULT);
    }

    public BackupConfig withOrigin(Optional<String> other) {
        return new BackupConfig(
                url, keyFile, interval, checkpointInterval, bytesPerSecond, s3, scrubBytesPerSecond, other);
    }

    public StoreOptions storeOptions() {
        return new StoreOptions(
                s3.endpoint, s3.region, s3.pathStyle, s3.createOnlyHeader, StoreOptions.DEFAULT.requestTimeout());
    }

    public ArchiveKeys loadKeys() throws IOException {
        return keyFile.isPresent() ? ArchiveKeys.load(keyFile.get()) : ArchiveKeys.NONE;
    }
}
