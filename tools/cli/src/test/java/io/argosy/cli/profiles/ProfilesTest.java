package io.argosy.cli.profiles;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.benchmarks.ConnectionOptionDefaults;
import io.argosy.cli.ArgosyMain;
import io.argosy.cli.Run;
import io.argosy.cli.connection.CliEnvironment;
import io.argosy.cli.connection.ConnectionProfile;
import io.argosy.cli.connection.ProfileStore;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** No command here connects to a cluster: {@code profile show} prints the options that a command would use. */
final class ProfilesTest {

    private static final String DEFAULT_ENDPOINT = "127.0.0.1:8081";

    @TempDir
    private Path home;

    private final Map<String, String> environment = new HashMap<>();
    private final List<Process> processes = new ArrayList<>();

    @BeforeEach
    void setHomeDirectory() {
        environment.put("HOME", home.toString());
    }

    @AfterEach
    void killProcesses() throws InterruptedException {
        for (Process process : processes) {
            process.destroyForcibly().waitFor();
        }
    }

    @Test
    void profileIsCreatedSelectedListedAndRemoved() throws IOException {
        Path secret = Files.writeString(home.resolve("a \"b\": #密钥"), "the-secret-itself");

        run("profile create prod -e [::1]:1,b:2 --secret-file", secret.toString(), "--tls")
                .assertSucceeded();
        assertThat(options()).isEqualTo(Map.of("endpoints", DEFAULT_ENDPOINT));
        run("profile use prod");

        assertThat(options())
                .isEqualTo(Map.of("endpoints", "[::1]:1,b:2", "secret-file", secret.toString(), "tls", "true"));
        assertThat(profileFile("prod")).content(UTF_8).doesNotContain("the-secret-itself");
        assertThat(run("profile list").out()).containsPattern("prod +yes +saved");
        run("profile create prod -e c:3").assertErrContains("exists");

        run("profile remove prod");

        assertThat(options()).isEqualTo(Map.of("endpoints", DEFAULT_ENDPOINT));
        assertThat(secret).exists();
    }

    @Test
    void alterAddsAnOptionWithoutInheritingFromOtherProfilesOrTheEnvironment() throws IOException {
        String secret = Files.writeString(home.resolve("secret"), "s").toString();
        run("tls init --hosts=a", "--out=" + home);
        String ca = home.resolve("authority.pem").toString();
        save("prod", "endpoints: prod:1\nsecret-file: ~/secret\ntls-insecure: true\n");
        saveAndSelect("test", "endpoints: test:1\nuser: anna\nuser-secret-file: u\n");
        environment.put("ARGOSY_SECRET_FILE", "/variable");

        run("profile create prod --tls-ca", ca).assertErrContains("argosy profile alter prod");
        run("profile alter prod --tls-ca", ca).assertErrContains("removed --tls-insecure");
        run("profile alter prod --tls-ca", home + "/authority.key").assertErrContains("there is no certificate in");
        run("profile alter prod --user bob").assertErrContains("must be used together");
        assertThat(run("profile alter typo --tls").exitCode()).isNotZero();

        assertThat(options("--profile", "prod"))
                .isEqualTo(Map.of("endpoints", "prod:1", "secret-file", secret, "tls-ca", ca));
    }

    @Test
    void optionOverridesEnvironmentWhichOverridesProfile() throws IOException {
        saveAndSelect("prod", "endpoints: prod:1\nsecret-file: /profile\n");
        assertThat(options()).containsEntry("secret-file", "/profile");

        environment.put("ARGOSY_SECRET_FILE", "/variable");
        assertThat(options()).isEqualTo(Map.of("endpoints", "prod:1", "secret-file", "/variable"));
        assertThat(options("--secret-file", "/option")).containsEntry("secret-file", "/option");
        run("profile show").assertOutContains("profile prod", "ARGOSY_SECRET_FILE");
    }

    @Test
    void explicitAddressIgnoresTheProfile() throws IOException {
        saveAndSelect(
                "prod", "endpoints: prod:1\nsecret-file: s\nuser: anna\nuser-secret-file: u\ntls-insecure: true\n");
        Map<String, String> other = Map.of("endpoints", "other:1");

        assertThat(options("-e", "other:1")).isEqualTo(other);
        assertThat(run("-e other:1 profile show").out()).doesNotContain("prod");
        run("raft bootstrap --admin other:3").assertErrContains("requires the cluster secret");
        assertThat(options("-e", "other:1", "--profile", "prod")).containsEntry("user", "anna");
        environment.put("ARGOSY_ENDPOINTS", "other:1");
        assertThat(options()).isEqualTo(other);
        run("profile use prod").assertErrContains("unset ARGOSY_ENDPOINTS");
    }

    @Test
    void explicitProfileIgnoresTheEnvironment() throws IOException {
        save("test", "endpoints: test:1\n");
        environment.putAll(Map.of("ARGOSY_ENDPOINTS", "prod:1", "ARGOSY_SECRET_FILE", "/prod", "ARGOSY_TLS", "true"));

        assertThat(options("--profile", "test")).isEqualTo(Map.of("endpoints", "test:1"));
        assertThat(run("--profile test profile show").out()).doesNotContain("prod");
    }

    @Test
    void explicitUserOrCaSuppressesConflictingProfileOptions() throws IOException {
        saveAndSelect(
                "prod", "endpoints: prod:1\nsecret-file: s\nuser: anna\nuser-secret-file: u\ntls-insecure: true\n");
        environment.put("ARGOSY_TLS_CA", "/ca");

        assertThat(options("--user", "bob")).isEqualTo(Map.of("endpoints", "prod:1", "user", "bob", "tls-ca", "/ca"));
        assertThat(options("--tls-certificate", "/c", "--tls-key", "/k"))
                .containsEntry("endpoints", "prod:1")
                .doesNotContainKeys("user", "user-secret-file", "secret-file");
    }

    @Test
    void environmentVariableSelectsOrDisablesTheProfile() throws IOException {
        saveAndSelect("prod", "endpoints: prod:1\n");
        save("test", "endpoints: test:1\n");

        assertThat(options("--profile", "none")).containsEntry("endpoints", DEFAULT_ENDPOINT);
        environment.put("ARGOSY_PROFILE", "test");
        assertThat(endpoints()).isEqualTo("test:1");
        environment.put("ARGOSY_PROFILE", "none");
        assertThat(endpoints()).isEqualTo(DEFAULT_ENDPOINT);
        assertThat(LocalClusterProfile.isEnabled(cliEnvironment())).isFalse();
    }

    @Test
    void benchCommandUsesTheProfileButInProcessCliCallsDoNot() throws IOException {
        saveAndSelect("prod", "endpoints: prod:1\n");
        environment.put("ARGOSY_USER", "anna");
        CommandLine line = ArgosyMain.commandLineFor(new String[] {"bench"}, cliEnvironment());

        assertThat(ConnectionOptionDefaults.ofCommand(line.getCommandSpec()).of("endpoints"))
                .contains("prod:1");

        Run.of("profile list").assertErrContains("no directory for profiles");
    }

    @Test
    void confirmationPromptNamesTheCluster() throws IOException {
        saveAndSelect("prod", "endpoints: prod:1\n");

        for (String line : List.of("topic delete t", "group delete g", "group forget g t", "user delete u")) {
            run(line).assertErrContains("add --yes to confirm this for the cluster at prod:1 (profile prod)");
        }
    }

    @Test
    void manuallyEditedProfileFilesAreRead() throws IOException {
        saveAndSelect("prod", "endpoints: x:1\n");
        String text =
                "\uFEFF# ours\r\nendpoints:\r\n  - a:1\r\n  - b:2\r\nsecret-file: ~/s \r\ntls-ca: ca.pem\r\nuser:\r\n";

        for (Charset charset : List.of(UTF_8, UTF_16LE)) {
            Files.writeString(profileFile("prod"), text, charset);
            Files.writeString(profileFile("prod").resolveSibling("chosen"), "\uFEFFprod\r\n", charset);

            assertThat(options())
                    .isEqualTo(Map.of(
                            "endpoints", "a:1,b:2",
                            "secret-file", home.resolve("s").toString(),
                            "tls-ca",
                                    profileFile("prod").resolveSibling("ca.pem").toString()));
        }
    }

    @Test
    void invalidOrMissingProfileNeverFallsBackToTheDefault() throws IOException {
        saveAndSelect("prod", "endpoints: x:1\n");

        for (String text : List.of("", "[", "endpoints: a:b", "endpoints: a\ntls: yes", "endpoints: a\nsecret: hush")) {
            save("prod", text);
            Run shown = run("profile show");

            assertThat(shown.exitCode()).as(text).isEqualTo(2);
            assertThat(shown.err()).contains(profileFile("prod").toString()).doesNotContain("hush");
            run("profile list").assertOutContains("not valid");
            assertThat(options("-e", "other:1")).containsEntry("endpoints", "other:1");
        }
        Files.delete(profileFile("prod"));
        run("profile show").assertErrContains("there is no profile 'prod'");
        run("profile use none");
        assertThat(endpoints()).isEqualTo(DEFAULT_ENDPOINT);
    }

    @Test
    void invalidProfileIsNotSaved() {
        for (String words : List.of("../up", "none", "a -e a:b", "a --secret-file hush", "a --user anna")) {
            Run made = run("profile create " + words);

            assertThat(made.exitCode()).as(words).isEqualTo(2);
            assertThat(made.err()).doesNotContain("hush");
        }
        assertThat(home).isEmptyDirectory();
    }

    @Test
    void absoluteXdgConfigDirectoryIsUsed() {
        environment.put("XDG_CONFIG_HOME", home.resolve("xdg").toString());
        assertThat(profiles().file("a")).isEqualTo(home.resolve("xdg/argosy/a.yaml"));

        environment.put("XDG_CONFIG_HOME", "xdg");
        assertThat(profiles().file("a")).isEqualTo(profileFile("a"));
        assertThat(ProfileStore.of(Map.of(), "?")).isEmpty();
    }

    @Test
    void localClusterIsTheCurrentProfileWhileItRuns() throws Exception {
        start("dev", "a:1", false);
        assertThat(endpoints()).isEqualTo("a:1");

        killProcesses();
        assertThat(options()).isEqualTo(Map.of("endpoints", DEFAULT_ENDPOINT));
        run("profile show --profile dev").assertErrContains("is not running");
        assertThat(run("profile list").out()).containsPattern("dev +ended");

        start("local", "b:1", false);
        assertThat(endpoints()).isEqualTo("b:1");
    }

    @Test
    void adminCommandSaysThatTheLocalClusterHasStopped() throws Exception {
        run("topic list").assertErrContains("--secret-file", "run 'argosy dev'");
        start("dev", "a:1", false);
        killProcesses();

        run("topic list").assertErrContains("no cluster is running for profile 'dev'");
        run("topic list -e b:1").assertErrContains("requires the cluster secret or a user");
    }

    @Test
    void profileNamesAreCompleted() throws IOException {
        save("prod", "endpoints: prod:1");
        save("staging", "endpoints: staging:1");

        for (String line : List.of("--profile", "topic list --profile", "profile use", "bench produce --profile")) {
            assertThat(run("generate-completion --names -- " + line).lines())
                    .as(line)
                    .containsExactly("prod", "staging");
        }
        assertThat(run("generate-completion --names -- profile create").out()).isEmpty();
    }

    @Test
    void reusedPidIsNotMistakenForAServer() throws Exception {
        start("dev", "a:1", false);
        Files.writeString(
                home.resolve("data0/namesrv.pid"), ProcessHandle.current().pid() + "\n");

        assertThat(endpoints()).isEqualTo(DEFAULT_ENDPOINT);
    }

    @Test
    void startingALocalClusterDoesNotRedirectCommandsMeantForAnotherCluster() throws Exception {
        assertThat(start("dev", "a:1", true)).isEqualTo("dev");
        assertThat(endpoints()).as("beside a cluster at the default").isEqualTo(DEFAULT_ENDPOINT);

        assertThat(start("dev", "b:1", false)).isEqualTo("dev-2");
        assertThat(start("dev", "c:1", false)).isEqualTo("dev-3");
        assertThat(endpoints()).as("beside one that is current").isEqualTo("b:1");

        start("local", DEFAULT_ENDPOINT, true);
        assertThat(options()).containsEntry("endpoints", DEFAULT_ENDPOINT).containsKey("secret-file");

        saveAndSelect("prod", "endpoints: prod:1\n");
        start("local", DEFAULT_ENDPOINT, true);
        assertThat(endpoints()).as("beside one that is chosen").isEqualTo("prod:1");
    }

    @Test
    void newLocalClusterOverwritesStaleGeneratedProfilesButNotUserProfiles() throws Exception {
        save("dev", "endpoints: mine:1\n");
        assertThat(start("dev", "a:1", true)).isEqualTo("dev-2");
        run("profile use dev-2");
        killProcesses();
        run("profile show").assertExitCode(3);

        start("local", "b:1", true);

        assertThat(endpoints()).isEqualTo("b:1");
        assertThat(start("dev", "c:1", true)).isEqualTo("dev-2");
        assertThat(profileFile("dev")).hasContent("endpoints: mine:1\n");
    }

    /** Registers a local cluster as {@code cluster.sh} does. Its process only has the arguments of a server. */
    private String start(String name, String endpoints, boolean defaultIsTaken) throws IOException {
        Path directory = Files.createDirectory(home.resolve("data" + processes.size()));
        Process process = new ProcessBuilder("sh", "-c", "read line", "--config", directory + "/namesrv.yaml").start();
        processes.add(process);
        Files.writeString(directory.resolve("namesrv.pid"), process.pid() + "\n");
        ConnectionProfile profile = new ConnectionProfile(
                name, Map.of("endpoints", endpoints, "secret-file", "/s"), Optional.of(directory));
        await().pollDelay(Duration.ZERO).until(() -> !profile.isClusterStopped());
        return profiles().saveLocalCluster(profile, () -> defaultIsTaken);
    }

    private Path profileFile(String name) {
        return home.resolve(".config/argosy/" + name + ".yaml");
    }

    private void save(String name, String text) throws IOException {
        Files.createDirectories(home.resolve(".config/argosy"));
        Files.writeString(profileFile(name), text);
    }

    private void saveAndSelect(String name, String text) throws IOException {
        save(name, text);
        assertThat(run("profile use", name).err()).isEmpty();
    }

    private String endpoints() throws IOException {
        return options().getOrDefault("endpoints", "");
    }

    /** Returns the connection options that a command with these arguments would use. */
    private Map<String, String> options(String... words) throws IOException {
        Map<String, String> options = new HashMap<>();
        for (JsonNode item :
                run(Run.concat(Run.splitArgs("profile show -o json"), words)).items()) {
            options.put(item.get("option").asText(), item.get("value").asText());
        }
        return options;
    }

    private CliEnvironment cliEnvironment() {
        return CliEnvironment.ofUser(environment);
    }

    private ProfileStore profiles() {
        return cliEnvironment().requireProfiles();
    }

    private Run run(String... args) {
        return Run.in(cliEnvironment(), args);
    }
}
