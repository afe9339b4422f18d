package io.argosy.cli.groups;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/** One connection that sends frames of the RocketMQ remoting protocol. */
public final class RemotingSocket implements AutoCloseable {

    private static final ObjectMapper JSON = new ObjectMapper();

    private static final int VERSION_4_9_8 = 409;
    private static final int RESPONSE = 1;

    public record Response(int code, String remark, JsonNode fields, String body) {}

    /** The body with which this client responds to a request of the broker, by request code. */
    final Map<Integer, String> responses = new HashMap<>();

    private final Socket socket;
    private int opaque;

    public RemotingSocket(String address) throws IOException {
        int colon = address.lastIndexOf(':');
        socket = new Socket(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
        socket.setSoTimeout(60_000);
    }

    public Response request(int code, Map<String, String> fields, String body) throws IOException {
        write(code, ++opaque, 0, fields, body);
        DataInputStream in = new DataInputStream(socket.getInputStream());
        while (true) {
            int length = in.readInt();
            int headerBytes = in.readInt() & 0xff_ffff;
            JsonNode header = JSON.readTree(in.readNBytes(headerBytes));
            String text = new String(in.readNBytes(length - Integer.BYTES - headerBytes), UTF_8);
            int received = header.path("code").asInt();
            if ((header.path("flag").asInt() & RESPONSE) != 0) {
                return new Response(received, header.path("remark").asText(), header.path("extFields"), text);
            }
            String response = responses.get(received);
            if (response != null) {
                write(0, header.path("opaque").asInt(), RESPONSE, Map.of(), response);
            }
        }
    }

    private void write(int code, int id, int flag, Map<String, String> fields, String body) throws IOException {
        byte[] header = JSON.writeValueAsBytes(Map.of(
                "code",
                code,
                "language",
                "JAVA",
                "version",
                VERSION_4_9_8,
                "opaque",
                id,
                "flag",
                flag,
                "extFields",
                fields));
        byte[] bytes = body.getBytes(UTF_8);
        socket.getOutputStream()
                .write(ByteBuffer.allocate(2 * Integer.BYTES + header.length + bytes.length)
                        .putInt(Integer.BYTES + header.length + bytes.length)
                        .putInt(header.length)
                        .put(header)
                        .put(bytes)
                        .array());
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
