package io.argosy.cli.basics;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.format.TimeArgumentParser;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PastTimeTest {

    private static final Instant NOW = Instant.parse("2026-03-29T10:30:00Z");
    /** The clocks went an hour ahead that night. */
    private static final ZoneId ZONE = ZoneId.of("Europe/Berlin");

    private static Instant parseTime(String text) {
        return TimeArgumentParser.tryParse(text, NOW, ZONE).orElseThrow();
    }

    @Test
    void commonTimeFormatsAreParsed() {
        assertThat(parseTime("1h")).isEqualTo("2026-03-29T09:30:00Z").isEqualTo(parseTime("-1h"));
        assertThat(parseTime("-3d")).isEqualTo("2026-03-26T10:30:00Z");
        assertThat(parseTime("today")).isEqualTo("2026-03-28T23:00:00Z");
        assertThat(parseTime("yesterday")).isEqualTo("2026-03-27T23:00:00Z");
        assertThat(parseTime("2026-01-31T12:00:00+01:00")).isEqualTo("2026-01-31T11:00:00Z");
    }

    @Test
    void timesWithoutAZoneAreLocal() {
        assertThat(parseTime("2026-01-31")).isEqualTo("2026-01-30T23:00:00Z");
        assertThat(parseTime("2026-01-31T12:00:00")).isEqualTo("2026-01-31T11:00:00Z");
        assertThat(parseTime("2026-01-31T12:00")).isEqualTo("2026-01-31T11:00:00Z");
    }

    @Test
    void consoleTimeFormatIsAccepted() {
        assertThat(parseTime("12:15")).isEqualTo("2026-03-29T10:15:00Z");
        assertThat(parseTime("01:15:07")).isEqualTo("2026-03-29T00:15:07Z");
        assertThat(parseTime("01-31 12:00:05")).isEqualTo("2026-01-31T11:00:05Z");
        assertThat(parseTime("2025-12-23 02:45")).isEqualTo("2025-12-23T01:45:00Z");
        assertThat(parseTime("2025-12-23 02:45:00+08:00")).isEqualTo("2025-12-22T18:45:00Z");
    }

    @Test
    void invalidTimesAreRejected() {
        for (String text : List.of(
                "",
                "-",
                "10",
                "25:00",
                "02-30 12:00",
                "soon",
                "tomorrow",
                "--1h",
                "2026-02-30",
                "2026-01-31T25:00:00",
                "99999999999999999999h")) {
            assertThat(TimeArgumentParser.tryParse(text, NOW, ZONE)).as(text).isEmpty();
        }
    }
}
