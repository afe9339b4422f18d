package io.argosy.benchmarks.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FailoverTablesTest {

    private static String format(Path directory, String results) throws IOException {
        Path file = Files.writeString(directory.resolve("results"), results.replace('\'', '"'));
        return FailoverTables.format(FailoverTables.read(file), DocumentationLanguage.ENGLISH);
    }

    @Test
    void cellHasTheLongestPausesOfTheLastCommitIncludingRepairs(@TempDir Path directory) throws IOException {
        assertThat(format(directory, """
                {'part':'argosy','commit':'a','failure':'KILL_LEADER','pauses':{'GRPC':{'producerMillis':9000}}}
                {'part':'argosy','commit':'b','failure':'KILL_LEADER','pauses':{'GRPC':{'producerMillis':1200}}}
                {'part':'argosy','commit':'b','failure':'KILL_LEADER','repairPauses':{'GRPC':{'consumerMillis':2500}}}
                {'part':'argosy','commit':'b','checks':{'GRPC':{'undelivered':1},'GRPC_SLOW':{'orderViolations':2}}}
                """))
                .contains(
                        "| Leader killed (2) |",
                        "| RocketMQ gRPC | 1.2 / 2.5 |",
                        "Undelivered: 1. Order violations: 2.");
    }

    @Test
    void rocketMqIsShownOnlyInControllerMode(@TempDir Path directory) throws IOException {
        String earlier = "{'part':'rocketmq','commit':'a','failure':'KILL_LEADER'}\n";
        String later = "{'part':'rocketmq','commit':'b','mode':'Controller','failure':'KILL_LEADER'}\n";

        assertThat(format(directory, earlier)).doesNotContain("RocketMQ", "Leader killed");
        assertThat(format(directory, earlier + later))
                .contains("RocketMQ in Controller mode", "Leader killed (1)", "acknowledges sends alone")
                .doesNotContain("DLedger");
    }

    @Test
    void missingRecoveriesAndChecksAreShown(@TempDir Path directory) throws IOException {
        assertThat(format(directory, """
                {'part':'kafka','commit':'a','failure':'FREEZE_LEADER','pauses':{'KAFKA':{}},'unrecovered':['KAFKA']}
                {'part':'overload','commit':'b','client':'GRPC','sustainable':200,'goodput':50,'latencyRecoverySeconds':-1}
                """)).contains("† |", "were not checked", "| 25% | 0 s | Not recovered |");
    }
}
