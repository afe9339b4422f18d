package io.argosy.broker.protocol.admin;

import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.SealSecretRequest;
import io.argosy.proto.v1.SealSecretResponse;
import io.argosy.wire.access.UserSecretCipher;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.tls.TlsUse;
import java.security.SecureRandom;
import java.util.Optional;

/**
 * Encrypts a user's secret for a superuser who does not have the cluster secret. Nothing is stored: the caller adds the
 * result to the cluster settings.
 */
final class UserSecretEncryptor {

    private static final AdminStatus PLAINTEXT_ERROR = AdminResponses.failedPrecondition(
            "a secret can be sent to this broker only over TLS. This secret was sent in plaintext"
                    + " and may have been intercepted, so choose a different secret. Then "
                    + TlsUse.TLS_REQUIRED_CLI_HINT);

    private static final AdminStatus CANNOT_DECRYPT = AdminResponses.failedPrecondition(
            "the servers cannot read the users' secrets, because the cluster secret was changed"
                    + " without 'argosy cluster rekey'. Run 'argosy cluster rekey --old-secret-file FILE'");

    private final SecureRandom random = new SecureRandom();
    private final ClusterSecret cluster;

    UserSecretEncryptor(ClusterSecret cluster) {
        this.cluster = cluster;
    }

    SealSecretResponse encrypt(SealSecretRequest request, AdminCaller operator) {
        SealSecretResponse.Builder response = SealSecretResponse.newBuilder();
        if (!operator.isSecureChannel()) {
            return response.setStatus(PLAINTEXT_ERROR).build();
        }
        Optional<UserSecretCipher> keeper;
        if (request.getLockedKeysCount() == 0) {
            UserSecretCipher fresh = UserSecretCipher.withRandomKey(random);
            response.addAllLockedKey(fresh.wrapKey(cluster, random));
            keeper = Optional.of(fresh);
        } else {
            var locked = ClusterSettings.newBuilder()
                    .addAllLockedKeys(request.getLockedKeysList())
                    .build();
            keeper = UserSecretCipher.of(locked, cluster);
        }
        return keeper.map(known -> response.setStatus(AdminResponses.OK)
                        .setSealed(known.encrypt(request.getSecret().toByteArray(), random))
                        .build())
                .orElseGet(() -> response.setStatus(CANNOT_DECRYPT).build());
    }
}
