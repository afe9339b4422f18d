package io.argosy.raft.core;

/**
 * Thrown when a Raft safety invariant is violated. The replica must stop, because a stopped replica is safer than an
 * incorrect one. The message contains the evidence. Code must never catch this exception and continue.
 */
public final class InvariantViolation extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public InvariantViolation(String evidence) {
        super(evidence);
    }
}
