package io.argosy.broker.protocol.kafka;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.RequestUtils;

/** One blocking connection that exchanges messages in Kafka's own codec. One thread may send while another receives. */
public final class KafkaTestClient implements AutoCloseable {
    private record Sent(ApiMessageType type, short version, int correlationId) {}

    private final Socket socket;
    private final DataInputStream in;
    private final Queue<Sent> unanswered = new ConcurrentLinkedQueue<>();
    private String clientId = "test";
    private int correlationId;

    public KafkaTestClient(int port) {
        this("127.0.0.1:" + port);
    }

    public KafkaTestClient(String address) {
        this(connect(address));
    }

    public KafkaTestClient(Socket socket) {
        this.socket = socket;
        try {
            socket.setSoTimeout(60_000);
            socket.setTcpNoDelay(true);
            in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Socket connect(String address) {
        int colon = address.lastIndexOf(':');
        try {
            return new Socket(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public KafkaTestClient clientId(String id) {
        clientId = id;
        return this;
    }

    /** Logs in with the mechanism PLAIN, which must succeed. */
    public KafkaTestClient logIn(String user, String secret) {
        call(new SaslHandshakeRequestData().setMechanism("PLAIN"), 1);
        byte[] token = ("\0" + user + "\0" + secret).getBytes(StandardCharsets.UTF_8);
        SaslAuthenticateResponseData response = call(new SaslAuthenticateRequestData().setAuthBytes(token), 2);
        if (response.errorCode() != 0) {
            throw new AssertionError(response.errorMessage());
        }
        return this;
    }

    /** Logs in, or logs in again, with the mechanism OAUTHBEARER. Each extension has the form KEY=VALUE. */
    public SaslAuthenticateResponseData presentToken(String token, String... extensions) {
        SaslHandshakeResponseData handshake = call(new SaslHandshakeRequestData().setMechanism("OAUTHBEARER"), 1);
        if (handshake.errorCode() != 0) {
            return new SaslAuthenticateResponseData().setErrorCode(handshake.errorCode());
        }
        String message = "n,,\1auth=Bearer " + token + "\1" + String.join("\1", extensions) + "\1";
        return call(new SaslAuthenticateRequestData().setAuthBytes(message.getBytes(StandardCharsets.UTF_8)), 2);
    }

    @SuppressWarnings("TypeParameterUnusedInFormals") // Kafka's classes do not link a request to its response.
    public <R extends ApiMessage> R call(ApiMessage request, int version) {
        send(request, version);
        return receive();
    }

    /** Sends a request without waiting for its response. */
    public void send(ApiMessage request, int version) {
        correlationId++;
        if (!(request instanceof ProduceRequestData produce && produce.acks() == 0)) {
            unanswered.add(new Sent(ApiMessageType.fromApiKey(request.apiKey()), (short) version, correlationId));
        }
        sendBytes(frame(request, version, correlationId, clientId));
    }

    /** Encodes a request with its size and its header. */
    public static byte[] frame(ApiMessage request, int version, int correlationId, String clientId) {
        var header = new RequestHeaderData()
                .setRequestApiKey(request.apiKey())
                .setRequestApiVersion((short) version)
                .setCorrelationId(correlationId)
                .setClientId(clientId);
        short headerVersion = ApiMessageType.fromApiKey(request.apiKey()).requestHeaderVersion((short) version);
        ByteBuffer bytes = RequestUtils.serialize(header, headerVersion, request, (short) version);
        return ByteBuffer.allocate(Integer.BYTES + bytes.remaining())
                .putInt(bytes.remaining())
                .put(bytes)
                .array();
    }

    public void sendBytes(byte[] bytes) {
        try {
            socket.getOutputStream().write(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Reads the next response, which must belong to the oldest unanswered request. */
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    public <R extends ApiMessage> R receive() {
        var frame = new ByteBufferAccessor(receiveBytes());
        Sent sent = unanswered.remove();
        var header = new ResponseHeaderData(frame, sent.type().responseHeaderVersion(sent.version()));
        if (header.correlationId() != sent.correlationId()) {
            throw new AssertionError("expected the response to " + sent + ", but got " + header);
        }
        ApiMessage response = sent.type().newResponse();
        response.read(frame, sent.version());
        if (frame.remaining() > 0) {
            throw new AssertionError(frame.remaining() + " bytes follow " + response);
        }
        return (R) response;
    }

    /** Reads the next frame, and returns it without its size. */
    public ByteBuffer receiveBytes() {
        try {
            byte[] frame = new byte[in.readInt()];
            in.readFully(frame);
            return ByteBuffer.wrap(frame);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until the broker either closes the connection or begins a response, which stays unread. */
    public boolean isClosedByBroker() {
        try {
            in.mark(1);
            boolean closed = in.read() < 0;
            in.reset();
            return closed;
        } catch (SocketException reset) {
            return true;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
