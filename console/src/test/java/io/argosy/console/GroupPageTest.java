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
    private final Watcher watcher =
            new Watcher(ScriptedCluster.backend(this::answer).reader(), clock, Duration.ofSeconds(1));

    private long lag = 773;
    private int clients = 1;

    @AfterEach
    void stop() {
        watcher.close();
    }

    @Test
    void theChartEndsAtTheLagInTheHeadlineEvenIfTheWatcherPollsMeanwhile() {
        watcher.look();
        Known snapshot = watcher.known();
        lag = 864;
        watcher.look();

        JsonNode page = page(snapshot);

        assertThat(page.at("/figures/lag").asLong()).isEqualTo(773);
        assertThat(page.at("/past/119").asLong()).isEqualTo(773);
    }

    @Test
    void messagesAreInFlightOnlyWhileAConsumerIsConnected() {
        watcher.look();
        assertThat(page(watcher.known()).at("/figures/inFlight").asLong()).isEqualTo(700);

        clients = 0;
        watcher.look();

        JsonNode figures = page(watcher.known()).path("figures");
        assertThat(figures.path("inFlight").asLong(-1)).isZero();
        assertThat(figures.path("lag").asLong()).isEqualTo(773);
    }

    private JsonNode page(Known snapshot) {
        try (Jobs jobs = new Jobs(Duration.ofSeconds(1))) {
            return new Api(watcher, () -> snapshot, ScriptedCluster.backend(this::answer), "", jobs, clock)
                    .read("groups/billing", Map.of())
                    .body();
        }
    }

    private ChangeRunner.Answer answer(List<String> words, boolean json) {
        String groups = """
                {"items": [{"name": "billing", "brokerGroup": "g1", "lag": %s, "lagSeconds": 90, "done": 10,
                  "inFlight": 700, "clients": %s, "topics": ["orders"]}]}
                """.formatted(lag, clients);
        return new ChangeRunner.Answer(0, words.equals(List.of("group", "list")) ? groups : "{}", "");
    }
}
