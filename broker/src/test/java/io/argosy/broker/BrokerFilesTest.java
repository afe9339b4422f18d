package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.server.config.ResolvedConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which replicas a machine runs, and from which files. */
final class BrokerFilesTest {

    private static final String SHARED = """
            secretFile: secret
            raft.maxBytes: 1GiB
            topic.queues: 5
            groups:
              g1: {hosts: [a:2000, b:2000], dataDir: d1}
              g2: {hosts: [c:2010, a:2010], dataDir: d2}
              g3: {hosts: [b:2020, c:2020], dataDir: d3}
            """;

    private static final String COMPLETE_G1 = "{group: g1, hosts: [a:2000, b:2000], dataDir: d1, secretFile: secret}";

    @TempDir
    Path directory;

    @BeforeEach
    void writeSharedFile() throws IOException {
        write("brokers.yaml", SHARED);
    }

    @Test
    void machineRunsTheEntriesThatListIt() throws IOException {
        assertThat(machine("self=a").brokerGroups()).containsExactly("g1", "g2");
        assertThat(machine("self=a").replica("g2").listen().client().port()).isEqualTo(2010);
        assertThatThrownBy(() -> machine("self=d")).hasMessageContaining("none of the broker groups [g1, g2, g3]");

        write("brokers.yaml", SHARED.replace("b:2020", "b:2020>a:2020"));
        assertThat(machine("self=a").brokerGroups()).containsExactly("g1", "g2", "g3");
    }

    @Test
    void onlyAFileWithGroupsAndNoSelectionStandsForTheMachine() throws IOException {
        write("broker-g1.yaml", COMPLETE_G1);

        assertThat(files("brokers.yaml").selectsMachine()).isTrue();
        assertThat(files("brokers.yaml", "group=g1").selectsMachine()).isFalse();
        assertThat(files("broker-g1.yaml").selectsMachine()).isFalse();
        assertThat(MachineConfig.isSelected(directory.resolve("brokers.yaml"), Map.of("ARGOSY_GROUP", "g1")))
                .isFalse();
    }

    @Test
    void settingsThatCannotApplyToAllReplicasAreRejected() throws IOException {
        assertThatThrownBy(() -> machine("self=a", "dataDir=x"))
                .hasMessageContaining("g1 and g2 would both use the directory");
        assertThatThrownBy(() -> machine("self=a", "client.port=9")).hasMessageContaining("would both use a:9");
        assertThatThrownBy(() -> machine("self=1")).hasMessageContaining("different hosts at this position");

        write("broker-g1.yaml", "machine.ops.port: 9");
        assertThat(machine("self=a").opsAddress().port()).isEqualTo(9);
        write("broker-g2.yaml", "machine.ops.port: 10");
        assertThatThrownBy(() -> machine("self=a")).hasMessageContaining("machine.ops.port must be the same");
    }

    @Test
    void incompleteFileAddsToItsEntryInEveryKindOfStart() throws IOException {
        write("broker-g1.yaml", "topic.retention: 1h");

        for (ResolvedConfig config : List.of(
                files("brokers.yaml").loadGroup("g1"),
                files("brokers.yaml", "group=g1").loadSelected(),
                files("broker-g1.yaml").loadSelected())) {
            assertThat(config.get(BrokerConfigKeys.TOPIC_RETENTION)).hasHours(1);
            assertThat(config.get(BrokerConfigKeys.TOPIC_QUEUES)).isEqualTo(5);
            assertThat(files("brokers.yaml").ignoredSettings(config)).isEmpty();
        }
        assertThat(files("brokers.yaml").loadGroup("g2").isDefault(BrokerConfigKeys.TOPIC_RETENTION))
                .isTrue();
    }

    @Test
    void missingFileOfABrokerGroupStandsForItsEntry() {
        assertThat(files("broker-g2.yaml").loadSelected().get(BrokerConfigKeys.DATA_DIR))
                .isEqualTo(Path.of("d2"));
        assertThatThrownBy(() -> files("broker-g9.yaml").loadSelected()).hasMessageContaining("no such file");
    }

    @Test
    void completeFileStaysInEffectAndEachHiddenSettingIsReported() throws IOException {
        write("broker-g1.yaml", COMPLETE_G1);

        for (ResolvedConfig config : List.of(
                files("brokers.yaml").loadGroup("g1"), files("broker-g1.yaml").loadSelected())) {
            assertThat(config.isDefault(BrokerConfigKeys.TOPIC_QUEUES)).isTrue();
            assertThat(files("brokers.yaml").ignoredSettings(config))
                    .hasSize(2)
                    .anyMatch(warning -> warning.contains("brokers.yaml:3:15: topic.queues does not apply to g1"));
        }
    }

    @Test
    void selectedEntryReportsTheSettingsOfACompleteFile() throws IOException {
        write("broker-g1.yaml", COMPLETE_G1.replace("}", ", flush: async}"));
        BrokerFiles files = files("brokers.yaml", "group=g1");

        assertThat(files.ignoredSettings(files.loadSelected()))
                .singleElement()
                .asString()
                .contains("flush does not apply");
    }

    @Test
    void completeFileNeedsNoValidSharedFileAndNoEntry() throws IOException {
        write(
                "broker-g4.yaml",
                COMPLETE_G1.replace("g1", "g4").replace("2000", "2030").replace("d1", "d4"));
        write("broker-1.yaml", COMPLETE_G1);
        assertThat(machine("self=a").brokerGroups()).containsExactly("g1", "g2", "g4");

        write("brokers.yaml", "groups: [");
        BrokerFiles own = files("broker-g4.yaml");
        assertThat(own.ignoredSettings(own.loadSelected()))
                .singleElement()
                .asString()
                .contains("cannot be read");
    }

    @Test
    void smallShareOfTheHeapLowersOnlyDefaults() {
        ResolvedConfig config =
                files("brokers.yaml", "memory.stateBytes=100MiB").loadGroup("g1");

        ResolvedConfig fitted = MachineShares.withDefaultsForHeap(config, 80 << 20);

        assertThat(fitted.get(BrokerConfigKeys.TAIL_CACHE)).isEqualTo(10 << 20);
        assertThat(fitted.get(BrokerConfigKeys.STATE_STORE_MEMORY)).isEqualTo(100 << 20);
        assertThat(MachineShares.withDefaultsForHeap(config, 8L << 30).allSettings())
                .isEqualTo(config.allSettings());
    }

    @Test
    void emptyFileIsInvalidAndRetiresNoReplica() throws IOException {
        write("brokers.yaml", "");

        assertThatThrownBy(() -> MachineConfig.read(files("brokers.yaml", "self=a")))
                .hasMessageContaining("has no entries");
    }

    @Test
    void completeFileCountsForTheSharedDisk() throws IOException {
        write("broker-g1.yaml", COMPLETE_G1.replace("}", ", raft.maxBytes: 900TiB}"));

        assertThat(sharingProblems("g1")).anyMatch(problem -> problem.contains("cannot all grow"));
        assertThat(sharingProblems("g2")).anyMatch(problem -> problem.contains("cannot all grow"));
    }

    @Test
    void smallestShareOfTheHeapMustHaveTheMinimum() throws IOException {
        write("broker-g1.yaml", "memory.replicaBytes: 128MiB");
        write("broker-g2.yaml", "memory.replicaBytes: 128MiB");
        assertThat(sharingProblems("g2")).noneMatch(problem -> problem.contains("each replica needs"));

        write("broker-g2.yaml", "memory.replicaBytes: 8GiB");
        assertThat(sharingProblems("g2")).anyMatch(problem -> problem.contains("each replica needs"));
    }

    /** The start script would choose at most 768 MiB, and the tests run with 2 GiB. */
    @Test
    void runningProcessDividesItsOwnHeap() throws IOException {
        write("broker-g1.yaml", "memory.replicaBytes: 128MiB");
        write("broker-g2.yaml", "memory.replicaBytes: 3GiB");
        MachineConfig machine = machine("self=a");
        ResolvedConfig config = Objects.requireNonNull(machine.resolved().get("g1"));
        var source = new ConfigReloader.ConfigSource(config, () -> config, _ -> List.of(), machine::resolved);

        assertThat(new BrokerDoctor(BrokerDoctor.ROOT, Map.of())
                        .sharingProblems(config, machine.replica("g1"), machine.resolved()))
                .anyMatch(problem -> problem.contains("each replica needs"));
        assertThat(source.sharingProblems(config, machine.replica("g1")))
                .noneMatch(problem -> problem.contains("each replica needs"));
    }

    @Test
    void retiringTheFirstReplicaChangesNoSettingOfTheProcess() throws IOException {
        write("broker-g1.yaml", "ops.host: 127.0.0.2");
        MachineConfig started = machine("self=a");
        write("brokers.yaml", SHARED.replace("a:2000", "d:2000"));

        started.requireSameProcessSettings(machine("self=a"));

        write("broker-g2.yaml", "secretFile: other");
        assertThatThrownBy(() -> started.requireSameProcessSettings(machine("self=a")))
                .hasMessageContaining("a change of secretFile also applies");
    }

    private List<String> sharingProblems(String brokerGroup) {
        MachineConfig machine = machine("self=a");
        return new BrokerDoctor(BrokerDoctor.ROOT, Map.of("ARGOSY_JAVA_OPTS", "-Xmx512m"))
                .sharingProblems(
                        Objects.requireNonNull(machine.resolved().get(brokerGroup)),
                        machine.replica(brokerGroup),
                        machine.resolved());
    }

    private MachineConfig machine(String... flags) {
        return MachineConfig.readRequiringReplicas(files("brokers.yaml", flags));
    }

    private BrokerFiles files(String name, String... flags) {
        return new BrokerFiles(Optional.of(directory.resolve(name)), Map.of(), List.of(flags));
    }

    private void write(String name, String text) throws IOException {
        Files.writeString(directory.resolve(name), text);
    }
}
