package io.argosy.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The values on the page of a consumer group agree with each other. */
final class GroupPageTest {

    private final InstantSource clock = InstantSource.fixed(Instant.parse("2026-01-31T12:00:00Z"));
    private final ClusterPoller watcher =
            new ClusterPoller(ScriptedCluster.backend(this::answer).reader(), clock, Duration.ofSeconds(1));

    private long lag = 773;
    private int clients = 1;

    @AfterEach
    void stop() {
        watcher.close();
    }

    @Test
    void theChartEndsAtTheLagInTheHeadlineEvenIfTheWatcherPollsMeanwhile() {
        watcher.poll();
        CachedClusterSnapshot snapshot = watcher.snapshot();
        lag = 864;
        watcher.poll();

        JsonNode page = page(snapshot);

        assertThat(page.at("/figures/lag").asLong()).isEqualTo(773);
        assertThat(page.at("/past/119").asLong()).isEqualTo(773);
    }

    @Test
    void messagesAreInFlightOnlyWhileAConsumerIsConnected() {
        watcher.poll();
        assertThat(page(watcher.snapshot()).at("/figures/inFlight").asLong()).isEqualTo(700);

        clients = 0;
        watcher.poll();

        JsonNode figures = page(watcher.snapshot()).path("figures");
        assertThat(figures.path("inFlight").asLong(-1)).isZero();
        assertThat(figures.path("lag").asLong()).isEqualTo(773);
    }

    @Test
    void pendingRetriesAppearInTheFiguresAndTheDiagnosis() {
        watcher.poll();

        JsonNode page = page(watcher.snapshot());

        assertThat(page.at("/figures/pendingRetries").asLong()).isEqualTo(20);
        assertThat(page.path("reasons").findValuesAsText("code")).contains("PENDING_RETRIES");
    }

    private JsonNode page(CachedClusterSnapshot snapshot) {
        try (BackgroundChangeRunner jobs = new BackgroundChangeRunner(Duration.ofSeconds(1))) {
            return new ConsoleApiHandler(
                            watcher, () -> snapshot, ScriptedCluster.backend(this::answer), "", jobs, clock)
                    .read("groups/billing", Map.of())
                    .body();
        }
    }

    private ClusterChangeRunner.ChangeOutput answer(List<String> words, boolean json) {
        String groups = """
                {"items": [{"name": "billing", "brokerGroup": "g1", "lag": %s, "lagSeconds": 90, "done": 10,
                  "inFlight": 700, "pendingRetries": 20, "clients": %s, "topics": ["orders"]}]}
                """.formatted(lag, clients);
        return new ClusterChangeRunner.ChangeOutput(0, words.equals(List.of("group", "list")) ? groups : "{}", "");
    }
}
