package io.argosy.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.Broker;
import io.argosy.broker.BrokerConfig;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.ReplaceSettingsRequest;
import io.argosy.proto.v1.SettingsTable;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.UserSecretCipher;
import java.security.SecureRandom;
import java.util.UUID;

/**
 * The first user of a new embedded cluster, who has all permissions. It exists because the admin API needs a user.
 * Creating it does not enable access control.
 */
public record Superuser(String name, String secret) {

    /** Like {@link #create(String, EmbeddedBrokerGroup)}, for programs that use the former name of that class. */
    public static Superuser create(String name, Replicas replicas) {
        return create(name, (EmbeddedBrokerGroup) replicas);
    }

    /**
     * Creates the user with a random secret, and returns once all replicas have applied the change.
     *
     * @param replicas the replicas of a ready cluster that has no users yet
     */
    public static Superuser create(String name, EmbeddedBrokerGroup replicas) {
        Superuser user = new Superuser(name, UUID.randomUUID().toString());
        BrokerConfig leader = replicas.config(replicas.leader());
        SecureRandom random = new SecureRandom();
        LocalAdminClient admin = new LocalAdminClient(leader);
        UserSecretCipher cipher = UserSecretCipher.withRandomKey(random);
        ClusterSettings settings = ClusterSettings.newBuilder()
                .addAllLockedKeys(cipher.wrapKey(admin.secret(), random))
                .addUsers(User.newBuilder()
                        .setName(name)
                        .setSuperuser(true)
                        .addSecrets(cipher.encrypt(user.secret.getBytes(UTF_8), random)))
                .build();
        ReplaceSettingsRequest first = ReplaceSettingsRequest.newBuilder()
                .setChanged(0)
                .setTable(SettingsTable.newBuilder()
                        .setStamp(Broker.initialSettingsVersion(leader.group()))
                        .setContent(settings.toByteString()))
                .build();
        ConditionPoller.until("user " + name + " to be created", () -> tryStoreInClusterSettings(first, admin));
        replicas.awaitCaughtUp();
        return user;
    }

    /**
     * Sends the cluster settings that contain the new user, and returns whether they are stored. A version conflict
     * also counts as success. Nobody else changes the settings of a new cluster, so the conflict means that an earlier
     * attempt of this request was applied.
     */
    private static boolean tryStoreInClusterSettings(ReplaceSettingsRequest request, LocalAdminClient admin) {
        AdminStatus status = admin.send(stub -> stub.replaceSettings(request)).getStatus();
        if (status.getCode() != AdminCode.ADMIN_CODE_OK && !LocalAdminClient.isTransient(status)) {
            throw new IllegalStateException("the first user was rejected: " + status.getMessage());
        }
        return status.getCode() == AdminCode.ADMIN_CODE_OK;
    }

    /** Returns the name only, so that the secret is never logged. */
    @Override
    public String toString() {
        return name;
    }
}
