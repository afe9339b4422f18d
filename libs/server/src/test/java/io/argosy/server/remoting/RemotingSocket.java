package io.argosy.server.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.DeflaterOutputStream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** A remoting connection on loopback that signs and sends any frame, for tests in all modules. */
public final class RemotingSocket implements AutoCloseable {

    public static final int SEND = RequestCode.SEND.number();
    public static final int REPLY = RequestCode.REPLY.number();
    public static final int PULL = 11;
    public static final int HEARTBEAT = 34;

    private static final int TIMEOUT_MILLIS = 60_000;

    private final Socket socket;
    private final String user;
    private final String secret;
    private int opaque;

    /** A response, or a request of the server. */
    public record Received(int code, String remark, Map<String, String> fields, ByteString body) {}

    /** @param user empty for a client without a key */
    public RemotingSocket(int port, String user, String secret) throws IOException {
        this(new Socket(InetAddress.getLoopbackAddress(), port), user, secret);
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
    public static Map<String, String> sendFields(String topic, String... more) {
        Map<String, String> fields = new TreeMap<>(Map.of("topic", topic, "producerGroup", "p"));
        for (int i = 0; i < more.length; i += 2) {
            fields.put(more[i], more[i + 1]);
        }
        return fields;
    }

    /** Encodes the properties of a message. */
    public static String properties(Map<String, String> properties) {
        return RemotingProperties.text(properties);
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

    /** Sends a request and returns its response. Requests of the server are skipped. */
    public Received call(int code, Map<String, String> fields, ByteString body) throws IOException {
        send(code, fields, body);
        RemotingFrame frame = read();
        while (!frame.isResponse() || frame.opaque() != opaque) {
            frame = read();
        }
        return received(frame);
    }

    public Received call(int code, Map<String, String> fields, String body) throws IOException {
        return call(code, fields, ByteString.copyFromUtf8(body));
    }

    /** Sends a request without waiting for its response. */
    public void send(int code, Map<String, String> fields, ByteString body) throws IOException {
        Map<String, String> all = new TreeMap<>(fields);
        if (!user.isEmpty()) {
            all.put("AccessKey", user);
            all.put("Signature", signature(String.join("", all.values()), body));
        }
        RemotingFrame frame = new RemotingFrame(true, code, 0, 409, ++opaque, 0, "", all, body);
        socket.getOutputStream()
                .write(ByteString.copyFrom(frame.encodeHead()).concat(body).toByteArray());
    }

    /** Returns the next frame of either direction. */
    public Received next() throws IOException {
        return received(read());
    }

    private static Received received(RemotingFrame frame) {
        return new Received(frame.code(), frame.remark(), frame.fields(), frame.body());
    }

    private String signature(String values, ByteString body) {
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
