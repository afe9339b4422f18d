package io.argosy.admin.change;

import io.argosy.admin.AdminClient;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.format.Json;
import io.argosy.proto.v1.RecallTimerRequest;

/** Cancels a delayed message. */
public record RecallTimer(String handle) implements Change {

    @Override
    public ChangeResult apply(AdminClient admin, EachBrokerGroup each) {
        RecallTimerRequest request =
                RecallTimerRequest.newBuilder().setRecallHandle(handle).build();
        String id = admin.ask(each.issuerOf(admin, handle), stub -> stub.recallTimer(request))
                .getMessageId();
        return new ChangeResult("TimerRecalled", Json.object().put("messageId", id), "recalled message " + id);
    }
}
