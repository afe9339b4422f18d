package io.argosy.broker.leader.access.token;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jwt.JWTClaimsSet;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.access.TokenLogin;
import io.argosy.wire.testing.FakeIdentityProvider;
import io.argosy.wire.testing.TunnelProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Most cases come from bug reports against the OIDC support of Kafka, Strimzi, Pulsar, RabbitMQ and OpenSearch. */
@SuppressWarnings("JavaUtilDate") // Nimbus takes dates.
final class TokenVerifierTest {

    @TempDir
    private Path directory;

    private final FakeIdentityProvider provider = new FakeIdentityProvider();
    private final ClusterSettings.Builder settings =
            ClusterSettings.newBuilder().addTokenIssuers(provider.issuer());
    private volatile Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    private TokenVerifier verifier;

    TokenVerifierTest() throws IOException {}

    @BeforeEach
    void start() {
        settings.addUsers(user("shop", "sub", "shop-service"));
        verifier = new TokenVerifier(directory, () -> now);
    }

    @AfterEach
    void stop() {
        verifier.close();
        provider.close();
    }

    private User.Builder user(String name, String claim, String value) {
        return User.newBuilder().setName(name).addLoginRules(provider.rule(claim, value));
    }

    private AuthenticationResult identify(String token, String user) {
        verifier.applySettings(settings.build());
        return verifier.identifyWithNewKeys("Bearer " + token, user).join();
    }

    /** Returns the user, or else why the token is not accepted. */
    private String outcome(String token) {
        AuthenticationResult result = identify(token, "");
        return result.user() + result.failureReason();
    }

    private String outcome(JWTClaimsSet.Builder claims) {
        return outcome(provider.sign(claims));
    }

    private void restart() {
        verifier.close();
        verifier = new TokenVerifier(directory, () -> now);
    }

    @Test
    void cachedTokenIsValidUntilAMinuteAfterItExpires() {
        String token = provider.token("shop-service", now.plusSeconds(10));
        assertThat(outcome(token)).isEqualTo("shop");

        now = now.plusSeconds(69);
        assertThat(verifier.identify("Bearer " + token, "").user()).isEqualTo("shop");
        now = now.plusSeconds(1);
        assertThat(verifier.identify("Bearer " + token, "").failureReason()).contains("rejected: it expired at");
    }

    @Test
    void tokenNeedsAValidityPeriodAndASubject() {
        assertThat(outcome(provider.claims("shop-service").notBeforeTime(Date.from(now.plusSeconds(60)))))
                .isEqualTo("shop");
        assertThat(outcome(provider.claims("shop-service").notBeforeTime(Date.from(now.plusSeconds(61)))))
                .contains("not valid before", "clocks");
        assertThat(outcome(provider.claims("shop-service").expirationTime(null)))
                .contains("no expiry time");
        assertThat(outcome(provider.claims(" "))).contains("no subject");
    }

    @Test
    void anyAudienceOfTheTokenMayMatchAnyOfTheIssuer() {
        settings.getTokenIssuersBuilder(0).addAudiences("api://mq");

        assertThat(outcome(provider.claims("shop-service").audience(List.of("account", "api://mq"))))
                .isEqualTo("shop");
        assertThat(outcome(provider.claims("shop-service").audience("account")))
                .contains("[account]", "[argosy, api://mq]");
        assertThat(outcome(provider.claims("shop-service").audience(List.of()))).contains("its audience is []");
    }

    @Test
    void issuersThatDifferByASuffixAreBothNamed() {
        assertThat(outcome(provider.claims("shop-service").issuer(provider.url() + "/")))
                .contains("'" + provider.url() + "/'", "'" + provider.url() + "'");
        assertThat(outcome(provider.claims("shop-service").issuer("https://other.example")))
                .contains("other.example")
                .doesNotContain(provider.url());
    }

    @Test
    void rsaTokensOfAnyTypeAreAcceptedWithOrWithoutAKeyId() throws Exception {
        RSAKey key = new RSAKeyGenerator(2048).keyID("rsa").generate();
        provider.keys.add(key);
        for (var header : List.of(
                new JWSHeader.Builder(JWSAlgorithm.RS256).keyID("rsa").type(new JOSEObjectType("at+jwt")),
                new JWSHeader.Builder(JWSAlgorithm.PS512))) {
            assertThat(outcome(
                            FakeIdentityProvider.sign(provider.claims("shop-service"), header, new RSASSASigner(key))))
                    .isEqualTo("shop");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "groups, /IT/mq admins, true",
        "groups, /IT, false",
        "realm_access.roles, writer, true",
        "kubernetes.io.serviceaccount.name, billing, true",
        "scope, mq:write, true",
        "scope, mq, false",
        "scp, mq.write, true",
        "scp, mq.read mq.write, true",
        "scp, mq, false",
        "admin, true, true",
        "tenant, 42, true",
        "email, anna@example.com, false"
    })
    void ruleMatchesOneExactValueOfAClaim(String claim, String value, boolean matches) {
        settings.addUsers(user("ops", claim, value));
        var claims = provider.claims("anna")
                .claim("groups", List.of("staff", "/IT/mq admins"))
                .claim("realm_access", Map.of("roles", List.of("writer")))
                .claim("kubernetes.io", Map.of("serviceaccount", Map.of("name", "billing")))
                .claim("scope", "openid mq:write")
                .claim("scp", "mq.read mq.write")
                .claim("admin", true)
                .claim("tenant", 42)
                .claim("email", "anna@example.com")
                .claim("email_verified", false);

        assertThat(outcome(claims)).startsWith(matches ? "ops" : "the token was rejected: no login rule matches anna ");
    }

    @Test
    void callerChoosesAmongMatchingUsersUnlessARuleNamesItsSubject() {
        settings.addUsers(user("ops", "groups", "a")).addUsers(user("dev", "groups", "b"));
        String token = provider.sign(provider.claims("id-1")
                .claim("groups", List.of("a", "b"))
                .claim("email", "anna@example.com\n")
                .claim("email_verified", true));

        assertThat(outcome(token)).contains("anna@example.com? can log in as dev or ops");
        assertThat(identify(token, "ops").user()).isEqualTo("ops");
        assertThat(identify(token, "*").token().orElseThrow().users()).containsExactly("dev", "ops");
        assertThat(identify(token, "shop").failureReason()).contains("but not as 'shop'");

        settings.addUsers(user("anna", "sub", "id-1"));
        assertThat(outcome(token)).isEqualTo("anna");
        settings.getUsersBuilder(3).setDisabled(true);
        assertThat(identify(token, "ops").failureReason()).contains("user 'anna' is disabled");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "*", "shop"})
    void disabledUserWithASubjectRuleBlocksThatSubjectForAllUsers(String chosenUser) {
        settings.getUsersBuilder(0).addLoginRules(provider.rule("sub", "colleague"));
        settings.addUsers(user("blocked", "sub", "shop-service").setDisabled(true));

        assertThat(identify(provider.token("shop-service"), chosenUser).failureReason())
                .contains("user 'blocked' is disabled", "sub=shop-service");
        assertThat(identify(provider.token("colleague"), chosenUser).user()).isEqualTo("shop");
    }

    @Test
    void disabledUserWithAnotherRuleBlocksNobody() {
        settings.addUsers(user("retired", "groups", "a").setDisabled(true)).addUsers(user("dev", "groups", "a"));

        assertThat(outcome(provider.claims("id-1").claim("groups", "a"))).isEqualTo("dev");
    }

    @ParameterizedTest
    @CsvSource({
        "     ,      , false",
        "     , false, false",
        "     , true , true",
        "     , 1    , true",
        "true ,      , true",
        "true , false, false",
        "false,      , false",
        "false, true , false",
        "maybe,      , false"
    })
    void emailMatchesARuleAndNamesThePersonOnlyIfItIsVerified(
            @Nullable String emailVerified, @Nullable String domainVerified, boolean isTrusted) {
        settings.addUsers(user("ops", "email", "chief@example.com")).addUsers(user("dev", "groups", "a"));
        String token = provider.sign(provider.claims("id-1")
                .claim("groups", "a")
                .claim("email", "chief@example.com")
                .claim("email_verified", emailVerified)
                .claim("xms_edov", domainVerified));

        var login = identify(token, "dev").token().orElseThrow();

        assertThat(login.users().contains("ops")).isEqualTo(isTrusted);
        assertThat(login.person()).isEqualTo(isTrusted ? "chief@example.com" : "id-1");
        assertThat(verifier.claimsOf("Bearer " + token).contains("email=chief@example.com"))
                .isEqualTo(isTrusted);
    }

    @Test
    void issuerSettingTrustsAnEmailUnlessEmailVerifiedIsFalse() {
        settings.addUsers(user("ops", "email", "chief@example.com"));
        settings.getTokenIssuersBuilder(0).setAssumeEmailVerified(true);
        var claims = provider.claims("id-1").claim("email", "chief@example.com");
        String token = provider.sign(claims);

        assertThat(identify(token, "ops").token().orElseThrow().person()).isEqualTo("chief@example.com");
        assertThat(verifier.claimsOf("Bearer " + token)).contains("email=chief@example.com");
        assertThat(outcome(claims.claim("xms_edov", false))).isEqualTo("ops");
        for (Object denial : List.of(false, "False", 0)) {
            assertThat(outcome(claims.claim("email_verified", denial)))
                    .contains("email_verified is false")
                    .doesNotContain("--assume-email-verified");
        }
    }

    @Test
    void everyRejectionThatAnIgnoredEmailCanCauseNamesTheSetting() {
        String remedy = "oidc alter " + provider.url() + " --assume-email-verified true";
        String token = provider.sign(
                provider.claims("id-1").claim("email", "chief@example.com").claim("groups", "a"));
        assertThat(outcome(token)).as("without a rule for an address").doesNotContain(remedy);

        settings.addUsers(user("ops", "email", "chief@example.com"));
        assertThat(outcome(token)).contains("no login rule matches", remedy);
        settings.addUsers(user("dev", "groups", "a"));
        assertThat(identify(token, "ops").failureReason()).contains("but not as 'ops'", remedy);
        settings.getUsersBuilder(2).setDisabled(true);
        assertThat(outcome(token)).contains("user 'dev' is disabled", remedy);
    }

    @Test
    void ruleAndKeysOfOneIssuerDoNotServeAnother() throws IOException {
        try (var other = new FakeIdentityProvider()) {
            settings.addTokenIssuers(other.issuer());

            assertThat(outcome(other.token("shop-service"))).contains("no login rule matches");
            assertThat(outcome(other.sign(provider.claims("shop-service")))).contains("rejected: no current key");
        }
    }

    @Test
    void newKeyIsFetchedAndAWithdrawnOneStopsWorking() {
        String old = provider.token("shop-service");
        assertThat(outcome(old)).isEqualTo("shop");
        provider.rotateKey();
        assertThat(outcome(provider.token("shop-service"))).isEqualTo("shop");
        assertThat(verifier.identify("Bearer " + old, "").user()).isEqualTo("shop");

        provider.keys.remove(0);
        verifier.refreshKeys().join();

        assertThat(verifier.identify("Bearer " + old, "").isAuthenticated()).isFalse();
    }

    @Test
    void forgedTokensShareTheirFetches() {
        assertThat(outcome(provider.token("shop-service"))).isEqualTo("shop");
        var key = FakeIdentityProvider.newKey();
        List<String> forged = Stream.generate(
                        () -> "Bearer " + FakeIdentityProvider.sign(provider.claims("shop-service"), key))
                .limit(100)
                .toList();

        var results = forged.stream()
                .map(token -> verifier.identifyWithNewKeys(token, ""))
                .toList();

        assertThat(results)
                .allSatisfy(result -> assertThat(result.join().failureReason()).contains("rejected: no current key"));
        assertThat(provider.keyFetches).hasValueLessThan(20);
    }

    @Test
    void savedKeysServeForADayWhileTheProviderIsDown() {
        String token = provider.token("shop-service", now.plus(Duration.ofDays(7)));
        assertThat(outcome(token)).isEqualTo("shop");
        verifier.refreshKeys().join();
        provider.down = true;
        restart();

        now = now.plus(Duration.ofHours(23));
        assertThat(outcome(token)).isEqualTo("shop");
        assertThat(verifier.oldestKeysAgeSeconds())
                .isEqualTo(Duration.ofHours(23).toSeconds());
        now = now.plus(Duration.ofHours(1));
        assertThat(outcome(token)).contains("cannot be checked now", "HTTP status 503");
        provider.down = false;
        assertThat(outcome(token)).isEqualTo("shop");
    }

    @Test
    void keysThatCannotBeSavedStillServe() throws IOException {
        Files.createFile(directory.resolve("token-keys"));

        assertThat(outcome(provider.token("shop-service"))).isEqualTo("shop");
    }

    @ParameterizedTest
    @CsvSource({
        "issuer, https://sso.example.com/v2.0, calls itself 'https://sso.example.com/v2.0'",
        "jwks_uri, http://sso.example.com/keys, must be an https:// URL",
        "jwks_uri, file:///etc/keys, must be an https:// URL"
    })
    void faultyDiscoveryDocumentIsExplained(String member, String value, String cause) {
        provider.discoveryOverrides.put(member, value);

        assertThat(outcome(provider.token("shop-service"))).contains("cannot be checked now", cause);
    }

    @Test
    void providerWithAPrivateCaNeedsThatCa() throws Exception {
        try (var secure = FakeIdentityProvider.withTls("127.0.0.1")) {
            settings.setTokenIssuers(0, secure.issuer()).getUsersBuilder(0).setLoginRules(0, secure.rule("sub", "a"));
            assertThat(outcome(secure.token("a"))).contains("TLS failed", "private CA");

            settings.getTokenIssuersBuilder(0).setCaCertificates(secure.caCertificate());

            assertThat(outcome(secure.token("a"))).isEqualTo("shop");
        }
    }

    /** https://github.com/redpanda-data/redpanda/pull/30268 */
    @Test
    void keysAreFetchedThroughTheProxyOfTheEnvironment() throws Exception {
        try (var remote = FakeIdentityProvider.withTls("login.invalid");
                var proxy = new TunnelProxy(remote.port(), "")) {
            verifier.close();
            verifier = new TokenVerifier(directory, Map.of("HTTPS_PROXY", "http://" + proxy.address()), () -> now);
            settings.addTokenIssuers(remote.issuer()).getUsersBuilder(0).addLoginRules(remote.rule("sub", "a"));
            assertThat(outcome(remote.token("a"))).contains("through the proxy " + proxy.address(), "TLS failed");

            settings.getTokenIssuersBuilder(1).setCaCertificates(remote.caCertificate());

            assertThat(outcome(remote.token("a"))).isEqualTo("shop");
            assertThat(outcome(provider.token("shop-service"))).isEqualTo("shop");
            assertThat(proxy.requests).containsOnly("CONNECT login.invalid:" + remote.port() + " HTTP/1.1");
        }
    }

    /** https://github.com/oauth2-proxy/oauth2-proxy/issues/891 and https://github.com/camunda/camunda/issues/44650 */
    @Test
    void tokenWithoutAnAudienceMustNameAListedClient() {
        var claims = provider.claims("shop-service").claim("aud", null);
        assertThat(outcome(claims.claim("client_id", "argosy"))).contains("its client is 'argosy'", "--client ID");

        settings.getTokenIssuersBuilder(0).addClients("shop-app");

        assertThat(outcome(claims.claim("client_id", "shop-app"))).isEqualTo("shop");
        assertThat(outcome(claims.claim("client_id", List.of("shop-app")))).contains("its audience is []");
        assertThat(outcome(claims.claim("client_id", null).claim("azp", "shop-app")))
                .contains("its audience is []");
        assertThat(outcome(claims.audience("shop-app"))).contains("its audience is [shop-app]");
    }

    /** Nimbus would not write most of these values. */
    @ParameterizedTest
    @ValueSource(strings = {"\"payroll\"", "\"\"", "[]", "[null]", "[7]", "7", "true", "{}"})
    void listedClientDoesNotExcuseAnyOtherAudience(String audience) {
        settings.getTokenIssuersBuilder(0).addClients("shop-app");
        String json = provider.claims("shop-service")
                .claim("client_id", "shop-app")
                .build()
                .toString()
                .replace("\"argosy\"", audience);

        assertThat(outcome(provider.signJson(json))).startsWith("the token was rejected");
    }

    @Test
    void subjectClaimIdentifiesOnlyTheHolderOfATokenWithoutSub() {
        settings.addUsers(user("billing", "client_id", "billing-app")).addUsers(user("dev", "groups", "a"));
        var claims = provider.claims("")
                .subject(null)
                .claim("client_id", "billing-app")
                .claim("groups", "a");
        assertThat(outcome(claims)).contains("no subject", "--subject-claim CLAIM");

        settings.getTokenIssuersBuilder(0).setSubjectClaim("client_id");

        TokenLogin login = identify(provider.sign(claims), "").token().orElseThrow();
        assertThat(List.of(login.person(), login.subject())).containsOnly("billing-app");
        assertThat(login.users()).containsExactly("billing");
        settings.getUsersBuilder(1).setDisabled(true);
        assertThat(outcome(claims)).contains("client_id=billing-app blocks that subject");
        assertThat(outcome(claims.subject("anna"))).isEqualTo("dev");
    }

    @Test
    void subjectClaimNeedsOneValueAndNeverMatchesASubRule() {
        settings.getTokenIssuersBuilder(0).setSubjectClaim("client_id");
        var claims = provider.claims("").subject(null);

        assertThat(outcome(claims.claim("client_id", "shop-service")))
                .contains("no login rule matches shop-service (client_id=shop-service)");
        assertThat(outcome(claims.claim("client_id", List.of("a", "b")))).contains("no subject");
        assertThat(outcome(claims.claim("client_id", " "))).contains("no subject");
    }

    @Test
    void aliasHasTheKeysAudiencesAndRulesOfItsIssuerUntilItIsRemoved() throws IOException {
        String alias = "https://sts.example/tenant-1/";
        String token = provider.sign(provider.claims("shop-service").issuer(alias));
        settings.getTokenIssuersBuilder(0).addAliases(alias);
        try (var other = new FakeIdentityProvider()) {
            settings.addTokenIssuers(other.issuer());

            assertThat(outcome(token)).isEqualTo("shop");
            assertThat(outcome(other.sign(provider.claims("shop-service").issuer(alias))))
                    .contains("no current key");
            assertThat(outcome(provider.claims("shop-service").issuer(alias).audience("payroll")))
                    .contains("its audience is [payroll]");
            assertThat(outcome(provider.claims("shop-service").issuer("https://sts.example/tenant-2/")))
                    .contains("its issuer is");

            settings.getTokenIssuersBuilder(0).clearAliases();
            assertThat(outcome(token)).contains("its issuer is");
        }
    }

    /** https://github.com/coreos/go-oidc/issues/344 and https://github.com/manfredsteyer/angular-oauth2-oidc/issues/523 */
    @ParameterizedTest
    @CsvSource({
        "accounts.example, accounts.example, true",
        "https://sts.example/{tenantid}/, https://sts.example/tenant-2/, false",
        "https://sts.example/*, https://sts.example/tenant-2/, false",
        "https://sts.example/tenant-1, https://sts.example/tenant-10, false",
        "https://sts.example/tenant-1, https://sts.example/TENANT-1, false"
    })
    void aliasIsNeverAPatternOrAPrefix(String alias, String issuer, boolean logsIn) {
        settings.getTokenIssuersBuilder(0).addAliases(alias);

        assertThat(outcome(provider.claims("shop-service").issuer(issuer)))
                .startsWith(logsIn ? "shop" : "the token was rejected: its issuer is");
    }

    @Test
    void unverifiedAddressIsNoSubject() {
        settings.getTokenIssuersBuilder(0).setSubjectClaim("email");
        settings.addUsers(user("ops", "email", "anna@example.com"));
        var claims = provider.claims("").subject(null).claim("email", "anna@example.com");

        assertThat(outcome(claims)).contains("no subject");
        assertThat(outcome(claims.claim("email_verified", true))).isEqualTo("ops");
    }

    @Test
    void keyAddressReplacesDiscoveryAndTheSavedKeysOfAnotherAddress() throws IOException {
        String old = provider.token("shop-service");
        assertThat(outcome(old)).isEqualTo("shop");
        provider.down = true;
        try (var mirror = new FakeIdentityProvider()) {
            mirror.down = true;
            settings.getTokenIssuersBuilder(0).setKeysUrl(mirror.url() + "/keys");
            assertThat(outcome(old)).contains("cannot be checked now", mirror.url() + "/keys");

            mirror.down = false;
            assertThat(outcome(mirror.sign(provider.claims("shop-service")))).isEqualTo("shop");
            assertThat(outcome(mirror.token("shop-service"))).contains("its issuer is");
        }
    }

    @Test
    void oneScopeOfScpDoesNotChangeTheUserThatOtherRulesSelect() {
        settings.addUsers(user("analyst", "scp", "mq.read")).addUsers(user("dev", "groups", "a"));
        String token =
                provider.sign(provider.claims("id-1").claim("groups", "a").claim("scp", "mq.read mq.write"));

        assertThat(outcome(token)).isEqualTo("dev");
        assertThat(identify(token, "*").user()).isEqualTo("dev");
        assertThat(identify(token, "analyst").user()).isEqualTo("analyst");
        settings.getUsersBuilder(2).setLoginRules(0, provider.rule("scp", "mq.write"));
        assertThat(outcome(token)).contains("can log in as analyst or dev");
    }

    @Test
    void rejectionSaysThatTheProviderHasOmittedTheGroups() {
        assertThat(outcome(provider.claims("id-1"))).doesNotContain("app roles");
        assertThat(outcome(provider.claims("id-1").claim("_claim_names", Map.of("groups", "src1"))))
                .contains("no login rule matches", "omitted its claim groups", "app roles");
        assertThat(outcome(provider.claims("id-1").claim("hasgroups", true))).contains("app roles");
    }

    @Test
    void rejectionOfATokenForTheProviderItselfNamesTheOptions() {
        var key = FakeIdentityProvider.newKey();

        assertThat(outcome("ya29.opaque")).contains("--oidc-id-token");
        assertThat(outcome(FakeIdentityProvider.sign(
                        provider.claims("shop-service").audience("graph"), key)))
                .contains("no current key", "another application", "--oidc-scope")
                .doesNotContain("[argosy]");
        assertThat(outcome(FakeIdentityProvider.sign(provider.claims("shop-service"), key)))
                .doesNotContain("another application");
    }

    @Test
    void damagedTokensAreNeitherAcceptedNorQuoted() {
        String token = provider.token("shop-service");
        assertThat(outcome(token)).isEqualTo("shop");
        var random = new SplittableRandom(1);
        List<String> values =
                List.of("null", "[]", "{}", "1e999", "[null]", "\"\"", "[".repeat(5_000), "{\"a\":1}", "true");
        List<String> members = List.of("alg", "kid", "crit", "b64", "jwk", "enc", "iss", "aud", "exp", "nbf", "sub");
        for (int i = 0; i < 1_000; i++) {
            String[] parts = token.split("\\.", -1);
            int part = random.nextInt(2);
            String json = new Base64URL(parts[part]).decodeToString();
            String value = values.get(random.nextInt(values.size()));
            String member = "\"" + members.get(random.nextInt(members.size())) + "\":";
            String changed = switch (random.nextInt(3)) {
                case 0 -> value;
                case 1 -> json.substring(0, random.nextInt(json.length()));
                default -> "{" + member + value + "," + json.substring(1).replace(member, "\"x\":");
            };
            parts[part] = Base64URL.encode(changed.getBytes(UTF_8)).toString();

            AuthenticationResult result = verifier.identify("Bearer " + String.join(".", parts), "");

            assertThat(result.isBlocked()).as(changed).isTrue();
            assertThat(result.failureReason()).doesNotContain(parts[2]);
        }
    }

    @Test
    void clusterWithoutAnIssuerWritesNoFile() {
        verifier.applySettings(ClusterSettings.getDefaultInstance());

        assertThat(verifier.hasIssuers()).isFalse();
        assertThat(directory).isEmptyDirectory();
    }
}
