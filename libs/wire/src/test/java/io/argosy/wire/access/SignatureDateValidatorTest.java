package io.argosy.wire.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SignatureDateValidatorTest {

    private static final long NOW = Instant.parse("2026-01-31T12:00:00Z").toEpochMilli();

    @ParameterizedTest
    @ValueSource(
            strings = {
                "20260131T120000Z", // C++ and Node.js; all others in UTC
                "20260131T200000Z", // Java, Go, C# and Python in Shanghai
                "20260131T021500Z", // and in Honolulu, with a clock that is a bit fast
                "20260201T021000Z", // and on Kiritimati, with a fast clock
                "25690131T190000Z", // Java in Bangkok
                "2026-01-31T20:00:00.123456789+08:00", // Rust
                "2026-01-31T11:46:00Z"
            })
    void currentDatesOfAllRocketMqClientsAreAccepted(String signed) {
        assertThat(SignatureDateValidator.validationError(signed, NOW, false)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "20260130T120000Z",
                "20260201T030000Z",
                "20200101T000000Z",
                "2026-01-31T20:00:00+09:00",
                "2026-01-31T12:16:00Z"
            })
    void datesOutsideTheToleranceAreRejected(String signed) {
        assertThat(SignatureDateValidator.validationError(signed, NOW, false))
                .hasValueSatisfying(problem -> assertThat(problem).startsWith("your clock differs by "));
    }

    @Test
    void utcDatesHaveAFifteenMinuteTolerance() {
        assertThat(SignatureDateValidator.validationError("20260131T121500Z", NOW, true))
                .isEmpty();
        assertThat(SignatureDateValidator.validationError("20260131T114500Z", NOW, true))
                .isEmpty();
        assertThat(SignatureDateValidator.validationError("20260131T121600Z", NOW, true))
                .hasValueSatisfying(problem -> assertThat(problem).contains("by 16 minutes"));
        assertThat(SignatureDateValidator.validationError("20260131T200000Z", NOW, true))
                .hasValueSatisfying(problem -> assertThat(problem).contains("by 8 hours"));
    }

    @Test
    void nonGregorianDatesAreDistinguishedFromInvalidDates() {
        assertThat(SignatureDateValidator.validationError("14041111T120000Z", NOW, false))
                .hasValueSatisfying(problem -> assertThat(problem).contains("621 years", "-Duser.language=en"));
        for (String no : new String[] {"", "1", "20261331T120000Z", "2026013xT120000Z", "x".repeat(10_000)}) {
            assertThat(SignatureDateValidator.validationError(no, NOW, false))
                    .hasValueSatisfying(problem ->
                            assertThat(problem).contains("which is not a date").hasSizeLessThan(100));
        }
    }
}
