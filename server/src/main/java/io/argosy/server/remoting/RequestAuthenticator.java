package io.argosy.server.remoting;

import com.google.protobuf.ByteString;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientConnection;
import io.argosy.wire.access.Identity;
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
 * <p>The response to a wrong secret is delayed. Until it is sent, every other signature on that connection counts as
 * wrong, so a client that does not wait for responses cannot guess faster. Other connections are not affected, so
 * nobody can lock a user out.
 */
final class RequestAuthenticator {

    private static final String ACCESS_KEY = "AccessKey";
    private static final String SIGNATURE = "Signature";

    /** Java clients up to 4.9.3 send this field of a search, but do not sign it. */
    private static final String UNIQUE_KEY_QUERY = "_UNIQUE_KEY_QUERY";

    private static final long WRONG_SECRET_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Connections that wait for the response to a wrong secret. */
    private final Set<ClassicConnection> delayed = ConcurrentHashMap.newKeySet();

    private final ClassicKeys keys;
    private final RequestAudit audit;
    private final InstantSource clock;

    RequestAuthenticator(ClassicKeys keys, InstantSource clock) {
        this.keys = keys;
        this.audit = new RequestAudit(keys.audit());
        this.clock = clock;
    }

    /**
     * Sets the user of the request, or rejects the request.
     *
     * @param operatorCode whether the request is an operator request, whose key is checked in every access mode
     * @return false if the request was rejected
     */
    boolean authenticate(Request request, boolean operatorCode) {
        ClientConnection connection = request.connection.client();
        Optional<String> keptOut = keys.keepsOut(() -> identify(request, true), connection);
        if (keptOut.isPresent()) {
            rejectLogin(request, keptOut.get());
            return false;
        }
        Identity identity = identify(request, operatorCode);
        if (!identity.isKnown() && !identity.equals(Identity.NONE)) {
            rejectLogin(request, identity.problem());
            return false;
        }
        request.user = identity.isKnown() ? identity.user() : connection.user();
        // A key is checked now; a certificate may have been revoked since it was issued.
        request.userSinceMillis = identity.isKnown() ? clock.millis() : connection.userSinceMillis();
        if (!keys.letsIn(request.user)) {
            request.answer(Result.NO_RIGHT, "this client needs a valid access key: " + identity.problem());
            return false;
        }
        if (operatorCode && keys.isAdminDisabled(request.user)) {
            rejectAdminRequest(request);
            return false;
        }
        if (identity.isKnown()) {
            request.connection.verified(identity.user());
        }
        return true;
    }

    private void rejectLogin(Request request, String why) {
        String accessKey = request.textOr(ACCESS_KEY, "");
        audit.failedLogin(request, accessKey, why);
        ClassicConnection connection = request.connection;
        // A large frame is slow to send anyway, and no memory is reserved for it while it waits.
        boolean small = request.frame.body().size() <= ByteBudget.SMALL_BYTES_MAX;
        if (!accessKey.isEmpty() && small && delayed.add(connection)) {
            connection.later(WRONG_SECRET_DELAY_NANOS, () -> {
                delayed.remove(connection);
                request.answer(Result.NO_RIGHT, why);
            });
        } else {
            request.answer(Result.NO_RIGHT, why);
        }
    }

    private void rejectAdminRequest(Request request) {
        String why = "administrative requests of remoting tools are disabled for user '" + request.user
                + "'; use the argosy CLI, or ask a superuser to run 'argosy user alter " + request.user
                + " --remoting-admin true'";
        Result.Refused denied = audit.denied(request, "remoting request " + request.frame.code(), "", why);
        request.answer(denied.code, denied.why());
    }

    /** Adds the signature of the request, if it has one, to the headers of a call that a broker will check. */
    static void forwardSignature(Request request, Metadata headers) {
        request.find(ACCESS_KEY).ifPresent(accessKey -> {
            byte[] signed = signed(request.frame, SIGNATURE).toByteArray();
            new ClassicSignature(accessKey, signed, request.textOr(SIGNATURE, "")).putInto(headers);
        });
    }

    private Identity identify(Request request, boolean inEveryMode) {
        String accessKey = request.textOr(ACCESS_KEY, "");
        if (accessKey.isEmpty()) {
            return Identity.NONE;
        }
        String signature = delayed.contains(request.connection) ? "" : request.textOr(SIGNATURE, "");
        Identity identity = keys.identify(accessKey, signed(request.frame, SIGNATURE), signature, inEveryMode);
        if (identity.isKnown() || request.find(UNIQUE_KEY_QUERY).isEmpty()) {
            return identity;
        }
        Identity ofOldClient =
                keys.identify(accessKey, signed(request.frame, SIGNATURE, UNIQUE_KEY_QUERY), signature, inEveryMode);
        // A disabled user with a correct signature must get that reason from either form.
        return ofOldClient.isUnknownKey() ? identity : ofOldClient;
    }

    /**
     * Returns the signed bytes: the values of the fields, in the order of their names, and the body. The request code
     * and the field names are not signed (ADR 34).
     */
    private static ByteString signed(Frame frame, String... unsignedFields) {
        Map<String, String> sorted = new TreeMap<>(frame.fields());
        List.of(unsignedFields).forEach(sorted::remove);
        return ByteString.copyFromUtf8(String.join("", sorted.values())).concat(frame.body());
    }
}
