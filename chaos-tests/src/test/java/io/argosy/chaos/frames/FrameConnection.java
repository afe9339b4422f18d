package io.argosy.chaos.frames;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.utils.Utils;

/** A connection on which several requests can be in flight. Checks the order and the length of the responses. */
final class FrameConnection implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(60);
    static final String CLOSED = "the connection closes";

    private final Socket socket;
    private final String clientId;
    private final Queue<RequestHeader> inFlight = new ArrayDeque<>();
    private int correlationId;

    FrameConnection(int port, String clientId) {
        this.clientId = clientId;
        try {
            socket = new Socket(InetAddress.getLoopbackAddress(), port);
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.setTcpNoDelay(true);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    FrameConnection send(ApiMessage request) {
        return send(request, Requests.highestVersion(ApiKeys.forId(request.apiKey())));
    }

    FrameConnection send(ApiMessage request, int version) {
        return send(request, version, bytes -> bytes);
    }

    /** @param edit changes the header and body before their size is computed */
    FrameConnection send(ApiMessage request, int version, UnaryOperator<ByteBuffer> edit) {
        RequestHeader header =
                new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, clientId, ++correlationId);
        if (!(request instanceof ProduceRequestData produce && produce.acks() == 0)) {
            inFlight.add(header);
        }
        return sendFrame(
                edit.apply(RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version)));
    }

    /** Returns the bytes of the response, or {@link #CLOSED}. */
    Object exchangeRawToken(String token) {
        return sendFrame(ByteBuffer.wrap(Utils.utf8(token))).receive(bytes -> bytes);
    }

    private FrameConnection sendFrame(ByteBuffer bytes) {
        return write(ByteBuffer.allocate(Integer.BYTES + bytes.remaining())
                .putInt(bytes.remaining())
                .put(bytes));
    }

    FrameConnection write(ByteBuffer frame) {
        try {
            socket.getOutputStream().write(Utils.toArray(frame.rewind()));
            return this;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the next response, or {@link #CLOSED} if the broker closes the connection. */
    Object receive() {
        return receive(this::decode);
    }

    Object receive(Function<ByteBuffer, Object> decoder) {
        try {
            DataInputStream input = new DataInputStream(socket.getInputStream());
            return decoder.apply(ByteBuffer.wrap(input.readNBytes(input.readInt())));
        } catch (EOFException | SocketException closed) {
            return CLOSED;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ApiMessage decode(ByteBuffer frame) {
        RequestHeader request = inFlight.remove();
        ApiKeys api = request.apiKey();
        ResponseHeader header = ResponseHeader.parse(frame, api.responseHeaderVersion(request.apiVersion()));
        assertThat(header.correlationId()).as("correlation ID").isEqualTo(request.correlationId());
        boolean isDowngraded =
                api == ApiKeys.API_VERSIONS && frame.getShort(frame.position()) == Errors.UNSUPPORTED_VERSION.code();
        ApiMessage response = api.messageType.newResponse();
        response.read(new ByteBufferAccessor(frame), isDowngraded ? 0 : request.apiVersion());
        assertThat(frame.remaining()).as("bytes after %s", response).isZero();
        return response;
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
