package io.argosy.chaos.faulty;

import io.argosy.chaos.faulty.FaultControlFile.FaultKind;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.DiskFullException;
import io.argosy.raft.storage.ForwardingDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A disk that hangs, slows down, fails, fills up or becomes read-only, as set by {@link FaultControlFile}. Needs no OS
 * privileges.
 */
final class FaultyDisk extends ForwardingDisk {

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final FaultControlFile faultControlFile;

    FaultyDisk(Disk disk, FaultControlFile faultControlFile) {
        super(disk);
        this.faultControlFile = faultControlFile;
    }

    private void beforeSync() throws IOException {
        FaultControlFile.ActiveFault now = faultControlFile.readActiveFault();
        if (now.kind() == FaultKind.SLOW) {
            faultControlFile.markTriggered();
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(now.delayOrShiftMillis()));
        } else if (now.kind() == FaultKind.ERROR) {
            faultControlFile.markTriggered();
            throw new IOException("Input/output error");
        }
        while (faultControlFile.readActiveFault().kind() == FaultKind.HANG) {
            faultControlFile.markTriggered();
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    private void beforeWrite() throws IOException {
        FaultKind kind = faultControlFile.readActiveFault().kind();
        if (kind == FaultKind.FULL) {
            faultControlFile.markTriggered();
            throw new DiskFullException("No space left on device");
        }
        if (kind == FaultKind.READ_ONLY) {
            faultControlFile.markTriggered();
            throw new IOException("Read-only file system");
        }
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        beforeWrite();
        super.createDirectories(directory);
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

    /** Precedes operations that need no new space. Throws for a read-only disk, but not for a full one. */
    private void beforeTruncate() throws IOException {
        if (faultControlFile.readActiveFault().kind() == FaultKind.READ_ONLY) {
            beforeWrite();
        }
    }

    @Override
    public void delete(Path file) throws IOException {
        beforeTruncate();
        super.delete(file);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        beforeSync();
        super.syncDirectory(directory);
    }

    @Override
    public long usableBytes(Path directory) throws IOException {
        if (faultControlFile.readActiveFault().kind() == FaultKind.FULL) {
            faultControlFile.markTriggered();
            return 0;
        }
        return super.usableBytes(directory);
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
            forwardDirectWrite(blocks, position);
        }

        /** Throws if the fault fails a write up to this position. A full disk fails only writes that grow the file. */
        private void beforeWriteUpTo(long end) throws IOException {
            if (end > sizeBytes()) {
                beforeWrite();
            } else {
                beforeTruncate();
            }
        }

        @Override
        public void truncate(long sizeBytes) throws IOException {
            beforeTruncate();
            super.truncate(sizeBytes);
        }

        @Override
        public void force() throws IOException {
            beforeSync();
            super.force();
        }
    }
}
