package io.argosy.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.argosy.embedded.PortBlockReservation;
import io.argosy.wire.testing.KafkaProbe;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows "Coming from Kafka" with real servers, Kafka's tools, kcat and Spring Boot, and compares their output. */
@LongRun
@Timeout(900)
final class KafkaGuideTest {

    static final String PAGE = "docs/get-started/from-kafka.md";

    private static final String CONNECT = "Connect";
    private static final String TOOLS = "Use Kafka's tools";
    private static final String SPRING = "Run a Spring application with SASL_SSL";
    private static final String FAILOVER = "Test a failover";
    private static final Pattern REPLICA_ADDRESS = Pattern.compile("127\\.0\\.0\\.1:109([123])1");

    /** The first line of a block that the reader saves is a comment with the name of the file. */
    private static final Pattern FILE_NAME = Pattern.compile("\\w+\\.\\w+");

    /** Runs the application, and presses Enter in its terminal after the commands of a second terminal. */
    private static final String TWO_TERMINALS = """
            : >shop.out
            {
              until grep -q 'Press Enter' shop.out; do sleep 0.2; done
              { %2$s } >&2
              echo
            } | { %1$s } | tee shop.out
            """;

    @AutoClose
    private final PortBlockReservation clusterPorts = PortBlockReservation.take(1);

    private Machines machines;
    private List<String> replicas = List.of();

    @BeforeEach
    void requireTools() {
        for (String tool : List.of("kafka", "kafka-spring")) {
            assumeTrue(
                    Files.exists(Page.ROOT.resolve("target/tools/" + tool + "/installed")),
                    "SKIPPED: needs Kafka's tools and clients; run scripts/setup-tests.sh kafka kafka-clients");
        }
    }

    @Test
    void kafkaToolsWorkAsSoonAsTheDevelopmentClusterIsReady(@TempDir Path directory) throws Exception {
        try (Machines laptop = new Machines(directory, List.of(Machines.DEV_MACHINE))) {
            machines = laptop;
            assumeTrue(
                    !run("type -P kcat || true").isEmpty(),
                    "SKIPPED: needs kcat; run scripts/setup-tests.sh kafka-clients");
            List<Page.Block> blocks = sections(CONNECT, TOOLS);
            useBootstrapServers(
                    laptop.run(Machines.DEV_MACHINE, blocks.remove(0).text()));
            follow(blocks);
        }
    }

    @Test
    void securedSpringApplicationLosesNothingInAFailoverAndARollingRestart(@TempDir Path directory) throws Exception {
        try (Machines laptop = new Machines(directory, List.of(Machines.DEV_MACHINE))) {
            machines = laptop;
            List<Page.Block> setup = sections(SPRING);
            Page.Block application = setup.remove(setup.size() - 1);
            List<Page.Block> failover = sections(FAILOVER);
            try {
                useBootstrapServers(run(setup.remove(0).text()));
                follow(setup);
                String printed = run(TWO_TERMINALS.formatted(
                        application.text(), failover.remove(0).text()));
                assertOutput(printed, failover.remove(0));
                follow(failover);
            } finally {
                run("cluster.sh stop");
            }
        }
    }

    @Test
    void everyBlockThatNamesAMachineIsFollowed() throws IOException {
        assertThat(Page.read(PAGE).blocks())
                .filteredOn(block -> !block.machines().isEmpty())
                .isSubsetOf(sections(CONNECT, TOOLS, SPRING, FAILOVER));
    }

    private static List<Page.Block> sections(String... headings) throws IOException {
        List<Page.Block> blocks = new ArrayList<>();
        for (String heading : headings) {
            blocks.addAll(Page.section(PAGE, heading));
        }
        return blocks;
    }

    private void useBootstrapServers(String printed) {
        Matcher servers = Pattern.compile("bootstrap\\.servers=(\\S+)").matcher(printed);
        assertThat(servers.find()).as(printed).isTrue();
        replicas = List.of(servers.group(1).split(",", -1));
        assertThat(replicas).hasSize(3).allSatisfy(KafkaProbe::assertResponds);
    }

    private void follow(List<Page.Block> blocks) throws Exception {
        String printed = "";
        for (Page.Block block : blocks) {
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

    private String run(String script) throws Exception {
        String programs = ". '%1$s/examples/src/test/resources/kafka-guide.sh' '%1$s' '%2$s' %3$s\n"
                .formatted(
                        Page.ROOT,
                        System.getProperty("java.home"),
                        clusterPorts.ports().namesrv());
        return machines.run(Machines.DEV_MACHINE, programs + localize(script));
    }

    private String localize(String text) {
        return REPLICA_ADDRESS
                .matcher(text)
                .replaceAll(address -> replicas.get(Integer.parseInt(address.group(1)) - 1));
    }

    /** Spacing is ignored, and an ellipsis matches any text. */
    private static void assertOutput(String printed, Page.Block expected) {
        String pattern = Stream.of(expected.text().replaceAll("\\s+", " ").split("\\.\\.\\.", -1))
                .map(part -> Pattern.quote(part.strip()))
                .collect(Collectors.joining(".*"));
        assertThat(printed.replaceAll("\\s+", " ")).as(expected.location()).containsPattern(pattern);
    }
}
