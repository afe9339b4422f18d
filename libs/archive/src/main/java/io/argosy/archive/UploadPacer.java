package io.argosy.archive;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.List;

/**
 * Splits the CPU work of an upload into short steps, with a pause between them. Hashing, encrypting and writing a full
 * chunk in one go occupies a core for 10 ms or more, during which a broker with few cores answers sends late.
 */
final class UploadPacer {

    /** The bytes that are processed between two pauses, which takes less than half a millisecond. */
    static final int BYTES_BETWEEN_PAUSES = 256 << 10;

    private final Runnable pause;
    private int bytesSinceLastPause;

    private UploadPacer(Runnable pause) {
        this.pause = pause;
    }

    /** Returns the same hash as {@link Sha256#of}. */
    static Sha256 hashWithPauses(List<ByteBuffer> parts, Runnable pause) {
        UploadPacer pacer = new UploadPacer(pause);
        MessageDigest digest = Sha256.newDigest();
        for (ByteBuffer part : parts) {
            for (int position = part.position(); position < part.limit(); ) {
                int length = pacer.acquireBytes(part.limit() - position);
                digest.update(part.slice(position, length));
                pacer.bytesSinceLastPause += length;
                position += length;
            }
        }
        return Sha256.fromBytes(digest.digest());
    }

    /** Returns the same content, in streams that pause on the reading thread. */
    static ObjectContent withPeriodicPauses(ObjectContent content, Runnable pause) {
        return new ObjectContent(content.sizeBytes(), () -> new UploadPacer(pause).new PacedStream(content.open()));
    }

    /** Pauses if the current step is complete, and returns how many of the wanted bytes may be processed next. */
    private int acquireBytes(int wantedBytes) {
        if (bytesSinceLastPause == BYTES_BETWEEN_PAUSES) {
            bytesSinceLastPause = 0;
            pause.run();
        }
        return Math.min(wantedBytes, BYTES_BETWEEN_PAUSES - bytesSinceLastPause);
    }

    private final class PacedStream extends InputStream {
        private final InputStream source;

        PacedStream(InputStream source) {
            this.source = source;
        }

        @Override
        public int read() throws IOException {
            return source.read();
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            int count = source.read(target, offset, acquireBytes(length));
            bytesSinceLastPause += Math.max(0, count);
            return count;
        }
    }
}
