package io.argosy.client;

/**
 * Answers transaction status checks. The cluster sends a check when it has received no commit or rollback, for example
 * because the producer crashed or the request was lost.
 *
 * <p>Any running producer of the topic may be asked, even about another process's transaction. The answer must
 * therefore come from shared state, such as the application's database. The checker is called concurrently on the
 * producer's own threads, and may block.
 */
@FunctionalInterface
public interface TransactionChecker {

    /**
     * Returns the outcome of a transaction. An exception counts as {@link TransactionDecision#UNKNOWN}.
     *
     * @param message the transaction's half message, as it was sent
     */
    TransactionDecision check(ReceivedMessage message) throws Exception;
}
