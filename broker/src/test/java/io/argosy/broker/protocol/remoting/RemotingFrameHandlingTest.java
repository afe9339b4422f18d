package io.argosy.broker.protocol.remoting;

import static io.argosy.server.remoting.RequestCode.SEND_BACK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.remoting.ClientLanguageCodes;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RequestCode;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.io.OutputStream;
import java.net.SocketException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Frames that arrive in pieces, from unexpected clients, or while memory is short. */
class RemotingFrameHandlingTest {

    private static final int HEARTBEAT = 34;
    private static final int GET_ROUTE_CODE = 105;

    private TestRemotingServer server;

    @BeforeEach
    void start() throws Exception {
        server = TestRemotingServer.open(1, List.of());
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private static ByteString encodeFrame(RemotingFrame frame) {
        return ByteString.copyFrom(frame.encodePrefixAndHeader()).concat(frame.body());
    }

    /** Is answered with an error unless all of its body has come. */
    private static ByteString heartbeat(boolean binary, int opaque, int spaces) {
        ByteString body = ByteString.copyFromUtf8("{\"clientID\":" + " ".repeat(spaces) + "\"a\"}");
        return encodeFrame(new RemotingFrame(binary, HEARTBEAT, 0, 409, opaque, 0, "", Map.of("name", "value"), body));
    }

    /** The answer to the frame before it shows that the server has read the first piece. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void frameMayBeSplitAtAnyByte(boolean binary) throws Exception {
        ByteString second = heartbeat(binary, 2, 0);
        try (TestRemotingServer.Client client = server.connect()) {
            client.socket.setTcpNoDelay(true);
            OutputStream out = client.socket.getOutputStream();
            for (int cut = 1; cut < second.size(); cut++) {
                out.write(
                        heartbeat(binary, 1, 0).concat(second.substring(0, cut)).toByteArray());
                assertThat(client.readFrame().opaque()).isEqualTo(1);

                out.write(second.substring(cut).toByteArray());

                assertThat(client.readFrame())
                        .as("cut at %d", cut)
                        .returns(2, RemotingFrame::opaque)
                        .returns(RemotingResponseCode.SUCCESS, RemotingFrame::code);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 0, 317, 400, 401, 479, Short.MAX_VALUE})
    void clientsOfAnyVersionAndLanguageGetARouteThatTheyCanRead(int version) throws Exception {
        RemotingFrame request =
                new RemotingFrame(true, GET_ROUTE_CODE, 99, version, 1, 0, "", Map.of("topic", "t"), ByteString.EMPTY);
        try (TestRemotingServer.Client client = server.connect()) {
            client.socket.getOutputStream().write(encodeFrame(request).toByteArray());

            assertThat(client.readFrame().body().toStringUtf8())
                    .contains(version > 400 ? "\"brokerAddrs\":{\"0\":" : "\"brokerAddrs\":{0:");
        }
    }

    @Test
    void unknownHeaderFormatClosesOnlyItsConnection() throws Exception {
        byte[] frame = heartbeat(true, 1, 0).toByteArray();
        frame[Integer.BYTES] = 2;
        try (TestRemotingServer.Client client = server.connect();
                TestRemotingServer.Client other = server.connect()) {
            client.socket.getOutputStream().write(frame);

            assertThatThrownBy(client::readFrame).isInstanceOf(SocketException.class);
            assertThat(other.call(GET_ROUTE_CODE, Map.of("topic", "t"), "").code())
                    .isEqualTo(RemotingResponseCode.SUCCESS);
        }
    }

    /** The large part contains everything that could be mistaken for the end of a string or for the frame's own fields. */
    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void oversizedHeaderIsRejectedAndItsConnectionStaysOpen(boolean binary, boolean inFields) throws Exception {
        String large = "\\\"},\"opaque\":9,[\1é".repeat(10_000);
        RemotingFrame oversized = new RemotingFrame(
                binary,
                RequestCode.SEND_SHORT.number(),
                0,
                409,
                7,
                0,
                inFields ? "" : large,
                Map.of("i", inFields ? large : "", "opaque", "8"),
                ByteString.copyFromUtf8("body"));
        try (TestRemotingServer.Client client = server.connect()) {
            client.socket
                    .getOutputStream()
                    .write(encodeFrame(oversized)
                            .concat(heartbeat(binary, 2, 0))
                            .toByteArray());

            RemotingFrame rejection = client.readFrame();

            assertThat(rejection)
                    .returns(7, RemotingFrame::opaque)
                    .returns(RemotingResponseCode.INVALID_REQUEST, RemotingFrame::code);
            assertThat(rejection.remark()).contains("at most 65536");
            assertThat(client.readFrame())
                    .returns(2, RemotingFrame::opaque)
                    .returns(RemotingResponseCode.SUCCESS, RemotingFrame::code);
        }
    }

    @Test
    void largeFrameWaitsForMemoryWhileSmallOnesContinue() throws Exception {
        ByteBudget memory = server.limits.requestBudget();
        ByteString large = heartbeat(true, 2, ByteBudget.SMALL_RESERVATION_BYTES_MAX);
        memory.forceReserve(memory.capacityBytes());
        try (TestRemotingServer.Client client = server.connect()) {
            OutputStream out = client.socket.getOutputStream();
            out.write(heartbeat(true, 1, 0).concat(large.substring(0, 100)).toByteArray());
            assertThat(client.readFrame().code()).isEqualTo(RemotingResponseCode.SUCCESS);
            assertThat(memory.usedBytes()).isEqualTo(memory.capacityBytes());

            memory.release(memory.capacityBytes());
            out.write(large.substring(100).toByteArray());

            assertThat(client.readFrame().opaque()).isEqualTo(2);
            assertThat(memory.usedBytes()).isZero();
        }
    }

    /** Otherwise the server would buffer whatever the client sends meanwhile. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void nothingIsReadWhileAFrameWaitsForMemoryOrResponsesAreUnread(boolean waitsForMemory) throws Exception {
        ClientConnection connection;
        try (TestRemotingServer.Client client = server.connect()) {
            client.call(HEARTBEAT, Map.of(), "{\"clientID\":\"a\"}");
            connection = Objects.requireNonNull(
                            server.clients.sessionsByClient.get(new RemotingClientIdentity("", "a")))
                    .connection
                    .client();
        }
        AtomicInteger reads = new AtomicInteger();
        EmbeddedChannel channel = new EmbeddedChannel(
                new ChannelOutboundHandlerAdapter() {
                    @Override
                    public void read(ChannelHandlerContext context) {
                        reads.incrementAndGet();
                    }
                },
                server.dispatcher.handler(connection, Optional.empty()));
        channel.freezeTime();
        ByteBudget memory = server.limits.requestBudget();
        memory.forceReserve(memory.capacityBytes());
        channel.unsafe().outboundBuffer().setUserDefinedWritability(1, waitsForMemory);
        channel.runPendingTasks();
        reads.set(0);

        ByteString frame = heartbeat(true, 1, waitsForMemory ? 1 << 20 : 100);
        channel.writeInbound(Unpooled.wrappedBuffer(frame.substring(0, 100).toByteArray()));

        assertThat(reads).hasValue(0);

        memory.release(memory.capacityBytes());
        channel.unsafe().outboundBuffer().setUserDefinedWritability(1, true);
        channel.runPendingTasks();

        assertThat(reads).hasPositiveValue();
        channel.finishAndReleaseAll();
    }

    @Test
    void incompleteLargeFrameReleasesItsMemory() throws Exception {
        ByteBudget memory = server.limits.requestBudget();
        ByteString large = heartbeat(true, 1, 1 << 20);
        try (TestRemotingServer.Client client = server.connect()) {
            client.socket.getOutputStream().write(large.substring(0, 1000).toByteArray());
            awaitUsedBytes(memory, large.size());
        }

        awaitUsedBytes(memory, 0);
    }

    private static void awaitUsedBytes(ByteBudget memory, long bytes) throws InterruptedException {
        while (memory.usedBytes() != bytes) {
            if (Thread.interrupted()) {
                throw new InterruptedException(memory.usedBytes() + " bytes are taken, not " + bytes);
            }
            Thread.onSpinWait();
        }
    }

    /** Consumers would take the error as the promise of a retry, and commit an offset past the message. */
    @Test
    void goConsumersGetNoErrorWhenTheySendAMessageBack() throws Exception {
        Map<String, String> fields = Map.of("group", "g", "originTopic", "t", "offset", "0");
        RemotingFrame go = new RemotingFrame(
                true, SEND_BACK.number(), ClientLanguageCodes.codeOf("GO"), 317, 1, 0, "", fields, ByteString.EMPTY);
        server.closedReason = Optional.of("an upgrade is in progress");
        try (TestRemotingServer.Client client = server.connect()) {
            client.socket.getOutputStream().write(encodeFrame(go).toByteArray());
            int ofJava = client.send(SEND_BACK.number(), fields, "");

            assertThat(client.readFrame())
                    .returns(ofJava, RemotingFrame::opaque)
                    .returns(RemotingResponseCode.ERROR, RemotingFrame::code);
        }
    }
}
