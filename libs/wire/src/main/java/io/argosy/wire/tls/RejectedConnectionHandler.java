package io.argosy.wire.tls;

import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Fails every gRPC call on a rejected connection with UNAVAILABLE and a reason, until the connection is closed. It
 * implements only the necessary parts of HTTP/2 (RFC 9113, section 4.1; RFC 7541, section 6.2.2), so that a rejected
 * connection uses almost no resources.
 */
final class RejectedConnectionHandler extends ByteToMessageDecoder {

    private static final int PREFACE_BYTES = 24;
    private static final int FRAME_HEADER_BYTES = 9;
    private static final int HEADERS_FRAME_TYPE = 1;
    private static final int SETTINGS_FRAME_TYPE = 4;
    private static final int END_OF_STREAM_AND_HEADERS = 1 | 4;

    /** The header {@code :status 200}, as an index into the HPACK static table. */
    private static final int STATUS_200 = 0x88;

    private final String reason;
    private int skippedBytes = PREFACE_BYTES;
    private boolean http2PrefaceHandled;

    /** Creates a handler that fails every gRPC call with the given error message, which must be ASCII. */
    RejectedConnectionHandler(String reason) {
        this.reason = reason;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        if (!http2PrefaceHandled) {
            http2PrefaceHandled = true;
            writeFrame(context, SETTINGS_FRAME_TYPE, 0, 0, context.alloc().buffer());
        }
        int skipped = Math.min(skippedBytes, in.readableBytes());
        in.skipBytes(skipped);
        skippedBytes -= skipped;
        if (skippedBytes > 0 || in.readableBytes() < FRAME_HEADER_BYTES) {
            return;
        }
        skippedBytes = in.readUnsignedMedium();
        int type = in.readUnsignedByte();
        in.skipBytes(1);
        int stream = in.readInt();
        if (type == HEADERS_FRAME_TYPE) {
            ByteBuf response = context.alloc().buffer().writeByte(STATUS_200);
            writeHeader(response, "content-type", "application/grpc");
            writeHeader(response, "grpc-status", Integer.toString(Status.Code.UNAVAILABLE.value()));
            writeHeader(response, "grpc-message", reason);
            writeFrame(context, HEADERS_FRAME_TYPE, END_OF_STREAM_AND_HEADERS, stream, response);
        }
    }

    private static void writeFrame(ChannelHandlerContext context, int type, int flags, int stream, ByteBuf payload) {
        ByteBuf frame = context.alloc()
                .buffer(FRAME_HEADER_BYTES + payload.readableBytes())
                .writeMedium(payload.readableBytes())
                .writeByte(type)
                .writeByte(flags)
                .writeInt(stream)
                .writeBytes(payload);
        payload.release();
        var _ = context.writeAndFlush(frame);
    }

    private static void writeHeader(ByteBuf out, String name, String value) {
        out.writeByte(0);
        writeHpackString(out, name);
        writeHpackString(out, value);
    }

    /**
     * Writes an HPACK string: its length, followed by its characters. A length below 127 takes one byte. A larger
     * length is written as 127, followed by the excess in 7-bit groups, least significant first.
     */
    private static void writeHpackString(ByteBuf out, String text) {
        int more = text.length() - 127;
        out.writeByte(Math.min(127, text.length()));
        while (more >= 128) {
            out.writeByte((more & 127) | 128);
            more >>= 7;
        }
        if (more >= 0) {
            out.writeByte(more);
        }
        out.writeCharSequence(text, StandardCharsets.US_ASCII);
    }
}
