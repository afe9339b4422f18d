package io.argosy.chaos.faulty;

import io.argosy.chaos.faulty.Trouble.Kind;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.DiskFullException;
import io.argosy.raft.storage.ForwardingDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A disk that hangs, slows down, fails, fills up or becomes read-only, as set by {@link Trouble}. Needs no OS
 * privileges.
 */
final class FaultyDisk extends ForwardingDisk {

    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final Trouble trouble;

    FaultyDisk(Disk disk, Trouble trouble) {
        super(disk);
        this.trouble = trouble;
    }

    private void beforeSync() throws IOException {
        Trouble.State now = trouble.now();
        if (now.kind() == Kind.SLOW) {
            trouble.feel();
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(now.millis()));
        } else if (now.kind() == Kind.ERROR) {
            trouble.feel();
            throw new IOException("Input/output error");
        }
        while (trouble.now().kind() == Kind.HANG) {
            trouble.feel();
            LockSupport.parkNanos(LOOK_NANOS);
        }
    }

    private void beforeWrite() throws IOException {
        Kind kind = trouble.now().kind();
        if (kind == Kind.FULL) {
            trouble.feel();
            throw new DiskFullException("No space left on device");
        }
        if (kind == Kind.READ_ONLY) {
            trouble.feel();
            throw new IOException("Read-only file system");
        }
    }

    @Override
    public void createFolders(Path folder) throws IOException {
        beforeWrite();
        super.createFolders(folder);
    }

    @Override
    public DiskFile open(Path file, boolean create) throws IOException {
        if (create) {
            beforeWrite();
        }
        return new FaultyFile(super.open(file, create));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        beforeWrite();
        super.rename(from, to);
    }

    /**
     * Injects faults into operations that need no new space. These succeed on a full disk but fail on a read-only disk.
     */
    private void beforeCut() throws IOException {
        if (trouble.now().kind() == Kind.READ_ONLY) {
            beforeWrite();
        }
    }

    @Override
    public void delete(Path file) throws IOException {
        beforeCut();
        super.delete(file);
    }

    @Override
    public void syncFolder(Path folder) throws IOException {
        beforeSync();
        super.syncFolder(folder);
    }

    @Override
    public long usableBytes(Path folder) throws IOException {
        if (trouble.now().kind() == Kind.FULL) {
            trouble.feel();
            return 0;
        }
        return super.usableBytes(folder);
    }

    private final class FaultyFile extends ForwardingFile {

        FaultyFile(DiskFile file) {
            super(file);
        }

        @Override
        public void write(ByteBuffer[] sources, int count, long position) throws IOException {
            long end = position;
            for (int i = 0; i < count; i++) {
                end += sources[i].remaining();
            }
            beforeWriteUpTo(end);
            super.write(sources, count, position);
        }

        @Override
        public void writeDirect(ByteBuffer blocks, long position) throws IOException {
            beforeWriteUpTo(position + blocks.remaining());
            forwardDirect(blocks, position);
        }

        /** Injects faults into a write. Overwriting existing bytes succeeds even on a full disk. */
        private void beforeWriteUpTo(long end) throws IOException {
            if (end > sizeBytes()) {
                beforeWrite();
            } else {
                beforeCut();
            }
        }

        @Override
        public void truncate(long sizeBytes) throws IOException {
            beforeCut();
            super.truncate(sizeBytes);
        }

        @Override
        public void force() throws IOException {
            beforeSync();
            super.force();
        }
    }
}
