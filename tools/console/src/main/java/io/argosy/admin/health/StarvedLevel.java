package io.argosy.admin.health;

import io.argosy.proto.v1.GroupTopicFigures;
import io.argosy.proto.v1.LevelLag;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** A level of a priority topic from which nothing is delivered while the consumers process higher levels. */
public record StarvedLevel(String topic, int level, long lag, double oldestAgeSeconds) {

    private static final double AGE_SECONDS_MIN = 30;

    /** Returns the starved levels of a consumer group in all broker groups, longest wait first. */
    static List<StarvedLevel> of(List<GroupStatsSample> rows) {
        return rows.stream()
                .flatMap(row -> row.figures().getByTopicList().stream()
                        .flatMap(topic -> of(topic, row.group().statisticsComputedAtMillis())))
                .sorted(Comparator.comparingDouble(StarvedLevel::oldestAgeSeconds)
                        .reversed())
                .toList();
    }

    private static Stream<StarvedLevel> of(GroupTopicFigures topic, long nowMillis) {
        int highestBusy = topic.getLevelsList().stream()
                .filter(level -> level.getInFlight() > 0)
                .mapToInt(LevelLag::getLevel)
                .max()
                .orElse(0);
        return topic.getLevelsList().stream()
                .filter(level -> level.getLevel() < highestBusy
                        && level.getInFlight() == 0
                        && level.getOldestUnreadMillis() != 0)
                .map(level -> new StarvedLevel(
                        topic.getTopic(),
                        level.getLevel(),
                        level.getLag(),
                        (nowMillis - level.getOldestUnreadMillis()) / 1e3))
                .filter(level -> level.oldestAgeSeconds >= AGE_SECONDS_MIN);
    }
}
