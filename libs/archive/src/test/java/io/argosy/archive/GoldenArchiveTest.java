package io.argosy.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Pins the stored format. The golden file lists the objects of an unencrypted and an encrypted archive in Base64. It
 * must stay readable forever: a new format version gets a new file.
 */
class GoldenArchiveTest {

    private static final Path GOLDEN_FILE = Path.of("src/test/resources/golden/version-1.txt");
    private static final Path FORMAT_LEVEL_17_FILE = GOLDEN_FILE.resolveSibling("level-17.txt");

    @TempDir
    Path tempDir;

    @ParameterizedTest
    @ValueSource(strings = {"plain", "encrypted"})
    void goldenArchiveIsRestored(String group) throws IOException {
        Archive archive = new Archive(load(GOLDEN_FILE), keysOf(group), group);

        Timeline timeline = archive.currentTimeline().orElseThrow();
        RestorePlan plan = timeline.planRestoreAt(SampleArchive.timeOf(58));
        timeline.downloadCheckpoint(plan.checkpoint(), tempDir, done -> {});

        assertThat(archive.verify(true, VerificationProgress.NONE).problems()).isEmpty();
        assertThat(tempDir.resolve("CURRENT")).hasContent("state 45");
        assertThat(SampleArchive.read(timeline, 41, 55)).isEqualTo(SampleArchive.entries("a", 41, 55));
        assertThat(SampleArchive.read(timeline, 56, plan.end().index())).isEqualTo(SampleArchive.entries("b", 56, 58));
        assertThat(timeline.newestUserTable()).contains(StandardCharsets.UTF_8.encode("alice"));
    }

    @Test
    void writerProducesTheGoldenBytes() throws IOException {
        InMemoryStore store = new InMemoryStore();
        for (String group : List.of("plain", "encrypted")) {
            new SampleArchive(store, keysOf(group), group, tempDir).populate();
        }

        assertMatchesGolden(store, GOLDEN_FILE);
    }

    @Test
    void handOverMarkerAndScrubPositionKeepTheirBinaryFormat() throws IOException {
        InMemoryStore store = new InMemoryStore();
        SampleArchive sample = new SampleArchive(store, ArchiveKeys.NONE, "plain", tempDir).append(5);
        ScrubPosition position = new ScrubPosition(sample.now(), SampleArchive.TIMELINE, 2, 1);
        sample.writer.commitHandOverMark(sample.now());
        position.save(sample.timeline().journal());
        assertMatchesGolden(store, FORMAT_LEVEL_17_FILE);

        Timeline timeline = new Archive(load(FORMAT_LEVEL_17_FILE), ArchiveKeys.NONE, "plain")
                .currentTimeline()
                .orElseThrow();

        assertThat(timeline.head().handOverIndex()).hasValue(5);
        assertThat(ScrubPosition.load(timeline.journal())).contains(position);
    }

    @Test
    void newerFormatVersionIsReportedAsNeedingAnUpgradeNotAsCorruption() throws IOException {
        List<ByteBuffer> content = List.of(ByteBuffer.allocate(1));
        byte[] stored = Envelope.wrap("g1/a", content, Sha256.of(content), ArchiveKeys.NONE.newestKey())
                .open()
                .readAllBytes();
        CRC32C crc = new CRC32C();
        crc.update(ByteBuffer.wrap(stored).putInt(4, 2).limit(Envelope.HEADER_BYTES - 4));
        ByteBuffer.wrap(stored).putInt(Envelope.HEADER_BYTES - 4, (int) crc.getValue());

        assertThatThrownBy(() -> Envelope.verifyAndDecrypt("g1/a", stored, ArchiveKeys.NONE))
                .isExactlyInstanceOf(ArchiveException.class)
                .hasMessageContainingAll("g1/a", "format version 2", "Upgrade Argosy");
    }

    private static InMemoryStore load(Path golden) throws IOException {
        InMemoryStore store = new InMemoryStore();
        for (String line : Files.readAllLines(golden)) {
            int space = line.indexOf(' ');
            store.create(line.substring(0, space), Base64.getDecoder().decode(line.substring(space + 1)));
        }
        return store;
    }

    private static void assertMatchesGolden(InMemoryStore store, Path golden) throws IOException {
        List<String> lines = new ArrayList<>();
        for (String key : store.keys()) {
            lines.add(key + " "
                    + Base64.getEncoder()
                            .encodeToString(store.get(key, 0, 100_000).orElseThrow()));
        }
        if ("write".equals(System.getProperty("argosy.golden")) && !Files.exists(golden)) {
            Files.write(golden, lines);
        }

        assertThat(lines).isEqualTo(Files.readAllLines(golden));
    }

    private static ArchiveKeys keysOf(String group) throws IOException {
        return group.equals("encrypted") ? SampleArchive.keys() : ArchiveKeys.NONE;
    }
}
