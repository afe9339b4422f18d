package io.argosy.wire.bulk;

import static io.argosy.proto.v1.BulkGrpc.getProduceMethod;

import io.argosy.proto.v1.ProduceResponse;
import io.argosy.wire.bulk.OutboundProduceRequest.Marshaller;
import io.argosy.wire.grpc.IncomingMarshaller;
import io.grpc.MethodDescriptor;

/** The gRPC method descriptors of the {@code Bulk} streaming service, with custom marshallers for each side. */
public final class ProduceFetchRpcDescriptors {

    public static final MethodDescriptor<OutboundProduceRequest, ProduceResponse> CLIENT_SIDE_PRODUCE_METHOD =
            getProduceMethod().toBuilder(new Marshaller(), getProduceMethod().getResponseMarshaller())
                    .build();

    public static final MethodDescriptor<InboundProduceRequest, ProduceResponse> SERVER_SIDE_PRODUCE_METHOD =
            getProduceMethod().toBuilder(
                            new IncomingMarshaller<>(InboundProduceRequest::read),
                            getProduceMethod().getResponseMarshaller())
                    .build();

    private ProduceFetchRpcDescriptors() {}
}
