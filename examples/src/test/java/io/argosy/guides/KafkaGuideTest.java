package io.argosy.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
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

    /** Runs the application, and presses Enter in its terminal after the commands of a second terminal. */
    private static final String TWO_TERMINALS = """
            : >shop.out
            {
              until grep -q 'Press Enter' shop.out; do sleep 0.2; done
              { %2$s } >&2
              echo
            } | { %1$s } | tee shop.out
            """;

    @BeforeEach
    void requireTools() {
        KafkaGuideReader.requireTools("kafka kafka-clients", "kafka", "kafka-spring");
    }

    @Test
    void kafkaToolsWorkAsSoonAsTheDevelopmentClusterIsReady(@TempDir Path directory) throws Exception {
        try (KafkaGuideReader reader = new KafkaGuideReader(directory)) {
            reader.requireKcat();
            List<Page.Block> blocks = sections(CONNECT, TOOLS);
            reader.startDevCluster(blocks.remove(0));
            reader.follow(blocks);
        }
    }

    @Test
    void securedSpringApplicationLosesNothingInAFailoverAndARollingRestart(@TempDir Path directory) throws Exception {
        try (KafkaGuideReader reader = new KafkaGuideReader(directory)) {
            List<Page.Block> setup = sections(SPRING);
            Page.Block application = setup.remove(setup.size() - 1);
            List<Page.Block> failover = sections(FAILOVER);
            try {
                reader.useBootstrapServers(reader.run(setup.remove(0).text()));
                reader.follow(setup);
                String printed = reader.run(TWO_TERMINALS.formatted(
                        application.text(), failover.remove(0).text()));
                KafkaGuideReader.assertOutput(printed, failover.remove(0));
                reader.follow(failover);
            } finally {
                reader.run("cluster.sh stop");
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
}
