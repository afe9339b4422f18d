package io.argosy.wire.bulk;

import com.google.protobuf.CodedInputStream;
import io.argosy.proto.v1.ProduceRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A {@code ProduceRequest} as the broker decodes it. The batches stay in the request's byte array, which the receiver
 * owns.
 *
 * @param bytes the whole encoded request
 * @param correlationId the correlation ID of the first batch; the other batches have consecutive IDs
 * @param batches the batches in the order in which they must be stored
 */
@SuppressWarnings("ArrayRecordComponent") // The request is not copied, and instances are never compared.
public record InboundProduceRequest(byte[] bytes, long correlationId, String topic, List<BatchRange> batches) {

    public static final int BATCHES_MAX = 1024;

    public record BatchRange(int offset, int sizeBytes) {}

    static InboundProduceRequest read(byte[] bytes) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(bytes);
        long correlation = 0;
        String topic = "";
        List<BatchRange> batches = new ArrayList<>(1);
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag >>> 3) {
                case ProduceRequest.CORRELATION_FIELD_NUMBER -> correlation = in.readUInt64();
                case ProduceRequest.TOPIC_FIELD_NUMBER -> topic = in.readStringRequireUtf8();
                case ProduceRequest.BATCHES_FIELD_NUMBER -> {
                    int sizeBytes = in.readRawVarint32();
                    if (batches.size() <= BATCHES_MAX) {
                        batches.add(new BatchRange(in.getTotalBytesRead(), sizeBytes));
                    }
                    in.skipRawBytes(sizeBytes);
                }
                default -> in.skipField(tag);
            }
        }
        if (batches.isEmpty() || batches.size() > BATCHES_MAX) {
            throw new IOException("a request has 1 to " + BATCHES_MAX + " batches, not " + batches.size());
        }
        return new InboundProduceRequest(bytes, correlation, topic, batches);
    }
}
