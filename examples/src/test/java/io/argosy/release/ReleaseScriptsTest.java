package io.argosy.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.wire.testing.Host;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the parts of a release that need no build: the checks of its input, the SBOM and the workflow files. */
final class ReleaseScriptsTest {

    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final String DATED_CHANGELOG = "## 1.2.3 (2027-01-15)\n\n- A fix.\n";
    private static final String UNDATED_CHANGELOG = "## 1.2.3 (unreleased)\n\n- A fix.\n";

    private static final String MAVEN_BOM = """
            {"metadata": {"component": {"bom-ref": "root"}},
             "components": [
               {"bom-ref": "plain", "name": "argosy-client-plain", "version": "1.2.3", "purl": "p?type=jar"},
               {"bom-ref": "shaded", "name": "argosy-client", "version": "1.2.3", "purl": "p?type=jar"},
               {"bom-ref": "native", "name": "epoll", "version": "4", "purl": "p?classifier=linux&type=jar", "hashes": []},
               {"bom-ref": "unshipped", "name": "spring", "version": "7", "purl": "p?type=jar"}],
             "dependencies": [{"ref": "plain", "dependsOn": ["native", "unshipped"]}, {"ref": "unshipped"}]}
            """;

    private final Map<String, String> settings = new HashMap<>(Map.of(
            "ARGOSY_PROJECT_URL", "https://example.com/argosy",
            "ARGOSY_SCM_URL", "https://example.com/argosy.git",
            "ARGOSY_DEVELOPERS", "Ann O'Neil <ann@example.com>; Bo <bo@example.com>",
            "ARGOSY_IMAGE_REPOSITORY", "registry.example.com:5000/team/argosy",
            "ARGOSY_IMAGE_BASE", "jre@sha256:" + "a".repeat(64)));

    @TempDir
    Path directory;

    @Test
    void dryRunNeedsNeitherTagNorDateNorSettings() throws Exception {
        commitProject(UNDATED_CHANGELOG);
        settings.clear();

        assertThat(runReleaseCheck("--dry-run")).isEqualTo(new Result(0, "1.2.3\n"));
    }

    @Test
    void invalidArgumentsAreRejected() throws Exception {
        commitProject(DATED_CHANGELOG);

        assertRejected(runReleaseCheck(), "name a tag, or use --dry-run");
        assertRejected(runReleaseCheck("--publish"), "unknown option --publish");
        assertRejected(runReleaseCheck("v1.2.3", "v1.2.4"), "expected one tag");
        for (String tag : List.of("1.2.3", "v1.2", "v01.2.3", "v1.2.3-SNAPSHOT", "v1.2.3-rc1")) {
            assertRejected(runReleaseCheck("--dry-run", tag), "invalid tag '" + tag + "'");
        }
    }

    @Test
    void releaseMustBeExactlyTheTaggedCommit() throws Exception {
        commitProject(DATED_CHANGELOG);
        assertRejected(runReleaseCheck("v1.2.3"), "the tag v1.2.3 does not exist");

        git("tag", "-a", "v1.2.3", "-m", "release");
        assertThat(runReleaseCheck("v1.2.3")).isEqualTo(new Result(0, "1.2.3\n"));

        write("Extra.java", "");
        assertRejected(runReleaseCheck("v1.2.3"), "uncommitted files");

        git("add", ".");
        git("commit", "-m", "later");
        assertRejected(runReleaseCheck("v1.2.3"), "is not checked out");
    }

    @Test
    void changelogMustDescribeTheVersion() throws Exception {
        commitProject("## 1.2.40 (unreleased)\n\n- A fix.\n\n## 1.2.5\n\n### Fixed\n\n" + UNDATED_CHANGELOG);
        git("tag", "v1.2.3");
        git("tag", "v1.2.3-rc.1");

        assertRejected(runReleaseCheck("--dry-run", "v1.2.4"), "has no section '## 1.2.4'");
        assertRejected(runReleaseCheck("--dry-run", "v1.2.5"), "is empty");
        assertRejected(runReleaseCheck("v1.2.3"), "has no release date");
        assertThat(runReleaseCheck("v1.2.3-rc.1")).isEqualTo(new Result(0, "1.2.3-rc.1\n"));
    }

    @Test
    void releaseRejectsMissingOrMalformedSettings() throws Exception {
        commitProject(DATED_CHANGELOG);
        git("tag", "v1.2.3");

        for (Map.Entry<String, String> setting : Map.copyOf(settings).entrySet()) {
            settings.put(setting.getKey(), "");
            assertRejected(runReleaseCheck("v1.2.3"), "the setting " + setting.getKey() + " is missing");
            settings.put(setting.getKey(), "jre:17");
            assertRejected(runReleaseCheck("v1.2.3"), "invalid " + setting.getKey());
            settings.put(setting.getKey(), setting.getValue());
        }
    }

    @Test
    void sbomListsExactlyTheShippedJars() throws Exception {
        write("unpacked/a.tar.gz/lib/argosy-client-1.2.3.jar", "abc");
        write("unpacked/a.tar.gz/lib/epoll-4-linux.jar", "all platforms");
        write("unpacked/a.deb/lib/epoll-4-linux.jar", "one platform");
        write("unpacked/a-maven.zip/io/argosy-client-1.2.3.jar", "shaded");
        write("unpacked/a-maven.zip/io/argosy-client-1.2.3-sources.jar", "sources");

        Result result = generateSbom();

        assertThat(result.exitCode()).as(result.output()).isZero();
        JsonNode sbom = new ObjectMapper().readTree(result.output());
        assertThat(sbom.get("components").findValuesAsText("bom-ref")).containsExactly("plain", "shaded", "native");
        assertThat(sbom.at("/components/0/hashes/0/content").asText())
                .isEqualTo("ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
        assertThat(sbom.at("/components/1/hashes")).hasSize(1);
        assertThat(sbom.at("/components/2").has("hashes")).isFalse();
        assertThat(sbom.at("/components/2").findValuesAsText("location"))
                .containsExactly("a.deb/lib/epoll-4-linux.jar", "a.tar.gz/lib/epoll-4-linux.jar");
        assertThat(sbom.get("dependencies")).hasToString("[{\"ref\":\"plain\",\"dependsOn\":[\"native\"]}]");
    }

    @Test
    void shippedJarThatMavenDoesNotListFailsTheRelease() throws Exception {
        write("unpacked/a.deb/lib/spring-7.jar", "");
        write("unpacked/a.deb/lib/spring-6.jar", "");

        assertThat(generateSbom())
                .isEqualTo(new Result(1, "release: the SBOM would omit these jars:\n  a.deb/lib/spring-6.jar\n"));
    }

    @Test
    void debianNeedrestartConfigExcludesArgosyServicesAndKeepsExistingRules() throws Exception {
        String printRestartedServices = """
                our %nrconf = (override_rc => {qr(^dbus) => 0});
                defined do './packaging/src/deb/needrestart.conf' or die $@ || $!;
                my $rules = $nrconf{override_rc};
                for my $service (map { s{.*/}{}r =~ s/[@]/\\@g1/r } @ARGV) {
                    print $service unless grep { $service =~ $_ && !$rules->{$_} } keys %$rules;
                }
                """;
        List<String> command = new ArrayList<>(
                List.of(assumeToolInstalled("perl"), "-e", printRestartedServices, "dbus.service", "cron.service"));
        command.addAll(files("packaging/src/systemd"));

        assertThat(run(ROOT, command)).isEqualTo(new Result(0, "cron.service"));
    }

    @Test
    void actionlintAcceptsTheWorkflows() throws Exception {
        List<String> command = new ArrayList<>(
                List.of(assumeToolInstalled("actionlint"), "-shellcheck", assumeToolInstalled("shellcheck")));
        command.addAll(files(".github/workflows"));

        assertThat(run(ROOT, command)).isEqualTo(new Result(0, ""));
    }

    @Test
    void shellcheckAcceptsTheReleaseScripts() throws Exception {
        List<String> command = new ArrayList<>(List.of(assumeToolInstalled("shellcheck"), "scripts/release.sh"));
        command.addAll(files("packaging/release"));

        assertThat(run(ROOT, command)).isEqualTo(new Result(0, ""));
    }

    private static void assertRejected(Result result, String reason) {
        assertThat(result.output()).contains(reason);
        assertThat(result.exitCode()).isEqualTo(2);
    }

    private void commitProject(String changelog) throws Exception {
        write("pom.xml", "<project>\n  <version>1.2.3-SNAPSHOT</version>\n</project>\n");
        write("CHANGELOG.md", "# Changelog\n\n" + changelog);
        write("scripts/release.sh", Files.readString(ROOT.resolve("scripts/release.sh")));
        git("init");
        git("add", ".");
        git("commit", "-m", "first");
    }

    private Result runReleaseCheck(String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of("bash", "scripts/release.sh", "--check"));
        command.addAll(List.of(arguments));
        return run(directory, command);
    }

    private Result generateSbom() throws Exception {
        assumeToolInstalled("jq");
        write("bom.json", MAVEN_BOM);
        return run(directory, List.of(ROOT.resolve("packaging/release/sbom.sh").toString(), "unpacked", "bom.json"));
    }

    private void git(String... arguments) throws Exception {
        List<String> command = new ArrayList<>(
                List.of(assumeToolInstalled("git"), "-c", "user.name=Test", "-c", "user.email=test@example.com"));
        command.addAll(List.of(arguments));
        Result result = run(directory, command);
        assertThat(result.exitCode()).as(result.output()).isZero();
    }

    private void write(String name, String content) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, content);
    }

    private static List<String> files(String directory) throws IOException {
        try (Stream<Path> files = Files.list(ROOT.resolve(directory))) {
            return files.map(Path::toString).toList();
        }
    }

    /** Returns the path of a program, or skips the test if the program is not installed. */
    private static String assumeToolInstalled(String name) {
        List<Path> found = Stream.concat(
                        Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                                .map(Path::of),
                        Stream.of(ROOT.resolve("target/tools/actionlint/bin")))
                .map(bin -> bin.resolve(name))
                .filter(Files::isExecutable)
                .toList();
        assumeTrue(!found.isEmpty(), name + " is not installed; see scripts/setup-tests.sh");
        return found.get(0).toString();
    }

    /** Runs a command without the release settings and the Git configuration of the user who runs the tests. */
    private Result run(Path workingDirectory, List<String> command) throws Exception {
        Host.assumeLinux("the GNU tools that the release scripts use");
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(workingDirectory.toFile()).redirectErrorStream(true);
        builder.environment().keySet().removeIf(name -> name.startsWith("ARGOSY_") || name.startsWith("GIT_"));
        builder.environment().putAll(Map.of("GIT_CONFIG_GLOBAL", "/dev/null", "GIT_CONFIG_NOSYSTEM", "1"));
        builder.environment().putAll(settings);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Result(process.waitFor(), output);
    }

    private record Result(int exitCode, String output) {}
}
