package io.argosy.cli.backup;

import io.argosy.admin.CommandFailure;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.ObjectStore;
import io.argosy.archive.ObjectStores;
import io.argosy.archive.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options with which a command reads a backup directly, without a broker. */
final class BackupStoreOptions {

    @Option(
            names = "--from",
            required = true,
            paramLabel = "URL",
            description = "Location of the backup, as in backup.url: s3://BUCKET/PREFIX, file:/PATH or a directory")
    private String url = "";

    @Option(names = "--key-file", paramLabel = "FILE", description = "Key file of an encrypted backup")
    private Optional<Path> keyFile = Optional.empty();

    @Option(names = "--s3-endpoint", paramLabel = "URL", description = "URL of an S3-compatible server")
    private Optional<String> s3Endpoint = Optional.empty();

    @Option(
            names = "--s3-region",
            paramLabel = "REGION",
            description = "Region of the bucket (default: the region of the AWS environment)")
    private Optional<String> s3Region = Optional.empty();

    @Option(names = "--s3-path-style", description = "Name the bucket in the request path instead of the host name")
    private boolean s3PathStyle;

    String url() {
        return url;
    }

    ArchiveKeys keys() throws IOException {
        return keyFile.isPresent() ? ArchiveKeys.load(keyFile.get()) : ArchiveKeys.NONE;
    }

    /** Opens the backup's store. Unlike a broker's configuration, it allows a relative directory path. */
    ObjectStore open() throws IOException {
        StoreOptions defaults = StoreOptions.DEFAULT;
        try {
            return ObjectStores.open(
                    url.matches("[A-Za-z][A-Za-z0-9+.-]+:.*")
                            ? url
                            : Path.of(url).toAbsolutePath().toString(),
                    new StoreOptions(
                            s3Endpoint,
                            s3Region,
                            s3PathStyle,
                            defaults.s3CreateOnlyHeader(),
                            defaults.requestTimeout()));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }
}
