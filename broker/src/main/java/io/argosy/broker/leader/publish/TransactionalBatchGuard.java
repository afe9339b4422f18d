package io.argosy.broker.leader.publish;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.ProducerTransactionApi;
import io.argosy.broker.api.RecordBatchPublisher.Result;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.transaction.BranchParticipant;
import io.argosy.broker.leader.transaction.BranchRouter;
import io.argosy.broker.state.records.RecordBatchOutcome;
import io.argosy.broker.state.transaction.ProducerTransactionTable;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.broker.state.transaction.TransactionCommand.Claim;
import io.argosy.broker.state.transaction.TransactionOutcome.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/**
 * Checks that a transactional batch belongs to the transactional ID of its request. The applier knows only the producer ID, which
 * every consumer can read. Thread-safe; may block on the state store.
 */
public record TransactionalBatchGuard(
        CommandProposer proposer,
        ProducerTransactionTable table,
        TopicAccessChecker access,
        BranchParticipant participant,
        Executor workers) {

    /** How a batch can proceed. */
    enum Admission {
        REJECTED,
        OPEN,
        /** The producer is the current one, but has no open transaction. */
        NOT_OPEN
    }

    /** Does not block. See {@link io.argosy.broker.api.RecordBatchPublisher#joinTransaction}. */
    CompletableFuture<Status> join(Caller caller, Claim claim, boolean begins) {
        BranchRouter router = participant.router();
        if (table.isOpen(claim) || router.isCoordinator() || !router.isEnabled()) {
            return CompletableFuture.completedFuture(Status.DONE);
        }
        try {
            access.authorizeTransactionalId(caller, claim.transactionalId());
        } catch (BrokerError error) {
            return CompletableFuture.completedFuture(Status.DONE); // Publishing rejects each batch with this error.
        }
        access.logWrites().chargeTransactionStep(caller.identity().user(), claim.transactionalId());
        return participant.join(claim, begins);
    }

    /** Ends the request unless the batch may be proposed. */
    Admission admit(Caller caller, Claim claim, String topic, Completion<Result> completion) {
        try {
            if (claim.transactionalId().isEmpty()) {
                throw new BrokerError(
                        ErrorCode.INVALID_TRANSACTION_ID,
                        "the batch is transactional, but its request has no transactional ID");
            }
            access.authorizeTransactionalId(caller, claim.transactionalId());
        } catch (BrokerError error) {
            completion.reject(error);
            return Admission.REJECTED;
        }
        if (table.isOpen(claim)) {
            return Admission.OPEN;
        }
        if (causeOfRejection(claim) == Status.NOT_OPEN) {
            return Admission.NOT_OPEN;
        }
        // These errors are fatal, and neither a deposed leader nor a former coordinator knows the latest producer.
        BranchRouter router = participant.router();
        var _ = proposer.confirmLeadership()
                .thenCompose(index -> router.confirmCoordinator())
                .whenCompleteAsync(
                        (isCoordinator, failure) -> {
                            if (failure != null) {
                                completion.notLeader();
                            } else if (!isCoordinator && !router.isEnabled()) {
                                completion.reject(ProducerTransactionApi.foreignTopicError(topic, router.ownName()));
                            } else {
                                completion.complete(new Result(
                                        RecordBatchOutcome.rejected(RecordBatchOutcome.Status.NO_TRANSACTION),
                                        -1,
                                        isCoordinator ? causeOfRejection(claim) : Status.PENDING,
                                        -1));
                            }
                        },
                        workers);
        return Admission.REJECTED;
    }

    /** Returns why the producer has no open transaction. A participant learns that when the client retries. */
    Status causeOfRejection(Claim claim) {
        if (!participant.router().isCoordinator()) {
            return Status.PENDING;
        }
        return table.find(claim.transactionalId())
                .map(known -> known.isCurrent(claim.producerId(), claim.epoch())
                        ? Status.NOT_OPEN
                        : known.rejectionOf(claim.producerId(), claim.epoch()))
                .orElse(Status.UNKNOWN_PRODUCER);
    }

    /** Proposes BEGIN ahead of the caller's next batches. If it fails, the applier rejects them. */
    void begin(Caller caller, Claim claim, long nowMillis, BooleanSupplier isAbandoned) {
        access.logWrites().chargeTransactionStep(caller.identity().user(), claim.transactionalId());
        proposer.proposeInOrder(
                TransactionCommand.begin(nowMillis, claim).encode(), Object.class, isAbandoned, outcome -> {});
    }
}
