package io.argosy.broker.restore;

import io.argosy.raft.storage.FileSystemDisk;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.Properties;

/**
 * The file {@code restore-request} of a data directory, which supplies {@code restore.from} and {@code restore.to} if the
 * configuration does not. Unlike those keys, it cannot affect a later data directory.
 *
 * @param targetTime empty for a standby
 */
public record RestoreRequest(String backupUrl, Optional<Instant> targetTime) {

    private static final String FILE_NAME = "restore-request";

    static boolean existsIn(Path dataDir) {
        return Files.exists(dataDir.resolve(FILE_NAME));
    }

    /** Returns empty if the directory has no request. */
    public static Optional<RestoreRequest> read(Path dataDir) throws IOException {
        if (!existsIn(dataDir)) {
            return Optional.empty();
        }
        Path file = dataDir.resolve(FILE_NAME);
        Properties values = new Properties();
        try (Reader reader = Files.newBufferedReader(file)) {
            values.load(reader);
            String from = values.getProperty("from");
            if (from == null) {
                throw new IOException(file + " names no backup");
            }
            return Optional.of(new RestoreRequest(
                    from, Optional.ofNullable(values.getProperty("to")).map(Instant::parse)));
        } catch (DateTimeParseException | IllegalArgumentException e) {
            throw new IOException(file + " is invalid: " + e.getMessage(), e);
        }
    }

    /** Replaces the file atomically. The change is durable on return. */
    void writeTo(Path dataDir) throws IOException {
        Properties values = new Properties();
        values.setProperty("from", backupUrl);
        targetTime.ifPresent(time -> values.setProperty("to", time.toString()));
        StringWriter text = new StringWriter();
        values.store(
                text,
                "Written by 'argosy backup prepare-restore'. After the promotion, it only names the store of offloaded files.");
        Path temporary = dataDir.resolve(FILE_NAME + ".new");
        Files.writeString(
                temporary,
                text.toString(),
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.SYNC);
        Files.move(temporary, dataDir.resolve(FILE_NAME), StandardCopyOption.ATOMIC_MOVE);
        new FileSystemDisk().syncDirectory(dataDir);
    }
}
