package io.argosy.broker.protocol.kafka;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupCoordinatorApi.Membership;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.api.ProducerTransactionApi;
import io.argosy.broker.leader.core.PerUserLruCache;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.transaction.TransactionCommand.Claim;
import io.argosy.broker.state.transaction.TransactionOutcome;
import io.argosy.broker.state.transaction.TransactionOutcome.Status;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Handles the requests that a producer sends to its transaction coordinator.
 *
 * <p>Before KIP-890, successive transactions have the same epoch, so a delayed EndTxn can end the next one (KAFKA-17754). A client
 * retries on a new connection. An EndTxn is therefore dropped if its producer has since added to a transaction on a newer connection.
 */
final class ProducerTransactionHandler {
    private static final int PRODUCERS_MAX = 1 << 15;
    private static final int NEW_PROTOCOL_VERSION = 5;

    // The first versions with PRODUCER_FENCED.
    private static final int FENCED_VERSION = 2;
    private static final int INIT_FENCED_VERSION = 4;

    /** The first version of TxnOffsetCommit with TRANSACTION_ABORTABLE, which is not fatal. */
    private static final int ABORTABLE_VERSION = 4;

    private final ProducerTransactionApi coordinator;
    private final ClusterMetadataApi metadata;

    /** When the connection was opened on which each producer last added to a transaction. */
    private final PerUserLruCache<Long> connectionNanos = new PerUserLruCache<>(PRODUCERS_MAX);

    ProducerTransactionHandler(ProducerTransactionApi coordinator, ClusterMetadataApi metadata) {
        this.coordinator = coordinator;
        this.metadata = metadata;
    }

    void init(InitProducerId.Request request, KafkaCall<InitProducerId.Response> call) {
        var claim = new Claim(requireNonNull(request.transactionalId()), request.producerId(), request.producerEpoch());
        coordinator.init(
                call.context(),
                claim,
                request.transactionTimeoutMs(),
                new CoordinatorCompletion<>(
                        call,
                        outcome -> new InitProducerId.Response(
                                0,
                                report(call, claim, outcome, call.version() >= INIT_FENCED_VERSION),
                                outcome.producerId(),
                                outcome.epoch()),
                        error -> new InitProducerId.Response(0, error, -1, (short) -1)));
    }

    void addPartitions(AddPartitionsToTxn.Request request, KafkaCall<AddPartitionsToTxn.Response> call) {
        var claim = new Claim(
                request.v3AndBelowTransactionalId(), request.v3AndBelowProducerId(), request.v3AndBelowProducerEpoch());
        Set<PartitionName> queues = request.v3AndBelowTopics().stream()
                .flatMap(topic -> topic.partitions().stream().map(index -> new PartitionName(topic.name(), index)))
                .collect(Collectors.toSet());
        Function<KafkaError, AddPartitionsToTxn.Response> toAll = error -> added(request, queue -> error);
        Consumer<Map<PartitionName, BrokerError>> beginIfValid = errors -> {
            if (errors.isEmpty()) {
                begin(claim, Optional.empty(), call, toAll);
            } else {
                call.respond(
                        added(request, queue -> report(call, errors.get(queue), KafkaError.OPERATION_NOT_ATTEMPTED)));
            }
        };
        coordinator.checkQueues(
                call.context(), claim, queues, CoordinatorCompletion.ofFirstStep(call, beginIfValid, toAll));
    }

    private static AddPartitionsToTxn.Response added(
            AddPartitionsToTxn.Request request, Function<PartitionName, KafkaError> errors) {
        List<AddPartitionsToTxn.ResponseTopic> topics = new ArrayList<>();
        for (AddPartitionsToTxn.RequestTopic topic : request.v3AndBelowTopics()) {
            topics.add(new AddPartitionsToTxn.ResponseTopic(
                    topic.name(),
                    topic.partitions().stream()
                            .map(index -> new AddPartitionsToTxn.ResponsePartition(
                                    index, errors.apply(new PartitionName(topic.name(), index))))
                            .toList()));
        }
        return new AddPartitionsToTxn.Response(0, topics);
    }

    void addOffsets(AddOffsetsToTxn.Request request, KafkaCall<AddOffsetsToTxn.Response> call) {
        var claim = new Claim(request.transactionalId(), request.producerId(), request.producerEpoch());
        begin(claim, Optional.of(request.groupId()), call, error -> new AddOffsetsToTxn.Response(0, error));
    }

    private <R> void begin(Claim claim, Optional<String> group, KafkaCall<R> call, Function<KafkaError, R> response) {
        if (!isSuperseded(claim, call)) {
            connectionNanos.put(keyOf(claim, call), call.owner.openedNanos);
        }
        coordinator.begin(
                call.context(),
                claim,
                group,
                new CoordinatorCompletion<>(
                        call,
                        outcome -> response.apply(report(call, claim, outcome, call.version() >= FENCED_VERSION)),
                        response));
    }

    void commitOffsets(TxnOffsetCommit.Request request, KafkaCall<TxnOffsetCommit.Response> call) {
        var claim = new Claim(request.transactionalId(), request.producerId(), request.producerEpoch());
        Map<PartitionName, CommittedOffset> offsets = new LinkedHashMap<>();
        for (TxnOffsetCommit.RequestTopic topic : request.topics()) {
            // The coordinator reports the topics that this broker group does not serve.
            var _ = metadata.ensurePinned(call.context(), topic.name());
            topic.partitions()
                    .forEach(partition -> offsets.put(
                            new PartitionName(topic.name(), partition.partitionIndex()),
                            new CommittedOffset(
                                    partition.committedOffset(),
                                    requireNonNullElse(partition.committedMetadata(), ""),
                                    partition.committedLeaderEpoch())));
        }
        var membership = new Membership(
                request.groupId(),
                GroupMembershipHandler.memberName(request.memberId(), request.groupInstanceId()),
                request.generationId());
        coordinator.stageOffsets(
                call.context(),
                claim,
                call.version() >= NEW_PROTOCOL_VERSION,
                membership,
                offsets,
                new CoordinatorCompletion<>(
                        call,
                        staged -> {
                            KafkaError result =
                                    staged.outcome().status() == Status.NOT_OPEN && call.version() >= ABORTABLE_VERSION
                                            ? call.rejected(KafkaError.TRANSACTION_ABORTABLE, reasonOf(Status.NOT_OPEN))
                                            : report(call, claim, staged.outcome(), /* knowsFenced= */ false);
                            return committed(
                                    request,
                                    queue -> report(call, staged.errors().get(queue), result));
                        },
                        error -> committed(request, queue -> error)));
    }

    private static TxnOffsetCommit.Response committed(
            TxnOffsetCommit.Request request, Function<PartitionName, KafkaError> errors) {
        List<TxnOffsetCommit.ResponseTopic> topics = new ArrayList<>();
        for (TxnOffsetCommit.RequestTopic topic : request.topics()) {
            topics.add(new TxnOffsetCommit.ResponseTopic(
                    topic.name(),
                    topic.partitions().stream()
                            .map(TxnOffsetCommit.RequestPartition::partitionIndex)
                            .map(index -> new OffsetCommit.ResponsePartition(
                                    index, errors.apply(new PartitionName(topic.name(), index))))
                            .toList()));
        }
        return new TxnOffsetCommit.Response(0, topics);
    }

    void end(EndTxn.Request request, KafkaCall<EndTxn.Response> call) {
        var claim = new Claim(request.transactionalId(), request.producerId(), request.producerEpoch());
        boolean newProtocol = call.version() >= NEW_PROTOCOL_VERSION;
        if (!newProtocol && isSuperseded(claim, call)) {
            call.closeConnection(
                    "the request may belong to an earlier transaction, because its producer has a newer connection");
            return;
        }
        coordinator.end(
                call.context(),
                claim,
                request.committed(),
                newProtocol,
                new CoordinatorCompletion<>(
                        call,
                        outcome -> new EndTxn.Response(
                                0,
                                report(call, claim, outcome, call.version() >= FENCED_VERSION),
                                outcome.producerId(),
                                outcome.epoch()),
                        error -> new EndTxn.Response(0, error, -1, (short) -1)));
    }

    private boolean isSuperseded(Claim claim, KafkaCall<?> call) {
        return connectionNanos
                .get(keyOf(claim, call))
                .filter(nanos -> nanos - call.owner.openedNanos > 0)
                .isPresent();
    }

    private static PerUserLruCache.Key keyOf(Claim claim, KafkaCall<?> call) {
        return new PerUserLruCache.Key(call.context().identity().user(), new UUID(claim.producerId(), claim.epoch()));
    }

    private static KafkaError report(KafkaCall<?> call, @Nullable BrokerError error, KafkaError otherwise) {
        if (error == null) {
            return otherwise;
        }
        return call.rejected(
                error.code() == ErrorCode.ILLEGAL_TOPIC
                        ? KafkaError.INVALID_TOPIC_EXCEPTION
                        : OffsetCommitHandler.codeOf(error),
                error.text());
    }

    private static KafkaError report(KafkaCall<?> call, Claim claim, TransactionOutcome outcome, boolean knowsFenced) {
        if (outcome.status() == Status.DONE) {
            return KafkaError.NONE;
        }
        KafkaError error = knowsFenced && outcome.status() == Status.FENCED
                ? KafkaError.PRODUCER_FENCED
                : codeOf(outcome.status());
        return call.rejected(error, "transactional ID " + claim.transactionalId() + ": " + reasonOf(outcome.status()));
    }

    /** After a timeout, the error must be one from which Streams and franz-go recover. INVALID_TXN_STATE is fatal. */
    static KafkaError codeOf(Status status) {
        return switch (status) {
            case DONE -> KafkaError.NONE;
            case UNKNOWN_PRODUCER -> KafkaError.INVALID_PRODUCER_ID_MAPPING;
            case FENCED, FORCE_ABORTED -> KafkaError.INVALID_PRODUCER_EPOCH;
            case NOT_OPEN -> KafkaError.INVALID_TXN_STATE;
            case TOO_LARGE, PENDING -> KafkaError.COORDINATOR_LOAD_IN_PROGRESS;
        };
    }

    static String reasonOf(Status status) {
        return switch (status) {
            case DONE -> "";
            case UNKNOWN_PRODUCER ->
                "the producer is unknown, has expired or was lost in a restore; create a new producer";
            case FENCED ->
                "a newer producer uses the same transactional.id, or the producer was lost in a restore or a move of the coordinator";
            case FORCE_ABORTED ->
                "the transaction exceeded transaction.timeout.ms, or an operator or a restore aborted it";
            case PENDING -> "the transaction waits for another broker group; see 'argosy txn list'";
            case NOT_OPEN -> "the producer has no open transaction";
            case TOO_LARGE -> "the user's open transactions take too much memory; end some of them";
        };
    }
}
