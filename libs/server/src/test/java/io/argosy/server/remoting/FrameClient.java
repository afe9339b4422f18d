package io.argosy.server.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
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
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Sends signed remoting requests to a server on the loopback interface, for the tests of other modules. One thread. */
public final class FrameClient implements AutoCloseable {

    private static final int TIMEOUT_MILLIS = 60_000;
    private static final int VERSION_4_9_8 = 409;

    /** A response, or a request of the server. */
    public record Reply(int code, String remark, Map<String, String> fields, ByteString body) {

        public String field(String name) {
            return fields.getOrDefault(name, "");
        }

        /** The messages in the body. */
        public List<Stored> messages() {
            List<Stored> messages = new ArrayList<>();
            ByteBuffer in = body.asReadOnlyByteBuffer().slice();
            while (in.hasRemaining()) {
                ByteBuffer one = in.slice(in.position(), in.getInt(in.position()));
                in.position(in.position() + one.remaining());
                messages.add(Stored.decode(one));
            }
            return messages;
        }
    }

    /** A message as a client decodes it. */
    public record Stored(
            String topic, String body, Map<String, String> properties, int reconsumeTimes, long host, long position) {

        public String offsetId() {
            return String.format(Locale.ROOT, "%016X%016X", host, position);
        }

        public String id() {
            return properties.getOrDefault(RemotingProperties.ID, offsetId());
        }

        private static Stored decode(ByteBuffer in) {
            long position = in.getLong(28);
            long host = in.getLong(64);
            int reconsumeTimes = in.getInt(72);
            in.position(84);
            String body = text(in, in.getInt());
            String topic = text(in, in.get() & 0xff);
            return new Stored(
                    topic, body, RemotingProperties.parse(text(in, in.getShort())), reconsumeTimes, host, position);
        }

        private static String text(ByteBuffer in, int length) {
            byte[] bytes = new byte[length];
            in.get(bytes);
            return new String(bytes, UTF_8);
        }
    }

    private final Socket socket;
    private final String user;
    private final String secret;
    private final Deque<RemotingFrame> serverRequests = new ArrayDeque<>();
    private int opaque;

    public FrameClient(int port, String user, String secret) throws IOException {
        this.socket = new Socket(InetAddress.getLoopbackAddress(), port);
        this.user = user;
        this.secret = secret;
        socket.setSoTimeout(TIMEOUT_MILLIS);
        socket.setTcpNoDelay(true);
    }

    /** Properties as the field of a send. */
    public static String properties(Map<String, String> properties) {
        return RemotingProperties.text(properties);
    }

    /** The headers with which a name server relays a request whose signed bytes are the content. */
    public static Metadata relayedHeaders(String user, String secret, String content) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER), "relayed");
        new RemotingSignature(user, content.getBytes(UTF_8), signature(secret, content)).putInto(headers);
        return headers;
    }

    public Reply request(int code, Map<String, String> fields, String body) throws IOException {
        Map<String, String> signed = new TreeMap<>(fields);
        signed.put("AccessKey", user);
        signed.put("Signature", signature(secret, String.join("", signed.values()) + body));
        ByteString bytes = ByteString.copyFromUtf8(body);
        socket.getOutputStream()
                .write(new RemotingFrame(true, code, 0, VERSION_4_9_8, ++opaque, 0, "", signed, bytes).encodeHead());
        bytes.writeTo(socket.getOutputStream());
        RemotingFrame frame = read();
        while (!frame.isResponse()) {
            serverRequests.add(frame);
            frame = read();
        }
        return reply(frame);
    }

    /** Waits for the next request that the server sends. */
    public Reply serverRequest() throws IOException {
        return reply(serverRequests.isEmpty() ? read() : serverRequests.remove());
    }

    private static Reply reply(RemotingFrame frame) {
        return new Reply(frame.code(), frame.remark(), frame.fields(), frame.body());
    }

    private static String signature(String secret, String content) {
        try {
            Mac mac = Mac.getInstance("HmacSHA1");
            mac.init(new SecretKeySpec(secret.getBytes(UTF_8), "HmacSHA1"));
            return Base64.getEncoder().encodeToString(mac.doFinal(content.getBytes(UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    private RemotingFrame read() throws IOException {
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
