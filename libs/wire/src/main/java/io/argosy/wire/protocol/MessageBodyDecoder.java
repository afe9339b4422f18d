package io.argosy.wire.protocol;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.argosy.proto.v2.Encoding;
import io.argosy.proto.v2.Message;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import java.util.zip.InflaterInputStream;

/** Decompresses a message body that a gRPC producer compressed. Brokers store such a body as it was sent. */
public final class MessageBodyDecoder {

    /** The maximum decompressed size of a body for a remoting consumer. */
    public static final int BYTES_MAX = 16 << 20;

    /** The maximum size of an uncompressed body. A result within this limit can be sent again. */
    public static final int SENDABLE_BYTES_MAX = 4 << 20;

    private static final ByteString GZIP_HEADER = ByteString.fromHex("1f8b");

    private MessageBodyDecoder() {}

    /** Returns the decompressed body, or the stored body if it is uncompressed, corrupt or exceeds the maximum. */
    public static ByteString decode(Message message, int bytesMax) {
        return message.getSystemProperties().getBodyEncoding() == Encoding.GZIP
                ? inflate(message.getBody(), bytesMax)
                        .filter(body -> body.size() <= bytesMax)
                        .orElse(message.getBody())
                : message.getBody();
    }

    /**
     * Decompresses a body in gzip or zlib format. RocketMQ uses the encoding {@code GZIP} for both.
     *
     * @param bytesMax the maximum size; the result has one more byte if the body is larger
     * @return empty if the body is corrupt
     */
    public static Optional<ByteString> inflate(ByteString body, int bytesMax) {
        try (InputStream in = body.startsWith(GZIP_HEADER)
                ? new GZIPInputStream(body.newInput())
                : new InflaterInputStream(body.newInput())) {
            // A zlib stream that needs a dictionary reads as empty, and no valid body is empty.
            return Optional.of(UnsafeByteOperations.unsafeWrap(in.readNBytes(bytesMax + 1)))
                    .filter(inflated -> !inflated.isEmpty());
        } catch (IOException corrupt) {
            return Optional.empty();
        }
    }
}
