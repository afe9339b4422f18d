package io.argosy.archive;

import static io.argosy.archive.ObjectFileWriter.ALIGNMENT_BYTES;
import static io.argosy.archive.ObjectFileWriter.DIRECT_WRITE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ObjectFileWriterTest {

    @TempDir
    Path directory;

    @Test
    void fileHasExactlyTheContentAtEveryAlignment() throws IOException {
        ObjectFileWriter writer = new ObjectFileWriter();

        for (int size : List.of(
                0,
                DIRECT_WRITE_BYTES - 1,
                DIRECT_WRITE_BYTES,
                DIRECT_WRITE_BYTES + 1,
                DIRECT_WRITE_BYTES + ALIGNMENT_BYTES,
                3_000_001)) {
            assertWritten(writer, size);
        }
    }

    @Test
    void onlyLargeObjectsUseDirectIoAndTheirContentIsReadOnce() throws IOException {
        List<Path> opened = new ArrayList<>();
        ObjectFileWriter writer = new ObjectFileWriter(file -> {
            opened.add(file);
            return FileChannel.open(file, StandardOpenOption.WRITE);
        });

        assertThat(assertWritten(writer, DIRECT_WRITE_BYTES - 1)).isEqualTo(1);
        assertThat(assertWritten(writer, DIRECT_WRITE_BYTES + 1)).isEqualTo(1);

        assertThat(opened).containsExactly(directory.resolve("object-" + (DIRECT_WRITE_BYTES + 1)));
    }

    @Test
    void failedDirectWriteFallsBackToBufferedIoPermanently() throws IOException {
        List<Path> opened = new ArrayList<>();
        ObjectFileWriter writer = new ObjectFileWriter(file -> {
            opened.add(file);
            Files.write(file, new byte[3 * DIRECT_WRITE_BYTES]);
            throw new IOException("Invalid argument");
        });

        assertWritten(writer, 2 * DIRECT_WRITE_BYTES + 1);
        assertWritten(writer, DIRECT_WRITE_BYTES);

        assertThat(opened).hasSize(1);
    }

    @Test
    void truncatedContentIsDetectedDespitePadding() {
        ObjectFileWriter writer = new ObjectFileWriter(file -> FileChannel.open(file, StandardOpenOption.WRITE));
        ObjectContent content = new ObjectContent(
                DIRECT_WRITE_BYTES + 2,
                ObjectContent.of(new byte[DIRECT_WRITE_BYTES + 1]).streams());

        assertThatThrownBy(() -> writer.create(directory.resolve("short"), content))
                .hasMessage("an object has 1048577 bytes instead of 1048578");
    }

    /** Returns how often the writer has read the content. */
    private int assertWritten(ObjectFileWriter writer, int size) throws IOException {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        Path file = directory.resolve("object-" + size);
        int[] reads = {0};

        writer.create(file, new ObjectContent(size, () -> {
            reads[0]++;
            return ObjectContent.of(bytes).open();
        }));

        assertThat(Files.readAllBytes(file)).isEqualTo(bytes);
        return reads[0];
    }
}
