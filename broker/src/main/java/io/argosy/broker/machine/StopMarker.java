package io.argosy.broker.machine;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The file that keeps a replica stopped when its process restarts. It is beside the data directory, because operators
 * stop a replica to move or delete that directory.
 */
record StopMarker(Path file) {

    static StopMarker of(Path dataDir) {
        return new StopMarker(Path.of(dataDir.toAbsolutePath().normalize() + ".stopped"));
    }

    boolean exists() {
        return Files.exists(file);
    }

    /** The file is empty, so that a full disk has room for it. A failure leaves no new file. */
    void create() throws IOException {
        Path directory = Files.createDirectories(file.resolveSibling(""));
        boolean existed = exists();
        Files.write(file, new byte[0]);
        try (FileChannel entries = FileChannel.open(directory, StandardOpenOption.READ)) {
            entries.force(true);
        } catch (IOException e) {
            if (!existed) {
                delete();
            }
            throw e;
        }
    }

    void delete() throws IOException {
        Files.deleteIfExists(file);
    }
}
