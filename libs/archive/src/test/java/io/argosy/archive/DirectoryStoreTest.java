package io.argosy.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DirectoryStoreTest extends ObjectStoreContract {

    @TempDir
    Path directory;

    @Override
    protected ObjectStore store() {
        return new DirectoryStore(directory.resolve("not yet/created"));
    }

    @Test
    void firstWriteDeletesTemporaryFilesThatACrashLeftBehind() throws IOException {
        Path incoming = Files.createDirectories(directory.resolve(".incoming"));
        Path abandoned = Files.createFile(incoming.resolve("abandoned"));
        Files.setLastModifiedTime(abandoned, FileTime.fromMillis(1_000));
        Path inFlight = Files.createFile(incoming.resolve("in-flight"));

        new DirectoryStore(directory).create("g/a", new byte[1]);

        try (Stream<Path> files = Files.list(incoming)) {
            assertThat(files).containsExactly(inFlight);
        }
    }

    @Test
    void readerSeesNewJournalRecordsDespiteNfsNegativeCaching() throws IOException {
        Set<Path> missing = new HashSet<>();
        DirectoryStore nfs = new DirectoryStore(directory, path -> {
            if (Files.notExists(path) || missing.stream().anyMatch(path::startsWith)) {
                missing.add(path);
                throw new NoSuchFileException(path.toString());
            }
            missing.removeIf(name -> path.equals(name.getParent()));
            return FileChannel.open(path);
        });
        Archive reader = new Archive(nfs, ArchiveKeys.NONE, "g1");
        assertThat(reader.timeline(SampleArchive.TIMELINE)).isEmpty();
        SampleArchive writer = new SampleArchive(new DirectoryStore(directory), ArchiveKeys.NONE, "g1", directory);
        Timeline timeline = reader.timeline(SampleArchive.TIMELINE).orElseThrow();

        writer.append(5);

        assertThat(timeline.refresh().lastPosition().index()).isEqualTo(5);
    }

    @Test
    void journalDoesNotContinueInAMountPointThatAppearsAfterItsCheck() throws IOException {
        Path root = directory.resolve("store");
        var unmounts = new AtomicBoolean();
        DirectoryStore store = new DirectoryStore(root, path -> {
            FileChannel channel = FileChannel.open(path);
            if (path.toString().contains(TimelineLayout.JOURNAL_DIRECTORY) && unmounts.getAndSet(false)) {
                Files.move(root, directory.resolve("unmounted"));
                Files.createDirectory(root);
            }
            return channel;
        });
        SampleArchive sample = new SampleArchive(store, ArchiveKeys.NONE, "g1", directory).append(5);

        unmounts.set(true);

        assertThatThrownBy(() -> sample.append(10)).isInstanceOf(LostJournalException.class);
        assertThat(sample.archive.history().hasTimelines()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"../a", "g/../../a", "/a", ".incoming/a"})
    void pathTraversalInAKeyIsRejected(String key) {
        assertThatThrownBy(() -> store().get(key, 0, 1)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void fileInPlaceOfTheDirectoryIsReported() throws IOException {
        Path file = Files.createFile(directory.resolve("file"));

        assertThatThrownBy(() -> new DirectoryStore(file).create("g/a", new byte[1]))
                .hasMessage(file + " is not a directory");
        assertThatThrownBy(() -> new DirectoryStore(file).listDirectories("")).hasMessage(file + " is not a directory");
    }

    @Test
    void everySpellingOfADirectoryUrlOpensTheSameStore() throws IOException {
        Path root = directory.resolve("a b+100%");
        new DirectoryStore(root).create("g/a", new byte[1]);

        for (String url : List.of(
                root.toString(),
                "file:" + root,
                "FILE://" + root + "/",
                "file://localhost" + root,
                root.toUri().toString())) {
            assertThat(ObjectStores.open(url, StoreOptions.DEFAULT).get("g/a", 0, 1))
                    .as(url)
                    .isPresent();
        }
    }

    @Test
    void invalidUrlIsRejectedWithTheCause() {
        for (String url : List.of("", "backup", "file:backup", "file://mnt/backup")) {
            assertThatThrownBy(() -> ObjectStores.validate(url)).hasMessageContaining("must be an absolute path");
        }
        assertThatThrownBy(() -> ObjectStores.validate("ftp://localhost/backup"))
                .hasMessageContaining("the scheme 'ftp' is not supported");
    }
}
