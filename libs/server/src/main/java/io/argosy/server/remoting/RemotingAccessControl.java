package io.argosy.server.remoting;

import com.google.protobuf.ByteString;
import io.argosy.server.listener.ClientConnection;
import io.argosy.wire.access.AuthenticationResult;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Authenticates the requests of remoting clients by their access key and signature. Most requests then become internal
 * gRPC calls, which check permissions. This interface checks the permissions for the remaining requests. Thread-safe.
 */
public interface RemotingAccessControl {

    /**
     * Returns the implementation for a name server, which has no user database and leaves all permission checks to
     * brokers.
     *
     * @param accessOn whether access control is enabled, so that a broker must approve each route lookup; called on any
     *     thread
     */
    static RemotingAccessControl forNameServer(BooleanSupplier accessOn) {
        return new RemotingAccessControl() {
            @Override
            public boolean routeQueriesRequirePermission() {
                return accessOn.getAsBoolean();
            }

            @Override
            public AuthenticationResult authenticate(
                    String accessKey, ByteString signed, String signature, boolean operator) {
                return AuthenticationResult.NONE;
            }

            @Override
            public boolean mayRead(String user, String topic) {
                return true;
            }

            @Override
            public boolean mayWrite(String user, String topic) {
                return true;
            }
        };
    }

    /**
     * Authenticates a request, and returns the user who owns the access key if the signature is valid.
     *
     * @param signature the Base64 form of the HMAC-SHA1 of the signed bytes
     * @param operator whether the request is administrative, so that the key is checked even while access control is
     *     off
     */
    AuthenticationResult authenticate(String accessKey, ByteString signed, String signature, boolean operator);

    /**
     * Returns the reason to reject a client because it connects from another machine, or empty if the client is
     * allowed.
     *
     * @param signed authenticates the request even if access control is off; called only if the result depends on it
     */
    default Optional<String> remoteClientRejectionReason(
            Supplier<AuthenticationResult> signed, ClientConnection connection) {
        return Optional.empty();
    }

    /** Returns whether a request may be served for the user that the connection's certificate names. */
    default boolean acceptsCertificate(ClientConnection connection) {
        return true;
    }

    /** Returns whether clients get only the routes of topics for which they have a permission. */
    default boolean routeQueriesRequirePermission() {
        return false;
    }

    /** Returns whether the user may send requests at all. The name is empty without a valid access key. */
    default boolean isUserAllowed(String user) {
        return true;
    }

    /** Returns whether the user may administer the consumer group. Enforced even while access control is off. */
    default boolean mayManage(String user, String group) {
        return false;
    }

    /** Returns whether the user may create and change the topic. Enforced even while access control is off. */
    default boolean mayManageTopic(String user, String topic) {
        return false;
    }

    /** Returns whether the user's administrative requests are rejected, regardless of the user's permissions. */
    default boolean isAdminDisabled(String user) {
        return false;
    }

    default RemotingAuditLog auditLog() {
        return RemotingAuditLog.NONE;
    }

    /** Like {@link #mayRead}, for a topic that the request has named. It also records a missing permission. */
    default boolean authorizeRead(RemotingRequest request, String topic) {
        return mayRead(request.user, topic);
    }

    boolean mayRead(String user, String topic);

    boolean mayWrite(String user, String topic);
}
