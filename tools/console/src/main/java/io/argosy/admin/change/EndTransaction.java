package io.argosy.admin.change;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.proto.v1.FinishTransactionRequest;

/** Commits or rolls back an open transaction. */
public record EndTransaction(String id, boolean commit) implements ClusterChange {

    @Override
    public ChangeResult apply(AdminClient admin, BrokerGroupFanOut fanOut) {
        FinishTransactionRequest request = FinishTransactionRequest.newBuilder()
                .setTransactionId(id)
                .setCommit(commit)
                .build();
        admin.request(fanOut.issuingBrokerGroupOf(admin, id), stub -> stub.finishTransaction(request));
        String state = commit ? "committed" : "rolled back";
        return new ChangeResult(
                "TransactionEnded",
                JsonDocuments.newObject().put("transactionId", id).put("state", state),
                state + " " + id);
    }
}
