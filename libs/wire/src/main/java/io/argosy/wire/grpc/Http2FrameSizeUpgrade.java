package io.argosy.wire.grpc;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.handler.codec.AdaptiveCumulator;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Settings;
import io.grpc.netty.shaded.io.netty.util.internal.AdaptiveCalculator;

/**
 * Raises the HTTP/2 frame size (16 KiB by default) and the socket read size (64 KiB by default) of an inbound
 * connection to {@link #FRAME_BYTES}. A server does this only for authenticated callers, because Netty buffers a whole
 * frame before any message size limit applies.
 */
public final class Http2FrameSizeUpgrade {

    public static final int FRAME_BYTES = 256 << 10;

    /**
     * The most memory that one partly received HTTP/2 frame can keep allocated. Every socket read buffer that holds a
     * part of the frame stays allocated. The first and the last of those buffers can each hold almost a frame's worth
     * of other data, hence the factor of three.
     */
    public static final int PARTIAL_FRAME_MEMORY_BYTES_MAX = 3 * FRAME_BYTES;

    /**
     * Socket reads shorter than this are copied into one buffer, so that a slow sender cannot make the server retain a
     * whole read buffer for each byte.
     */
    private static final int ZERO_COPY_READ_BYTES_MIN = 4 << 10;

    private static final int DEFAULT_READ_BYTES_MAX = 64 << 10;

    private final Channel channel;
    private final Http2ConnectionHandler http2;

    // Only the connection's thread uses these fields.
    private AdaptiveCalculator readSizeCalculator = newReadSizeCalculator(DEFAULT_READ_BYTES_MAX);
    private boolean enabled;

    private Http2FrameSizeUpgrade(Channel channel, Http2ConnectionHandler http2) {
        this.channel = channel;
        this.http2 = http2;
    }

    /**
     * Prepares a connection so that large HTTP/2 frames can be enabled later. Must be called before
     * the connection's first read, after which Netty no longer lets the sizing of read buffers be replaced.
     */
    public static Http2FrameSizeUpgrade prepareConnection(Channel channel, Http2ConnectionHandler http2) {
        Http2FrameSizeUpgrade frames = new Http2FrameSizeUpgrade(channel, http2);
        channel.config().setRecvByteBufAllocator(frames.new ReadSizes());
        return frames;
    }

    /**
     * Lets the connection buffer large writes, once it is known to use gRPC. The other protocols have no flow control, so
     * only Netty's default watermarks stop a client that does not read.
     */
    public void allowLargeWrites() {
        channel.config().setWriteBufferWaterMark(NetworkBuffers.WRITE_BUFFER_WATER_MARKS);
    }

    /**
     * Raises the connection's maximum HTTP/2 frame size and socket read size. The connection must already have started
     * a gRPC call. May be called on any thread, and more than once.
     */
    public void enable() {
        enable(FRAME_BYTES);
    }

    /** Like {@link #enable()}, with larger socket reads, which need more than {@link #PARTIAL_FRAME_MEMORY_BYTES_MAX}. */
    public void enableForPeer() {
        enable(2 * FRAME_BYTES);
    }

    private void enable(int readBytesMax) {
        channel.eventLoop().execute(() -> {
            if (!enabled) {
                enabled = true;
                readSizeCalculator = newReadSizeCalculator(readBytesMax);
                announceLargeFrames(channel, http2);
            }
        });
    }

    /** Must be called on the connection's thread. Does nothing if the connection has closed. */
    static void announceLargeFrames(Channel channel, Http2ConnectionHandler http2) {
        ChannelHandlerContext context = channel.pipeline().context(http2);
        if (context != null) {
            http2.setCumulator(new AdaptiveCumulator(ZERO_COPY_READ_BYTES_MIN));
            // gRPC has no option for the frame size, but HTTP/2 allows a further SETTINGS frame at any time.
            var _ = http2.encoder()
                    .writeSettings(context, new Http2Settings().maxFrameSize(FRAME_BYTES), context.newPromise());
            context.flush();
        }
    }

    private static AdaptiveCalculator newReadSizeCalculator(int bytesMax) {
        return new AdaptiveCalculator(64, 2 << 10, bytesMax);
    }

    /**
     * Sizes a connection's socket read buffers according to its recent traffic, as Netty's default allocator does, but
     * with a maximum size that can be raised later.
     */
    private final class ReadSizes extends DefaultMaxMessagesRecvByteBufAllocator {

        ReadSizes() {
            super(channel.metadata().defaultMaxMessagesPerRead());
        }

        @Override
        @SuppressWarnings("deprecation") // Netty's interface returns the deprecated type.
        public Handle newHandle() {
            return new MaxMessageHandle() {
                @Override
                public int guess() {
                    return readSizeCalculator.nextSize();
                }

                @Override
                public void lastBytesRead(int bytes) {
                    if (bytes == attemptedBytesRead()) {
                        readSizeCalculator.record(bytes);
                    }
                    super.lastBytesRead(bytes);
                }

                @Override
                public void readComplete() {
                    readSizeCalculator.record(totalBytesRead());
                }
            };
        }
    }
}
