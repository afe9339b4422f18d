package io.argosy.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.server.config.ConfigException;
import io.argosy.server.config.ConfigKey;
import io.argosy.server.config.ConfigValueType;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ServerLauncherTest {

    private static final ConfigKey<Integer> PORT =
            ConfigKey.of("client.port", ConfigValueType.integer(0, 65535), 8081, "Where clients connect");

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @Test
    void goodConfigurationStartsTheServer() {
        ServerLauncher.StartResult started = start(newLauncher(), "--client.port=1");

        assertThat(started.server()).isPresent();
    }

    @Test
    void badConfigurationIsReportedWithLineAndExitCode(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("namesrv.yaml"), "client:\n  prot: 5\n");

        ServerLauncher.StartResult started = start(newLauncher(), "--config", file.toString());

        assertThat(started.server()).isEmpty();
        assertThat(started.exitCode()).isEqualTo(ExitCode.BAD_CONFIGURATION);
        assertThat(err.toString(StandardCharsets.UTF_8))
                .contains("namesrv.yaml:2:3: unknown key 'client.prot'; did you mean 'client.port'?");
    }

    @Test
    void missingConfigurationFileIsReported(@TempDir Path directory) {
        ServerLauncher.StartResult started = start(newLauncher(), "--config=" + directory.resolve("none.yaml"));

        assertThat(started.exitCode()).isEqualTo(ExitCode.BAD_CONFIGURATION);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("none.yaml: no such file");
    }

    @Test
    void knownStartupFailureHasASpecificExitCode() {
        ServerLauncher rejected = new ServerLauncher("namesrv", List.of(PORT), config -> () -> {
            throw new ServerStartException(ExitCode.CANNOT_LISTEN, "port 1 is taken", new IllegalStateException());
        });

        assertThat(start(rejected).exitCode()).isEqualTo(ExitCode.CANNOT_LISTEN);
        assertThat(err.toString(StandardCharsets.UTF_8))
                .isEqualToIgnoringNewLines("The namesrv cannot start: port 1 is taken");
    }

    /** The process must exit on any throwable, such as the error for a missing native library. */
    @Test
    void errorAbortsStartupAndStopsStartedComponents() {
        List<String> stopped = new ArrayList<>();
        for (Error error : List.of(
                new UnsatisfiedLinkError("mounted noexec"), new OutOfMemoryError("unable to create native thread"))) {
            ServerLauncher failing = new ServerLauncher(
                    "broker",
                    List.of(PORT),
                    config -> () -> ComponentLifecycle.start(parts -> {
                        parts.onStop("ops", () -> stopped.add("ops"));
                        throw error;
                    }));

            assertThat(start(failing).exitCode()).isEqualTo(ExitCode.START_FAILED);
        }

        assertThat(stopped).containsExactly("ops", "ops");
        assertThat(err.toString(StandardCharsets.UTF_8))
                .contains("The broker cannot start: mounted noexec")
                .contains("The broker cannot start: unable to create native thread")
                .contains("ulimit -u");
    }

    @Test
    void helpListsKeysWithDefaultsAndVariables() {
        assertThat(start(newLauncher(), "--help").exitCode()).isEqualTo(ExitCode.OK);

        assertThat(out.toString(StandardCharsets.UTF_8))
                .contains("--client.port=", "0 to 65535; default 8081; ARGOSY_CLIENT_PORT");
    }

    @Test
    void checkOptionValidatesConfigurationWithoutStarting() {
        ServerLauncher.StartResult started = start(newLauncher(), "--check", "--client.port=1");

        assertThat(started.server()).isEmpty();
        assertThat(out.toString(StandardCharsets.UTF_8))
                .contains("client.port=1 (flag --client.port)", "configuration is fine");
    }

    @Test
    void checkOptionRejectsConfigurationThatWouldFailAtStartup() {
        ServerLauncher rejected = new ServerLauncher("namesrv", List.of(PORT), config -> {
            throw new ConfigException(List.of(config.conflictMessage("must be odd", PORT)));
        });

        ServerLauncher.StartResult started = start(rejected, "--check", "--client.port=2");

        assertThat(started.exitCode()).isEqualTo(ExitCode.BAD_CONFIGURATION);
        assertThat(out.toString(StandardCharsets.UTF_8)).doesNotContain("fine");
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("flag --client.port: client.port: must be odd");
    }

    @Test
    void checkOptionWarnsAboutLikelyMistakes() {
        ServerLauncher doubtful = new ServerLauncher("namesrv", List.of(PORT), config -> new IdleStarter() {
            @Override
            public List<String> warnings() {
                return List.of("the port is an odd one");
            }
        });

        assertThat(start(doubtful, "--check").exitCode()).isEqualTo(ExitCode.OK);
        assertThat(err.toString(StandardCharsets.UTF_8)).isEqualToIgnoringNewLines("warning: the port is an odd one");
        assertThat(out.toString(StandardCharsets.UTF_8)).doesNotContain("fine");
    }

    @Test
    void checkOptionReportsMachineProblemsSeparatelyFromConfiguration() {
        ServerLauncher cramped = new ServerLauncher("broker", List.of(PORT), config -> new IdleStarter() {
            @Override
            public List<String> systemSettingProblems() {
                return List.of("open files: 9");
            }
        });

        assertThat(start(cramped, "--check").exitCode()).isEqualTo(ExitCode.OK);
        assertThat(err.toString(StandardCharsets.UTF_8)).isEqualToIgnoringNewLines("this machine: open files: 9");
        assertThat(out.toString(StandardCharsets.UTF_8)).contains("configuration is fine");
    }

    /** An update must not stop a server that runs with one; a new one can be set up better. */
    @Test
    void misconfigurationFailsTheFirstStartButOnlyWarnsOnRestart() {
        AtomicBoolean mayHaveRun = new AtomicBoolean();
        ServerLauncher mistaken = new ServerLauncher("broker", List.of(PORT), config -> new IdleStarter() {
            @Override
            public List<String> setupErrors() {
                return List.of("all can read the secret");
            }

            @Override
            public boolean serverMayHaveStartedBefore() {
                return mayHaveRun.get();
            }
        });

        assertThat(start(mistaken).exitCode()).isEqualTo(ExitCode.BAD_CONFIGURATION);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("all can read the secret");

        mayHaveRun.set(true);
        assertThat(start(mistaken).server()).isPresent();
        // Scripts check first: what runs must start again.
        err.reset();
        assertThat(start(mistaken, "--check").exitCode()).isEqualTo(ExitCode.OK);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("warning: all can read the secret");
    }

    @Test
    void checkOptionPrintsDefaultValues() {
        start(newLauncher(), "--check");

        assertThat(out.toString(StandardCharsets.UTF_8)).contains("client.port=8081 (default)");
    }

    @Test
    void versionOptionPrintsTheBuildVersion() {
        start(newLauncher(), "--version");

        assertThat(out.toString(StandardCharsets.UTF_8)).containsPattern("^argosy namesrv [0-9]+\\.[0-9]+\\.[0-9]+");
    }

    private static ServerLauncher newLauncher() {
        return new ServerLauncher("namesrv", List.of(PORT), config -> () -> () -> {});
    }

    private ServerLauncher.StartResult start(ServerLauncher process, String... args) {
        return process.start(
                List.of(args),
                Map.of(),
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8));
    }

    private static class IdleStarter implements ServerLauncher.Starter {
        @Override
        public AutoCloseable start() {
            return () -> {};
        }
    }
}
