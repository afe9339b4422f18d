package io.argosy.broker.protocol.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.TestSettings;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.GroupCompletion;
import io.argosy.broker.api.GroupCoordinatorApi;
import io.argosy.broker.api.GroupCoordinatorApi.Offsets;
import io.argosy.broker.leader.consume.BacklogRateLimiter;
import io.argosy.broker.leader.consume.BatchLoader;
import io.argosy.broker.leader.consume.RecordReadService;
import io.argosy.broker.leader.core.BackupFence;
import io.argosy.broker.leader.core.CommitLatencyMeter;
import io.argosy.broker.leader.core.LeadershipTracker;
import io.argosy.broker.leader.core.ManualTimers;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.metrics.BrokerMetrics;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.raft.RaftRole;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.RoleChange;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.listener.ClientLimits;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The handlers for consumers on a connection without sockets or threads. */
class ConsumerHandlersTest {
    private static final short FETCH_VERSION = 11;
    private static final short OFFSET_FETCH_VERSION = 5;

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private final ManualTimers timers = new ManualTimers();
    private final ClientLimits limits = ClientLimits.of(32 << 20, 32 << 20, 1);
    private final ByteBudget sessionMemory = limits.anonymousSessionMemoryBudget();
    private BackupState.Mode mode = BackupState.Mode.ON;
    private boolean authorized = true;
    private final TopicAccessChecker access = new TopicAccessChecker(
            leader.topics,
            new BackupFence("g1", () -> mode).wrapAuthorizer((caller, action, resource, name) -> authorized));
    private EmbeddedChannel channel;

    @BeforeEach
    void connect() {
        leader.commit(new CreateTopic(1, "t", 1, Duration.ofDays(1)));
        var self = new ReplicaId(1);
        var leadership = new LeadershipTracker(self);
        leadership.onRoleChanged(new RoleChange(RaftRole.LEADER, 1, Optional.of(self)));
        leadership.onApplied(leader.raft.entries());
        var loader = new BatchLoader(
                leader.state,
                leader.messageLog,
                name -> Runnable::run,
                new CommitLatencyMeter(),
                new BacklogRateLimiter(() -> Instant.EPOCH, timers::nanoTime),
                timers);
        var reader = new RecordReadService(
                leader.queues,
                leader.state.restores().points(),
                loader,
                access,
                leadership,
                () -> CompletableFuture.completedFuture(0L),
                timers,
                () -> true);
        var metadata = new EmbeddedKafkaPort.NoMetadata() {
            @Override
            public boolean awaitsPinForConsumer(Caller caller, String topic) {
                return true;
            }
        };
        var reads = new ReadCall.Services(reader, metadata, rejectingCoordinator(), leadership);
        var handlers = new KafkaHandlerTable();
        var assignment = new SyncGroup.Response(0, KafkaError.NONE, null, null, ByteString.EMPTY);
        handlers.add(
                SyncGroup.API,
                ConsumerLookups.<SyncGroup.Response>recordingMembers((request, call) -> call.respond(assignment)));
        handlers.add(
                Fetch.API,
                (request, call) -> new FetchHandler(reads, EmbeddedKafkaPort.LEADER_ONLY, request, call).start());
        handlers.add(
                OffsetFetch.API,
                (request, call) ->
                        new OffsetFetchHandler(rejectingCoordinator(), reads.metadata(), request, call).lookUpNext());
        var metrics = new BrokerMetrics(new CompositeMeterRegistry(), timers::nanoTime);
        var protocol = new KafkaProtocol(
                handlers,
                Optional::empty,
                EmbeddedKafkaPort.noUsers(),
                Runnable::run,
                timers,
                Duration.ofDays(1),
                metrics);
        channel = new EmbeddedChannel(
                protocol.handler(ClientConnection.forForwardedClient(limits, "client:1"), Optional.empty()));
    }

    @AfterEach
    void disconnectReleasesAllMemory() {
        channel.finishAndReleaseAll();
        assertThat(sessionMemory.usedBytes()).isZero();
    }

    @Test
    void handOverIsRetriableButAMissingPermissionIsNot() {
        mode = BackupState.Mode.HANDING_OVER;
        sendFetch(1);
        assertThat(List.of(fetchError(), offsetFetchError("g"), offsetFetchError("admitted")))
                .containsExactly(Errors.KAFKA_STORAGE_ERROR, Errors.NOT_COORDINATOR, Errors.NOT_COORDINATOR);
        authorized = false;
        sendFetch(1);
        assertThat(fetchError()).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
        assertThat(offsetFetchError("g")).isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED);
    }

    @Test
    void lookupWaitsForThePinOnlyOnTheConnectionOfAMember() {
        authorized = false;
        var topic = new OffsetFetchRequestData.OffsetFetchRequestTopic()
                .setName("t")
                .setPartitionIndexes(List.of(0));
        var lookup = new OffsetFetchRequestData().setGroupId("g").setTopics(List.of(topic));
        assertThat(errorOf(lookup)).as("reaches the coordinator").isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED);

        send(new SyncGroupRequestData().setGroupId("g"), 3);
        receive();
        assertThat(errorOf(lookup)).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
    }

    @Test
    void topicThatBlocksReadsGivesEmptyFetchesUntilItOpens() {
        leader.commit(new PublishRecords(
                1,
                leader.topics.topic("t").orElseThrow().topicId(),
                0,
                0,
                0,
                RecordBatch.of(TestRecordBatch.of("a").bytes())));
        for (TopicPermission permission : List.of(TopicPermission.WRITE, TopicPermission.READ)) {
            leader.commit(new ConfigureTopic(
                    1, "t", TestSettings.topic(Optional.empty(), Optional.of(permission), OptionalInt.empty())));
            sendFetch(1);
            assertThat(channel.outboundMessages()).hasSize(permission.mayRead() ? 1 : 0);
            timers.advance(Duration.ofSeconds(1));
            var partition = new FetchResponseData(receive(), FETCH_VERSION)
                    .responses()
                    .get(0)
                    .partitions()
                    .get(0);
            assertThat(partition.errorCode()).isZero();
            assertThat(partition.highWatermark()).isEqualTo(1);
            assertThat(partition.records().sizeInBytes() > 0).isEqualTo(permission.mayRead());
        }
    }

    @Test
    void waitingFetchOfManyPartitionsHoldsSessionMemoryInsteadOfResponseMemory() {
        sendFetch(300);
        assertThat(limits.responseBudget().usedBytes()).isZero();
        assertThat(sessionMemory.usedBytes()).isGreaterThanOrEqualTo(300 * 256);
        timers.advance(Duration.ofSeconds(1));
        assertThat(fetchError()).isEqualTo(Errors.NONE);
        assertThat(sessionMemory.usedBytes()).isZero();

        sessionMemory.forceReserve(sessionMemory.capacityBytes() / 2);
        sendFetch(300);
        sessionMemory.release(sessionMemory.capacityBytes() / 2);
        assertThat(fetchError()).isEqualTo(Errors.KAFKA_STORAGE_ERROR);

        sendFetch(300); // Still waits at the disconnect.
    }

    /** The group "admitted" has passed its check just before the fence closed, so only its topic is rejected. */
    @SuppressWarnings("unchecked")
    private GroupCoordinatorApi rejectingCoordinator() {
        return (GroupCoordinatorApi) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {GroupCoordinatorApi.class}, (proxy, method, args) -> {
                    BrokerError error = access.revokedPermission((CallContext) args[0], "t", "g")
                            .orElseThrow();
                    var completion = (GroupCompletion<Offsets>) args[3];
                    if (args[1].equals("admitted")) {
                        completion.complete(new Offsets(Map.of(), Map.of("t", error), Set.of()));
                    } else {
                        completion.reject(error);
                    }
                    return null;
                });
    }

    private Errors offsetFetchError(String group) {
        return errorOf(new OffsetFetchRequestData().setGroupId(group));
    }

    private Errors errorOf(OffsetFetchRequestData lookup) {
        send(lookup, OFFSET_FETCH_VERSION);
        return Errors.forCode(new OffsetFetchResponseData(receive(), OFFSET_FETCH_VERSION).errorCode());
    }

    private void sendFetch(int partitionCount) {
        var topic = new FetchRequestData.FetchTopic()
                .setTopic("t")
                .setPartitions(Collections.nCopies(partitionCount, new FetchRequestData.FetchPartition()));
        send(new FetchRequestData().setMinBytes(1).setMaxWaitMs(1000).setTopics(List.of(topic)), FETCH_VERSION);
    }

    private Errors fetchError() {
        var response = new FetchResponseData(receive(), FETCH_VERSION);
        return Errors.forCode(response.responses().get(0).partitions().get(0).errorCode());
    }

    private void send(ApiMessage request, int version) {
        channel.writeInbound(Unpooled.wrappedBuffer(KafkaTestClient.frame(request, version, 1, "client")));
    }

    private ByteBufferAccessor receive() {
        channel.runPendingTasks();
        ByteBuf frame = channel.readOutbound();
        byte[] body = ByteBufUtil.getBytes(frame.skipBytes(2 * Integer.BYTES));
        frame.release();
        return new ByteBufferAccessor(ByteBuffer.wrap(body));
    }
}
