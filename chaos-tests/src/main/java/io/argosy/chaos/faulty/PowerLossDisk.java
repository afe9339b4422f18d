package io.argosy.chaos.faulty;

import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.ForwardingDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A disk that buffers writes in memory until fsync, so that {@code kill -9} simulates a power failure. At random, part
 * of a write reaches the file early, as with OS writeback, which produces torn writes.
 *
 * <p>Directory changes are durable immediately. Losing them is covered by the simulator.
 */
final class PowerLossDisk extends ForwardingDisk {

    /** Unsynced bytes above this limit per file are written out, like the writeback of an operating system. */
    private static final long BUFFERED_BYTES_MAX = 16 << 20;

    private final Map<Path, UnsyncedWrites> files = new ConcurrentHashMap<>();
    private final Random random;
    private final UUID bootId = UUID.randomUUID();

    /** @param random decides which writes reach the disk before an fsync */
    PowerLossDisk(Disk disk, Random random) {
        super(disk);
        this.random = random;
    }

    /** Returns a different boot ID in each process, as if the machine had just rebooted. */
    @Override
    public Optional<UUID> bootId() {
        return Optional.of(bootId);
    }

    @Override
    public DiskFile open(Path file, boolean create) throws IOException {
        return new PowerLossFile(super.open(file, create), files.computeIfAbsent(file, first -> new UnsyncedWrites()));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        super.rename(from, to);
        UnsyncedWrites moved = files.remove(from);
        if (moved != null) {
            files.put(to, moved);
        } else {
            files.remove(to);
        }
    }

    @Override
    public void delete(Path file) throws IOException {
        super.delete(file);
        files.remove(file);
    }

    private static final class Write {
        private final long position;
        private final byte[] bytes;

        Write(long position, byte[] bytes) {
            this.position = position;
            this.bytes = bytes;
        }

        long endPosition() {
            return position + bytes.length;
        }
    }

    /** The writes to a file since its last fsync, in order. Shared by all open handles of the file. */
    private static final class UnsyncedWrites {
        private final List<Write> writes = new ArrayList<>();
        private long bufferedBytes;
    }

    private final class PowerLossFile extends ForwardingFile {

        private final UnsyncedWrites unsynced;

        PowerLossFile(DiskFile file, UnsyncedWrites unsynced) {
            super(file);
            this.unsynced = unsynced;
        }

        @Override
        public long sizeBytes() throws IOException {
            synchronized (unsynced) {
                long size = super.sizeBytes();
                for (Write write : unsynced.writes) {
                    size = Math.max(size, write.endPosition());
                }
                return size;
            }
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            synchronized (unsynced) {
                if (unsynced.writes.isEmpty()) {
                    return super.read(target, position);
                }
                int wanted = (int) Math.min(target.remaining(), sizeBytes() - position);
                if (wanted <= 0) {
                    return target.hasRemaining() ? -1 : 0;
                }
                byte[] bytes = new byte[wanted];
                ByteBuffer stored = ByteBuffer.wrap(bytes);
                for (int count = 0; stored.hasRemaining() && count >= 0; ) {
                    count = super.read(stored, position + stored.position());
                }
                for (Write write : unsynced.writes) {
                    long from = Math.max(position, write.position);
                    long to = Math.min(position + wanted, write.endPosition());
                    if (from < to) {
                        System.arraycopy(
                                write.bytes, (int) (from - write.position), bytes, (int) (from - position), (int)
                                        (to - from));
                    }
                }
                target.put(bytes);
                return wanted;
            }
        }

        @Override
        public int readUncached(ByteBuffer target, long position) throws IOException {
            return read(target, position);
        }

        @Override
        public void write(ByteBuffer[] sources, int count, long position) throws IOException {
            int size = 0;
            for (int i = 0; i < count; i++) {
                size += sources[i].remaining();
            }
            ByteBuffer all = ByteBuffer.allocate(size);
            for (int i = 0; i < count; i++) {
                all.put(sources[i]);
            }
            synchronized (unsynced) {
                Write write = new Write(position, all.array());
                unsynced.writes.add(write);
                unsynced.bufferedBytes += size;
                if (unsynced.bufferedBytes > BUFFERED_BYTES_MAX) {
                    persistUnsyncedWrites();
                } else if (size > 0 && random.nextInt(4) == 0) {
                    persistWrite(write, 1 + random.nextInt(size));
                }
            }
        }

        private void persistWrite(Write write, int size) throws IOException {
            super.write(new ByteBuffer[] {ByteBuffer.wrap(write.bytes, 0, size)}, 1, write.position);
        }

        private void persistUnsyncedWrites() throws IOException {
            for (Write write : unsynced.writes) {
                persistWrite(write, write.bytes.length);
            }
            unsynced.writes.clear();
            unsynced.bufferedBytes = 0;
        }

        @Override
        public void force() throws IOException {
            synchronized (unsynced) {
                persistUnsyncedWrites();
            }
            super.force();
        }

        @Override
        public void truncate(long sizeBytes) throws IOException {
            synchronized (unsynced) {
                persistUnsyncedWrites();
                super.truncate(sizeBytes);
            }
        }
    }
}
