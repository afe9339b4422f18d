package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.Durations;
import io.argosy.admin.format.LocalTimeFormat;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.health.GroupStatsSample;
import io.argosy.admin.health.GroupStatsSample.Rate;
import io.argosy.admin.health.GroupStatsSample.TopicLag;
import io.argosy.admin.health.RetryBacklog;
import io.argosy.proto.v1.GroupFigures;
import io.argosy.proto.v1.PausedGroup;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Lists the consumer groups. A consumer group that exists in several broker groups gets one row for each. */
public record ListGroups() implements ClusterQuery.Admin<ListResult<GroupStatsSample>> {

    private static final OutputFields<TopicLag> TOPIC_LAG_FIELDS = new OutputFields<TopicLag>()
            .json("topic", topic -> topic.figures().getTopic())
            .json("lag", topic -> topic.figures().getLag())
            .json("lagSeconds", TopicLag::oldestUnreadAgeSeconds)
            .json("inFlight", topic -> topic.figures().getInFlight())
            .json("subscribed", topic -> topic.figures().getSubscribed())
            .json("done", topic -> detailedStatistic(topic, topic.figures().getDone()))
            .json(
                    "deletedUnread",
                    topic -> detailedStatistic(topic, topic.figures().getDeletedUnread()))
            .json("failing", topic -> detailedStatistic(topic, topic.figures().getFailing()))
            .json(
                    "absentFilters",
                    topic -> detailedStatistic(topic, topic.figures().getAbsentFilters()))
            .json("allFailSince", TopicLag::allDeliveriesFailingSince)
            .json(
                    "allFailRefused",
                    topic -> topic.allDeliveriesFailingSince()
                            .map(any -> topic.figures().getAllFailRefused()));

    public static final OutputFields<GroupStatsSample> FIELDS = new OutputFields<GroupStatsSample>()
            .columnAndJson("GROUP", "name", GroupStatsSample::name)
            .columnAndJson(
                    "BROKER GROUP",
                    "brokerGroup",
                    GroupStatsSample::brokerGroup,
                    ColumnLayout.PLAIN.atPosition(10).dropOrder(1))
            .columnAndJson("LAG", "lag", row -> statistic(row, GroupFigures::getLag), ColumnLayout.SPARSE)
            .json("lagSeconds", row -> statistic(row, any -> row.totalLag().oldestUnreadAgeSeconds()))
            .column("LAG TIME", row -> row.oldestUnreadAge().map(Durations::formatRounded), ColumnLayout.SPARSE)
            .json("lateAt", ListGroups::predictedLagTime)
            .column(
                    "LAGGING AT",
                    row -> predictedLagTime(row)
                            .map(at ->
                                    at.toEpochMilli() == row.group().atMillis() ? "now" : LocalTimeFormat.format(at)),
                    ColumnLayout.SPARSE.dropOrder(10))
            .json("inFlight", row -> statistic(row, GroupFigures::getInFlight))
            // Show 0 messages in flight if no consumer is connected, because those messages are only waiting for
            // redelivery.
            .column(
                    "IN FLIGHT",
                    row -> statistic(row, known -> known.getClients() == 0 ? 0 : known.getInFlight()),
                    ColumnLayout.SPARSE.dropOrder(4))
            .json("pendingRetries", row -> retries(row).map(RetryBacklog::messages))
            .json("dueRetries", row -> retries(row).map(RetryBacklog::dueCount))
            .json("done", row -> statistic(row, GroupFigures::getDone))
            .json("deletedUnread", row -> statistic(row, GroupFigures::getDeletedUnread))
            .columnAndJson(
                    "CLIENTS",
                    "clients",
                    row -> statistic(row, GroupFigures::getClients),
                    ColumnLayout.SPARSE.dropOrder(6))
            .columnAndJson(
                    "DEAD LETTERS",
                    "deadLetters",
                    row -> statistic(row, GroupFigures::getDeadLetters),
                    ColumnLayout.SPARSE.dropOrder(5))
            .columnAndJson(
                    "TOPICS",
                    "topics",
                    row -> statistic(row, GroupFigures::getTopicsList),
                    ColumnLayout.SPARSE.dropOrder(2).wrapped())
            .json("byTopic", row -> statistic(row, any -> TOPIC_LAG_FIELDS.toJsonArray(row.lagByTopic())))
            .json(
                    "refusedFilters",
                    row -> statistic(
                            row,
                            known -> DescribeGroup.REJECTED_FILTER_FIELDS.toJsonArray(known.getRefusedFiltersList())))
            .json(
                    "conflicts",
                    row -> statistic(row, known -> DescribeGroup.CONFLICTS.toJsonArray(known.getConflictsList())))
            .columnAndJson(
                    "CONSUMED/S",
                    "takenPerSecond",
                    row -> row.rate().map(Rate::consumeRate),
                    ColumnLayout.SPARSE.atPosition(4).dropOrder(8))
            .columnAndJson(
                    "ARRIVING/S",
                    "arrivingPerSecond",
                    row -> row.rate().map(Rate::arrivalRate),
                    ColumnLayout.SPARSE.atPosition(5).dropOrder(7))
            .column(
                    "RETRIES",
                    row -> retries(row).filter(RetryBacklog::hasMessages).map(RetryBacklog::messages),
                    ColumnLayout.SPARSE.dropOrder(11))
            .column(
                    "BACKOFF SINCE",
                    row -> row.lagByTopic().stream()
                            .flatMap(topic -> topic.allDeliveriesFailingSince().stream())
                            .min(Comparator.naturalOrder())
                            .map(LocalTimeFormat::format),
                    ColumnLayout.SPARSE.dropOrder(9))
            .columnAndJson(
                    "PAUSED UNTIL",
                    "pausedUntil",
                    row -> row.group().pause().map(pause -> Instant.ofEpochMilli(pause.getUntilMillis())),
                    ColumnLayout.SPARSE)
            .columnAndJson(
                    "REASON",
                    "pauseReason",
                    row -> row.group().pause().map(PausedGroup::getReason),
                    ColumnLayout.SPARSE.dropOrder(3).wrapped());

    @Override
    public ListResult<GroupStatsSample> run(AdminClient admin, BrokerGroupFanOut fanOut) {
        return new ListResult<>(
                "ConsumerGroup",
                fanOut.queryRows(
                        admin, brokerGroup -> admin.forGroup(brokerGroup).groups("", true), GroupStatsSample::new),
                FIELDS);
    }

    private static Optional<RetryBacklog> retries(GroupStatsSample row) {
        return RetryBacklog.sum(
                List.of(row.figures()), GroupFigures::hasPendingRetries, GroupFigures::getPendingRetries);
    }

    private static <V> Optional<V> statistic(GroupStatsSample row, Function<GroupFigures, V> figure) {
        return row.group().figures().map(figure);
    }

    /** Returns empty for an older broker without detailed topic statistics, whose value would be a misleading 0. */
    private static Optional<Long> detailedStatistic(TopicLag topic, long figure) {
        return topic.figures().hasDone() ? Optional.of(figure) : Optional.empty();
    }

    private static Optional<Instant> predictedLagTime(GroupStatsSample row) {
        return row.rate()
                .flatMap(Rate::timeUntilLagging)
                .map(Instant.ofEpochMilli(row.group().atMillis())::plus);
    }
}
