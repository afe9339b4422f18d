package io.argosy.broker.protocol.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.access.OpenTo;
import io.argosy.broker.leader.core.ManualTimers;
import io.argosy.broker.protocol.common.ProtocolMetrics;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientLimits;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.server.listener.TestListeners;
import io.argosy.wire.testing.Background;
import io.grpc.Server;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Real connections to a client port whose handlers and clock the test controls. */
class KafkaConnectionTest {
    private static final Produce.Response PRODUCED = new Produce.Response(List.of(), 0, List.of());

    private final ManualTimers timers = new ManualTimers();
    private final ClientLimits limits = ClientLimits.of(32 << 20, 32 << 20, 100);
    private final BlockingQueue<KafkaCall<Produce.Response>> produces = new LinkedBlockingQueue<>();
    private final BlockingQueue<KafkaCall<Fetch.Response>> fetches = new LinkedBlockingQueue<>();
    private final BlockingQueue<Runnable> workerTasks = new LinkedBlockingQueue<>();
    private final List<String> rejections = new CopyOnWriteArrayList<>();
    private volatile Optional<String> clusterRejection = Optional.empty();
    private final KafkaProtocol.Users users = EmbeddedKafkaPort.noUsers();
    private Server server;
    private Socket socket;
    private KafkaTestClient client;

    @BeforeEach
    void start() throws Exception {
        start(Duration.ofHours(1));
    }

    private void start(Duration drainTimeout) throws Exception {
        KafkaHandlerTable handlers = new KafkaHandlerTable();
        handlers.add(Produce.API, (request, call) -> produces.add(call));
        handlers.add(Fetch.API, (request, call) -> fetches.add(call));
        var protocol = new KafkaProtocol(
                handlers, () -> clusterRejection, users, workerTasks::add, timers, drainTimeout, new Rejections());
        InetAddress loopback = InetAddress.getLoopbackAddress();
        server = ClientListenerFactory.builder(
                        new InetSocketAddress(loopback, 0),
                        TestListeners.selfSignedTls(),
                        limits,
                        Optional.of(protocol))
                .build()
                .start();
        socket = new Socket();
        socket.setReceiveBufferSize(64 << 10);
        socket.connect(new InetSocketAddress(loopback, server.getPort()));
        client = new KafkaTestClient(socket);
    }

    @AfterEach
    void stop() {
        users.authorizer().denyAllUntilSettingsSynced(() -> false);
        client.close();
        server.shutdownNow();
        await().untilAsserted(() -> assertThat(
                        List.of(limits.requestBudget(), limits.responseBudget(), limits.sessionMemoryBudget()))
                .as("leaked memory")
                .extracting(ByteBudget::usedBytes)
                .containsOnly(0L));
    }

    @Test
    void apiVersionsListsTheRegisteredApisAndNamesTheClient() throws Exception {
        ApiVersionsResponseData invalid = client.call(new ApiVersionsRequestData(), 3);
        assertThat(invalid.errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
        ApiVersionsResponseData response = client.call(
                new ApiVersionsRequestData().setClientSoftwareName("lib").setClientSoftwareVersion("1.0"), 4);
        assertThat(response.apiKeys())
                .extracting(api -> api.apiKey() + ":" + api.minVersion() + "-" + api.maxVersion())
                .containsExactly("0:0-12", "1:4-17", "18:0-4");
        client.clientId("a\nb").send(produce(1), 11);
        var call = produces.take();
        assertThat(call.context().userAgent()).isEqualTo("lib");
        assertThat(call.context().clientId()).startsWith("a?b@").endsWith(":" + socket.getLocalPort());
    }

    @Test
    void newerApiVersionsRequestIsRejectedInVersionZeroAndCanBeRetried() {
        client.sendBytes(HexFormat.of().parseHex("0000000c0012006300000007ffff00ff"));
        assertThat(HexFormat.of().formatHex(client.receiveBytes().array()))
                .isEqualToIgnoringWhitespace("00000007 0023 00000001 0012 0000 0004");
        ping();
    }

    @Test
    void responsesAreInRequestOrderAndAtMost64RequestsAreOpen() throws Exception {
        sendTogether(Collections.nCopies(65, produce(1)));
        List<KafkaCall<Produce.Response>> open = new ArrayList<>();
        for (int i = 0; i < 64; i++) {
            open.add(produces.take());
            open.get(i).startNext();
        }
        for (int i = 63; i > 0; i--) {
            open.get(i).respond(PRODUCED);
        }
        settle(open.get(0));
        assertThat(produces).isEmpty();
        open.get(0).respond(PRODUCED);
        produces.take().respond(PRODUCED);
        for (int i = 0; i < 65; i++) {
            assertThat(client.receiveBytes().getInt()).isEqualTo(i);
        }
    }

    @Test
    void requestOverlapsOnlyWithAnEarlierOneOfTheSameApiThatAllowsIt() throws Exception {
        sendTogether(List.of(produce(1), produce(1), new FetchRequestData()));
        var first = produces.take();
        settle(first);
        assertThat(produces).isEmpty();
        first.startNext();
        produces.take().respond(PRODUCED);
        settle(first);
        assertThat(fetches).isEmpty();
        first.respond(PRODUCED);
        fetches.take();
    }

    @Test
    void requestsWithoutAcknowledgementStillRunAfterTheClientHasClosed() throws Exception {
        sendTogether(Collections.nCopies(100, produce(100).setAcks((short) 0)));
        client.close();
        for (int i = 0; i < 100; i++) {
            produces.take().endWithoutResponse();
        }
    }

    @Test
    void failedRequestClosesTheConnectionAfterEarlierResponsesAndBeforeLaterOnes() throws Exception {
        sendTogether(Collections.nCopies(3, produce(1)));
        var first = produces.take();
        first.startNext();
        var second = produces.take();
        second.startNext();
        produces.take().respond(PRODUCED);
        second.closeConnection("test");
        first.respond(PRODUCED);
        assertThat(client.receiveBytes().getInt()).isZero();
        assertClosed("REQUEST_FAILED");
    }

    @ParameterizedTest
    @CsvSource({
        "064000010000000b, INVALID_FRAME",
        "064000010001000b, INVALID_FRAME",
        "ffffffff0000000b, INVALID_FRAME",
        "000000090000000b, INVALID_FRAME",
        "00ffffff0000000d, UNSUPPORTED_API",
        "00ffffff00030000, UNSUPPORTED_API"
    })
    void frameIsRejectedByItsPrefixWithoutNeedingMemory(String prefix, String cause) {
        ping();
        limits.requestBudget().forceReserve(32 << 20);
        client.sendBytes(HexFormat.of().parseHex(prefix));
        assertClosed(cause);
        limits.requestBudget().release(32 << 20);
    }

    @Test
    void largeFrameWaitsForMemoryAndHoldsItUntilItsWorkerHasRun() throws Exception {
        client.send(produce(1 << 20), 3);
        var first = produces.take();
        first.startNext();
        limits.requestBudget().forceReserve(19 << 20);
        var sent = CompletableFuture.runAsync(() -> client.send(produce(4 << 20), 3), Background.THREADS);
        await().until(() -> !first.owner.context().channel().config().isAutoRead());
        assertThat(limits.requestBudget().usedBytes()).isLessThan(21 << 20);
        first.respond(PRODUCED);
        var second = produces.take();
        sent.join();
        limits.requestBudget().release(19 << 20);
        second.execute(() -> {});
        resetAndAwaitCancel(second);
        assertThat(limits.requestBudget().usedBytes()).isGreaterThan(4 << 20);
        workerTasks.take().run();
    }

    @Test
    void oversizedRequestsAndResponsesGetAPermanentErrorOnAnOpenConnection() throws Exception {
        var longName = new FetchRequestData.FetchTopic().setTopic("x".repeat(32_000));
        for (var topics : List.of(
                Collections.nCopies(600, longName), Collections.nCopies(65_537, new FetchRequestData.FetchTopic()))) {
            FetchResponseData response = client.call(new FetchRequestData().setTopics(topics), 12);
            assertThat(response.errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
        }
        client.send(produce(1), 11);
        var result =
                new Produce.ResponsePartition(5, KafkaError.INVALID_RECORD, 0, 0, 0, List.of(), longName.topic(), null);
        produces.take()
                .respond(new Produce.Response(
                        List.of(new Produce.ResponseTopic("t", Collections.nCopies(600, result))), 0, List.of()));
        assertThat(client.<ProduceResponseData>receive()
                        .responses()
                        .iterator()
                        .next()
                        .partitionResponses())
                .hasSize(600)
                .allMatch(each -> each.index() == 5 && each.errorCode() == Errors.INVALID_REQUEST.code());
    }

    @Test
    void firstRequestOfAConnectionCanBeLarge() {
        ProduceResponseData response = client.call(produce(17 << 20), 3);
        assertThat(ProduceHandlerTest.describe(response)).isEqualTo("MESSAGE_TOO_LARGE");
    }

    @Test
    void waitingRequestCountsItsDecodedSizeAsSessionMemory() throws Exception {
        var wide = new FetchRequestData().setTopics(Collections.nCopies(1000, new FetchRequestData.FetchTopic()));
        client.send(wide, 12);
        var call = fetches.take();
        assertThat(limits.requestBudget().usedBytes()).isZero();
        assertThat(limits.sessionMemoryBudget().usedBytes()).isGreaterThan(100_000);
        call.respond(fetched(Unpooled.EMPTY_BUFFER));
        client.receive();
        limits.sessionMemoryBudget().forceReserve(32 << 20);
        ping();
        client.send(wide, 12);
        assertClosed("MEMORY_FULL");
        limits.sessionMemoryBudget().release(32 << 20);
    }

    @ParameterizedTest
    @ValueSource(strings = {"00000068000000647b", "000000680100006400"})
    void remotingClientOfAPortWithoutRemotingIsClosedWithoutAReport(String start) {
        client.sendBytes(HexFormat.of().parseHex(start));
        assertThat(client.isClosedByBroker()).isTrue();
        assertThat(rejections).isEmpty();
    }

    @Test
    void stalledSenderIsDisconnected() {
        client.sendBytes(Arrays.copyOf(KafkaTestClient.frame(produce(1 << 20), 11, 0, ""), 100));
        await().until(() -> limits.requestBudget().usedBytes() > 1 << 20);
        timers.advance(Duration.ofSeconds(30));
        assertClosed("SLOW_CLIENT");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void unreadResponseStopsRequestsUntilItIsReadOrTimesOut(boolean read) throws Exception {
        sendTogether(List.of(new FetchRequestData(), new FetchRequestData()));
        var call = fetches.take();
        ByteBuf records = Unpooled.directBuffer(18 << 20).writerIndex(18 << 20);
        call.respond(fetched(records));
        records.release();
        settle(call);
        assertThat(fetches).isEmpty();
        assertThat(limits.responseBudget().usedBytes()).isGreaterThan(18 << 20);
        if (read) {
            client.receiveBytes();
            fetches.take();
        } else {
            timers.advance(Duration.ofSeconds(30));
        }
        await().until(() -> records.refCnt() == 0 && limits.responseBudget().usedBytes() == 0);
    }

    @Test
    void largeResponseThatExceedsTheMemoryLimitClosesTheConnection() throws Exception {
        client.send(new FetchRequestData(), 12);
        limits.responseBudget().forceReserve(40 << 20);
        ByteBuf records = Unpooled.wrappedBuffer(new byte[1 << 20]);
        fetches.take().respond(fetched(records));
        assertClosed("MEMORY_FULL");
        assertThat(records.release()).isTrue();
        limits.responseBudget().release(40 << 20);
    }

    @Test
    void responseAfterADisconnectLeaksNothing() throws Exception {
        client.send(new FetchRequestData(), 12);
        var call = fetches.take();
        assertThat(call.tryReserveResponse(1000)).isTrue();
        resetAndAwaitCancel(call);
        assertThat(call.tryReserveResponse(1000)).isFalse();
        ByteBuf records = Unpooled.copyInt(1);
        call.respond(fetched(records));
        assertThat(records.release()).isTrue();
    }

    @Test
    void onlyAConnectionWithoutRequestsIsIdle() throws Exception {
        client.send(produce(1), 11);
        var call = produces.take();
        timers.advance(Duration.ofMinutes(11));
        settle(call);
        call.respond(PRODUCED);
        client.receive();
        timers.advance(Duration.ofMinutes(9));
        ping();
        settle(call);
        timers.advance(Duration.ofMinutes(10));
        assertThat(client.isClosedByBroker()).isTrue();
    }

    @Test
    void handlerCanExtendTheIdleTimeout() throws Exception {
        client.send(produce(1), 11);
        var call = produces.take();
        call.extendIdleTimeout(Duration.ofHours(1));
        call.respond(PRODUCED);
        client.receive();
        settle(call);
        timers.advance(Duration.ofMinutes(59));
        settle(call);
        ping();
        settle(call);
        timers.advance(Duration.ofHours(1));
        assertThat(client.isClosedByBroker()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void handlerLearnsWhetherAShutdownHasClosedTheConnection(boolean shutsDown) throws Exception {
        client.send(produce(1), 11);
        var call = produces.take();
        var isShutdown = new CompletableFuture<Boolean>();
        call.onDisconnected(isShutdown::complete);
        call.respond(PRODUCED);
        client.receive();

        if (shutsDown) {
            server.shutdown();
        } else {
            socket.close();
        }

        assertThat(isShutdown.get()).isEqualTo(shutsDown);
    }

    @Test
    void closingPortAnswersWaitingRequestsAndThenCloses() throws Exception {
        client.send(new FetchRequestData(), 12);
        var call = fetches.take();
        call.onDrain(() -> call.respond(fetched(Unpooled.EMPTY_BUFFER)));
        server.shutdownNow();
        client.receive();
        assertThat(client.isClosedByBroker()).isTrue();
        server.awaitTermination();
    }

    @Test
    void closingPortCancelsARequestThatDoesNotEnd() throws Exception {
        server.shutdownNow();
        client.close();
        start(Duration.ofMillis(1));
        client.send(produce(1), 11);
        var call = produces.take();
        server.shutdown();
        assertThat(client.isClosedByBroker()).isTrue();
        await().until(call::isCancelled);
    }

    @Test
    void waitingRequestGetsNoResponseOnceItsClientIsRejected() throws Exception {
        client.send(new FetchRequestData(), 12);
        var call = fetches.take();
        settle(call);
        users.authorizer().openTo(OpenTo.USERS);
        call.respond(fetched(Unpooled.copyInt(1)));
        assertClosed("NOT_ADMITTED");
    }

    @Test
    void idleConnectionClosesWhenTheClusterChanges() {
        ping();
        clusterRejection = Optional.of("several broker groups");
        timers.advance(Duration.ofSeconds(1));
        assertClosed("NOT_ADMITTED");
    }

    @Test
    void errorOfManyPartitionsCountsAsOneRejectedRequest() throws Exception {
        client.send(produce(1), 11);
        var call = produces.take();
        call.rejected(KafkaError.INVALID_RECORD, "partition 0");
        call.rejected(KafkaError.INVALID_RECORD, "partition 1");
        assertThat(rejections).containsExactly("KafkaProduce INVALID_RECORD");
    }

    @Test
    void writesOfTheGrpcServerDoNotReachTheClient() throws Exception {
        client.send(produce(1), 11);
        var call = produces.take();
        call.owner.context().channel().writeAndFlush(Unpooled.copyInt(0)).get();
        call.respond(PRODUCED);
        client.receive();
    }

    /** If {@code shutdownNow} overtakes {@code shutdown}, the gRPC server only writes a command to each connection. */
    @Test
    void writeOfTheGrpcServerClosesTheConnectionOnceThePortIsClosed() throws Exception {
        client.send(produce(1), 11);
        var call = produces.take();
        call.onDrain(call::endWithoutResponse);
        var channel = call.owner.context().channel();
        channel.parent().close().get();
        channel.writeAndFlush("command").get();
        settle(call);
        assertThat(call.state()).isEqualTo(KafkaCall.State.ENDED);
        assertThat(client.isClosedByBroker()).isTrue();
    }

    private void ping() {
        client.call(new ApiVersionsRequestData(), 0);
    }

    /** Sends version 11 of the requests in one write, with correlation IDs from 0. */
    private void sendTogether(List<? extends ApiMessage> requests) {
        var bytes = new ByteArrayOutputStream();
        for (int i = 0; i < requests.size(); i++) {
            bytes.writeBytes(KafkaTestClient.frame(requests.get(i), 11, i, ""));
        }
        client.sendBytes(bytes.toByteArray());
    }

    /** Waits until the connection has handled the events so far. */
    private static void settle(KafkaCall<?> call) throws Exception {
        call.owner.context().executor().submit(() -> {}).get();
    }

    private void resetAndAwaitCancel(KafkaCall<?> call) throws Exception {
        var cancelled = new CompletableFuture<Boolean>();
        call.onCancel(() -> cancelled.complete(true));
        socket.setSoLinger(true, 0);
        client.close();
        cancelled.get();
    }

    private void assertClosed(String cause) {
        assertThat(client.isClosedByBroker()).isTrue();
        assertThat(rejections).containsExactly("KafkaConnection " + cause);
    }

    private static ProduceRequestData produce(int recordBytes) {
        var partition = new ProduceRequestData.PartitionProduceData()
                .setRecords(MemoryRecords.readableRecords(ByteBuffer.allocate(recordBytes)));
        var request = new ProduceRequestData().setAcks((short) -1);
        request.topicData().add(new ProduceRequestData.TopicProduceData().setPartitionData(List.of(partition)));
        return request;
    }

    private static Fetch.Response fetched(ByteBuf records) {
        var partition =
                new Fetch.ResponsePartition(0, KafkaError.NONE, 0, 0, 0, null, -1, OutgoingBytes.of(records), null);
        return new Fetch.Response(
                0,
                KafkaError.NONE,
                0,
                List.of(new Fetch.ResponseTopic("t", new UUID(0, 0), List.of(partition))),
                List.of());
    }

    private final class Rejections implements ProtocolMetrics {
        @Override
        public void countDelivered(int messages) {}

        @Override
        public void countRejection(String method, String reason) {
            rejections.add(method + " " + reason);
        }

        @Override
        public void registerCounter(String name, String description, LongSupplier total) {}

        @Override
        public void registerGauge(String name, String description, DoubleSupplier value) {}

        @Override
        public RequestMeter requestMeter(String method) {
            return (code, tookNanos) -> {};
        }
    }
}
