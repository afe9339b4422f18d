package io.argosy.server.remoting;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/** Copies a {@link ByteString} into a network buffer. Its {@code asReadOnlyByteBuffer} would first copy the parts into one array. */
final class ByteBufOutput extends ByteOutput {

    private final ByteBuf target;

    private ByteBufOutput(ByteBuf target) {
        this.target = target;
    }

    static void append(ByteString bytes, ByteBuf target) {
        try {
            UnsafeByteOperations.unsafeWriteTo(bytes, new ByteBufOutput(target.ensureWritable(bytes.size())));
        } catch (IOException e) {
            throw new UncheckedIOException(e); // Cannot happen: the target is in memory.
        }
    }

    @Override
    public void write(byte value) {
        target.writeByte(value);
    }

    @Override
    public void write(byte[] value, int offset, int length) {
        target.writeBytes(value, offset, length);
    }

    @Override
    public void write(ByteBuffer value) {
        target.writeBytes(value);
    }

    @Override
    public void writeLazy(byte[] value, int offset, int length) {
        write(value, offset, length);
    }

    @Override
    public void writeLazy(ByteBuffer value) {
        write(value);
    }
}
