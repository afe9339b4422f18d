package io.argosy.broker.leader.transaction;

import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.TransactionalProducer;
import java.util.concurrent.CompletableFuture;

/** Aborts the Kafka transactions whose records retention must delete. A decided transaction keeps its outcome. No method blocks. */
public interface TransactionAborter {

    /** Aborts a transaction that this broker group coordinates. The future never fails. */
    CompletableFuture<Void> abort(TransactionalProducer open);

    /** Asks a branch's coordinator once to abort its transaction. The branch ends when the coordinator sends its decision. */
    void requestAbort(BranchCommand branch);
}
