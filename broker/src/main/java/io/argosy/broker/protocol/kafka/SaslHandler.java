package io.argosy.broker.protocol.kafka;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.access.AccessAuditor;
import io.argosy.broker.leader.access.ClientAuthorizer;
import io.argosy.wire.access.AccessTable;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.name.HostPortFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/**
 * Handles SaslHandshake and SaslAuthenticate. A connection has one attempt to log in. A wrong secret fails in every access
 * mode, because a SCRAM client accepts only a server that proves the same secret. {@link KafkaLogin} checks a session
 * continuously, so only a session with a token has a lifetime, within which the client logs in again (KIP-368).
 */
final class SaslHandler {
    private static final String PLAIN = "PLAIN";
    private static final String OAUTHBEARER = "OAUTHBEARER";

    /** Slows down guessing, and hides how long the check has taken. */
    private static final long FAILURE_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Exceeds the longest user name, so a truncated name matches no user. */
    private static final int USER_CHARS_MAX = 128;

    private final Map<String, BiFunction<ByteString, AccessTable, SaslStep>> mechanisms = new TreeMap<>();

    SaslHandler() {
        mechanisms.put(PLAIN, (token, users) -> SaslStep.ofPlain(token));
        mechanisms.put(OAUTHBEARER, (token, users) -> SaslStep.ofOAuthBearer(token));
        mechanisms.put("SCRAM-SHA-256", new ScramMechanism(256)::begin);
        mechanisms.put("SCRAM-SHA-512", new ScramMechanism(512)::begin);
    }

    void handshake(SaslHandshake.Request request, KafkaCall<SaslHandshake.Response> call) {
        KafkaLogin login = call.owner.login;
        if (!login.mayBegin() && !(login.mayRenew() && request.mechanism().equals(OAUTHBEARER))) {
            call.respond(new SaslHandshake.Response(illegalState(call), List.of()));
            return;
        }
        ClientAuthorizer authorizer = call.owner.protocol.users.authorizer();
        boolean hasIssuers = authorizer.tokens().hasIssuers();
        List<String> offered = mechanisms.keySet().stream()
                .filter(name -> name.startsWith("SCRAM") || login.isSecureChannel())
                .filter(name -> !name.equals(OAUTHBEARER) || hasIssuers)
                .toList();
        KafkaError error = KafkaError.NONE;
        if (offered.contains(request.mechanism())) {
            var mechanism = Objects.requireNonNull(mechanisms.get(request.mechanism()));
            login.expectToken(
                    token -> mechanism.apply(token, authorizer.table()), /* rawTokens= */ call.version() == 0);
        } else {
            error = call.rejected(
                    KafkaError.UNSUPPORTED_SASL_MECHANISM,
                    request.mechanism().equals(OAUTHBEARER)
                            ? "OAUTHBEARER needs TLS, and an issuer from 'argosy cluster oidc add'"
                            : "use SCRAM-SHA-256, SCRAM-SHA-512, or PLAIN with TLS, instead of " + request.mechanism());
            call.owner.stopRequests();
        }
        call.respond(new SaslHandshake.Response(error, offered));
    }

    void authenticate(SaslAuthenticate.Request request, KafkaCall<SaslAuthenticate.Response> call) {
        KafkaLogin login = call.owner.login;
        if (login.isPending() && login.mayBegin()) {
            call.closeConnection("a login must begin with SaslHandshake");
            return;
        }
        if (!(login.state() instanceof KafkaLogin.Exchanging exchange)) {
            call.respond(
                    new SaslAuthenticate.Response(illegalState(call), "no login is in progress", ByteString.EMPTY, 0));
            return;
        }
        Attempt attempt = new Attempt(call, exchange.rawTokens(), call.owner.protocol.users.authorizer());
        SaslStep step = exchange.next().apply(request.authBytes());
        switch (step) {
            case SaslStep.Challenge challenge -> {
                login.expectToken(challenge.next(), exchange.rawTokens());
                attempt.send(challenge.token(), 0);
            }
            case SaslStep.Proof proof -> call.execute(() -> attempt.verify(proof));
            case SaslStep.StoredProof proof -> call.execute(() -> attempt.verify(proof));
            case SaslStep.Bearer bearer -> call.execute(() -> attempt.verify(bearer));
            case SaslStep.Invalid invalid -> attempt.fail("", invalid.reason());
        }
    }

    private static KafkaError illegalState(KafkaCall<?> call) {
        if (call.owner.login.isPending()) {
            call.owner.stopRequests();
        }
        return call.rejected(
                KafkaError.ILLEGAL_SASL_STATE,
                "a connection must log in once, with a handshake, and before other requests");
    }

    private record Attempt(KafkaCall<SaslAuthenticate.Response> call, boolean rawTokens, ClientAuthorizer authorizer) {
        void verify(SaslStep.Proof proof) {
            String user = KafkaRequestReporter.printable(proof.user(), USER_CHARS_MAX);
            List<byte[]> matching = new ArrayList<>();
            AuthenticationResult identity = authorizer
                    .table()
                    .identifyBySecret(user, secret -> proof.matches().test(secret) && matching.add(secret));
            conclude(user, identity, () -> {
                call.owner.login.complete(user, matching.get(0));
                send(proof.lastToken().apply(matching.get(0)), 0);
            });
        }

        void verify(SaslStep.StoredProof proof) {
            AuthenticationResult identity = authorizer
                    .table()
                    .identifyByScram(proof.user(), current -> proof.isValid() && current.equals(proof.credential()));
            conclude(proof.user(), identity, () -> {
                call.owner.login.complete(proof.user(), proof.credential());
                send(proof.lastToken(), 0);
            });
        }

        private void conclude(String user, AuthenticationResult identity, Runnable onSuccess) {
            String host = HostPortFormat.host(call.context().address());
            if (identity.isAuthenticated()) {
                auditor().failedLogins().onSuccess(host, user);
                onSuccess.run();
            } else if (identity.isUnknownKey()) {
                fail(user, auditor().failedLogins().onFailure(host, user).orElse(identity.failureReason()));
            } else {
                fail(user, identity.failureReason());
            }
        }

        /** Waits for a new signing key, because clients treat a failed login as fatal. */
        void verify(SaslStep.Bearer bearer) {
            var _ = authorizer
                    .tokens()
                    .identifyWithNewKeys(bearer.authorization(), bearer.user())
                    .thenAccept(identity -> finish(bearer, identity))
                    .exceptionally(failure -> {
                        call.fail(failure);
                        return null;
                    });
        }

        private void finish(SaslStep.Bearer bearer, AuthenticationResult identity) {
            if (identity.isRetriable()) {
                call.closeConnection(identity.failureReason());
            } else if (!identity.isAuthenticated()) {
                fail("", identity.failureReason());
            } else if (!call.owner.login.completeWithToken(identity.user(), bearer.authorization())) {
                // On a new connection the same token is valid.
                call.closeConnection("the new token logs in as another user, '" + identity.user() + "'");
            } else {
                // A lifetime of 0 would mean that the session never ends.
                send(
                        ByteString.EMPTY,
                        Math.max(
                                1,
                                authorizer
                                        .tokens()
                                        .remainingMillis(identity.token().orElseThrow())));
            }
        }

        void send(ByteString token, long sessionLifetimeMillis) {
            if (rawTokens) {
                call.respondWithoutHeader(token);
            } else {
                call.respond(new SaslAuthenticate.Response(KafkaError.NONE, null, token, sessionLifetimeMillis));
            }
        }

        void fail(String user, String reason) {
            auditor().recordFailedLogin(call.context().address(), user, reason);
            KafkaError error = call.rejected(KafkaError.SASL_AUTHENTICATION_FAILED, reason);
            call.executeAfter(Math.max(0, FAILURE_DELAY_NANOS - call.elapsedNanos()), () -> {
                call.owner.stopRequests();
                if (rawTokens) {
                    call.endWithoutResponse();
                } else {
                    call.respond(new SaslAuthenticate.Response(error, reason, ByteString.EMPTY, 0));
                }
            });
        }

        private AccessAuditor auditor() {
            return authorizer.missingPermissionTracker().auditor();
        }
    }
}
