package io.argosy.wire.grpc;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Exposes the array of a {@link ByteString}. {@code CRC32C} and output streams copy a read-only heap buffer before they
 * read it, and protobuf offers no other kind.
 */
public final class ByteStringArrayView extends ByteOutput {

    private ByteBuffer lastPart = ByteBuffer.allocate(0);

    private ByteStringArrayView() {}

    /** Returns a buffer that callers must not write to. It has an array if the bytes are stored in a single one. */
    public static ByteBuffer of(ByteString bytes) {
        ByteStringArrayView view = new ByteStringArrayView();
        try {
            UnsafeByteOperations.unsafeWriteTo(bytes, view);
        } catch (IOException e) {
            throw new AssertionError("this class does no I/O", e);
        }
        return view.lastPart.remaining() == bytes.size() ? view.lastPart : bytes.asReadOnlyByteBuffer();
    }

    @Override
    public void writeLazy(byte[] array, int offset, int length) {
        lastPart = ByteBuffer.wrap(array, offset, length).slice();
    }

    // Parts that arrive through the other methods may not be retained, so they lead to the read-only buffer.

    @Override
    public void writeLazy(ByteBuffer part) {}

    @Override
    public void write(byte part) {}

    @Override
    public void write(byte[] array, int offset, int length) {}

    @Override
    public void write(ByteBuffer part) {}
}
