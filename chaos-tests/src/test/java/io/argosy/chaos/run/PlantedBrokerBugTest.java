package io.argosy.chaos.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Whether every planted fault still fits its source; finding them takes minutes, see docs/internals/testing.md. */
class PlantedBrokerBugTest {

    private static final Path HOME = Path.of("..");

    @Test
    void everyPlantedBugAppliesToTheCurrentSource() throws IOException {
        List<PlantedBrokerBug> all = PlantedBrokerBug.all(HOME);

        assertThat(all).hasSizeGreaterThanOrEqualTo(10);
        assertThat(all.stream().map(PlantedBrokerBug::name)).doesNotHaveDuplicates();
        for (PlantedBrokerBug bug : all) {
            assertThat(bug.source(HOME)).contains(bug.faultyCode());
        }
    }
}
