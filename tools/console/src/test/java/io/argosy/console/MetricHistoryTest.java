package io.argosy.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.argosy.admin.format.JsonDocuments;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class MetricHistoryTest {

    private static final long MINUTE = TimeUnit.MINUTES.toMillis(1);

    private final MetricHistory history = new MetricHistory();

    @Test
    void missingMeasurementIsAGap() {
        history.add(500 * MINUTE, 7);
        history.add(503 * MINUTE, 9);

        ArrayNode values = values(503 * MINUTE, MetricHistory.ChartRange.TWO_HOURS);

        assertThat(values).hasSize(120);
        assertThat(values.get(119).asInt()).isEqualTo(9);
        assertThat(values.get(118).isNull()).isTrue();
        assertThat(values.get(116).asInt()).isEqualTo(7);
    }

    @Test
    void valuesExpireAfterADay() {
        for (long minute = 0; minute <= 2 * 24 * 60; minute++) {
            history.add(minute * MINUTE, (double) minute);
        }

        ArrayNode day = values(2 * 24 * 60 * MINUTE, MetricHistory.ChartRange.DAY);

        assertThat(day).hasSize(288).noneMatch(JsonNode::isNull);
        assertThat(day.get(287).asInt()).isEqualTo(2 * 24 * 60);
        assertThat(day.get(0).asInt()).isBetween(24 * 60, 24 * 60 + 10);
    }

    @Test
    void backwardClockJumpLosesNoValues() {
        history.add(500 * MINUTE, 7);
        history.add(100 * MINUTE, 1);

        assertThat(values(500 * MINUTE, MetricHistory.ChartRange.TWO_HOURS)
                        .get(119)
                        .asInt())
                .isEqualTo(7);
    }

    private ArrayNode values(long nowMillis, MetricHistory.ChartRange span) {
        ArrayNode values = JsonDocuments.MAPPER.createArrayNode();
        history.writeTo(values, nowMillis, span);
        return values;
    }
}
