package io.argosy.client;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Timestamp;
import io.argosy.client.internal.RouteQueue;
import io.argosy.proto.v1.BulkGrpc;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.ClusterGrpc;
import io.argosy.proto.v1.DescribeClusterRequest;
import io.argosy.proto.v1.DescribeClusterResponse;
import io.argosy.proto.v1.EndTransactionsRequest;
import io.argosy.proto.v1.EndTransactionsResponse;
import io.argosy.proto.v1.FetchResponse;
import io.argosy.proto.v1.GroupView;
import io.argosy.proto.v1.ProduceOutcome;
import io.argosy.proto.v1.ProduceResponse;
import io.argosy.proto.v1.ReplicaView;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.AckMessageResponse;
import io.argosy.proto.v2.AckMessageResultEntry;
import io.argosy.proto.v2.Address;
import io.argosy.proto.v2.AddressScheme;
import io.argosy.proto.v2.Broker;
import io.argosy.proto.v2.ChangeInvisibleDurationRequest;
import io.argosy.proto.v2.ChangeInvisibleDurationResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Encoding;
import io.argosy.proto.v2.EndTransactionRequest;
import io.argosy.proto.v2.EndTransactionResponse;
import io.argosy.proto.v2.Endpoints;
import io.argosy.proto.v2.GetOffsetRequest;
import io.argosy.proto.v2.GetOffsetResponse;
import io.argosy.proto.v2.HeartbeatRequest;
import io.argosy.proto.v2.HeartbeatResponse;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.NotifyClientTerminationRequest;
import io.argosy.proto.v2.NotifyClientTerminationResponse;
import io.argosy.proto.v2.Permission;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import io.argosy.proto.v2.QueryOffsetPolicy;
import io.argosy.proto.v2.QueryOffsetRequest;
import io.argosy.proto.v2.QueryOffsetResponse;
import io.argosy.proto.v2.QueryRouteRequest;
import io.argosy.proto.v2.QueryRouteResponse;
import io.argosy.proto.v2.RecallMessageRequest;
import io.argosy.proto.v2.RecallMessageResponse;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SendResultEntry;
import io.argosy.proto.v2.Settings;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.proto.v2.TransactionResolution;
import io.argosy.proto.v2.UpdateOffsetRequest;
import io.argosy.proto.v2.UpdateOffsetResponse;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchCursor;
import io.argosy.wire.bulk.InboundProduceRequest;
import io.argosy.wire.bulk.ProduceFetchRpcDescriptors;
import io.argosy.wire.protocol.ProtoTimes;
import io.argosy.wire.protocol.Statuses;
import io.argosy.wire.route.DescribeClusterService;
import io.argosy.wire.route.GroupUuidInterceptor;
import io.argosy.wire.testing.Background;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A fake broker group whose replicas share one in-memory state. Each replica has its own port and can be killed. All
 * state is guarded by this object's monitor.
 */
final class FakeCluster implements AutoCloseable {

    static final Context.Key<String> CLIENT_ID = Context.key("client-id");

    /** A received batch, converted to the equivalent send request. */
    record Arrival(int replica, String clientId, SendMessageRequest request) {
        List<String> messageIds() {
            return request.getMessagesList().stream()
                    .map(message -> message.getSystemProperties().getMessageId())
                    .toList();
        }
    }

    final List<Arrival> arrivals = new CopyOnWriteArrayList<>();
    /** Batches of each request on a produce stream. */
    final List<Integer> batchCountsPerRequest = new CopyOnWriteArrayList<>();

    final ConcurrentLinkedQueue<TelemetryCommand> telemetryCommands = new ConcurrentLinkedQueue<>();
    final ConcurrentLinkedQueue<String> terminatedClients = new ConcurrentLinkedQueue<>();
    final ConcurrentLinkedQueue<AckMessageRequest> ackRequests = new ConcurrentLinkedQueue<>();
    final ConcurrentLinkedQueue<ChangeInvisibleDurationRequest> changeInvisibleDurationRequests =
            new ConcurrentLinkedQueue<>();
    final ConcurrentLinkedQueue<ReceiveMessageRequest> receiveRequests = new ConcurrentLinkedQueue<>();
    /** The next response with messages ends after the first one, as if the connection to the leader had failed. */
    final AtomicBoolean truncateNextResponse = new AtomicBoolean();
    /** The codes for the next acknowledgements and changes of the invisible duration. */
    final ConcurrentLinkedQueue<Code> nextAckErrors = new ConcurrentLinkedQueue<>();
    /** Receives end at once, with no message. */
    volatile boolean leaderless;

    final ConcurrentLinkedQueue<EndTransactionRequest> endTransactionRequests = new ConcurrentLinkedQueue<>();

    /** Open telemetry streams. */
    final List<StreamObserver<TelemetryCommand>> telemetryStreams = new CopyOnWriteArrayList<>();

    /** Half messages and delayed messages, by ID. */
    private final Map<String, Message> pendingMessages = new ConcurrentHashMap<>();

    /** How transactions ended, by their id. */
    private final Map<String, TransactionResolution> transactionResolutions = new ConcurrentHashMap<>();

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Server> servers = new ArrayList<>();
    private final List<Integer> ports = new ArrayList<>();
    private final Map<String, Integer> queueCountsByTopic = new HashMap<>();
    /** Stored messages by topic and queue. */
    private final Map<String, List<Message>> messagesByQueue = new LinkedHashMap<>();

    private final Map<String, Long> offsetsByMessageId = new HashMap<>();
    private final Map<String, Long> committedOffsets = new HashMap<>();
    /** Messages that a receive can have, by topic. */
    private final Map<String, List<Message>> visibleMessages = new HashMap<>();

    /** The messages of each receive attempt. A retry gets them again, because the first response may be lost. */
    private final Map<String, List<Message>> messagesByReceiveAttemptId = new HashMap<>();
    /** Fetches give compact batches. */
    volatile boolean servesCompactBatches;

    /** Whether the server lacks the Argosy RPCs that were added after the first release. */
    volatile boolean legacyServer;

    /** The number of transactions in each batched end request. */
    final List<Integer> transactionCountsPerEndRequest = new CopyOnWriteArrayList<>();

    /** What to answer to a fetch instead of what is stored, by replica. */
    volatile BiFunction<Integer, FetchResponse, FetchResponse> fetchResponseOverride = (replica, response) -> response;

    private final Map<Integer, Messaging> servicesByReplica = new ConcurrentHashMap<>();
    private volatile ByteString brokerGroupUuid = DescribeClusterService.uuidToBytes(new UUID(1, 1));
    private volatile ByteString advertisedGroupUuid = brokerGroupUuid;
    private int leader = 1;
    private long term = 1;
    private boolean paused;
    private int receiptHandleCounter;
    private volatile BiFunction<Integer, SendMessageRequest, Optional<SendMessageResponse>> sendResponseOverride =
            (replica, request) -> Optional.empty();
    private Settings.@Nullable Builder settingsResponse;

    FakeCluster(int replicas) throws IOException {
        for (int id = 1; id <= replicas; id++) {
            Server server = server(id, 0);
            servers.add(server);
            ports.add(server.getPort());
        }
    }

    private Server server(int id, int port) throws IOException {
        Messaging messaging = new Messaging(id);
        servicesByReplica.put(id, messaging);
        return NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
                .executor(threads)
                .maxInboundMessageSize(64 << 20)
                .addService(messaging)
                .addService(produceFetchService(id, messaging))
                .addService(new Cluster())
                .addService(new Calls())
                .intercept(new ClientIds())
                .intercept(new GroupUuidInterceptor(name -> Optional.of(brokerGroupUuid)))
                .build()
                .start();
    }

    private ServerServiceDefinition produceFetchService(int id, Messaging messaging) {
        var fetch = new FakeFetchService(id, this, threads)
                .bindService()
                .getMethod(BulkGrpc.getFetchMethod().getFullMethodName());
        return ServerServiceDefinition.builder(BulkGrpc.SERVICE_NAME)
                .addMethod(fetch)
                .addMethod(
                        ProduceFetchRpcDescriptors.SERVER_SIDE_PRODUCE_METHOD,
                        ServerCalls.asyncBidiStreamingCall(messaging::produce))
                .build();
    }

    private static <T> void reply(StreamObserver<T> call, T response) {
        call.onNext(response);
        call.onCompleted();
    }

    private static String queueKey(MessageQueue queue) {
        return queue.getTopic().getName() + "/" + queue.getId();
    }

    String endpoints() {
        return "127.0.0.1:" + ports.get(0);
    }

    /** Builds a client that does not retry merely because the machine is slow, since tests count the requests. */
    static ArgosyClient longTimeoutClient(String endpoints) {
        return clientBuilder(endpoints).build();
    }

    static ArgosyClient.Builder clientBuilder(String endpoints) {
        return ArgosyClient.builder().endpoints(endpoints).requestTimeout(Duration.ofSeconds(60));
    }

    String allEndpoints() {
        return String.join(";", ports.stream().map(port -> "127.0.0.1:" + port).toList());
    }

    synchronized void createTopic(String name, int queueCount) {
        queueCountsByTopic.put(name, queueCount);
    }

    /**
     * Replaces the broker group by one with the same addresses and messages, but a new UUID. Leader lookups return the
     * old UUID until {@link #advertiseNewGroupUuid}, as if they were slower than the client's other requests.
     */
    void simulateRestoreWithNewUuid() {
        IntStream.rangeClosed(1, ports.size()).forEach(this::kill);
        brokerGroupUuid = DescribeClusterService.uuidToBytes(new UUID(2, 2));
        IntStream.rangeClosed(1, ports.size()).forEach(this::restart);
        leader(1);
    }

    void advertiseNewGroupUuid() {
        advertisedGroupUuid = brokerGroupUuid;
    }

    synchronized void leader(int id) {
        leader = id;
        term++;
        paused = false;
        notifyAll();
    }

    /** Holds sends until {@link #leader} is called. */
    synchronized void pause() {
        paused = true;
        leader = 0;
    }

    /** Cuts all connections of the replica at once. */
    void kill(int id) {
        synchronized (this) {
            if (leader == id) {
                leader = 0;
                paused = true;
            }
        }
        Optional.ofNullable(servicesByReplica.get(id)).ifPresent(gone -> gone.dead = true);
        servers.get(id - 1).shutdownNow();
    }

    /** The port is free only a moment after the kill. */
    void restart(int id) {
        servers.set(
                id - 1,
                await().ignoreExceptionsInstanceOf(IOException.class)
                        .until(() -> server(id, ports.get(id - 1)), started -> true));
    }

    /** Scripts the responses to sends. If the script returns empty, the messages are stored. */
    void setSendHandler(BiFunction<Integer, SendMessageRequest, Optional<SendMessageResponse>> script) {
        sendResponseOverride = script;
    }

    /** Stores matching sends only after the latch has opened. */
    void blockMatchingSends(CountDownLatch latch, Predicate<SendMessageRequest> matches) {
        setSendHandler((replica, request) -> {
            if (matches.test(request)) {
                Background.await(latch);
            }
            return Optional.empty();
        });
    }

    synchronized void setSettingsResponse(Settings.Builder response) {
        settingsResponse = response;
    }

    synchronized List<Message> storedMessages(String topic, int queue) {
        return List.copyOf(messagesByQueue.getOrDefault(topic + "/" + queue, List.of()));
    }

    synchronized List<Message> storedMessages(String topic) {
        List<Message> all = new ArrayList<>();
        for (int queue = 0; queue < queueCountsByTopic.getOrDefault(topic, 0); queue++) {
            all.addAll(storedMessages(topic, queue));
        }
        return all;
    }

    synchronized long committedOffset(String group, String topic, int queue) {
        return committedOffsets.getOrDefault(group + "/" + topic + "/" + queue, -1L);
    }

    /** Makes a message that can be received. */
    synchronized void publish(String topic, String body) {
        publish(Message.newBuilder()
                .setTopic(RouteQueue.resource("", topic))
                .setBody(ByteString.copyFromUtf8(body))
                .setSystemProperties(SystemProperties.newBuilder()
                        .setMessageId("id-" + body)
                        .setBornTimestamp(Timestamp.newBuilder().setSeconds(1)))
                .build());
    }

    synchronized void publish(Message message) {
        queueCountsByTopic.putIfAbsent(message.getTopic().getName(), 1);
        store(message);
    }

    /** The messages of a queue once there is one at the offset, unless that lies beyond the end, or time is up. */
    synchronized List<Message> awaitStored(
            String topic, int queue, long offset, long waitMillis, ServerCallStreamObserver<?> call) {
        long deadline = System.nanoTime() + waitMillis * 1_000_000;
        while (storedMessages(topic, queue).size() == offset && System.nanoTime() < deadline && !call.isCancelled()) {
            try {
                wait(20);
            } catch (InterruptedException e) {
                break;
            }
        }
        return storedMessages(topic, queue);
    }

    private synchronized long store(Message message) {
        String topic = message.getTopic().getName();
        int queue = message.getSystemProperties().getQueueId();
        Long known = offsetsByMessageId.get(message.getSystemProperties().getMessageId());
        if (known != null) {
            return known;
        }
        List<Message> stored = messagesByQueue.computeIfAbsent(topic + "/" + queue, name -> new ArrayList<>());
        long offset = stored.size();
        Message complete = message.toBuilder()
                .setSystemProperties(message.getSystemProperties().toBuilder()
                        .setQueueOffset(offset)
                        .setStoreTimestamp(Timestamp.newBuilder().setSeconds(2)))
                .build();
        stored.add(complete);
        offsetsByMessageId.put(message.getSystemProperties().getMessageId(), offset);
        visibleMessages.computeIfAbsent(topic, name -> new ArrayList<>()).add(complete);
        notifyAll();
        return offset;
    }

    /** Stores a message, or holds it until its transaction ends or it is recalled. Delays never expire here. */
    SendResultEntry storeMessage(Message message) {
        SystemProperties system = message.getSystemProperties();
        SendResultEntry.Builder entry = SendResultEntry.newBuilder()
                .setStatus(Statuses.OK)
                .setMessageId(system.getMessageId())
                .setTransactionId(system.getMessageId());
        if (system.getMessageType() == MessageType.TRANSACTION) {
            pendingMessages.put("half-" + system.getMessageId(), message);
            return entry.setTransactionId("half-" + system.getMessageId()).build();
        }
        if (system.hasDeliveryTimestamp()) {
            pendingMessages.put("handle-" + system.getMessageId(), message);
            return entry.setRecallHandle("handle-" + system.getMessageId()).build();
        }
        return entry.setOffset(store(message)).build();
    }

    /** Waits like a replica without a leader does; false if that took too long. */
    private synchronized boolean awaitLeader() {
        long deadline = System.nanoTime() + 2_500_000_000L;
        while (paused) {
            long left = (deadline - System.nanoTime()) / 1_000_000;
            if (left <= 0) {
                return false;
            }
            try {
                wait(left);
            } catch (InterruptedException e) {
                return false;
            }
        }
        return true;
    }

    /** The same status for the whole and each message. */
    static SendMessageResponse rejectionResponse(SendMessageRequest request, Code code) {
        SendMessageResponse.Builder response = SendMessageResponse.newBuilder().setStatus(Statuses.of(code));
        request.getMessagesList()
                .forEach(message ->
                        response.addEntries(SendResultEntry.newBuilder().setStatus(Statuses.of(code))));
        return response.build();
    }

    @Override
    public void close() {
        synchronized (this) {
            paused = false;
            notifyAll();
        }
        servers.forEach(Server::shutdownNow);
        threads.shutdownNow();
    }

    private static final class ClientIds implements ServerInterceptor {
        private static final Metadata.Key<String> KEY =
                Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER);

        @Override
        public <Q, R> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            String id = headers.get(KEY);
            return Contexts.interceptCall(
                    Context.current().withValue(CLIENT_ID, id == null ? "" : id), call, headers, next);
        }
    }

    private synchronized Status resolveTransaction(EndTransactionRequest request) {
        endTransactionRequests.add(request);
        Message half = pendingMessages.remove(request.getTransactionId());
        if (half != null) {
            transactionResolutions.put(request.getTransactionId(), request.getResolution());
            if (request.getResolution() == TransactionResolution.COMMIT) {
                store(half);
            }
        }
        boolean holds = request.getResolution() == transactionResolutions.get(request.getTransactionId());
        return Statuses.of(holds ? Code.OK : Code.INVALID_TRANSACTION_ID);
    }

    private final class Calls extends CallsGrpc.CallsImplBase {
        @Override
        public void endTransactions(EndTransactionsRequest request, StreamObserver<EndTransactionsResponse> response) {
            if (legacyServer) {
                super.endTransactions(request, response);
                return;
            }
            transactionCountsPerEndRequest.add(request.getEndsCount());
            EndTransactionsResponse.Builder results =
                    EndTransactionsResponse.newBuilder().setStatus(Statuses.OK);
            request.getEndsList()
                    .forEach(transactionRequest -> results.addResults(resolveTransaction(transactionRequest)));
            reply(response, results.build());
        }
    }

    private final class Cluster extends ClusterGrpc.ClusterImplBase {
        @Override
        public void describeCluster(DescribeClusterRequest request, StreamObserver<DescribeClusterResponse> response) {
            GroupView.Builder group = GroupView.newBuilder().setName("g1").setGroupUuid(advertisedGroupUuid);
            synchronized (FakeCluster.this) {
                group.setTerm(term).setLeaderId(leader);
            }
            for (int id = 1; id <= ports.size(); id++) {
                group.addReplicas(ReplicaView.newBuilder()
                        .setReplicaId(id)
                        .setConnected(true)
                        .setClientAddress("127.0.0.1:" + ports.get(id - 1)));
            }
            reply(
                    response,
                    DescribeClusterResponse.newBuilder().addGroups(group).build());
        }
    }

    private final class Messaging extends MessagingServiceGrpc.MessagingServiceImplBase {
        private final int id;
        /** gRPC does not tell a handler that is waiting that its call was cancelled. */
        private volatile boolean dead;

        Messaging(int id) {
            this.id = id;
        }

        @Override
        public void queryRoute(QueryRouteRequest request, StreamObserver<QueryRouteResponse> response) {
            String topic = request.getTopic().getName();
            QueryRouteResponse.Builder route = QueryRouteResponse.newBuilder();
            Integer count;
            synchronized (FakeCluster.this) {
                count = queueCountsByTopic.get(topic);
            }
            if (count == null) {
                route.setStatus(Statuses.of(Code.TOPIC_NOT_FOUND));
            } else {
                route.setStatus(Statuses.OK);
                Endpoints.Builder endpoints = Endpoints.newBuilder().setScheme(AddressScheme.IPv4);
                ports.forEach(port -> endpoints.addAddresses(
                        Address.newBuilder().setHost("127.0.0.1").setPort(port)));
                for (int queue = 0; queue < count; queue++) {
                    route.addMessageQueues(MessageQueue.newBuilder()
                            .setTopic(request.getTopic())
                            .setId(queue)
                            .setPermission(Permission.READ_WRITE)
                            .setBroker(Broker.newBuilder().setName("g1").setEndpoints(endpoints)));
                }
            }
            reply(response, route.build());
        }

        /** A batch is answered as the messages in it would be. */
        StreamObserver<InboundProduceRequest> produce(StreamObserver<ProduceResponse> response) {
            String clientId = CLIENT_ID.get();
            return new StreamObserver<>() {
                @Override
                public void onNext(InboundProduceRequest request) {
                    batchCountsPerRequest.add(request.batches().size());
                    threads.execute(() -> {
                        ProduceResponse.Builder built = ProduceResponse.newBuilder();
                        for (int ordinal = 0; ordinal < request.batches().size(); ordinal++) {
                            built.addOutcomes(toProduceOutcome(send(clientId, toSendRequest(request, ordinal)))
                                    .setCorrelation(request.correlationId() + ordinal));
                        }
                        synchronized (response) {
                            if (!dead) {
                                response.onNext(built.build());
                            }
                        }
                    });
                }

                @Override
                public void onError(Throwable failure) {}

                @Override
                public void onCompleted() {
                    synchronized (response) {
                        response.onCompleted();
                    }
                }
            };
        }

        private static ProduceOutcome.Builder toProduceOutcome(SendMessageResponse response) {
            Status status = response.getEntriesCount() == 0
                    ? response.getStatus()
                    : response.getEntries(0).getStatus();
            ProduceOutcome.Builder outcome =
                    ProduceOutcome.newBuilder().setCode(status.getCodeValue()).setMessage(status.getMessage());
            return status.getCode() == Code.OK
                    ? outcome.setBaseOffset(response.getEntries(0).getOffset())
                    : outcome;
        }

        private SendMessageRequest toSendRequest(InboundProduceRequest request, int ordinal) {
            InboundProduceRequest.BatchRange place = request.batches().get(ordinal);
            CompactBatch batch = ((CompactBatch.CheckResult.Valid)
                            CompactBatch.check(ByteBuffer.wrap(request.bytes(), place.offset(), place.sizeBytes())))
                    .batch();
            SendMessageRequest.Builder expanded = SendMessageRequest.newBuilder();
            ByteString bytes = ByteString.copyFrom(batch.bytes());
            int start = batch.bytes().position();
            ByteString bodies = ByteString.copyFrom(batch.decompressBodies().orElseThrow());
            CompactBatchCursor cursor = batch.cursor();
            while (cursor.next()) {
                int properties = cursor.propertiesLength() == 0 ? 0 : cursor.propertiesPosition() - start;
                int system = cursor.systemPropertiesLength() == 0 ? 0 : cursor.systemPropertiesPosition() - start;
                try {
                    SystemProperties.Builder facts =
                            SystemProperties.parseFrom(
                                            bytes.substring(system, system + cursor.systemPropertiesLength()))
                                    .toBuilder()
                                    .setMessageId(batch.messageId(cursor.ordinal()))
                                    .setQueueId(batch.queueId())
                                    .setBornTimestamp(Timestamp.newBuilder().setSeconds(batch.bornMillis() / 1000))
                                    .setBodyEncoding(Encoding.IDENTITY)
                                    .setMessageType(MessageType.NORMAL);
                    expanded.addMessages(
                            Message.parseFrom(bytes.substring(properties, properties + cursor.propertiesLength()))
                                    .toBuilder()
                                    .setTopic(RouteQueue.resource("", request.topic()))
                                    .setSystemProperties(facts)
                                    .setBody(bodies.substring(
                                            cursor.bodyPosition(), cursor.bodyPosition() + cursor.bodyLength())));
                } catch (InvalidProtocolBufferException e) {
                    throw new UncheckedIOException(e);
                }
            }
            return expanded.build();
        }

        private SendMessageResponse send(@Nullable String clientId, SendMessageRequest request) {
            arrivals.add(new Arrival(id, clientId == null ? "" : clientId, request));
            return sendResponseOverride.apply(id, request).orElseGet(() -> {
                if (!awaitLeader()) {
                    return rejectionResponse(request, Code.TOO_MANY_REQUESTS);
                }
                var response = SendMessageResponse.newBuilder().setStatus(Statuses.OK);
                request.getMessagesList().forEach(message -> response.addEntries(storeMessage(message)));
                return response.build();
            });
        }

        @Override
        public void sendMessage(SendMessageRequest request, StreamObserver<SendMessageResponse> call) {
            SendMessageResponse response = send(CLIENT_ID.get(), request);
            if (!dead) {
                reply(call, response);
            }
        }

        @Override
        public void endTransaction(EndTransactionRequest request, StreamObserver<EndTransactionResponse> response) {
            var result = EndTransactionResponse.newBuilder().setStatus(resolveTransaction(request));
            reply(response, result.build());
        }

        @Override
        public void recallMessage(RecallMessageRequest request, StreamObserver<RecallMessageResponse> response) {
            Message recalled = pendingMessages.remove(request.getRecallHandle());
            Status status = Statuses.of(recalled == null ? Code.NOT_FOUND : Code.OK);
            reply(response, RecallMessageResponse.newBuilder().setStatus(status).build());
        }

        @Override
        public void heartbeat(HeartbeatRequest request, StreamObserver<HeartbeatResponse> response) {
            var result = HeartbeatResponse.newBuilder().setStatus(Statuses.OK);
            reply(response, result.build());
        }

        @Override
        public void notifyClientTermination(
                NotifyClientTerminationRequest request, StreamObserver<NotifyClientTerminationResponse> response) {
            terminatedClients.add(CLIENT_ID.get());
            var result = NotifyClientTerminationResponse.newBuilder().setStatus(Statuses.OK);
            reply(response, result.build());
        }

        @Override
        public StreamObserver<TelemetryCommand> telemetry(StreamObserver<TelemetryCommand> response) {
            telemetryStreams.add(response);
            return new StreamObserver<>() {
                @Override
                public void onNext(TelemetryCommand command) {
                    telemetryCommands.add(command);
                    if (command.hasSettings()) {
                        Settings.Builder settings = command.getSettings().toBuilder();
                        synchronized (FakeCluster.this) {
                            if (settingsResponse != null) {
                                settings.mergeFrom(settingsResponse.build());
                            }
                        }
                        response.onNext(TelemetryCommand.newBuilder()
                                .setStatus(Statuses.OK)
                                .setSettings(settings)
                                .build());
                    }
                }

                @Override
                public void onError(Throwable failure) {}

                @Override
                public void onCompleted() {
                    response.onCompleted();
                }
            };
        }

        @Override
        public void receiveMessage(ReceiveMessageRequest request, StreamObserver<ReceiveMessageResponse> response) {
            receiveRequests.add(request);
            var call = (ServerCallStreamObserver<ReceiveMessageResponse>) response;
            String topic = request.getMessageQueue().getTopic().getName();
            List<Message> taken = new ArrayList<>();
            synchronized (FakeCluster.this) {
                long deadline = System.nanoTime()
                        + ProtoTimes.toJava(request.getLongPollingTimeout()).toNanos();
                List<Message> available = visibleMessages.computeIfAbsent(topic, name -> new ArrayList<>());
                while (available.isEmpty()
                        && !messagesByReceiveAttemptId.containsKey(request.getAttemptId())
                        && System.nanoTime() < deadline
                        && !call.isCancelled()
                        && !dead
                        && !leaderless) {
                    try {
                        FakeCluster.this.wait(20);
                    } catch (InterruptedException e) {
                        return;
                    }
                }
                if (call.isCancelled() || dead) {
                    return;
                }
                taken.addAll(messagesByReceiveAttemptId.getOrDefault(request.getAttemptId(), List.of()));
                int wanted = taken.isEmpty() ? request.getBatchSize() : 0;
                while (!available.isEmpty() && taken.size() < wanted) {
                    Message message = available.remove(0);
                    taken.add(message.toBuilder()
                            .setSystemProperties(message.getSystemProperties().toBuilder()
                                    .setReceiptHandle("handle-" + receiptHandleCounter++)
                                    .setDeliveryAttempt(
                                            message.getSystemProperties().getDeliveryAttempt() + 1))
                            .build());
                }
                if (!taken.isEmpty()) {
                    messagesByReceiveAttemptId.put(request.getAttemptId(), taken);
                }
            }
            response.onNext(ReceiveMessageResponse.newBuilder()
                    .setStatus(Statuses.of(taken.isEmpty() ? Code.MESSAGE_NOT_FOUND : Code.OK))
                    .build());
            if (!taken.isEmpty() && truncateNextResponse.getAndSet(false)) {
                var first = ReceiveMessageResponse.newBuilder().setMessage(taken.get(0));
                reply(response, first.build());
                return;
            }
            taken.forEach(message -> response.onNext(
                    ReceiveMessageResponse.newBuilder().setMessage(message).build()));
            response.onNext(ReceiveMessageResponse.newBuilder()
                    .setDeliveryTimestamp(Timestamp.newBuilder().setSeconds(3))
                    .build());
            response.onCompleted();
        }

        private Code nextAckCode() {
            return Objects.requireNonNullElse(nextAckErrors.poll(), Code.OK);
        }

        @Override
        public void ackMessage(AckMessageRequest request, StreamObserver<AckMessageResponse> response) {
            ackRequests.add(request);
            AckMessageResponse.Builder built = AckMessageResponse.newBuilder().setStatus(Statuses.of(nextAckCode()));
            for (var entry : request.getEntriesList()) {
                Code code = entry.getReceiptHandle().startsWith("handle-") ? Code.OK : Code.INVALID_RECEIPT_HANDLE;
                built.addEntries(AckMessageResultEntry.newBuilder()
                        .setMessageId(entry.getMessageId())
                        .setReceiptHandle(entry.getReceiptHandle())
                        .setStatus(Statuses.of(code)));
            }
            reply(response, built.build());
        }

        @Override
        public void changeInvisibleDuration(
                ChangeInvisibleDurationRequest request, StreamObserver<ChangeInvisibleDurationResponse> response) {
            changeInvisibleDurationRequests.add(request);
            response.onNext(ChangeInvisibleDurationResponse.newBuilder()
                    .setStatus(Statuses.of(nextAckCode()))
                    .setReceiptHandle("handle-new-" + request.getReceiptHandle())
                    .build());
            response.onCompleted();
        }

        @Override
        public void pullMessage(PullMessageRequest request, StreamObserver<PullMessageResponse> response) {
            var call = (ServerCallStreamObserver<PullMessageResponse>) response;
            List<Message> found = new ArrayList<>();
            synchronized (FakeCluster.this) {
                long deadline = System.nanoTime()
                        + ProtoTimes.toJava(request.getLongPollingTimeout()).toNanos();
                String queue = queueKey(request.getMessageQueue());
                while (messagesByQueue.getOrDefault(queue, List.of()).size() <= request.getOffset()
                        && System.nanoTime() < deadline
                        && !call.isCancelled()
                        && !dead) {
                    try {
                        FakeCluster.this.wait(20);
                    } catch (InterruptedException e) {
                        return;
                    }
                }
                messagesByQueue.getOrDefault(queue, List.of()).stream()
                        .skip(request.getOffset())
                        .limit(request.getBatchSize())
                        .forEach(found::add);
            }
            response.onNext(PullMessageResponse.newBuilder()
                    .setStatus(Statuses.of(found.isEmpty() ? Code.MESSAGE_NOT_FOUND : Code.OK))
                    .build());
            found.forEach(message -> response.onNext(
                    PullMessageResponse.newBuilder().setMessage(message).build()));
            var end = PullMessageResponse.newBuilder().setNextOffset(request.getOffset() + found.size());
            reply(response, end.build());
        }

        @Override
        public void queryOffset(QueryOffsetRequest request, StreamObserver<QueryOffsetResponse> response) {
            MessageQueue queue = request.getMessageQueue();
            long offset = request.getQueryOffsetPolicy() == QueryOffsetPolicy.BEGINNING
                    ? 0
                    : storedMessages(queue.getTopic().getName(), queue.getId()).size();
            var result = QueryOffsetResponse.newBuilder().setStatus(Statuses.OK);
            reply(response, result.setOffset(offset).build());
        }

        @Override
        public void updateOffset(UpdateOffsetRequest request, StreamObserver<UpdateOffsetResponse> response) {
            synchronized (FakeCluster.this) {
                String key = request.getGroup().getName() + "/" + queueKey(request.getMessageQueue());
                committedOffsets.put(key, request.getOffset());
            }
            var result = UpdateOffsetResponse.newBuilder().setStatus(Statuses.OK);
            reply(response, result.build());
        }

        @Override
        public void getOffset(GetOffsetRequest request, StreamObserver<GetOffsetResponse> response) {
            long offset = committedOffset(
                    request.getGroup().getName(),
                    request.getMessageQueue().getTopic().getName(),
                    request.getMessageQueue().getId());
            response.onNext(GetOffsetResponse.newBuilder()
                    .setStatus(Statuses.of(offset < 0 ? Code.OFFSET_NOT_FOUND : Code.OK))
                    .setOffset(Math.max(0, offset))
                    .build());
            response.onCompleted();
        }
    }
}
