package io.argosy.broker;

import static io.argosy.broker.BrokerFixtures.ALLOW_ALL;
import static io.argosy.broker.BrokerFixtures.OPEN_WRITE_GATE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.history.OffloadStore;
import io.argosy.broker.leader.publish.CompactBatchPublisher;
import io.argosy.broker.leader.publish.MessagePublisher;
import io.argosy.broker.leader.publish.PublishTopicResolver;
import io.argosy.broker.leader.publish.RecordBatchProposer;
import io.argosy.broker.leader.publish.TopicAutoCreateGuard;
import io.argosy.broker.leader.publish.TransactionalBatchGuard;
import io.argosy.broker.leader.publish.WriteGate;
import io.argosy.broker.leader.retention.FakeTransactionAborter;
import io.argosy.broker.leader.retention.LogCapacity;
import io.argosy.broker.leader.retention.LogRetention;
import io.argosy.broker.leader.retention.OpenTransactionGuard;
import io.argosy.broker.leader.retention.PreTrimCopier;
import io.argosy.broker.leader.retention.PreTrimHook;
import io.argosy.broker.leader.retention.RetentionConfig;
import io.argosy.broker.leader.retention.SpaceMonitor;
import io.argosy.broker.leader.retention.TopicBacklogs;
import io.argosy.broker.leader.retention.legacy.SavingRetention;
import io.argosy.broker.leader.timer.DelayedMessageAdmission;
import io.argosy.broker.leader.timer.RecallProposer;
import io.argosy.broker.leader.transaction.BranchParticipant;
import io.argosy.broker.leader.transaction.BranchRouter;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.protocol.rocketmq.ResponseSink;
import io.argosy.broker.protocol.rocketmq.SendHandler;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.CleanupPolicy;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.pending.PendingMessageReader;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.broker.state.queue.CompactBatchApplier;
import io.argosy.broker.state.queue.PublishApplier;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.release.ConditionalEnqueueApplier;
import io.argosy.broker.state.store.BrokerStateMachine;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicCatalog.AutoCreate;
import io.argosy.broker.state.topic.TopicDefaults;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.topic.TraceSettings;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.Status;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import io.argosy.raft.storage.FaultyDisk;
import io.argosy.wire.access.AuthenticationResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/** The replicated state of a single replica, with a manual clock. Its feature level is that of its store. */
public final class LeaderFixture {

    public static final String CLIENT = "client-1";

    public static final Path HISTORY_PATH = Path.of("/data", HistoryDirectory.NAME);

    public final StateStore store;
    public final FaultyDisk disk;
    public final ReplicatedState state;
    public final FeatureLevel features;
    public final TopicTable topics;
    public final QueueIndex queues;
    public final PublishApplier publishApplier;
    public final CompactBatchApplier compactBatchApplier;
    public final ConsumerGroupTable groupTable;
    public final ConditionalEnqueueApplier enqueueApplier;
    public final PendingMessageTable pendingTable;
    public final PendingMessageReader pendingReader;
    public final BrokerStateMachine machine;
    public final SingleNodeRaft raft;
    public final MessageLog messageLog;
    public final CommandProposer proposer;
    public final AtomicLong nowMillis = new AtomicLong(1_700_000_000_000L);
    public final InstantSource clock = () -> Instant.ofEpochMilli(nowMillis.get());

    /** Set before the first message. */
    public AutoCreate autoCreate = AutoCreate.DEFAULT;

    public final FakeTransactionAborter aborter = new FakeTransactionAborter(this);
    public WriteGate gate = OPEN_WRITE_GATE;
    private final Random random = new Random(1);
    private Optional<SendHandler> sendHandler = Optional.empty();
    public String language = "JAVA";
    public String userAgent = "grpc-java-netty/1.0";
    /** Whose client sends; empty if it has no access key. */
    public String user = "";

    public LeaderFixture(StateStore store) {
        this(store, List.of());
    }

    /** A process that finds this store and this log. */
    public LeaderFixture(StateStore store, List<LogEntry> log) {
        this(store, log, new FaultyDisk(new SplittableRandom(1)));
    }

    /** A process that also finds the history files on this disk. */
    public LeaderFixture(StateStore store, List<LogEntry> log, FaultyDisk disk) {
        this.disk = disk;
        this.store = store;
        try {
            state = ReplicatedState.of(store, HistoryDirectory.open(disk, Path.of("/data")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        features = state.features();
        topics = state.topics();
        queues = state.queues();
        publishApplier = state.publishApplier();
        compactBatchApplier = state.compactBatchApplier();
        groupTable = state.consumerGroups();
        enqueueApplier = state.enqueueApplier();
        pendingTable = state.pending();
        machine = state.machine();
        raft = new SingleNodeRaft(machine, log);
        messageLog = new MessageLog(raft::log);
        proposer = new CommandProposer(raft, machine::result);
        pendingReader = new PendingMessageReader(pendingTable, messageLog);
    }

    /** Creates the retention of a log with a fixed capacity, for which no consumer group has expired. */
    public LogRetention retention(long logBytesMax, int segmentBytes, PreTrimHook beforeTrim) {
        return retention(LogCapacity.fixed(logBytesMax), segmentBytes, group -> false, beforeTrim, clock);
    }

    public LogRetention retention(
            LogCapacity capacity,
            int segmentBytes,
            Predicate<String> expired,
            PreTrimHook beforeTrim,
            InstantSource time) {
        return retention(capacity, segmentBytes, backlogs(expired), beforeTrim, time);
    }

    public LogRetention retention(
            LogCapacity capacity,
            int segmentBytes,
            TopicBacklogs backlogs,
            PreTrimHook beforeTrim,
            InstantSource time) {
        raft.becomeOnlyVoter();
        raft.setSegmentBytes(segmentBytes);
        var dependencies = new LogRetention.Dependencies(
                raft,
                messageLog,
                state,
                proposer,
                spaceMonitor(capacity, backlogs),
                beforeTrim,
                new OpenTransactionGuard(state, aborter, backlogs, time),
                preTrimCopier(),
                new CallingThread(),
                OffloadStore.NONE,
                RetentionConfig.of(capacity),
                time);
        return new LogRetention(dependencies, gate -> new SavingRetention(dependencies, gate));
    }

    /** Does all its work on the calling thread. */
    public PreTrimCopier preTrimCopier() {
        MonotonicScheduler withoutDelay = new MonotonicScheduler() {
            @Override
            public long nanoTime() {
                return 0;
            }

            @Override
            public Handle schedule(long delayNanos, Runnable action) {
                action.run();
                return () -> {};
            }
        };
        return new PreTrimCopier(proposer, state, pendingReader, Runnable::run, withoutDelay, clock);
    }

    /** Returns a proposer that knows no other broker group. */
    public RecallProposer recallProposer() {
        return new RecallProposer("g1", proposer, state, pendingReader, Optional::empty, Runnable::run, clock);
    }

    /** Returns the space monitor for a log of the given capacity. */
    public SpaceMonitor spaceMonitor(LogCapacity capacity, Predicate<String> expired) {
        return spaceMonitor(capacity, backlogs(expired));
    }

    private SpaceMonitor spaceMonitor(LogCapacity capacity, TopicBacklogs backlogs) {
        return new SpaceMonitor(raft, state, backlogs, RetentionConfig.of(capacity), clock);
    }

    private TopicBacklogs backlogs(Predicate<String> expired) {
        return new TopicBacklogs(
                state, Optional.of(messageLog), expired, TraceSettings.DEFAULT, InstantSource.system(), () -> 0);
    }

    /** Makes this a broker group of an older feature level. Only topics may have been created so far. */
    public void startAtLevel(int level) {
        assertThat(raft.entries())
                .as("the commands that were applied at level %d", features.current())
                .map(entry -> Command.kindOf(entry.payload()))
                .isSubsetOf(Command.Kind.CREATE_TOPIC);
        ((InMemoryStateStore) store).setFeatureLevel(level);
        features.reload(store);
    }

    /** Upgrades a broker group that {@linkplain #startAtLevel started at an older level}. */
    public void raiseLevel(int level) {
        assertThat(level).as("the new feature level").isGreaterThanOrEqualTo(features.current());
        commit(new RaiseFeatureLevel(1, level));
    }

    public long commit(Command command) {
        if (command instanceof TrimLog && features.isOn(Feature.HISTORY_FILES) && queues.movedIndex() == 0) {
            throw new AssertionError(
                    "No leader of this level trims before a history job: use TrimFixture or startAtLevel");
        }
        long[] index = new long[1];
        ByteBuffer payload = command.encode();
        raft.propose(payload, LogEntry.crcOf(payload), result -> index[0] = ((ProposeResult.Committed) result).index());
        return index[0];
    }

    /** The same, for what the command leads to. */
    public <R> R commit(Command command, Class<R> type) {
        return machine.result(commit(command), type);
    }

    public SendMessageResponse send(SendMessageRequest request) {
        Response response = startSend(request.toByteString());
        return response.response().orElseThrow();
    }

    /** Sends without asking for an answer yet. */
    public Response startSend(ByteString request) {
        Response response = new Response();
        if (sendHandler.isEmpty()) {
            sendHandler = Optional.of(new SendHandler(new MessagePublisher(
                    proposer,
                    topicResolver(proposer, state, autoCreate, gate(), clock),
                    new DelayedMessageAdmission("g1", features, pendingTable, any -> Optional.empty()),
                    clock)));
        }
        sendHandler
                .get()
                .handle(
                        new CallContext(
                                CLIENT, new AuthenticationResult(user, ""), "", language, "5.0.7", "", userAgent, 0, 0),
                        request,
                        response);
        return response;
    }

    /** Takes messages to all topics but one. */
    public static WriteGate rejectingWriteGate(String topic, String reason) {
        return new WriteGate() {
            @Override
            public Optional<String> rejectionReason() {
                return Optional.empty();
            }

            @Override
            public Optional<String> rejectionReason(TopicView to) {
                return to.name().equals(topic) ? Optional.of(reason) : Optional.empty();
            }
        };
    }

    /** Makes the topic compacted and full, with space in its margin for tombstones. */
    public void fillCompactedTopic(String name) {
        commit(new ConfigureTopic(
                nowMillis.get(),
                name,
                TestSettings.topic(Optional.empty(), Optional.empty(), OptionalInt.empty())
                        .withCompaction(BrokerFixtures.cleanupPolicy(CleanupPolicy.COMPACT))));
        gate = new WriteGate() {
            @Override
            public Optional<String> rejectionReason() {
                return Optional.empty();
            }

            @Override
            public Optional<String> rejectionReason(TopicView topic) {
                return Optional.of("full").filter(any -> topic.name().equals(name));
            }

            @Override
            public Optional<String> tombstoneRejectionReason(TopicView topic) {
                return Optional.empty();
            }
        };
    }

    /** The one that is set when a message comes. */
    private WriteGate gate() {
        return new WriteGate() {
            @Override
            public Optional<String> rejectionReason() {
                return gate.rejectionReason();
            }

            @Override
            public Optional<String> rejectionReason(TopicView topic) {
                return gate.rejectionReason(topic);
            }

            @Override
            public Optional<String> tombstoneRejectionReason(TopicView topic) {
                return gate.tombstoneRejectionReason(topic);
            }

            @Override
            public void respondWithThrottling(int topicId, int sizeBytes, Runnable response) {
                gate.respondWithThrottling(topicId, sizeBytes, response);
            }
        };
    }

    public CompactBatchPublisher batchPublisher() {
        return new CompactBatchPublisher(
                proposer,
                topicResolver(proposer, state, autoCreate, gate(), clock),
                features,
                new DelayedMessageAdmission("g1", features, pendingTable, any -> Optional.empty()),
                clock);
    }

    public RecordBatchProposer recordBatchPublisher() {
        return new RecordBatchProposer(
                proposer,
                topicResolver(proposer, state, autoCreate, gate(), clock),
                queues,
                transactionGuard(),
                features,
                clock,
                random::nextLong);
    }

    public TransactionalBatchGuard transactionGuard() {
        var access = new TopicAccessChecker(topics, (caller, action, resource, name) -> true);
        return new TransactionalBatchGuard(
                proposer,
                state.transactions(),
                access,
                new BranchParticipant(
                        state.transactions().branches(),
                        features,
                        new BranchRouter("g1", Optional::empty, () -> true, proposer),
                        InstantSource.fixed(Instant.EPOCH)),
                Runnable::run);
    }

    /** Everything that can be read from the queue. */
    public List<StoredMessage> messages(int topicId, int queueId) {
        return read(topicId, queueId, 0, Integer.MAX_VALUE);
    }

    public List<StoredMessage> read(int topicId, int queueId, long offset, int messagesMax) {
        QueueReader reader = new QueueReader(messageLog, topics, state.queues());
        return reader.read(topicId, queueId, queues.locate(topicId, queueId, offset, messagesMax), Long.MAX_VALUE)
                .join();
    }

    /** Collects the response to a request. */
    public static final class Response implements ResponseSink {

        private final List<ByteString> responses = new ArrayList<>();
        public boolean completed;
        public boolean notLeader;
        public boolean outcomeUnknown;

        @Override
        public void next(ByteString response) {
            responses.add(response);
        }

        /** Every response has its status in the same field. */
        @Override
        public List<ByteString> errorResponses(Status status) {
            return List.of(
                    SendMessageResponse.newBuilder().setStatus(status).build().toByteString());
        }

        @Override
        public void complete() {
            completed = true;
        }

        @Override
        public void notLeader() {
            notLeader = true;
        }

        @Override
        public void outcomeUnknown() {
            outcomeUnknown = true;
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public void onCancel(Runnable action) {}

        /** The responses as they came. */
        public List<ByteString> bytes() {
            return responses;
        }

        public Optional<SendMessageResponse> response() {
            if (!completed) {
                return Optional.empty();
            }
            return Optional.of(TestProtos.parse(SendMessageResponse.parser(), responses.get(0)));
        }
    }

    /** Returns the topic resolver of a single broker group without access control. */
    public static PublishTopicResolver topicResolver(
            CommandProposer proposer,
            ReplicatedState state,
            TopicCatalog.AutoCreate autoCreate,
            WriteGate gate,
            InstantSource clock) {
        return topicResolver(proposer, state, autoCreate, gate, clock, TopicAutoCreateGuard.NONE);
    }

    public static PublishTopicResolver topicResolver(
            CommandProposer proposer,
            ReplicatedState state,
            TopicCatalog.AutoCreate autoCreate,
            WriteGate gate,
            InstantSource clock,
            TopicAutoCreateGuard guard) {
        return new PublishTopicResolver(
                proposer,
                state.topics(),
                new TopicAccessChecker(state.topics(), ALLOW_ALL),
                new TopicDefaults(autoCreate, CreateTopic.RETENTION_DEFAULT),
                guard,
                () -> state.features().isOn(Feature.SETTINGS_SYNC),
                gate,
                clock);
    }
}
