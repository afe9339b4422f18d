package io.argosy.chaos.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.chaos.run.ChaosFault.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ChaosFaultScheduleTest {

    private static final List<ChaosFault> FAULTS = IntStream.range(0, 8)
            .mapToObj(i -> new ChaosFault("strike " + i, Kind.KILL, context -> {}))
            .toList();

    private static List<Object> steps(long seed, int count) {
        ChaosFaultSchedule plan = new ChaosFaultSchedule(FAULTS, seed, true);
        List<Object> steps = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            steps.add(plan.next());
            steps.add(plan.nextPauseMillis());
        }
        return steps;
    }

    @Test
    void sameSeedProducesTheSameSchedule() {
        assertThat(steps(7, 50)).isEqualTo(steps(7, 50)).isNotEqualTo(steps(8, 50));
    }

    @Test
    void everyFaultOccursOnceBeforeAnyRepeats() {
        assertThat(steps(3, 8).stream().filter(ChaosFault.class::isInstance))
                .containsExactlyInAnyOrderElementsOf(List.copyOf(FAULTS));
    }
}
