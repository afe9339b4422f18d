package io.argosy.broker.leader.cluster;

import static io.argosy.broker.leader.cluster.RecentTopicChanges.TOPICS_MAX;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.topic.TopicCatalog.Change.Deleted;
import org.junit.jupiter.api.Test;

class RecentTopicChangesTest {

    private final RecentTopicChanges changes = new RecentTopicChanges();

    @Test
    void changesOfOneTopicReplaceEachOther() {
        changes.add(new Deleted("quiet", 1));
        for (int version = 2; version <= 2 * TOPICS_MAX; version++) {
            changes.add(new Deleted("busy", version));
        }

        assertThat(changes.since(0).orElseThrow().values())
                .containsExactly(new Deleted("quiet", 1), new Deleted("busy", 2 * TOPICS_MAX));
        assertThat(changes.since(1).orElseThrow()).containsOnlyKeys("busy");
        assertThat(changes.since(2 * TOPICS_MAX).orElseThrow()).isEmpty();
    }

    @Test
    void versionBeforeAForgottenTopicGetsNoChanges() {
        changes.add(new Deleted("forgotten", 1));
        changes.add(new Deleted("forgotten", 2));
        for (int i = 0; i < TOPICS_MAX; i++) {
            changes.add(new Deleted("topic" + i, 3 + i));
        }

        assertThat(changes.since(1)).isEmpty();
        assertThat(changes.since(2).orElseThrow()).hasSize(TOPICS_MAX);
    }

    @Test
    void versionBeforeAGapGetsNoChanges() {
        changes.add(new Deleted("before", 1));
        changes.add(new Deleted("after", 5));

        assertThat(changes.since(3)).isEmpty();
        assertThat(changes.since(4).orElseThrow()).containsOnlyKeys("after");
    }
}
