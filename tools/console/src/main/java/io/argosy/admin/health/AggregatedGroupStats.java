package io.argosy.admin.health;

import io.argosy.admin.health.GroupStatsSample.TopicLag;
import io.argosy.proto.v1.GroupFigures;
import io.argosy.proto.v1.GroupTopicFigures;
import io.argosy.proto.v1.MemberConflict;
import io.argosy.proto.v1.PausedGroup;
import io.argosy.proto.v1.RefusedFilter;
import io.argosy.wire.name.ResourceNames;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * The statistics of a consumer group, aggregated over all broker groups.
 *
 * @param hasStats whether all broker groups reported statistics
 * @param hasUnknownLag whether the backlogs leave out a queue that has messages but no committed offset
 * @param cumulativeMessageCounts the cumulative message counts by broker group and topic; empty unless {@code hasStats}
 * @param totalBacklog the backlog in all topics
 * @param subscribedBacklog the backlog in the topics that are not in {@code abandonedTopics}
 * @param abandonedTopics the topics with lag to which no connected consumer subscribes; empty if there are no consumers
 * @param backoffByTopic the topics whose delivery is throttled because every delivery fails; empty if there are no consumers
 * @param failingMessagesByTopic the number of messages being retried, by topic
 * @param retries the pending retries of remoting consumers, from all topics; empty if unknown
 * @param offlineFilterBacklogByTopic the number of undelivered messages in each topic where some filter is used only by offline
 *     consumers
 * @param memberConflicts the conflicting subscriptions or client IDs among consumers that use RocketMQ's remoting protocol
 */
public record AggregatedGroupStats(
        boolean hasStats,
        boolean hasUnknownLag,
        Optional<PausedGroup> pause,
        Map<String, MessageCounts> cumulativeMessageCounts,
        Backlog totalBacklog,
        Backlog subscribedBacklog,
        Map<String, Backlog> abandonedTopics,
        Map<String, FailureBackoff> backoffByTopic,
        Map<String, Long> failingMessagesByTopic,
        Optional<RetryBacklog> retries,
        Map<String, Long> offlineFilterBacklogByTopic,
        int clientCount,
        List<RefusedFilter> rejectedFilters,
        List<MemberConflict> memberConflicts,
        List<StarvedLevel> starvedLevels) {

    /**
     * The age in seconds that a message must reach before it is reported as waiting for an offline consumer. A younger
     * message is probably about to be delivered.
     */
    private static final double OFFLINE_BACKLOG_THRESHOLD_SECONDS = 2;

    /**
     * The cumulative message counts of a consumer group in one topic. The difference between two samples gives the
     * consumption and arrival rates.
     *
     * @param topic the topic, or an empty string if an older broker reports only the total of all topics
     * @param consumed the total number of messages that the consumer group has consumed
     * @param arrived the total number of messages that have arrived
     */
    public record MessageCounts(String topic, long consumed, long arrived) {

        public static MessageCounts of(TopicLag part) {
            GroupTopicFigures figures = part.stats();
            return new MessageCounts(
                    figures.getTopic(),
                    figures.getDone() - figures.getDeletedUnread(),
                    figures.getDone() + figures.getLag());
        }
    }

    /**
     * A period in which every delivery from a topic to a consumer group fails, so that the broker throttles delivery.
     *
     * @param lastDeliveryNacked true if the last delivery was negatively acknowledged, false if it timed out
     */
    public record FailureBackoff(Instant since, boolean lastDeliveryNacked) {

        /**
         * Returns the period in which every delivery from a topic to the consumer group has been failing. If several
         * broker groups report such a period, returns the one that began first. Returns empty if no broker group
         * reports one.
         */
        public static Optional<FailureBackoff> of(List<TopicLag> parts) {
            return parts.stream()
                    .flatMap(part -> part
                            .allDeliveriesFailingSince()
                            .map(since -> new FailureBackoff(since, part.stats().getAllFailRefused()))
                            .stream())
                    .min(Comparator.comparing(FailureBackoff::since));
        }
    }

    /**
     * The messages that a consumer group has not acknowledged.
     *
     * @param oldestAgeSeconds the age of the oldest such message
     * @param inFlight how many of them have been delivered
     */
    public record Backlog(long lag, double oldestAgeSeconds, long inFlight) {

        public static Backlog of(List<TopicLag> parts) {
            double seconds = parts.stream()
                    .mapToDouble(TopicLag::oldestUnreadAgeSeconds)
                    .max()
                    .orElse(0);
            return new Backlog(
                    sum(parts, GroupTopicFigures::getLag), seconds, sum(parts, GroupTopicFigures::getInFlight));
        }
    }

    /** @param rows one sample for each broker group that has the consumer group */
    public static AggregatedGroupStats of(List<GroupStatsSample> rows) {
        return of(rows, true);
    }

    /** Aggregates a consumer group's statistics over all broker groups, counting only the given topic. */
    public static AggregatedGroupStats forTopic(List<GroupStatsSample> rows, String topic) {
        List<GroupStatsSample> reading = rows.stream()
                .filter(row -> row.group().statistics().isEmpty()
                        || row.figures().getTopicsList().contains(topic))
                .toList();
        boolean separate = reading.stream()
                .allMatch(row ->
                        row.topicStats(topic).isPresent() || row.figures().getTopicsCount() <= 1);
        return of(reading.stream().map(row -> row.forTopic(topic)).toList(), separate);
    }

    /** @param exact false if the samples include messages of unwanted topics, which marks the result as not known */
    private static AggregatedGroupStats of(List<GroupStatsSample> rows, boolean exact) {
        // Use the largest client count of any broker group instead of the sum, because one client may read from
        // several.
        int clients =
                rows.stream().mapToInt(row -> row.figures().getClients()).max().orElse(0);
        Map<String, Backlog> left = new LinkedHashMap<>();
        Map<String, FailureBackoff> backoffByTopic = new LinkedHashMap<>();
        Map<String, Long> failing = new LinkedHashMap<>();
        Map<String, Long> withoutFilter = new LinkedHashMap<>();
        List<TopicLag> subscribed = new ArrayList<>();
        List<TopicLag> topics =
                rows.stream().flatMap(row -> row.lagByTopic().stream()).toList();
        groupBy(topics, part -> part.stats().getTopic()).forEach((topic, parts) -> {
            Backlog unread = Backlog.of(parts);
            boolean isRead = parts.stream().anyMatch(part -> part.stats().getSubscribed());
            if (clients > 0 && !isRead && unread.lag > 0) {
                left.put(topic, unread);
                return;
            }
            subscribed.addAll(parts);
            FailureBackoff.of(parts).filter(any -> clients > 0).ifPresent(waits -> backoffByTopic.put(topic, waits));
            long retried = sum(parts, GroupTopicFigures::getFailing);
            if (clients > 0 && retried > 0 && !backoffByTopic.containsKey(topic)) {
                failing.put(topic, retried);
            }
            if (clients > 0
                    && sum(parts, GroupTopicFigures::getAbsentFilters) > 0
                    && unread.oldestAgeSeconds >= OFFLINE_BACKLOG_THRESHOLD_SECONDS) {
                withoutFilter.put(topic, unread.lag - unread.inFlight);
            }
        });
        // Older brokers report no per-topic statistics, so use their total over all topics.
        rows.stream().filter(row -> row.lagByTopic().isEmpty()).forEach(row -> subscribed.add(row.totalLag()));
        boolean hasStats = exact
                && !rows.isEmpty()
                && rows.stream().allMatch(row -> row.group().statistics().isPresent());
        return new AggregatedGroupStats(
                hasStats,
                topics.stream().anyMatch(part -> part.stats().getHasUnknownLag()),
                rows.stream().flatMap(row -> row.group().pause().stream()).findFirst(),
                hasStats ? cumulativeMessageCountsOf(rows) : Map.of(),
                Backlog.of(rows.stream().map(GroupStatsSample::totalLag).toList()),
                Backlog.of(subscribed),
                left,
                backoffByTopic,
                failing,
                RetryBacklog.sum(
                        rows.stream().map(GroupStatsSample::figures).toList(),
                        GroupFigures::hasPendingRetries,
                        GroupFigures::getPendingRetries),
                withoutFilter,
                clients,
                collectItems(rows, GroupFigures::getRefusedFiltersList).stream()
                        .distinct()
                        .toList(),
                distinctConflicts(collectItems(rows, GroupFigures::getConflictsList)),
                clients > 0 ? StarvedLevel.of(rows) : List.of());
    }

    /**
     * Removes duplicates from the consumer conflicts that several broker groups report. Addresses are ignored in the
     * comparison, because each broker group sees different addresses for the same two consumers.
     */
    public static List<MemberConflict> distinctConflicts(List<MemberConflict> conflicts) {
        Map<List<?>, MemberConflict> once = new LinkedHashMap<>();
        for (MemberConflict conflict : conflicts) {
            once.putIfAbsent(
                    List.of(
                            conflict.getKind(),
                            conflict.getTopic(),
                            conflict.getClientId(),
                            conflict.getOtherClientId()),
                    conflict);
        }
        return List.copyOf(once.values());
    }

    private static <T> List<T> collectItems(List<GroupStatsSample> rows, Function<GroupFigures, List<T>> items) {
        return rows.stream().flatMap(row -> items.apply(row.figures()).stream()).toList();
    }

    private static Map<String, MessageCounts> cumulativeMessageCountsOf(List<GroupStatsSample> rows) {
        Map<String, MessageCounts> counters = new LinkedHashMap<>();
        for (GroupStatsSample row : rows) {
            List<TopicLag> topics = row.lagByTopic();
            for (TopicLag part :
                    !topics.isEmpty() && topics.get(0).stats().hasDone() ? topics : List.of(row.totalLag())) {
                counters.put(row.brokerGroup() + " " + part.stats().getTopic(), MessageCounts.of(part));
            }
        }
        return counters;
    }

    /** Groups the samples by name, without the internal consumer groups of redrives. */
    public static Map<String, List<GroupStatsSample>> byConsumerGroup(List<GroupStatsSample> rows) {
        Map<String, List<GroupStatsSample>> groups = groupBy(rows, GroupStatsSample::name);
        groups.keySet().removeIf(name -> name.startsWith(ResourceNames.REDRIVE_PREFIX));
        return groups;
    }

    /** Groups the items by a key, and keeps their order. */
    public static <K, T> Map<K, List<T>> groupBy(List<T> items, Function<T, K> key) {
        return items.stream().collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.toList()));
    }

    private static long sum(List<TopicLag> parts, ToLongFunction<GroupTopicFigures> figure) {
        return parts.stream().map(TopicLag::stats).mapToLong(figure).sum();
    }
}
