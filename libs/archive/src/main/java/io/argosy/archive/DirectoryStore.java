package io.argosy.archive;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;

/**
 * Stores each object as a file below a directory, which may be on a network file system. An object is written and
 * fsynced under a temporary name and then hard-linked to its key. The link is atomic and fails if the key exists.
 */
public final class DirectoryStore implements ObjectStore {

    private static final String TEMP_DIRECTORY = ".incoming";
    /** The age at which a temporary file is taken to be left over from a crash. */
    private static final Duration TEMP_FILE_AGE_MAX = Duration.ofDays(1);

    /** No path segment may start with a dot, so a key cannot leave the root directory or name a temporary file. */
    private static final Pattern VALID_KEY = Pattern.compile("([^./\\\\][^/\\\\]*(/|$))*");

    /** Opens a file or directory for reading. */
    interface Opener {
        FileChannel open(Path path) throws IOException;
    }

    private final Path root;
    private final Opener opener;
    private final ObjectFileWriter writer = new ObjectFileWriter();
    private final AtomicBoolean tempFilesCleaned = new AtomicBoolean();

    /** Creates a store in a directory. The first write creates the directory if necessary. */
    public DirectoryStore(Path root) {
        this(root, FileChannel::open);
    }

    DirectoryStore(Path root, Opener opener) {
        this.root = root.toAbsolutePath();
        this.opener = opener;
    }

    @Override
    public boolean create(String key, ObjectContent content) throws IOException {
        return create(key, content, true);
    }

    @Override
    public boolean createInExistingDirectory(String key, ObjectContent content) throws IOException {
        return create(key, content, false);
    }

    private boolean create(String key, ObjectContent content, boolean createsDirectory) throws IOException {
        Path file = pathOf(key);
        Path directory = pathOf(key.substring(0, key.lastIndexOf('/') + 1));
        Path incoming = root.resolve(TEMP_DIRECTORY);
        // The name only has to differ between processes. It never becomes visible through this interface.
        Path temporary = incoming.resolve(UUID.randomUUID().toString());
        try {
            createDirectory(incoming);
            if (createsDirectory) {
                createDirectory(directory);
            }
            try {
                writer.create(temporary, content);
                if (!tempFilesCleaned.getAndSet(true)) {
                    deleteStaleTempFiles(incoming, Files.getLastModifiedTime(temporary));
                }
                boolean created = tryHardLink(file, temporary);
                // Sync even if the file already existed: the process that created it may have crashed before syncing.
                LocalFiles.syncDirectory(directory);
                return created;
            } finally {
                Files.deleteIfExists(temporary);
            }
        } catch (AccessDeniedException e) {
            throw permissionDenied(e);
        }
    }

    @Override
    public Optional<byte[]> get(String key, long position, int length) throws IOException {
        try (FileChannel channel = open(pathOf(key))) {
            int available = (int) Math.min(length, Math.max(0, channel.size() - position));
            return Optional.of(LocalFiles.read(channel, position, available));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (AccessDeniedException e) {
            throw permissionDenied(e);
        }
    }

    @Override
    public boolean read(String key, ContentReader reader) throws IOException {
        FileChannel channel;
        try {
            channel = open(pathOf(key));
        } catch (NoSuchFileException e) {
            return false;
        } catch (AccessDeniedException e) {
            throw permissionDenied(e);
        }
        try (channel) {
            reader.read(Channels.newInputStream(channel), channel.size());
        }
        return true;
    }

    @Override
    public List<ListedObject> list(String directory, String afterKey, int limit) throws IOException {
        List<ListedObject> page = new ArrayList<>();
        String after = afterKey;
        while (page.size() < limit) {
            int wanted = limit - page.size();
            SortedSet<String> keys = listKeysAfter(directory, after, wanted);
            for (String key : keys) {
                attributesOf(root.resolve(key))
                        .filter(BasicFileAttributes::isRegularFile)
                        .ifPresent(file -> page.add(new ListedObject(key, file.size())));
            }
            if (keys.size() < wanted) {
                break;
            }
            after = keys.last();
        }
        return page;
    }

    @Override
    public List<String> listDirectories(String directory) throws IOException {
        return listKeysAfter(directory, "", Integer.MAX_VALUE).stream()
                .filter(key -> Files.isDirectory(root.resolve(key)))
                .map(key -> key.substring(directory.length()))
                .toList();
    }

    @Override
    public void delete(String key) throws IOException {
        try {
            Files.deleteIfExists(pathOf(key));
        } catch (AccessDeniedException e) {
            throw permissionDenied(e);
        }
    }

    @Override
    public String toString() {
        return "file:" + root;
    }

    /**
     * Opens a file that another machine may just have created. An NFS client remembers for up to a minute that a name
     * is missing, unless the directory is opened in the meantime.
     */
    private FileChannel open(Path path) throws IOException {
        try {
            return opener.open(path);
        } catch (NoSuchFileException e) {
            Path parent = path.getParent();
            if (parent == null || path.equals(root) || !LocalFiles.canOpenDirectories(parent)) {
                throw e;
            }
            open(parent).close();
            return opener.open(path);
        }
    }

    private Path pathOf(String key) {
        if (!VALID_KEY.matcher(key).matches()) {
            throw new IllegalArgumentException("invalid object key '" + key + "'");
        }
        return root.resolve(key);
    }

    /** Returns the first {@code limit} keys after {@code afterKey}, without holding the whole listing in memory. */
    private SortedSet<String> listKeysAfter(String directory, String afterKey, int limit) throws IOException {
        TreeSet<String> keys = new TreeSet<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(pathOf(directory))) {
            for (Path file : files) {
                String name = file.getFileName().toString();
                String key = directory + name;
                if (!name.startsWith(".") && key.compareTo(afterKey) > 0 && keys.add(key) && keys.size() > limit) {
                    keys.pollLast();
                }
            }
        } catch (NoSuchFileException e) {
            return new TreeSet<>();
        } catch (AccessDeniedException e) {
            throw permissionDenied(e);
        } catch (NotDirectoryException e) {
            throw new IOException(e.getFile() + " is not a directory", e);
        } catch (DirectoryIteratorException e) {
            throw new IOException("cannot list " + pathOf(directory) + ": " + e.getCause(), e);
        }
        return keys;
    }

    private static boolean tryHardLink(Path file, Path temporary) throws IOException {
        try {
            Files.createLink(file, temporary);
            return true;
        } catch (FileAlreadyExistsException e) {
            return false;
        } catch (NoSuchFileException e) {
            throw e;
        } catch (FileSystemException e) {
            throw new IOException(
                    "cannot create a hard link, which a backup directory must support: " + e.getMessage(), e);
        }
    }

    private static void createDirectory(Path directory) throws IOException {
        Path parent = directory.getParent();
        if (parent == null || Files.isDirectory(directory)) {
            return;
        }
        createDirectory(parent);
        try {
            Files.createDirectories(directory);
        } catch (FileAlreadyExistsException e) {
            throw new IOException(directory + " is not a directory", e);
        }
        LocalFiles.syncDirectory(parent);
    }

    private static void deleteStaleTempFiles(Path incoming, FileTime now) throws IOException {
        Instant cutoff = now.toInstant().minus(TEMP_FILE_AGE_MAX);
        try (DirectoryStream<Path> files = Files.newDirectoryStream(incoming)) {
            for (Path file : files) {
                if (attributesOf(file)
                        .filter(found -> found.lastModifiedTime().toInstant().isBefore(cutoff))
                        .isPresent()) {
                    Files.deleteIfExists(file);
                }
            }
        }
    }

    private static Optional<BasicFileAttributes> attributesOf(Path file) throws IOException {
        try {
            return Optional.of(Files.readAttributes(file, BasicFileAttributes.class));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    /** Adds "permission denied", because the message of the cause is only a path. */
    private static IOException permissionDenied(AccessDeniedException cause) {
        return new IOException("permission denied: " + cause.getFile(), cause);
    }
}
