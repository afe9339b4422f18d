package io.argosy.wire.bulk;

import com.google.protobuf.CodedOutputStream;
import io.argosy.proto.v1.ProduceRequest;
import io.argosy.wire.batch.CompactBatchBuilder.SealedBatch;
import io.argosy.wire.grpc.DrainableMessageStream;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A {@code ProduceRequest} as the client encodes it, written directly from the batches' arrays into the network
 * buffers. The arrays can be reused once gRPC's {@code sendMessage} has returned.
 */
public final class OutboundProduceRequest {

    private final byte[] encodedPrefix;
    private final List<Part> parts;
    private final int sizeBytes;

    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    private record Part(byte[] encodedPrefix, SealedBatch batch) {}

    /**
     * Creates a request that sends the batches to one topic.
     *
     * @param correlation the correlation ID of the first batch; the other batches have consecutive IDs
     */
    public OutboundProduceRequest(long correlation, String topic, List<SealedBatch> batches) {
        byte[] name = topic.getBytes(StandardCharsets.UTF_8);
        this.encodedPrefix = toBytes(
                CodedOutputStream.computeUInt64Size(ProduceRequest.CORRELATION_FIELD_NUMBER, correlation)
                        + CodedOutputStream.computeByteArraySize(ProduceRequest.TOPIC_FIELD_NUMBER, name),
                out -> {
                    out.writeUInt64(ProduceRequest.CORRELATION_FIELD_NUMBER, correlation);
                    out.writeByteArray(ProduceRequest.TOPIC_FIELD_NUMBER, name);
                });
        this.parts = new ArrayList<>(batches.size());
        int size = encodedPrefix.length;
        for (SealedBatch batch : batches) {
            byte[] field = toBytes(
                    CodedOutputStream.computeTagSize(ProduceRequest.BATCHES_FIELD_NUMBER)
                            + CodedOutputStream.computeUInt32SizeNoTag(batch.sizeBytes()),
                    out -> {
                        out.writeTag(ProduceRequest.BATCHES_FIELD_NUMBER, 2);
                        out.writeUInt32NoTag(batch.sizeBytes());
                    });
            parts.add(new Part(field, batch));
            size += field.length + batch.sizeBytes();
        }
        this.sizeBytes = size;
    }

    private interface Fields {
        void writeTo(CodedOutputStream out) throws IOException;
    }

    private static byte[] toBytes(int sizeBytes, Fields fields) {
        byte[] target = new byte[sizeBytes];
        CodedOutputStream out = CodedOutputStream.newInstance(target);
        try {
            fields.writeTo(out);
            out.checkNoSpaceLeft();
        } catch (IOException e) {
            throw new AssertionError("a computed size was wrong", e);
        }
        return target;
    }

    public int sizeBytes() {
        return sizeBytes;
    }

    private void writeTo(OutputStream target) throws IOException {
        target.write(encodedPrefix);
        for (Part part : parts) {
            target.write(part.encodedPrefix);
            target.write(part.batch.headerAndMetadata());
            target.write(part.batch.bodies(), 0, part.batch.bodiesBytes());
        }
    }

    static final class Marshaller implements MethodDescriptor.Marshaller<OutboundProduceRequest> {

        @Override
        public InputStream stream(OutboundProduceRequest request) {
            return new DrainableMessageStream(request.sizeBytes(), request::writeTo);
        }

        @Override
        public OutboundProduceRequest parse(InputStream stream) {
            throw new UnsupportedOperationException("a client does not receive batches to store");
        }
    }
}
