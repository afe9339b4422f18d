package io.argosy.broker.state.records;

import com.github.luben.zstd.RecyclingBufferPool;
import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import io.argosy.broker.state.records.InvalidBatchException.Problem;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.DataFormatException;
import java.util.zip.GZIPOutputStream;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4FrameOutputStream;
import net.jpountz.xxhash.XXHashFactory;

/**
 * The compression codecs of record batches. Consumers decompress a stored batch themselves,
 * and one that they cannot read would block its queue. The decoders therefore accept only forms that all clients read.
 */
public enum RecordCodec {
    NONE(0),
    GZIP(1),
    SNAPPY(2),
    LZ4(3),
    ZSTD(4);

    private static final RecordCodec[] VALUES = values();

    private final int code;

    RecordCodec(int code) {
        this.code = code;
    }

    public int code() {
        return code;
    }

    public static RecordCodec ofCode(int code) {
        for (RecordCodec codec : VALUES) {
            if (codec.code == code) {
                return codec;
            }
        }
        throw new InvalidBatchException(InvalidBatchException.Problem.INVALID, "the compression codec is unknown");
    }

    /** Returns the decompressed bytes: a view of the target, or the source itself if it is not compressed. */
    ByteBuffer decompress(ByteBuffer source, DecompressionBuffer target) {
        if (this == NONE) {
            return source;
        }
        // The decoders read arrays, which a read-only or direct buffer does not expose.
        ByteBuffer input = source.hasArray()
                ? source
                : ByteBuffer.allocate(source.remaining()).put(source).flip();
        input.order(ByteOrder.LITTLE_ENDIAN);
        target.reserveFor(input.remaining());
        try {
            switch (this) {
                case GZIP -> GzipDecoder.decode(input, target);
                case SNAPPY -> SnappyDecoder.decode(input, target);
                case LZ4 -> Lz4FrameDecoder.decode(input, target);
                default -> Zstandard.decode(input, target);
            }
        } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
            throw new InvalidBatchException(Problem.INVALID, "the " + this + " data is truncated");
        } catch (IOException | DataFormatException | LZ4Exception e) {
            throw new InvalidBatchException(Problem.INVALID, "the " + this + " data is malformed: " + e.getMessage());
        }
        return target.content();
    }

    /** Compresses bytes that have an array. Snappy returns them unchanged, because the broker has only its decoder. */
    ByteBuffer compress(ByteBuffer source) {
        if (this == NONE || this == SNAPPY) {
            return source;
        }
        if (this == ZSTD) {
            return Zstandard.encode(source);
        }
        var target = new ByteArrayOutputStream();
        try (OutputStream stream = this == GZIP
                ? new GZIPOutputStream(target)
                : new LZ4FrameOutputStream(
                        target,
                        LZ4FrameOutputStream.BLOCKSIZE.SIZE_64KB,
                        -1,
                        LZ4Factory.safeInstance().fastCompressor(),
                        XXHashFactory.safeInstance().hash32(),
                        LZ4FrameOutputStream.FLG.Bits.BLOCK_INDEPENDENCE)) {
            stream.write(source.array(), source.arrayOffset() + source.position(), source.remaining());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return ByteBuffer.wrap(target.toByteArray());
    }

    /** Returns a view of the next bytes of the source, and skips them. */
    static ByteBuffer take(ByteBuffer source, int bytes) {
        ByteBuffer taken = source.slice(source.position(), bytes).order(source.order());
        source.position(source.position() + bytes);
        return taken;
    }

    /** A class of its own, so that the other codecs work without the library. */
    private static final class Zstandard {
        /** The library skips checks for a frame that fits one read, so reads have the same size as in Kafka's client. */
        private static final int READ_BYTES = 16 << 10;

        /** Unlike a stream, this call sizes its tables for the input, which is usually small. */
        static ByteBuffer encode(ByteBuffer source) {
            byte[] bytes = new byte[source.remaining()];
            source.get(source.position(), bytes);
            return ByteBuffer.wrap(Zstd.compress(bytes));
        }

        static void decode(ByteBuffer source, DecompressionBuffer target) throws IOException {
            var bytes = new ByteArrayInputStream(source.array(), source.arrayOffset(), source.limit());
            try (InputStream stream = new ZstdInputStreamNoFinalizer(bytes, RecyclingBufferPool.INSTANCE)) {
                int read;
                while ((read = stream.read(target.reserve(READ_BYTES), target.size(), READ_BYTES)) >= 0) {
                    target.advance(read);
                }
            }
        }
    }
}
