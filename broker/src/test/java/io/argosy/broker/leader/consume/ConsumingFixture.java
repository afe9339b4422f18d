package io.argosy.broker.leader.consume;

import static io.argosy.broker.BrokerFixtures.anonymousContext;
import static io.argosy.broker.BrokerFixtures.topicView;
import static io.argosy.broker.TestProtos.ackEntry;
import static io.argosy.broker.TestProtos.parse;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.resource;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import com.google.protobuf.MessageLite;
import io.argosy.broker.SingleNodeRaft;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.FakeLeadership;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.core.ResourceAuthorizer;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.broker.leader.leases.LeaderMemoryAssertions;
import io.argosy.broker.leader.leases.ManualLoop;
import io.argosy.broker.leader.leases.QueueMessageSource;
import io.argosy.broker.leader.leases.SubscriptionDispatcher;
import io.argosy.broker.leader.session.ClientLiveness;
import io.argosy.broker.protocol.rocketmq.LeaderRpcHandler;
import io.argosy.broker.protocol.rocketmq.ResponseSink;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.DeletionCounts;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.store.BrokerStateMachine;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.RenewLeasesRequest;
import io.argosy.proto.v1.RenewLeasesResponse;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.AckMessageResponse;
import io.argosy.proto.v2.ChangeInvisibleDurationRequest;
import io.argosy.proto.v2.ChangeInvisibleDurationResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.raft.LogEntry;
import io.argosy.raft.SharedFiles;
import io.argosy.server.listener.ByteBudget;
import io.argosy.wire.protocol.ClientRpcMethod;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Consuming on a log of one replica, under virtual time, with a topic "topic" of three queues. */
final class ConsumingFixture implements QueueMessageSource, TopicCatalog, ClientLiveness {

    static final int TOPIC_ID = 7;

    int queueCount = 3;
    /** The message at offset N of each queue was stored N milliseconds after this time. */
    long firstStoredMillis = 1000;

    private int currentTopicId = TOPIC_ID;

    /** Happens once, as soon as the leader has seen where a queue ends. */
    Runnable onOffsetLookup = () -> {};

    long offsetLookupCount;

    final ManualLoop loop = new ManualLoop();
    private final InMemoryStateStore store = new InMemoryStateStore();
    private final FeatureLevel features = new FeatureLevel(store);
    private FakeLeadership leadership;
    SingleNodeRaft raft;
    ConsumerGroupTable groupTable;
    ConsumeService consumeService;
    Optional<RuntimeException> readFailure = Optional.empty();
    final ByteBudget responseBudget = new ByteBudget(64 << 20, Integer.MAX_VALUE);
    final LeaderMemoryBudget memory;
    private final ConsumeConfig config;
    private final Map<Integer, List<StoredMessage>> queues = new HashMap<>();
    private final Map<Integer, Long> minOffsets = new HashMap<>();
    private final Set<String> goneClients = new HashSet<>();
    private final List<Consumer<String>> clientGoneListeners = new ArrayList<>();
    private final List<Consumer<String>> disconnectedListeners = new ArrayList<>();
    private final List<Consumer<Change>> topicListeners = new ArrayList<>();
    private boolean topicExists = true;
    /** The filters of other live clients, in any consumer group. */
    Optional<Set<MessageFilter>> filtersOfOtherClients = Optional.of(Set.of());

    boolean permissionsRevoked;
    TopicPermission topicPermission = TopicPermission.READ_WRITE;

    private final ResourceAuthorizer authorizer = (caller, action, resource, name) -> !permissionsRevoked;

    long messagesRead;
    /** Happens between the look into the index and the read. */
    Runnable beforeRead = () -> {};

    ConsumingFixture() {
        this(ConsumeConfig.DEFAULT);
    }

    ConsumingFixture(ConsumeConfig config) {
        this(config, new LeaderMemoryBudget(64 << 20));
    }

    ConsumingFixture(ConsumeConfig config, LeaderMemoryBudget memory) {
        this.config = config;
        this.memory = memory;
        start(List.of(), 1);
    }

    private void start(List<LogEntry> log, long term) {
        groupTable = loadGroupTable();
        ReplicatedState state = ReplicatedState.of(store);
        BrokerStateMachine machine =
                new BrokerStateMachine(store, List.of(groupTable, state.consumers()), SharedFiles.NONE);
        raft = new SingleNodeRaft(machine, log);
        leadership = new FakeLeadership();
        becomeLeader(term);
        consumeService = createConsumeService(state);
        loop.runUntilIdle();
    }

    void setFeatureLevel(int level) {
        store.setFeatureLevel(level);
        features.reload(store);
    }

    void becomeLeader(long term) {
        raft.becomeLeaderInTerm(term);
        leadership.becomeLeader(term, 1);
    }

    void loseLeadership(long term) {
        leadership.loseLeader(term);
    }

    private ConsumerGroupTable loadGroupTable() {
        DeletionCounts deletions =
                new DeletionCounts(new TopicTable(store), this, () -> features.isOn(Feature.DELETION_COUNTS));
        return new ConsumerGroupTable(store, topicId -> topicExists, topicId -> true, this, deletions, features::isOn);
    }

    private ConsumeService createConsumeService(ReplicatedState state) {
        return new ConsumeService(
                new ConsumeService.Dependencies(
                        raft,
                        new CommandProposer(raft, new NoResults()),
                        leadership,
                        this,
                        new TopicAccessChecker(this, authorizer),
                        groupTable,
                        this,
                        "127.0.0.1",
                        loop,
                        responseBudget,
                        memory,
                        features::isOn,
                        java.time.Duration.ofDays(3),
                        loop),
                TestCollaborators.of(state),
                config,
                this,
                loop);
    }

    /** Another process takes over with what is in the store. */
    void restart() {
        loseLeadership(leadership.view().term());
        loop.runUntilIdle();
        store.flush();
        start(raft.entries(), leadership.view().term() + 1);
    }

    /** This replica loses leadership and gets it back. */
    void changeLeader() {
        loseLeadership(leadership.view().term());
        loop.runUntilIdle();
        becomeLeader(leadership.view().term() + 1);
        loop.runUntilIdle();
    }

    void assertLeadershipLossFreesMemory() {
        loseLeadership(leadership.view().term());
        loop.runUntilIdle();
        LeaderMemoryAssertions.assertAllFreed(memory);
    }

    void publish(int queueId, int count) {
        publish(queueId, count, "");
    }

    void publish(int queueId, int count, String tag) {
        publish(queueId, count, tag, ByteString.copyFromUtf8("a body"));
    }

    void publish(int queueId, int count, ByteString body) {
        publish(queueId, count, "", body);
    }

    /** The offset is the property "number". */
    private void publish(int queueId, int count, String tag, ByteString body) {
        List<StoredMessage> queue = queues.computeIfAbsent(queueId, id -> new ArrayList<>());
        for (int i = 0; i < count; i++) {
            long offset = queue.size();
            Message message = Message.newBuilder()
                    .setTopic(resource("topic"))
                    .putUserProperties("number", String.valueOf(offset))
                    .setSystemProperties(
                            propertiesWithId("M" + queueId + "-" + offset).setTag(tag))
                    .setBody(body)
                    .build();
            queue.add(new StoredMessage(
                    offset, ByteBuffer.wrap(message.toByteArray()), 1000 + offset, 1, 0, Optional.empty()));
        }
        consumeService.onAppended(currentTopicId, queueId, queue.size());
        loop.runUntilIdle();
    }

    void trim(int queueId, long floor) {
        minOffsets.put(queueId, floor);
    }

    void expireClient(String client) {
        goneClients.add(client);
        clientGoneListeners.forEach(listener -> listener.accept(client));
        loop.runUntilIdle();
    }

    void disconnectClient(String client) {
        disconnectedListeners.forEach(listener -> listener.accept(client));
        loop.runUntilIdle();
    }

    void makeClientUnresponsive(String client) {
        goneClients.add(client);
    }

    void createTopic() {
        topicExists = true;
        topicListeners.forEach(
                listener -> listener.accept(new Change.Created(topic("topic").orElseThrow(), 2)));
        loop.runUntilIdle();
    }

    void alterTopic() {
        topicListeners.forEach(
                listener -> listener.accept(new Change.Altered(topic("topic").orElseThrow(), 2)));
        loop.runUntilIdle();
    }

    void deleteTopic() {
        topicExists = false;
        topicListeners.forEach(listener -> listener.accept(new Change.Deleted("topic", 2)));
        loop.runUntilIdle();
    }

    /** Replaces the topic with an empty one of the same name. */
    void recreateTopic() {
        deleteTopic();
        currentTopicId++;
        queues.clear();
        minOffsets.clear();
        createTopic();
    }

    void advanceTime(long millis) {
        loop.advance(java.time.Duration.ofMillis(millis));
    }

    /** As applied, of group "g". */
    QueueProgress progress(int queueId) {
        return groupTable
                .copyProgress(new GroupQueueKey("g", TOPIC_ID, queueId))
                .orElseThrow();
    }

    /** As the leader sees it. */
    SubscriptionDispatcher dispatcher(String group) {
        return consumeService.progress().subscriptions().subscriptions().stream()
                .filter(subscription -> subscription.key.group().equals(group))
                .findFirst()
                .orElseThrow()
                .subscription;
    }

    // ---- requests ----

    CallContext client(String id) {
        return anonymousContext(id, "JAVA", "5.2.0", "", "grpc-java", loop.nanoTime() + 30_000_000_000L);
    }

    static ReceiveMessageRequest.Builder receiveRequest(String group) {
        return ReceiveMessageRequest.newBuilder()
                .setGroup(resource(group))
                .setMessageQueue(MessageQueue.newBuilder().setTopic(resource("topic")))
                .setBatchSize(32)
                .setInvisibleDuration(Duration.newBuilder().setSeconds(10))
                .setLongPollingTimeout(Duration.newBuilder().setSeconds(5));
    }

    static ReceiveMessageRequest.Builder pushRequest(String group) {
        return receiveRequest(group).clearInvisibleDuration().setAutoRenew(true);
    }

    Sink call(String client, ReceiveMessageRequest.Builder request) {
        return call(client(client), request);
    }

    Sink call(CallContext context, ReceiveMessageRequest.Builder request) {
        return new Sink().call(GrpcCalls.receiveMessage(consumeService), context, request.build(), loop);
    }

    Sink ack(String group, String... handles) {
        Sink sink = new Sink(ClientRpcMethod.ACK_MESSAGE, ByteString.EMPTY);
        AckMessageRequest.Builder request =
                AckMessageRequest.newBuilder().setGroup(resource(group)).setTopic(resource("topic"));
        Arrays.stream(handles).forEach(handle -> request.addEntries(ackEntry("m", handle)));
        GrpcCalls.ackMessage(consumeService).handle(client("c"), request.build().toByteString(), sink);
        return sink;
    }

    Code ackCode(String group, String handle) {
        Sink sink = ack(group, handle);
        loop.runUntilIdle();
        return sink.ackResponse().getStatus().getCode();
    }

    /** Renews leases of group "g" as the client. */
    RenewLeasesResponse renew(String client, String... handles) {
        Sink sink = new Sink(ClientRpcMethod.findByName("RenewLeases").orElseThrow(), ByteString.EMPTY);
        RenewLeasesRequest request = RenewLeasesRequest.newBuilder()
                .setGroup(resource("g"))
                .setTopic(resource("topic"))
                .addAllReceiptHandles(List.of(handles))
                .build();
        sink.call(GrpcCalls.renewLeases(consumeService), client(client), request, loop);
        return parse(RenewLeasesResponse.parser(), sink.responses.get(0));
    }

    Sink changeInvisibility(String group, String handle, int seconds) {
        ChangeInvisibleDurationRequest request = ChangeInvisibleDurationRequest.newBuilder()
                .setGroup(resource(group))
                .setTopic(resource("topic"))
                .setReceiptHandle(handle)
                .setInvisibleDuration(Duration.newBuilder().setSeconds(seconds))
                .build();
        Sink sink = new Sink(ClientRpcMethod.CHANGE_INVISIBLE_DURATION, request.toByteString());
        return sink.call(GrpcCalls.changeInvisibleDuration(consumeService), client("c"), request, loop);
    }

    Sink pull(long offset, int queueId) {
        return pull(offset, queueId, "*");
    }

    Sink pull(long offset, int queueId, String tags) {
        Sink sink = new Sink(ClientRpcMethod.PULL_MESSAGE, ByteString.EMPTY);
        PullMessageRequest request = PullMessageRequest.newBuilder()
                .setGroup(resource("g"))
                .setMessageQueue(queue(queueId))
                .setOffset(offset)
                .setFilterExpression(FilterExpression.newBuilder().setExpression(tags))
                .setBatchSize(10)
                .setLongPollingTimeout(Duration.newBuilder().setSeconds(5))
                .build();
        return sink.call(GrpcCalls.pullMessage(consumeService), client("c"), request, loop);
    }

    static MessageQueue queue(int queueId) {
        return MessageQueue.newBuilder()
                .setTopic(resource("topic"))
                .setId(queueId)
                .build();
    }

    /** Collects the responses to a request. */
    static final class Sink implements ResponseSink {

        final List<ByteString> responses = new ArrayList<>();
        volatile boolean completed;
        volatile boolean notLeader;
        Runnable stallResponse = () -> {};
        private boolean cancelled;
        private final List<Runnable> cancelCallbacks = new ArrayList<>();
        private final ClientRpcMethod method;
        private final ByteString request;

        /** Of a receive. */
        Sink() {
            this(ClientRpcMethod.RECEIVE_MESSAGE, ByteString.EMPTY);
        }

        Sink(ClientRpcMethod method, ByteString request) {
            this.method = method;
            this.request = request;
        }

        /** Sends a request whose responses go to this sink, and runs the loop until it is idle. */
        Sink call(LeaderRpcHandler handler, CallContext context, MessageLite message, ManualLoop loop) {
            handler.handle(context, message.toByteString(), this);
            loop.runUntilIdle();
            return this;
        }

        void cancel() {
            cancelled = true;
            cancelCallbacks.forEach(Runnable::run);
        }

        boolean hasResponse() {
            return completed || notLeader;
        }

        Code receiveStatusCode() {
            assertThat(completed).isTrue();
            assertThat(receiveResponses().get(receiveResponses().size() - 1).hasDeliveryTimestamp())
                    .isTrue();
            return receiveResponses().get(0).getStatus().getCode();
        }

        String receiveStatusMessage() {
            return receiveResponses().get(0).getStatus().getMessage();
        }

        List<Message> messages() {
            assertThat(receiveStatusCode()).isEqualTo(Code.OK);
            return receiveResponses().stream()
                    .filter(ReceiveMessageResponse::hasMessage)
                    .map(ReceiveMessageResponse::getMessage)
                    .toList();
        }

        List<String> ids() {
            return messages().stream()
                    .map(message -> message.getSystemProperties().getMessageId())
                    .toList();
        }

        List<String> handles() {
            return messages().stream()
                    .map(message -> message.getSystemProperties().getReceiptHandle())
                    .toList();
        }

        SystemProperties properties(int i) {
            return messages().get(i).getSystemProperties();
        }

        String handle(int i) {
            return properties(i).getReceiptHandle();
        }

        int deliveryAttempt(int i) {
            return properties(i).getDeliveryAttempt();
        }

        private List<ReceiveMessageResponse> receiveResponses() {
            return responses.stream()
                    .map(bytes -> parse(ReceiveMessageResponse.parser(), bytes))
                    .toList();
        }

        AckMessageResponse ackResponse() {
            assertThat(completed).isTrue();
            return parse(AckMessageResponse.parser(), responses.get(0));
        }

        ChangeInvisibleDurationResponse changeInvisibilityResponse() {
            assertThat(completed).isTrue();
            return parse(ChangeInvisibleDurationResponse.parser(), responses.get(0));
        }

        Code changeInvisibilityCode() {
            return changeInvisibilityResponse().getStatus().getCode();
        }

        List<PullMessageResponse> pullResponses() {
            assertThat(completed).isTrue();
            return responses.stream()
                    .map(bytes -> parse(PullMessageResponse.parser(), bytes))
                    .toList();
        }

        Status pullStatus() {
            return pullResponses().get(0).getStatus();
        }

        @Override
        public void next(ByteString response) {
            assertThat(hasResponse()).isFalse();
            responses.add(response);
        }

        @Override
        public List<ByteString> errorResponses(Status status) {
            return method.errorResponse(status, request, Instant.EPOCH);
        }

        @Override
        public void complete() {
            assertThat(hasResponse()).isFalse();
            completed = true;
        }

        @Override
        public void notLeader() {
            assertThat(hasResponse()).isFalse();
            assertThat(responses).isEmpty();
            notLeader = true;
        }

        @Override
        public boolean isCancelled() {
            return cancelled;
        }

        @Override
        public void onCancel(Runnable action) {
            cancelCallbacks.add(action);
        }

        @Override
        public void onResponseStalled(Runnable action) {
            stallResponse = action;
        }
    }

    // ---- dependencies of ConsumeService ----

    @Override
    public long minOffset(int topicId, int queueId) {
        return minOffsets.getOrDefault(queueId, 0L);
    }

    @Override
    public long maxOffset(int topicId, int queueId) {
        offsetLookupCount++;
        long end = queues.getOrDefault(queueId, List.of()).size();
        Runnable looked = onOffsetLookup;
        onOffsetLookup = () -> {};
        looked.run();
        return end;
    }

    @Override
    public boolean hasExpiringMessages(int topicId) {
        return false;
    }

    @Override
    public long[] deadlines(int topicId, int queueId, long offset, int count) {
        throw new AssertionError("a topic without expiry must not read deadlines");
    }

    @Override
    public long offsetAt(int topicId, int queueId, long timestampMillis) {
        return Math.max(0, Math.min(maxOffset(topicId, queueId), timestampMillis - firstStoredMillis));
    }

    @Override
    public CompletableFuture<List<StoredMessage>> read(
            int topicId, int queueId, long offset, int messagesMax, long bytesMax) {
        beforeRead.run();
        if (readFailure.isPresent()) {
            return CompletableFuture.failedFuture(readFailure.get());
        }
        long from = Math.max(offset, minOffset(topicId, queueId));
        long to = Math.min(maxOffset(topicId, queueId), from + messagesMax);
        List<StoredMessage> messages = new ArrayList<>();
        long bytes = 0;
        for (long i = from; i < to && (messages.isEmpty() || bytes < bytesMax); i++) {
            StoredMessage message = queues.getOrDefault(queueId, List.of()).get((int) i);
            messages.add(message);
            messagesRead++;
            bytes += message.bytes().remaining();
        }
        return CompletableFuture.completedFuture(messages);
    }

    @Override
    public Optional<TopicView> topic(String name) {
        return name.equals("topic") ? topic(currentTopicId) : Optional.empty();
    }

    @Override
    public Optional<TopicView> topic(int topicId) {
        return topicExists && topicId == currentTopicId
                ? Optional.of(topicView("topic", currentTopicId, queueCount, topicPermission))
                : Optional.empty();
    }

    @Override
    public List<TopicView> all() {
        return topic("topic").stream().toList();
    }

    @Override
    public long version() {
        return 1;
    }

    @Override
    public void onChange(Consumer<Change> listener) {
        topicListeners.add(listener);
    }

    @Override
    public long visitTagHashes(int topicId, int queueId, long offset, int messagesMax, HashVisitor visitor) {
        long from = Math.max(offset, minOffset(topicId, queueId));
        long end = Math.min(maxOffset(topicId, queueId), from + messagesMax);
        for (long i = from; i < end; i++) {
            ProtoMessageValidator scan = new ProtoMessageValidator();
            assertThat(scan.scan(
                            queues.getOrDefault(queueId, List.of()).get((int) i).bytes()))
                    .isTrue();
            visitor.visit(i, scan.tagHash());
        }
        return Math.max(offset, end);
    }

    @Override
    public long visitMessageGroupHashes(int topicId, int queueId, long offset, int messagesMax, HashVisitor visitor) {
        throw new AssertionError("no topic here has messages in order");
    }

    @Override
    public Optional<Set<MessageFilter>> filters(String group, String topic) {
        return filtersOfOtherClients;
    }

    @Override
    public boolean alive(String clientId) {
        return !goneClients.contains(clientId);
    }

    @Override
    public void onDisconnected(Consumer<String> listener) {
        disconnectedListeners.add(listener);
    }

    @Override
    public void onDeparted(Consumer<String> listener) {
        clientGoneListeners.add(listener);
    }

    /** Consumers' progress has none. */
    private static final class NoResults implements CommandProposer.Results {
        @Override
        public <R> R result(long logIndex, Class<R> type) {
            return type.cast(CommandApplier.NO_RESULT);
        }
    }
}
