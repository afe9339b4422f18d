package io.argosy.raft.storage;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/** A {@link Disk} that delegates every call, as a base class for overriding individual operations. */
public abstract class ForwardingDisk implements Disk {

    private final Disk disk;

    protected ForwardingDisk(Disk disk) {
        this.disk = disk;
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        disk.createDirectories(directory);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return disk.list(directory);
    }

    @Override
    public boolean exists(Path file) throws IOException {
        return disk.exists(file);
    }

    @Override
    public DiskFile open(Path file, boolean create) throws IOException {
        return disk.open(file, create);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        disk.rename(from, to);
    }

    @Override
    public void delete(Path file) throws IOException {
        disk.delete(file);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        disk.syncDirectory(directory);
    }

    @Override
    public Closeable lock(Path directory) throws IOException {
        return disk.lock(directory);
    }

    @Override
    public long usableBytes(Path directory) throws IOException {
        return disk.usableBytes(directory);
    }

    @Override
    public Optional<UUID> bootId() throws IOException {
        return disk.bootId();
    }

    /**
     * A file that delegates every call to another file. Direct I/O writes are turned into calls of {@link #write}, so
     * that a subclass that overrides that method sees every write. A subclass that wants direct I/O overrides
     * {@link #writeDirect} to call {@link #forwardDirectWrite}. Likewise, there is no channel for {@code sendfile}, which
     * would bypass {@link #read}, unless a subclass returns {@link #forwardTransferChannel}.
     */
    protected abstract static class ForwardingFile implements DiskFile {

        private final DiskFile file;

        protected ForwardingFile(DiskFile file) {
            this.file = file;
        }

        @Override
        public long sizeBytes() throws IOException {
            return file.sizeBytes();
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return file.read(target, position);
        }

        @Override
        public int readUncached(ByteBuffer target, long position) throws IOException {
            return file.readUncached(target, position);
        }

        @Override
        public boolean admitsCachedRead(long position, int bytes) throws IOException {
            return file.admitsCachedRead(position, bytes);
        }

        protected final Optional<FileChannel> forwardTransferChannel() throws IOException {
            return file.transferChannel();
        }

        @Override
        public void write(ByteBuffer[] sources, int count, long position) throws IOException {
            file.write(sources, count, position);
        }

        @Override
        public OptionalInt directIoBlockBytes(long appendBytes) {
            return file.directIoBlockBytes(appendBytes);
        }

        protected final void forwardDirectWrite(ByteBuffer blocks, long position) throws IOException {
            file.writeDirect(blocks, position);
        }

        @Override
        public void force() throws IOException {
            file.force();
        }

        @Override
        public void truncate(long sizeBytes) throws IOException {
            file.truncate(sizeBytes);
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
