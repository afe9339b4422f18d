package io.argosy.broker.state.records;

import static io.argosy.broker.state.records.InvalidBatchException.require;
import static io.argosy.broker.state.records.RecordCodec.take;

import java.nio.ByteBuffer;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;
import net.jpountz.xxhash.XXHash32;
import net.jpountz.xxhash.XXHashFactory;

/**
 * Decodes one LZ4 frame of independent blocks. The library's stream would allocate twice the declared block size, which
 * is 4 MiB even in the smallest batches of some clients.
 */
final class Lz4FrameDecoder {
    private static final int MAGIC = 0x184d2204;

    /** Version 1 with independent blocks. Kafka's Java client cannot read dependent ones. */
    private static final int REQUIRED_FLAGS = 0x60;

    private static final int BLOCK_CHECKSUM_FLAG = 0x10;
    private static final int CONTENT_SIZE_FLAG = 0x08;
    private static final int CONTENT_CHECKSUM_FLAG = 0x04;
    private static final int OPTIONAL_FLAGS = BLOCK_CHECKSUM_FLAG | CONTENT_SIZE_FLAG | CONTENT_CHECKSUM_FLAG;

    private static final int USUAL_BLOCK_BYTES = 64 << 10;
    private static final int USUAL_RATIO_MAX = 16;

    /** The format cannot compress better than this. */
    private static final int RATIO_MAX = 255;

    // The pure Java implementations check all bounds.
    private static final LZ4SafeDecompressor BLOCKS = LZ4Factory.safeInstance().safeDecompressor();
    private static final XXHash32 HASH = XXHashFactory.safeInstance().hash32();

    private Lz4FrameDecoder() {}

    /** @param source little endian, with an array */
    static void decode(ByteBuffer source, DecompressionBuffer target) {
        require(source.getInt() == MAGIC, "the LZ4 data is not a frame");
        int flags = source.get();
        require(
                (flags & ~OPTIONAL_FLAGS) == REQUIRED_FLAGS,
                "an LZ4 frame must have independent blocks and no dictionary");
        int blockSizeCode = source.get();
        require((blockSizeCode & ~0x30) == 0x40, "the LZ4 frame has an invalid block size");
        int blockBytesMax = USUAL_BLOCK_BYTES << (2 * ((blockSizeCode >> 4) & 3));
        long declaredBytes = (flags & CONTENT_SIZE_FLAG) == 0 ? 0 : source.getLong();
        int headerHash = hashOf(source.slice(Integer.BYTES, source.position() - Integer.BYTES));
        require(source.get() == (byte) (headerHash >> 8), "the LZ4 header has a wrong checksum");
        for (int length = source.getInt(); length != 0; length = source.getInt()) {
            ByteBuffer block = take(source, length & Integer.MAX_VALUE);
            require(block.limit() > 0 && block.limit() <= blockBytesMax, "an LZ4 block has an invalid size");
            require(
                    (flags & BLOCK_CHECKSUM_FLAG) == 0 || source.getInt() == hashOf(block),
                    "an LZ4 block has a wrong checksum");
            if (length < 0) {
                target.put(block, block.limit());
            } else {
                decodeBlock(block, Math.min(blockBytesMax, RATIO_MAX * length), target);
            }
        }
        require(
                (flags & CONTENT_CHECKSUM_FLAG) == 0 || source.getInt() == hashOf(target.content()),
                "the LZ4 frame has a wrong checksum");
        require(declaredBytes == 0 || declaredBytes == target.size(), "the LZ4 frame declares a wrong size");
        require(!source.hasRemaining(), "other bytes follow the LZ4 frame");
    }

    /** A block does not state its decompressed size, so this tries a likely bound before the certain one. */
    private static void decodeBlock(ByteBuffer block, int bytesMax, DecompressionBuffer target) {
        int likelyBytesMax = Math.max(USUAL_BLOCK_BYTES, USUAL_RATIO_MAX * block.limit());
        try {
            decodeBlockWithin(block, Math.min(bytesMax, likelyBytesMax), target);
        } catch (LZ4Exception tooLargeOrMalformed) {
            decodeBlockWithin(block, bytesMax, target);
        }
    }

    private static void decodeBlockWithin(ByteBuffer block, int bytesMax, DecompressionBuffer target) {
        byte[] output = target.reserve(bytesMax);
        target.advance(
                BLOCKS.decompress(block.array(), block.arrayOffset(), block.limit(), output, target.size(), bytesMax));
    }

    private static int hashOf(ByteBuffer bytes) {
        return HASH.hash(bytes, 0, bytes.limit(), 0);
    }
}
