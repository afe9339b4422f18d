package io.argosy.broker.state.records;

import static io.argosy.broker.state.records.InvalidBatchException.require;
import static io.argosy.broker.state.records.RecordCodec.take;

import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/**
 * Decodes exactly one gzip member (RFC 1952). The JDK's stream also reads further members, which not all clients do, and
 * uses a stack frame for each empty one.
 */
final class GzipDecoder {
    private static final int MAGIC_AND_METHOD = 0x088b1f;
    private static final int HEADER_CHECKSUM_FLAG = 0x02;
    private static final int EXTRA_FLAG = 0x04;
    private static final int TEXT_FLAGS = 0x18;
    private static final int RESERVED_FLAGS = 0xe0;

    private GzipDecoder() {}

    /** @param source little endian */
    static void decode(ByteBuffer source, DecompressionBuffer target) throws DataFormatException {
        skipHeader(source);
        Inflater inflater = new Inflater(true);
        try {
            inflater.setInput(source);
            while (!inflater.finished()) {
                require(!inflater.needsInput(), "the gzip data is truncated");
                target.advance(inflater.inflate(target.reserve(1), target.size(), target.writableBytes()));
            }
        } finally {
            inflater.end();
        }
        require(
                source.getInt() == checksumOf(target.content()) && source.getInt() == target.size(),
                "the gzip data has a wrong checksum or size");
        require(!source.hasRemaining(), "other bytes follow the gzip data");
    }

    private static void skipHeader(ByteBuffer source) {
        int start = take(source, 10).getInt();
        int flags = start >>> 24;
        require((start & 0xffffff) == MAGIC_AND_METHOD && (flags & RESERVED_FLAGS) == 0, "the gzip header is invalid");
        if ((flags & EXTRA_FLAG) != 0) {
            take(source, source.getChar());
        }
        // The file name and the comment each end with a zero byte.
        for (int texts = Integer.bitCount(flags & TEXT_FLAGS); texts > 0; ) {
            texts -= source.get() == 0 ? 1 : 0;
        }
        if ((flags & HEADER_CHECKSUM_FLAG) != 0) {
            char expected = (char) checksumOf(source.duplicate().flip());
            require(source.getChar() == expected, "the gzip header has a wrong checksum");
        }
    }

    private static int checksumOf(ByteBuffer bytes) {
        CRC32 checksum = new CRC32();
        checksum.update(bytes);
        return (int) checksum.getValue();
    }
}
