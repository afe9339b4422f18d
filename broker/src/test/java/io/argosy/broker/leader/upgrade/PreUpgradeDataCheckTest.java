package io.argosy.broker.leader.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.store.InMemoryStateStore;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class PreUpgradeDataCheckTest {

    private static final long STARTED = 1_000;

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());

    private boolean usedEarlier() {
        return new PreUpgradeDataCheck(leader.topics, leader.messageLog, STARTED).getAsBoolean();
    }

    @Test
    void newlyBootstrappedGroupHasNoPreUpgradeData() {
        assertThat(usedEarlier()).isFalse();

        leader.commit(new CreateTopic(STARTED, "orders", 1, Duration.ofDays(1)));

        assertThat(usedEarlier()).isFalse();
    }

    @Test
    void groupWithTopicsAtStartupHasPreUpgradeData() {
        leader.commit(new CreateTopic(STARTED - 1, "orders", 1, Duration.ofDays(1)));

        assertThat(usedEarlier()).isTrue();
    }
}
