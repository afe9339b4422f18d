package io.argosy.raft.sim;

import io.argosy.raft.storage.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/** Forwards to a machine's current disk, which is a new object after each power loss. */
final class CurrentDisk implements Disk {

    private final Supplier<? extends Disk> disk;

    CurrentDisk(Supplier<? extends Disk> disk) {
        this.disk = disk;
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        disk.get().createDirectories(directory);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return disk.get().list(directory);
    }

    @Override
    public boolean exists(Path file) throws IOException {
        return disk.get().exists(file);
    }

    @Override
    public DiskFile open(Path file, boolean create) throws IOException {
        return disk.get().open(file, create);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        disk.get().rename(from, to);
    }

    @Override
    public void delete(Path file) throws IOException {
        disk.get().delete(file);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        disk.get().syncDirectory(directory);
    }

    @Override
    public Closeable lock(Path directory) throws IOException {
        return disk.get().lock(directory);
    }

    @Override
    public Optional<UUID> bootId() throws IOException {
        return disk.get().bootId();
    }

    @Override
    public long usableBytes(Path directory) throws IOException {
        return disk.get().usableBytes(directory);
    }
}
