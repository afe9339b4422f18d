package io.argosy.wire.batch;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import java.util.Arrays;
import java.util.Optional;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;

/** How the bodies of a batch are compressed, as one block. Codes are stored and never change meaning. */
public enum BodyCodec {
    NONE(0) {
        @Override
        byte[] compress(byte[] source, int length) {
            return Arrays.copyOf(source, length);
        }

        @Override
        Optional<byte[]> open(byte[] compressed, int openedBytes) {
            return compressed.length == openedBytes ? Optional.of(compressed) : Optional.empty();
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
        Optional<byte[]> open(byte[] compressed, int openedBytes) {
            byte[] opened = new byte[openedBytes];
            try {
                int bytes = Lz4.FACTORY.safeDecompressor().decompress(compressed, opened);
                return bytes == openedBytes ? Optional.of(opened) : Optional.empty();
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
                throw withoutZstandard(e);
            }
        }

        @Override
        Optional<byte[]> open(byte[] compressed, int openedBytes) {
            try {
                return Zstandard.open(compressed, openedBytes);
            } catch (LinkageError e) {
                throw withoutZstandard(e);
            }
        }
    };

    private final byte code;

    BodyCodec(int code) {
        this.code = (byte) code;
    }

    /**
     * Plain Java, in memory that is checked: no library of its own to unpack, and no fast path that trusts its input.
     */
    private static final class Lz4 {
        static final LZ4Factory FACTORY = LZ4Factory.safeInstance();
    }

    /** The only class that names the library, so that the other codecs load in a program that has excluded it. */
    private static final class Zstandard {

        /** Zstandard's own default. */
        private static final int LEVEL = 3;

        static byte[] compress(byte[] source, int length) {
            byte[] target = new byte[(int) Zstd.compressBound(length)];
            long bytes = Zstd.compressByteArray(target, 0, target.length, source, 0, length, LEVEL);
            return Arrays.copyOf(target, (int) bytes);
        }

        static Optional<byte[]> open(byte[] compressed, int openedBytes) {
            byte[] opened = new byte[openedBytes];
            try {
                long bytes = Zstd.decompressByteArray(opened, 0, openedBytes, compressed, 0, compressed.length);
                return bytes == openedBytes ? Optional.of(opened) : Optional.empty();
            } catch (ZstdException e) {
                return Optional.empty();
            }
        }
    }

    private static LinkageError withoutZstandard(LinkageError cause) {
        return new LinkageError(
                "Zstandard needs the dependency com.github.luben:zstd-jni, which is missing or cannot be loaded ("
                        + cause + ")",
                cause);
    }

    public byte code() {
        return code;
    }

    /** The front of an array, which stays as it is; perhaps no shorter than before. */
    abstract byte[] compress(byte[] source, int length);

    /**
     * Decompresses.
     *
     * @param openedBytes the length that the result must have; no more is ever written
     * @return empty if it has another length
     */
    abstract Optional<byte[]> open(byte[] compressed, int openedBytes);

    static Optional<BodyCodec> ofCode(byte code) {
        for (BodyCodec codec : values()) {
            if (codec.code == code) {
                return Optional.of(codec);
            }
        }
        return Optional.empty();
    }
}
