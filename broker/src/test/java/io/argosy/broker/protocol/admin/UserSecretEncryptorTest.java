package io.argosy.broker.protocol.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.PassedOnBy;
import io.argosy.proto.v1.SealSecretRequest;
import io.argosy.proto.v1.SealSecretResponse;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.AccessTable;
import io.argosy.wire.auth.ClusterSecret;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Optional;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;

class UserSecretEncryptorTest {

    private static final ClusterSecret CLUSTER =
            ClusterSecret.of("a secret of the servers that is long enough".getBytes(StandardCharsets.UTF_8));

    private static final SealSecretRequest REQUEST = SealSecretRequest.newBuilder()
            .setSecret(ByteString.copyFromUtf8("of-the-user"))
            .build();

    private final UserSecretEncryptor encryptor = new UserSecretEncryptor(CLUSTER);

    private static AdminCaller operator(boolean isPrivate) {
        var permissions = AccessTable.ofPermissions(ClusterSettings.getDefaultInstance());
        return new AdminCaller(
                PassedOnBy.newBuilder()
                        .setUser("root")
                        .setAddress("10.0.0.1:5000")
                        .build(),
                Optional.empty(),
                isPrivate,
                false,
                permissions);
    }

    @Test
    void secretSentInPlaintextIsRejected() {
        SealSecretResponse response = encryptor.encrypt(REQUEST, operator(false));

        assertThat(response.getStatus().getCode()).isEqualTo(AdminCode.ADMIN_CODE_FAILED_PRECONDITION);
        assertThat(response.getStatus().getMessage()).contains("--tls-ca FILE", "--tls ", "--tls-insecure");
        assertThat(response.getSealed()).isEqualTo(ByteString.EMPTY);
    }

    @Test
    void serversCanDecryptTheEncryptedSecret() throws Exception {
        SealSecretResponse first = encryptor.encrypt(REQUEST, operator(true));
        SealSecretResponse second = encryptor.encrypt(
                REQUEST.toBuilder().addAllLockedKeys(first.getLockedKeyList()).build(), operator(true));

        assertThat(second.getLockedKeyList()).as("one key opens both").isEmpty();
        for (SealSecretResponse sealing : new SealSecretResponse[] {first, second}) {
            AccessTable table = AccessTable.of(
                    ClusterSettings.newBuilder()
                            .addAllLockedKeys(first.getLockedKeyList())
                            .addUsers(User.newBuilder().setName("shop").addSecrets(sealing.getSealed()))
                            .build(),
                    CLUSTER);
            String date = "20261222T120000Z";
            assertThat(table.identifyCaller(signature(date), date).isAuthenticated())
                    .isTrue();
        }
    }

    private static String signature(String date) throws Exception {
        Mac mac = Mac.getInstance("HmacSHA1");
        mac.init(new SecretKeySpec(REQUEST.getSecret().toByteArray(), "HmacSHA1"));
        return "MQv2-HMAC-SHA1 Credential=shop, SignedHeaders=x-mq-date-time, Signature="
                + HexFormat.of().formatHex(mac.doFinal(date.getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void keysOfAnotherClusterSecretAreRejected() {
        ByteString foreign = new UserSecretEncryptor(
                        ClusterSecret.of("another secret that is long enough, too".getBytes(StandardCharsets.UTF_8)))
                .encrypt(REQUEST, operator(true))
                .getLockedKey(0);

        SealSecretResponse response =
                encryptor.encrypt(REQUEST.toBuilder().addLockedKeys(foreign).build(), operator(true));

        assertThat(response.getStatus().getMessage()).contains("argosy cluster rekey");
    }
}
