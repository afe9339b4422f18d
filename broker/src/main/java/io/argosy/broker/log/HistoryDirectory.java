package io.argosy.broker.log;

import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.VerifiedBytes;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.Disk.DiskFile;
import io.argosy.raft.storage.FileRangeVerifier;
import io.argosy.raft.storage.FileSystemDisk;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The history files on this replica's disk, as opaque bytes. A file is written as a {@link Draft}, and gets its name only when it
 * is complete and durable. Thread-safe; methods block on the disk unless noted.
 */
public final class HistoryDirectory {

    /** The name of the directory within the data directory. */
    public static final String NAME = "history";

    /** The name of the directory with copies of offloaded files. */
    public static final String CACHE_NAME = "history-cache";

    private static final Logger log = LoggerFactory.getLogger(HistoryDirectory.class);
    private static final String DRAFT_SUFFIX = ".tmp";

    /** The JDK copies heap buffers through a direct buffer of the same size, which it caches for each thread. */
    private static final int TRANSFER_BYTES_MAX = 256 << 10;

    private final Disk disk;
    private final Path path;
    private final Set<HistoryFileName> names = ConcurrentHashMap.newKeySet();
    private final Set<HistoryFileName> corruptNames = ConcurrentHashMap.newKeySet();
    private final AtomicLong sizeBytes = new AtomicLong();
    private final AtomicLong changeCount = new AtomicLong();
    private final AtomicLong draftCount = new AtomicLong();
    private final AtomicLong readBytes = new AtomicLong();
    private final HistoryFileTransfers transfers;
    private volatile Runnable corruptionListener = () -> {};

    /** Null in a cache. */
    private final @Nullable HistoryDirectory cache;

    private HistoryDirectory(Disk disk, Path path, @Nullable HistoryDirectory cache) {
        this.cache = cache;
        this.disk = disk;
        this.path = path;
        this.transfers = new HistoryFileTransfers(disk, path, this::hasIntact);
    }

    /** Lists the files in a data directory, and deletes the drafts and the cache of an earlier process. */
    public static HistoryDirectory open(Disk disk, Path dataDir) throws IOException {
        HistoryDirectory cache = new HistoryDirectory(disk, dataDir.resolve(CACHE_NAME), null);
        for (String name : disk.list(cache.path)) {
            disk.delete(cache.path.resolve(name));
        }
        HistoryDirectory directory = new HistoryDirectory(disk, dataDir.resolve(NAME), cache);
        List<String> listed = disk.list(directory.path);
        for (String name : listed) {
            if (name.endsWith(DRAFT_SUFFIX)) {
                disk.delete(directory.path.resolve(name));
            }
            HistoryFileName.parse(name).ifPresent(directory::add);
        }
        if (!listed.isEmpty()) {
            disk.syncDirectory(directory.path); // The earlier process may have stopped just after a rename.
        }
        return directory;
    }

    /** Returns a directory without files, for a state whose messages are not read. It must not be written. */
    public static HistoryDirectory empty() {
        return new HistoryDirectory(new FileSystemDisk(), Path.of("/dev/null"), null);
    }

    /** Returns the directory for copies of offloaded files, which are never fsynced. */
    public HistoryDirectory cache() {
        return cache == null ? this : cache;
    }

    /** Sets the action that runs when a file is found corrupt. It must not block. */
    public void onCorruption(Runnable listener) {
        corruptionListener = listener;
    }

    /** Returns whether the file is durable here and not known to be corrupt. Does not block. */
    public boolean hasIntact(HistoryFileName name) {
        return names.contains(name) && !corruptNames.contains(name);
    }

    /** Returns all files by ascending ID, including corrupt ones. Does not block. */
    public List<HistoryFileName> names() {
        return names.stream()
                .sorted(Comparator.comparingLong(HistoryFileName::id))
                .toList();
    }

    /** Does not block. */
    public Set<HistoryFileName> corruptNames() {
        return Set.copyOf(corruptNames);
    }

    /** Returns the size of all files, without drafts. Does not block. */
    public long sizeBytes() {
        return sizeBytes.get();
    }

    /** Returns the bytes that {@link #read} and {@link #verifyPart} have read since the process started. Does not block. */
    public long readBytes() {
        return readBytes.get();
    }

    /** Returns a number that rises after a file was added, deleted or found corrupt. Does not block. */
    public long changeCount() {
        return changeCount.get();
    }

    /**
     * Reads a part of a file. A corrupt file stays readable, because the caller verifies the parts that it uses.
     *
     * @throws CorruptEntryException if this replica lacks the file or cannot read the part
     */
    public ByteBuffer read(HistoryFileName name, long position, int length) {
        return read(name, position, ByteBuffer.allocate(length));
    }

    /** Like the other method, but fills the remaining part of a buffer without changing its position, and returns it. */
    public ByteBuffer read(HistoryFileName name, long position, ByteBuffer target) {
        if (!names.contains(name)) {
            throw new CorruptEntryException("this replica has not downloaded history file " + name + " yet");
        }
        try (DiskFile file = disk.open(path.resolve(name.toString()), false)) {
            readBytes.addAndGet(target.remaining());
            return readFully(file, target, position);
        } catch (IOException e) {
            throw markCorrupt(name, e.toString());
        }
    }

    /**
     * Verifies a part in its file, so that it can be sent without a copy.
     *
     * @param scratch a buffer of at least 4 KiB, which is overwritten
     * @return empty if the caller must {@link #read} the part instead, which also reveals any corruption
     */
    public Optional<VerifiedBytes> verifyPart(
            HistoryFileName name, long position, int length, int checksum, ByteBuffer scratch) {
        Optional<VerifiedBytes> verified =
                transfers.verify(name, new FileRangeVerifier(position, length, checksum), scratch);
        if (verified.isPresent()) {
            readBytes.addAndGet(length);
        }
        return verified;
    }

    private static ByteBuffer readFully(DiskFile file, ByteBuffer target, long position) throws IOException {
        for (int done = 0; done < target.remaining(); done += TRANSFER_BYTES_MAX) {
            ByteBuffer part =
                    target.slice(target.position() + done, Math.min(TRANSFER_BYTES_MAX, target.remaining() - done));
            if (file.readFully(part, position + done) < part.capacity()) {
                throw new EOFException("the file is truncated");
            }
        }
        return target;
    }

    /** Records that the file must be downloaded again, and returns the exception for the reader. Does not block. */
    public CorruptEntryException markCorrupt(HistoryFileName name, String reason) {
        if (names.contains(name) && corruptNames.add(name)) {
            log.error("a history file is corrupt and will be downloaded again file={} reason={}", name, reason);
            changeCount.incrementAndGet();
            corruptionListener.run();
        }
        return new CorruptEntryException("history file " + name + " is corrupt on this replica: " + reason);
    }

    /** Reads a whole file, and returns whether it has the checksum in its name. If not, it is marked as corrupt. */
    public boolean verify(HistoryFileName name) {
        CRC32C checksum = new CRC32C();
        ByteBuffer buffer = ByteBuffer.allocate(TRANSFER_BYTES_MAX);
        try (DiskFile file = disk.open(path.resolve(name.toString()), false)) {
            for (int position = 0; position < name.sizeBytes(); position += TRANSFER_BYTES_MAX) {
                buffer.clear().limit(Math.min(TRANSFER_BYTES_MAX, name.sizeBytes() - position));
                checksum.update(readFully(file, buffer, position));
            }
            if ((int) checksum.getValue() != name.checksum()) {
                throw new IOException("wrong checksum");
            }
        } catch (IOException e) {
            var _ = markCorrupt(name, e.toString());
            return false;
        }
        if (corruptNames.remove(name)) {
            changeCount.incrementAndGet(); // The earlier read failed for another reason.
        }
        return true;
    }

    /** Stores a whole file durably, or fails if the content does not match the name. */
    public void install(HistoryFileName name, ByteBuffer content) throws IOException {
        try (Draft draft = newDraft()) {
            draft.append(content);
            draft.publish(name);
        }
    }

    public void delete(HistoryFileName name) throws IOException {
        if (names.remove(name)) {
            sizeBytes.addAndGet(-name.sizeBytes());
            corruptNames.remove(name);
            changeCount.incrementAndGet();
        }
        disk.delete(path.resolve(name.toString()));
    }

    private void add(HistoryFileName name) {
        if (names.add(name)) {
            sizeBytes.addAndGet(name.sizeBytes());
        }
        corruptNames.remove(name);
        changeCount.incrementAndGet();
    }

    public Draft newDraft() throws IOException {
        if (draftCount.get() == 0) {
            disk.createDirectories(path);
            disk.syncDirectory(path.resolveSibling(""));
        }
        Path file = path.resolve(draftCount.incrementAndGet() + DRAFT_SUFFIX);
        return new Draft(file, disk.open(file, true));
    }

    /** A file that is being written. Closing deletes it unless it was published. Not thread-safe. */
    public final class Draft implements Closeable {

        private final Path draftPath;
        private final DiskFile file;
        private final CRC32C checksum = new CRC32C();
        private final ByteBuffer unwritten = ByteBuffer.allocate(TRANSFER_BYTES_MAX);
        private int writtenBytes;

        private Draft(Path draftPath, DiskFile file) {
            this.draftPath = draftPath;
            this.file = file;
        }

        public int sizeBytes() {
            return writtenBytes + unwritten.position();
        }

        /** Appends the remaining bytes, without changing the buffer's position. */
        public void append(ByteBuffer bytes) throws IOException {
            for (int position = bytes.position(); position < bytes.limit(); ) {
                int length = Math.min(unwritten.remaining(), bytes.limit() - position);
                unwritten.put(bytes.slice(position, length));
                position += length;
                if (!unwritten.hasRemaining()) {
                    flush();
                }
            }
        }

        private void flush() throws IOException {
            int length = unwritten.position();
            if (length > 0) {
                checksum.update(unwritten.array(), 0, length);
                file.write(new ByteBuffer[] {unwritten.flip()}, 1, writtenBytes);
                writtenBytes += length;
                unwritten.clear();
            }
        }

        /** Fills the remaining part of the buffer, without changing its position. */
        public void read(ByteBuffer target, int position) throws IOException {
            flush();
            readFully(file, target, position);
        }

        /** Returns the CRC-32C of all bytes so far. */
        public int checksum() throws IOException {
            flush();
            return (int) checksum.getValue();
        }

        /** Makes the file durable under its name, in place of a corrupt copy. Fails if it does not match the name. */
        public void publish(HistoryFileName name) throws IOException {
            if (checksum() != name.checksum() || sizeBytes() != name.sizeBytes()) {
                throw new IOException("the copy of history file " + name + " has a wrong size or checksum");
            }
            if (cache == null) {
                disk.rename(draftPath, path.resolve(name.toString()));
            } else {
                renameDurably(name);
            }
            add(name);
        }

        private void renameDurably(HistoryFileName name) throws IOException {
            file.force();
            disk.rename(draftPath, path.resolve(name.toString()));
            try {
                disk.syncDirectory(path);
            } catch (IOException e) {
                delete(name); // Nothing would delete a file that is not listed.
                throw e;
            }
        }

        @Override
        public void close() throws IOException {
            try (file) {
                disk.delete(draftPath);
            }
        }
    }
}
