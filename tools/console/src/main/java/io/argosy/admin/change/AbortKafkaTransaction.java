package io.argosy.admin.change;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.proto.v1.FinishTransactionRequest;

/**
 * Aborts the open transaction of a Kafka producer.
 *
 * @param beginIndex selects one transaction of the ID; 0 for whichever is open
 */
public record AbortKafkaTransaction(String transactionalId, long beginIndex) implements ClusterChange {

    public AbortKafkaTransaction {
        CommandFailure.throwUsageErrorIf(transactionalId.isEmpty(), "the transactional ID must not be empty");
        CommandFailure.throwUsageErrorIf(beginIndex < 0, "--begin-index must not be negative");
    }

    @Override
    public ChangeResult apply(AdminClient admin, BrokerGroupFanOut fanOut) {
        FinishTransactionRequest request = FinishTransactionRequest.newBuilder()
                .setTransactionalId(transactionalId)
                .setBeginIndex(beginIndex)
                .build();
        var done = fanOut.sendChange(admin, fanOut.groups(admin), stub -> stub.finishTransaction(request));
        return new ChangeResult(
                "TransactionAborted",
                JsonDocuments.newObject()
                        .put("transactionalId", transactionalId)
                        .put("brokerGroup", BrokerGroupFanOut.formatGroupNames(done)),
                "aborted the Kafka transaction of " + ControlCharEscaper.escape(transactionalId));
    }
}
