package io.argosy.broker.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.store.InMemoryStateStore;
import org.junit.jupiter.api.Test;

class AppliedTopicNumbersTest {

    @Test
    void offsetMessageIdsEncodeTheTopicOnlyIfTheFeatureLevelSupportsIt() {
        LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
        AppliedTopicNumbers numbers = new AppliedTopicNumbers("g1", leader.topics, leader.features);

        leader.startAtLevel(Feature.OFFSET_IDS_WITH_TOPIC.level() - 1);
        assertThat(numbers.areEnabled()).isFalse();

        leader.raiseLevel(Feature.OFFSET_IDS_WITH_TOPIC.level());
        assertThat(numbers.areEnabled()).isTrue();
    }
}
