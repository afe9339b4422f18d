package io.argosy.server.remoting;

import com.google.protobuf.ByteString;
import io.argosy.server.listener.ClientConnection;
import io.argosy.wire.access.AuthenticationResult;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Identifies the user whose access key signed a frame, and checks the permissions that no gRPC call checks.
 * Thread-safe.
 */
public interface RemotingAccessControl {

    /**
     * Returns the implementation for a name server, which knows no users.
     *
     * @param accessOn whether a broker must be asked if a client may see a topic's route; called on any thread
     */
    static RemotingAccessControl ofBrokers(BooleanSupplier accessOn) {
        return new RemotingAccessControl() {
            @Override
            public boolean checksRoutes() {
                return accessOn.getAsBoolean();
            }

            @Override
            public AuthenticationResult identify(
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
     * Returns the user of the access key if the signature is valid.
     *
     * @param signature the Base64 form of the HMAC-SHA1 of the signed bytes
     * @param operator whether to check the key even while access control is off
     */
    AuthenticationResult identify(String accessKey, ByteString signed, String signature, boolean operator);

    /**
     * Returns why a client on another machine is not admitted; empty if it is admitted.
     *
     * @param signed identifies the user in every access mode; called only if the result depends on it
     */
    default Optional<String> remoteRejection(Supplier<AuthenticationResult> signed, ClientConnection connection) {
        return Optional.empty();
    }

    /** Returns whether clients get only the routes of topics for which they have a permission. */
    default boolean checksRoutes() {
        return false;
    }

    /** Returns whether the user may make any request. The name is empty for a client without a valid key. */
    default boolean admits(String user) {
        return true;
    }

    /**
     * Returns whether the user may manage the consumer group. This permission also applies while access control is off.
     */
    default boolean mayManage(String user, String group) {
        return false;
    }

    /** Returns whether the user's administrative requests are rejected, regardless of the user's permissions. */
    default boolean isAdminDisabled(String user) {
        return false;
    }

    /** Returns the audit log of this server. */
    default RemotingAuditLog audit() {
        return RemotingAuditLog.NONE;
    }

    boolean mayRead(String user, String topic);

    boolean mayWrite(String user, String topic);
}
