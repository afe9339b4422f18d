package io.argosy.wire.tls;

/** Whether a server requires the stronger form of TLS, or only prefers it. */
public enum TlsUse {
    /**
     * Also accepts clients without TLS, or peers without a CA-issued certificate. Peers without TLS are never accepted.
     */
    PREFERRED,
    /** Rejects clients without TLS, or peers without a CA-issued certificate if a CA is configured. */
    REQUIRED
}
