package io.argosy.admin.change;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.proto.v1.RecallTimerRequest;

/** Cancels a delayed message. */
public record RecallDelayedMessage(String handle) implements ClusterChange {

    @Override
    public ChangeResult apply(AdminClient admin, BrokerGroupFanOut fanOut) {
        RecallTimerRequest request =
                RecallTimerRequest.newBuilder().setRecallHandle(handle).build();
        String id = admin.request(fanOut.issuingBrokerGroupOf(admin, handle), stub -> stub.recallTimer(request))
                .getMessageId();
        return new ChangeResult(
                "TimerRecalled", JsonDocuments.newObject().put("messageId", id), "recalled message " + id);
    }
}
