package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.BatchReader.Bounds;
import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.LocalPartitions;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.ReadReplicaApi;
import io.argosy.broker.api.RecordReader;
import io.argosy.broker.api.RecordReader.QueueRead;
import io.argosy.broker.api.RecordReader.QueueResult;
import io.argosy.broker.leader.quota.TrafficDirection;
import io.argosy.broker.state.queue.FetchedRecordBatch;
import io.argosy.broker.state.queue.IsolationLevel;
import io.argosy.server.listener.ByteBudget;
import io.argosy.wire.access.Quota;
import io.argosy.wire.protocol.ClientBehavior;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.ListIterator;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Handles one Fetch request. Each batch is copied once, from the log's cache or read buffer into a network buffer, unless
 * it is sent from its file (ADR 122). Both kinds count against the memory for responses. Session ID 0 declines a fetch session,
 * so every request names all its partitions. The list of aborted transactions is always empty, because the reader skips
 * aborted records at both isolation levels (ADR 88).
 */
final class FetchHandler extends ReadCall<Fetch.Response, QueueResult> implements RecordReader.Sink {
    private static final int RESPONSE_BYTES_MAX = 8 << 20;

    /** A response may use an eighth of the free response memory. */
    private static final int FREE_MEMORY_DIVISOR = 8;

    /** Reading ahead stops when a quarter of the response memory is in use, which is half of what one user may take. */
    private static final int READ_AHEAD_MEMORY_DIVISOR = 4;

    /** The reader of kafka-go ignores the control flag, and uses no later version. */
    private static final int LAST_VERSION_WITH_HIDDEN_MARKERS = 10;

    private static final int FIRST_VERSION_WITH_STORAGE_ERROR = 6;
    private static final int FIRST_VERSION_WITH_TOPIC_IDS = 13;

    /** Older clients stay with a follower that rejects them, or do not tell a re-created topic from its predecessor. */
    private static final int FIRST_VERSION_WITH_REDIRECTS = 15;

    private static final int OPEN_SESSION_EPOCH = 0;
    private static final int NO_SESSION_EPOCH = -1;
    private static final byte READ_COMMITTED = 1;
    private static final int NONE = -1;

    /** @param prefersFollowers whether {@code client.kafkaReads} is {@code followers} */
    record Routing(ReadReplicaApi replicas, boolean prefersFollowers) {}

    private final Fetch.Request request;
    private final Routing routing;
    private final boolean prefersFollowers;
    private final long quotaDelayNanos;
    private final List<QueueRead> queues = new ArrayList<>();

    /**
     * The partitions of other broker groups and unknown topics, by position in the request. A client that took this broker group's
     * term for their leader epoch would ignore all lower ones.
     */
    private final BitSet withoutLeaderHint = new BitSet(0);

    /** Whether all partitions name the current leader epoch, so that the client notices a leader change. */
    private boolean knowsEpoch = true;

    private ReadReplicaApi.@Nullable Redirector redirector;

    /** The node IDs of the followers by position in the list of queues. */
    private final Map<Integer, Integer> redirects = new HashMap<>();

    private volatile boolean onFollower;

    /** The records by position in the list of queues that are read. Guarded by this. */
    private final Map<Integer, OutgoingBytes> records = new HashMap<>();

    // The totals of the response. Guarded by this.
    private long recordCount;
    private long recordBytes;

    FetchHandler(Services services, Routing routing, Fetch.Request request, KafkaCall<Fetch.Response> call) {
        super(services, call);
        this.request = request;
        this.routing = routing;
        prefersFollowers = routing.prefersFollowers && call.client().has(ClientBehavior.FOLLOWS_REDIRECTS_WITHOUT_RACK);
        this.quotaDelayNanos = call.fetchDelayNanos();
    }

    static IsolationLevel isolationOf(byte code) {
        return code == READ_COMMITTED ? IsolationLevel.READ_COMMITTED : IsolationLevel.READ_UNCOMMITTED;
    }

    void start() {
        if (request.sessionEpoch() != OPEN_SESSION_EPOCH && request.sessionEpoch() != NO_SESSION_EPOCH) {
            call.respond(new Fetch.Response(0, KafkaError.FETCH_SESSION_ID_NOT_FOUND, 0, List.of(), List.of()));
            return;
        }
        for (Fetch.RequestTopic topic : request.topics()) {
            // IDs can be guessed, so that of a hidden topic must get the same error as an unused one.
            Optional<String> name =
                    nameOf(topic).filter(found -> call.version() < FIRST_VERSION_WITH_TOPIC_IDS || call.maySee(found));
            KafkaError topicError = request.replicaId() >= 0
                    ? call.rejected(
                            KafkaError.NOT_LEADER_OR_FOLLOWER,
                            "Kafka brokers cannot replicate from Argosy; a consumer must send replica ID -1")
                    : name.map(this::pin).orElse(KafkaError.UNKNOWN_TOPIC_ID);
            LocalPartitions local =
                    name.map(services.metadata()::localPartitions).orElse(LocalPartitions.ALL);
            for (Fetch.RequestPartition partition : topic.partitions()) {
                if (name.isPresent() && isElsewhere(name.get(), local, partition.partition())) {
                    withoutLeaderHint.set(rejections.size());
                    rejections.add(KafkaError.NOT_LEADER_OR_FOLLOWER);
                    continue;
                }
                withoutLeaderHint.set(rejections.size(), name.isEmpty());
                KafkaError error =
                        topicError == KafkaError.NONE ? checkEpoch(partition.currentLeaderEpoch()) : topicError;
                rejections.add(error);
                knowsEpoch &= partition.currentLeaderEpoch() == leadership.term();
                if (error == KafkaError.NONE) {
                    queues.add(new QueueRead(
                            new QueueName(name.orElseThrow(), local.queueIdOf(partition.partition())),
                            partition.fetchOffset(),
                            partition.partitionMaxBytes()));
                }
            }
        }
        if (!reservePartitions()) {
            return;
        }
        if (leadership.isLeader() && (prefersFollowers || !request.rackId().isEmpty()) && mayReadFromFollower()) {
            redirector = call.connectionState(ReadReplicaApi.Redirector.class, routing.replicas::newRedirector);
        }
        Duration waitMax = Duration.ofMillis(queues.size() < rejections.size() ? 0 : request.maxWaitMs());
        if (isPaused()) {
            waitMax = Duration.ofNanos(Math.min(waitMax.toNanos(), quotaDelayNanos));
        }
        var read = new RecordReader.Request(
                queues, request.minBytes(), request.maxBytes(), waitMax, isolationOf(request.isolationLevel()));
        call.onCancel(() -> takeRecords().values().forEach(OutgoingBytes::release));
        call.onDrain(session().fetch(call.context(), read, this, this));
    }

    private Optional<String> nameOf(Fetch.RequestTopic topic) {
        return call.version() < FIRST_VERSION_WITH_TOPIC_IDS
                ? Optional.of(topic.topic())
                : services.metadata().topicName(topic.topicId());
    }

    private KafkaError pin(String topic) {
        return services.metadata()
                .ensurePinned(call.context(), topic)
                .map(error -> error.code() == ErrorCode.ILLEGAL_TOPIC
                        ? call.rejected(KafkaError.INVALID_TOPIC_EXCEPTION, error.text())
                        : toKafkaError(error))
                .orElse(KafkaError.NONE);
    }

    private boolean mayReadFromFollower() {
        return call.version() >= FIRST_VERSION_WITH_REDIRECTS && knowsEpoch && !call.hasOutgoingQuota();
    }

    @Override
    public boolean admitFollowerRead() {
        onFollower = mayReadFromFollower() && routing.replicas.admitFollowerRead(leadership.term());
        return onFollower;
    }

    @Override
    public boolean redirect(int position) {
        if (redirector == null) {
            return false;
        }
        QueueRead read = queues.get(position);
        var follower = redirector.redirect(read.queue(), read.offset(), request.rackId(), prefersFollowers);
        follower.ifPresent(node -> redirects.put(position, node.id()));
        return follower.isPresent();
    }

    /** A throttled fetch gets an empty response, because the delay can exceed the client's request timeout. */
    @Override
    public boolean isPaused() {
        return quotaDelayNanos > 0;
    }

    @Override
    public int bytesMax() {
        return responseBytesMax(call);
    }

    /** A response has about one second of the user's quotas at most, so that the throttle time stays short. */
    static int responseBytesMax(KafkaCall<?> call) {
        long wanted = Math.min(RESPONSE_BYTES_MAX, call.rateLimit(Quota.BYTES_OUT));
        return (int) call.responseBudget().suggestedReservationBytes(wanted, FREE_MEMORY_DIVISOR);
    }

    @Override
    public synchronized boolean add(int position, List<FetchedRecordBatch> batches, int sizeBytes) {
        long recordsMax = call.rateLimit(Quota.MESSAGES_OUT);
        if (recordCount >= recordsMax || !call.tryReserveResponse(sizeBytes)) {
            return false;
        }
        List<FetchedRecordBatch> visible = call.version() <= LAST_VERSION_WITH_HIDDEN_MARKERS
                ? FetchedRecordBatch.hideMarkerRecords(
                        batches, queues.get(position).offset())
                : batches;
        int batchCount = 0;
        while (batchCount < visible.size() && recordCount < recordsMax) {
            recordCount += visible.get(batchCount++).recordCount();
        }
        OutgoingBytes encoded = encode(visible.subList(0, batchCount));
        records.put(position, encoded);
        recordBytes += encoded.sizeBytes();
        return true;
    }

    /** TLS needs the bytes in memory. */
    @Override
    public boolean acceptsFiles() {
        return !call.connection().encrypted();
    }

    /** Quotas and hidden markers make the bytes of a queue depend on the request. */
    @Override
    public Optional<RecordReader.ReadAheadSink> readAhead() {
        return call.version() > LAST_VERSION_WITH_HIDDEN_MARKERS && !call.hasOutgoingQuota()
                ? Optional.of(new ReadAheadMemory())
                : Optional.empty();
    }

    private final class ReadAheadMemory implements RecordReader.ReadAheadSink {

        private final ByteBudget budget = call.responseBudget();

        @Override
        public long spareBytes() {
            return budget.capacityBytes() / READ_AHEAD_MEMORY_DIVISOR - budget.usedBytes();
        }

        @Override
        public Optional<RecordReader.CopiedBatches> copy(List<FetchedRecordBatch> batches, int sizeBytes) {
            if (!budget.tryReserve(sizeBytes)) {
                return Optional.empty();
            }
            Copy copy = null;
            try {
                long count = batches.stream()
                        .mapToLong(FetchedRecordBatch::recordCount)
                        .sum();
                copy = new Copy(encode(batches), count, budget);
                return Optional.of(copy);
            } finally {
                if (copy == null) {
                    budget.release(sizeBytes);
                }
            }
        }

        @Override
        public boolean add(int position, RecordReader.CopiedBatches batches) {
            Copy copy = (Copy) batches;
            synchronized (FetchHandler.this) {
                if (!call.tryReserveResponse(copy.bytes.sizeBytes())) {
                    return false;
                }
                records.put(position, new OutgoingBytes(copy.bytes.retainedParts()));
                recordCount += copy.recordCount;
                recordBytes += copy.bytes.sizeBytes();
                return true;
            }
        }
    }

    private record Copy(OutgoingBytes bytes, long recordCount, ByteBudget budget)
            implements RecordReader.CopiedBatches {

        @Override
        public void release() {
            budget.release(bytes.sizeBytes());
            bytes.release();
        }
    }

    private OutgoingBytes encode(List<FetchedRecordBatch> batches) {
        return FetchedBatchEncoder.encode(batches, batchEpoch(), call.allocator());
    }

    /**
     * With {@code group.protocol=consumer}, the Java client can lose records if it validates a position while it is polled. It
     * validates after every leader change, unless its last batch had no epoch (ADR 90). Only the leader knows the members.
     */
    private int batchEpoch() {
        return call.client().has(ClientBehavior.LOSES_RECORDS_WHILE_VALIDATING)
                        && (onFollower || services.groups().hasReconcilingMember(call.context(), call.clientId()))
                ? NO_EPOCH
                : services.reader().historyEpoch();
    }

    private synchronized int chargeQuotas() {
        return call.charge(TrafficDirection.OUT, recordCount, recordBytes);
    }

    /** Hands over the records, which the caller must release. */
    private synchronized Map<Integer, OutgoingBytes> takeRecords() {
        Map<Integer, OutgoingBytes> taken = new HashMap<>(records);
        records.clear();
        return taken;
    }

    @Override
    KafkaError unreadable() {
        return call.version() < FIRST_VERSION_WITH_STORAGE_ERROR
                ? KafkaError.NOT_LEADER_OR_FOLLOWER
                : KafkaError.KAFKA_STORAGE_ERROR;
    }

    @Override
    public void complete(List<QueueResult> results) {
        Map<Integer, OutgoingBytes> buffers = takeRecords();
        try {
            call.respond(response(results, buffers));
        } finally {
            buffers.values().forEach(OutgoingBytes::release);
        }
    }

    private Fetch.Response response(List<QueueResult> results, Map<Integer, OutgoingBytes> buffers) {
        Optional<ClusterMetadataApi.Leader> leader = rejections.stream().anyMatch(FetchHandler::namesLeader)
                ? services.metadata().leader()
                : Optional.empty();
        CurrentLeader current = CurrentLeader.of(leader);
        List<Fetch.AbortedTransaction> aborted = request.isolationLevel() == READ_COMMITTED ? List.of() : null;
        List<Fetch.ResponseTopic> topics = new ArrayList<>();
        ListIterator<KafkaError> rejection = rejections.listIterator();
        int position = -1;
        for (Fetch.RequestTopic topic : request.topics()) {
            // The queues were read by name, which may belong to another topic by now.
            boolean isGone = nameOf(topic).isEmpty();
            List<Fetch.ResponsePartition> partitions = new ArrayList<>();
            for (Fetch.RequestPartition partition : topic.partitions()) {
                KafkaError error = rejection.next();
                if (error == KafkaError.NONE) {
                    position++;
                    error = isGone
                            ? KafkaError.UNKNOWN_TOPIC_ID
                            : results.get(position)
                                    .error()
                                    .map(this::toKafkaError)
                                    .orElse(KafkaError.NONE);
                }
                if (error != KafkaError.NONE && onFollower) {
                    error = KafkaError.NOT_LEADER_OR_FOLLOWER;
                }
                if (error == KafkaError.NONE) {
                    Bounds bounds = results.get(position).bounds();
                    // A follower can be behind the consumer, whose lag must not become negative.
                    long known = onFollower ? partition.fetchOffset() : 0;
                    partitions.add(new Fetch.ResponsePartition(
                            partition.partition(),
                            error,
                            Math.max(bounds.maxOffset(), known),
                            Math.max(bounds.stableOffset(), request.isolationLevel() == READ_COMMITTED ? known : 0),
                            bounds.minOffset(),
                            aborted,
                            redirects.getOrDefault(position, NONE),
                            buffers.getOrDefault(position, OutgoingBytes.EMPTY),
                            null));
                } else {
                    partitions.add(new Fetch.ResponsePartition(
                            partition.partition(),
                            error,
                            NONE,
                            NONE,
                            NONE,
                            null,
                            NONE,
                            OutgoingBytes.EMPTY,
                            namesLeader(error) && !withoutLeaderHint.get(rejection.previousIndex()) ? current : null));
                }
            }
            topics.add(new Fetch.ResponseTopic(topic.topic(), topic.topicId(), partitions));
        }
        return new Fetch.Response(chargeQuotas(), KafkaError.NONE, 0, topics, Node.endpointsOf(leader));
    }

    private static boolean namesLeader(KafkaError error) {
        return error == KafkaError.NOT_LEADER_OR_FOLLOWER || error == KafkaError.FENCED_LEADER_EPOCH;
    }
}
