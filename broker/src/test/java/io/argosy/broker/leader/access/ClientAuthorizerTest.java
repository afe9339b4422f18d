package io.argosy.broker.leader.access;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.AccessSettings;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.command.SettingsVersion;
import io.argosy.broker.state.settings.ClusterSettingsApplier;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.Grant;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.User;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.access.UserSecretCipher;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.protocol.ClientHeaders;
import io.grpc.Metadata;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ClientAuthorizerTest {

    private static final ClusterSecret CLUSTER = ClusterSecret.of("0123456789abcdef".getBytes(UTF_8));
    private static final String SECRET = "s3cret";
    private static final String SIGNED_TEXT = "20260131T120000Z";

    private static ClientAuthorizer authorizerInMode(AccessMode mode, Grant... grants) {
        SecureRandom random = new SecureRandom();
        UserSecretCipher cipher = UserSecretCipher.withRandomKey(random);
        ClusterSettings content = ClusterSettings.newBuilder()
                .setAccess(mode)
                .addAllGrants(List.of(grants))
                .addAllLockedKeys(cipher.wrapKey(CLUSTER, random))
                .addUsers(User.newBuilder().setName("shop").addSecrets(cipher.encrypt(SECRET.getBytes(UTF_8), random)))
                .build();
        ByteBuffer payload = new ReplaceClusterSettings(
                        1, 0, new SettingsVersion(new UUID(1, 1), 1, "g1", 1), ByteBuffer.wrap(content.toByteArray()))
                .encode();
        ClusterSettingsApplier settings = new ClusterSettingsApplier(new InMemoryStateStore());
        settings.applyInMemory(LogEntry.of(1, 1, EntryType.COMMAND, payload), payload, 1);
        ClientAuthorizer authorizer = AccessSettings.authorizer(CLUSTER, InstantSource.system(), () -> 0);
        authorizer.watchSettings(settings);
        return authorizer;
    }

    private static byte[] signature(String secret) throws GeneralSecurityException {
        Mac mac = Mac.getInstance("HmacSHA1");
        mac.init(new SecretKeySpec(secret.getBytes(UTF_8), "HmacSHA1"));
        return mac.doFinal(SIGNED_TEXT.getBytes(UTF_8));
    }

    private static AuthenticationResult identifyGrpc(ClientAuthorizer authorizer, String secret)
            throws GeneralSecurityException {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("x-mq-date-time", Metadata.ASCII_STRING_MARSHALLER), SIGNED_TEXT);
        headers.put(
                Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
                "MQv2-HMAC-SHA1 Credential=shop, Signature=" + HexFormat.of().formatHex(signature(secret)));
        return authorizer.identify(ClientHeaders.of(headers));
    }

    private static AuthenticationResult identifyRemoting(ClientAuthorizer authorizer, String secret, boolean operator)
            throws GeneralSecurityException {
        return authorizer.authenticate(
                "shop", copyFromUtf8(SIGNED_TEXT), Base64.getEncoder().encodeToString(signature(secret)), operator);
    }

    @Test
    void changesThatAllUsersMayMakeAreListed() {
        ClientAuthorizer authorizer = authorizerInMode(
                AccessMode.ACCESS_MODE_ON,
                grantToAll(GrantedAction.GRANTED_ACTION_MANAGE, "topic:a"),
                grantToAll(GrantedAction.GRANTED_ACTION_KAFKA_ALL, "topic:b*"),
                grantToAll(GrantedAction.GRANTED_ACTION_KAFKA_READ, "topic:c"));

        assertThat(authorizer.resourcesManagedByAllUsers()).containsExactly("topic:a");
        assertThat(authorizer.kafkaChangesAllowedToAllUsers()).containsExactly("kafka-all topic:b*");
    }

    private static Grant grantToAll(GrantedAction action, String resource) {
        return Grant.newBuilder()
                .setUser("*")
                .setAction(action)
                .setResource(resource)
                .build();
    }

    /** A long poll is authorized again when a message arrives, and access control may be on by then. */
    @Test
    void validAccessKeyIdentifiesItsUserWhileAccessControlIsOff() throws Exception {
        ClientAuthorizer authorizer = authorizerInMode(AccessMode.ACCESS_MODE_OFF);

        assertThat(identifyGrpc(authorizer, SECRET).user()).isEqualTo("shop");
        assertThat(identifyRemoting(authorizer, SECRET, false).user()).isEqualTo("shop");
    }

    @ParameterizedTest
    @EnumSource(names = {"ACCESS_MODE_OFF", "ACCESS_MODE_LOG"})
    void wrongKeyRejectsAdminRequestsButNotRemotingClients(AccessMode mode) throws Exception {
        ClientAuthorizer authorizer = authorizerInMode(mode);

        assertThat(identifyRemoting(authorizer, "wrong", false)).isEqualTo(AuthenticationResult.NONE);
        assertThat(identifyRemoting(authorizer, "wrong", true).isUnknownKey()).isTrue();
    }

    @Test
    void wrongKeyOfARemotingClientIsReportedOnceAccessControlIsOn() throws Exception {
        assertThat(identifyRemoting(authorizerInMode(AccessMode.ACCESS_MODE_ON), "wrong", false)
                        .isUnknownKey())
                .isTrue();
    }
}
