package io.argosy.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.server.config.HostPort;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** A remoting connection that sends requests without a body, and returns each response as text. */
final class RemotingSocket implements AutoCloseable {

    record Request(int code, int opaque, Map<String, String> fields) {}

    private final Socket socket;

    RemotingSocket(HostPort server) throws IOException {
        InetSocketAddress address = server.resolve();
        socket = new Socket(address.getAddress(), address.getPort());
        socket.setSoTimeout((int) FileConfiguredBroker.PATIENCE.toMillis());
    }

    /** Returns the fields with an access key and a signature. */
    static Map<String, String> signed(String user, String secret, Map<String, String> fields)
            throws GeneralSecurityException {
        Map<String, String> all = new TreeMap<>(fields);
        all.put("AccessKey", user);
        Mac mac = Mac.getInstance("HmacSHA1");
        mac.init(new SecretKeySpec(secret.getBytes(UTF_8), "HmacSHA1"));
        byte[] signature = mac.doFinal(String.join("", all.values()).getBytes(UTF_8));
        all.put("Signature", Base64.getEncoder().encodeToString(signature));
        return all;
    }

    String ask(int code, Map<String, String> fields) throws IOException {
        send(new Request(code, 1, fields));
        return next();
    }

    /** Sends all requests in one write. */
    void send(Request... requests) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        for (Request request : requests) {
            String fields = request.fields.entrySet().stream()
                    .map(field -> '"' + field.getKey() + "\":\"" + field.getValue() + '"')
                    .collect(Collectors.joining(","));
            byte[] header = ("{\"code\":" + request.code + ",\"flag\":0,\"language\":\"JAVA\",\"opaque\":"
                            + request.opaque + ",\"version\":475,\"extFields\":{" + fields + "}}")
                    .getBytes(UTF_8);
            out.writeInt(Integer.BYTES + header.length);
            out.writeInt(header.length);
            out.write(header);
        }
        socket.getOutputStream().write(bytes.toByteArray());
    }

    String next() throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        return new String(in.readNBytes(in.readInt()), UTF_8);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
