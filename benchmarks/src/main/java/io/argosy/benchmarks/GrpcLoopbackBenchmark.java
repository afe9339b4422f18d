package io.argosy.benchmarks;

import io.argosy.wire.grpc.PeerEndpoints;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures the throughput of a gRPC stream over loopback to a server that discards the data. This code is kept out of
 * the command class that calls it, so that the command class can be loaded without gRPC on the class path.
 */
final class GrpcLoopbackBenchmark {

    private static final int STREAM_MESSAGE_BYTES = 256 << 10;

    private GrpcLoopbackBenchmark() {}

    /** Returns the throughput in bytes per second of one stream whose client and server both run in this process. */
    static double bytesPerSecond(Duration time) throws Exception {
        MethodDescriptor<byte[], byte[]> method = MethodDescriptor.<byte[], byte[]>newBuilder()
                .setType(MethodDescriptor.MethodType.CLIENT_STREAMING)
                .setFullMethodName("limits/Stream")
                .setRequestMarshaller(new ByteArrayMarshaller())
                .setResponseMarshaller(new ByteArrayMarshaller())
                .build();
        AtomicLong received = new AtomicLong();
        Server server = PeerEndpoints.serverBuilder(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 2 * STREAM_MESSAGE_BYTES)
                .addService(ServerServiceDefinition.builder("limits")
                        .addMethod(
                                method, ServerCalls.asyncClientStreamingCall(response -> new Sink(received, response)))
                        .build())
                .build()
                .start();
        ManagedChannel channel = PeerEndpoints.channelBuilder(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), server.getPort()),
                        2 * STREAM_MESSAGE_BYTES)
                .build();
        try {
            ClientCall<byte[], byte[]> call = channel.newCall(method, CallOptions.DEFAULT);
            // The server counts the bytes, so the client has no use for the response.
            call.start(new ClientCall.Listener<>() {}, new Metadata());
            call.request(1);
            sendUnthrottled(call, Duration.ofSeconds(2));
            long before = received.get();
            long startNanos = System.nanoTime();
            sendUnthrottled(call, time);
            double rate = (received.get() - before) / ((System.nanoTime() - startNanos) / 1e9);
            call.halfClose();
            return rate;
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }

    private record Sink(AtomicLong received, StreamObserver<byte[]> response) implements StreamObserver<byte[]> {
        @Override
        public void onNext(byte[] message) {
            received.addAndGet(message.length);
        }

        @Override
        public void onError(Throwable failure) {
            // Nothing to do, because the sending side gets the same error.
        }

        @Override
        public void onCompleted() {
            response.onNext(new byte[0]);
            response.onCompleted();
        }
    }

    /** Sends as fast as flow control allows, for the given time. */
    private static void sendUnthrottled(ClientCall<byte[], byte[]> call, Duration time) {
        byte[] message = new byte[STREAM_MESSAGE_BYTES];
        long endNanos = System.nanoTime() + time.toNanos();
        while (System.nanoTime() - endNanos < 0) {
            if (call.isReady()) {
                call.sendMessage(message);
            } else {
                LockSupport.parkNanos(20_000);
            }
        }
    }

    private static final class ByteArrayMarshaller implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                return stream.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
