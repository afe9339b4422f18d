package io.argosy.wire.grpc;

import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.PooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.WriteBufferWaterMark;

/**
 * Configures the Netty buffer pool and write buffer limits for gRPC connections that carry message batches.
 *
 * <p>gRPC's own pool allocates memory in chunks of 2 MiB and frees a chunk as soon as it is empty. With messages of 1
 * MiB, that pool would allocate and zero direct memory all the time.
 */
public final class NetworkBuffers {

    private static final int PAGE_BYTES = 8 << 10;

    /** The base-2 logarithm of the pages per chunk of Netty's buffer pool, which gives chunks of 16 MiB. */
    private static final int CHUNK_ORDER = 11;

    /**
     * The maximum number of arenas (independently locked sub-pools) in Netty's buffer pool. It is low because each
     * arena in use keeps at least 16 MiB of memory allocated.
     */
    private static final int ARENAS_MAX = 4;

    private static final ByteBufAllocator POOL = newPool();

    /**
     * Netty's write buffer watermarks, raised for throughput. HTTP/2 passes at most the high watermark to the socket at
     * a time, and Netty's default is only 64 KiB.
     */
    static final WriteBufferWaterMark WRITE_BUFFER_WATER_MARKS = new WriteBufferWaterMark(256 << 10, 512 << 10);

    private NetworkBuffers() {}

    private static ByteBufAllocator newPool() {
        // Use a quarter of Netty's default number of arenas (sub-pools). That default is two per core, or fewer if
        // direct memory is scarce.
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
                .withOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WRITE_BUFFER_WATER_MARKS);
    }

    public static NettyServerBuilder configure(NettyServerBuilder listener) {
        return listener.withChildOption(ChannelOption.ALLOCATOR, POOL);
    }
}
