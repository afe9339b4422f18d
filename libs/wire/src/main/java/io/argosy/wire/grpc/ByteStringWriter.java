package io.argosy.wire.grpc;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/** Writes a {@link ByteString} to a trusted stream. {@link ByteString#writeTo} would first copy it into a new array. */
public final class ByteStringWriter extends ByteOutput {

    /** Small enough to stay in the processor's cache. */
    private static final ThreadLocal<byte[]> TRANSFER_BUFFER = ThreadLocal.withInitial(() -> new byte[16 << 10]);

    private final OutputStream target;

    private ByteStringWriter(OutputStream target) {
        this.target = target;
    }

    /** @param target must neither modify nor keep the arrays that it is given */
    public static void write(ByteString bytes, OutputStream target) throws IOException {
        UnsafeByteOperations.unsafeWriteTo(bytes, new ByteStringWriter(target));
    }

    @Override
    public void write(byte value) throws IOException {
        target.write(value);
    }

    @Override
    public void write(byte[] array, int offset, int length) throws IOException {
        target.write(array, offset, length);
    }

    @Override
    public void write(ByteBuffer part) throws IOException {
        ByteBufferWriter.write(part, target, TRANSFER_BUFFER.get());
    }

    @Override
    public void writeLazy(byte[] array, int offset, int length) throws IOException {
        write(array, offset, length);
    }

    @Override
    public void writeLazy(ByteBuffer part) throws IOException {
        write(part);
    }
}
