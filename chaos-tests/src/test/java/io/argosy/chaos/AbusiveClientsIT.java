package io.argosy.chaos;

import static io.argosy.server.remoting.RemotingSocket.HEARTBEAT_CODE;
import static io.argosy.server.remoting.RemotingSocket.SEND_CODE;
import static io.argosy.server.remoting.RemotingSocket.sendRequestFields;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.proto.v1.BulkGrpc;
import io.argosy.proto.v1.FetchRequest;
import io.argosy.proto.v1.FetchResponse;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RemotingSocket.ReceivedFrame;
import io.argosy.wire.StalledStreams;
import io.argosy.wire.testing.LongRun;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.SocketException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Anonymous callers and one tenant send everything that is expensive to a broker with a 256 MiB heap, while another user
 * sends messages to the same broker. The broker exits if it runs out of memory. The test prints its figures.
 */
@LongRun
class AbusiveClientsIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int MIB = 1 << 20;
    private static final int STALLED_STREAMS = 2_000;
    private static final int CONCURRENT_STALLED_STREAMS_MAX = 128;
    /** Even the smaller number of filters exceeds the heap. */
    private static final int GROUPS = LongRun.RELEASE ? 10_000 : 1_200;

    private static final int REPEATS = LongRun.RELEASE ? 100 : 10;
    private static final int FILTER_CHARS = 250_000;
    private static final int UNREAD_FETCHES = 300;

    /** More than the socket buffers of both sides can hold. */
    private static final long BYTES_SENT_WITHOUT_READING_MAX = 128L * MIB;

    private static final int UNKNOWN_REQUEST_CODE = 9999;

    private static final int SUCCESS_CODE = 0;
    private static final int BUSY_CODE = 2;
    private static final int UNSUPPORTED_CODE = 3;
    private static final int ILLEGAL_MESSAGE_CODE = 13;
    private static final int UNAVAILABLE_CODE = 14;
    private static final int NO_PERMISSION_CODE = 16;

    @AutoClose
    private static TestCluster cluster;

    private static String tenantSecret;
    private static String shopUserSecret;

    private int leader;
    private final AtomicInteger stalledStreams = new AtomicInteger();
    private final List<AutoCloseable> closeables = new ArrayList<>();

    @BeforeAll
    static void startCluster() throws IOException {
        cluster = TestCluster.start("abusive-clients", Map.of("ARGOSY_JAVA_OPTS", "-Xms256m -Xmx256m -Xmn53m"));
        cluster.runCli("user", "create", "admin", "--superuser");
        tenantSecret = createUser("tenant");
        shopUserSecret = createUser("shop");
        cluster.runCli("acl", "grant", "tenant", "subscribe", "topic:tenant*");
        cluster.runCli("acl", "grant", "tenant", "subscribe", "group:tenant*");
        cluster.runCli("cluster", "access", "log");
        cluster.runCli("cluster", "access", "on", "--yes");
    }

    private static String createUser(String name) throws IOException {
        String secret = cluster.createUser(name);
        cluster.runCli("topic", "create", name, "--queues", "1");
        cluster.runCli("acl", "grant", name, "publish", "topic:" + name);
        return secret;
    }

    @Test
    void abusiveRequestsAreRejectedWhileAllSendsOfAnotherUserSucceed() throws Exception {
        leader = cluster.awaitLeader();
        AtomicBoolean over = new AtomicBoolean();
        ExecutorService threads = Executors.newCachedThreadPool();
        try (RemotingSocket remoting = new RemotingSocket(cluster.replicaPort(leader), "shop", shopUserSecret);
                ArgosyClient client = TestCluster.client(cluster.replicaAddress(leader))
                        .requestTimeout(TestCluster.DEFAULT_REQUEST_TIMEOUT)
                        .accessKey("shop", shopUserSecret)
                        .build();
                Producer producer = client.producer().build()) {
            Send byRemoting =
                    bytes -> remoting.call(SEND_CODE, sendRequestFields("shop"), ByteString.copyFrom(new byte[bytes]))
                            .code();
            Send byStream = bytes -> {
                producer.send(Message.builder("shop", new byte[bytes]).build());
                return SUCCESS_CODE;
            };
            await().atMost(TIMEOUT).until(() -> byRemoting.send(1) == SUCCESS_CODE && byStream.send(1) == SUCCESS_CODE);
            Future<Responses> remotingSends = threads.submit(() -> sendUntil(over, byRemoting));
            Future<Responses> streamSends = threads.submit(() -> sendUntil(over, byStream));

            // The tenant's connections stay open, so the later steps find their memory in use.
            Future<Integer> stalling = threads.submit(() -> stallAnonymousStreams(over));
            Future<Long> unreadRequests = threads.submit(this::sendWithoutReadingResponses);
            await().atMost(TIMEOUT).until(() -> stalledStreams.get() >= STALLED_STREAMS || stalling.isDone());
            fetchWithoutReadingResponses(); // Before the groups use up the session memory that the streams need.
            registerGroupsWithLargeFilters();
            sendZipBombsAndHugeBatches();
            try (RemotingSocket consumer = new RemotingSocket(cluster.replicaPort(leader), "shop", shopUserSecret)) {
                String heartbeat = "{\"clientID\":\"shop\",\"producerDataSet\":[{\"groupName\":\"p\"}]}";
                assertThat(consumer.call(HEARTBEAT_CODE, Map.of(), heartbeat).remark())
                        .isEmpty();
            }
            long acceptedBytes = unreadRequests.get();
            over.set(true);

            assertThat(stalling.get()).isGreaterThan(STALLED_STREAMS);
            System.out.println(
                    "FIGURE a remoting client that never reads was cut off after " + acceptedBytes + " body bytes");
            assertThat(remotingSends.get().print("remoting sends of the other user"))
                    .containsOnlyKeys(SUCCESS_CODE);
            assertThat(streamSends.get().print("Java client sends of the other user"))
                    .containsOnlyKeys(SUCCESS_CODE);
            assertThat(cluster.isAlive(leader)).isTrue();
            assertThat(cluster.readLog(leader)).doesNotContain("OutOfMemoryError", "OutOfDirectMemoryError");
        } finally {
            over.set(true);
            threads.shutdownNow();
            for (AutoCloseable connection : closeables) {
                connection.close();
            }
        }
    }

    /** Sends one message of the given size and returns the response code. */
    private interface Send {
        int send(int bodyBytes) throws Exception;
    }

    private static Responses sendUntil(AtomicBoolean over, Send send) throws Exception {
        Responses responses = new Responses();
        for (int i = 0; !over.get(); i++) {
            int bodyBytes = i % 50 == 0 ? 200_000 : 100;
            responses.add(() -> send.send(bodyBytes));
        }
        return responses;
    }

    /**
     * Opens waves of stalled streams until the other loads are over. The next wave begins when the broker has aborted all
     * but the newest streams, which it keeps for a few seconds, so some streams are always stalled.
     */
    private int stallAnonymousStreams(AtomicBoolean over) throws Exception {
        Responses waves = new Responses();
        try (StalledStreams stalled = new StalledStreams(cluster.replicaPort(leader))) {
            stalled.openResponseFlowControlWindow();
            while (!over.get()) {
                waves.add(() -> openStalledStreams(stalled));
            }
            await().atMost(TIMEOUT).until(() -> stalled.endedStreams() == stalledStreams.get());
        }
        waves.print("waves of " + STALLED_STREAMS + " stalled anonymous streams");
        return stalledStreams.get();
    }

    private int openStalledStreams(StalledStreams stalled) throws IOException {
        int[] announcedBytes = {60_000, 65_533, 4_000_000};
        for (int i = 0; i < STALLED_STREAMS; i++) {
            stalled.openStalledCall(
                    MessagingServiceGrpc.getSendMessageMethod().getFullMethodName(), Map.of(), announcedBytes[i % 3]);
        }
        int opened = stalledStreams.addAndGet(STALLED_STREAMS);
        await().atMost(TIMEOUT).until(() -> stalled.endedStreams() >= opened - CONCURRENT_STALLED_STREAMS_MAX);
        return SUCCESS_CODE;
    }

    /** Sends anonymous requests and reads no response. Returns the bytes that the broker took before it disconnected. */
    private long sendWithoutReadingResponses() throws IOException {
        ByteString body = ByteString.copyFrom(new byte[256]);
        long sentBytes = 0;
        try (RemotingSocket connection = new RemotingSocket(cluster.replicaPort(leader), "", "")) {
            while (sentBytes < BYTES_SENT_WITHOUT_READING_MAX) {
                connection.send(UNKNOWN_REQUEST_CODE, Map.of(), body);
                sentBytes += body.size();
            }
        } catch (SocketException disconnected) {
            return sentBytes;
        }
        throw new AssertionError("the broker keeps reading from a client that reads no responses");
    }

    /** A connection has room for two such groups, so each accepted group gets a connection of its own. */
    private void registerGroupsWithLargeFilters() throws Exception {
        String filter = "x".repeat(FILTER_CHARS);
        Responses responses = new Responses();
        RemotingSocket connection = tenantSocket();
        for (int i = 0; i < GROUPS; i++) {
            RemotingSocket current = connection;
            String heartbeat = "{\"clientID\":\"c\",\"consumerDataSet\":[{\"groupName\":\"tenant-" + i
                    + "\",\"subscriptionDataSet\":[{\"topic\":\"tenant\",\"expressionType\":\"SQL92\",\"subString\":\""
                    + filter + "\"}]}]}";
            int code = responses.add(
                    () -> current.call(HEARTBEAT_CODE, Map.of(), heartbeat).code());
            if (code == SUCCESS_CODE) {
                connection = tenantSocket();
            }
        }
        Map<Integer, Integer> codes = responses.print("heartbeats of new groups with a filter of 250,000 characters");
        assertThat(codes).containsOnlyKeys(SUCCESS_CODE, BUSY_CODE);
        assertThat(codes.get(SUCCESS_CODE)).isLessThan(100);
    }

    /** Without a share, these responses would take 1.2 GB. */
    private void fetchWithoutReadingResponses() throws Exception {
        ReceivedFrame sent =
                tenantSocket().call(SEND_CODE, sendRequestFields("tenant"), ByteString.copyFrom(new byte[4 * MIB]));
        assertThat(sent.remark()).isEmpty();
        // A fixed window, because gRPC would otherwise enlarge it until it has buffered whole responses.
        ManagedChannel channel = NettyChannelBuilder.forTarget(cluster.replicaAddress(leader))
                .flowControlWindow(MIB)
                .usePlaintext()
                .build();
        closeables.add(channel::shutdownNow);
        for (int i = 0; i < UNREAD_FETCHES; i++) {
            ClientCall<FetchRequest, FetchResponse> call =
                    channel.newCall(BulkGrpc.getFetchMethod(), CallOptions.DEFAULT);
            call.start(new ClientCall.Listener<>() {}, tenantHeaders());
            call.sendMessage(FetchRequest.newBuilder().setTopic("tenant").build());
        }
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(metric("argosy_fetch_streams")).isEqualTo(UNREAD_FETCHES);
            assertThat(metric("argosy_fetch_waiting_bytes")).isGreaterThan(12L * MIB);
        });
    }

    private void sendZipBombsAndHugeBatches() throws Exception {
        ByteString inflating = RemotingSocket.compressedZeros(16 * MIB);
        ByteString batch = RemotingSocket.batchOf(200_000);
        RemotingSocket tenant = tenantSocket();

        assertThat(repeat(
                                20 * REPEATS,
                                () -> tenant.call(SEND_CODE, sendRequestFields("tenant", "sysFlag", "1"), inflating))
                        .print("frames that inflate to 16 MiB")
                        .keySet())
                .isSubsetOf(ILLEGAL_MESSAGE_CODE, UNAVAILABLE_CODE);
        assertThat(repeat(REPEATS, () -> tenant.call(SEND_CODE, sendRequestFields("tenant", "batch", "true"), batch))
                        .print("batches of 200,000 messages"))
                .containsOnlyKeys(ILLEGAL_MESSAGE_CODE);
        assertThat(repeat(
                                5 * REPEATS,
                                () -> tenant.call(SEND_CODE, sendRequestFields("shop", "sysFlag", "1"), inflating))
                        .print("frames that inflate, without permission"))
                .containsOnlyKeys(NO_PERMISSION_CODE);
        RemotingSocket nameServer =
                new RemotingSocket(Integer.parseInt(cluster.endpoints().split(":", -1)[1]), "", "");
        closeables.add(nameServer);
        assertThat(repeat(20, () -> nameServer.call(SEND_CODE, sendRequestFields("shop", "batch", "true"), batch))
                        .print("anonymous batches of 200,000 messages to the name server"))
                .containsOnlyKeys(UNSUPPORTED_CODE);

        long unreadBytes = metric("argosy_fetch_waiting_bytes");
        System.out.println("FIGURE " + UNREAD_FETCHES + " unread Fetch streams hold " + unreadBytes + " bytes");
        assertThat(unreadBytes).isBetween(12L * MIB, 32L * MIB);
    }

    private static Responses repeat(int times, Callable<ReceivedFrame> request) throws Exception {
        Responses responses = new Responses();
        for (int i = 0; i < times; i++) {
            responses.add(() -> request.call().code());
        }
        return responses;
    }

    /** The heartbeat lets the broker charge large frames of the connection to the tenant. */
    private RemotingSocket tenantSocket() throws IOException {
        RemotingSocket connection = new RemotingSocket(cluster.replicaPort(leader), "tenant", tenantSecret);
        closeables.add(connection);
        ReceivedFrame response = connection.call(HEARTBEAT_CODE, Map.of(), "{\"clientID\":\"c\"}");
        assertThat(response.remark()).isEmpty();
        return connection;
    }

    private static Metadata tenantHeaders() throws GeneralSecurityException {
        String date = DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT)
                .withZone(ZoneOffset.UTC)
                .format(Instant.now());
        Mac mac = Mac.getInstance("HmacSHA1");
        mac.init(new SecretKeySpec(tenantSecret.getBytes(UTF_8), "HmacSHA1"));
        Metadata headers = new Metadata();
        String authorization = "MQv2-HMAC-SHA1 Credential=tenant, SignedHeaders=x-mq-date-time, Signature="
                + HexFormat.of().formatHex(mac.doFinal(date.getBytes(UTF_8)));
        Map.of("x-mq-client-id", "reader", "x-mq-date-time", date, "authorization", authorization)
                .forEach((name, value) -> headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value));
        return headers;
    }

    /** Returns -1 if the broker does not respond. */
    private long metric(String name) {
        return cluster.metric(leader, name).orElse(-1);
    }

    /** The codes and response times of one kind of request. */
    private static final class Responses {

        private final Map<Integer, Integer> countsByCode = new TreeMap<>();
        private final List<Long> latenciesNanos = new ArrayList<>();

        int add(Callable<Integer> request) throws Exception {
            long startNanos = System.nanoTime();
            int code = request.call();
            latenciesNanos.add(System.nanoTime() - startNanos);
            countsByCode.merge(code, 1, Integer::sum);
            return code;
        }

        /** Prints the figures, and returns the number of responses by code. */
        Map<Integer, Integer> print(String subject) {
            List<Long> sorted = latenciesNanos.stream().sorted().toList();
            System.out.printf(
                    Locale.ROOT,
                    "FIGURE %s: responses by code %s, median %.1f ms, maximum %.1f ms%n",
                    subject,
                    countsByCode,
                    sorted.get(sorted.size() / 2) / 1e6,
                    sorted.get(sorted.size() - 1) / 1e6);
            return countsByCode;
        }
    }
}
