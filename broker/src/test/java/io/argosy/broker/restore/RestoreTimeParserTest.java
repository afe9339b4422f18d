package io.argosy.broker.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.ZoneId;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RestoreTimeParserTest {

    private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2026-12-25T08:05:00Z",
                "2026-12-25t08:05z",
                "2026-12-25 8:05 utc",
                "2026-12-25 08:05:00.000 GMT",
                "2026-12-25 09:05:00,000",
                " 2026/12/25  09:05 ",
                "2026-12-25T09:05:00+01:00",
                "2026-12-25 16:05 +0800",
                "2026-12-25 16:05 UTC+8",
                "2026-12-25 03:05-05",
                "2026-12-25 16:05 Asia/Shanghai"
            })
    void commonSpellingsGiveTheSameTime(String text) {
        assertThat(RestoreTimeParser.parse(text, BERLIN)).isEqualTo("2026-12-25T08:05:00Z");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "10m",
                "14:05",
                "2026-12-25",
                "2026-02-30 14:05",
                "2026-12-25 25:05",
                "2026-12-25 14:05 CST",
                "2026-10-25 02:30",
                "2026-03-29 02:30"
            })
    void relativeIncompleteAndAmbiguousTimesAreRejected(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RestoreTimeParser.parse(text, BERLIN))
                .withMessageContaining("'" + text + "'");
    }
}
