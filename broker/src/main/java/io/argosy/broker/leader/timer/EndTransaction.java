package io.argosy.broker.leader.timer;

import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Caller;
import io.argosy.broker.leader.core.TopicUse;
import io.argosy.broker.leader.timer.TransactionEnds.Ended;
import io.argosy.broker.protocol.rocketmq.LeaderCall;
import io.argosy.broker.protocol.rocketmq.ResponseSink;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.EndTransactionRequest;
import io.argosy.proto.v2.EndTransactionResponse;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.TransactionResolution;
import io.argosy.wire.protocol.Statuses;
import java.util.Optional;
import java.util.function.Consumer;

/** EndTransaction at the leader: {@link TransactionEnds} in the words of the protocol. */
public record EndTransaction(TransactionEnds ends, TopicUse uses)
        implements LeaderCall.OfRequest<EndTransactionRequest> {

    @Override
    public void handle(CallContext context, EndTransactionRequest asked, ResponseSink sink) {
        end(context, asked, ended -> {
            switch (ended) {
                case NOT_LEADER -> sink.notLeader();
                case OUTCOME_UNKNOWN -> sink.outcomeUnknown();
                case DONE, OPPOSITE, UNKNOWN_TRANSACTION, ELSEWHERE, BUSY, UNREADABLE -> answer(sink, status(ended));
            }
        });
    }

    /** Answers at once if there is nothing to decide. */
    void end(Caller caller, EndTransactionRequest asked, Consumer<Ended> answer) {
        if (asked.getResolution() != TransactionResolution.COMMIT
                && asked.getResolution() != TransactionResolution.ROLLBACK) {
            answer.accept(Ended.DONE); // Its producer does not know yet: it is asked again.
            return;
        }
        Optional<RecallHandle> id = RecallHandle.decode(asked.getTransactionId());
        if (id.isEmpty()) {
            answer.accept(Ended.UNKNOWN_TRANSACTION);
            return;
        }
        uses.mayEnd(caller, id.get().topicId());
        ends.end(id.get(), asked.getResolution() == TransactionResolution.COMMIT, answer);
    }

    /** Of those outcomes that a leader can answer with. */
    static Status status(Ended ended) {
        return switch (ended) {
            case DONE -> Statuses.OK;
            case OPPOSITE ->
                Statuses.of(Code.INVALID_TRANSACTION_ID, "the transaction has already ended with the opposite outcome");
            case UNKNOWN_TRANSACTION ->
                Statuses.of(Code.INVALID_TRANSACTION_ID, "the transaction ended long ago, or never began");
            case ELSEWHERE ->
                Statuses.of(Code.INVALID_TRANSACTION_ID, "the transaction belongs to another broker group");
            case UNREADABLE ->
                Statuses.of(Code.TOO_MANY_REQUESTS, "the leader cannot read the half message now; try again");
            case BUSY, NOT_LEADER, OUTCOME_UNKNOWN ->
                Statuses.of(Code.TOO_MANY_REQUESTS, "the log accepts no entries now");
        };
    }

    private static void answer(ResponseSink sink, Status status) {
        sink.next(EndTransactionResponse.newBuilder().setStatus(status).build().toByteString());
        sink.complete();
    }
}
