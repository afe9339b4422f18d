package io.argosy.raft.storage;

import io.argosy.raft.VerifiedBytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.zip.CRC32C;

/** Compares a range of a file with its CRC-32C, without keeping the range in memory. */
public record FileRangeVerifier(long position, int sizeBytes, int checksum) {

    /**
     * Reads the range through the page cache.
     *
     * @param scratch a buffer of at least {@link VerifiedBytes#HEAD_BYTES}, which is overwritten
     * @return empty if the checksum differs or the file is too short
     */
    public Optional<VerifiedBytes> verify(Disk.PositionalReader file, ByteBuffer scratch, VerifiedBytes.Opener opener)
            throws IOException {
        ByteBuffer head = ByteBuffer.allocate(Math.min(sizeBytes, VerifiedBytes.HEAD_BYTES));
        CRC32C actual = new CRC32C();
        for (int done = 0; done < sizeBytes; done += scratch.limit()) {
            scratch.clear().limit(Math.min(scratch.capacity(), sizeBytes - done));
            if (file.readFully(scratch, position + done) < scratch.limit()) {
                return Optional.empty();
            }
            if (done == 0) {
                head.put(0, scratch, 0, head.capacity());
            }
            actual.update(scratch.flip());
        }
        return (int) actual.getValue() == checksum
                ? Optional.of(new VerifiedBytes(head, sizeBytes, opener))
                : Optional.empty();
    }
}
