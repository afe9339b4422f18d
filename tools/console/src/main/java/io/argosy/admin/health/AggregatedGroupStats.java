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
 * @param known whether all broker groups reported statistics
 * @param counters the cumulative counters by broker group and topic; empty unless {@code known}
 * @param unread the lag in all topics
 * @param wanted the lag without {@code leftTopics}
 * @param leftTopics the topics with lag to which no connected consumer subscribes; empty if there are no consumers
 * @param allFail the topics in which the group backs off because all deliveries fail; empty if there are no consumers
 * @param failing the number of messages being retried, by topic
 * @param withoutFilter the number of waiting messages in each topic that has a filter whose consumers are offline
 * @param conflicts the setup mistakes of its remoting consumers
 */
public record AggregatedGroupStats(
        boolean known,
        Optional<PausedGroup> pause,
        Map<String, MessageCounts> counters,
        Backlog unread,
        Backlog wanted,
        Map<String, Backlog> leftTopics,
        Map<String, FailureBackoff> allFail,
        Map<String, Long> failing,
        Map<String, Long> withoutFilter,
        int clients,
        List<RefusedFilter> refusedFilters,
        List<MemberConflict> conflicts) {

    /** The minimum age at which a message counts as waiting. Younger messages are probably about to be delivered. */
    private static final double WAITING_SECONDS = 2;

    /**
     * Cumulative message counts. Rates are computed from two samples.
     *
     * @param topic the topic, or empty for all topics with older brokers
     * @param taken the total number of messages that the group has consumed
     * @param arrived the total number of messages that have arrived
     */
    public record MessageCounts(String topic, long taken, long arrived) {

        public static MessageCounts of(TopicLag part) {
            GroupTopicFigures figures = part.figures();
            return new MessageCounts(
                    figures.getTopic(),
                    figures.getDone() - figures.getDeletedUnread(),
                    figures.getDone() + figures.getLag());
        }
    }

    /**
     * A period in which all deliveries from a topic fail.
     *
     * @param refused true if the last delivery was negatively acknowledged, false if it timed out
     */
    public record FailureBackoff(Instant since, boolean refused) {

        /** Returns the earliest failure period. Each broker group detects its own. */
        public static Optional<FailureBackoff> of(List<TopicLag> parts) {
            return parts.stream()
                    .flatMap(part -> part
                            .allFailSince()
                            .map(since ->
                                    new FailureBackoff(since, part.figures().getAllFailRefused()))
                            .stream())
                    .min(Comparator.comparing(FailureBackoff::since));
        }
    }

    /**
     * The messages that a consumer group has not acknowledged.
     *
     * @param seconds the age of the oldest such message
     * @param inFlight how many of them have been delivered
     */
    public record Backlog(long lag, double seconds, long inFlight) {

        public static Backlog of(List<TopicLag> parts) {
            double seconds = parts.stream().mapToDouble(TopicLag::seconds).max().orElse(0);
            return new Backlog(
                    sum(parts, GroupTopicFigures::getLag), seconds, sum(parts, GroupTopicFigures::getInFlight));
        }
    }

    /**
     * Aggregates the samples of one consumer group.
     *
     * @param rows one sample for each broker group that has the consumer group
     */
    public static AggregatedGroupStats of(List<GroupStatsSample> rows) {
        return of(rows, true);
    }

    /** Returns the sum as if the consumer group read only this topic. */
    public static AggregatedGroupStats inTopic(List<GroupStatsSample> rows, String topic) {
        List<GroupStatsSample> reading = rows.stream()
                .filter(row -> row.group().figures().isEmpty()
                        || row.figures().getTopicsList().contains(topic))
                .toList();
        boolean separate = reading.stream()
                .allMatch(row -> row.in(topic).isPresent() || row.figures().getTopicsCount() <= 1);
        return of(reading.stream().map(row -> row.narrowedTo(topic)).toList(), separate);
    }

    /**
     * Aggregates the samples.
     *
     * @param exact false if the rows also count messages that should be excluded
     */
    private static AggregatedGroupStats of(List<GroupStatsSample> rows, boolean exact) {
        // Take the maximum, because one client may read from several broker groups.
        int clients =
                rows.stream().mapToInt(row -> row.figures().getClients()).max().orElse(0);
        Map<String, Backlog> left = new LinkedHashMap<>();
        Map<String, FailureBackoff> allFail = new LinkedHashMap<>();
        Map<String, Long> failing = new LinkedHashMap<>();
        Map<String, Long> withoutFilter = new LinkedHashMap<>();
        List<TopicLag> wanted = new ArrayList<>();
        List<TopicLag> topics =
                rows.stream().flatMap(row -> row.byTopic().stream()).toList();
        groupBy(topics, part -> part.figures().getTopic()).forEach((topic, parts) -> {
            Backlog unread = Backlog.of(parts);
            boolean isRead = parts.stream().anyMatch(part -> part.figures().getSubscribed());
            if (clients > 0 && !isRead && unread.lag > 0) {
                left.put(topic, unread);
                return;
            }
            wanted.addAll(parts);
            FailureBackoff.of(parts).filter(any -> clients > 0).ifPresent(waits -> allFail.put(topic, waits));
            long retried = sum(parts, GroupTopicFigures::getFailing);
            if (clients > 0 && retried > 0 && !allFail.containsKey(topic)) {
                failing.put(topic, retried);
            }
            if (clients > 0
                    && sum(parts, GroupTopicFigures::getAbsentFilters) > 0
                    && unread.seconds >= WAITING_SECONDS) {
                withoutFilter.put(topic, unread.lag - unread.inFlight);
            }
        });
        // Older brokers report only the total.
        rows.stream().filter(row -> row.byTopic().isEmpty()).forEach(row -> wanted.add(row.total()));
        boolean known = exact
                && !rows.isEmpty()
                && rows.stream().allMatch(row -> row.group().figures().isPresent());
        return new AggregatedGroupStats(
                known,
                rows.stream().flatMap(row -> row.group().pause().stream()).findFirst(),
                known ? counters(rows) : Map.of(),
                Backlog.of(rows.stream().map(GroupStatsSample::total).toList()),
                Backlog.of(wanted),
                left,
                allFail,
                failing,
                withoutFilter,
                clients,
                all(rows, GroupFigures::getRefusedFiltersList).stream()
                        .distinct()
                        .toList(),
                distinctConflicts(all(rows, GroupFigures::getConflictsList)));
    }

    /** Each broker group reports the same conflict, but with its own addresses if the conflict is about a client ID. */
    public static List<MemberConflict> distinctConflicts(List<MemberConflict> conflicts) {
        Map<List<?>, MemberConflict> once = new LinkedHashMap<>();
        for (MemberConflict each : conflicts) {
            once.putIfAbsent(
                    List.of(each.getKind(), each.getTopic(), each.getClientId(), each.getOtherClientId()), each);
        }
        return List.copyOf(once.values());
    }

    private static <T> List<T> all(List<GroupStatsSample> rows, Function<GroupFigures, List<T>> items) {
        return rows.stream().flatMap(row -> items.apply(row.figures()).stream()).toList();
    }

    private static Map<String, MessageCounts> counters(List<GroupStatsSample> rows) {
        Map<String, MessageCounts> counters = new LinkedHashMap<>();
        for (GroupStatsSample row : rows) {
            List<TopicLag> topics = row.byTopic();
            for (TopicLag part :
                    !topics.isEmpty() && topics.get(0).figures().hasDone() ? topics : List.of(row.total())) {
                counters.put(row.brokerGroup() + " " + part.figures().getTopic(), MessageCounts.of(part));
            }
        }
        return counters;
    }

    /** Returns the rows of each consumer group, without the internal redrive groups. */
    public static Map<String, List<GroupStatsSample>> consuming(List<GroupStatsSample> rows) {
        Map<String, List<GroupStatsSample>> groups = groupBy(rows, GroupStatsSample::name);
        groups.keySet().removeIf(name -> name.startsWith(ResourceNames.REDRIVE_PREFIX));
        return groups;
    }

    /** Groups the items by a key, and keeps their order. */
    public static <K, T> Map<K, List<T>> groupBy(List<T> items, Function<T, K> key) {
        return items.stream().collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.toList()));
    }

    private static long sum(List<TopicLag> parts, ToLongFunction<GroupTopicFigures> figure) {
        return parts.stream().map(TopicLag::figures).mapToLong(figure).sum();
    }
}
