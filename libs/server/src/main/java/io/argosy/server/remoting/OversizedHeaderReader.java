package io.argosy.server.remoting;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;

/**
 * Reads the header of a remoting frame that is too large to buffer. It keeps only what an error response needs, such as
 * the request ID.
 *
 * <p>A binary header has those fields at its start. A JSON header can have them anywhere, so it is copied without the
 * content of nested objects and long strings.
 */
final class OversizedHeaderReader {

    /**
     * The size of the fixed fields at the start of a binary remoting header, in bytes: code (2), language (1), version
     * (2), request ID, called opaque (4), and flag (4).
     */
    private static final int BINARY_HEADER_FIXED_BYTES = 13;

    private static final int RETAINED_BYTES_MAX = 1 << 10;
    private static final int STRING_BYTES_MAX = 64;

    private final int headerLengthWord;
    private final ByteBuffer retainedBytes = ByteBuffer.allocate(RETAINED_BYTES_MAX);
    private int missingBytes;

    private int jsonDepth;
    private boolean inString;
    private boolean escaped;
    private int stringBytes;

    /**
     * Creates a reader for the header of one frame.
     *
     * @param headerLengthWord the frame's second 32-bit word, which holds the header's format and length
     */
    OversizedHeaderReader(int headerLengthWord) {
        this.headerLengthWord = headerLengthWord;
        this.missingBytes = RemotingFrame.headerBytes(headerLengthWord);
    }

    /**
     * Consumes the bytes of the header that have arrived.
     *
     * @return whether the header is complete
     * @throws IllegalArgumentException if the bytes are not a header
     */
    boolean read(ByteBuf in) {
        int bytes = Math.min(missingBytes, in.readableBytes());
        missingBytes -= bytes;
        if (RemotingFrame.isBinary(headerLengthWord)) {
            for (; bytes > 0 && retainedBytes.position() < BINARY_HEADER_FIXED_BYTES; bytes--) {
                retainedBytes.put(in.readByte());
            }
            in.skipBytes(bytes);
        } else {
            for (; bytes > 0; bytes--) {
                readJson(in.readByte());
            }
        }
        return missingBytes == 0;
    }

    private void readJson(byte next) {
        if (inString) {
            readString(next);
            return;
        }
        if (next == '}' || next == ']') {
            jsonDepth--;
        }
        retainByte(next);
        if (next == '{' || next == '[') {
            jsonDepth++;
        }
        inString = next == '"';
        stringBytes = 0;
    }

    private void readString(byte next) {
        if (next == '"' && !escaped) {
            inString = false;
            retainByte(next);
        } else if (++stringBytes <= STRING_BYTES_MAX) {
            retainByte(next);
        } else if (stringBytes == STRING_BYTES_MAX + 1 && jsonDepth <= 1) {
            // Drop an overlong JSON string entirely instead of truncating it, because truncation could split an escape
            // sequence.
            retainedBytes.position(retainedBytes.position() - STRING_BYTES_MAX);
        }
        escaped = next == '\\' && !escaped;
    }

    private void retainByte(byte next) {
        if (jsonDepth > 1) {
            return;
        }
        if (!retainedBytes.hasRemaining()) {
            throw new IllegalArgumentException("the header of a frame has too many top-level fields");
        }
        retainedBytes.put(next);
    }

    /**
     * Returns a frame with only the fixed header fields, such as the request code and request ID. It has no error text,
     * named fields or body.
     *
     * @throws IllegalArgumentException if the bytes were not a header
     */
    RemotingFrame toFrame() {
        if (RemotingFrame.isBinary(headerLengthWord)) {
            retainedBytes.putInt(0).putInt(0); // Append an empty error text and an empty list of named fields.
        }
        return RemotingFrame.decode(headerLengthWord, retainedBytes.flip());
    }
}
