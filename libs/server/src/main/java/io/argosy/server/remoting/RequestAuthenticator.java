package io.argosy.server.remoting;

import com.google.protobuf.ByteString;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientConnection;
import io.argosy.wire.access.AuthenticationResult;
import io.grpc.Metadata;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Checks the signature of a remoting request and determines its user. Runs on the connection's thread.
 *
 * <p>To slow down guessing, the response to a request signed with a wrong secret is delayed. During the delay, all
 * signatures on that connection count as wrong, so a client that does not wait for responses cannot guess faster. Other
 * connections are not affected, so an attacker cannot lock a user out.
 */
final class RequestAuthenticator {

    private static final String ACCESS_KEY_FIELD = "AccessKey";
    private static final String SIGNATURE_FIELD = "Signature";

    /** A header field of message searches that RocketMQ's Java clients up to 4.9.3 send but do not sign. */
    private static final String UNIQUE_KEY_QUERY_FIELD = "_UNIQUE_KEY_QUERY";

    private static final long WRONG_SECRET_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The connections whose rejection for a wrong signature is being delayed, to slow down secret guessing. */
    private final Set<RemotingConnection> throttledConnections = ConcurrentHashMap.newKeySet();

    private final RemotingAccessControl accessControl;
    private final RemotingRequestAuditor audit;
    private final InstantSource clock;

    RequestAuthenticator(RemotingAccessControl accessControl, InstantSource clock) {
        this.accessControl = accessControl;
        this.audit = new RemotingRequestAuditor(accessControl.auditLog());
        this.clock = clock;
    }

    /**
     * Authenticates the request and sets its user, or else sends a rejection.
     *
     * @param operatorCode whether this is an admin request, whose access key is checked even while access control is
     *     off
     * @return false if the request was rejected
     */
    boolean authenticate(RemotingRequest request, boolean operatorCode) {
        ClientConnection connection = request.connection.client();
        Optional<String> keptOut =
                accessControl.remoteClientRejectionReason(() -> identifySigner(request, true), connection);
        if (keptOut.isPresent()) {
            rejectLogin(request, keptOut.get());
            return false;
        }
        AuthenticationResult identity = identifySigner(request, operatorCode);
        if (!identity.isAuthenticated() && !identity.equals(AuthenticationResult.NONE)) {
            rejectLogin(request, identity.failureReason());
            return false;
        }
        request.user = identity.isAuthenticated() ? identity.user() : connection.user();
        // Record since when the credential is known to be valid, for revocation checks. That is now for an access key,
        // and the time of issue for a certificate.
        request.credentialValidSinceMillis =
                identity.isAuthenticated() ? clock.millis() : connection.certificateIssuedMillis();
        if (!accessControl.isUserAllowed(request.user)) {
            request.respond(
                    RemotingResponseCode.NO_PERMISSION,
                    "this client needs a valid access key: " + identity.failureReason());
            return false;
        }
        if (operatorCode && accessControl.isAdminDisabled(request.user)) {
            rejectAdminRequest(request);
            return false;
        }
        if (identity.isAuthenticated()) {
            request.connection.onAuthenticated(identity.user());
        }
        return true;
    }

    /** Returns whether the credential of an authenticated request still identifies its user. Thread-safe. */
    boolean isStillValid(RemotingRequest request) {
        if (request.user.isEmpty()) {
            return true;
        }
        String accessKey = request.stringFieldOr(ACCESS_KEY_FIELD, "");
        String signature = request.stringFieldOr(SIGNATURE_FIELD, "");
        boolean isSignedByUser = !accessKey.isEmpty()
                && accessControl
                        .authenticate(accessKey, signedBytes(request.frame, SIGNATURE_FIELD), signature, true)
                        .user()
                        .equals(request.user);
        ClientConnection connection = request.connection.client();
        return isSignedByUser
                || (request.user.equals(connection.user()) && accessControl.acceptsCertificate(connection));
    }

    private void rejectLogin(RemotingRequest request, String reason) {
        String accessKey = request.stringFieldOr(ACCESS_KEY_FIELD, "");
        audit.recordFailedLogin(request, accessKey, reason);
        RemotingConnection connection = request.connection;
        // Delay the rejection to slow down the guessing of secrets. Do not delay it for a large request, which would
        // occupy untracked memory meanwhile. Large requests are slow to send anyway.
        boolean small = request.frame.body().size() <= ByteBudget.SMALL_RESERVATION_BYTES_MAX;
        if (!accessKey.isEmpty() && small && throttledConnections.add(connection)) {
            connection.schedule(WRONG_SECRET_DELAY_NANOS, () -> {
                throttledConnections.remove(connection);
                request.respond(RemotingResponseCode.NO_PERMISSION, reason);
            });
        } else {
            request.respond(RemotingResponseCode.NO_PERMISSION, reason);
        }
    }

    private void rejectAdminRequest(RemotingRequest request) {
        String reason = "administrative requests of remoting tools are disabled for user '" + request.user
                + "'; use the argosy CLI, or ask a superuser to run 'argosy user alter " + request.user
                + " --remoting-admin true'";
        RemotingResponseCode.RejectedException denied =
                audit.recordDenial(request, "remoting request " + request.frame.code(), "", reason);
        request.respond(denied.code, denied.reason());
    }

    /**
     * Copies the remoting request's signature, if it has one, into the headers of a gRPC call, so that the broker that
     * receives the call can verify it.
     */
    static void forwardSignature(RemotingRequest request, Metadata headers) {
        request.findField(ACCESS_KEY_FIELD).ifPresent(accessKey -> {
            byte[] signed = signedBytes(request.frame, SIGNATURE_FIELD).toByteArray();
            new RemotingSignature(accessKey, signed, request.stringFieldOr(SIGNATURE_FIELD, "")).putInto(headers);
        });
    }

    private AuthenticationResult identifySigner(RemotingRequest request, boolean inEveryMode) {
        String accessKey = request.stringFieldOr(ACCESS_KEY_FIELD, "");
        if (accessKey.isEmpty()) {
            return AuthenticationResult.NONE;
        }
        String signature =
                throttledConnections.contains(request.connection) ? "" : request.stringFieldOr(SIGNATURE_FIELD, "");
        AuthenticationResult identity = accessControl.authenticate(
                accessKey, signedBytes(request.frame, SIGNATURE_FIELD), signature, inEveryMode);
        if (identity.isAuthenticated()
                || request.findField(UNIQUE_KEY_QUERY_FIELD).isEmpty()) {
            return identity;
        }
        AuthenticationResult ofOldClient = accessControl.authenticate(
                accessKey, signedBytes(request.frame, SIGNATURE_FIELD, UNIQUE_KEY_QUERY_FIELD), signature, inEveryMode);
        // Old clients leave one field out of the signature, so the signature was checked again without that field. If
        // it matches now, use this second result even if it is a rejection. A disabled user then learns the real
        // reason.
        return ofOldClient.isUnknownKey() ? identity : ofOldClient;
    }

    /**
     * Returns the bytes that a remoting client signs: the values of the header fields, sorted by field name, followed
     * by the body. The request code and the field names are not signed (ADR 34).
     */
    private static ByteString signedBytes(RemotingFrame frame, String... unsignedFields) {
        Map<String, String> sorted = new TreeMap<>(frame.fields());
        List.of(unsignedFields).forEach(sorted::remove);
        return ByteString.copyFromUtf8(String.join("", sorted.values())).concat(frame.body());
    }
}
