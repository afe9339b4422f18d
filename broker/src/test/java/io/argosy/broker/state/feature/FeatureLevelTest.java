package io.argosy.broker.state.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateLayoutVersion;
import io.argosy.broker.state.store.StateStore.Family;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class FeatureLevelTest {

    private final InMemoryStateStore store = new InMemoryStateStore(Feature.LEVEL_FIRST);
    private final LeaderFixture leader = new LeaderFixture(store);

    @Test
    void noFeatureLevelIsStoredUntilTheFirstRaise() {
        leader.commit(new CreateTopic(1, "t", 1, Duration.ofHours(1)));

        assertThat(leader.features.current()).isEqualTo(Feature.LEVEL_FIRST);
        assertThat(leader.features.disabledReason(Feature.SETTINGS))
                .hasValueSatisfying(text -> assertThat(text).contains("argosy raft features --raise"));
        assertThat(store.get(Family.META, StateLayoutVersion.key())).isEmpty();
    }

    @Test
    void levelNeverFalls() {
        leader.commit(new RaiseFeatureLevel(1, 2));
        leader.commit(new RaiseFeatureLevel(2, 1));

        assertThat(leader.features.isOn(Feature.SETTINGS)).isTrue();
        assertThat(leader.features.disabledReason(Feature.SETTINGS)).isEmpty();
        assertThat(store.get(Family.META, StateLayoutVersion.key())).hasValue(new byte[] {0, 0, 0, 2});
        assertThat(new FeatureLevel(store).current()).isEqualTo(2);
    }

    @Test
    void unsupportedLevelStopsTheReplica() {
        assertThatThrownBy(() -> leader.commit(new RaiseFeatureLevel(1, Feature.LEVEL_SUPPORTED + 1)))
                .hasRootCauseMessage("the broker group is at feature level " + (Feature.LEVEL_SUPPORTED + 1)
                        + ", but this version supports only level " + Feature.LEVEL_SUPPORTED
                        + ": start a newer version");
    }

    @Test
    void highestLevelIsThatOfTheNewestFeature() {
        assertThat(Arrays.stream(Feature.values()).mapToInt(Feature::level).max())
                .hasValue(Feature.LEVEL_SUPPORTED);
    }
}
