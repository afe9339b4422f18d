package io.argosy.server.remoting;

import com.google.protobuf.ByteString;
import io.argosy.server.listener.ClientConnection;
import io.argosy.wire.access.Identity;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Knows whose access key signed a frame, and what its user may do beside calls that ask for rights themselves. Any
 * thread.
 */
public interface ClassicKeys {

    /**
     * For name servers, which know no users.
     *
     * @param accessOn whether brokers must be asked who may know of a topic, from any thread
     */
    static ClassicKeys ofBrokers(BooleanSupplier accessOn) {
        return new ClassicKeys() {
            @Override
            public boolean judgesRoutes() {
                return accessOn.getAsBoolean();
            }

            @Override
            public Identity identify(String accessKey, ByteString signed, String signature, boolean operator) {
                return Identity.NONE;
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
     * Whose key it is.
     *
     * @param signature base64 of HMAC-SHA1 over the bytes
     * @param operator whether that matters while access control is off, too
     */
    Identity identify(String accessKey, ByteString signed, String signature, boolean operator);

    /**
     * Whether the port is closed to a client, for where it comes from.
     *
     * @param signed whose key it is, whatever the mode; asked only if that matters
     * @return why a client on another machine is not let in
     */
    default Optional<String> keepsOut(Supplier<Identity> signed, ClientConnection connection) {
        return Optional.empty();
    }

    /** Whether clients are told only of topics to which they have a right. */
    default boolean judgesRoutes() {
        return false;
    }

    /** Whether the user may ask for anything at all; empty for a client without a valid key. */
    default boolean letsIn(String user) {
        return true;
    }

    /** A right of operators, which counts also while access control is off. */
    default boolean mayManage(String user, String group) {
        return false;
    }

    /** Returns whether the user's administrative requests are rejected, regardless of the user's permissions. */
    default boolean isAdminDisabled(String user) {
        return false;
    }

    /** Returns the audit log of this server. */
    default ClassicAudit audit() {
        return ClassicAudit.NONE;
    }

    boolean mayRead(String user, String topic);

    boolean mayWrite(String user, String topic);
}
