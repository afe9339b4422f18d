package io.argosy.client;

import java.util.concurrent.CompletableFuture;

/**
 * An open transaction with one half message, which is stored but invisible to consumers until {@link #commit}.
 * Thread-safe.
 *
 * <p>The first decision is final. Repeating it is safe, and the opposite decision is rejected. If no decision arrives
 * within some seconds, the cluster asks a {@link TransactionChecker}.
 */
public final class Transaction {

    private final RecallAndTransactionRpcs rpcs;
    private final SendReceipt receipt;

    Transaction(RecallAndTransactionRpcs rpcs, SendReceipt receipt) {
        this.rpcs = rpcs;
        this.receipt = receipt;
    }

    /** Returns the send receipt of this transaction's message. */
    public SendReceipt receipt() {
        return receipt;
    }

    /**
     * Commits the transaction, which makes the message visible to consumers. Blocks until the cluster confirms.
     *
     * @throws ArgosyException.Refused if the transaction was rolled back, or ended so long ago that it is forgotten
     */
    public void commit() {
        ArgosyClient.await(commitAsync());
    }

    /**
     * Rolls the transaction back, so that the message is never delivered. Blocks until the cluster confirms.
     *
     * @throws ArgosyException.Refused if the transaction was committed, or ended so long ago that it is forgotten
     */
    public void rollback() {
        ArgosyClient.await(rollbackAsync());
    }

    /** Like {@link #commit}, but does not block. Actions chained to the future must not block either. */
    public CompletableFuture<Void> commitAsync() {
        return rpcs.endTransaction(receipt, TransactionDecision.COMMIT);
    }

    /** Like {@link #rollback}, but does not block. Actions chained to the future must not block either. */
    public CompletableFuture<Void> rollbackAsync() {
        return rpcs.endTransaction(receipt, TransactionDecision.ROLLBACK);
    }
}
