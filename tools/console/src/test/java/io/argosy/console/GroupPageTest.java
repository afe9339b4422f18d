package io.argosy.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.console.ClusterChangeRunner.ChangeOutput;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The values on the page of a consumer group agree with each other. */
final class GroupPageTest {

    private final InstantSource clock = InstantSource.fixed(Instant.parse("2026-01-31T12:00:00Z"));

    @AutoClose
    private final ClusterPoller poller =
            new ClusterPoller(ScriptedCluster.backend(this::respond).queryRunner(), clock, Duration.ofSeconds(1));

    private long lag = 773;
    private int clients = 1;
    private String description = "{}";

    @Test
    void lastChartValueMatchesTheDisplayedLagDespiteAConcurrentPoll() {
        poller.poll();
        CachedClusterSnapshot snapshot = poller.snapshot();
        lag = 864;
        poller.poll();

        JsonNode page = fetchPage(snapshot);

        assertThat(page.at("/figures/lag").asLong()).isEqualTo(773);
        assertThat(page.at("/past/119").asLong()).isEqualTo(773);
    }

    @Test
    void messagesAreInFlightOnlyWhileAConsumerIsConnected() {
        poller.poll();
        assertThat(fetchPage(poller.snapshot()).at("/figures/inFlight").asLong())
                .isEqualTo(700);

        clients = 0;
        poller.poll();

        JsonNode figures = fetchPage(poller.snapshot()).path("figures");
        assertThat(figures.path("inFlight").asLong(-1)).isZero();
        assertThat(figures.path("lag").asLong()).isEqualTo(773);
    }

    @Test
    void displayedLagIsTheSumOfTheDisplayedQueues() {
        poller.poll();
        description = "{\"queueLags\": [500, 300]}";

        JsonNode page = fetchPage(poller.snapshot());

        assertThat(page.at("/figures/lag").asLong()).isEqualTo(800);
        assertThat(page.at("/past/119").asLong()).isEqualTo(800);
    }

    @Test
    void pendingRetriesAppearInTheStatisticsAndTheDiagnosis() {
        poller.poll();

        JsonNode page = fetchPage(poller.snapshot());

        assertThat(page.at("/figures/pendingRetries").asLong()).isEqualTo(20);
        assertThat(page.path("reasons").findValuesAsText("code")).contains("PENDING_RETRIES");
    }

    private JsonNode fetchPage(CachedClusterSnapshot snapshot) {
        try (BackgroundChangeRunner changeRunner = new BackgroundChangeRunner(Duration.ofSeconds(1))) {
            return new ConsoleApiHandler(
                            poller, () -> snapshot, ScriptedCluster.backend(this::respond), "", changeRunner, clock)
                    .handleRead("groups/billing", Map.of())
                    .body();
        }
    }

    private ChangeOutput respond(List<String> words, boolean json) {
        String groups = """
                {"items": [{"name": "billing", "brokerGroup": "g1", "lag": %s, "lagSeconds": 90, "done": 10,
                  "inFlight": 700, "pendingRetries": 20, "clients": %s, "topics": ["orders"]}]}
                """.formatted(lag, clients);
        return new ChangeOutput(0, words.equals(List.of("group", "list")) ? groups : description, "");
    }
}
