package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.transaction.BranchRouter;
import io.argosy.broker.leader.transaction.InitializationGate.AwaitedBranch;
import io.argosy.broker.leader.transaction.TransactionService;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.queue.TransactionalRanges;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.DistributedTransaction;
import io.argosy.broker.state.transaction.ProducerTransactionTable;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.broker.state.transaction.TransactionOutcome;
import io.argosy.broker.state.transaction.TransactionalProducer;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.BlockingTransaction;
import io.argosy.proto.v1.FinishTransactionRequest;
import io.argosy.proto.v1.FinishTransactionResponse;
import io.argosy.proto.v1.KafkaTransaction;
import io.argosy.proto.v1.ListTransactionsResponse;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Describes and aborts the open transactions of Kafka producers, for the admin service. */
record KafkaTransactionHandler(AdminDependencies dependencies, InstantSource clock, AdminCaller caller) {

    private static final int TOPICS_MAX = 10;
    private static final int BLOCKING_MAX = 3;
    private static final int LIST_BYTES_MAX = 1 << 20;

    private static final AdminStatus NOT_OPEN = AdminResponses.notFound(
            "the Kafka transaction is not open; run 'argosy txn list' to list the open transactions");

    private static final AdminStatus UNCONFIRMED = AdminResponses.failedPrecondition(
            "the Kafka transaction is ending, and waits for a broker group; run 'argosy txn list' to see which");

    private Map<Long, TransactionalProducer> open() {
        return dependencies.state().transactions().open();
    }

    private TransactionalRanges ranges() {
        return dependencies.state().queues().transactions();
    }

    private OpenTransactionView view() {
        return new OpenTransactionView(dependencies.state(), clock, caller);
    }

    /** Adds the ending and then the oldest open transactions that the caller may see, and returns whether there are more. */
    boolean addTo(ListTransactionsResponse.Builder response, int limit) {
        Stream<KafkaTransaction> ending = dependencies.state().transactions().distributed().all().stream()
                .filter(each -> each.isDecided() && view().canSee(each.claim().transactionalId()))
                .map(this::describeEnding);
        Stream<KafkaTransaction> open = open().values().stream()
                .filter(each -> view().canSee(each.transactionalId()))
                .map(this::describeOpen);
        Iterator<KafkaTransaction> all = Stream.concat(ending, open).iterator();
        long bytes = 0;
        while (all.hasNext() && response.getKafkaTransactionsCount() < limit && bytes <= LIST_BYTES_MAX) {
            KafkaTransaction listed = all.next();
            bytes += listed.getSerializedSize();
            response.addKafkaTransactions(listed);
        }
        return all.hasNext();
    }

    /**
     * Returns the transactions of former coordinators that the caller may see, and for which new producers wait. It omits those of a
     * predecessor with this broker group's name, which end within seconds.
     */
    List<KafkaTransaction> awaited(int limit) {
        TransactionService service = dependencies.leader().transactions();
        if (!service.participant().router().isCoordinator()) {
            return List.of();
        }
        Map<KafkaTransaction, KafkaTransaction.Builder> withParticipants = new LinkedHashMap<>();
        for (AwaitedBranch branch : service.gate().awaitedBranches()) {
            BranchCommand open = branch.open();
            String id = open.claim().transactionalId();
            if (view().canSee(id) && !open.brokerGroup().equals(dependencies.groupName())) {
                var transaction = KafkaTransaction.newBuilder()
                        .setTransactionalId(id)
                        .setBeginIndex(open.beginIndex())
                        .setCoordinator(open.brokerGroup());
                withParticipants
                        .computeIfAbsent(transaction.build(), KafkaTransaction::toBuilder)
                        .addParticipants(branch.participant());
            }
        }
        return withParticipants.values().stream()
                .limit(limit)
                .map(KafkaTransaction.Builder::build)
                .toList();
    }

    private KafkaTransaction describeEnding(DistributedTransaction ending) {
        return view().toProto(ending.claim().transactionalId(), ending.beginIndex(), ending.beginMillis())
                .setDecision(ending.commits() ? "commit" : "abort")
                .addAllParticipants(
                        dependencies.leader().transactions().driver().unconfirmed(ending))
                .build();
    }

    private KafkaTransaction describeOpen(TransactionalProducer producer) {
        List<String> topics = ranges().firstOffsetsOf(producer.beginIndex()).keySet().stream()
                .map(queue -> dependencies.topics().nameOf(queue.topicId()))
                .distinct()
                .filter(topic -> !topic.isEmpty() && caller.canSeeTopic(topic))
                .sorted()
                .toList();
        return view().toProto(producer)
                .addAllTopics(topics.subList(0, Math.min(TOPICS_MAX, topics.size())))
                .setMoreTopics(topics.size() > TOPICS_MAX)
                .build();
    }

    /** Returns the oldest transactions whose records or staged offsets a consumer group waits for. */
    List<BlockingTransaction> blocking(String group, List<QueueView> queues) {
        Map<Long, BlockingTransaction.Builder> byBeginIndex = new TreeMap<>();
        for (QueueView queue : open().isEmpty() ? List.<QueueView>of() : withAssignedQueues(group, queues)) {
            ranges().oldestOpen(queue.topicId(), queue.queueId()).ifPresent(oldest -> {
                long stable = dependencies.state().queues().stableOffset(queue.topicId(), queue.queueId());
                if (waitsAt(group, queue, oldest.firstOffset(), stable)) {
                    byBeginIndex.putIfAbsent(oldest.beginIndex(), placeOf(queue, stable));
                }
            });
            dependencies
                    .state()
                    .transactions()
                    .transactionsWithOffset(new GroupQueueKey(group, queue.topicId(), queue.queueId()))
                    .forEach(beginIndex -> byBeginIndex.putIfAbsent(beginIndex, placeOf(queue, queue.baseOffset())));
        }
        return byBeginIndex.entrySet().stream()
                .flatMap(entry -> Stream.ofNullable(open().get(entry.getKey()))
                        .map(producer -> entry.getValue()
                                .setTransaction(view().toProto(producer))
                                .build()))
                .limit(BLOCKING_MAX)
                .toList();
    }

    /** Adds the queues of Kafka members in which the consumer group has no stored progress. */
    private Set<QueueView> withAssignedQueues(String group, List<QueueView> queues) {
        Set<QueueView> all =
                new TreeSet<>(Comparator.comparingInt(QueueView::topicId).thenComparingInt(QueueView::queueId));
        all.addAll(queues);
        for (var assignment : dependencies.leader().groupCoordinator().assignments(group)) {
            dependencies
                    .topics()
                    .topic(assignment.topic())
                    .ifPresent(topic -> assignment.queues().stream()
                            .forEach(queueId -> all.add(new QueueView(
                                    topic.topicId(), queueId, 0, 0, 0, 0, OptionalLong.empty(), 0, 0, true))));
        }
        return all;
    }

    private BlockingTransaction.Builder placeOf(QueueView queue, long offset) {
        return BlockingTransaction.newBuilder()
                .setTopic(dependencies.topics().nameOf(queue.topicId()))
                .setQueueId(queue.queueId())
                .setOffset(offset);
    }

    /**
     * A Kafka consumer with {@code read_uncommitted} passes the stable offset. One that has received nothing may not commit.
     * A share group can start after the stable offset, and waits there.
     *
     * @param firstOffset below the stable offset if the transaction's first records are deleted
     */
    private boolean waitsAt(String group, QueueView queue, long firstOffset, long stableOffset) {
        if (queue.lacksOffset()) {
            return true;
        }
        if (queue.baseOffset() > stableOffset) {
            return queue.pullOffset().isEmpty()
                    || dependencies.leader().consumerGroups().isShareGroup(group);
        }
        long delivered = queue.ackedCountAboveBaseOffset() + queue.inFlight();
        return firstOffset <= queue.baseOffset() + delivered;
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
                .filter(producer -> selects(request, producer.claim(), producer.beginIndex()));
        if (found.isEmpty()) {
            var _ = endWithoutOthers(request)
                    .thenAccept(status -> call.end(
                            switch (status) {
                                case PENDING -> UNCONFIRMED;
                                case NOT_OPEN -> notAbortable(request);
                                default -> AdminResponses.OK;
                            }));
            return;
        }
        dependencies
                .leader()
                .transactions()
                .coordinator()
                .forceAbort(request.getTransactionalId(), found.get().beginIndex(), outcome -> {
                    if (outcome instanceof Outcome.Done<TransactionOutcome> done) {
                        call.end(
                                done.result().status() == TransactionOutcome.Status.DONE
                                        ? AdminResponses.OK
                                        : NOT_OPEN);
                    } else {
                        call.failOrForward(outcome);
                    }
                });
    }

    /** Ends what waits for a former coordinator, or for a broker group that the cluster does not have. Otherwise, the status is NOT_OPEN. */
    private CompletableFuture<TransactionOutcome.Status> endWithoutOthers(FinishTransactionRequest request) {
        TransactionService service = dependencies.leader().transactions();
        BranchRouter router = service.participant().router();
        ProducerTransactionTable table = dependencies.state().transactions();
        return branches(request)
                .filter(service.participant()::isAbortable)
                .findFirst()
                .map(service.participant()::abortUnlessCoordinated)
                .or(() -> table.distributed()
                        .findEnding(request.getTransactionalId())
                        .filter(ending -> selects(request, ending.claim(), ending.beginIndex())
                                && ending.participants().keySet().stream().anyMatch(router::isUnknown))
                        .map(service.driver()::abandonUnknownParticipants))
                .orElseGet(() -> CompletableFuture.completedFuture(TransactionOutcome.Status.NOT_OPEN));
    }

    private AdminStatus notAbortable(FinishTransactionRequest request) {
        return branches(request)
                .findFirst()
                .map(branch -> AdminResponses.notFound(
                        "this is only a branch; abort the transaction on its coordinator, broker group "
                                + branch.brokerGroup()))
                .orElse(NOT_OPEN);
    }

    private Stream<BranchCommand> branches(FinishTransactionRequest request) {
        return dependencies.state().transactions().branches().all().stream()
                .filter(branch -> selects(request, branch.claim(), branch.beginIndex()));
    }

    private static boolean selects(FinishTransactionRequest request, TransactionCommand.Claim claim, long beginIndex) {
        return request.getTransactionalId().equals(claim.transactionalId())
                && (request.getBeginIndex() == 0 || request.getBeginIndex() == beginIndex);
    }
}
