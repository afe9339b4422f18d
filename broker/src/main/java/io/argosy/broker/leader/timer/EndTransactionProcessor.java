package io.argosy.broker.leader.timer;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.EndTransactionApi;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.timer.TransactionResolver.EndResult;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

/**
 * Handles a producer's request to commit or roll back transactions, at the leader. It checks the permissions, passes
 * each transaction to {@link TransactionResolver} and collects the outcomes.
 *
 * <p>A transaction's stored message may be unreadable for a long time. Only that commit then fails, so that it does not
 * hold up the others. The whole request fails if all of its messages are unreadable.
 */
public record EndTransactionProcessor(TransactionResolver resolver, TopicAccessChecker topicAccess)
        implements EndTransactionApi {

    private static final int TRANSACTIONS_MAX = 10_000;

    @Override
    public void end(Caller caller, EndRequest request, Completion<List<Optional<BrokerError>>> completion) {
        List<TicketRange> ranges = request.ranges();
        long count = request.transactionEnds().size();
        for (TicketRange range : ranges) {
            count += Integer.toUnsignedLong(range.count());
        }
        if (count == 0 || count > TRANSACTIONS_MAX) {
            throw new BrokerError(
                    ErrorCode.BAD_REQUEST,
                    count + " transactions in one request; 1 to " + TRANSACTIONS_MAX + " are allowed");
        }
        if (!ranges.isEmpty()
                && (!request.transactionEnds().isEmpty() || ranges.stream().anyMatch(range -> range.count() == 0))) {
            throw new BrokerError(
                    ErrorCode.BAD_REQUEST,
                    "a request must contain either ends or runs, and each run must contain tickets");
        }
        // The results may be stored by different threads. Each thread then updates an atomic counter, so the last
        // thread sees all results.
        EndResult[] results = new EndResult[(int) count];
        AtomicInteger open = new AtomicInteger(results.length);
        ObjIntConsumer<EndResult> collect = (ended, number) -> {
            results[number] = ended;
            if (open.decrementAndGet() == 0) {
                complete(completion, Arrays.asList(results));
            }
        };
        for (int i = 0; i < request.transactionEnds().size(); i++) {
            int number = i;
            endTransaction(caller, request.transactionEnds().get(i), ended -> collect.accept(ended, number));
        }
        ranges.stream()
                .mapToInt(TicketRange::topicId)
                .distinct()
                .forEach(topicId -> topicAccess.requirePublish(caller, topicId));
        int before = 0;
        for (TicketRange range : ranges) {
            int first = before;
            resolver.resolve(request.brokerGroup(), range, (ended, number) -> collect.accept(ended, first + number));
            before += range.count();
        }
    }

    private void endTransaction(Caller caller, TransactionEnd end, Consumer<EndResult> listener) {
        if (end.resolution() == Resolution.UNKNOWN) {
            listener.accept(EndResult.DONE);
            return;
        }
        Optional<RecallHandle> id = RecallHandle.decode(end.transactionId());
        if (id.isEmpty()) {
            listener.accept(EndResult.UNKNOWN_TRANSACTION);
            return;
        }
        topicAccess.requirePublish(caller, id.get().topicId());
        resolver.resolve(id.get(), end.resolution() == Resolution.COMMIT, listener);
    }

    private static void complete(Completion<List<Optional<BrokerError>>> completion, List<EndResult> results) {
        Set<EndResult> kinds = EnumSet.copyOf(results);
        if (kinds.contains(EndResult.NOT_LEADER)) {
            completion.notLeader();
        } else if (kinds.contains(EndResult.OUTCOME_UNKNOWN)) {
            completion.outcomeUnknown();
        } else if (kinds.contains(EndResult.BUSY)) {
            completion.reject(error(EndResult.BUSY).orElseThrow());
        } else if (kinds.equals(EnumSet.of(EndResult.UNREADABLE))) {
            completion.reject(error(EndResult.UNREADABLE).orElseThrow());
        } else {
            completion.complete(
                    results.stream().map(EndTransactionProcessor::error).toList());
        }
    }

    private static Optional<BrokerError> error(EndResult ended) {
        return switch (ended) {
            case DONE -> Optional.empty();
            case CONFLICTING_OUTCOME -> invalidIdError("the transaction has already ended with the opposite outcome");
            case UNKNOWN_TRANSACTION -> invalidIdError("the transaction ended long ago, or never began");
            case OTHER_BROKER_GROUP -> invalidIdError("the transaction belongs to another broker group");
            case UNREADABLE ->
                Optional.of(BrokerError.retryLater("the leader cannot read the half message now; try again"));
            case BUSY, NOT_LEADER, OUTCOME_UNKNOWN ->
                Optional.of(BrokerError.retryLater("the log accepts no entries now"));
        };
    }

    private static Optional<BrokerError> invalidIdError(String reason) {
        return Optional.of(new BrokerError(ErrorCode.INVALID_TRANSACTION_ID, reason));
    }
}
