package io.argosy.client;

/** The outcome of a transaction, as reported by a {@link TransactionChecker}. */
public enum TransactionDecision {
    /** The local transaction committed, so the message is delivered to consumers. */
    COMMIT,
    /** The local transaction did not commit and never will, so the message is not delivered. */
    ROLLBACK,
    /** The outcome is not known yet. The cluster checks again later. */
    UNKNOWN
}
