package io.argosy.admin.health;

import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedGroup;
import io.argosy.proto.v1.GroupFigures;
import io.argosy.proto.v1.GroupTopicFigures;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The statistics of a consumer group in one broker group, at one point in time.
 *
 * @param rate the consumption and arrival rates since the previous sample; empty if there was none
 */
public record GroupStatsSample(ListedGroup group, String brokerGroup, Optional<Rate> rate) {

    /**
     * The consumption and arrival rates, in messages per second.
     *
     * @param timeUntilLagging the time until the oldest unread message exceeds the user's age limit; empty if there is no
     *     forecast
     */
    public record Rate(double consumeRate, double arrivalRate, Optional<Duration> timeUntilLagging) {}

    /**
     * The consumer group's statistics for one topic.
     *
     * @param oldestUnreadAgeSeconds the age of the oldest unread message; 0 if there is none
     */
    public record TopicLag(GroupTopicFigures stats, double oldestUnreadAgeSeconds) {
        /**
         * Returns the time since which every delivery from this topic has failed. Returns empty unless the broker has
         * throttled delivery for that reason.
         */
        public Optional<Instant> allDeliveriesFailingSince() {
            return Optional.of(stats.getAllFailSinceMillis())
                    .filter(millis -> millis > 0)
                    .map(Instant::ofEpochMilli);
        }
    }

    public GroupStatsSample(ListedGroup group, String brokerGroup) {
        this(group, brokerGroup, Optional.empty());
    }

    public String name() {
        return group.name();
    }

    /** Returns the statistics, or zeros if the broker group reported none. */
    public GroupFigures figures() {
        return group.statistics().orElse(GroupFigures.getDefaultInstance());
    }

    public List<TopicLag> lagByTopic() {
        return figures().getByTopicList().stream().map(this::toTopicLag).toList();
    }

    /** Returns the statistics of all topics together, under an empty topic name. */
    public TopicLag totalLag() {
        GroupFigures all = figures();
        return toTopicLag(GroupTopicFigures.newBuilder()
                .setLag(all.getLag())
                .setOldestUnreadMillis(all.getOldestUnreadMillis())
                .setInFlight(all.getInFlight())
                .setDone(all.getDone())
                .setDeletedUnread(all.getDeletedUnread())
                .build());
    }

    /** Returns the age of the oldest unread message; empty if there is none. */
    public Optional<Duration> oldestUnreadAge() {
        return elapsedSince(figures().getOldestUnreadMillis());
    }

    private TopicLag toTopicLag(GroupTopicFigures topic) {
        return new TopicLag(
                topic,
                elapsedSince(topic.getOldestUnreadMillis())
                                .orElse(Duration.ZERO)
                                .toMillis()
                        / 1e3);
    }

    private Optional<Duration> elapsedSince(long millis) {
        return millis == 0
                ? Optional.empty()
                : Optional.of(Duration.ofMillis(Math.max(0, group.statisticsComputedAtMillis() - millis)));
    }

    /**
     * Returns a copy of this sample that covers only the given topic. If the broker does not report per-topic
     * statistics, the counts remain the totals of all topics.
     */
    GroupStatsSample forTopic(String topic) {
        if (group.statistics().isEmpty()) {
            return this;
        }
        GroupFigures.Builder only = figures().toBuilder().clearRefusedFilters();
        figures().getRefusedFiltersList().stream()
                .filter(filter -> filter.getTopic().equals(topic))
                .forEach(only::addRefusedFilters);
        topicStats(topic).ifPresent(part -> {
            only.clearByTopic().addByTopic(part).setLag(part.getLag()).setInFlight(part.getInFlight());
            only.setOldestUnreadMillis(part.getOldestUnreadMillis());
            if (part.hasDone()) {
                only.setDone(part.getDone()).setDeletedUnread(part.getDeletedUnread());
            }
        });
        return new GroupStatsSample(
                new ListedGroup(name(), group.pause(), Optional.of(only.build()), group.statisticsComputedAtMillis()),
                brokerGroup);
    }

    public Optional<GroupTopicFigures> topicStats(String topic) {
        return figures().getByTopicList().stream()
                .filter(part -> part.getTopic().equals(topic))
                .findFirst();
    }
}
