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

    private static final String MARK = ".restoring";
    private static final String DAMAGE = ".damage";
    private static final String ASIDE = ".damaged-";
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final Path folder;
    private final Path parent;
    private final Path mark;
    private final Path damage;
    private final StepListener steps;

    /** A hook that is called after each file system step, so that tests can simulate a crash there. */
    @FunctionalInterface
    interface StepListener {
        void done(String step) throws IOException;
    }

    StateDirectory(Path folder, StepListener steps) {
        this.folder = folder;
        this.parent = folder.toAbsolutePath().resolveSibling("");
        this.mark = folder.resolveSibling(name(folder) + MARK);
        this.damage = folder.resolveSibling(name(folder) + DAMAGE);
        this.steps = steps;
    }

    Path path() {
        return folder;
    }

    /** Cleans up after a crash: empties the state directory if its replacement by a snapshot was interrupted. */
    void recover() throws IOException {
        Files.createDirectories(folder);
        if (Files.exists(mark)) {
            clear();
            sync(folder);
            Files.deleteIfExists(damage);
        }
        if (filesOf(folder).isEmpty()) {
            Files.deleteIfExists(damage); // A previous start moved the directory aside and then crashed.
        }
    }

    /**
     * Durably records that the state store's files are corrupt, so that the next start moves them aside and rebuilds
     * the state. Any thread may call it.
     */
    synchronized void recordCorruption(String what) throws IOException {
        try (FileChannel channel = FileChannel.open(damage, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            channel.write(StandardCharsets.UTF_8.encode(what));
            channel.force(true);
        }
        sync(parent);
    }

    /** Returns the description of the corruption that a previous process recorded; empty if there is none. */
    Optional<String> recordedCorruption() throws IOException {
        return Files.exists(damage) ? Optional.of(Files.readString(damage)) : Optional.empty();
    }

    /**
     * Renames the corrupt state directory for later inspection, and creates an empty one in its place. Directories that
     * were renamed earlier are deleted. After a crash midway, the next start either repeats the rename or finds an
     * empty directory.
     *
     * @return the new path of the corrupt directory
     */
    Path setAside(Instant now) throws IOException {
        for (Path older : filesOf(parent)) {
            if (name(older).startsWith(name(folder) + ASIDE)) {
                deleteAll(older);
            }
        }
        Path aside = folder.resolveSibling(name(folder) + ASIDE + TIME.format(now));
        Files.move(folder, aside, StandardCopyOption.ATOMIC_MOVE);
        steps.done("set aside");
        Files.createDirectories(folder);
        sync(parent);
        Files.deleteIfExists(damage);
        sync(parent);
        steps.done("begun anew");
        return aside;
    }

    static void deleteAll(Path folder) throws IOException {
        if (Files.isDirectory(folder)) {
            for (Path file : filesOf(folder)) {
                deleteAll(file);
            }
        }
        Files.delete(folder);
    }

    /**
     * Replaces the directory's files with those of a snapshot. The old database must be closed. Open the new one
     * afterwards, and then call {@link #replaced}.
     */
    void replaceBy(Path source) throws IOException {
        if (!Files.exists(mark)) {
            Files.createFile(mark);
        }
        sync(parent);
        steps.done("marked");
        clear();
        for (Path file : filesOf(source)) {
            linkOrCopy(file, folder.resolve(name(file)));
            steps.done("brought " + name(file));
        }
        sync(folder);
        steps.done("synced");
    }

    void replaced() throws IOException {
        steps.done("opened");
        Files.delete(mark);
        sync(parent);
        steps.done("unmarked");
    }

    private void clear() throws IOException {
        for (Path file : filesOf(folder)) {
            Files.delete(file);
            steps.done("deleted " + name(file));
        }
    }

    private static List<Path> filesOf(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.sorted(Comparator.comparing(StateDirectory::name)).toList();
        }
    }

    /**
     * Brings one file of a snapshot into the state directory. An immutable RocksDB table file is hard-linked. Any other
     * file is copied, so that later writes cannot change the snapshot.
     */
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

    private static void sync(Path folder) throws IOException {
        try (FileChannel channel = FileChannel.open(folder, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    static String name(Path file) {
        return String.valueOf(file.getFileName());
    }
}
