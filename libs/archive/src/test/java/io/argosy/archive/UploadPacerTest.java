package io.argosy.archive;

import static io.argosy.archive.UploadPacer.BYTES_BETWEEN_PAUSES;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class UploadPacerTest {

    private final byte[] bytes = new byte[3 * BYTES_BETWEEN_PAUSES + 100];
    private int pauses;

    UploadPacerTest() {
        new Random(1).nextBytes(bytes);
    }

    @Test
    void hashingPausesAtFixedByteIntervalsRegardlessOfBufferSizes() {
        List<ByteBuffer> parts = List.of(
                ByteBuffer.wrap(bytes, 0, 10),
                ByteBuffer.allocate(0),
                ByteBuffer.wrap(bytes, 10, bytes.length - 20),
                ByteBuffer.wrap(bytes, bytes.length - 10, 10));

        Sha256 hash = UploadPacer.hashWithPauses(parts, () -> pauses++);

        assertThat(hash).isEqualTo(Sha256.of(List.of(ByteBuffer.wrap(bytes)))).isEqualTo(Sha256.of(parts));
        assertThat(pauses).isEqualTo(3);
    }

    @Test
    void pacedStreamPreservesContentAndPausesAtFixedByteIntervals() throws IOException {
        ObjectContent paced = UploadPacer.withPeriodicPauses(ObjectContent.of(bytes), () -> pauses++);

        assertThat(paced.open().readAllBytes()).isEqualTo(bytes);
        assertThat(paced.open().readAllBytes()).isEqualTo(bytes);
        assertThat(pauses).isEqualTo(6);
    }
}
