package io.argosy.broker.leader.transaction;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupCompletion;
import io.argosy.broker.api.GroupCoordinatorApi.Membership;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.api.ProducerTransactionApi;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.leader.group.kafka.GroupCoordinator;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.ProducerTransactionTable;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.broker.state.transaction.TransactionCommand.Claim;
import io.argosy.broker.state.transaction.TransactionOutcome;
import io.argosy.broker.state.transaction.TransactionalProducer;
import io.argosy.wire.access.AccessPermission.Action;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link ProducerTransactionApi}. It authorizes each step and proposes it, and only the applier decides about it. No step
 * waits for storage space, so a transaction can end while its topics reject messages. Thread-safe.
 */
public final class ProducerTransactionCoordinator implements ProducerTransactionApi {
    private static final Logger log = LoggerFactory.getLogger(ProducerTransactionCoordinator.class);

    private static final long ABORT_RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final GroupCoordinator groups;
    private final CommandProposer proposer;
    private final LeadershipView leadership;
    private final TopicAccessChecker topicAccess;
    private final InstantSource clock;
    private final ProducerTransactionTable table;
    private final BooleanSupplier mayHaveLostProducers;
    private final FeatureLevel features;
    private final LongSupplier randomLongs;
    private final BranchDriver driver;
    private final CoordinatorRoleCheck role;
    private final InitializationGate gate;

    // Only abortExpired uses the following fields.
    private final Map<Long, Long> deadlineNanosByBeginIndex = new HashMap<>();
    private long deadlinesTerm;

    ProducerTransactionCoordinator(
            TransactionService.Dependencies dependencies,
            BranchDriver driver,
            CoordinatorRoleCheck role,
            InitializationGate gate) {
        ReplicatedState state = dependencies.state();
        this.groups = dependencies.groups();
        this.proposer = dependencies.proposer();
        this.leadership = dependencies.leadership();
        this.topicAccess = groups.offsets().access();
        this.clock = dependencies.clock();
        this.table = state.transactions();
        this.mayHaveLostProducers =
                () -> !state.restores().points().isEmpty() || state.directory().hasHadOtherCoordinator();
        this.features = state.features();
        this.randomLongs = dependencies.randomLongs();
        this.driver = driver;
        this.role = role;
        this.gate = gate;
    }

    @Override
    public Optional<String> disabledReason() {
        return features.disabledReason(Feature.KAFKA_TRANSACTIONS);
    }

    @Override
    public void init(Caller caller, Claim claim, int timeoutMillis, Completion<TransactionOutcome> completion) {
        serve(caller, claim, completion, () -> {
            gate.admit(claim.transactionalId());
            long userHash = PublishRecords.hashOfUser(caller.identity().user());
            var command = TransactionCommand.init(nowMillis(), claim, newProducerId(), timeoutMillis, userHash);
            propose(caller, command, outcome -> outcome.complete(completion));
        });
    }

    @Override
    public void checkQueues(
            Caller caller,
            Claim claim,
            Set<PartitionName> queues,
            Completion<Map<PartitionName, BrokerError>> completion) {
        serve(
                caller,
                claim,
                completion,
                () -> completion.complete(groups.offsets().transactionErrors(caller, Use.WRITE, queues)));
    }

    @Override
    public void begin(Caller caller, Claim claim, Optional<String> group, Completion<TransactionOutcome> completion) {
        serve(caller, claim, completion, () -> {
            group.ifPresent(name -> groups.offsets().authorize(caller, Action.SUBSCRIBE, name));
            if (table.isOpen(claim) && table.branches().find(claim.producerId()).isEmpty()) {
                confirmOpen(claim, completion);
            } else {
                propose(caller, TransactionCommand.begin(nowMillis(), claim), outcome -> outcome.complete(completion));
            }
        });
    }

    /**
     * A deposed leader can still see the previous transaction as open, which has the same epoch in the old protocol. Without a BEGIN,
     * the producer's next batch would get a fatal error.
     */
    private void confirmOpen(Claim claim, Completion<TransactionOutcome> completion) {
        var _ = proposer.confirmLeadership().whenComplete((index, failure) -> {
            if (failure == null && table.isOpen(claim)) {
                completion.complete(
                        new TransactionOutcome(TransactionOutcome.Status.DONE, claim.producerId(), claim.epoch()));
            } else {
                completion.notLeader(); // The client retries, also if only its transaction has ended meanwhile.
            }
        });
    }

    @Override
    public void stageOffsets(
            Caller caller,
            Claim claim,
            boolean newProtocol,
            Membership membership,
            Map<PartitionName, CommittedOffset> offsets,
            GroupCompletion<Staged> completion) {
        serve(
                caller,
                claim,
                completion,
                () -> OffsetStaging.start(completion, attempt -> {
                    var step = newProtocol ? BranchCommand.Step.BEGIN_AND_JOIN : BranchCommand.Step.JOIN;
                    long beginIndex = table.findOpen(claim.producerId())
                            .map(TransactionalProducer::beginIndex)
                            .orElse(0L);
                    groups.stageOffsets(
                            caller,
                            membership,
                            offsets,
                            BranchCommand.of(
                                    nowMillis(), step, claim, groups.offsets().brokerGroup(), beginIndex, 0),
                            (commit, part) -> propose(
                                    caller,
                                    TransactionCommand.stageOffsets(nowMillis(), claim, newProtocol, commit.offsets()),
                                    outcome -> outcome.then(applied -> {
                                                attempt.onApplied(applied);
                                                return new Outcome.Done<>(commit.errors());
                                            })
                                            .complete(part)),
                            attempt);
                }));
    }

    @Override
    public void end(
            Caller caller,
            Claim claim,
            boolean commits,
            boolean newProtocol,
            Completion<TransactionOutcome> completion) {
        serve(caller, claim, completion, () -> {
            var command = TransactionCommand.end(nowMillis(), claim, commits, newProtocol, newProducerId());
            propose(
                    caller,
                    command,
                    outcome -> outcome.then(applied -> new Outcome.Done<>(commits ? fencedIfLost(applied) : applied))
                            .complete(completion));
        });
    }

    /**
     * Flink repeats its last commit at every start. It tolerates a fenced producer, but not an unknown one. After a restore or a move of
     * the coordinator, no row may be left of the producer, so every unknown producer counts as fenced (ADR 99).
     */
    private TransactionOutcome fencedIfLost(TransactionOutcome outcome) {
        return outcome.status() == TransactionOutcome.Status.UNKNOWN_PRODUCER && mayHaveLostProducers.getAsBoolean()
                ? TransactionOutcome.rejected(TransactionOutcome.Status.FENCED)
                : outcome;
    }

    /** The result is {@code DONE} only if the transaction with this begin index was still open. */
    public void forceAbort(String transactionalId, long beginIndex, Consumer<Outcome<TransactionOutcome>> listener) {
        var command = TransactionCommand.forceAbort(nowMillis(), transactionalId, beginIndex, newProducerId());
        proposer.propose(command, TransactionOutcome.class, listener);
    }

    /** Aborts a transaction whose records retention must delete, unless it is decided. The future never fails. */
    CompletableFuture<Void> abortForDeletion(String transactionalId, long beginIndex) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        forceAbort(transactionalId, beginIndex, outcome -> {
            if (hasAborted(outcome)) {
                log.warn(
                        "aborted a Kafka transaction, because its records must be deleted transactionalId={}; commit sooner, or raise"
                                + " the retention, size limit or storage limit of its topics",
                        transactionalId);
            }
            ended.complete(null);
        });
        return ended;
    }

    private static boolean hasAborted(Outcome<TransactionOutcome> outcome) {
        return outcome instanceof Outcome.Done<TransactionOutcome> done
                && done.result().status() == TransactionOutcome.Status.DONE;
    }

    /** Aborts the transactions that have timed out. A timeout starts with the first call in a term that sees its transaction. */
    synchronized void abortExpired(long nowNanos) {
        LeadershipView.View view = leadership.view();
        if (!view.isLeader() || view.term() != deadlinesTerm) {
            deadlineNanosByBeginIndex.clear();
            deadlinesTerm = view.term();
        }
        if (!view.isLeader()) {
            return;
        }
        deadlineNanosByBeginIndex.keySet().retainAll(table.open().keySet());
        table.open().forEach((beginIndex, open) -> {
            long deadlineNanos = deadlineNanosByBeginIndex.computeIfAbsent(
                    beginIndex, first -> nowNanos + TimeUnit.MILLISECONDS.toNanos(open.timeoutMillis()));
            if (nowNanos - deadlineNanos >= 0
                    && table.branches().find(open.producerId()).isEmpty()) {
                deadlineNanosByBeginIndex.put(beginIndex, nowNanos + ABORT_RETRY_NANOS);
                forceAbort(open.transactionalId(), beginIndex, outcome -> {
                    if (hasAborted(outcome)) {
                        log.info(
                                "aborted a Kafka transaction that exceeded its timeout transactionalId={} timeoutMillis={}",
                                open.transactionalId(),
                                open.timeoutMillis());
                    }
                });
            }
        });
    }

    private void serve(Caller caller, Claim claim, PendingRequest request, Runnable action) {
        if (!leadership.view().isLeader() || !groups.isCoordinatingBrokerGroup()) {
            request.notLeader();
            return;
        }
        try {
            disabledReason().ifPresent(reason -> {
                throw new BrokerError(ErrorCode.UNSUPPORTED, reason);
            });
            topicAccess.authorizeTransactionalId(caller, claim.transactionalId());
        } catch (BrokerError error) {
            request.reject(error);
            return;
        }
        var _ = driver.awaitEnd(claim.transactionalId())
                .thenCompose(status -> {
                    if (status == TransactionOutcome.Status.PENDING) {
                        throw BrokerError.retryLater(
                                "the producer's last transaction waits for another broker group; see 'argosy txn list'");
                    }
                    return role.isCoordinator();
                })
                .thenAccept(isCoordinator -> {
                    if (!isCoordinator) {
                        request.notLeader();
                    } else if (request.isCancelled()) {
                        // A cancelled EndTxn of the old protocol could end the next transaction.
                        throw BrokerError.retryLater(
                                "the client gave up while the request waited for another broker group");
                    } else {
                        action.run();
                    }
                })
                .exceptionally(failure -> {
                    if (failure.getCause() instanceof BrokerError error) {
                        request.reject(error);
                    } else {
                        log.error("a step of a Kafka transaction has failed", failure);
                        request.outcomeUnknown();
                    }
                    return null;
                });
    }

    /**
     * Responds once the branches have ended, because an old client's next batch would otherwise enter the previous branch. Offsets are
     * charged separately, like those of an ordinary commit.
     */
    private void propose(Caller caller, TransactionCommand command, Consumer<Outcome<TransactionOutcome>> listener) {
        topicAccess.logWrites().chargeTransactionStep(caller.identity().user(), command.transactionalId());
        proposer.propose(command, TransactionOutcome.class, outcome -> {
            var ended = outcome.isDone()
                    ? driver.awaitEnd(command.transactionalId())
                    : CompletableFuture.completedFuture(TransactionOutcome.Status.DONE);
            var _ = ended.thenAccept(status -> listener.accept(
                    status == TransactionOutcome.Status.DONE
                            ? outcome
                            : new Outcome.Done<>(TransactionOutcome.rejected(TransactionOutcome.Status.PENDING))));
        });
    }

    private long nowMillis() {
        return clock.millis();
    }

    private long newProducerId() {
        return randomLongs.getAsLong() >>> 1;
    }
}
