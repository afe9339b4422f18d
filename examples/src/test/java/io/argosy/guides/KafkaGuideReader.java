package io.argosy.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.argosy.embedded.PortBlockReservation;
import io.argosy.wire.testing.KafkaProbe;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Follows the guides for Kafka users on one machine, with real servers and Kafka's tools, and compares the output. */
final class KafkaGuideReader implements AutoCloseable {

    private static final Pattern ADDRESS = Pattern.compile("127\\.0\\.0\\.1:\\d+");

    /** The first line of a block that the reader saves is a comment with the name of the file. */
    private static final Pattern FILE_NAME = Pattern.compile("\\w+\\.\\w+");

    private final PortBlockReservation clusterPorts = PortBlockReservation.take(1);
    private final Map<String, String> realAddresses = new HashMap<>();
    private final List<Process> terminals = new ArrayList<>();
    private final Machines machines;

    KafkaGuideReader(Path directory) throws IOException {
        machines = new Machines(directory, List.of(Machines.DEV_MACHINE));
    }

    /** Skips the test unless {@code scripts/setup-tests.sh SETUP} has installed the tools. */
    static void requireTools(String setup, String... tools) {
        for (String tool : tools) {
            assumeTrue(
                    Files.exists(Page.ROOT.resolve("target/tools/" + tool + "/installed")),
                    "SKIPPED: needs " + tool + "; run scripts/setup-tests.sh " + setup);
        }
    }

    void requireKcat() throws Exception {
        assumeTrue(
                !run("type -P kcat || true").isEmpty(),
                "SKIPPED: needs kcat; run scripts/setup-tests.sh kafka-clients");
    }

    /** Runs {@code argosy dev}, which the simulated machine provides. */
    void startDevCluster(Page.Block block) throws Exception {
        useBootstrapServers(machines.run(Machines.DEV_MACHINE, block.text()));
    }

    void useBootstrapServers(String printed) {
        Matcher servers = Pattern.compile("bootstrap\\.servers=(\\S+)").matcher(printed);
        assertThat(servers.find()).as(printed).isTrue();
        List<String> replicas = List.of(servers.group(1).split(",", -1));
        assertThat(replicas).hasSize(3).allSatisfy(KafkaProbe::assertResponds);
        for (int replica = 1; replica <= 3; replica++) {
            useAddress("127.0.0.1:109" + replica + "1", replicas.get(replica - 1));
        }
    }

    void useAddress(String printed, String real) {
        realAddresses.put(printed, real);
    }

    /** A shell block that starts with the comment "Repeat" is repeated until it prints the block after it. */
    void follow(List<Page.Block> blocks) throws Exception {
        String printed = "";
        for (int at = 0; at < blocks.size(); at++) {
            Page.Block block = blocks.get(at);
            if (block.lines().get(0).startsWith("# Repeat")) {
                Page.Block expected = blocks.get(at + 1);
                printed = "";
                await().atMost(Duration.ofMinutes(3))
                        .pollInterval(Duration.ofSeconds(3))
                        .untilAsserted(() -> assertOutput(run(block.text()), expected));
                at++;
                continue;
            }
            switch (block.kind()) {
                case SHELL -> {
                    printed = run(block.text());
                    // Some of Kafka's tools exit with code 0 after an error.
                    assertThat(printed).as(block.location()).doesNotContain("Error", "Exception");
                }
                case OUTPUT -> assertOutput(printed, block);
                case FILE, JAVA -> {
                    String name = FILE_NAME
                            .matcher(block.lines().get(0))
                            .results()
                            .findFirst()
                            .orElseThrow()
                            .group();
                    Files.writeString(
                            machines.homeDirectory(Machines.DEV_MACHINE).resolve(name), localize(block.text()));
                }
            }
        }
    }

    String run(String script) throws Exception {
        return machines.run(Machines.DEV_MACHINE, withPrograms(script));
    }

    /** Starts a script that keeps running. Its output stays in {@code examples/target/NAME.log}. */
    Process openTerminal(String name, String script) throws IOException {
        Process terminal = new ProcessBuilder("bash", "-ec", withPrograms(script))
                .directory(machines.homeDirectory(Machines.DEV_MACHINE).toFile())
                .redirectErrorStream(true)
                .redirectOutput(
                        Page.ROOT.resolve("examples/target/" + name + ".log").toFile())
                .start();
        terminals.add(terminal);
        return terminal;
    }

    /** Lets the terminal's program shut down in order, as Ctrl-C does. */
    static void interrupt(Process terminal) {
        assertThat(terminal.isAlive()).as("the program still runs").isTrue();
        terminal.descendants().forEach(ProcessHandle::destroy);
        assertThat(terminal.onExit()).succeedsWithin(Duration.ofMinutes(3));
    }

    private String withPrograms(String script) {
        return ". '%1$s/examples/src/test/resources/kafka-guide.sh' '%1$s' '%2$s' %3$s\n"
                        .formatted(
                                Page.ROOT,
                                System.getProperty("java.home"),
                                clusterPorts.ports().namesrv())
                + localize(script);
    }

    private String localize(String text) {
        return ADDRESS.matcher(text).replaceAll(address -> realAddresses.getOrDefault(address.group(), "$0"));
    }

    /** Spacing is ignored, and an ellipsis matches any text. */
    static void assertOutput(String printed, Page.Block expected) {
        String pattern = Stream.of(expected.text().replaceAll("\\s+", " ").split("\\.\\.\\.", -1))
                .map(part -> Pattern.quote(part.strip()))
                .collect(Collectors.joining(".*"));
        assertThat(printed.replaceAll("\\s+", " ")).as(expected.location()).containsPattern(pattern);
    }

    @Override
    public void close() throws IOException {
        for (Process terminal : terminals) {
            terminal.descendants().forEach(ProcessHandle::destroyForcibly);
            terminal.destroyForcibly().onExit().join();
        }
        try (clusterPorts) {
            machines.close();
        }
    }
}
