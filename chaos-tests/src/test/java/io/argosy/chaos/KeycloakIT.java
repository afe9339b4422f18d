package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.nimbusds.jwt.SignedJWT;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Company login with a real Keycloak, real server processes and TLS. The last test stops Keycloak. */
@LongRun
@TestMethodOrder(OrderAnnotation.class)
class KeycloakIT {

    /** At least 3, because a token is accepted for two minutes. */
    private static final Duration TRAFFIC_DURATION = Duration.ofMinutes(Integer.getInteger("argosy.loginMinutes", 10));

    private static final String PERSON = "anna@example.com";

    /** The header and the start of the claims. Keycloak's access, ID and refresh tokens all have this form. */
    private static final Pattern TOKEN = Pattern.compile("eyJ[\\w-]{10,}\\.eyJ");

    private static final Pattern GUIDE_BLOCK =
            Pattern.compile("(?s)<!-- not run: needs an identity provider -->\\s*```sh\n(.*?)```");

    @TempDir
    private static Path directory;

    @AutoClose
    private static TestCluster cluster;

    @AutoClose
    private static Keycloak keycloak;

    private static Path ca;
    private static String clerkSecret;

    @BeforeAll
    static void start() throws Exception {
        Keycloak.assumeInstalled();
        ca = directory.resolve("authority.pem");
        cluster = TestCluster.start(
                "keycloak",
                3,
                serverTls(),
                unstarted -> unstarted.runCli("tls", "init", "--hosts", "localhost", "--out", directory.toString()));
        keycloak = new Keycloak(directory);
        cluster.runCli("cluster", "oidc", "add", keycloak.issuer(), "--audience=argosy", "--ca-file=" + ca);
        cluster.runCli("user", "create", "ops", "--superuser", "--login", "groups=mq-admins");
        cluster.runCli("user", "create", "shop", "--login", "azp=" + Keycloak.SERVICE);
        clerkSecret = cluster.createUser("clerk", "--superuser");
        cluster.runCli("acl", "grant", "shop", "publish", "topic:shop-*");
        cluster.runCli("acl", "grant", "shop", "subscribe", "topic:shop-*");
        cluster.runCli("acl", "grant", "shop", "subscribe", "group:shop-*");
        cluster.runCli("cluster", "access", "on", "--yes");
        cluster.runCli("topic", "create", "orders");
        cluster.runCli("topic", "create", "shop-outage");
    }

    private static Map<String, String> serverTls() {
        return Map.of(
                "ARGOSY_CLIENT_TLS_CERTIFICATE", directory + "/server-localhost.pem",
                "ARGOSY_CLIENT_TLS_KEY", directory + "/server-localhost.key");
    }

    @AfterEach
    void noTokenIsInALogOrASupportBundle(@TempDir Path output) throws Exception {
        Map<String, String> texts = new TreeMap<>();
        try (Stream<Path> logs = Files.list(cluster.directory().resolve("logs"))) {
            for (Path log : logs.toList()) {
                texts.put(log.toString(), Files.readString(log));
            }
        }
        assertThat(texts).hasSizeGreaterThan(3);
        Path bundle = output.resolve("bundle.zip");
        cluster.runCli("support-bundle", "--out", bundle.toString());
        try (ZipFile zip = new ZipFile(bundle.toFile())) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                texts.put(entry.getName(), new String(zip.getInputStream(entry).readAllBytes(), UTF_8));
            }
        }

        assertThat(texts.keySet())
                .noneMatch(name -> TOKEN.matcher(texts.getOrDefault(name, "")).find());
    }

    @Test
    @Order(1)
    void browserLogsInToTheConsoleAndTheAuditLogNamesThePerson() throws Exception {
        ConsoleWithLogin.assumeChromium();
        Path secret = Files.writeString(directory.resolve("console.secret"), Keycloak.CONSOLE_SECRET + "\n");
        try (var console = new ConsoleWithLogin(
                "keycloak-console",
                cluster,
                "--tls-ca=" + ca,
                "--oidc-issuer=" + keycloak.issuer(),
                "--oidc-client=argosy-console",
                "--oidc-client-secret-file=" + secret,
                "--oidc-ca=" + ca)) {
            Browser browser = console.browser;
            browser.acceptPrivateCertificates();
            browser.open(console.publicUrl + "#/topics/orders");
            console.clickCompanyLogin();
            browser.await("!!document.querySelector('#username')");
            browser.await(Keycloak.nextStepScript(""));

            console.changeTopicAndAssertThatTheAuditLogNames(PERSON);

            browser.click("#guest button");
            console.clickCompanyLogin();
            browser.await("!!document.querySelector('#password')");
            assertThat(console.log()).doesNotContainPattern(TOKEN).doesNotContain("cannot revoke");
        }
    }

    @Test
    @Order(2)
    void cliLogsInThroughTheDevicePage() throws Exception {
        Path chromium = ConsoleWithLogin.assumeChromium();
        asPerson(
                "profile",
                "create",
                "prod",
                "--endpoints=" + cluster.endpoints(),
                "--tls-ca=" + ca,
                "--oidc-issuer=" + keycloak.issuer(),
                "--oidc-client=argosy-cli",
                "--oidc-ca=" + ca);

        try (var login = new BackgroundProgram("keycloak-login", personalCli(), "login", "--profile=prod")) {
            approveDeviceLogin(login, chromium);
            login.awaitEnd();
            assertThat(login.output()).contains(PERSON).doesNotContainPattern(TOKEN);
        }

        assertThat(asPerson("user", "whoami", "--profile=prod")).contains("ops", PERSON);
        assertThat(asPerson("login", "--print-token", "--profile=prod")).containsPattern(TOKEN);
        asPerson("logout", "--profile=prod");
    }

    @Test
    @Order(3)
    void commandsOfTheGuideWork(@TempDir Path home) throws Exception {
        Path chromium = ConsoleWithLogin.assumeChromium();
        List<String> blocks = GUIDE_BLOCK
                .matcher(Files.readString(TestCluster.homePath("docs/operate/company-login.md")))
                .results()
                .map(block -> block.group(1).stripIndent())
                .toList();
        assertThat(blocks).hasSizeGreaterThan(5);
        StringBuilder printed = new StringBuilder();

        try (TestCluster fresh = TestCluster.start("keycloak-guide", 1, serverTls())) {
            boolean isPerson = false;
            for (String block : blocks) {
                ProcessBuilder shell = personalCli().command("bash", "-exc").directory(home.toFile());
                Map<String, String> environment = shell.environment();
                environment.put("PATH", TestCluster.homePath("scripts") + ":" + System.getenv("PATH"));
                environment.put("XDG_CONFIG_HOME", home.toString());
                boolean logsIn = block.contains("argosy login\n");
                if (logsIn) {
                    fresh.runCli("cluster", "access", "on", "--yes");
                    isPerson = true;
                } else if (!isPerson) {
                    environment.put("ARGOSY_ENDPOINTS", fresh.endpoints());
                    environment.put("ARGOSY_SECRET_FILE", fresh.secretFile().toString());
                }
                String script = block.replace("https://sso.example.com/realms/acme", keycloak.plaintextIssuer())
                        .replace("mq1:8081 --tls", fresh.endpoints() + " --tls-ca " + ca);
                try (var terminal = new BackgroundProgram("keycloak-guide", shell, script + "\necho '> exit' 0")) {
                    if (logsIn) {
                        approveDeviceLogin(terminal, chromium);
                    }
                    terminal.awaitEnd();
                    assertThat(terminal.reported("exit")).as(terminal.output()).containsExactly("0");
                    printed.append(terminal.output());
                }
            }
        }

        System.out.println(printed);
        assertThat(printed).containsPattern(PERSON + ".*orders").doesNotContainPattern(TOKEN);
    }

    @Test
    @Order(4)
    void clientsLoseNothingThroughAKeyRotationAndALeaderKill() throws Exception {
        int count = (int) TRAFFIC_DURATION.dividedBy(TokenTraffic.INTERVAL);
        List<String> numbers =
                IntStream.range(0, count).mapToObj(Integer::toString).toList();
        TokenTraffic.TOPICS.forEach(topic -> cluster.runCli("topic", "create", topic, "--queues", "2"));

        try (var traffic = new TokenTraffic(cluster, keycloak, ca, count)) {
            awaitReceived(traffic, count / 6);
            String firstKey = signingKey();
            String retired = keycloak.rotateKey();
            assertThat(signingKey()).isNotEqualTo(firstKey);
            awaitReceived(traffic, count / 2);
            cluster.killAndRestartLeader();
            awaitReceived(traffic, count * 3 / 4);
            keycloak.removeKey(retired);
            awaitReceived(traffic, count);

            for (String topic : TokenTraffic.TOPICS) {
                await().untilAsserted(() -> {
                    assertThat(traffic.reported(topic, "sent")).hasSameElementsAs(numbers);
                    assertThat(traffic.reported(topic, "received")).hasSameElementsAs(numbers);
                });
                assertThat(traffic.reported(topic, "failed")).isEmpty();
                System.out.printf(
                        "%s: %d sent, %d received%n",
                        topic, count, traffic.reported(topic, "received").size());
            }
        }
    }

    @Test
    @Order(5)
    void brokersStartAndAcceptValidTokensAndSecretsWhileKeycloakIsStopped() throws Exception {
        Path token = Files.writeString(directory.resolve("token"), keycloak.serviceToken());
        // Each replica fetches the keys, because an earlier test may have just replaced them.
        cluster.runCli("cluster", "oidc", "test", token.toString());
        keycloak.close();

        cluster.stop();
        cluster.start();

        for (ArgosyClient.Builder login : List.of(
                ProcessCluster.client(cluster.endpoints()).tokenFile(token),
                ProcessCluster.client(cluster.endpoints()).accessKey("clerk", clerkSecret))) {
            try (ArgosyClient client = login.trustedCertificates(ca).build()) {
                client.producer().build().send(Message.of("shop-outage", new byte[1]));
            }
        }
        assertThat(cluster.cliOutput("cluster", "oidc", "test")).contains("cannot reach");
    }

    private static void approveDeviceLogin(BackgroundProgram login, Path chromium) throws Exception {
        Pattern code = Pattern.compile("\\b[A-Z]{4}-[A-Z]{4}\\b");
        login.awaitAsserted(() -> assertThat(login.output()).containsPattern(code));
        try (var browser = new Browser(chromium, directory.resolve("browser"))) {
            browser.acceptPrivateCertificates();
            browser.open(firstMatch(Pattern.compile("https?://\\S+/device[\\w?=-]*"), login.output()));
            browser.await("!!document.querySelector('form')");
            browser.await(Keycloak.nextStepScript(firstMatch(code, login.output())));
        }
    }

    private static String firstMatch(Pattern pattern, String text) {
        return pattern.matcher(text)
                .results()
                .map(MatchResult::group)
                .findFirst()
                .orElseThrow();
    }

    /** Returns the CLI of a person, who has no cluster secret. */
    private static ProcessBuilder personalCli() {
        ProcessBuilder program = ConsoleWithLogin.argosy();
        program.environment().remove("ARGOSY_PROFILE");
        program.environment().put("XDG_CONFIG_HOME", directory.resolve("config").toString());
        return program;
    }

    private static String asPerson(String... arguments) throws Exception {
        ProcessBuilder program = personalCli();
        program.command().addAll(List.of(arguments));
        Process process = program.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    private static String signingKey() throws Exception {
        return SignedJWT.parse(keycloak.serviceToken()).getHeader().getKeyID();
    }

    private static void awaitReceived(TokenTraffic traffic, int count) {
        for (String topic : TokenTraffic.TOPICS) {
            await(topic)
                    .atMost(TRAFFIC_DURATION)
                    .pollInterval(Duration.ofSeconds(1))
                    .failFast(() -> assertThat(failures(traffic)).isEmpty())
                    .until(() -> traffic.reported(topic, "received").size(), received -> received >= count);
        }
    }

    private static List<String> failures(TokenTraffic traffic) throws IOException {
        List<String> failures = new ArrayList<>();
        for (String topic : TokenTraffic.TOPICS) {
            traffic.reported(topic, "failed").forEach(failure -> failures.add(topic + " " + failure));
        }
        return failures;
    }
}
