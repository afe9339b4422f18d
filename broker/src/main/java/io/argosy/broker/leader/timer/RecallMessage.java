package io.argosy.broker.leader.timer;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.Proposals;
import io.argosy.broker.leader.core.TopicUse;
import io.argosy.broker.protocol.rocketmq.LeaderCall;
import io.argosy.broker.protocol.rocketmq.ResponseSink;
import io.argosy.broker.state.command.Withdraw;
import io.argosy.broker.state.pending.WaitingMessages.Withdrawal;
import io.argosy.proto.v2.RecallMessageRequest;
import io.argosy.proto.v2.RecallMessageResponse;
import io.argosy.wire.protocol.Statuses;
import java.time.InstantSource;

/**
 * RecallMessage at the leader: a message that waits for its time is never delivered, or it was already. The log decides
 * which of the two. May be repeated.
 */
public record RecallMessage(Proposals proposals, TopicUse uses, Delays delays, InstantSource clock)
        implements LeaderCall.OfRequest<RecallMessageRequest> {

    @Override
    public void handle(CallContext context, RecallMessageRequest request, ResponseSink sink) {
        RecallHandle known = RecallHandle.decode(request.getRecallHandle())
                .orElseThrow(() -> new BrokerError(ErrorCode.BAD_REQUEST, "invalid recall handle"));
        if (!known.brokerGroup().equals(delays.brokerGroup())) {
            throw new BrokerError(
                    ErrorCode.BAD_REQUEST,
                    "the message is stored in broker group " + known.brokerGroup() + ", but this is "
                            + delays.brokerGroup());
        }
        uses.mayEnd(context, known.topicId());
        Withdraw command = new Withdraw(clock.millis(), known.ticket(), known.topicId());
        proposals.propose(command, Withdrawal.class, outcome -> {
            if (outcome instanceof Proposals.Outcome.Done<Withdrawal> done) {
                answer(sink, known, done.result(), clock.millis());
            } else {
                outcome.end(sink);
            }
        });
    }

    private static void answer(ResponseSink sink, RecallHandle handle, Withdrawal withdrawal, long nowMillis) {
        switch (withdrawal) {
            case DONE, AGAIN -> {
                sink.next(RecallMessageResponse.newBuilder()
                        .setStatus(Statuses.OK)
                        .setMessageId(handle.messageId())
                        .build()
                        .toByteString());
                sink.complete();
            }
            case GONE, COMMITTED -> sink.reject(ErrorCode.NOT_FOUND, handle.fate(nowMillis));
            case OTHER_TOPIC ->
                sink.reject(ErrorCode.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE, "the message belongs to another topic");
        }
    }
}
