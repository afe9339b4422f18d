package io.argosy.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.access.ClientAuthorizer;
import io.argosy.broker.leader.access.token.TokenVerifier;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.ReplaceSettingsRequest;
import io.argosy.proto.v1.SettingsStamp;
import io.argosy.proto.v1.SettingsTable;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.UserSecretCipher;
import io.argosy.wire.auth.ClusterSecret;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.function.LongSupplier;

/** Builds the cluster settings of tests with access control. */
public final class AccessSettings {

    private AccessSettings() {}

    /** Returns an authorizer for settings without a token issuer, which therefore writes no file. */
    public static ClientAuthorizer authorizer(ClusterSecret secret, InstantSource clock, LongSupplier nanoClock) {
        return new ClientAuthorizer(secret, new TokenVerifier(Path.of("target"), clock), clock, nanoClock);
    }

    /** Returns settings with access control on, in which all users have the same secret. */
    public static ClusterSettings.Builder withUsers(
            ClusterSecret clusterSecret, String userSecret, List<User.Builder> users) {
        SecureRandom random = new SecureRandom();
        UserSecretCipher cipher = UserSecretCipher.withRandomKey(random);
        ClusterSettings.Builder settings = ClusterSettings.newBuilder()
                .setAccess(AccessMode.ACCESS_MODE_ON)
                .addAllLockedKeys(cipher.wrapKey(clusterSecret, random));
        users.forEach(user -> settings.addUsers(user.addSecrets(cipher.encrypt(userSecret.getBytes(UTF_8), random))));
        return settings;
    }

    /** Returns the request that stores this version of the settings in the broker group g1. */
    static ReplaceSettingsRequest replaceRequest(ClusterSettings settings, long version) {
        return ReplaceSettingsRequest.newBuilder()
                .setTable(SettingsTable.newBuilder()
                        .setStamp(SettingsStamp.newBuilder()
                                .setClusterId(ByteString.copyFrom(new byte[16]))
                                .setEra(1)
                                .setHome("g1")
                                .setVersion(version))
                        .setContent(settings.toByteString()))
                .build();
    }
}
