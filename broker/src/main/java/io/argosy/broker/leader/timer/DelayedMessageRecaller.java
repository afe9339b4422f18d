package io.argosy.broker.leader.timer;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.DelayedRecallApi;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.LogWriteMeter;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.state.pending.PendingMessageTable.CancelResult;
import java.time.InstantSource;

/**
 * Recalls (cancels) delayed messages at the leader. If a recall races with the delivery, whichever is first in the log
 * wins.
 */
public record DelayedMessageRecaller(
        CommandProposer proposer,
        RecallProposer recalls,
        TopicAccessChecker topicAccess,
        DelayedMessageAdmission delayedMessageAdmission,
        InstantSource clock)
        implements DelayedRecallApi {

    @Override
    public void recall(Caller caller, String recallHandle, Completion<String> completion) {
        RecallHandle known = RecallHandle.decode(recallHandle)
                .orElseThrow(() -> new BrokerError(ErrorCode.BAD_REQUEST, "invalid recall handle"));
        if (!known.brokerGroup().equals(delayedMessageAdmission.brokerGroup())) {
            throw new BrokerError(
                    ErrorCode.BAD_REQUEST,
                    "the message is stored in broker group " + known.brokerGroup() + ", but this is "
                            + delayedMessageAdmission.brokerGroup());
        }
        topicAccess.requirePublish(caller, known.topicId());
        long ticket = delayedMessageAdmission
                .pendingTable()
                .ticketNumbering()
                .fromClientTicket(known.delayedMessageTicket())
                .orElseThrow(() -> new BrokerError(ErrorCode.NOT_FOUND, RecallHandle.MISSING_AFTER_RESTORE_TEXT));
        if (!hasTopic(known)) {
            // No permission was checked, so nothing may be written. A deposed leader could lack the topic.
            var _ = proposer.confirmLeadership().whenComplete((index, failure) -> {
                if (failure != null || hasTopic(known)) {
                    completion.notLeader();
                } else {
                    respond(completion, known, CancelResult.GONE, clock.millis());
                }
            });
            return;
        }
        recalls.recall(known.topicId(), ticket, outcome -> {
            if (outcome instanceof CommandProposer.Outcome.Done<CancelResult> done) {
                if (done.result() != CancelResult.DONE) {
                    topicAccess
                            .logWrites()
                            .charge(caller.identity().user(), LogWriteMeter.Kind.PROGRESS, LogWriteMeter.ENTRY_BYTES);
                }
                respond(completion, known, done.result(), clock.millis());
            } else {
                outcome.failRequest(completion);
            }
        });
    }

    private boolean hasTopic(RecallHandle handle) {
        return topicAccess.topics().topicIncludingDeleted(handle.topicId()).isPresent();
    }

    private static void respond(
            Completion<String> completion, RecallHandle handle, CancelResult withdrawal, long nowMillis) {
        switch (withdrawal) {
            case DONE, AGAIN -> completion.complete(handle.messageId());
            case GONE, COMMITTED ->
                completion.reject(ErrorCode.NOT_FOUND, handle.messageNotPendingErrorText(nowMillis));
            case OTHER_TOPIC ->
                completion.reject(
                        ErrorCode.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE, "the message belongs to another topic");
        }
    }
}
