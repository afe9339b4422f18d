package io.argosy.client.internal;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.QueryRouteRequest;
import io.argosy.proto.v2.QueryRouteResponse;
import io.argosy.proto.v2.Status;
import io.argosy.wire.grpc.IncomingMarshaller;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.util.Arrays;

/**
 * The unparsed response to a topic route query. A route lists up to 65,536 queues, and parsing it can block a network
 * thread for 50 ms or more. Most responses equal the previous one, so the client compares the bytes and parses only if
 * they differ.
 */
final class RawRouteResponse {

    static final MethodDescriptor<QueryRouteRequest, RawRouteResponse> METHOD =
            MessagingServiceGrpc.getQueryRouteMethod().toBuilder(
                            MessagingServiceGrpc.getQueryRouteMethod().getRequestMarshaller(),
                            new IncomingMarshaller<>(RawRouteResponse::new))
                    .build();

    private final byte[] bytes;
    private final Status status;

    private RawRouteResponse(byte[] bytes) throws IOException {
        this.bytes = bytes;
        this.status = status(CodedInputStream.newInstance(bytes));
    }

    private static Status status(CodedInputStream in) throws IOException {
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (WireFormat.getTagFieldNumber(tag) == QueryRouteResponse.STATUS_FIELD_NUMBER) {
                return Status.parseFrom(in.readByteBuffer());
            }
            in.skipField(tag);
        }
        return Status.getDefaultInstance();
    }

    Status status() {
        return status;
    }

    boolean hasSameBytes(RawRouteResponse other) {
        return Arrays.equals(bytes, other.bytes);
    }

    QueryRouteResponse parse() {
        try {
            return QueryRouteResponse.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("route cannot be read", e);
        }
    }
}
