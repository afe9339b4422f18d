package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.config.ConfigException;
import io.argosy.server.config.ConfigSources;
import io.argosy.server.config.ResolvedConfig;
import io.argosy.server.config.YamlFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One configuration file for several broker groups. */
final class GroupsFileTest {

    private static final String FILE = """
            groups:
              g1: {hosts: [a:2000, b:2000], dataDir: d1, topic: {queues: 3}}
              g2: {hosts: [a:2010, c:2010], dataDir: d2}
            topic.queues: 5
            raft.maxBytes: 1MiB
            """;

    @TempDir
    Path root;

    @Test
    void entryOverridesSharedKeysAndFlagsOverrideTheEntry() {
        assertThat(load(FILE, "group=g1").get(BrokerConfigKeys.TOPIC_QUEUES)).isEqualTo(3);
        assertThat(load(FILE, "group=g2", "dataDir=x").allSettings())
                .contains("topic.queues=5 (brokers.yaml:4:15)", "dataDir=x (flag --dataDir)");
    }

    @Test
    void readThreadsFollowTheReplicasShareOfCoresAndMemory() {
        BrokerConfig oneOfTwo = BrokerConfigKeys.configOf(load(FILE, "group=g1", "self=a"));
        BrokerConfig oneOfFour = BrokerConfigKeys.configOf(load(FILE, "group=g1", "self=a", "raft.replicasPerDisk=4"));

        assertThat(MachineShares.readThreads(oneOfTwo, 16, 768 << 20)).isEqualTo(8);
        assertThat(MachineShares.readThreads(oneOfFour, 16, 768 << 20)).isEqualTo(4);
        assertThat(MachineShares.readThreads(oneOfTwo, 16, 256 << 20)).isEqualTo(5);
        assertThat(MachineShares.readThreads(oneOfTwo, 1, 768 << 20)).isEqualTo(2);
    }

    @Test
    void groupMustBeSelected() {
        assertThatThrownBy(() -> load(FILE)).hasMessageContaining("[g1, g2]: select one with --group=NAME");
        assertThatThrownBy(() -> load(FILE, "group=g3")).hasMessageContaining("[g1, g2], but not 'g3'");
        assertThatThrownBy(() -> load("groups: [g1]")).hasMessageContaining("groups needs entries");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            dataDir: d2         | dataDri: d2                  | brokers.yaml:3:33: unknown key 'dataDri'
            dataDir: d2         | flush: never                 | brokers.yaml:3:40: flush
            dataDir: d2         | groups: {}                   | unknown key 'groups'
            g2:                 | g1:                          | occurs twice
            g2:                 | g/2:                         | is not allowed
            a:2010              | A:2003                       | g1 and g2 would both use a:2003
            d2                  | ./d1/inner                   | set a separate dataDir
            topic.queues: 5     | ops.port: 9000               | would both use a:9000
            topic.queues: 5     | advertisedClientAddress: x:1 | would both use x:1
            topic.queues: 5     | group: g1                    | must not set 'group'
            topic.queues: 5     | memory.replicaBytes: 100MiB  | at least 128MiB
            raft.maxBytes: 1MiB | ''                           | needs the key 'raft.maxBytes'
            """)
    void mistakesAreRejectedWithTheirCause(String right, String wrong, String message) {
        assertThatThrownBy(() -> BrokerConfigKeys.configOf(load(FILE.replace(right, wrong), "group=g1")))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(message);
    }

    @Test
    void separateMachinesCanUseTheSamePortsAndDirectory() {
        assertThat(GroupKeys.conflicts(load(FILE.replace("a:2010", "d:2000").replace("d2", "d1"), "group=g1")))
                .isEmpty();
    }

    @Test
    void limitsOnOneDiskAreAddedUp() throws IOException {
        String twoThirds = FILE.replace("1MiB", Path.of(".").toFile().getUsableSpace() / 3 * 2 + "B");

        assertThat(problems(twoThirds, 4096, "")).singleElement().asString().contains("shared disk", "[g1, g2]");
        assertThat(problems(twoThirds.replace("a:2010", "d:2010>a:2010"), 4096, ""))
                .hasSize(1);
        assertThat(problems(twoThirds.replace("a:2010", "d:2010"), 4096, "")).isEmpty();
        assertThat(problems(FILE.replace("1MiB", "0B"), 4096, ""))
                .singleElement()
                .asString()
                .contains("counts the space");
    }

    @Test
    void replicaThatDoesNotFitStartsOnlyIfItHasData() throws IOException {
        Path data = root.resolve("d1");
        Files.createDirectories(data.resolve("lost+found"));
        Path secret = Files.writeString(Files.createTempFile(root, "secret", ""), "0123456789abcdef".repeat(4));
        String yaml = FILE.replace("1MiB", "0B").replace("dataDir: ", "dataDir: " + root + "/");
        Path file = Files.writeString(root.resolve("brokers.yaml"), yaml);
        Supplier<String> check = () -> {
            var text = new ByteArrayOutputStream();
            var out = new PrintStream(text, true, StandardCharsets.UTF_8);
            var arguments = List.of("--check", "--config=" + file, "--group=g1", "--self=a", "--secretFile=" + secret);
            var _ = BrokerMain.launcher(new FileSystemDisk(), InstantSource.fixed(Instant.EPOCH))
                    .start(arguments, Map.of(), out, out);
            return text.toString(StandardCharsets.UTF_8);
        };

        assertThat(check.get()).contains("shared disk").doesNotContain("warning:");
        Files.writeString(data.resolve("replica-id"), "1");
        assertThat(check.get()).containsPattern("warning: .*shared disk");
    }

    @Test
    void defaultHeapsFitAndChosenHeapsAreAddedUp() throws IOException {
        assertThat(problems(FILE, 1536, "")).isEmpty();
        assertThat(problems(FILE + "memory.stateBytes: 1GiB", 4096, "")).isEmpty();
        assertThat(problems(FILE, 1535, "")).singleElement().asString().contains("shared memory");
        assertThat(problems(FILE, 4096, "-Xmx1g")).singleElement().asString().contains("4.6GiB for [g1, g2]");
    }

    @Test
    void doctorAddsUpTheHeapsOfTheRunningReplicas() throws IOException {
        assertThat(problems(FILE, 4096, "")).isEmpty();
        Path file = Files.writeString(
                root.resolve("brokers.yaml"),
                FILE.replaceAll(" [bc]:", " 127.0.0.2:").replace("a:", "127.0.0.1:"));
        String command = "java -Xmx2g io.argosy.cli.ArgosyMain broker --group=g2 --config ".replace(' ', '\0') + file;
        Files.writeString(Files.createDirectories(root.resolve("proc/7")).resolve("cmdline"), command);
        var doctor = new BrokerDoctor(
                root, Map.of("ARGOSY_GROUP", "g1", "ARGOSY_SELF", "1", "ARGOSY_SECRET_FILE", "secret"));

        assertThat(doctor.runAllChecks(Optional.of(file)))
                .anyMatch(check -> check.isProblem() && check.expected().equals("6GiB for [g1, g2]"))
                .anyMatch(check -> check.actualValue().equals("as the start script chooses"));
    }

    private List<String> problems(String yaml, int memoryMib, String javaOptions) throws IOException {
        Files.writeString(
                Files.createDirectories(root.resolve("proc")).resolve("meminfo"),
                "MemTotal: " + memoryMib * 1024 + " kB");
        ResolvedConfig config = load(yaml, "group=g1");
        return new BrokerDoctor(root, Map.of("ARGOSY_JAVA_OPTS", javaOptions))
                .sharingProblems(config, BrokerConfigKeys.configOf(config), Map.of());
    }

    private static ResolvedConfig load(String yaml, String... flags) {
        return new ConfigSources(
                        Optional.of(YamlFile.parse("brokers.yaml", yaml)),
                        Map.of("ARGOSY_SELF", "a", "ARGOSY_SECRET_FILE", "secret"),
                        List.of(flags))
                .load(BrokerConfigKeys.ALL);
    }
}
