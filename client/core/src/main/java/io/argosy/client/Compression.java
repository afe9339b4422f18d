package io.argosy.client;

import io.argosy.wire.batch.BodyCodec;

/**
 * The codec with which a producer compresses the message bodies of each batch as a whole. Batches are stored and
 * replicated in compressed form. Consumers decompress them, and brokers do so for consumers that do not support
 * batches. A batch that does not get smaller is sent uncompressed.
 */
public enum Compression {
    /** No compression, which is the default. */
    NONE(BodyCodec.NONE),
    /** LZ4, which uses little CPU. */
    LZ4(BodyCodec.LZ4),
    /**
     * Zstandard at level 3, which compresses better. Producers and pull consumers need
     * {@code com.github.luben:zstd-jni} on the class path.
     */
    ZSTD(BodyCodec.ZSTD);

    private final BodyCodec codec;

    Compression(BodyCodec codec) {
        this.codec = codec;
    }

    BodyCodec codec() {
        return codec;
    }
}
