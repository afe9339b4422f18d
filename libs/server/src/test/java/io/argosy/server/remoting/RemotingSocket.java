package io.argosy.server.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.argosy.server.config.HostPort;
import io.grpc.Metadata;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.DeflaterOutputStream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** A remoting connection on loopback that signs and sends any frame, for tests in all modules. */
public final class RemotingSocket implements AutoCloseable {

    public static final int SEND_CODE = RequestCode.SEND.number();
    public static final int REPLY_CODE = RequestCode.REPLY.number();
    public static final int PULL_CODE = 11;
    public static final int HEARTBEAT_CODE = 34;

    private static final int TIMEOUT_MILLIS = 60_000;
    private static final int VERSION_4_9_8 = 409;

    private final Socket socket;
    private final String user;
    private final String secret;
    private final Deque<RemotingFrame> serverRequests = new ArrayDeque<>();
    private final Map<Integer, String> responseBodies = new HashMap<>();
    private boolean binaryHeaders = true;
    private int opaque;

    /** A response, or a request of the server. */
    public record ReceivedFrame(int code, int opaque, String remark, Map<String, String> fields, ByteString body) {

        public String bodyText() {
            return body.toStringUtf8();
        }

        public String field(String name) {
            return fields.getOrDefault(name, "");
        }

        public List<Stored> messages() {
            List<Stored> messages = new ArrayList<>();
            ByteBuffer in = body.asReadOnlyByteBuffer().slice();
            while (in.hasRemaining()) {
                ByteBuffer buffer = in.slice(in.position(), in.getInt(in.position()));
                in.position(in.position() + buffer.remaining());
                messages.add(Stored.decode(buffer));
            }
            return messages;
        }
    }

    /** A message as a client decodes it. */
    public record Stored(
            String topic,
            String body,
            Map<String, String> properties,
            int reconsumeTimes,
            long host,
            long commitLogOffset,
            long queueOffset) {

        public String offsetMessageId() {
            return String.format(Locale.ROOT, "%016X%016X", host, commitLogOffset);
        }

        public String id() {
            return properties.getOrDefault(RemotingProperties.UNIQUE_MESSAGE_ID, offsetMessageId());
        }

        private static Stored decode(ByteBuffer in) {
            long position = in.getLong(28);
            long host = in.getLong(64);
            int reconsumeTimes = in.getInt(72);
            in.position(84);
            String body = readString(in, in.getInt());
            String topic = readString(in, in.get() & 0xff);
            return new Stored(
                    topic,
                    body,
                    RemotingProperties.parse(readString(in, in.getShort())),
                    reconsumeTimes,
                    host,
                    position,
                    in.getLong(20));
        }

        private static String readString(ByteBuffer in, int length) {
            byte[] bytes = new byte[length];
            in.get(bytes);
            return new String(bytes, UTF_8);
        }
    }

    /** @param user empty for a client without a key */
    public RemotingSocket(int port, String user, String secret) throws IOException {
        this(new Socket(InetAddress.getLoopbackAddress(), port), user, secret);
    }

    /** Connects a client that has no key and sends its headers as JSON. */
    public RemotingSocket(String address) throws IOException {
        this(new Socket(HostPort.parse(address).host(), HostPort.parse(address).port()), "", "");
        binaryHeaders = false;
    }

    public RemotingSocket(Socket socket, String user, String secret) throws IOException {
        this.socket = socket;
        this.user = user;
        this.secret = secret;
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MILLIS);
    }

    /**
     * Returns the fields of a send to a topic.
     *
     * @param more further names and values, alternating
     */
    public static Map<String, String> sendRequestFields(String topic, String... more) {
        Map<String, String> fields = new TreeMap<>(Map.of("topic", topic, "producerGroup", "p"));
        for (int i = 0; i < more.length; i += 2) {
            fields.put(more[i], more[i + 1]);
        }
        return fields;
    }

    public static String properties(Map<String, String> properties) {
        return RemotingProperties.encode(properties);
    }

    /** The headers with which a name server relays a request whose signed bytes are the content. */
    public static Metadata relayedHeaders(String user, String secret, String content) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER), "relayed");
        new RemotingSignature(user, content.getBytes(UTF_8), signature(secret, content, ByteString.EMPTY))
                .putInto(headers);
        return headers;
    }

    /** Returns the fields with an access key and a signature. */
    public static Map<String, String> signedFields(
            String user, String secret, Map<String, String> fields, ByteString body) {
        Map<String, String> all = new TreeMap<>(fields);
        all.put("AccessKey", user);
        all.put("Signature", signature(secret, String.join("", all.values()), body));
        return all;
    }

    /** Returns a zlib stream of this many zero bytes. */
    public static ByteString compressedZeros(int bytes) throws IOException {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (DeflaterOutputStream out = new DeflaterOutputStream(compressed)) {
            out.write(new byte[bytes]);
        }
        return ByteString.copyFrom(compressed.toByteArray());
    }

    /** Returns the body of a batch whose messages have one byte each: the low byte of their index. */
    public static ByteString batchOf(int messages) {
        int messageBytes = 23;
        ByteBuffer batch = ByteBuffer.allocate(messages * messageBytes);
        for (int i = 0; i < messages; i++) {
            batch.putInt(messageBytes)
                    .putLong(0)
                    .putInt(0)
                    .putInt(1)
                    .put((byte) i)
                    .putShort((short) 0);
        }
        return ByteString.copyFrom(batch.flip());
    }

    /** Sends a request and returns its response. Requests of the server are kept for {@link #awaitServerRequest}. */
    public ReceivedFrame call(int code, Map<String, String> fields, ByteString body) throws IOException {
        send(code, fields, body);
        RemotingFrame frame = read(socket);
        while (!frame.isResponse() || frame.opaque() != opaque) {
            if (!frame.isResponse()) {
                serverRequests.add(frame);
                String response = responseBodies.get(frame.code());
                if (response != null) {
                    write(frame.response(0, "", Map.of(), ByteString.copyFromUtf8(response)));
                }
            }
            frame = read(socket);
        }
        return toReceivedFrame(frame);
    }

    public ReceivedFrame call(int code, Map<String, String> fields, String body) throws IOException {
        return call(code, fields, ByteString.copyFromUtf8(body));
    }

    /** Sends a request without waiting for its response. */
    public void send(int code, Map<String, String> fields, ByteString body) throws IOException {
        Map<String, String> all = user.isEmpty() ? fields : signedFields(user, secret, fields, body);
        write(new RemotingFrame(binaryHeaders, code, 0, VERSION_4_9_8, ++opaque, 0, "", all, body));
    }

    /** Sends all frames in one write. */
    public void write(RemotingFrame... frames) throws IOException {
        ByteString bytes = ByteString.EMPTY;
        for (RemotingFrame frame : frames) {
            bytes = bytes.concat(ByteString.copyFrom(frame.encodePrefixAndHeader()))
                    .concat(frame.body());
        }
        socket.getOutputStream().write(bytes.toByteArray());
    }

    /** Responds with this body to the server's requests of one code that arrive during a call. */
    public void stubResponseToServerRequest(int code, String body) {
        responseBodies.put(code, body);
    }

    /** Waits for the next request that the server sends. */
    public ReceivedFrame awaitServerRequest() throws IOException {
        return toReceivedFrame(serverRequests.isEmpty() ? read(socket) : serverRequests.remove());
    }

    /** Returns the next frame of either direction. */
    public ReceivedFrame nextFrame() throws IOException {
        return toReceivedFrame(read(socket));
    }

    private static ReceivedFrame toReceivedFrame(RemotingFrame frame) {
        return new ReceivedFrame(frame.code(), frame.opaque(), frame.remark(), frame.fields(), frame.body());
    }

    private static String signature(String secret, String values, ByteString body) {
        try {
            Mac mac = Mac.getInstance("HmacSHA1");
            mac.init(new SecretKeySpec(secret.getBytes(UTF_8), "HmacSHA1"));
            mac.update(values.getBytes(UTF_8));
            mac.update(body.asReadOnlyByteBuffer());
            return Base64.getEncoder().encodeToString(mac.doFinal());
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    /** Reads one frame from any connection. */
    public static RemotingFrame read(Socket socket) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        byte[] frame = new byte[in.readInt()];
        in.readFully(frame);
        ByteBuffer bytes = ByteBuffer.wrap(frame);
        int second = bytes.getInt();
        int header = RemotingFrame.headerBytes(second);
        return RemotingFrame.decode(second, bytes.slice(4, header))
                .withBody(ByteString.copyFrom(frame, 4 + header, frame.length - 4 - header));
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
