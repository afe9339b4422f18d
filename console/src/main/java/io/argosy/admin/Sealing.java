package io.argosy.admin;

import com.google.protobuf.ByteString;
import io.argosy.client.internal.admin.BrokerGroups;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.SealSecretRequest;
import io.argosy.proto.v1.SealSecretResponse;
import io.argosy.wire.access.SecretKeeper;
import io.argosy.wire.auth.ClusterSecret;
import java.security.SecureRandom;

/** Encrypts the secrets of users for the settings of the cluster, which get a key for that with the first one. */
@FunctionalInterface
public interface Sealing {

    /** @param settings that the result goes into */
    ByteString seal(ClusterSettings.Builder settings, byte[] userSecret);

    /** Here, where the cluster secret is known. */
    static Sealing with(ClusterSecret cluster, SecureRandom random) {
        return (settings, userSecret) -> keeper(settings, cluster, random).seal(userSecret, random);
    }

    private static SecretKeeper keeper(ClusterSettings.Builder settings, ClusterSecret cluster, SecureRandom random) {
        if (settings.getLockedKeysCount() == 0) {
            SecretKeeper fresh = SecretKeeper.fresh(random);
            settings.addAllLockedKeys(fresh.lockedWith(cluster, random));
            return fresh;
        }
        return SecretKeeper.of(settings.build(), cluster)
                .orElseThrow(() -> CommandFailure.refused(
                        "the cluster secret was changed without 'argosy cluster rekey', so it cannot decrypt the"
                                + " users' secrets. Run 'argosy cluster rekey --old-secret-file FILE', where FILE contains"
                                + " the previous cluster secret"));
    }

    /** By a broker, for a superuser without the cluster secret. */
    static Sealing by(AdminClient admin, UserDoor door) {
        return (settings, userSecret) -> {
            SealSecretRequest request = SealSecretRequest.newBuilder()
                    .setSecret(ByteString.copyFrom(userSecret))
                    .addAllLockedKeys(settings.getLockedKeysList())
                    .build();
            var group = BrokerGroups.up(admin.groups()).get(0);
            group.replicas().forEach(replica -> door.requirePrivate(replica.clientAddress()));
            SealSecretResponse sealed = admin.ask(group, stub -> stub.sealSecret(request));
            settings.addAllLockedKeys(sealed.getLockedKeyList());
            return sealed.getSealed();
        };
    }
}
