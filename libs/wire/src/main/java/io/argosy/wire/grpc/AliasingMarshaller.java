package io.argosy.wire.grpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import java.io.IOException;
import java.io.InputStream;

/**
 * Parses a protobuf message so that every {@code ByteString} in it is a view of one shared array. A payload is then
 * copied only once, from the network buffer. In exchange, retaining any such field retains the whole array.
 */
public final class AliasingMarshaller<T extends Message> implements MethodDescriptor.PrototypeMarshaller<T> {

    private final T prototype;
    private final MethodDescriptor.Marshaller<T> encoder;

    public AliasingMarshaller(T prototype) {
        this.prototype = prototype;
        this.encoder = ProtoUtils.marshaller(prototype);
    }

    @Override
    public InputStream stream(T message) {
        return encoder.stream(message);
    }

    @Override
    @SuppressWarnings("unchecked") // The prototype's parser returns messages of the prototype's class.
    public T parse(InputStream stream) {
        try {
            // Wrap the array in a ByteString, because protobuf returns views instead of copies only for input that it
            // knows to be immutable.
            CodedInputStream in =
                    UnsafeByteOperations.unsafeWrap(readFully(stream)).newCodedInput();
            in.enableAliasing(true);
            T message = (T) prototype.getParserForType().parseFrom(in);
            in.checkLastTagWas(0);
            return message;
        } catch (InvalidProtocolBufferException e) {
            throw Status.INTERNAL
                    .withDescription("Invalid protobuf byte sequence")
                    .withCause(e)
                    .asRuntimeException();
        } catch (IOException e) {
            throw Status.INTERNAL
                    .withDescription("message could not be read")
                    .withCause(e)
                    .asRuntimeException();
        }
    }

    /** Reads a whole message into an array, with a single copy if gRPC knows its length. */
    public static byte[] readFully(InputStream stream) throws IOException {
        if (!(stream instanceof KnownLength)) {
            return stream.readAllBytes();
        }
        byte[] bytes = new byte[stream.available()];
        int read = stream.readNBytes(bytes, 0, bytes.length);
        if (read != bytes.length) {
            throw new IOException("message of " + bytes.length + " bytes ended after " + read);
        }
        return bytes;
    }

    @Override
    public T getMessagePrototype() {
        return prototype;
    }

    @Override
    @SuppressWarnings("unchecked") // The prototype is an instance of T.
    public Class<T> getMessageClass() {
        return (Class<T>) prototype.getClass();
    }
}
