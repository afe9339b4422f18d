package io.argosy.broker.protocol.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.argosy.broker.protocol.kafka.WireType.Field;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.util.ReferenceCounted;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Encodes one response. Record batches are not copied: the frame refers to their buffers and files. */
final class ResponseEncoder {
    /** Limits a response without its records, because a small request can ask for one large value many times. */
    static final int FIELD_BYTES_MAX = 16 << 20;

    /** Record batches that belong at a position between the other fields. */
    private record Insertion(int position, OutgoingBytes records) {}

    private final ByteBuf out;
    private final int version;
    private final boolean flexible;
    private final List<Insertion> insertions = new ArrayList<>();

    private ResponseEncoder(ByteBuf out, int version, boolean flexible) {
        this.out = out;
        this.version = version;
        this.flexible = flexible;
    }

    /**
     * Returns the frame with its size, which the caller must release.
     *
     * @throws InvalidFrameException if the response or one of its strings is too large
     */
    static <R> OutgoingBytes encode(
            KafkaApi<?, R> api, int requestedVersion, int correlationId, R response, ByteBufAllocator allocator) {
        int version = api.supports(requestedVersion) ? requestedVersion : 0;
        ByteBuf out = allocator.ioBuffer();
        try {
            var encoder = new ResponseEncoder(out, version, api.isFlexible(version));
            out.writeInt(0).writeInt(correlationId);
            // The header of ApiVersions never has tagged fields, because the client does not know the versions yet.
            if (encoder.flexible && api.key != ApiVersions.API.key) {
                out.writeByte(0);
            }
            encoder.write(api.response, response);
            OutgoingBytes frame = encoder.withRecords();
            out.setInt(0, frame.sizeBytes() - Integer.BYTES);
            return frame;
        } finally {
            out.release();
        }
    }

    private OutgoingBytes withRecords() {
        if (insertions.isEmpty()) {
            return OutgoingBytes.of(out.retain());
        }
        List<ReferenceCounted> parts = new ArrayList<>();
        for (Insertion insertion : insertions) {
            parts.add(out.readRetainedSlice(insertion.position() - out.readerIndex()));
            parts.addAll(insertion.records().retainedParts());
        }
        parts.add(out.retainedSlice());
        return new OutgoingBytes(parts);
    }

    private void write(WireType type, Object value) {
        if (type instanceof WireType.Struct struct) {
            writeStruct(struct, value);
        } else if (type instanceof WireType.Array array) {
            List<?> elements = (List<?>) value;
            writeLength(type, elements.size());
            for (Object element : elements) {
                write(array.element(), element);
            }
        } else {
            writeScalar((WireType.Scalar) type, value);
        }
        if (out.writerIndex() > FIELD_BYTES_MAX) {
            throw new InvalidFrameException("the response would have more than " + FIELD_BYTES_MAX + " bytes");
        }
    }

    private void writeScalar(WireType.Scalar type, Object value) {
        switch (type) {
            case BOOLEAN -> out.writeBoolean((Boolean) value);
            case INT8 -> out.writeByte((Byte) value);
            case INT16 -> out.writeShort((Short) value);
            case INT32 -> out.writeInt((Integer) value);
            case INT64 -> out.writeLong((Long) value);
            case FLOAT64 -> out.writeDouble((Double) value);
            case ERROR -> out.writeShort(((KafkaError) value).code());
            case ID ->
                out.writeLong(((UUID) value).getMostSignificantBits())
                        .writeLong(((UUID) value).getLeastSignificantBits());
            case STRING -> {
                byte[] bytes = ((String) value).getBytes(UTF_8);
                if (bytes.length > Short.MAX_VALUE) {
                    throw new InvalidFrameException("a string of the response would have " + bytes.length + " bytes");
                }
                writeLength(type, bytes.length);
                out.writeBytes(bytes);
            }
            case BYTES -> {
                ByteString bytes = (ByteString) value;
                writeLength(type, bytes.size());
                out.writeBytes(bytes.asReadOnlyByteBuffer());
            }
            case RECORDS -> {
                OutgoingBytes records = (OutgoingBytes) value;
                writeLength(type, records.sizeBytes());
                if (records.sizeBytes() > 0) {
                    insertions.add(new Insertion(out.writerIndex(), records));
                }
            }
        }
    }

    private void writeStruct(WireType.Struct struct, Object record) {
        int taggedCount = 0;
        for (Field field : struct.fields()) {
            if (field.tag() < 0 && field.isIn(version)) {
                Object value = field.valueIn(record);
                if (version >= field.nullSince() && field.type() instanceof WireType.Struct) {
                    out.writeByte(value == null ? -1 : 1);
                    if (value != null) {
                        write(field.type(), value);
                    }
                } else if (value == null && field.nullSince() != Integer.MAX_VALUE) {
                    writeLength(field.type(), version >= field.nullSince() ? -1 : 0);
                } else {
                    write(field.type(), requireNonNull(value, field.accessor().getName()));
                }
            } else if (taggedValue(field, record) != null) {
                taggedCount++;
            }
        }
        if (flexible) {
            writeVarint(taggedCount);
        }
        if (taggedCount > 0) {
            struct.fields().forEach(field -> writeTagged(field, record));
        }
    }

    private @Nullable Object taggedValue(Field field, Object record) {
        Object value = field.tag() >= 0 && field.isIn(version) ? field.valueIn(record) : null;
        return value instanceof List<?> list && list.isEmpty() ? null : value;
    }

    private void writeTagged(Field field, Object record) {
        Object value = taggedValue(field, record);
        if (value != null) {
            ByteBuf content = Unpooled.buffer();
            new ResponseEncoder(content, version, true).write(field.type(), value);
            writeVarint(field.tag());
            writeVarint(content.readableBytes());
            out.writeBytes(content);
        }
    }

    private void writeLength(WireType type, int length) {
        if (flexible) {
            writeVarint(length + 1);
        } else if (type == WireType.Scalar.STRING) {
            out.writeShort(length);
        } else {
            out.writeInt(length);
        }
    }

    private void writeVarint(int value) {
        int rest = value;
        for (; rest >= 0x80; rest >>>= 7) {
            out.writeByte(rest | 0x80);
        }
        out.writeByte(rest);
    }
}
