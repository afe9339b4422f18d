package io.argosy.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedGroup;
import io.argosy.proto.v1.GroupFigures;
import io.argosy.proto.v1.GroupTopicFigures;
import io.argosy.proto.v1.LevelLag;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class StarvedLevelTest {
    private static final long NOW_MILLIS = 1_000_000;

    private static LevelLag level(int level, int ageSeconds, int inFlight) {
        return LevelLag.newBuilder()
                .setLevel(level)
                .setLag(9)
                .setInFlight(inFlight)
                .setOldestUnreadMillis(NOW_MILLIS - 1000L * ageSeconds)
                .build();
    }

    private static List<StarvedLevel> starved(LevelLag... levels) {
        var figures = GroupFigures.newBuilder()
                .addByTopic(GroupTopicFigures.newBuilder().setTopic("jobs").addAllLevels(List.of(levels)));
        var group = new ListedGroup("g", Optional.empty(), Optional.of(figures.build()), NOW_MILLIS);
        return StarvedLevel.of(List.of(new GroupStatsSample(group, "g1")));
    }

    @Test
    void onlyAnOldUnservedLevelBelowABusyLevelIsStarved() {
        assertThat(starved(level(0, 30, 0), level(1, 29, 0), level(2, 60, 1), level(3, 1, 1), level(4, 60, 0)))
                .containsExactly(new StarvedLevel("jobs", 0, 9, 30));
        assertThat(starved(level(0, 60, 0), level(1, 60, 0))).isEmpty();
    }
}
