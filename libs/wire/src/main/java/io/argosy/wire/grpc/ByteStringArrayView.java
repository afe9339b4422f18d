package io.argosy.wire.grpc;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Exposes the backing array of a {@link ByteString}, to avoid a copy. Protobuf itself offers only read-only buffers,
 * which {@code CRC32C} and output streams copy before they read them.
 */
public final class ByteStringArrayView extends ByteOutput {

    private ByteBuffer lastWrittenFragment = ByteBuffer.allocate(0);

    private ByteStringArrayView() {}

    /**
     * Returns the bytes as a buffer that callers must not modify. If the bytes are stored in a single array, the buffer
     * exposes that array.
     */
    public static ByteBuffer of(ByteString bytes) {
        ByteStringArrayView view = new ByteStringArrayView();
        try {
            UnsafeByteOperations.unsafeWriteTo(bytes, view);
        } catch (IOException e) {
            throw new AssertionError("this class does no I/O", e);
        }
        return view.lastWrittenFragment.remaining() == bytes.size()
                ? view.lastWrittenFragment
                : bytes.asReadOnlyByteBuffer();
    }

    @Override
    public void writeLazy(byte[] array, int offset, int length) {
        lastWrittenFragment = ByteBuffer.wrap(array, offset, length).slice();
    }

    // This callback and the three below do nothing, because protobuf does not pass them an array that may be kept. In
    // that case, of() falls back to a read-only buffer.

    @Override
    public void writeLazy(ByteBuffer part) {}

    @Override
    public void write(byte part) {}

    @Override
    public void write(byte[] array, int offset, int length) {}

    @Override
    public void write(ByteBuffer part) {}
}
