package io.argosy.wire;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** An HTTP/2 connection on loopback whose gRPC calls announce a request and never finish it. */
public final class StalledStreams implements AutoCloseable {

    private static final int DATA_FRAME_TYPE = 0;
    private static final int HEADERS_FRAME_TYPE = 1;
    private static final int RST_STREAM = 3;
    private static final int SETTINGS_FRAME_TYPE = 4;
    private static final int WINDOW_UPDATE = 8;
    private static final int END_STREAM = 1;
    private static final int END_HEADERS = 4;

    private final Socket socket;
    private final Thread reader = new Thread(this::readFrames, "stalled-streams");
    private final Set<Integer> endedStreams = ConcurrentHashMap.newKeySet();
    private int nextStreamId = 1;

    public StalledStreams(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
        writeFrame(SETTINGS_FRAME_TYPE, 0, 0, new byte[0]);
        reader.start();
    }

    /** Lets the server send the bodies of all responses; otherwise it can send 64 KiB of them. */
    public void openResponseFlowControlWindow() throws IOException {
        writeFrame(WINDOW_UPDATE, 0, 0, ByteBuffer.allocate(4).putInt(1 << 30).array());
    }

    /**
     * Opens a call and sends the prefix of a message, but none of its bytes.
     *
     * @param method the full name of a gRPC method
     * @param announcedBytes the lengths of the messages to announce; all but the last must be 0
     */
    public void openStalledCall(String method, Map<String, String> headers, int... announcedBytes) throws IOException {
        Map<String, String> all = new LinkedHashMap<>();
        all.put(":method", "POST");
        all.put(":scheme", "http");
        all.put(":path", "/" + method);
        all.put(":authority", "localhost");
        all.put("content-type", "application/grpc");
        all.put("te", "trailers");
        all.put("x-mq-client-id", "stalled");
        all.putAll(headers);
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        all.forEach((name, value) -> {
            block.write(0); // A literal field without indexing.
            writeHpackLiteral(block, name);
            writeHpackLiteral(block, value);
        });
        writeFrame(HEADERS_FRAME_TYPE, END_HEADERS, nextStreamId, block.toByteArray());
        for (int bytes : announcedBytes) {
            writeFrame(
                    DATA_FRAME_TYPE,
                    0,
                    nextStreamId,
                    ByteBuffer.allocate(5).put((byte) 0).putInt(bytes).array());
        }
        nextStreamId += 2;
    }

    /** Returns the number of calls that the server has rejected or aborted. */
    public int endedStreams() {
        return endedStreams.size();
    }

    private static void writeHpackLiteral(ByteArrayOutputStream block, String text) {
        if (text.length() < 127) {
            block.write(text.length());
        } else {
            block.write(127);
            int rest = text.length() - 127;
            for (; rest >= 128; rest >>= 7) {
                block.write((rest & 127) | 128);
            }
            block.write(rest);
        }
        block.writeBytes(text.getBytes(US_ASCII));
    }

    private void writeFrame(int type, int flags, int stream, byte[] payload) throws IOException {
        socket.getOutputStream()
                .write(ByteBuffer.allocate(9 + payload.length)
                        .putInt(payload.length << 8 | type)
                        .put((byte) flags)
                        .putInt(stream)
                        .put(payload)
                        .array());
    }

    private void readFrames() {
        try {
            DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
            while (true) {
                int lengthAndType = in.readInt();
                int flags = in.readUnsignedByte();
                int stream = in.readInt();
                in.skipNBytes(lengthAndType >>> 8);
                int type = lengthAndType & 0xff;
                if (type == RST_STREAM || (type == HEADERS_FRAME_TYPE && (flags & END_STREAM) != 0)) {
                    endedStreams.add(stream);
                }
            }
        } catch (IOException e) {
            if (!socket.isClosed()) {
                throw new UncheckedIOException("the server closed the connection", e);
            }
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
