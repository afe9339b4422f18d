package io.argosy.raft;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Bytes of a file that have matched their checksum, and that can be sent to a socket without a copy (ADR 122). Verifying has
 * loaded them into the page cache. This object keeps no file open.
 *
 * @param head a copy of the first {@link #HEAD_BYTES} bytes, or of all if there are fewer
 */
public record VerifiedBytes(ByteBuffer head, int sizeBytes, Opener opener) {

    public static final int HEAD_BYTES = 128;

    /** Opens the file of the bytes. */
    @FunctionalInterface
    public interface Opener {
        Optional<OpenFileRange> open(int skippedBytes);
    }

    /**
     * Opens the bytes that follow the skipped ones. May block on the disk.
     *
     * @return empty if the file was deleted, replaced or found corrupt meanwhile, or cannot be opened
     */
    public Optional<OpenFileRange> open(int skippedBytes) {
        return opener.open(skippedBytes);
    }
}
