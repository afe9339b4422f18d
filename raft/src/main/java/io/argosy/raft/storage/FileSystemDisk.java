package io.argosy.raft.storage;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A {@link Disk} on the real file system. It uses no memory mapping, so I/O errors surface as exceptions (R31). */
public final class FileSystemDisk implements Disk {

    private static final Logger log = LoggerFactory.getLogger(FileSystemDisk.class);

    /**
     * The minimum size of an append that uses direct I/O. For a smaller append, the additional disk request costs more
     * than bypassing the page cache saves.
     */
    static final int DIRECT_IO_BYTES_MIN = 128 << 10;

    /**
     * The maximum size of one read into a heap buffer or with direct I/O. Such reads are copied through an off-heap
     * buffer of this size, which each reading thread keeps.
     */
    private static final int READ_BYTES_MAX = 1 << 20;

    private static final Path BOOT_ID_FILE = Path.of("/proc/sys/kernel/random/boot_id");

    /** Closing any channel of a file releases the process's POSIX lock on it, so a second attempt must not open the file. */
    private static final Set<Path> lockedDirectories = ConcurrentHashMap.newKeySet();

    private static final char REPLACEMENT_CHAR = '\uFFFD';

    private static final DiskFullDetector DISK_FULL_DETECTOR = DiskFullDetector.ofThisSystem();

    private final DiskFullDetector diskFullDetector;
    private final HighWriteRateDetector appendRate;
    private final DirectIoWriteChannel.Opener directIoChannelOpener;
    private final AtomicBoolean directIoFallbackLogged = new AtomicBoolean();
    private final ThreadLocal<ByteBuffer> directReadBuffers = DirectIoFileReader.buffers(READ_BYTES_MAX);

    public FileSystemDisk() {
        this(DISK_FULL_DETECTOR);
    }

    FileSystemDisk(DiskFullDetector diskFullDetector) {
        this(diskFullDetector, new HighWriteRateDetector(System::nanoTime), DirectIoWriteChannel::open);
    }

    FileSystemDisk(
            DiskFullDetector diskFullDetector,
            HighWriteRateDetector appendRate,
            DirectIoWriteChannel.Opener directIoChannelOpener) {
        this.diskFullDetector = diskFullDetector;
        this.appendRate = appendRate;
        this.directIoChannelOpener = directIoChannelOpener;
    }

    /**
     * Returns whether an operation failed because the disk or quota is full. Intended for code that accesses files
     * directly rather than through a {@link Disk}.
     *
     * @param directory the directory in which the operation failed
     */
    public static boolean isFull(IOException failure, Path directory) {
        return DISK_FULL_DETECTOR.isDiskFull(failure, directory);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        try {
            Files.createDirectories(directory);
        } catch (IOException e) {
            throw wrapIoException(e, directory, "create directory " + directory);
        }
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return List.of();
        }
        if (!Files.isDirectory(directory)) {
            throw new NotDirectoryException(directory.toString());
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(FileSystemDisk::utf8FileName).sorted().toList();
        }
    }

    /** Returns the file name decoded as UTF-8. In an ASCII locale, Java would replace all non-ASCII characters. */
    private static String utf8FileName(Path file) {
        String name = String.valueOf(file.getFileName());
        if (name.indexOf(REPLACEMENT_CHAR) < 0) {
            return name;
        }
        String path = file.toUri().getPath();
        return path.substring(path.lastIndexOf('/', path.length() - 2) + 1);
    }

    @Override
    public boolean exists(Path file) {
        return Files.exists(file);
    }

    @Override
    public DiskFile open(Path file, boolean create) throws IOException {
        Set<OpenOption> options = create
                ? Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.CREATE)
                : Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE);
        try {
            return new ChannelFile(file, FileChannel.open(file, options));
        } catch (IOException e) {
            throw wrapIoException(e, file, "open " + file);
        }
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        try {
            Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } catch (AtomicMoveNotSupportedException e) {
            throw new IOException("the file system of " + to + " cannot rename atomically", e);
        } catch (IOException e) {
            throw wrapIoException(e, to, "rename " + from + " to " + to);
        }
    }

    @Override
    public void delete(Path file) throws IOException {
        Files.deleteIfExists(file);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    @Override
    public Closeable lock(Path directory) throws IOException {
        Path realPath = directory.toRealPath();
        if (!lockedDirectories.add(realPath)) {
            throw inUse(directory);
        }
        try {
            FileChannel channel = lockFileIn(directory);
            var isReleased = new AtomicBoolean();
            return () -> {
                try {
                    channel.close();
                } finally {
                    if (!isReleased.getAndSet(true)) {
                        lockedDirectories.remove(realPath);
                    }
                }
            };
        } catch (IOException | RuntimeException e) {
            lockedDirectories.remove(realPath);
            throw e;
        }
    }

    private static FileChannel lockFileIn(Path directory) throws IOException {
        Path file = directory.resolve("LOCK");
        FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE, StandardOpenOption.CREATE);
        try {
            FileLock lock = channel.tryLock();
            if (lock != null) {
                return channel;
            }
        } catch (OverlappingFileLockException e) {
            // This process holds the lock through another mount or class loader. Report it as for another process.
        } catch (IOException e) {
            channel.close();
            throw new IOException("cannot lock " + file, e);
        }
        channel.close();
        throw inUse(directory);
    }

    private static StoreLockedException inUse(Path directory) {
        return new StoreLockedException(
                "data directory " + directory + " is in use by a running replica and cannot be shared");
    }

    @Override
    public Optional<UUID> bootId() throws IOException {
        if (!Files.isReadable(BOOT_ID_FILE)) {
            return Optional.empty();
        }
        try {
            return Optional.of(UUID.fromString(Files.readString(BOOT_ID_FILE).strip()));
        } catch (IllegalArgumentException e) {
            return Optional.empty(); // The boot ID is not in the expected Linux format.
        }
    }

    @Override
    public long usableBytes(Path directory) throws IOException {
        // Avoid FileStore: looking it up reads the whole mount table, which may not list this file system.
        long bytes = directory.toFile().getUsableSpace();
        if (bytes == 0 && !Files.exists(directory)) {
            throw new NoSuchFileException(directory.toString());
        }
        return bytes;
    }

    private IOException wrapIoException(IOException e, Path file, String what) {
        return diskFullDetector.isDiskFull(e, file.toAbsolutePath().resolveSibling(""))
                ? new DiskFullException(what + ": " + e.getMessage(), e)
                : new IOException(what + ": " + e, e);
    }

    /**
     * An open file with separate channels for writes and reads. An interrupt closes the channel that a thread is using,
     * and an interrupted reader must not close the writer's channel.
     */
    private final class ChannelFile implements DiskFile {

        private final Path file;
        private final FileChannel writeChannel;
        private final ReopeningReadChannel readChannel;
        private Optional<DirectIoFileReader> directReader = Optional.empty();
        private Optional<FileChannel> transferChannel = Optional.empty();
        private boolean closed;

        /** The channel for direct writes, opened on first use and kept until the file is closed. */
        private volatile Optional<DirectIoWriteChannel> directWriteChannel = Optional.empty();
        /** Whether direct I/O is unavailable or has failed for this file. Writer thread only. */
        private boolean directIoDisabled;

        /**
         * The file size as last seen through this object. The real size may be larger if the file is also open
         * elsewhere. Accessed only by the writing thread.
         */
        private long knownSizeBytes;
        /** Whether the size changed since the last fsync, so that metadata must be synced too. Writer thread only. */
        private boolean resizedSinceFsync = true;

        ChannelFile(Path file, FileChannel channel) throws IOException {
            this.file = file;
            this.writeChannel = channel;
            this.readChannel = new ReopeningReadChannel(file, StandardOpenOption.READ);
            this.knownSizeBytes = channel.size();
        }

        @Override
        public long sizeBytes() throws IOException {
            return writeChannel.size();
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            int limit = target.limit();
            if (!target.isDirect() && target.remaining() > READ_BYTES_MAX) {
                target.limit(target.position() + READ_BYTES_MAX);
            }
            try {
                return readChannel.read(target, position);
            } catch (IOException e) {
                throw new IOException("read " + file + " at " + position + ": " + e, e);
            } finally {
                target.limit(limit);
            }
        }

        @Override
        public int readUncached(ByteBuffer target, long position) throws IOException {
            if (target.remaining() >= DirectIoFileReader.READ_BYTES_MIN) {
                try {
                    DirectIoFileReader past = directReader();
                    if (past.shouldBypassCache(position, Math.min(target.remaining(), READ_BYTES_MAX))) {
                        return past.read(target, position);
                    }
                } catch (IOException e) {
                    throw new IOException("read " + file + " at " + position + ": " + e, e);
                }
            }
            return read(target, position);
        }

        @Override
        public boolean admitsCachedRead(long position, int bytes) throws IOException {
            return directReader().admitsCachedRead(position, bytes);
        }

        /** No reader shares this channel. An interrupt would close it, and another file could get its descriptor. */
        @Override
        public synchronized Optional<FileChannel> transferChannel() throws IOException {
            if (closed) {
                throw new ClosedChannelException();
            }
            if (transferChannel.isEmpty()) {
                transferChannel = Optional.of(FileChannel.open(file, StandardOpenOption.READ));
            }
            return transferChannel;
        }

        /**
         * Returns the reader that bypasses the page cache, creating it on first use. Synchronized so that no reader is
         * created after this file is closed.
         */
        private synchronized DirectIoFileReader directReader() throws IOException {
            if (closed) {
                throw new ClosedChannelException();
            }
            if (directReader.isEmpty()) {
                directReader = Optional.of(new DirectIoFileReader(
                        file, directReadBuffers, DirectIoFileReader.pageCacheProbeOf(readChannel)));
            }
            return directReader.get();
        }

        @Override
        public void write(ByteBuffer[] sources, int count, long position) throws IOException {
            long bytes = 0;
            for (int i = 0; i < count; i++) {
                bytes += sources[i].remaining();
            }
            trackFileGrowth(position + bytes);
            try {
                if (count == 1) {
                    long at = position;
                    while (sources[0].hasRemaining()) {
                        at += writeChannel.write(sources[0], at);
                    }
                } else {
                    writeChannel.position(position);
                    for (long left = bytes; left > 0; ) {
                        left -= writeChannel.write(sources, 0, count);
                    }
                }
            } catch (IOException e) {
                throw wrapIoException(e, file, "write " + file + " at " + position);
            }
        }

        private void trackFileGrowth(long end) throws IOException {
            if (end > knownSizeBytes) {
                long before = writeChannel.size();
                resizedSinceFsync |= end > before;
                knownSizeBytes = Math.max(before, end);
            }
        }

        @Override
        public OptionalInt directIoBlockBytes(long appendBytes) {
            if (!appendRate.recordAndCheckRate(appendBytes) || appendBytes < DIRECT_IO_BYTES_MIN || directIoDisabled) {
                return OptionalInt.empty();
            }
            try {
                return OptionalInt.of(directWriteChannel().blockBytes());
            } catch (IOException e) {
                disableDirectIo(e);
                return OptionalInt.empty();
            }
        }

        private DirectIoWriteChannel directWriteChannel() throws IOException {
            return directWriteChannel.isPresent() ? directWriteChannel.get() : openDirectWriteChannel();
        }

        /**
         * Opens the channel for direct I/O writes. Synchronized so that no channel is opened after this file is closed.
         */
        private synchronized DirectIoWriteChannel openDirectWriteChannel() throws IOException {
            if (closed) {
                throw new ClosedChannelException();
            }
            directWriteChannel = Optional.of(directIoChannelOpener.open(file));
            return directWriteChannel.get();
        }

        /**
         * Writes with direct I/O, and repeats the write through the page cache if that fails. Some file systems allow
         * opening a file for direct I/O but reject the writes, which Java cannot distinguish from an I/O error. If the
         * disk is really full or broken, the repeated write or the next fsync fails too.
         */
        @Override
        public void writeDirect(ByteBuffer blocks, long position) throws IOException {
            if (!directIoDisabled) {
                trackFileGrowth(position + blocks.remaining());
                try {
                    directWriteChannel().write(blocks, position);
                    blocks.position(blocks.limit());
                    return;
                } catch (IOException e) {
                    disableDirectIo(e);
                }
            }
            write(new ByteBuffer[] {blocks}, 1, position);
        }

        private void disableDirectIo(IOException cause) {
            directIoDisabled = true;
            if (!directIoFallbackLogged.getAndSet(true)) {
                log.info(
                        "cannot use direct I/O, writing through the page cache file={} reason={}",
                        file,
                        cause.toString());
            }
        }

        @Override
        public void force() throws IOException {
            try {
                writeChannel.force(resizedSinceFsync);
            } catch (IOException e) {
                // Never report a failed fsync as a retryable DiskFullException, because the file's contents on disk are
                // unknown afterwards (R30).
                throw new IOException("force " + file + ": " + e, e);
            }
            resizedSinceFsync = false;
        }

        @Override
        public void truncate(long sizeBytes) throws IOException {
            try {
                writeChannel.truncate(sizeBytes);
            } catch (IOException e) {
                throw wrapIoException(e, file, "truncate " + file);
            }
            knownSizeBytes = Math.min(knownSizeBytes, sizeBytes);
            resizedSinceFsync = true;
        }

        @Override
        public synchronized void close() throws IOException {
            closed = true;
            FileChannel transfers = transferChannel.orElse(null);
            try (writeChannel;
                    transfers) {
                if (directWriteChannel.isPresent()) {
                    directWriteChannel.get().close();
                }
            } finally {
                try {
                    readChannel.close();
                } finally {
                    if (directReader.isPresent()) {
                        directReader.get().close();
                    }
                }
            }
        }
    }
}
