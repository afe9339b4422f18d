package io.argosy.wire.batch;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import java.util.Arrays;
import java.util.Optional;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;

/**
 * The compression codecs for the message bodies of a batch, which are compressed together as one block. Each codec's
 * numeric code is stored in the log and must never change.
 */
public enum BodyCompressionCodec {
    NONE(0) {
        @Override
        byte[] compress(byte[] source, int length) {
            return Arrays.copyOf(source, length);
        }

        @Override
        Optional<byte[]> decompress(byte[] compressed, int uncompressedBytes) {
            return compressed.length == uncompressedBytes ? Optional.of(compressed) : Optional.empty();
        }
    },

    LZ4(1) {
        @Override
        byte[] compress(byte[] source, int length) {
            var compressor = Lz4.FACTORY.fastCompressor();
            byte[] target = new byte[compressor.maxCompressedLength(length)];
            return Arrays.copyOf(target, compressor.compress(source, 0, length, target, 0));
        }

        @Override
        Optional<byte[]> decompress(byte[] compressed, int uncompressedBytes) {
            byte[] opened = new byte[uncompressedBytes];
            try {
                int bytes = Lz4.FACTORY.safeDecompressor().decompress(compressed, opened);
                return bytes == uncompressedBytes ? Optional.of(opened) : Optional.empty();
            } catch (LZ4Exception e) {
                return Optional.empty();
            }
        }
    },

    ZSTD(2) {
        @Override
        byte[] compress(byte[] source, int length) {
            try {
                return Zstandard.compress(source, length);
            } catch (LinkageError e) {
                throw missingZstdError(e);
            }
        }

        @Override
        Optional<byte[]> decompress(byte[] compressed, int uncompressedBytes) {
            try {
                return Zstandard.decompress(compressed, uncompressedBytes);
            } catch (LinkageError e) {
                throw missingZstdError(e);
            }
        }
    };

    private final byte code;

    BodyCompressionCodec(int code) {
        this.code = (byte) code;
    }

    /** The pure Java implementation, which needs no native library and checks all bounds on untrusted input. */
    private static final class Lz4 {
        static final LZ4Factory FACTORY = LZ4Factory.safeInstance();
    }

    /**
     * Wraps the Zstandard library. No other class refers to that library, so the other codecs still work in an
     * application that has excluded the dependency.
     */
    private static final class Zstandard {

        /** The default compression level of Zstandard. */
        private static final int LEVEL = 3;

        static byte[] compress(byte[] source, int length) {
            byte[] target = new byte[(int) Zstd.compressBound(length)];
            long bytes = Zstd.compressByteArray(target, 0, target.length, source, 0, length, LEVEL);
            return Arrays.copyOf(target, (int) bytes);
        }

        static Optional<byte[]> decompress(byte[] compressed, int uncompressedBytes) {
            byte[] opened = new byte[uncompressedBytes];
            try {
                long bytes = Zstd.decompressByteArray(opened, 0, uncompressedBytes, compressed, 0, compressed.length);
                return bytes == uncompressedBytes ? Optional.of(opened) : Optional.empty();
            } catch (ZstdException e) {
                return Optional.empty();
            }
        }
    }

    private static LinkageError missingZstdError(LinkageError cause) {
        return new LinkageError(
                "Zstandard needs the dependency com.github.luben:zstd-jni, which is missing or cannot be loaded ("
                        + cause + ")",
                cause);
    }

    public byte code() {
        return code;
    }

    /** Compresses the first {@code length} bytes without changing the source. The result is not always shorter. */
    abstract byte[] compress(byte[] source, int length);

    /**
     * Decompresses a block.
     *
     * @param uncompressedBytes the expected decompressed size, which is never exceeded
     * @return the bytes, or empty if the block is corrupt or has another size
     */
    abstract Optional<byte[]> decompress(byte[] compressed, int uncompressedBytes);

    static Optional<BodyCompressionCodec> ofCode(byte code) {
        for (BodyCompressionCodec codec : values()) {
            if (codec.code == code) {
                return Optional.of(codec);
            }
        }
        return Optional.empty();
    }
}
