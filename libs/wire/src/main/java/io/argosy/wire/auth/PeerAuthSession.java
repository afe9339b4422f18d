package io.argosy.wire.auth;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** The authentication state of one inbound connection. Synchronized, because its calls can overlap. */
final class PeerAuthSession {

    final ProofScope scope;

    /** The action that closes this session's connection. */
    private final Runnable closeAction;

    /**
     * The action to run once the caller has authenticated. It removes the limits on lifetime and received bytes that
     * apply to unauthenticated connections.
     */
    private final Runnable onAuthenticated;

    private Optional<Challenge> challenge = Optional.empty();
    private volatile Optional<Proof> proof = Optional.empty();

    /** The values over which the caller must compute an HMAC with the cluster secret to finish authentication. */
    record Challenge(ProofScope scope, ByteString clientNonce, ByteString serverNonce, String principal) {}

    /**
     * The caller's response to the authentication challenge, kept so that it can be verified again when the cluster
     * secret changes.
     *
     * @param proofs one HMAC for each cluster secret that the caller has
     */
    record Proof(Challenge challenge, List<ByteString> proofs) {}

    PeerAuthSession(ProofScope scope, Runnable closeAction, Runnable onAuthenticated) {
        this.scope = scope;
        this.closeAction = closeAction;
        this.onAuthenticated = onAuthenticated;
    }

    void notifyAuthenticated() {
        onAuthenticated.run();
    }

    synchronized void setChallenge(Challenge begun) {
        challenge = Optional.of(begun);
    }

    /** Removes and returns the pending challenge, so that each challenge is answered at most once. */
    synchronized Optional<Challenge> takeChallenge() {
        Optional<Challenge> taken = challenge;
        challenge = Optional.empty();
        return taken;
    }

    /** Returns whether the caller received a challenge and has not answered it. */
    synchronized boolean hasUnansweredChallenge() {
        return challenge.isPresent() && proof.isEmpty();
    }

    void markAuthenticated(Proof given) {
        proof = Optional.of(given);
    }

    Optional<String> principal() {
        return proof.map(given -> given.challenge.principal);
    }

    /**
     * Closes an authenticated connection if the predicate rejects the caller's challenge response, for example because
     * a rotation has removed the secret that the caller used.
     */
    void closeUnlessProofValid(Predicate<Proof> counts) {
        if (proof.filter(counts.negate()).isPresent()) {
            closeAction.run();
        }
    }
}
