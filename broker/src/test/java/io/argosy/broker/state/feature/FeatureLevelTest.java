package io.argosy.broker.state.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.LeaderUnderTest;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.RaiseLevel;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.Layout;
import io.argosy.broker.state.store.StateStore.Family;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class FeatureLevelTest {

    private final InMemoryStateStore store = new InMemoryStateStore();
    private final LeaderUnderTest leader = new LeaderUnderTest(store);

    @Test
    void nothingIsWrittenBeforeTheLevelRises() {
        leader.commit(new CreateTopic(1, "t", 1, Duration.ofHours(1)));

        assertThat(leader.features.inForce()).isEqualTo(Feature.LEVEL_FIRST);
        assertThat(leader.features.lacks(Feature.SETTINGS))
                .hasValueSatisfying(text -> assertThat(text).contains("argosy raft features --raise"));
        assertThat(store.get(Family.META, Layout.key())).isEmpty();
    }

    @Test
    void theLevelNeverFalls() {
        leader.commit(new RaiseLevel(1, 2));
        leader.commit(new RaiseLevel(2, 1));

        assertThat(leader.features.isOn(Feature.SETTINGS)).isTrue();
        assertThat(leader.features.lacks(Feature.SETTINGS)).isEmpty();
        assertThat(store.get(Family.META, Layout.key())).hasValue(new byte[] {0, 0, 0, 2});
        assertThat(new FeatureLevel(store).inForce()).isEqualTo(2);
    }

    @Test
    void aLevelThatThisProgramDoesNotKnowStopsTheReplica() {
        assertThatThrownBy(() -> leader.commit(new RaiseLevel(1, Feature.LEVEL_KNOWN + 1)))
                .hasRootCauseMessage("the broker group is at feature level " + (Feature.LEVEL_KNOWN + 1)
                        + ", but this version supports only level " + Feature.LEVEL_KNOWN + ": start a newer version");
    }

    @Test
    void theNewestFeatureMakesTheHighestLevel() {
        assertThat(Arrays.stream(Feature.values()).mapToInt(Feature::level).max())
                .hasValue(Feature.LEVEL_KNOWN);
    }
}
