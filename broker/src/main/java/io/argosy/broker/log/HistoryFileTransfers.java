package io.argosy.broker.log;

import io.argosy.raft.OpenFileRange;
import io.argosy.raft.VerifiedBytes;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FileRangeVerifier;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies and opens parts of history files for {@code sendfile}. That is safe because these files are only ever deleted, or
 * replaced by a rename. All open parts of a file share its descriptors. Thread-safe.
 */
final class HistoryFileTransfers {

    private static final Logger log = LoggerFactory.getLogger(HistoryFileTransfers.class);

    private final Disk disk;
    private final Path directory;
    private final Predicate<HistoryFileName> isIntact;

    // Guarded by this. Network threads take the lock, so no file is opened or closed under it.
    private final Map<HistoryFileName, SharedFile> openFiles = new HashMap<>();

    HistoryFileTransfers(Disk disk, Path directory, Predicate<HistoryFileName> isIntact) {
        this.disk = disk;
        this.directory = directory;
        this.isIntact = isIntact;
    }

    /** Implements {@link HistoryDirectory#verifyPart}. */
    Optional<VerifiedBytes> verify(HistoryFileName name, FileRangeVerifier part, ByteBuffer scratch) {
        if (!isIntact.test(name)) {
            return Optional.empty();
        }
        try (SharedFile shared = acquire(name)) {
            return shared.file.transferChannel().isEmpty()
                    ? Optional.empty()
                    : part.verify(shared.file, scratch, skippedBytes -> tryOpen(name, part, skippedBytes));
        } catch (IOException e) {
            log.debug("cannot verify a part of a history file; an ordinary read reports the error file={}", name, e);
            return Optional.empty();
        }
    }

    private Optional<OpenFileRange> tryOpen(HistoryFileName name, FileRangeVerifier part, int skippedBytes) {
        if (!isIntact.test(name)) {
            return Optional.empty();
        }
        try (SharedFile shared = acquire(name)) {
            FileChannel channel = shared.file.transferChannel().orElseThrow();
            retain(shared);
            return Optional.of(new OpenFileRange(
                    channel, part.position() + skippedBytes, part.sizeBytes() - skippedBytes, shared));
        } catch (IOException e) {
            log.debug("cannot open a history file for sendfile; the part is copied file={}", name, e);
            return Optional.empty();
        }
    }

    private SharedFile acquire(HistoryFileName name) throws IOException {
        synchronized (this) {
            SharedFile open = openFiles.get(name);
            if (open != null) {
                retain(open);
                return open;
            }
        }
        SharedFile opened = new SharedFile(name, disk.open(directory.resolve(name.toString()), false));
        synchronized (this) {
            openFiles.putIfAbsent(name, opened); // If another thread was faster, this instance is not shared.
        }
        return opened;
    }

    private synchronized void retain(SharedFile shared) {
        shared.referenceCount++;
    }

    /** Returns whether that was the last reference. */
    private synchronized boolean release(SharedFile shared) {
        if (--shared.referenceCount > 0) {
            return false;
        }
        openFiles.remove(shared.name, shared);
        return true;
    }

    /** Each reference is closed once. */
    private final class SharedFile implements Closeable {
        final HistoryFileName name;
        final Disk.DiskFile file;
        int referenceCount = 1;

        SharedFile(HistoryFileName name, Disk.DiskFile file) {
            this.name = name;
            this.file = file;
        }

        @Override
        public void close() throws IOException {
            if (release(this)) {
                file.close();
            }
        }
    }
}
