package io.argosy.raft.sim;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class CampaignWorkersTest {
    @Test
    void errorInOneWorkerFailsTheCampaign() {
        AtomicInteger started = new AtomicInteger();
        Runnable worker = () -> {
            if (started.incrementAndGet() == 3) {
                throw new NoClassDefFoundError("missing");
            }
        };

        assertThatThrownBy(() -> CampaignWorkers.run(3, worker)).hasRootCauseMessage("missing");
    }
}
