package io.argosy.raft.transport;

import static io.argosy.raft.transport.BulkTransferMessages.CHUNK_BYTES_MAX;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.proto.v1.StreamOpen;
import io.argosy.raft.transport.BulkTransferMessages.ReadFile;
import io.argosy.raft.transport.RaftFrameCodec.BadFrameException;
import java.util.List;
import org.junit.jupiter.api.Test;

class BulkTransferCodecTest {

    private static BulkTransferMessages.Request roundTrip(ReadFile request) throws BadFrameException {
        return BulkTransferCodec.decode(BulkTransferCodec.encode(StreamOpen.getDefaultInstance(), request));
    }

    @Test
    void fileReadsOfUpToOneChunkRoundTrip() throws BadFrameException {
        for (ReadFile read : List.of(new ReadFile("a", 0, 0), new ReadFile("b", 1L << 40, CHUNK_BYTES_MAX))) {
            assertThat(roundTrip(read)).isEqualTo(read);
        }
    }

    @Test
    void fileReadsWithInvalidBoundsAreRejected() {
        for (ReadFile read : List.of(
                new ReadFile("a", -1, 1), new ReadFile("a", 0, -1), new ReadFile("a", 0, CHUNK_BYTES_MAX + 1))) {
            assertThatThrownBy(() -> roundTrip(read)).isInstanceOf(BadFrameException.class);
        }
    }
}
