package io.argosy.wire.grpc;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;

/** A receive-only gRPC marshaller that copies each message into one array and passes the array to a custom parser. */
public final class IncomingMarshaller<T> implements MethodDescriptor.Marshaller<T> {

    private final Parser<T> parser;

    /** Parses a message from an array, and may keep the array. */
    public interface Parser<T> {
        T parse(byte[] bytes) throws IOException;
    }

    public IncomingMarshaller(Parser<T> parser) {
        this.parser = parser;
    }

    @Override
    public InputStream stream(T message) {
        throw new UnsupportedOperationException("this side only receives such messages");
    }

    @Override
    public T parse(InputStream stream) {
        try {
            return parser.parse(AliasingMarshaller.readFully(stream));
        } catch (IOException e) {
            throw Status.INTERNAL
                    .withDescription("Invalid protobuf byte sequence: " + e.getMessage())
                    .withCause(e)
                    .asRuntimeException();
        }
    }
}
