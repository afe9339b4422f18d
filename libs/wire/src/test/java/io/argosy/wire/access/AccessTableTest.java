package io.argosy.wire.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.Grant;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.ClientHeaders;
import io.grpc.Metadata;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AccessTableTest {

    private static final ClusterSecret CLUSTER = clusterSecret("the secret of now");
    private static final ClusterSecret NEXT_SECRET = clusterSecret("the secret of then");
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final String SIGNED_DATE = "20260131T120000Z";

    /** HMAC-SHA1 of the text above under "s3cret", as openssl computes it. */
    private static final String SIGNATURE = "2c7e0de3ef06f3b304a4f0b6cd28f6b605aa9c33";

    private final UserSecretCipher cipher = UserSecretCipher.withRandomKey(RANDOM);
    private final ClusterSettings settings = ClusterSettings.newBuilder()
            .setAccess(AccessMode.ACCESS_MODE_ON)
            .addAllLockedKeys(cipher.wrapKey(CLUSTER, RANDOM))
            .addUsers(user("shop", "old", "s3cret"))
            .addUsers(user("gone", "s3cret").setDisabled(true))
            .addUsers(user("root", "s3cret").setSuperuser(true))
            .addGrants(grant("shop", GrantedAction.GRANTED_ACTION_PUBLISH, "topic:orders-*"))
            .addGrants(grant("shop", GrantedAction.GRANTED_ACTION_SUBSCRIBE, "group:billing"))
            .addGrants(grant("*", GrantedAction.GRANTED_ACTION_SUBSCRIBE, "topic:news"))
            .build();
    private final AccessTable table = AccessTable.of(settings, CLUSTER);

    private static ClusterSecret clusterSecret(String text) {
        return ClusterSecret.of(text.getBytes(StandardCharsets.UTF_8));
    }

    private User.Builder user(String name, String... secrets) {
        User.Builder user = User.newBuilder().setName(name);
        for (String secret : secrets) {
            user.addSecrets(cipher.encrypt(secret.getBytes(StandardCharsets.UTF_8), RANDOM));
        }
        return user;
    }

    private static Grant grant(String user, GrantedAction action, String resource) {
        return Grant.newBuilder()
                .setUser(user)
                .setAction(action)
                .setResource(resource)
                .build();
    }

    private static String authorizationHeader(String credential, String signature) {
        return "MQv2-HMAC-SHA1 Credential=" + credential + ", SignedHeaders=x-mq-date-time, Signature=" + signature;
    }

    @Test
    void userWithoutASecretIsRejectedAsAnUnknownAccessKey() {
        AccessTable withoutSecrets = AccessTable.of(
                ClusterSettings.newBuilder().addUsers(user("shop")).build(), CLUSTER);

        assertThat(withoutSecrets.canVerifySignatures()).isTrue();
        assertThat(withoutSecrets
                        .identifyCaller(authorizationHeader("shop", SIGNATURE), SIGNED_DATE)
                        .isUnknownKey())
                .isTrue();
    }

    @Test
    void permissionArgumentsAreShellQuoted() {
        assertThat(AccessPermission.forAction(Action.PUBLISH, Resource.TOPIC, "orders")
                        .toCliArguments())
                .isEqualTo("publish topic:orders");
        assertThat(AccessPermission.forAction(Action.PUBLISH, Resource.TOPIC, "orders|eu")
                        .toCliArguments())
                .isEqualTo("publish \"topic:orders|eu\"");
    }

    @Test
    void cachedSignatureIsValidOnlyForTheSameRequest() {
        String header = authorizationHeader("shop", SIGNATURE);
        assertThat(table.identifyCaller(header, SIGNED_DATE).user()).isEqualTo("shop");

        assertThat(table.identifyCaller(header, "20260131T120001Z").isAuthenticated())
                .isFalse();
        assertThat(table.identifyCaller(header, SIGNED_DATE).user()).isEqualTo("shop");
        assertThat(AccessTable.of(settings.toBuilder().removeUsers(0).build(), CLUSTER)
                        .identifyCaller(header, SIGNED_DATE)
                        .isAuthenticated())
                .isFalse();
    }

    @Test
    void everySecretOfAUserWorksWithEveryClientSignatureFormat() {
        assertThat(table.identifyCaller(authorizationHeader("shop", SIGNATURE), SIGNED_DATE)
                        .user())
                .isEqualTo("shop");
        assertThat(table.identifyCaller(
                                authorizationHeader("shop//Rocketmq", SIGNATURE.toUpperCase(Locale.ROOT)), SIGNED_DATE)
                        .user())
                .isEqualTo("shop");
        assertThat(table.identifyCaller(authorizationHeader("shop/cn-hangzhou/RocketMQ", SIGNATURE), SIGNED_DATE)
                        .user())
                .isEqualTo("shop");
    }

    /** Older versions treated the byte order mark as part of the secret, and applications still do. */
    @Test
    void byteOrderMarkInASecretIsIgnored() {
        AccessTable marked = AccessTable.of(
                settings.toBuilder()
                        .addUsers(user("marked", "\uFEFFs3cret"))
                        .addUsers(user("empty", "\uFEFF"))
                        .build(),
                CLUSTER);
        String withMark = "12701955163d31ca724edc23984b058fbb2763fd";

        for (String user : new String[] {"marked", "shop"}) {
            assertThat(marked.identifyCaller(authorizationHeader(user, SIGNATURE), SIGNED_DATE)
                            .user())
                    .isEqualTo(user);
            assertThat(marked.identifyCaller(authorizationHeader(user, withMark), SIGNED_DATE)
                            .user())
                    .isEqualTo(user);
        }
        assertThat(marked.identifyCaller(authorizationHeader("empty", SIGNATURE), SIGNED_DATE)
                        .isAuthenticated())
                .isFalse();
    }

    @Test
    void invalidSignatureIdentifiesNoUserAndReportsWhy() {
        assertThat(table.identifyCaller("", "")).isEqualTo(AuthenticationResult.NONE);
        assertThat(table.identifyCaller(authorizationHeader("", SIGNATURE), SIGNED_DATE))
                .isEqualTo(AuthenticationResult.NONE);
        for (String wrong : new String[] {
            authorizationHeader("shop", SIGNATURE.replace('0', '1') + "0"),
            authorizationHeader("shop", "zz"),
            authorizationHeader("other", SIGNATURE),
            "shop"
        }) {
            AuthenticationResult identity = table.identifyCaller(wrong, SIGNED_DATE);
            assertThat(identity.isAuthenticated()).as(wrong).isFalse();
            assertThat(identity.failureReason()).as(wrong).isNotBlank();
        }
        assertThat(table.identifyCaller(authorizationHeader("shop", SIGNATURE), "20260131T120001Z")
                        .failureReason())
                .isEqualTo("there is no user 'shop' with this secret");
        assertThat(table.identifyCaller(authorizationHeader("gone", SIGNATURE), SIGNED_DATE)
                        .failureReason())
                .isEqualTo("user 'gone' is disabled");
    }

    private static ClientHeaders clientHeaders(
            String authorization, String certified, long sinceMillis, long startMillis) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), authorization);
        headers.put(Metadata.Key.of("x-mq-date-time", Metadata.ASCII_STRING_MARSHALLER), SIGNED_DATE);
        headers.put(ClientHeaders.CERTIFICATE_USER, certified);
        headers.put(ClientHeaders.CERT_ISSUED_MILLIS, sinceMillis);
        headers.put(ClientHeaders.ARRIVAL_MILLIS, startMillis);
        return ClientHeaders.of(headers);
    }

    private AuthenticationResult identifyByCertificate(String user) {
        return table.identifyCaller(clientHeaders("", user, 1, 1));
    }

    @Test
    void certificateIdentifiesOnlyAnExistingUser() {
        assertThat(identifyByCertificate("shop").user()).isEqualTo("shop");
        assertThat(identifyByCertificate("gone").failureReason()).isEqualTo("user 'gone' is disabled");
        assertThat(identifyByCertificate("stranger").failureReason()).startsWith("there is no user 'stranger'");
        assertThat(identifyByCertificate("stranger").isUnknownKey()).isFalse();
        assertThat(table.identifyCaller(clientHeaders(authorizationHeader("shop", "0000"), "shop", 1, 1))
                        .isAuthenticated())
                .as("a wrong access key counts first")
                .isFalse();
    }

    @Test
    void revokedCertificateIdentifiesNoUserAndTheAccessKeyStaysValid() {
        ClusterSettings.Builder since = settings.toBuilder();
        since.getUsersBuilder(0).setCertificatesSinceMillis(5000);
        AccessTable later = AccessTable.of(since.build(), CLUSTER);

        assertThat(later.identifyCaller(clientHeaders("", "shop", 4000, 1)).failureReason())
                .contains("revoked", "'shop'");
        assertThat(later.identifyCaller(clientHeaders("", "shop", 5000, 1)).user())
                .isEqualTo("shop");
        assertThat(later.identifyCaller(clientHeaders(authorizationHeader("shop", SIGNATURE), "shop", 4000, 1))
                        .user())
                .isEqualTo("shop");
    }

    /** If an older version enabled access keys, clients keep working until an operator enforces expiry. */
    @Test
    void expiredSignatureIsOnlyReportedUntilExpiryIsEnforced() {
        long then = Instant.parse("2026-01-31T12:00:00Z").toEpochMilli();
        ClientHeaders inTime = clientHeaders(authorizationHeader("shop", SIGNATURE), "", 0, then);
        ClientHeaders dayLater = clientHeaders(authorizationHeader("shop", SIGNATURE), "", 0, then + 86_400_000);
        AccessTable ending =
                AccessTable.of(settings.toBuilder().setSignaturesEnd(true).build(), CLUSTER);
        AccessTable logging = AccessTable.of(
                settings.toBuilder().setAccess(AccessMode.ACCESS_MODE_LOG).build(), CLUSTER);

        for (AccessTable table : new AccessTable[] {table, ending, logging}) {
            assertThat(table.identifyCaller(inTime).user()).isEqualTo("shop");
        }
        assertThat(table.identifyCaller(dayLater).user()).isEqualTo("shop");
        for (AccessTable table : new AccessTable[] {ending, logging}) {
            assertThat(table.identifyCaller(dayLater).isAuthenticated()).isFalse();
            assertThat(table.identifyCaller(dayLater).failureReason()).startsWith("your clock differs by 24 hours");
        }
    }

    @Test
    void adminSignatureAlwaysExpires() {
        long then = Instant.parse("2026-01-31T12:00:00Z").toEpochMilli();

        assertThat(table.identifyAdminCaller(
                                clientHeaders(authorizationHeader("shop", SIGNATURE), "", 0, then + 60_000))
                        .user())
                .isEqualTo("shop");
        assertThat(table.identifyAdminCaller(
                                clientHeaders(authorizationHeader("shop", SIGNATURE), "", 0, then + 20 * 60_000))
                        .failureReason())
                .startsWith("your clock differs by 20 minutes");
    }

    /** Java puts a question mark for each digit that is none of ASCII, and signs the digits. */
    @Test
    void nonAsciiDigitsInTheDateAreReported() {
        assertThat(table.identifyCaller(authorizationHeader("shop", "0000"), "????????T??????Z")
                        .failureReason())
                .contains("-Duser.language=en");
    }

    @Test
    void unknownAccessKeyIsFlaggedAndTruncatedInTheFailureReason() {
        AuthenticationResult madeUp = table.identifyCaller(authorizationHeader("x".repeat(6000), "00"), SIGNED_DATE);

        assertThat(madeUp.isUnknownKey()).isTrue();
        assertThat(madeUp.failureReason()).hasSizeLessThan(200);
        assertThat(AuthenticationResult.NONE.isUnknownKey()).isFalse();
        assertThat(table.identifyCaller(authorizationHeader("gone", SIGNATURE), SIGNED_DATE)
                        .isUnknownKey())
                .isFalse();
    }

    @Test
    void wildcardGrantAppliesToEveryUser() {
        assertThat(table.explainGrant("*", AccessPermission.forAction(Action.SUBSCRIBE, Resource.TOPIC, "news")))
                .contains("* subscribe topic:news");
        assertThat(table.explainGrant("*", AccessPermission.forAction(Action.PUBLISH, Resource.TOPIC, "orders-eu")))
                .isEmpty();
    }

    @Test
    void userHasOwnAndWildcardPermissions() {
        assertThat(table.allows("shop", AccessPermission.forAction(Action.PUBLISH, Resource.TOPIC, "orders-eu")))
                .isTrue();
        assertThat(table.allows("shop", AccessPermission.forAction(Action.SUBSCRIBE, Resource.TOPIC, "orders-eu")))
                .isFalse();
        assertThat(table.allows("shop", AccessPermission.forAction(Action.PUBLISH, Resource.TOPIC, "orders")))
                .isFalse();
        assertThat(table.explainGrant("shop", AccessPermission.forAction(Action.SUBSCRIBE, Resource.TOPIC, "news")))
                .contains("* subscribe topic:news");
        assertThat(table.allows("root", AccessPermission.forAction(Action.PUBLISH, Resource.TOPIC, "any")))
                .isTrue();
        for (String none : new String[] {"", "gone", "other"}) {
            assertThat(table.allows(none, AccessPermission.forAction(Action.SUBSCRIBE, Resource.TOPIC, "news")))
                    .as(none)
                    .isFalse();
        }
    }

    @Test
    void adminPermissionsAreSeparateFromClientPermissions() {
        AccessTable operators = AccessTable.ofPermissions(settings.toBuilder()
                .addGrants(grant("shop", GrantedAction.GRANTED_ACTION_MANAGE, "topic:stock"))
                .addGrants(grant("shop", GrantedAction.GRANTED_ACTION_MANAGE, "group:a-*"))
                .addGrants(grant("shop", GrantedAction.GRANTED_ACTION_DESCRIBE, "cluster"))
                .build());

        assertThat(operators.explainGrant("shop", AccessPermission.forAction(Action.DESCRIBE, Resource.TOPIC, "stock")))
                .contains("shop manage topic:stock");
        assertThat(operators.allows("shop", AccessPermission.forAction(Action.DESCRIBE, Resource.GROUP, "a-b")))
                .isTrue();
        assertThat(operators.allows("shop", AccessPermission.DESCRIBE_CLUSTER)).isTrue();
        for (AccessPermission none : new AccessPermission[] {
            AccessPermission.forAction(Action.SUBSCRIBE, Resource.TOPIC, "stock"),
            AccessPermission.forAction(Action.DESCRIBE, Resource.TOPIC, "orders-eu"),
            AccessPermission.forAction(Action.DESCRIBE, Resource.GROUP, "billing"),
            AccessPermission.parse(Action.MANAGE, "cluster")
        }) {
            assertThat(operators.allows("shop", none)).as(none.toString()).isFalse();
        }
        assertThatThrownBy(() -> AccessPermission.parse(Action.PUBLISH, "cluster"))
                .hasMessageContaining("describe and manage");
    }

    @Test
    void deadLetterTopicUsesThePermissionsOfItsConsumerGroup() {
        assertThat(table.allows("shop", AccessPermission.forAction(Action.SUBSCRIBE, Resource.TOPIC, "%DLQ%billing")))
                .isTrue();
        assertThat(table.allows("shop", AccessPermission.forAction(Action.SUBSCRIBE, Resource.TOPIC, "%DLQ%other")))
                .isFalse();
    }

    @Test
    void wrongClusterSecretCannotDecryptUserSecretsAndIsReported() {
        AccessTable closed = AccessTable.of(settings, NEXT_SECRET);

        assertThat(closed.canVerifySignatures()).isFalse();
        assertThat(closed.identifyCaller(authorizationHeader("shop", SIGNATURE), SIGNED_DATE)
                        .failureReason())
                .contains("argosy cluster rekey");
        List<ByteString> second = cipher.wrapKey(NEXT_SECRET, RANDOM);
        assertThat(AccessTable.of(settings.toBuilder().addAllLockedKeys(second).build(), NEXT_SECRET)
                        .canVerifySignatures())
                .isTrue();
    }

    @Test
    void permissionResourceMustBeATopicOrGroupWithAnOptionalWildcard() {
        assertThat(AccessPermission.parse(Action.PUBLISH, "topic:*").resourceText())
                .isEqualTo("topic:*");
        for (String wrong : new String[] {
            "group:a ",
            "group:*a",
            "orders",
            "topic:",
            "topic:a b",
            "topic:a*b",
            "queue:a",
            "",
            "topic:%DLQ%billing",
            "topic:%DLQ%*"
        }) {
            assertThatThrownBy(() -> AccessPermission.parse(Action.SUBSCRIBE, wrong))
                    .as(wrong)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining(wrong);
        }
    }

    @Test
    void accessControlNeedsASuperuser() {
        assertThat(ClusterSettingsValidator.validationError(settings)).isEmpty();
        assertThat(ClusterSettingsValidator.validationError(
                        settings.toBuilder().removeUsers(2).build()))
                .hasValueSatisfying(problem -> assertThat(problem).contains("superuser"));
        assertThat(ClusterSettingsValidator.validationError(
                        settings.toBuilder().addUsers(settings.getUsers(0)).build()))
                .contains("there are two users 'shop'");
        for (String ofRocketMq : List.of("_svc", "team:app", "9f2c", "a.b@c")) {
            assertThat(ClusterSettingsValidator.nameProblem(ofRocketMq)).isEmpty();
        }
        assertThat(ClusterSettingsValidator.nameProblem("a/b")).isPresent();
        assertThat(ClusterSettingsValidator.nameProblem("*")).isPresent();
    }

    @ParameterizedTest
    @CsvSource({
        "a%*, a, PUBLISH a%;SUBSCRIBE a%",
        "a%orders, a, PUBLISH a%",
        "a%orders b%orders, '', PUBLISH;PUBLISH a%;PUBLISH b%",
        "R*, '', PUBLISH",
        "*, '', PUBLISH;PUBLISH a%;PUBLISH b%;SUBSCRIBE;SUBSCRIBE a%;SUBSCRIBE b%"
    })
    void tracesStayInTheirNamespace(String readTopics, String namespace, String expected) {
        var changed = settings.toBuilder().clearGrants().addNamespaces("a").addNamespaces("b");
        for (String topic : readTopics.split(" ", -1)) {
            changed.addGrants(grant("shop", GrantedAction.GRANTED_ACTION_SUBSCRIBE, "topic:" + topic));
        }
        AccessTable tenants = AccessTable.ofPermissions(changed.build());
        List<String> allowed = new ArrayList<>();
        for (var action : EnumSet.range(AccessPermission.Action.PUBLISH, AccessPermission.Action.MANAGE)) {
            for (String prefix : List.of("", "a%", "b%")) {
                if (tenants.allows(
                        "shop",
                        AccessPermission.forAction(
                                action, AccessPermission.Resource.TOPIC, prefix + ResourceNames.TRACE_TOPIC))) {
                    allowed.add((action + " " + prefix).strip());
                }
            }
        }

        assertThat(String.join(";", allowed)).isEqualTo(expected);
        assertThat(tenants.onlyNamespaceOf("shop")).isEqualTo(namespace);
    }

    @ParameterizedTest
    @CsvSource({"GRANTED_ACTION_KAFKA_DELETE, false", "GRANTED_ACTION_KAFKA_ALL, false", "GRANTED_ACTION_MANAGE, true"})
    void onlyManageOnAConsumerGroupChangesItsTopics(GrantedAction granted, boolean isAllowed) {
        AccessTable table = AccessTable.ofPermissions(settings.toBuilder()
                .clearGrants()
                .addGrants(grant("shop", granted, "group:billing"))
                .build());

        for (var action : List.of(
                AccessPermission.Action.KAFKA_DELETE,
                AccessPermission.Action.KAFKA_ALTER,
                AccessPermission.Action.KAFKA_ALTER_CONFIGS)) {
            for (String topic : List.of("%DLQ%billing", "%RETRY%billing")) {
                assertThat(table.allows(
                                "shop", AccessPermission.forAction(action, AccessPermission.Resource.TOPIC, topic)))
                        .as("%s %s", action, topic)
                        .isEqualTo(isAllowed);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"GRANTED_ACTION_KAFKA_READ", "GRANTED_ACTION_KAFKA_WRITE", "GRANTED_ACTION_KAFKA_ALL"})
    void kafkaAclsConfineAUserToItsNamespace(GrantedAction action) {
        var changed =
                settings.toBuilder().clearGrants().addNamespaces("a").addGrants(grant("shop", action, "topic:a%*"));

        assertThat(AccessTable.ofPermissions(changed.build()).onlyNamespaceOf("shop"))
                .isEqualTo("a");
    }
}
