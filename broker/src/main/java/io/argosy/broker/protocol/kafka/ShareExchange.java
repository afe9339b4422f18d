package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.LocalPartitions;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.ShareSessionApi;
import io.argosy.broker.api.ShareSessionApi.Acknowledgement;
import io.argosy.broker.api.ShareSessionApi.Acquired;
import io.argosy.broker.leader.core.LogWriteMeter;
import io.argosy.broker.leader.quota.TrafficDirection;
import io.argosy.broker.state.queue.FetchedRecordBatch;
import io.argosy.wire.access.Quota;
import io.grpc.netty.shaded.io.netty.util.ReferenceCounted;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One request of a share session. It translates between partitions and queues, and collects the response, which omits the
 * partitions without an acknowledgement, a record or an error.
 *
 * <p>A response names no leader. The Java client would keep a leader of a higher epoch forever, such as that of a replaced broker group.
 */
final class ShareExchange implements Completion<ShareSessionApi.Result>, ShareSessionApi.Sink {

    /** The records that a request asks for. */
    record Limits(int recordsMax, int bytesMax, Duration waitMax, boolean pollsHostsInTurn) {
        static final Limits NO_RECORDS = new Limits(0, 0, Duration.ZERO, false);
    }

    /** The part of the response for one partition. */
    private static final class Partition {
        final int index;

        @Nullable
        QueueName queue;

        boolean isFetched;
        boolean isAcknowledged;

        @Nullable
        ShareRejection fetchError;

        @Nullable
        ShareRejection acknowledgementError;

        List<Acquired> acquired = List.of();
        OutgoingBytes records = OutgoingBytes.EMPTY;

        Partition(int index) {
            this.index = index;
        }

        void fail(ShareRejection error) {
            fetchError = isFetched ? error : null;
            acknowledgementError = isAcknowledged ? error : null;
            acquired = List.of();
        }
    }

    private final ClusterMetadataApi metadata;
    private final KafkaCall<?> call;
    private final Limits limits;
    private final Consumer<ShareExchange> responder;
    private final Map<UUID, Map<Integer, Partition>> topics = new LinkedHashMap<>();
    private Duration lockDuration = ShareSessionApi.LOCK_DURATION_DEFAULT;

    /** Guarded by this; null once the response has taken them or the call is cancelled. */
    private @Nullable Map<QueueName, List<ReferenceCounted>> buffers = new HashMap<>();

    ShareExchange(
            ClusterMetadataApi metadata,
            KafkaCall<?> call,
            Map<UUID, List<Integer>> fetched,
            Limits limits,
            Consumer<ShareExchange> responder) {
        this.metadata = metadata;
        this.call = call;
        this.limits = limits;
        this.responder = responder;
        fetched.forEach((topicId, indexes) -> indexes.forEach(index -> partition(topicId, index).isFetched = true));
    }

    private Partition partition(UUID topicId, int index) {
        return topics.computeIfAbsent(topicId, absent -> new LinkedHashMap<>()).computeIfAbsent(index, Partition::new);
    }

    void start(ShareSessionApi.Session leases, List<ShareAcknowledge.RequestTopic> requested, boolean mayRenew) {
        Map<Partition, List<Acknowledgement>> acknowledgements = decode(requested, mayRenew);
        CompletableFuture<?> pinned = metadata.prepareTopics(
                call.context(),
                () -> topics.keySet().stream().flatMap(id -> metadata.topicName(id).stream()),
                call::execute);
        Runnable send = () -> call.runWithinQuota(LogWriteMeter.Kind.PROGRESS, () -> send(leases, acknowledgements));
        if (pinned.isDone()) {
            send.run();
        } else {
            call.executeWhenDone(pinned, send);
        }
    }

    private Map<Partition, List<Acknowledgement>> decode(
            List<ShareAcknowledge.RequestTopic> requested, boolean mayRenew) {
        Map<Partition, List<ShareAcknowledge.Batch>> batches = new LinkedHashMap<>();
        for (ShareAcknowledge.RequestTopic topic : requested) {
            for (ShareAcknowledge.RequestPartition each : topic.partitions()) {
                if (!each.acknowledgementBatches().isEmpty()) {
                    batches.computeIfAbsent(
                                    partition(topic.topicId(), each.partitionIndex()), absent -> new ArrayList<>())
                            .addAll(each.acknowledgementBatches());
                }
            }
        }
        Map<Partition, List<Acknowledgement>> decoded = new LinkedHashMap<>();
        batches.forEach((partition, own) -> {
            partition.isAcknowledged = true;
            try {
                decoded.put(partition, AcknowledgementDecoder.decode(own, mayRenew));
            } catch (ShareRejection e) {
                call.rejected(e.error, e.reason);
                partition.acknowledgementError = e;
            }
        });
        return decoded;
    }

    private void send(ShareSessionApi.Session leases, Map<Partition, List<Acknowledgement>> decoded) {
        Map<String, Set<Integer>> queues = new LinkedHashMap<>();
        Map<QueueName, List<Acknowledgement>> acknowledgements = new LinkedHashMap<>();
        boolean hasErrors = false;
        for (var topic : topics.entrySet()) {
            findQueues(topic.getKey(), topic.getValue().values());
            for (Partition partition : topic.getValue().values()) {
                QueueName queue = partition.queue;
                hasErrors |= queue == null;
                if (queue != null && partition.isFetched) {
                    queues.computeIfAbsent(queue.topic(), absent -> new HashSet<>())
                            .add(queue.queueId());
                }
                if (queue != null && decoded.containsKey(partition)) {
                    acknowledgements.put(queue, decoded.get(partition));
                }
            }
        }
        Duration waitMax = hasErrors ? Duration.ZERO : limits.waitMax;
        int recordsMax = (int) Math.min(limits.recordsMax, call.rateLimit(Quota.MESSAGES_OUT));
        long quotaDelayNanos = call.fetchDelayNanos();
        if (quotaDelayNanos > 0) {
            // The delay can exceed the client's request timeout, so the response is empty instead.
            recordsMax = 0;
            waitMax = Duration.ofNanos(Math.min(waitMax.toNanos(), quotaDelayNanos));
        }
        call.onCancel(() -> takeRecords().values().forEach(OutgoingBytes::release));
        var request =
                new ShareSessionApi.Request(acknowledgements, queues, recordsMax, waitMax, limits.pollsHostsInTurn);
        call.onDrain(leases.fetch(call.context(), request, this, this));
    }

    /** IDs can be guessed, so that of a hidden topic gets the same error as an unused one. */
    private void findQueues(UUID topicId, Collection<Partition> partitions) {
        String name = metadata.topicName(topicId).filter(call::maySee).orElse(null);
        if (name == null) {
            partitions.forEach(partition -> partition.fail(unknownTopic()));
            return;
        }
        Optional<BrokerError> error = metadata.ensurePinned(call.context(), name);
        LocalPartitions local = metadata.localPartitions(name);
        for (Partition partition : partitions) {
            if (local.isElsewhere(partition.index)) {
                partition.fail(otherLeader());
            } else if (error.isPresent()) {
                partition.fail(toRejection(error.get(), KafkaError.KAFKA_STORAGE_ERROR));
            } else {
                partition.queue = new QueueName(name, local.queueIdOf(partition.index));
            }
        }
    }

    private static ShareRejection otherLeader() {
        return new ShareRejection(KafkaError.NOT_LEADER_OR_FOLLOWER, "another replica leads this partition");
    }

    private static ShareRejection unknownTopic() {
        return new ShareRejection(KafkaError.UNKNOWN_TOPIC_ID, "there is no topic with this ID");
    }

    /** Uses only the errors that the Java client expects. */
    private ShareRejection toRejection(BrokerError error, KafkaError temporary) {
        KafkaError code = switch (error.retriableIfTemporary().code()) {
            case INVALID_RECEIPT_HANDLE -> call.rejected(KafkaError.INVALID_RECORD_STATE, error.text());
            case TOPIC_NOT_FOUND, NOT_FOUND, ILLEGAL_TOPIC -> KafkaError.UNKNOWN_TOPIC_OR_PARTITION;
            case FORBIDDEN, UNAUTHORIZED -> call.rejected(KafkaError.TOPIC_AUTHORIZATION_FAILED, error.text());
            default -> call.rejected(temporary, error.text());
        };
        return new ShareRejection(code, error.text());
    }

    @Override
    public int bytesMax() {
        return Math.max(0, Math.min(limits.bytesMax, FetchHandler.responseBytesMax(call)));
    }

    @Override
    public boolean acceptsFiles() {
        return !call.connection().encrypted();
    }

    @Override
    public synchronized boolean add(QueueName queue, FetchedRecordBatch batch) {
        if (buffers == null || !call.tryReserveResponse(batch.sizeBytes())) {
            return false;
        }
        OutgoingBytes encoded = FetchedBatchEncoder.encode(List.of(batch), ReadCall.NO_EPOCH, call.allocator());
        buffers.computeIfAbsent(queue, absent -> new ArrayList<>()).addAll(encoded.retainedParts());
        encoded.release();
        return true;
    }

    /** Hands over the records, which the caller must release. */
    private synchronized Map<QueueName, OutgoingBytes> takeRecords() {
        Map<QueueName, OutgoingBytes> records = new HashMap<>();
        if (buffers != null) {
            buffers.forEach((queue, parts) -> records.put(queue, new OutgoingBytes(parts)));
            buffers = null;
        }
        return records;
    }

    @Override
    public void complete(ShareSessionApi.Result result) {
        lockDuration = result.lockDuration();
        call.extendIdleTimeout(lockDuration); // A consumer sends nothing while it processes its records.
        Map<QueueName, OutgoingBytes> records = takeRecords();
        try {
            topics.forEach((topicId, partitions) -> {
                // The queues were read by name, which may belong to another topic by now.
                boolean isGone = metadata.topicName(topicId).isEmpty();
                for (Partition partition : partitions.values()) {
                    if (isGone) {
                        partition.fail(unknownTopic());
                    } else if (partition.queue != null) {
                        setResult(partition, partition.queue, result, records);
                    }
                }
            });
            responder.accept(this);
        } finally {
            records.values().forEach(OutgoingBytes::release);
        }
    }

    private void setResult(
            Partition partition,
            QueueName queue,
            ShareSessionApi.Result result,
            Map<QueueName, OutgoingBytes> records) {
        BrokerError acknowledgementError = result.acknowledgementErrors().get(queue);
        if (acknowledgementError != null) {
            partition.acknowledgementError = toRejection(acknowledgementError, KafkaError.REQUEST_TIMED_OUT);
        }
        BrokerError fetchError = result.fetchErrors().get(queue);
        if (fetchError != null) {
            partition.fetchError = toRejection(fetchError, KafkaError.KAFKA_STORAGE_ERROR);
        }
        partition.acquired = result.acquired().getOrDefault(queue, List.of());
        partition.records = records.getOrDefault(queue, OutgoingBytes.EMPTY);
    }

    @Override
    public void reject(BrokerError error) {
        failAll(toRejection(error, KafkaError.KAFKA_STORAGE_ERROR));
    }

    @Override
    public void notLeader() {
        failAll(otherLeader());
    }

    private void failAll(ShareRejection error) {
        takeRecords().values().forEach(OutgoingBytes::release);
        for (Map<Integer, Partition> partitions : topics.values()) {
            partitions.values().stream()
                    .filter(partition -> partition.queue != null)
                    .forEach(partition -> partition.fail(error));
        }
        responder.accept(this);
    }

    @Override
    public boolean isCancelled() {
        return call.isCancelled();
    }

    @Override
    public void onCancel(Runnable action) {
        call.onCancel(action);
    }

    ShareFetch.Response toFetchResponse() {
        List<ShareFetch.ResponseTopic> responses = new ArrayList<>();
        long recordCount = 0;
        long recordBytes = 0;
        for (var topic : topics.entrySet()) {
            List<ShareFetch.ResponsePartition> partitions = new ArrayList<>();
            for (Partition partition : topic.getValue().values()) {
                if (partition.isAcknowledged || partition.fetchError != null || !partition.acquired.isEmpty()) {
                    partitions.add(toFetchedPartition(partition));
                    recordCount += partition.acquired.stream()
                            .mapToLong(range -> range.end() - range.first())
                            .sum();
                    recordBytes += partition.records.sizeBytes();
                }
            }
            if (!partitions.isEmpty()) {
                responses.add(new ShareFetch.ResponseTopic(topic.getKey(), partitions));
            }
        }
        int throttleMillis = call.charge(TrafficDirection.OUT, recordCount, recordBytes);
        return new ShareFetch.Response(
                throttleMillis, KafkaError.NONE, null, (int) lockDuration.toMillis(), responses, List.of());
    }

    private static ShareFetch.ResponsePartition toFetchedPartition(Partition partition) {
        List<ShareFetch.AcquiredRecords> acquired = new ArrayList<>();
        for (Acquired range : partition.acquired) {
            short deliveryCount = (short) Math.min(Short.MAX_VALUE, range.attempt());
            acquired.add(new ShareFetch.AcquiredRecords(range.first(), range.end() - 1, deliveryCount));
        }
        return new ShareFetch.ResponsePartition(
                partition.index,
                codeOf(partition.fetchError),
                reasonOf(partition.fetchError),
                codeOf(partition.acknowledgementError),
                reasonOf(partition.acknowledgementError),
                CurrentLeader.UNKNOWN,
                partition.records,
                acquired);
    }

    ShareAcknowledge.Response toAcknowledgeResponse() {
        List<ShareAcknowledge.ResponseTopic> responses = new ArrayList<>();
        topics.forEach((topicId, all) -> {
            List<ShareAcknowledge.ResponsePartition> partitions = all.values().stream()
                    .filter(partition -> partition.isAcknowledged)
                    .map(partition -> new ShareAcknowledge.ResponsePartition(
                            partition.index,
                            codeOf(partition.acknowledgementError),
                            reasonOf(partition.acknowledgementError),
                            CurrentLeader.UNKNOWN))
                    .toList();
            if (!partitions.isEmpty()) {
                responses.add(new ShareAcknowledge.ResponseTopic(topicId, partitions));
            }
        });
        return new ShareAcknowledge.Response(
                0, KafkaError.NONE, null, (int) lockDuration.toMillis(), responses, List.of());
    }

    private static KafkaError codeOf(@Nullable ShareRejection rejection) {
        return rejection == null ? KafkaError.NONE : rejection.error;
    }

    private static @Nullable String reasonOf(@Nullable ShareRejection rejection) {
        return rejection == null ? null : rejection.reason;
    }
}
