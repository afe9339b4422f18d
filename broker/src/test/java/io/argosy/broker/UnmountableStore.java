package io.argosy.broker;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/** Makes the store of an {@link OffloadingCluster} a symbolic link, so that a test can start and end an outage atomically. */
final class UnmountableStore {

    private final Path directory;

    /** Call it before the cluster starts. */
    UnmountableStore(Path directory) throws IOException {
        this.directory = directory;
        Files.createDirectory(volume());
        Files.createFile(directory.resolve("unmounted"));
        mount();
    }

    Path volume() {
        return directory.resolve("volume");
    }

    void mount() throws IOException {
        linkTo(volume());
    }

    void unmount() throws IOException {
        linkTo(directory.resolve("unmounted"));
    }

    private void linkTo(Path target) throws IOException {
        Path link = Files.createSymbolicLink(directory.resolve("link"), target);
        Files.move(link, directory.resolve("store"), StandardCopyOption.ATOMIC_MOVE);
    }
}
