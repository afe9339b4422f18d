package io.argosy.wire.auth;

/**
 * The connections on which a proof of the cluster secret is valid. Anyone on the network can see or request the proofs of a
 * plaintext connection, so they must be valid neither inside TLS nor at another server.
 *
 * @param prefix the start of the HMAC's input
 */
record ProofScope(String prefix) {

    static final ProofScope TLS = new ProofScope("");

    static ProofScope plaintextTo(String serverName) {
        return new ProofScope("plaintext to " + serverName + '\n');
    }
}
