package io.argosy.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EncryptionTest {

    private static final String NEW_KEY = ArchiveKeys.generate(new Random(1));

    @TempDir
    Path tempDir;

    private final InMemoryStore store = new InMemoryStore();

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 65_535, 65_536, 65_537, 131_072, 200_000})
    void contentOfAnySizeRoundTripsWithAndWithoutAKey(int size) throws IOException {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        List<ByteBuffer> parts = List.of(
                ByteBuffer.wrap(bytes, 0, size / 3),
                ByteBuffer.allocate(0),
                ByteBuffer.wrap(bytes, size / 3, size - size / 3).asReadOnlyBuffer());

        for (ArchiveKeys keys : List.of(ArchiveKeys.NONE, SampleArchive.keys())) {
            VerifiedStore objects = new VerifiedStore(store, keys);
            ObjectRef ref = objects.put("g1/", parts);

            assertThat(objects.read(ref)).isEqualTo(ByteBuffer.wrap(bytes));
            assertThat(store.list("g1/", "", 9)).contains(new ObjectStore.ListedObject(ref.key(), ref.storedBytes()));
        }
    }

    /** A store reads the content twice, for its checksum and for the upload, and again for a retry. */
    @Test
    void encryptedBytesAreIndependentOfTheReadSize() throws IOException {
        byte[] bytes = new byte[(1 << 20) + 1];
        new Random(1).nextBytes(bytes);
        List<ByteBuffer> parts = List.of(ByteBuffer.wrap(bytes));
        ObjectContent object = Envelope.wrap(
                "g1/a", parts, Sha256.of(parts), SampleArchive.keys().newestKey());

        byte[] byteByByte = new byte[object.sizeBytes()];
        InputStream stream = object.open();
        for (int i = 0; i < byteByByte.length; i++) {
            byteByByte[i] = (byte) stream.read();
        }

        assertThat(stream.read()).isEqualTo(-1);
        assertThat(object.open().readAllBytes()).isEqualTo(byteByByte);
        assertThat(Envelope.verifyAndDecrypt("g1/a", byteByByte, SampleArchive.keys()))
                .isEqualTo(ByteBuffer.wrap(bytes));
    }

    @Test
    void storedObjectsContainNoPlaintext() throws IOException {
        new SampleArchive(store, SampleArchive.keys(), "g1", tempDir).populate();

        for (String key : store.keys()) {
            assertThat(new String(store.get(key, 0, 100_000).orElseThrow(), StandardCharsets.ISO_8859_1))
                    .doesNotContain("message", "unchanged", "alice", ".sst");
        }
    }

    @Test
    void swappedBlocksAreDetected() throws IOException {
        for (ArchiveKeys keys : List.of(ArchiveKeys.NONE, SampleArchive.keys())) {
            VerifiedStore objects = new VerifiedStore(store, keys);
            String key =
                    objects.put("g1/", List.of(ByteBuffer.allocate(131_072))).key();
            byte[] bytes = store.get(key, 0, 200_000).orElseThrow();
            System.arraycopy(bytes, Envelope.HEADER_BYTES, bytes, Envelope.HEADER_BYTES + 65_552, 65_552);
            store.overwrite(key, bytes);

            assertThatThrownBy(() -> objects.read(key)).hasMessageContaining("in block 1");
        }
    }

    @Test
    void oldKeyCanBeRemovedOnceItsObjectsHaveExpired() throws IOException {
        SampleArchive sample = new SampleArchive(store, SampleArchive.keys(), "g1", tempDir);
        sample.append(10).commitCheckpoint(10, 1).commitUsers(10, "alice");
        sample.writer = archive(NEW_KEY + "\n" + SampleArchive.KEY)
                .resumeWriter(SampleArchive.TIMELINE, SampleArchive.OWNER)
                .orElseThrow();
        sample.append(20).commitCheckpoint(20, 15).commitUsers(20, "alice");
        assertThatThrownBy(() -> archive(NEW_KEY).verify(true, VerificationProgress.NONE))
                .isInstanceOf(MissingKeyException.class)
                .hasMessageContaining(SampleArchive.keys().newestKeyId() + ", which is not in the key file");

        sample.expire(20);

        assertThat(archive(NEW_KEY).verify(true, VerificationProgress.NONE).problems())
                .isEmpty();
    }

    @Test
    void readingUnencryptedObjectsRequiresAKeyFileOptIn() throws IOException {
        new SampleArchive(store, ArchiveKeys.NONE, "g1", tempDir);

        assertThatThrownBy(archive(NEW_KEY)::timelines).hasMessageContaining("add the line 'unencrypted'");
        assertThat(archive(NEW_KEY + "\nunencrypted").timelines()).hasSize(1);
    }

    @Test
    void probeObjectIsFoundOnlyWithTheSameStoreAndKey() throws IOException {
        UUID id = new UUID(5, 5);
        archive(NEW_KEY).writeProbeObject(id);

        assertThat(archive(NEW_KEY).hasProbeObject(id)).isTrue();
        assertThatThrownBy(() -> new Archive(store, ArchiveKeys.NONE, "g1").hasProbeObject(id))
                .hasMessageContaining("but no key file is configured");
        archive(NEW_KEY).deleteProbeObject(id);
        assertThat(archive(NEW_KEY).hasProbeObject(id)).isFalse();
    }

    @Test
    void keyFileMayUseAnyCommonEncoding() throws IOException {
        String hex =
                HexFormat.of().withUpperCase().formatHex(Base64.getDecoder().decode(SampleArchive.KEY));
        Path file = tempDir.resolve("backup.key");

        for (byte[] bytes : List.of(
                ("\uFEFF# 密钥\r\n\r\n  " + SampleArchive.KEY + " \r\n").getBytes(StandardCharsets.UTF_8),
                ("\uFEFF" + SampleArchive.KEY).getBytes(StandardCharsets.UTF_16LE),
                hex.getBytes(StandardCharsets.UTF_16))) {
            Files.write(file, bytes);
            assertThat(ArchiveKeys.load(file).newestKeyId())
                    .isEqualTo(SampleArchive.keys().newestKeyId());
        }
    }

    @Test
    void invalidKeyFileIsRejectedWithoutPrintingItsContent() throws IOException {
        Path file = tempDir.resolve("backup.key");

        assertThatThrownBy(() -> ArchiveKeys.load(file)).hasMessageEndingWith("does not exist.");
        assertThatThrownBy(() -> ArchiveKeys.load(tempDir)).hasMessageEndingWith("is a directory.");
        Files.writeString(file, "# no key\n");
        assertThatThrownBy(() -> ArchiveKeys.load(file)).hasMessageEndingWith("contains no key.");
        Files.writeString(file, "\nhunter2\n");
        assertThatThrownBy(() -> ArchiveKeys.load(file))
                .hasMessageStartingWith("Line 2 of")
                .hasMessageNotContaining("hunter2");
        Files.write(file, new byte[100_000]);
        assertThatThrownBy(() -> ArchiveKeys.load(file)).hasMessageEndingWith("larger than 64 KiB.");
    }

    private Archive archive(String keyFile) throws IOException {
        return new Archive(store, ArchiveKeys.parse(keyFile, "test"), "g1");
    }
}
