package io.argosy.client;

import io.argosy.wire.batch.BodyCompressionCodec;

/**
 * The codec with which a producer compresses the message bodies of each batch as a whole. Batches are stored and
 * replicated in compressed form. Consumers decompress them, and brokers do so for consumers that do not support
 * batches. A batch that does not get smaller is sent uncompressed.
 */
public enum Compression {
    /** No compression, which is the default. */
    NONE(BodyCompressionCodec.NONE),
    /** LZ4, which uses little CPU. */
    LZ4(BodyCompressionCodec.LZ4),
    /**
     * Zstandard at level 3, which compresses better. Producers and pull consumers need
     * {@code com.github.luben:zstd-jni} on the class path.
     */
    ZSTD(BodyCompressionCodec.ZSTD);

    private final BodyCompressionCodec codec;

    Compression(BodyCompressionCodec codec) {
        this.codec = codec;
    }

    BodyCompressionCodec codec() {
        return codec;
    }
}
