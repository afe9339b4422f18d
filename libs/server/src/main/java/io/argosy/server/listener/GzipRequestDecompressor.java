package io.argosy.server.listener;

import io.argosy.wire.protocol.ClientHeaders;
import io.grpc.Context;
import io.grpc.Decompressor;
import io.grpc.DecompressorRegistry;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Decompresses requests that a client sends with {@code grpc-encoding: gzip}. A request of an unauthenticated caller
 * may have at most 64 KiB when decompressed. All other callers are limited by a {@link DecompressionRateLimiter}.
 *
 * <p>gRPC does not tell a decompressor which call it works for, but it reads the decompressed stream in the call's
 * context. This class is therefore also a stream tracer, which adds a holder for the caller's identity to that context.
 */
final class GzipRequestDecompressor extends ServerStreamTracer.Factory implements Decompressor {

    private static final String GZIP = "gzip";
    private static final Metadata.Key<String> ENCODING_HEADER = ClientHeaders.headerKey("grpc-encoding");
    private static final Context.Key<CallerHolder> CALLER_CONTEXT_KEY = Context.key("argosy-gzip-caller");
    private static final ServerStreamTracer NO_OP_TRACER = new ServerStreamTracer() {};

    private final DecompressionRateLimiter rateLimiter = new DecompressionRateLimiter(System::nanoTime);

    private record Caller(String user, ClientConnection connection) {}

    private static final class CallerHolder extends ServerStreamTracer {

        volatile Optional<Caller> admittedCaller = Optional.empty();

        @Override
        public Context filterContext(Context context) {
            return context.withValue(CALLER_CONTEXT_KEY, this);
        }
    }

    static NettyServerBuilder install(NettyServerBuilder builder) {
        GzipRequestDecompressor gzip = new GzipRequestDecompressor();
        return builder.addStreamTracerFactory(gzip)
                .decompressorRegistry(DecompressorRegistry.getDefaultInstance().with(gzip, true));
    }

    /**
     * Lifts the 64 KiB limit on the decompressed size of the current gRPC call's requests. A rate limit applies
     * instead: that of the user, or of the connection if the user is empty. Call this only while the call is starting.
     */
    static void liftSizeLimit(String user, ClientConnection connection) {
        CallerHolder slot = CALLER_CONTEXT_KEY.get();
        if (slot != null) {
            slot.admittedCaller = Optional.of(new Caller(user, connection));
        }
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return GZIP.equals(headers.get(ENCODING_HEADER)) ? new CallerHolder() : NO_OP_TRACER;
    }

    @Override
    public String getMessageEncoding() {
        return GZIP;
    }

    @Override
    public InputStream decompress(InputStream compressed) throws IOException {
        return new LimitedStream(compressed.available(), new GZIPInputStream(compressed));
    }

    private final class LimitedStream extends InputStream {

        private final int compressedBytes;
        private final InputStream in;
        private @Nullable Caller caller;
        private long bytesMax;
        private long decompressedBytes;

        LimitedStream(int compressedBytes, InputStream in) {
            this.compressedBytes = compressedBytes;
            this.in = in;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            if (bytesMax == 0) {
                caller = Optional.ofNullable(CALLER_CONTEXT_KEY.get())
                        .flatMap(slot -> slot.admittedCaller)
                        .orElse(null);
                bytesMax = caller == null
                        ? ClientListenerFactory.INITIAL_WINDOW_MESSAGE_BYTES_MAX
                        : rateLimiter.allowedBytes(caller.user, caller.connection, compressedBytes);
            }
            int read = in.read(target, offset, length);
            decompressedBytes += Math.max(0, read);
            if (decompressedBytes > bytesMax) {
                throw Status.RESOURCE_EXHAUSTED
                        .withDescription(
                                caller == null
                                        ? "a request of this size needs a valid access key"
                                        : DecompressionRateLimiter.LIMIT_EXCEEDED_TEXT)
                        .asRuntimeException();
            }
            return read;
        }

        /**
         * Counts the decompressed bytes against the caller's rate limit. This also covers invalid requests, because
         * gRPC closes the stream whether or not it could parse the request.
         */
        @Override
        public void close() throws IOException {
            if (caller != null) {
                rateLimiter.recordDecompressedBytes(caller.user, caller.connection, compressedBytes, decompressedBytes);
                caller = null;
            }
            in.close();
        }
    }
}
