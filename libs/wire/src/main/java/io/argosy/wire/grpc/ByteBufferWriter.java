package io.argosy.wire.grpc;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/** Writes a {@link ByteBuffer} to a trusted stream, without allocating an array. */
public final class ByteBufferWriter {

    private ByteBufferWriter() {}

    /**
     * Writes the remaining bytes, without changing the buffer's position. A buffer without an accessible array is copied
     * through the scratch array.
     *
     * @param target must neither modify nor keep the arrays that it is given
     */
    public static void write(ByteBuffer bytes, OutputStream target, byte[] scratch) throws IOException {
        if (bytes.hasArray()) {
            target.write(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
            return;
        }
        for (int position = bytes.position(); position < bytes.limit(); position += scratch.length) {
            int length = Math.min(scratch.length, bytes.limit() - position);
            bytes.get(position, scratch, 0, length);
            target.write(scratch, 0, length);
        }
    }
}
