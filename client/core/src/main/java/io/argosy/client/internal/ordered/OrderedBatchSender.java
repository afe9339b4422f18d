package io.argosy.client.internal.ordered;

import io.argosy.client.Message;
import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.HostName;
import io.argosy.client.internal.ProduceStreams;
import io.argosy.client.internal.ProduceStreams.OutgoingBatch;
import io.argosy.client.internal.RouteQueue;
import io.argosy.client.internal.send.MessageId;
import io.argosy.client.internal.send.SenderContext;
import io.argosy.proto.v2.Code;
import io.argosy.wire.batch.BodyCompressionCodec;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.batch.CompactBatchBuilder.HeaderFields;
import io.argosy.wire.batch.MessageGroupPartitioner;
import io.argosy.wire.batch.MessageIdFormatter;
import io.argosy.wire.bulk.InboundProduceRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Sends ordered and priority messages as batches, one batch per queue. Thread-safe.
 *
 * <p>To deduplicate retries, the cluster remembers only the latest sequence number of each producer ID and queue. One
 * producer ID may therefore have only one batch per queue in flight. But a topic has several parallel send pipelines
 * ({@link OrderedLane}), which may write to the same queue. Each of these pipelines therefore uses a different instance
 * of this class, with its own producer ID.
 */
final class OrderedBatchSender implements AutoCloseable {

    /** Receives the outcome of each message, in request order and on one thread. */
    interface OutcomeListener {

        void onStored(OrderedMessage send, MessageId id, long queueOffset);

        /**
         * Called if the broker rejected the whole batch that contained the message, and is known to have stored none of
         * it. The message may still succeed if it is sent on its own.
         */
        void onRejected(OrderedMessage send, CallFailure failure);

        void onFailure(OrderedMessage send, CallFailure failure);

        /** Called once the results of all messages of the request have been reported. */
        void onCompleted();
    }

    private final ClusterLink link;
    private final BodyCompressionCodec codec;
    private final ProduceStreams streams;
    private final long producerId;

    /** The last batch sequence number. All queues share it, because a queue's numbers need only increase. */
    private final AtomicLong lastBatchSequence = new AtomicLong();

    private final AtomicInteger messageIdCounter = new AtomicInteger();

    /** Creates a sender with the given nonzero producer ID. */
    OrderedBatchSender(SenderContext context, long producerId) {
        this.link = context.link();
        this.codec = context.options().compression();
        this.streams = new ProduceStreams(link, context.signer());
        this.producerId = producerId;
    }

    /**
     * Sends the messages of one request. Must be called without the producer's lock.
     *
     * @param queues the number of queues over which the topic distributes its message groups
     */
    void send(OrderedLane lane, List<OrderedMessage> sends, int queues, long deadlineNanos, OutcomeListener outcomes) {
        Request request = new Request(sends, queues, outcomes);
        List<OutgoingBatch> parcels = new ArrayList<>(request.batches.size());
        for (Batch batch : request.batches.values()) {
            RouteQueue queue = new RouteQueue(lane.topic.name, lane.brokerGroup, batch.header.queueId(), true, true);
            parcels.add(new OutgoingBatch(queue, batch::seal, deadlineNanos, batch));
        }
        for (int from = 0; from < parcels.size(); from += InboundProduceRequest.BATCHES_MAX) {
            streams.send(parcels.subList(from, Math.min(parcels.size(), from + InboundProduceRequest.BATCHES_MAX)));
        }
    }

    @Override
    public void close() {
        streams.close();
    }

    private final class Request {

        private final List<OrderedMessage> sends;
        private final int fifoQueueCount;
        private final OutcomeListener outcomes;
        private final Map<Integer, Batch> batches = new LinkedHashMap<>();

        /**
         * The number of this request's batches that have neither succeeded nor failed yet. Decrementing it atomically
         * also makes each batch's result visible to the thread that completes the last batch.
         */
        private final AtomicInteger pendingBatches = new AtomicInteger();

        Request(List<OrderedMessage> sends, int fifoQueueCount, OutcomeListener outcomes) {
            this.sends = sends;
            this.fifoQueueCount = fifoQueueCount;
            this.outcomes = outcomes;
            Map<Integer, List<Message>> byQueue = new LinkedHashMap<>();
            for (OrderedMessage send : sends) {
                byQueue.computeIfAbsent(queueOf(send), first -> new ArrayList<>())
                        .add(send.originalMessage);
            }
            long nowMillis = link.settings().clock().millis();
            byQueue.forEach((queueId, messages) -> {
                HeaderFields header = new HeaderFields(
                        queueId,
                        producerId,
                        lastBatchSequence.incrementAndGet(),
                        nowMillis,
                        MessageIdFormatter.toMessageIdSeconds(nowMillis),
                        messageIdCounter.getAndAdd(messages.size()));
                batches.put(queueId, new Batch(this, header, messages));
            });
            pendingBatches.set(batches.size());
        }

        private int queueOf(OrderedMessage send) {
            OptionalInt priority = send.originalMessage.priority();
            return priority.isPresent()
                    ? Math.min(priority.getAsInt(), fifoQueueCount - 1)
                    : MessageGroupPartitioner.queueOf(send.messageGroupHash, fifoQueueCount);
        }

        void onBatchFinished() {
            if (pendingBatches.decrementAndGet() == 0) {
                for (OrderedMessage send : sends) {
                    Objects.requireNonNull(batches.get(queueOf(send))).reportNextMessageOutcome(send, outcomes);
                }
                outcomes.onCompleted();
            }
        }
    }

    /**
     * Returns whether the failure proves that the batch was never stored. Normally, a rejection proves this only if no
     * earlier attempt had an unknown outcome.
     *
     * <p>The error ILLEGAL_MESSAGE_GROUP is proof even then. The broker checks for duplicates first, so a batch that it
     * had already stored would never get this error.
     */
    private static boolean isDefinitelyNotStored(CallFailure failure) {
        return failure.isRejection()
                && (!failure.mayHaveTakenEffect() || failure.code() == Code.ILLEGAL_MESSAGE_GROUP_VALUE);
    }

    private final class Batch implements ProduceStreams.BatchCallback {

        private final Request request;
        private final HeaderFields header;
        private final List<Message> messages;
        private long baseOffset;
        private Optional<CallFailure> failure = Optional.empty();
        private int reportedOutcomeCount;

        Batch(Request request, HeaderFields header, List<Message> messages) {
            this.request = request;
            this.header = header;
            this.messages = messages;
        }

        CompactBatchBuilder.SealedBatch seal() {
            int bodiesBytes = 0;
            for (Message message : messages) {
                bodiesBytes += message.body().remaining();
            }
            CompactBatchBuilder batch = new CompactBatchBuilder(new byte[bodiesBytes], HostName.LOCAL);
            for (Message message : messages) {
                batch.add(
                        message.body(),
                        message.tag(),
                        message.keys(),
                        message.properties(),
                        message.messageGroup(),
                        message.priority());
            }
            return batch.seal(header, codec);
        }

        @Override
        public void onStored(long offset, int topicId, boolean untouched) {
            baseOffset = offset;
            request.onBatchFinished();
        }

        @Override
        public void onFailure(CallFailure reason) {
            failure = Optional.of(reason);
            request.onBatchFinished();
        }

        void reportNextMessageOutcome(OrderedMessage send, OutcomeListener outcomes) {
            int ordinal = reportedOutcomeCount++;
            if (failure.isEmpty()) {
                MessageId id =
                        new MessageId(producerId, header.messageIdSeconds(), header.messageIdCounter() + ordinal);
                outcomes.onStored(send, id, baseOffset + ordinal);
            } else if (isDefinitelyNotStored(failure.get())) {
                outcomes.onRejected(send, failure.get());
            } else {
                send.maybeStored |= failure.get().mayHaveTakenEffect();
                outcomes.onFailure(send, failure.get());
            }
        }
    }
}
