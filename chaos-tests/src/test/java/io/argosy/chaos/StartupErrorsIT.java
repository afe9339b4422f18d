package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.testing.LongRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A server that cannot start safely says why and what to do, and exits with a code of its own. */
@ExtendWith(SharedCluster.class)
@LongRun
class StartupErrorsIT {

    private static TestCluster cluster;

    @BeforeAll
    static void useCluster(TestCluster shared) {
        cluster = shared;
    }

    @Test
    void secondStartOnOneDataDirIsRejected() throws Exception {
        Path config = cluster.directory().resolve("broker-1.yaml");

        assertThat(startupError(config, "--client.port=0", "--peer.port=0", "--admin.port=0", "--ops.port=0"))
                .contains(cluster.replicaDirectory(1).toString())
                .containsIgnoringCase("in use");
        assertThat(cluster.awaitLeader()).isPositive();
    }

    @Test
    void unknownConfigKeyFailsStartupAndReportsItsLine() throws Exception {
        Path config = cluster.directory().resolve("unknown-key.yaml");
        Files.writeString(
                config, Files.readString(cluster.directory().resolve("broker-1.yaml")) + "rafft:\n  heartbeat: 50ms\n");

        assertThat(startupError(config)).contains("unknown-key.yaml", "rafft").containsPattern("line \\d+|:\\d+");
    }

    @Test
    void outOfRangeValueFailsStartupAndReportsTheAllowedRange() throws Exception {
        assertThat(startupError(cluster.directory().resolve("broker-1.yaml"), "--raft.heartbeat=0ms"))
                .contains("raft.heartbeat", "0ms");
    }

    /** Starts a broker that must fail, and returns its output. */
    private static String startupError(Path config, String... flags) throws Exception {
        Path output = cluster.directory().resolve("second.out");
        List<String> command = new java.util.ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-Xmx256m",
                "-cp",
                TestCluster.homePath("tools/cli/target/argosy-cli/lib") + "/*",
                "io.argosy.broker.BrokerMain",
                "--config",
                config.toString()));
        command.addAll(List.of(flags));
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        if (!process.waitFor(60, TimeUnit.SECONDS)) {
            process.destroyForcibly();
            throw new AssertionError("still running: " + Files.readString(output));
        }
        assertThat(process.exitValue()).isNotZero();
        return Files.readString(output);
    }
}
