package io.argosy.raft.node;

import io.argosy.raft.RaftConfig;
import io.argosy.raft.storage.Disk;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a diagnostic bundle to {@code evidence/<time>} in the data directory when a replica stops after a fatal error.
 * The bundle contains {@code what.txt} (the error and stack trace), {@code state.txt}, {@code config.txt} and
 * {@code inputs.txt} (the last event loop inputs). It contains no message bodies or secrets.
 */
final class DiagnosticBundleWriter {

    private static final Logger log = LoggerFactory.getLogger(DiagnosticBundleWriter.class);

    static final String DIRECTORY = "evidence";

    /**
     * The maximum number of diagnostic bundles on disk, which prevents a crash loop from filling the disk. At the limit
     * no new bundles are written, because the earliest ones are the most informative.
     */
    private static final int BUNDLES_MAX = 16;

    private static final DateTimeFormatter NAME_FORMAT =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss-SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final Disk disk;
    private final RaftConfig config;

    DiagnosticBundleWriter(Disk disk, RaftConfig config) {
        this.disk = disk;
        this.config = config;
    }

    /**
     * Writes and fsyncs a directory of diagnostic files that describe a fatal error.
     *
     * @param state a description of the replica's state
     * @return the directory, or empty if the write failed or the maximum number of such directories exists
     */
    Optional<Path> write(Instant now, String threadName, Throwable cause, String state, String inputs) {
        Path all = config.dataDir().toAbsolutePath().resolve(DIRECTORY);
        Path bundle = all.resolve(NAME_FORMAT.format(now));
        try {
            disk.createDirectories(all);
            if (disk.list(all).size() >= BUNDLES_MAX) {
                log.warn("{} diagnostic bundles already exist, no more are written directory={}", BUNDLES_MAX, all);
                return Optional.empty();
            }
            disk.createDirectories(bundle);
            StringWriter what = new StringWriter();
            PrintWriter writer = new PrintWriter(what);
            writer.println("time " + now);
            writer.println("replica " + config.self() + " group " + config.groupName() + " lane " + threadName);
            cause.printStackTrace(writer);
            writer.flush();
            write(bundle.resolve("what.txt"), what.toString());
            write(bundle.resolve("state.txt"), state);
            write(bundle.resolve("config.txt"), config.toString().replace(", ", ",\n  "));
            write(bundle.resolve("inputs.txt"), inputs);
            disk.syncDirectory(bundle);
            disk.syncDirectory(all);
            disk.syncDirectory(config.dataDir().toAbsolutePath());
            return Optional.of(bundle);
        } catch (IOException | RuntimeException e) {
            // Only log the failure to write the diagnostic files. The replica stops regardless, and logs the fatal
            // error that caused the stop.
            log.error("cannot write the diagnostic bundle directory={}", bundle, e);
            return Optional.empty();
        }
    }

    private void write(Path path, String text) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
        try (Disk.DiskFile file = disk.open(path, true)) {
            file.write(new ByteBuffer[] {bytes}, 1, 0);
            file.force();
        }
    }
}
