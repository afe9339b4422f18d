package io.argosy.server.remoting;

import com.github.luben.zstd.ZstdInputStream;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.InflaterInputStream;
import net.jpountz.lz4.LZ4FrameInputStream;

/**
 * Decompresses message bodies. A message from a remoting producer is stored uncompressed, so that all kinds of clients
 * can read it.
 */
public final class BodyDecompressor {

    public static final int COMPRESSED_FLAG = 1;

    private static final int CODEC_SHIFT = 8;
    private static final int CODEC_MASK = 7;
    private static final int LZ4 = 1;
    private static final int ZSTD = 2;

    private BodyDecompressor() {}

    /**
     * Decompresses the body of a message that a remoting client sent.
     *
     * @return the body, truncated to {@code bytesMax + 1} bytes so that the caller can detect an oversized one
     * @throws IOException if the body is corrupt
     */
    public static ByteString decompress(ByteString body, int systemFlag, int bytesMax) throws IOException {
        int codec = systemFlag >>> CODEC_SHIFT & CODEC_MASK;
        try (InputStream in = switch (codec) {
            case LZ4 -> new LZ4FrameInputStream(body.newInput());
            case ZSTD -> new ZstdInputStream(body.newInput());
            default -> new InflaterInputStream(body.newInput());
        }) {
            return UnsafeByteOperations.unsafeWrap(in.readNBytes(bytesMax + 1));
        } catch (RuntimeException e) {
            throw new IOException(e.getMessage(), e); // The LZ4 library throws this for an invalid frame header.
        }
    }
}
