package io.argosy.wire.grpc;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * An outbound gRPC message of known size that writes itself directly into the network buffers. gRPC's in-process
 * transport reads it as an ordinary input stream instead, which costs one copy.
 */
public final class DrainableMessageStream extends InputStream implements Drainable, KnownLength {

    private static final InputStream EMPTY_STREAM = new ByteArrayInputStream(new byte[0]);

    /** Writes the bytes of the message. It is called at most once. */
    @FunctionalInterface
    public interface Content {
        void writeTo(OutputStream target) throws IOException;
    }

    private final int sizeBytes;
    private final Content content;
    // A copy of the message, created only if gRPC calls read() instead of drainTo().
    private InputStream bytes = EMPTY_STREAM;
    private boolean started;

    /**
     * Creates a stream for a message that {@code content} writes on demand.
     *
     * @param sizeBytes the exact number of bytes that the content writes
     */
    public DrainableMessageStream(int sizeBytes, Content content) {
        this.sizeBytes = sizeBytes;
        this.content = content;
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
        if (started) {
            return (int) bytes.transferTo(target);
        }
        started = true;
        content.writeTo(target);
        return sizeBytes;
    }

    @Override
    public int read() throws IOException {
        return bytes().read();
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        return bytes().read(target, offset, length);
    }

    @Override
    public int available() throws IOException {
        return started ? bytes.available() : sizeBytes;
    }

    private InputStream bytes() throws IOException {
        if (!started) {
            started = true;
            ByteArrayOutputStream out = new ByteArrayOutputStream(sizeBytes);
            content.writeTo(out);
            bytes = new ByteArrayInputStream(out.toByteArray());
        }
        return bytes;
    }
}
