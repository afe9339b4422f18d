package io.argosy.broker.protocol.admin;

import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.SealSecretRequest;
import io.argosy.proto.v1.SealSecretResponse;
import io.argosy.wire.access.SecretKeeper;
import io.argosy.wire.auth.ClusterSecret;
import java.security.SecureRandom;
import java.util.Optional;

/**
 * Encrypts a user's secret for a superuser who does not have the cluster secret. Nothing is stored: the caller adds the
 * result to the cluster settings.
 */
final class UserSecrets {

    private static final AdminStatus READABLE = AdminAnswers.failedPrecondition(
            "a secret can be sent to another machine only over TLS. This secret was sent in plaintext"
                    + " and may have been intercepted, so choose a different secret. Then add --tls, or"
                    + " --tls-insecure if the broker uses a self-signed certificate");

    private static final AdminStatus LOCKED = AdminAnswers.failedPrecondition(
            "the servers cannot read the users' secrets, because the cluster secret was changed"
                    + " without 'argosy cluster rekey'. Run 'argosy cluster rekey --old-secret-file FILE'");

    private final SecureRandom random = new SecureRandom();
    private final ClusterSecret cluster;

    UserSecrets(ClusterSecret cluster) {
        this.cluster = cluster;
    }

    SealSecretResponse seal(SealSecretRequest request, Operator operator) {
        SealSecretResponse.Builder response = SealSecretResponse.newBuilder();
        if (!operator.isPrivate()) {
            return response.setStatus(READABLE).build();
        }
        Optional<SecretKeeper> keeper;
        if (request.getLockedKeysCount() == 0) {
            SecretKeeper fresh = SecretKeeper.fresh(random);
            response.addAllLockedKey(fresh.lockedWith(cluster, random));
            keeper = Optional.of(fresh);
        } else {
            keeper = SecretKeeper.of(
                    ClusterSettings.newBuilder()
                            .addAllLockedKeys(request.getLockedKeysList())
                            .build(),
                    cluster);
        }
        return keeper.map(known -> response.setStatus(AdminAnswers.OK)
                        .setSealed(known.seal(request.getSecret().toByteArray(), random))
                        .build())
                .orElseGet(() -> response.setStatus(LOCKED).build());
    }
}
