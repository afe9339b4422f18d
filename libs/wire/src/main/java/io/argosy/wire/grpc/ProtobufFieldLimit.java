package io.argosy.wire.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number of objects that parsing a protobuf request creates. An empty nested message has two bytes on the
 * wire and about fifty in memory, so the size limit of a request does not protect the heap. The check reads the bytes
 * without creating objects.
 */
public final class ProtobufFieldLimit {

    /** The maximum number of strings, nested messages and list elements in one request. */
    public static final int FIELDS_MAX = 500_000;

    /** The error message for a request that has more protobuf fields than allowed. */
    public static final String LIMIT_EXCEEDED_TEXT =
            "the request has more than " + FIELDS_MAX + " fields; split it into smaller requests";

    /** Requests up to this size are not checked, because they are too small to exceed the field limit. */
    private static final int UNCHECKED_BYTES_MAX = 64 << 10;

    /** An unknown field counts this many times, because the parser creates a map entry and five lists for it. */
    private static final int UNKNOWN_FIELD_WEIGHT = 8;

    private static final int DEPTH_MAX = 100;

    private ProtobufFieldLimit() {}

    /** Returns whether the request has too many fields. Malformed bytes are left for the parser to reject. */
    public static boolean isExceeded(Descriptor type, ByteString request) {
        if (request.size() <= UNCHECKED_BYTES_MAX) {
            return false;
        }
        Counter counter = new Counter(request.newCodedInput());
        try {
            counter.countFields(type, 0);
            return counter.fieldCount > FIELDS_MAX;
        } catch (IOException malformed) {
            return false; // Leave the error to the parser, which stops at the same byte, still within the limit.
        }
    }

    /**
     * Returns a copy of the gRPC service that rejects requests with too many fields before parsing them. Methods that
     * take unparsed bytes are unchanged.
     */
    public static ServerServiceDefinition applyTo(ServerServiceDefinition service) {
        List<? extends ServerMethodDefinition<?, ?>> methods =
                service.getMethods().stream().map(method -> applyTo(method)).toList();
        return MarshallerOverrides.withMethods(service, methods);
    }

    private static <Q, A> ServerMethodDefinition<Q, A> applyTo(ServerMethodDefinition<Q, A> method) {
        MethodDescriptor<Q, A> descriptor = method.getMethodDescriptor();
        if (descriptor.getRequestMarshaller() instanceof PrototypeMarshaller<Q> requests
                && requests.getMessagePrototype() instanceof Message prototype) {
            return ServerMethodDefinition.create(
                    descriptor.toBuilder(
                                    new CheckingMarshaller<>(requests, prototype.getDescriptorForType()),
                                    descriptor.getResponseMarshaller())
                            .build(),
                    method.getServerCallHandler());
        }
        return method;
    }

    private record CheckingMarshaller<T>(PrototypeMarshaller<T> parser, Descriptor type)
            implements PrototypeMarshaller<T> {

        @Override
        public @Nullable T getMessagePrototype() {
            return parser.getMessagePrototype();
        }

        @Override
        public Class<T> getMessageClass() {
            return parser.getMessageClass();
        }

        @Override
        public InputStream stream(T message) {
            return parser.stream(message);
        }

        @Override
        public T parse(InputStream stream) {
            ByteString request = RawBytesMarshaller.INSTANCE.parse(stream);
            if (isExceeded(type, request)) {
                throw Status.INVALID_ARGUMENT
                        .withDescription(LIMIT_EXCEEDED_TEXT)
                        .asRuntimeException();
            }
            return parser.parse(RawBytesMarshaller.INSTANCE.stream(request));
        }
    }

    private static final class Counter {

        private final CodedInputStream in;
        private long fieldCount;

        Counter(CodedInputStream in) {
            this.in = in;
        }

        /**
         * Counts the fields of one protobuf message, including its nested messages.
         *
         * @param type the message type, or null inside a protobuf group, whose fields all count as unknown
         */
        void countFields(@Nullable Descriptor type, int depth) throws IOException {
            if (depth > DEPTH_MAX) {
                throw new IOException("messages are nested too deeply");
            }
            while (fieldCount <= FIELDS_MAX) {
                int tag = in.readTag();
                int wireType = WireFormat.getTagWireType(tag);
                if (tag == 0 || wireType == WireFormat.WIRETYPE_END_GROUP) {
                    return;
                }
                FieldDescriptor field = type == null ? null : type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
                if (wireType == WireFormat.WIRETYPE_START_GROUP) {
                    fieldCount += UNKNOWN_FIELD_WEIGHT;
                    countFields(null, depth + 1);
                } else if (field == null || wireType != field.getLiteType().getWireType()) {
                    fieldCount += UNKNOWN_FIELD_WEIGHT; // A packed repeated field is counted here too.
                    in.skipField(tag);
                } else if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                    fieldCount++;
                    int outer = in.pushLimit(in.readRawVarint32());
                    countFields(field.getMessageType(), depth + 1);
                    in.popLimit(outer);
                } else {
                    fieldCount += field.isRepeated() || wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED ? 1 : 0;
                    in.skipField(tag);
                }
            }
        }
    }
}
