package io.argosy.broker.protocol.rocketmq;

import io.argosy.proto.v1.ClientReport;
import io.argosy.proto.v1.ClientReportAck;
import io.argosy.proto.v1.RelayGrpc;
import io.argosy.proto.v1.RelayRequest;
import io.argosy.proto.v1.RelayResponse;
import io.argosy.wire.grpc.MarshallerOverrides;
import io.argosy.wire.grpc.PeerChannels;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * The gRPC connection to another replica's peer port. All streams that forward client calls to that replica share it.
 */
record RelayConnection(PeerChannels channels, InetSocketAddress address) {

    private static final MethodDescriptor<RelayRequest, RelayResponse> FORWARD_METHOD =
            MarshallerOverrides.withAliasingMarshaller(RelayGrpc.getForwardMethod());

    private static final Duration CLIENT_REPORT_TIMEOUT = Duration.ofSeconds(2);

    /** gRPC's buffer per stream before backpressure. The default of 32 KiB would stall every 32 1-KiB messages. */
    private static final int READY_THRESHOLD_BYTES = 256 << 10;

    /** Authenticates the connection before the first stream needs it, and again after a disconnect. */
    void keepAuthenticated() {
        var _ = channels.authenticatedChannel(address);
    }

    /** Returns a stream that is not started yet, once the connection is authenticated. */
    CompletableFuture<ClientCall<RelayRequest, RelayResponse>> newStream() {
        return channels.authenticatedChannel(address)
                .thenApply(channel -> channel.newCall(
                        FORWARD_METHOD, CallOptions.DEFAULT.withOnReadyThreshold(READY_THRESHOLD_BYTES)));
    }

    CompletableFuture<ClientReportAck> sendClientReport(ClientReport report) {
        return channels.call(address, RelayGrpc.getReportClientsMethod(), report, CLIENT_REPORT_TIMEOUT);
    }
}
