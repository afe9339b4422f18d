package io.argosy.wire.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** A gRPC marshaller that leaves messages as raw bytes, for requests that are forwarded or scanned without parsing. */
public final class RawBytesMarshaller implements MethodDescriptor.Marshaller<ByteString> {

    public static final RawBytesMarshaller INSTANCE = new RawBytesMarshaller();

    private RawBytesMarshaller() {}

    @Override
    public InputStream stream(ByteString message) {
        return new RawStream(message);
    }

    @Override
    public ByteString parse(InputStream stream) {
        if (stream instanceof RawStream raw && raw.isUnread()) {
            return raw.message;
        }
        try {
            // No other code references the array, so wrapping it is safe.
            return UnsafeByteOperations.unsafeWrap(AliasingMarshaller.readFully(stream));
        } catch (IOException e) {
            throw Status.INTERNAL
                    .withDescription("message could not be read")
                    .withCause(e)
                    .asRuntimeException();
        }
    }

    /** A stream that reports its length and writes directly into gRPC's buffers, without an intermediate copy. */
    private static final class RawStream extends InputStream implements Drainable, KnownLength {

        private static final InputStream EMPTY_STREAM = new ByteArrayInputStream(new byte[0]);

        private final ByteString message;
        private InputStream remainingInput;
        private boolean readStarted;

        RawStream(ByteString message) {
            this.message = message;
            this.remainingInput = message.newInput();
        }

        boolean isUnread() {
            return remainingInput != EMPTY_STREAM && !readStarted;
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            int size = remainingInput.available();
            if (size == message.size()) {
                ByteStringWriter.write(message, target);
            } else {
                remainingInput.transferTo(target);
            }
            remainingInput = EMPTY_STREAM;
            return size;
        }

        @Override
        public int read() throws IOException {
            readStarted = true;
            return remainingInput.read();
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            readStarted = true;
            return remainingInput.read(target, offset, length);
        }

        @Override
        public int available() throws IOException {
            return remainingInput.available();
        }
    }
}
