package io.argosy.broker;

import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.server.config.ConfigKey;
import io.argosy.server.config.ConfigValueType;
import io.argosy.server.config.ResolvedConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;

/** Defines the {@code backup.*} keys of {@code broker.yaml}. */
final class BackupConfigKeys {

    private static final BackupConfig DEFAULT = BackupConfig.DEFAULT;

    static final ConfigValueType<String> STORE_URL = ConfigValueType.text(
            Pattern.compile("file:/.*|s3://[^/\\s]+(/.*)?"), "file:/DIRECTORY or s3://BUCKET/PREFIX");

    static final ConfigKey<Optional<String>> URL = ConfigKey.of(
            "backup.url",
            ConfigValueType.optional(STORE_URL),
            DEFAULT.url(),
            "Object store for the continuous backup; the same on all replicas. A directory must be shared by all"
                    + " replicas. The backup starts with `argosy backup enable`");
    static final ConfigKey<Optional<Path>> KEY_FILE = ConfigKey.of(
            "backup.keyFile",
            ConfigValueType.optional(ConfigValueType.path()),
            DEFAULT.keyFile(),
            "File with the keys that encrypt the backup, newest first. Without it, the backup is not encrypted. Keep a"
                    + " copy at another site: an encrypted backup cannot be restored without its keys");
    static final ConfigKey<Duration> INTERVAL = ConfigKey.of(
            "backup.interval",
            ConfigValueType.duration(Duration.ofMillis(100), Duration.ofMinutes(1)),
            DEFAULT.interval(),
            "Maximum time before the upload of new log entries starts. A shorter interval loses less in a disaster and"
                    + " sends more requests to the store");
    static final ConfigKey<Duration> CHECKPOINT_INTERVAL = ConfigKey.of(
            "backup.checkpointInterval",
            ConfigValueType.duration(Duration.ofSeconds(1), Duration.ofDays(1)),
            DEFAULT.checkpointInterval(),
            "Interval between the backup's checkpoints; offloading adds about one per GiB. A shorter interval uploads more,"
                    + " and deletes expired data sooner");
    static final ConfigKey<Long> RATE = ConfigKey.of(
            "backup.bytesPerSecond",
            ConfigValueType.bytes(0, 64L << 30),
            DEFAULT.bytesPerSecond(),
            "Maximum upload rate of the backup; 0 means unlimited. Below the rate at which the log grows, the backup"
                    + " falls behind and finally has a gap");
    static final ConfigKey<Long> SCRUB_RATE = ConfigKey.of(
            "backup.scrubBytesPerSecond",
            ConfigValueType.bytes(0, 64L << 30),
            DEFAULT.scrubBytesPerSecond(),
            "Maximum rate at which the leader downloads the backup, at most once a day, to find damaged objects and upload"
                    + " them again; 0 turns this off");
    static final ConfigKey<Optional<String>> S3_ENDPOINT = ConfigKey.of(
            "backup.s3.endpoint",
            ConfigValueType.optional(ConfigValueType.text(Pattern.compile("https?://\\S+"), "an http or https URL")),
            DEFAULT.s3().endpoint(),
            "URL of an S3-compatible service. Without it, the broker uses Amazon S3");
    static final ConfigKey<Optional<String>> S3_REGION = ConfigKey.of(
            "backup.s3.region",
            ConfigValueType.optional(ConfigValueType.text(Pattern.compile("[\\w-]+"), "a region such as eu-west-1")),
            DEFAULT.s3().region(),
            "Region of the bucket. Without it, the AWS SDK takes the region from its environment, such as AWS_REGION");
    static final ConfigKey<Boolean> S3_PATH_STYLE = ConfigKey.of(
            "backup.s3.pathStyle",
            ConfigValueType.bool(),
            DEFAULT.s3().pathStyle(),
            "Whether requests name the bucket in the path instead of the host name, as most self-hosted services need");
    static final ConfigKey<String> S3_CREATE_ONLY_HEADER = ConfigKey.of(
            "backup.s3.createOnlyHeader",
            ConfigValueType.text(Pattern.compile("[\\w-]+: ?[!-~]+"), "a header as NAME: VALUE"),
            DEFAULT.s3().createOnlyHeader(),
            "Request header that makes the service reject a write if the object exists. `argosy backup enable` checks"
                    + " that it works");

    private BackupConfigKeys() {}

    static BackupConfig configOf(ResolvedConfig config) {
        return new BackupConfig(
                config.get(URL),
                config.get(KEY_FILE),
                config.get(INTERVAL),
                config.get(CHECKPOINT_INTERVAL),
                config.get(RATE),
                new BackupConfig.S3(
                        config.get(S3_ENDPOINT),
                        config.get(S3_REGION),
                        config.get(S3_PATH_STYLE),
                        config.get(S3_CREATE_ONLY_HEADER)),
                config.get(SCRUB_RATE));
    }
}
