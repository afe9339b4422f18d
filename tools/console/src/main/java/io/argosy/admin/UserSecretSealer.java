package io.argosy.admin;

import com.google.protobuf.ByteString;
import io.argosy.client.internal.admin.BrokerGroupChooser;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.SealSecretRequest;
import io.argosy.proto.v1.SealSecretResponse;
import io.argosy.wire.access.UserSecretCipher;
import io.argosy.wire.auth.ClusterSecret;
import java.security.SecureRandom;

/** Encrypts users' secrets for storage in the cluster settings. Adds an encryption key to the settings on first use. */
@FunctionalInterface
public interface UserSecretSealer {

    /**
     * Encrypts a user's secret.
     *
     * @param settings the settings in which the result will be stored
     */
    ByteString seal(ClusterSettings.Builder settings, byte[] userSecret);

    /** Returns an encryptor that works locally with the cluster secret. */
    static UserSecretSealer local(ClusterSecret cluster, SecureRandom random) {
        return (settings, userSecret) -> cipher(settings, cluster, random).encrypt(userSecret, random);
    }

    private static UserSecretCipher cipher(
            ClusterSettings.Builder settings, ClusterSecret cluster, SecureRandom random) {
        if (settings.getLockedKeysCount() == 0) {
            UserSecretCipher fresh = UserSecretCipher.withRandomKey(random);
            settings.addAllLockedKeys(fresh.wrapKey(cluster, random));
            return fresh;
        }
        return UserSecretCipher.of(settings.build(), cluster)
                .orElseThrow(() -> CommandFailure.rejected(
                        "the cluster secret was changed without 'argosy cluster rekey', so it cannot decrypt the"
                                + " users' secrets. Run 'argosy cluster rekey --old-secret-file FILE', where FILE contains"
                                + " the previous cluster secret"));
    }

    /** Returns an encryptor that delegates to a broker, for a superuser who does not have the cluster secret. */
    static UserSecretSealer viaBroker(AdminClient admin, UserAuthTransport transport) {
        return (settings, userSecret) -> {
            SealSecretRequest request = SealSecretRequest.newBuilder()
                    .setSecret(ByteString.copyFrom(userSecret))
                    .addAllLockedKeys(settings.getLockedKeysList())
                    .build();
            var group = BrokerGroupChooser.availableGroups(admin.groups()).get(0);
            group.replicas().forEach(replica -> transport.requireTlsOrLoopback(replica.clientAddress()));
            SealSecretResponse sealed = admin.request(group, stub -> stub.sealSecret(request));
            settings.addAllLockedKeys(sealed.getLockedKeyList());
            return sealed.getSealed();
        };
    }
}
