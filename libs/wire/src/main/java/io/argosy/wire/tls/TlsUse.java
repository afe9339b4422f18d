package io.argosy.wire.tls;

/**
 * Whether a server requires or only prefers its TLS setting: TLS itself for clients, and a CA-issued certificate for
 * peers.
 */
public enum TlsUse {
    /**
     * Also accepts clients without TLS, or peers without a CA-issued certificate. Peers without TLS are never accepted.
     */
    PREFERRED,
    /** Rejects clients without TLS, or peers without a CA-issued certificate if a CA is configured. */
    REQUIRED
}
