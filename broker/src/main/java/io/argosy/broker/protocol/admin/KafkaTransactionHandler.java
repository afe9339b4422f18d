package io.argosy.broker.protocol.admin;

import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.queue.TransactionalRanges;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.broker.state.transaction.TransactionOutcome;
import io.argosy.broker.state.transaction.TransactionalProducer;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.BlockingTransaction;
import io.argosy.proto.v1.FinishTransactionRequest;
import io.argosy.proto.v1.FinishTransactionResponse;
import io.argosy.proto.v1.KafkaTransaction;
import io.argosy.proto.v1.ListTransactionsResponse;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Describes and aborts the open transactions of Kafka producers, for the admin service. */
record KafkaTransactionHandler(AdminDependencies dependencies, InstantSource clock, AdminCaller caller) {

    private static final int TOPICS_MAX = 10;
    private static final int BLOCKING_MAX = 3;
    private static final int LIST_BYTES_MAX = 1 << 20;

    private static final AdminStatus NOT_OPEN = AdminResponses.notFound(
            "the Kafka transaction is not open; run 'argosy txn list' to list the open transactions");

    private Map<Long, TransactionalProducer> open() {
        return dependencies.state().transactions().open();
    }

    private TransactionalRanges ranges() {
        return dependencies.state().queues().transactions();
    }

    private boolean canSee(TransactionalProducer producer) {
        return caller.isAllowed(Action.DESCRIBE, Resource.TRANSACTION, producer.transactionalId())
                || caller.isAllowed(Action.PUBLISH, Resource.TRANSACTION, producer.transactionalId());
    }

    /** Adds the oldest transactions that the caller may see, and returns whether there are more. */
    boolean addTo(ListTransactionsResponse.Builder response, int limit) {
        long bytes = 0;
        for (TransactionalProducer producer : open().values()) {
            if (canSee(producer)) {
                if (response.getKafkaTransactionsCount() == limit || bytes > LIST_BYTES_MAX) {
                    return true;
                }
                List<String> topics = ranges().firstOffsetsOf(producer.beginIndex()).keySet().stream()
                        .map(queue -> dependencies.topics().nameOf(queue.topicId()))
                        .distinct()
                        .filter(topic -> !topic.isEmpty() && caller.canSeeTopic(topic))
                        .sorted()
                        .toList();
                KafkaTransaction listed = toProto(producer)
                        .addAllTopics(topics.subList(0, Math.min(TOPICS_MAX, topics.size())))
                        .setMoreTopics(topics.size() > TOPICS_MAX)
                        .build();
                bytes += listed.getSerializedSize();
                response.addKafkaTransactions(listed);
            }
        }
        return false;
    }

    private KafkaTransaction.Builder toProto(TransactionalProducer producer) {
        return KafkaTransaction.newBuilder()
                .setTransactionalId(canSee(producer) ? producer.transactionalId() : "")
                .setBeginIndex(producer.beginIndex())
                .setAgeMillis(Math.max(0, clock.millis() - producer.beginMillis()))
                .setTimeoutMillis(producer.timeoutMillis());
    }

    /** Returns the oldest transactions at whose first record a consumer group has stopped. */
    List<BlockingTransaction> blocking(List<QueueView> queues) {
        Map<Long, BlockingTransaction> byBeginIndex = new TreeMap<>();
        for (QueueView queue : queues) {
            ranges().oldestOpen(queue.topicId(), queue.queueId())
                    .filter(oldest -> waitsAt(queue, oldest.firstOffset()))
                    .ifPresent(oldest -> Optional.ofNullable(open().get(oldest.beginIndex()))
                            .ifPresent(producer -> byBeginIndex.putIfAbsent(
                                    oldest.beginIndex(),
                                    BlockingTransaction.newBuilder()
                                            .setTransaction(toProto(producer))
                                            .setTopic(dependencies.topics().nameOf(queue.topicId()))
                                            .setQueueId(queue.queueId())
                                            .setOffset(oldest.firstOffset())
                                            .build())));
        }
        return byBeginIndex.values().stream().limit(BLOCKING_MAX).toList();
    }

    /** A Kafka consumer with {@code read_uncommitted} passes the offset. One that has received nothing may not commit. */
    private static boolean waitsAt(QueueView queue, long offset) {
        long delivered = queue.ackedCountAboveBaseOffset() + queue.inFlight();
        return queue.lacksOffset() || (queue.baseOffset() <= offset && offset <= queue.baseOffset() + delivered);
    }

    /** Runs on the leader. */
    void abort(FinishTransactionRequest request, AdminCall<FinishTransactionResponse> call) {
        if (request.getCommit() || !request.getTransactionId().isEmpty()) {
            call.end(AdminResponses.invalid(
                    "a Kafka transaction can only be aborted, and only by its transactional ID"));
            return;
        }
        Optional<TransactionalProducer> found = dependencies
                .state()
                .transactions()
                .find(request.getTransactionalId())
                .filter(producer -> producer.state() == TransactionalProducer.State.OPEN)
                .filter(producer -> request.getBeginIndex() == 0 || request.getBeginIndex() == producer.beginIndex());
        if (found.isEmpty()) {
            call.end(NOT_OPEN);
            return;
        }
        call.propose(
                TransactionCommand.forceAbort(
                        clock.millis(),
                        request.getTransactionalId(),
                        found.get().beginIndex(),
                        new SecureRandom().nextLong(Long.MAX_VALUE)),
                TransactionOutcome.class,
                outcome -> FinishTransactionResponse.newBuilder()
                        .setStatus(outcome.status() == TransactionOutcome.Status.DONE ? AdminResponses.OK : NOT_OPEN)
                        .build());
    }
}
