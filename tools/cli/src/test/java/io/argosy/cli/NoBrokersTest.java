package io.argosy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.admin.CliExitCodes;
import io.argosy.embedded.PortBlockReservation;
import io.argosy.namesrv.Namesrv;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A name server without brokers, as after an outage, where an empty list would be misleading. */
final class NoBrokersTest {

    private static final List<String> COMMANDS = List.of(
            "topic list",
            "topic describe orders",
            "topic delete orders",
            "group list",
            "group describe billing",
            "dlq list",
            "dlq show billing",
            "timer list",
            "timer histogram",
            "txn list",
            "raft status",
            "consume orders --until-end",
            "produce orders -m x");

    @TempDir
    private Path directory;

    private final PortBlockReservation reservation = PortBlockReservation.take(1);
    private Path secret = Path.of("");
    private Namesrv namesrv;

    @BeforeEach
    void start() throws Exception {
        secret = StandaloneNameServer.secretFile(directory);
        namesrv = StandaloneNameServer.start(reservation.ports(), secret);
    }

    @AfterEach
    void stop() {
        namesrv.close();
        reservation.close();
    }

    private Run run(String... args) {
        return Run.runWithOptions(args, "-e", namesrv.clientAddress().toString(), "--secret-file", secret.toString());
    }

    @Test
    void everyCommandReportsThatNoBrokerGroupIsRegistered() {
        for (String command : COMMANDS) {
            Run run = run(command);

            assertThat(run.exitCode()).as(command + ": " + run.err()).isEqualTo(CliExitCodes.NOT_REACHABLE);
            assertThat(run.err()).as(command).contains("no broker group is registered");
            assertThat(run.out()).as(command).isEmpty();
        }
    }

    /** A group that was there before an outage looks the same until its brokers have registered again. */
    @Test
    void noCommandSuggestsBootstrappingABrokerGroup() {
        for (String command : COMMANDS) {
            assertThat(run(command).err()).as(command).doesNotContain("bootstrap");
        }
    }

    @Test
    void missingBrokersAreReportedInJsonOutput() throws IOException {
        for (String command : List.of("dlq list", "topic list", "dlq show billing", "timer list")) {
            Run run = run(command, "-o", "json");

            JsonNode error = new ObjectMapper().readTree(run.err());
            assertThat(run.out()).isEmpty();
            assertThat(error.get("exitCode").asInt()).isEqualTo(CliExitCodes.NOT_REACHABLE);
            assertThat(error.get("message").asText()).contains("no broker group is registered");
        }
    }
}
