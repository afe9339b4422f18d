package io.argosy.broker.leader.consume;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.RecordReader;
import io.argosy.broker.api.RecordReader.OffsetQuery;
import io.argosy.broker.api.RecordReader.OffsetResult;
import io.argosy.broker.api.RecordReader.QueueRead;
import io.argosy.broker.api.RecordReader.QueueResult;
import io.argosy.broker.api.RecordReader.Target;
import io.argosy.broker.leader.core.CommitLatencyMeter;
import io.argosy.broker.leader.core.LeadershipTracker;
import io.argosy.broker.leader.core.ManualTimers;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.retention.TrimFixture;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.command.SaveMessages;
import io.argosy.broker.state.queue.FetchedRecordBatch;
import io.argosy.broker.state.queue.IsolationLevel;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordCursor;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v2.Message;
import io.argosy.raft.RaftRole;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.RoleChange;
import io.argosy.wire.access.AuthenticationResult;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A {@link RecordReadService} under virtual time, on a leader with the topic "orders" of 100 queues. */
final class RecordReadFixture {
    static final int TOPIC_ID = 1;
    static final Duration WAIT = Duration.ofSeconds(10);
    private static final ReplicaId SELF = new ReplicaId(1);
    private static final Caller CALLER = new CallContext("client", AuthenticationResult.NONE, "", "", "", "", "", 0, 0);

    final LeaderFixture leader;
    private final Queue<Runnable> tailTasks = new ArrayDeque<>();
    private final Queue<Runnable> diskTasks = new ArrayDeque<>();
    private final ManualTimers timers = new ManualTimers();
    final BacklogRateLimiter backlogLimiter =
            new BacklogRateLimiter(() -> Instant.ofEpochMilli(this.nowMillis), timers::nanoTime);
    private final LeadershipTracker leadership = new LeadershipTracker(SELF);
    final RecordReader.Session session;

    CompletableFuture<Long> quorumRound = CompletableFuture.completedFuture(0L);
    boolean authorized = true;
    boolean diskStalled;
    int responseBytesMax = 8 << 20;
    long freeMemoryBytes = Long.MAX_VALUE;
    long nowMillis = 1000;
    int taskCount;
    boolean readsAhead;
    boolean admitsFollowerReads;
    int redirectedPosition = -1;
    IsolationLevel isolation = IsolationLevel.READ_COMMITTED;
    long spareMemoryBytes = Long.MAX_VALUE;

    /** The batches that were read ahead and not released. */
    final List<Copy> copies = new ArrayList<>();

    int usedCopyCount;
    Runnable onCopy = () -> {};

    RecordReadFixture() {
        this(newLeader());
    }

    private static LeaderFixture newLeader() {
        LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
        createTopic(leader);
        return leader;
    }

    RecordReadFixture(LeaderFixture leader) {
        this.leader = leader;
        var loader = new BatchLoader(
                leader.state,
                leader.messageLog,
                name -> name.equals("disk") ? diskTasks::add : tailTasks::add,
                new CommitLatencyMeter(),
                backlogLimiter,
                timers);
        var access = new TopicAccessChecker(leader.topics, (caller, action, resource, name) -> authorized);
        session = new RecordReadService(
                        leader.queues,
                        leader.state.restores().points(),
                        loader,
                        access,
                        leadership,
                        () -> quorumRound,
                        timers,
                        () -> true)
                .openSession();
        leadership.onRoleChanged(new RoleChange(RaftRole.LEADER, 1, Optional.of(SELF)));
        leadership.onApplied(leader.raft.entries());
    }

    void createTopic() {
        createTopic(leader);
    }

    private static void createTopic(LeaderFixture leader) {
        leader.commit(new CreateTopic(1, "orders", 100, Duration.ofDays(1)));
    }

    RecordReadFixture restart() {
        leader.machine.flush();
        var restarted = new RecordReadFixture(
                new LeaderFixture(((InMemoryStateStore) leader.store).crashAndReopen(), leader.raft.entries()));
        restarted.nowMillis = nowMillis;
        return restarted;
    }

    void follow(Optional<ReplicaId> newLeader) {
        leadership.onRoleChanged(new RoleChange(RaftRole.FOLLOWER, 2, newLeader));
    }

    /** Stores the batch in each of the queues, with one log entry, and returns its index. */
    long publish(TestRecordBatch batch, int... queueIds) {
        int topicId = leader.topics.topic("orders").orElseThrow().topicId();
        leader.proposer.propose(
                PublishRecords.encodeAll(IntStream.of(queueIds)
                        .mapToObj(id -> new PublishRecords(nowMillis, topicId, id, 0, 0, batch.build()))
                        .toList()),
                Object.class,
                outcome -> assertThat(outcome.isDone()).isTrue());
        return leader.raft.status().appliedIndex();
    }

    /** Stores RocketMQ messages in queue 0, with one log entry, and returns its index. */
    long publishMessages(String... bodies) {
        List<ByteString> messages = Stream.of(bodies)
                .map(body -> Message.newBuilder()
                        .setBody(ByteString.copyFromUtf8(body))
                        .build()
                        .toByteString())
                .toList();
        var batch = new PublishBatch.Builder(
                TOPIC_ID,
                0,
                nowMillis,
                PublishBatch.ClientHash.NONE,
                bodies.length,
                messages.stream().mapToInt(ByteString::size).sum());
        messages.forEach(message -> batch.add(message.asReadOnlyByteBuffer(), 0, message.size(), 0));
        return leader.commit(batch.build());
    }

    /** Saves all messages of queue 0 as levels 16 to 20 do, and trims their log entries. */
    void saveAndTrim() {
        var ranges = leader.queues.locate(TOPIC_ID, 0, 0, Integer.MAX_VALUE);
        var rows = ranges.stream()
                .map(range -> new SaveMessages.Row(
                        range.count(),
                        MessageEntry.of(
                                        leader.messageLog
                                                .cachedEntry(range.logIndex())
                                                .orElseThrow(),
                                        range.firstOrdinal())
                                .slice(range, "orders")))
                .toList();
        long index = leader.commit(new SaveMessages(
                nowMillis,
                List.of(new SaveMessages.QueuePart(TOPIC_ID, 0, 0, ranges.get(0).logIndex(), 0, rows))));
        trim(index);
        leader.raft.trim(index);
    }

    void trim(long upToIndex) {
        TrimFixture.deleteUpTo(leader, upToIndex);
    }

    void advance(Duration time) {
        runTasks();
        timers.advance(time);
    }

    void runTasks() {
        while (!tailTasks.isEmpty() || (!diskStalled && !diskTasks.isEmpty())) {
            taskCount++;
            (tailTasks.isEmpty() ? diskTasks : tailTasks).remove().run();
        }
    }

    static QueueRead queueAt(int queueId, long offset) {
        return queueAt(queueId, offset, 1 << 20);
    }

    static QueueRead queueAt(int queueId, long offset, int bytesMax) {
        return new QueueRead(new QueueName("orders", queueId), offset, bytesMax);
    }

    FetchCall fetch(QueueRead... queues) {
        return fetch(1, Integer.MAX_VALUE, queues);
    }

    FetchCall fetch(int bytesMin, int bytesMax, QueueRead... queues) {
        FetchCall call = new FetchCall();
        var request = new RecordReader.Request(List.of(queues), bytesMin, bytesMax, WAIT, isolation);
        call.stopWaiting = session.fetch(CALLER, request, call, call);
        runTasks();
        return call;
    }

    /** Looks up an offset of queue 0. Its outcome is "offset@time". */
    Call<OffsetResult> find(Target target, long timeMillis) {
        Call<OffsetResult> call = new Call<>() {
            @Override
            String describe(int position, OffsetResult result) {
                return result.error()
                        .map(error -> error.code().name())
                        .orElse(result.offset() + "@" + result.timeMillis());
            }
        };
        session.findOffsets(
                CALLER, List.of(new OffsetQuery(new QueueName("orders", 0), target, timeMillis, isolation)), call);
        return call;
    }

    abstract class Call<T> implements Completion<List<T>> {
        private String outcome = "waiting";
        private boolean cancelled;
        private Runnable onCancel = () -> {};

        abstract String describe(int position, T result);

        /** Runs all tasks, and returns the results of the queues, separated by "|". */
        String outcome() {
            runTasks();
            return outcome;
        }

        void cancel() {
            cancelled = true;
            onCancel.run();
        }

        private void end(String text) {
            assertThat(outcome).isEqualTo("waiting");
            outcome = text;
        }

        @Override
        public void complete(List<T> results) {
            end(IntStream.range(0, results.size())
                    .mapToObj(i -> describe(i, results.get(i)))
                    .collect(Collectors.joining("|")));
        }

        @Override
        public void reject(BrokerError error) {
            throw new AssertionError(error);
        }

        @Override
        public void notLeader() {
            end("not leader");
        }

        @Override
        public boolean isCancelled() {
            return cancelled;
        }

        @Override
        public void onCancel(Runnable action) {
            onCancel = action;
        }
    }

    /** Describes a record by its offset and the first letter of its value. */
    final class FetchCall extends Call<QueueResult> implements RecordReader.Sink, RecordReader.ReadAheadSink {
        private final Map<Integer, String> records = new HashMap<>();
        Runnable stopWaiting = () -> {};

        @Override
        String describe(int position, QueueResult result) {
            return result.error().map(error -> error.code().name()).orElse(records.getOrDefault(position, ""));
        }

        @Override
        public boolean admitFollowerRead() {
            return admitsFollowerReads;
        }

        @Override
        public boolean redirect(int position) {
            return position == redirectedPosition;
        }

        @Override
        public int bytesMax() {
            return responseBytesMax;
        }

        @Override
        public boolean add(int position, List<FetchedRecordBatch> batches, int sizeBytes) {
            if (sizeBytes > freeMemoryBytes) {
                return false;
            }
            freeMemoryBytes -= sizeBytes;
            assertThat(records.put(position, describeRecords(batches))).isNull();
            return true;
        }

        @Override
        public Optional<RecordReader.ReadAheadSink> readAhead() {
            return readsAhead ? Optional.of(this) : Optional.empty();
        }

        @Override
        public long spareBytes() {
            return spareMemoryBytes;
        }

        @Override
        public Optional<RecordReader.CopiedBatches> copy(List<FetchedRecordBatch> batches, int sizeBytes) {
            Copy copy = new Copy(describeRecords(batches));
            copies.add(copy);
            onCopy.run();
            return Optional.of(copy);
        }

        @Override
        public boolean add(int position, RecordReader.CopiedBatches batches) {
            Copy copy = (Copy) batches;
            assertThat(copies).as("the copies that are not released").contains(copy);
            usedCopyCount++;
            return freeMemoryBytes > 0 && records.put(position, copy.records) == null;
        }
    }

    final class Copy implements RecordReader.CopiedBatches {
        final String records;

        Copy(String records) {
            this.records = records;
        }

        @Override
        public void release() {
            assertThat(copies.remove(this)).as("the first release").isTrue();
        }
    }

    private static String describeRecords(List<FetchedRecordBatch> batches) {
        List<String> texts = new ArrayList<>();
        for (FetchedRecordBatch batch : batches) {
            for (RecordCursor cursor = RecordBatch.of(batch.batch()).cursor(); cursor.next(); ) {
                texts.add((batch.baseOffset() + cursor.index())
                        + Character.toString(requireNonNull(cursor.value()).get()));
            }
        }
        return String.join(" ", texts);
    }
}
