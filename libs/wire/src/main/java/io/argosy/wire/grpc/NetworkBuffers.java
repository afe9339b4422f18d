package io.argosy.wire.grpc;

import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.PooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.WriteBufferWaterMark;

/**
 * The buffer pool and the write size of connections that carry batches.
 *
 * <p>gRPC's own pool has chunks of 2 MiB and frees a chunk as soon as it is empty. With messages of 1 MiB it therefore
 * allocates and zeroes direct memory all the time.
 */
public final class NetworkBuffers {

    private static final int PAGE_BYTES = 8 << 10;

    /**
     * The base-2 logarithm of the number of pages in one chunk of Netty's buffer pool, which gives chunks of 16 MiB.
     */
    private static final int CHUNK_ORDER = 11;

    /** The maximum number of arenas in Netty's buffer pool. It is low because each arena in use retains one chunk. */
    private static final int ARENAS_MAX = 4;

    private static final ByteBufAllocator POOL = newPool();

    /**
     * Netty's write buffer watermarks. HTTP/2 passes at most the high watermark to the socket at a time, and Netty's
     * default is only 64 KiB.
     */
    private static final WriteBufferWaterMark WRITE_MARKS = new WriteBufferWaterMark(256 << 10, 512 << 10);

    private NetworkBuffers() {}

    private static ByteBufAllocator newPool() {
        // Netty's default has two arenas for each core, and fewer if direct memory is scarce.
        int arenas = Math.min(ARENAS_MAX, PooledByteBufAllocator.defaultNumDirectArena() / 4);
        if (arenas == 0) {
            return PooledByteBufAllocator.DEFAULT;
        }
        return new PooledByteBufAllocator(
                PooledByteBufAllocator.defaultPreferDirect(),
                1,
                arenas,
                PAGE_BYTES,
                CHUNK_ORDER,
                PooledByteBufAllocator.defaultSmallCacheSize(),
                PooledByteBufAllocator.defaultNormalCacheSize(),
                PooledByteBufAllocator.defaultUseCacheForAllThreads());
    }

    public static NettyChannelBuilder configure(NettyChannelBuilder channel) {
        return channel.withOption(ChannelOption.ALLOCATOR, POOL)
                .withOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WRITE_MARKS);
    }

    public static NettyServerBuilder configure(NettyServerBuilder listener) {
        return listener.withChildOption(ChannelOption.ALLOCATOR, POOL);
    }
}
