package io.argosy.broker.leader.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.store.InMemoryStateStore;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class PreUpgradeDataCheckTest {

    private static final long START_TIME = 1_000;

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore(Feature.LEVEL_FIRST));

    private boolean hasPreUpgradeData() {
        return new PreUpgradeDataCheck(leader.topics, leader.messageLog, START_TIME).getAsBoolean();
    }

    @Test
    void newlyBootstrappedGroupHasNoPreUpgradeData() {
        assertThat(hasPreUpgradeData()).isFalse();

        leader.commit(new CreateTopic(START_TIME, "orders", 1, Duration.ofDays(1)));

        assertThat(hasPreUpgradeData()).isFalse();
    }

    @Test
    void groupWithTopicsAtStartupHasPreUpgradeData() {
        leader.commit(new CreateTopic(START_TIME - 1, "orders", 1, Duration.ofDays(1)));

        assertThat(hasPreUpgradeData()).isTrue();
    }
}
