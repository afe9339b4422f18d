package io.argosy.cli.users;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.cli.ArgosyMain;
import io.argosy.cli.ClusterPerClass;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.cli.connection.CliEnvironment;
import io.argosy.cli.connection.ProfileStore;
import io.argosy.wire.testing.FakeIdentityProvider;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands for issuers, login rules and logins, with a provider that signs its own tokens. */
final class CompanyLoginTest extends ClusterPerClass {

    private FakeIdentityProvider provider;
    private Path home;

    @BeforeEach
    void addIssuer(@TempDir Path temporary) throws IOException {
        home = temporary;
        provider = new FakeIdentityProvider();
        runOk("cluster oidc add", provider.url(), "--audience=argosy");
        runOk("user create ops --superuser --login groups=mq-admins").assertOutContains("has no secret");
        asPerson(
                        "profile create prod -e",
                        cluster.endpoints(),
                        "--oidc-issuer",
                        provider.url(),
                        "--oidc-client=argosy-cli")
                .assertSucceeded();
        asPerson("profile use prod").assertSucceeded();
    }

    @AfterEach
    void removeIssuer() {
        runOk("cluster oidc remove --yes", provider.url());
        runOk("user delete ops --yes");
        provider.close();
    }

    /** Runs a command with the profiles in {@link #home}, and without the cluster secret. */
    private Run asPerson(String... args) {
        return Run.in(new CliEnvironment(Map.of(), ProfileStore.of(Map.of(), home.toString())), args);
    }

    private String tokenFile(String token) throws IOException {
        return Files.writeString(Files.createTempFile(home, "token", ""), token).toString();
    }

    private List<Path> savedLogins() throws IOException {
        try (Stream<Path> files = Files.list(home.resolve(".config/argosy/logins"))) {
            return files.filter(file -> !file.endsWith(".lock")).toList();
        }
    }

    @Test
    void personLogsInWorksAndIsNamedInTheAuditLog() throws IOException {
        asPerson("topic list").assertFailed(4, "run 'argosy login'");

        asPerson("login")
                .assertSucceeded()
                .assertErrContains(provider.url() + "/approve", "WDJB-MJHT")
                .assertOutContains("anna@example.com", "ops");

        asPerson("user whoami").assertOutContains("ops (anna@example.com, token valid until 20");
        asPerson("topic create by-anna").assertSucceeded();
        asPerson("produce by-anna -m hello").assertSucceeded();
        asPerson("consume by-anna --group g --count 1").assertOutContains("hello");
        asPerson("audit list").assertOutContains("ops (anna@example.com)", "add login groups=mq-admins");
        assertThat(asPerson("audit list -o json").items().findValuesAsText("subject"))
                .contains("id-of-anna");
        assertThat(asPerson("login --print-token").out().strip()).isIn(provider.issuedTokens);
        assertThat(PosixFilePermissions.toString(
                        Files.getPosixFilePermissions(savedLogins().get(0))))
                .isEqualTo("rw-------");

        asPerson("logout").assertSucceeded();
        assertThat(savedLogins()).isEmpty();
        assertThat(provider.validRefreshTokens).isEmpty();
    }

    @Test
    void supportBundleHasNoToken() throws IOException {
        asPerson("login").assertSucceeded();
        Path bundle = home.resolve("bundle.zip");

        asPerson("support-bundle --out", bundle.toString());

        StringBuilder text = new StringBuilder();
        try (var zip = new ZipInputStream(Files.newInputStream(bundle))) {
            while (zip.getNextEntry() != null) {
                text.append(new String(zip.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        assertThat(text).contains("ops").doesNotContain(provider.issuedTokens);
    }

    @Test
    void debugLogOfACommandHasNoToken() throws Exception {
        asPerson("login").assertSucceeded();
        Path output = home.resolve("output");
        var command = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Duser.home=" + home,
                "-cp",
                System.getProperty("java.class.path"),
                ArgosyMain.class.getName(),
                "topic",
                "list",
                "--timeout=60s");
        command.environment().clear();
        command.environment().put("ARGOSY_LOG_LEVEL", "TRACE");

        Process process = command.redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
        } finally {
            process.destroyForcibly();
        }

        assertThat(process.exitValue()).as(Files.readString(output)).isZero();
        assertThat(Files.readString(output)).doesNotContain(provider.issuedTokens);
    }

    @Test
    void concurrentCommandsRenewASessionWhoseRefreshTokensWorkOnce() {
        provider.reportedLifetime = Duration.ofSeconds(1);
        asPerson("login").assertSucceeded();
        int issued = provider.issuedTokens.size();

        TestClusters.awaitCommand().until(() -> {
            Run.runInParallel(Collections.nCopies(3, () -> asPerson("user whoami")))
                    .forEach(Run::assertSucceeded);
            return provider.issuedTokens.size() > issued + 2;
        });

        provider.validRefreshTokens.clear();
        TestClusters.awaitCommand()
                .untilAsserted(
                        () -> asPerson("topic list").assertFailed(4, "Session not active", "run 'argosy login'"));
    }

    @Test
    void deniedLoginSavesNothingAndAnUnmatchedOneNamesItsCause() {
        provider.deviceError = "access_denied";
        asPerson("login").assertFailed(4, "access_denied");
        asPerson("logout").assertOutContains("not logged in");

        provider.deviceError = "";
        runOk("user alter ops --remove-login groups=mq-admins");
        asPerson("login").assertFailed(4, "no login rule matches anna@example.com (sub=id-of-anna)");
        asPerson("cluster oidc test").assertFailed(4, "nothing was tested", "--secret-file");
        run("user alter ops --remove-login groups=typo").assertFailed(4, "has no login rule");
    }

    @Test
    void disabledUserWithASubjectRuleBlocksOnePerson() {
        asPerson("login").assertSucceeded();
        runOk("user alter ops --login sub=id-of-anna");

        runOk("user create blocked --disabled --login sub=id-of-anna");

        asPerson("topic list").assertFailed(4, "user 'blocked' is disabled");
        runOk("user delete blocked --yes");
    }

    @Test
    void emailWithoutVerificationLogsInOnlyWhileItsIssuerAssumesIt() throws IOException {
        runOk("user alter ops --login email=chief@example.com");
        String token = tokenFile(provider.sign(provider.claims("a").claim("email", "chief@example.com")));
        asPerson("user whoami --token-file", token).assertFailed(4, "--assume-email-verified true");
        assertThat(runOk("export --sections issuers").out()).doesNotContain("assume-email-verified");

        runOk("cluster oidc alter", provider.url(), "--assume-email-verified", "true");
        runOk("cluster oidc alter", provider.url(), "--audience=argosy");
        runOk("cluster oidc add", provider.url(), "--audience=argosy", "--assume-email-verified");
        asPerson("user whoami --token-file", token).assertOutContains("ops (chief@example.com");
        assertThat(runOk("cluster oidc list -o json").items().findValuesAsText("assumeEmailVerified"))
                .containsExactly("true");
        assertThat(runOk("audit list -o json").out()).contains("and assume-email-verified");
        Path exported = Files.writeString(
                home.resolve("cluster.yaml"), runOk("export --sections issuers").out());

        runOk("cluster oidc alter", provider.url(), "--assume-email-verified", "false");
        asPerson("user whoami --token-file", token).assertFailed(4, "no login rule matches a ");

        runOk("apply -f", exported.toString()).assertOutContains("assume-email-verified");
        asPerson("user whoami --token-file", token).assertOutContains("ops (chief@example.com");
    }

    @Test
    void commandsThatAskOnlyOnceSurviveAKeyRotation() throws IOException {
        var claims = provider.claims("a").claim("groups", "mq-admins");

        provider.rotateKey();
        asPerson("user alter ops --messages-in 20 --token-file", tokenFile(provider.sign(claims)))
                .assertSucceeded();
        provider.rotateKey();
        String file = tokenFile(provider.sign(claims));
        assertThat(asPerson("cluster status --token-file", file).out()).doesNotContain("cannot be checked");

        asPerson("user alter ops --remove-login groups=mq-admins --token-file", file)
                .assertSucceeded()
                .assertErrContains("has ended your own access");
    }

    @Test
    void personChoosesAmongUsersAndASecretReplacesTheLogin() {
        runOk("user create viewer --login email=anna@example.com");
        asPerson("login").assertOutContains("ops or viewer", "--user");

        asPerson("user whoami").assertFailed(4, "can log in as ops or viewer");
        asPerson("user whoami --user ops").assertOutContains("ops (anna");
        asPerson("profile alter prod --user viewer").assertSucceeded();
        asPerson("user whoami").assertOutContains("viewer (anna");

        asPerson("logout").assertSucceeded();
        provider.down = true;
        asPerson("login").assertFailed(3, "HTTP status 503");
        asPerson("user whoami --secret-file", cluster.secretFile().toString()).assertOutContains("the cluster secret");
        runOk("user delete viewer --yes");
    }

    @Test
    void clusterSecretInTheEnvironmentNeverReplacesALoginUnnoticed() {
        var environment = new CliEnvironment(
                Map.of("ARGOSY_SECRET_FILE", cluster.secretFile().toString()),
                ProfileStore.of(Map.of(), home.toString()));

        Run.in(environment, "login").assertFailed(2, "a secret file or token file is in effect");
        Run.in(environment, "profile create other --oidc-client=a --oidc-issuer", provider.url())
                .assertFailed(2, "from ARGOSY_SECRET_FILE");
    }

    @Test
    void tokenFileWorksAsPeopleSaveIt() throws IOException {
        String token = provider.sign(provider.claims("a").claim("groups", "mq-admins"));
        Path file = home.resolve("token");
        for (byte[] saved : List.of(
                (token + "\r\n").getBytes(StandardCharsets.UTF_16),
                ("\uFEFFBearer " + token + "\n").getBytes(StandardCharsets.UTF_8))) {
            asPerson("--token-file", Files.write(file, saved).toString(), "user", "whoami")
                    .assertOutContains("ops (a,");
        }
        asPerson("topic list --token-file", tokenFile("{\"access_token\":\"" + token + "\"}"))
                .assertFailed(2, "only the value of access_token");
        asPerson("topic list --token-file", tokenFile("a".repeat(100_000))).assertFailed(2, "longer than 16384");
        asPerson("topic list --token-file", home.resolve("missing").toString())
                .assertFailed(2, "there is no such file");
        asPerson("topic list -e mq.invalid --token-file", file.toString()).assertFailed(2, "only over TLS");
    }

    @Test
    void testCommandExplainsTokensAndIssuers() throws IOException {
        var claims = provider.claims("id-7").claim("groups", List.of("/mq-admins"));
        run("cluster oidc test", tokenFile(provider.sign(claims)))
                .assertExitCode(4)
                .assertOutContains("  groups=/mq-admins", "no login rule matches id-7", "argosy user alter");
        runOk("user alter ops --login groups=/mq-admins");
        assertThat(runOk("cluster oidc test -o json", tokenFile(provider.sign(claims)))
                        .text("user"))
                .isEqualTo("ops");

        provider.down = true;
        run("cluster oidc test").assertExitCode(5).assertOutContains("has only the keys of", "HTTP status 503");
        provider.rotateKey();
        Run unchecked = asPerson("user whoami --timeout 2s --token-file", tokenFile(provider.sign(claims)));
        assertThat(unchecked.assertExitCode(3).err()).doesNotContain("check that the broker is running");
    }

    @Test
    void issuerIsCheckedBeforeAndAfterItIsStored() throws IOException {
        run("cluster oidc add http://sso.example.com --audience a").assertFailed(2, "https://");
        run("cluster oidc add", provider.url(), "--audience=other").assertFailed(4, "oidc alter");
        run("cluster oidc remove", provider.url())
                .assertErrContains("rejects the clients that log in with its tokens as ops");
        String withSlash = provider.url() + "/";

        run("cluster oidc add", withSlash, "--audience=a").assertFailed(5, "calls itself '" + provider.url() + "'");

        run("user alter ops --login a=b").assertFailed(2, "a=b from ISSUER", provider.url() + ", " + withSlash);
        run("cluster oidc add", withSlash + ".well-known/openid-configuration", "--audience=a")
                .assertFailed(2, "discovery document");
        run("user alter ops --login", "a=b from https://other.example")
                .assertFailed(4, "must be an issuer of the cluster");
        runOk("cluster oidc remove", withSlash);
        runOk("cluster oidc alter", provider.url(), "--audience=b", "--audience=a");
        assertThat(runOk("cluster oidc list -o json").items())
                .map(issuer -> issuer.get("audiences").toString())
                .containsExactly("[\"a\",\"b\"]");
    }

    @Test
    void exportedIssuersAndRulesAreAppliedAgain() throws IOException {
        runOk("user alter ops --login", "groups=CN=MQ Admins,OU=IT: 中文");
        Run.of("tls init --hosts=a", "--out=" + home.resolve("tls")).assertSucceeded();
        runOk("cluster oidc alter", provider.url(), "--ca-file=" + home.resolve("tls/authority.pem"));
        String exported = runOk("export --sections issuers,users").out();
        String file = Files.writeString(home.resolve("cluster.yaml"), exported).toString();
        runOk("cluster oidc remove --yes", provider.url());
        assertThat(runOk("export").out()).doesNotContain("issuers", "login");

        runOk("apply -f", file).assertOutContains("+ issuer " + provider.url());

        assertThat(runOk("export --sections issuers,users").out())
                .isEqualTo(exported)
                .contains("BEGIN CERTIFICATE", "OU=IT: 中文");
        assertThat(runOk("apply --dry-run -f", file).out()).doesNotContain("issuer ", "user ops");
        Files.writeString(Path.of(file), "issuers: {}\n...\n");
        run("apply --prune --yes -f", file).assertErrContains("user 'ops' has a login rule");
        Files.writeString(Path.of(file), "users: {ops: {login: [a=b]}}\n");
        run("apply -f", file).assertFailed(2, "a=b from ISSUER");
    }
}
