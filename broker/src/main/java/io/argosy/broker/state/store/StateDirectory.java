package io.argosy.broker.state.store;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The state store's directory, whose contents can be replaced by a snapshot in a crash-safe way. A crash during the
 * replacement leaves a mix of old and new files that cannot be opened. A marker file therefore exists next to the
 * directory until the replacement is complete. If a start finds the marker, it empties the directory, and the state is
 * restored again from the same snapshot.
 */
final class StateDirectory {

    private static final String RESTORE_SUFFIX = ".restoring";
    private static final String CORRUPTION_SUFFIX = ".damage";
    private static final String QUARANTINE_SUFFIX = ".damaged-";
    private static final DateTimeFormatter TIMESTAMP_FORMAT =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final Path directory;
    private final Path parent;
    private final Path restoreMarker;
    private final Path corruptionMarker;
    private final StepListener steps;

    /** A hook that is called after each file system step, so that tests can simulate a crash there. */
    @FunctionalInterface
    interface StepListener {
        void onStep(String step) throws IOException;
    }

    StateDirectory(Path directory, StepListener steps) {
        this.directory = directory;
        this.parent = directory.toAbsolutePath().resolveSibling("");
        this.restoreMarker = directory.resolveSibling(name(directory) + RESTORE_SUFFIX);
        this.corruptionMarker = directory.resolveSibling(name(directory) + CORRUPTION_SUFFIX);
        this.steps = steps;
    }

    Path path() {
        return directory;
    }

    /** Cleans up after a crash: empties the state directory if its replacement by a snapshot was interrupted. */
    void recover() throws IOException {
        Files.createDirectories(directory);
        if (Files.exists(restoreMarker)) {
            clear();
            sync(directory);
            Files.deleteIfExists(corruptionMarker);
        }
        if (filesOf(directory).isEmpty()) {
            Files.deleteIfExists(corruptionMarker); // A previous start moved the directory aside and then crashed.
        }
    }

    /** Durably marks the files, so that the next start moves them aside and rebuilds the state. Thread-safe. */
    synchronized void recordCorruption(String what) throws IOException {
        try (FileChannel channel =
                FileChannel.open(corruptionMarker, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            channel.write(StandardCharsets.UTF_8.encode(what));
            channel.force(true);
        }
        sync(parent);
    }

    Optional<String> recordedCorruption() throws IOException {
        return Files.exists(corruptionMarker) ? Optional.of(Files.readString(corruptionMarker)) : Optional.empty();
    }

    /**
     * Renames the corrupt state directory for later inspection, and creates an empty one in its place. Directories that
     * were renamed earlier are deleted. After a crash midway, the next start either repeats the rename or finds an
     * empty directory.
     *
     * @return the new path of the corrupt directory
     */
    Path quarantine(Instant now) throws IOException {
        for (Path older : filesOf(parent)) {
            if (name(older).startsWith(name(directory) + QUARANTINE_SUFFIX)) {
                deleteAll(older);
            }
        }
        Path aside = directory.resolveSibling(name(directory) + QUARANTINE_SUFFIX + TIMESTAMP_FORMAT.format(now));
        Files.move(directory, aside, StandardCopyOption.ATOMIC_MOVE);
        steps.onStep("set aside");
        Files.createDirectories(directory);
        sync(parent);
        Files.deleteIfExists(corruptionMarker);
        sync(parent);
        steps.onStep("begun anew");
        return aside;
    }

    static void deleteAll(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            for (Path file : filesOf(directory)) {
                deleteAll(file);
            }
        }
        Files.delete(directory);
    }

    /** Installs a snapshot. Close the old database first; then open the new one and call {@link #onReplaced}. */
    void replaceBy(Path source) throws IOException {
        if (!Files.exists(restoreMarker)) {
            Files.createFile(restoreMarker);
        }
        sync(parent);
        steps.onStep("marked");
        clear();
        for (Path file : filesOf(source)) {
            linkOrCopy(file, directory.resolve(name(file)));
            steps.onStep("brought " + name(file));
        }
        sync(directory);
        steps.onStep("synced");
    }

    void onReplaced() throws IOException {
        steps.onStep("opened");
        Files.delete(restoreMarker);
        sync(parent);
        steps.onStep("unmarked");
    }

    private void clear() throws IOException {
        for (Path file : filesOf(directory)) {
            Files.delete(file);
            steps.onStep("deleted " + name(file));
        }
    }

    private static List<Path> filesOf(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.sorted(Comparator.comparing(StateDirectory::name)).toList();
        }
    }

    /** Hard-links an immutable table file. Copies any other, so that later writes cannot change the snapshot. */
    private static void linkOrCopy(Path from, Path to) throws IOException {
        if (name(from).endsWith(".sst") || name(from).endsWith(".blob")) {
            try {
                Files.createLink(to, from);
                return;
            } catch (UnsupportedOperationException | FileSystemException e) {
                // Fall back to copying if the file system has no hard links, or if the two paths are on different file
                // systems.
            }
        }
        Files.copy(from, to);
        try (FileChannel channel = FileChannel.open(to, StandardOpenOption.WRITE)) {
            channel.force(true);
        }
    }

    private static void sync(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    static String name(Path file) {
        return String.valueOf(file.getFileName());
    }
}
