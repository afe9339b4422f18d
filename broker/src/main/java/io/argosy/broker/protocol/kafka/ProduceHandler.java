package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.ClusterMetadataApi.Leader;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.LocalPartitions;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.api.RecordBatchPublisher;
import io.argosy.broker.api.RecordBatchPublisher.Result;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.quota.TrafficDirection;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordCodec;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.broker.state.transaction.TransactionOutcome;
import io.argosy.server.listener.DecompressionRateLimiter;
import io.argosy.wire.grpc.ByteStringArrayView;
import io.argosy.wire.protocol.ClientBehavior;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Serves Produce requests. A connection's next request starts once all batches of this one are proposed, so batches enter
 * the log in the order in which they were sent, and wait for their commit together. Every value of {@code acks} is stored
 * like {@code acks=all}.
 *
 * <p>A request waits where other protocols reject it, because a rejection would let the next request overtake it, and would
 * lose records with {@code acks=0} (ADR 77). It is published in steps, between which other connections have their turn.
 */
final class ProduceHandler implements KafkaHandler<Produce.Request, Produce.Response> {
    static final int RECORD_BATCH_VERSION_MIN = 3;
    private static final int ZSTD_VERSION_MIN = 7;
    private static final int ABORTABLE_VERSION_MIN = 11;
    private static final int IMPLICIT_BEGIN_VERSION_MIN = 12;

    /** Only so many errors of a response have a text, so that a request for many partitions gets no huge response. */
    static final int ERROR_TEXTS_MAX = 128;

    /** Limits the size of a response. A batch names all of its invalid records or none. */
    private static final int NAMED_RECORDS_MAX = RecordBatch.RECORDS_MAX;

    private static final short ACKS_ALL = -1;

    /** A response frees the request's memory, so a shorter timeout would let a client evade all back-pressure. */
    private static final int TIMEOUT_MILLIS_MIN = 1000;

    /** A step ends with the batch that reaches this size after decompression. */
    private static final int STEP_BYTES = 4 << 20;

    /** Without this limit, a small request could take many minutes at the decompression rate. */
    private static final int EXCESS_DECOMPRESSED_BYTES_MAX = 256 << 20;

    /** A blocked topic can stay so for hours, and the connection's other topics wait with it. */
    private static final long BLOCKED_WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

    /** Records with {@code acks=0} are not retried, so they wait as long as librdkafka would retry other records. */
    private static final long UNACKNOWLEDGED_WAIT_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);

    private static final long BLOCKED_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The requests that wait for blocked topics may hold a quarter of the request memory. */
    private static final int BLOCKED_MEMORY_DIVISOR = 4;

    private final AtomicLong blockedBytes = new AtomicLong();
    private final RoundRobinExecutor validators;
    private final RecordBatchPublisher publisher;
    private final ClusterMetadataApi metadata;
    private final LeadershipView leadership;
    private final MonotonicScheduler timers;
    private final DecompressionRateLimiter decompressionLimiter;
    private final SequenceGapTracker gaps = new SequenceGapTracker();

    ProduceHandler(
            RecordBatchPublisher publisher,
            ClusterMetadataApi metadata,
            LeadershipView leadership,
            MonotonicScheduler timers,
            Executor validators) {
        this.validators = new RoundRobinExecutor(validators);
        this.publisher = publisher;
        this.metadata = metadata;
        this.leadership = leadership;
        this.timers = timers;
        this.decompressionLimiter = new DecompressionRateLimiter(timers::nanoTime);
    }

    @Override
    public void handle(Produce.Request request, KafkaCall<Produce.Response> call) {
        new Operation(request, call).start();
    }

    /** One request. The thread that ends its last partition responds. */
    private final class Operation {
        private final Produce.Request request;
        private final KafkaCall<Produce.Response> call;
        private final String user;
        private final String transactionalId;
        private final RejectedTopics rejectedTopics;
        private final Runnable releaseRequest;

        /** When the request began to wait in the broker. */
        private final long arrivalNanos;

        private final List<Partition> partitions = new ArrayList<>();
        private final AtomicInteger errorCount = new AtomicInteger();

        /** Only the thread that publishes finds invalid records. */
        private int namedRecordCount;

        /** The partitions without a result, plus one until all batches are proposed. */
        private final AtomicInteger unfinished;

        private boolean hasCompressedBatch;
        private long batchBytes;
        private long recordCount;
        private int throttleMillis;
        private int publishedCount;
        private volatile boolean needsDisconnect;
        private volatile boolean redirects;
        private volatile MonotonicScheduler.Handle timeout = () -> {};

        Operation(Produce.Request request, KafkaCall<Produce.Response> call) {
            this.request = request;
            this.call = call;
            this.user = call.context().identity().user();
            this.transactionalId = Objects.requireNonNullElse(request.transactionalId(), "");
            for (Produce.RequestTopic topic : request.topicData()) {
                for (Produce.RequestPartition data : topic.partitionData()) {
                    ByteBuffer bytes =
                            data.records() == null ? ByteBuffer.allocate(0) : ByteStringArrayView.of(data.records());
                    Partition partition = new Partition(new PartitionName(topic.name(), data.index()), bytes);
                    partitions.add(partition);
                    hasCompressedBatch |= partition.header != null && !partition.header.hasCodec(RecordCodec.NONE);
                    batchBytes += bytes.remaining();
                    recordCount += partition.header == null
                            ? 0
                            : Math.max(0, Math.min(partition.header.count(), RecordBatch.RECORDS_MAX));
                }
            }
            this.unfinished = new AtomicInteger(partitions.size() + 1);
            this.rejectedTopics = call.connectionState(RejectedTopics.class, RejectedTopics::new);
            this.arrivalNanos = timers.nanoTime() - call.memoryWaitNanos - call.owner.produceThrottle.waitedNanos();
            this.releaseRequest = call.holdRequest();
        }

        void start() {
            runStep(this::admit);
        }

        private void admit() {
            if (call.version() < RECORD_BATCH_VERSION_MIN) {
                failAll(
                        KafkaError.UNSUPPORTED_VERSION,
                        "the request version is too old; configure the client for Kafka 0.11 or later");
            } else if (request.acks() < ACKS_ALL || request.acks() > 1) {
                failAll(KafkaError.INVALID_REQUIRED_ACKS, "acks must be 0, 1 or all");
            } else if (leadership.view().isLeader()) {
                throttleMillis = isAbandoned() ? 0 : call.charge(TrafficDirection.IN, recordCount, batchBytes);
                resolveTopics();
                if (!transactionalId.isEmpty()) {
                    joinTransaction();
                } else if (hasCompressedBatch) {
                    scheduleStep();
                } else {
                    publishStep();
                }
                return;
            } else {
                resolveTopics();
                partitions.forEach(Partition::notLeader);
            }
            endPublishing();
        }

        /** All batches of a request have the same producer. They are published on a thread that may block on the state store. */
        private void joinTransaction() {
            RecordBatch first = partitions.isEmpty() ? null : partitions.get(0).header;
            if (first == null || !first.isTransactional() || isAbandoned()) {
                scheduleStep();
                return;
            }
            var claim = new TransactionCommand.Claim(transactionalId, first.producerId(), first.producerEpoch());
            var _ = publisher
                    .joinTransaction(call.context(), claim, call.version() >= IMPLICIT_BEGIN_VERSION_MIN)
                    .thenAccept(status -> runStep(() -> {
                        if (status != TransactionOutcome.Status.DONE) {
                            partitions.forEach(partition -> partition.endWithoutTransaction(status));
                        }
                        scheduleStep();
                    }));
        }

        private SequenceGapTracker.Sender sender() {
            return call.connectionState(
                    SequenceGapTracker.Sender.class, () -> new SequenceGapTracker.Sender(user, call.client()));
        }

        private void failAll(KafkaError error, String reason) {
            partitions.forEach(partition -> partition.end(error, reason));
        }

        private void resolveTopics() {
            int first = 0;
            for (Produce.RequestTopic topic : request.topicData()) {
                List<Partition> ofTopic =
                        partitions.subList(first, first + topic.partitionData().size());
                Optional<BrokerError> pinError = metadata.ensurePinned(call.context(), topic.name());
                LocalPartitions local = metadata.localPartitions(topic.name());
                for (Partition partition : ofTopic) {
                    partition.pinError = pinError;
                    partition.local = local;
                }
                first += ofTopic.size();
            }
        }

        private void scheduleStep() {
            validators.execute(user, () -> runStep(this::publishStep));
        }

        /** The thread can be the applier, which an exception would stop. */
        private void runStep(Runnable step) {
            try {
                step.run();
            } catch (RuntimeException e) {
                releaseRequest.run();
                call.fail(e);
            }
        }

        private void publishStep() {
            if (isAbandoned()) {
                BrokerError dropped = BrokerError.retryLater("the client gave up while the request waited");
                partitions.subList(publishedCount, partitions.size()).forEach(partition -> partition.reject(dropped));
                endPublishing();
                return;
            }
            long delayNanos = hasCompressedBatch ? decompressionLimiter.delayNanos(user, call.connection()) : 0;
            if (delayNanos > 0) {
                timers.schedule(delayNanos, this::scheduleStep);
                return;
            }
            RecordBatchPublisher.Writer writer =
                    publisher.openWriter(call.context(), transactionalId, call.version() >= IMPLICIT_BEGIN_VERSION_MIN);
            long stepBytes = 0;
            while (publishedCount < partitions.size()
                    && writer.decompressedBytes() < STEP_BYTES
                    && tryPublish(writer, partitions.get(publishedCount))) {
                stepBytes += partitions.get(publishedCount++).bytes.remaining();
            }
            writer.flush();
            call.owner.excessDecompressedBytes.addAndGet(Math.max(
                    0, writer.decompressedBytes() - DecompressionRateLimiter.bytesExemptFromRateLimit(stepBytes)));
            decompressionLimiter.recordDecompressedBytes(
                    user, call.connection(), stepBytes, writer.decompressedBytes());
            Runnable next = publishedCount == partitions.size()
                    ? this::endPublishing
                    : writer.decompressedBytes() < STEP_BYTES ? this::awaitBlockedTopic : this::scheduleStep;
            writer.whenProposed(() -> runStep(next));
        }

        /** Returns false if the batch must wait for its topic. Sequence numbers keep a batch in order without waiting. */
        private boolean tryPublish(RecordBatchPublisher.Writer writer, Partition partition) {
            String topic = partition.name.topic();
            if (partition.isElsewhere()) {
                partition.end(KafkaError.NOT_LEADER_OR_FOLLOWER, "another broker group has the partition");
                return true;
            }
            if (call.version() < ZSTD_VERSION_MIN
                    && partition.header != null
                    && partition.header.hasCodec(RecordCodec.ZSTD)) {
                partition.end(
                        KafkaError.UNSUPPORTED_COMPRESSION_TYPE, "Zstandard needs a client for Kafka 2.1 or later");
            } else if (call.owner.excessDecompressedBytes.get() >= EXCESS_DECOMPRESSED_BYTES_MAX) {
                partition.end(
                        KafkaError.MESSAGE_TOO_LARGE,
                        "the request exceeds " + (EXCESS_DECOMPRESSED_BYTES_MAX >> 20) + " MiB after decompression");
            } else if (!partition.isIdempotent()) {
                if (partition
                        .pinError
                        .map(error -> errorOf(error) == KafkaError.NOT_ENOUGH_REPLICAS)
                        .orElseGet(() -> writer.isBlocked(topic, () -> partition.hasOnlyTombstones(writer)))) {
                    if (mayAwaitBlockedTopic()) {
                        return false;
                    }
                } else if (request.acks() == 0) {
                    rejectedTopics.remove(topic);
                } else if (rejectedTopics.contains(topic)) {
                    // On a new connection, the client begins with its oldest batch.
                    call.owner.closeAfterRequest();
                    partition.end(
                            KafkaError.NOT_ENOUGH_REPLICAS,
                            "an earlier batch was rejected; the connection closes to keep the order");
                }
            }
            partition.pinError.ifPresent(partition::reject);
            if (!partition.ended.get()) {
                writer.publish(
                        partition.local.queueOf(partition.name),
                        partition.bytes,
                        partition.restartsSequence,
                        partition);
            }
            return true;
        }

        private boolean mayAwaitBlockedTopic() {
            long waitNanosMax = request.acks() == 0
                    ? UNACKNOWLEDGED_WAIT_NANOS_MAX
                    : Math.min(BLOCKED_WAIT_NANOS_MAX, timeoutNanos() / 2);
            return rejectedTopics.isEmpty()
                    && leadership.view().isLeader()
                    && timers.nanoTime() - arrivalNanos < waitNanosMax
                    && blockedBytes.get()
                            < call.connection().limits().requestBudget().capacityBytes() / BLOCKED_MEMORY_DIVISOR;
        }

        private void awaitBlockedTopic() {
            blockedBytes.addAndGet(batchBytes);
            timers.schedule(BLOCKED_POLL_NANOS, () -> {
                blockedBytes.addAndGet(-batchBytes);
                call.execute(() -> runStep(this::retryBlockedTopic));
            });
        }

        private void retryBlockedTopic() {
            var prepared = metadata.prepareTopics(
                    call.context(), () -> request.topicData().stream().map(Produce.RequestTopic::name), call::execute);
            call.executeWhenDone(
                    prepared,
                    () -> runStep(() -> {
                        resolveTopics();
                        scheduleStep();
                    }));
        }

        private void endPublishing() {
            call.recycleFrame.run();
            releaseRequest.run();
            startTimeout();
            finishOne();
            call.startNext();
        }

        /** Returns whether the client will retry the request or report its failure, even if it is stored. */
        private boolean isAbandoned() {
            return request.acks() != 0
                    && (call.isCancelled()
                            || call.owner.hasInputEnded()
                            || timers.nanoTime() - arrivalNanos >= timeoutNanos());
        }

        private long timeoutNanos() {
            return request.acks() == 0 || request.timeoutMs() <= 0
                    ? Long.MAX_VALUE
                    : TimeUnit.MILLISECONDS.toNanos(Math.max(TIMEOUT_MILLIS_MIN, request.timeoutMs()));
        }

        /** As in Kafka, only {@code acks=all} limits the wait for replication. */
        private void startTimeout() {
            if (request.acks() == ACKS_ALL && request.timeoutMs() > 0) {
                timeout = timers.schedule(
                        timeoutNanos(),
                        () -> failAll(
                                KafkaError.REQUEST_TIMED_OUT,
                                "the request timed out, and the batch may still be stored"));
            }
        }

        private void finishOne() {
            if (unfinished.decrementAndGet() > 0) {
                return;
            }
            timeout.cancel();
            if (request.acks() != 0) {
                call.respond(response());
            } else if (!needsDisconnect) {
                call.endWithoutResponse();
            } else {
                call.closeConnection("a batch was rejected, and a producer with acks=0 reads no response");
            }
        }

        private Produce.Response response() {
            // A replica that has just stepped down may still see itself as the leader.
            Optional<Leader> leader = redirects && !leadership.view().isLeader() ? metadata.leader() : Optional.empty();
            List<Produce.ResponseTopic> topics =
                    new ArrayList<>(request.topicData().size());
            Iterator<Partition> rest = partitions.iterator();
            for (Produce.RequestTopic topic : request.topicData()) {
                List<Produce.ResponsePartition> results =
                        new ArrayList<>(topic.partitionData().size());
                while (results.size() < topic.partitionData().size()) {
                    results.add(rest.next().response(leader));
                }
                topics.add(new Produce.ResponseTopic(topic.name(), results));
            }
            return new Produce.Response(topics, throttleMillis, Node.endpointsOf(leader));
        }

        /** One batch and its result. A result that arrives after the timeout is ignored. */
        private final class Partition implements Completion<Result> {
            private final PartitionName name;
            /** Invalid once publishing has ended. */
            private final ByteBuffer bytes;

            /** Not validated; null if the batch is truncated. */
            private final @Nullable RecordBatch header;

            private final boolean restartsSequence;
            private final AtomicBoolean ended = new AtomicBoolean();
            private Optional<BrokerError> pinError = Optional.empty();
            private LocalPartitions local = LocalPartitions.NONE;
            private KafkaError error = KafkaError.NONE;
            private @Nullable String errorText;
            private @Nullable Boolean hasOnlyTombstones;
            private List<Produce.RecordError> recordErrors = List.of();
            private long appendTimeMillis = -1;
            private volatile long baseOffset = -1;
            private volatile long minOffset = -1;

            Partition(PartitionName name, ByteBuffer bytes) {
                this.name = name;
                this.bytes = bytes;
                this.header =
                        RecordBatch.isComplete(bytes) ? RecordBatch.of(bytes).copyOfHeader() : null;
                this.restartsSequence =
                        header != null && header.isIdempotent() && gaps.onArrival(sender(), name, header);
            }

            /** Decompresses the batch only once, however long it waits. */
            boolean hasOnlyTombstones(RecordBatchPublisher.Writer writer) {
                if (hasOnlyTombstones == null) {
                    hasOnlyTombstones = writer.hasOnlyTombstones(bytes);
                }
                return hasOnlyTombstones;
            }

            /** A caller who may not see the topic must get the authorization error instead. */
            boolean isElsewhere() {
                return local.isElsewhere(name.index()) && call.maySee(name.topic());
            }

            boolean isIdempotent() {
                return header != null && header.isIdempotent();
            }

            @Override
            public void complete(Result result) {
                appendTimeMillis = result.appendTimeMillis();
                baseOffset = result.outcome().baseOffset();
                minOffset = result.minOffset();
                switch (result.outcome().status()) {
                    case STORED, DUPLICATE -> {
                        call.owner.producer.onStored(call.context(), name.topic());
                        end(KafkaError.NONE, "");
                    }
                    case UNKNOWN_PRODUCER ->
                        end(unknownProducerError(), "the partition does not know the producer's earlier batches");
                    case STALE_EPOCH ->
                        end(KafkaError.INVALID_PRODUCER_EPOCH, "the producer has already used a higher epoch");
                    case OUT_OF_SEQUENCE ->
                        end(
                                KafkaError.OUT_OF_ORDER_SEQUENCE_NUMBER,
                                "the batch does not follow the producer's last stored batch");
                    case NO_TRANSACTION -> endWithoutTransaction(result.cause());
                    case TRANSACTION_TOO_LARGE ->
                        end(
                                KafkaError.INVALID_RECORD,
                                ProducerTransactionHandler.reasonOf(TransactionOutcome.Status.TOO_LARGE));
                    case NO_SUCH_QUEUE -> end(KafkaError.UNKNOWN_TOPIC_OR_PARTITION, "the topic was deleted");
                }
            }

            private void endWithoutTransaction(TransactionOutcome.Status cause) {
                if (cause == TransactionOutcome.Status.PENDING || cause == TransactionOutcome.Status.TOO_LARGE) {
                    reject(BrokerError.retryLater(ProducerTransactionHandler.reasonOf(cause)));
                } else if (cause == TransactionOutcome.Status.NOT_OPEN
                        && call.version() >= IMPLICIT_BEGIN_VERSION_MIN) {
                    reject(
                            BrokerError.retryLater(
                                    "the transaction could not begin, because the log is busy or the user has too many open transactions"));
                } else if (cause == TransactionOutcome.Status.NOT_OPEN && call.version() >= ABORTABLE_VERSION_MIN) {
                    end(KafkaError.TRANSACTION_ABORTABLE, ProducerTransactionHandler.reasonOf(cause));
                } else {
                    end(ProducerTransactionHandler.codeOf(cause), ProducerTransactionHandler.reasonOf(cause));
                }
            }

            /**
             * The Java client recovers from both errors by itself, but after UNKNOWN_PRODUCER_ID it raises its epoch even
             * while its first batch is still in flight, as it can be during a failover. In a transaction, it would have to abort.
             */
            private KafkaError unknownProducerError() {
                boolean continuesTransaction =
                        header != null && header.isTransactional() && publisher.canRestartSequences(true);
                return call.client().has(ClientBehavior.RAISES_EPOCH_EARLY) && !continuesTransaction
                        ? KafkaError.OUT_OF_ORDER_SEQUENCE_NUMBER
                        : KafkaError.UNKNOWN_PRODUCER_ID;
            }

            @Override
            public void reject(BrokerError rejection) {
                KafkaError result = errorOf(rejection);
                BitSet invalid = rejection.invalidRecords();
                if (!invalid.isEmpty() && namedRecordCount + invalid.cardinality() <= NAMED_RECORDS_MAX) {
                    namedRecordCount += invalid.cardinality();
                    // Clients fall back to the batch's text.
                    recordErrors = invalid.stream()
                            .mapToObj(index -> new Produce.RecordError(index, null))
                            .toList();
                }
                // The requests behind a dropped one must not overtake its retry.
                if (result == KafkaError.NOT_ENOUGH_REPLICAS
                        && (isAbandoned() || (!isIdempotent() && !rejectedTopics.add(name.topic())))) {
                    call.owner.closeAfterRequest();
                }
                end(result, rejection.text());
            }

            @Override
            public void notLeader() {
                redirects = true;
                end(KafkaError.NOT_LEADER_OR_FOLLOWER, "this replica is not the leader");
            }

            /** Clients take NOT_LEADER_OR_FOLLOWER as proof that the batch was not stored. */
            @Override
            public void outcomeUnknown() {
                end(KafkaError.REQUEST_TIMED_OUT, "the leader changed, and the batch may have been stored");
            }

            @Override
            public boolean isCancelled() {
                return isAbandoned();
            }

            @Override
            public void onCancel(Runnable action) {
                call.onCancel(action);
            }

            private void end(KafkaError result, String reason) {
                if (ended.getAndSet(true)) {
                    return;
                }
                error = header != null && header.isIdempotent()
                        ? gaps.errorFor(
                                sender(), name, header, result, publisher.canRestartSequences(header.isTransactional()))
                        : result;
                // A disconnect makes a producer with acks=0 refresh its metadata, but loses its requests in flight.
                if (error != KafkaError.NONE
                        && error != KafkaError.NOT_ENOUGH_REPLICAS
                        && error != KafkaError.MESSAGE_TOO_LARGE) {
                    needsDisconnect = true;
                }
                if (error != KafkaError.NONE && errorCount.incrementAndGet() <= ERROR_TEXTS_MAX) {
                    errorText = reason;
                    call.rejected(error, "partition " + name.index() + " of " + name.topic() + ": " + reason);
                }
                finishOne();
            }

            private Produce.ResponsePartition response(Optional<Leader> leader) {
                CurrentLeader hint =
                        error == KafkaError.NOT_LEADER_OR_FOLLOWER && !isElsewhere() ? CurrentLeader.of(leader) : null;
                long offset = error == KafkaError.NONE ? baseOffset : -1;
                long millis = error == KafkaError.NONE ? appendTimeMillis : -1;
                return new Produce.ResponsePartition(
                        name.index(), error, offset, millis, minOffset, recordErrors, errorText, hint);
            }
        }
    }

    private static KafkaError errorOf(BrokerError error) {
        return switch (error.retriableIfTemporary().code()) {
            case TOPIC_NOT_FOUND -> KafkaError.UNKNOWN_TOPIC_OR_PARTITION;
            case ILLEGAL_TOPIC -> KafkaError.INVALID_TOPIC_EXCEPTION;
            case UNAUTHORIZED, FORBIDDEN -> KafkaError.TOPIC_AUTHORIZATION_FAILED;
            case INVALID_TRANSACTION_ID -> KafkaError.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
            case MESSAGE_CORRUPTED -> KafkaError.CORRUPT_MESSAGE;
            case PAYLOAD_TOO_LARGE -> KafkaError.MESSAGE_TOO_LARGE;
            case ILLEGAL_DELIVERY_TIME -> KafkaError.INVALID_TIMESTAMP;
            case BAD_REQUEST, ILLEGAL_MESSAGE_KEY, MESSAGE_PROPERTY_CONFLICT_WITH_TYPE -> KafkaError.INVALID_RECORD;
            // Every client retries after this error, and knows that nothing was stored.
            default -> KafkaError.NOT_ENOUGH_REPLICAS;
        };
    }
}
