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

    private static final OutputFields<TopicLag> IN_TOPIC = new OutputFields<TopicLag>()
            .json("topic", topic -> topic.figures().getTopic())
            .json("lag", topic -> topic.figures().getLag())
            .json("lagSeconds", TopicLag::seconds)
            .json("inFlight", topic -> topic.figures().getInFlight())
            .json("subscribed", topic -> topic.figures().getSubscribed())
            .json("done", topic -> newer(topic, topic.figures().getDone()))
            .json("deletedUnread", topic -> newer(topic, topic.figures().getDeletedUnread()))
            .json("failing", topic -> newer(topic, topic.figures().getFailing()))
            .json("absentFilters", topic -> newer(topic, topic.figures().getAbsentFilters()))
            .json("allFailSince", TopicLag::allFailSince)
            .json(
                    "allFailRefused",
                    topic -> topic.allFailSince().map(any -> topic.figures().getAllFailRefused()));

    public static final OutputFields<GroupStatsSample> FIELDS = new OutputFields<GroupStatsSample>()
            .both("GROUP", "name", GroupStatsSample::name)
            .both(
                    "BROKER GROUP",
                    "brokerGroup",
                    GroupStatsSample::brokerGroup,
                    ColumnLayout.PLAIN.at(10).leftOut(1))
            .both("LAG", "lag", row -> figure(row, GroupFigures::getLag), ColumnLayout.SPARSE)
            .json("lagSeconds", row -> figure(row, any -> row.total().seconds()))
            .column("LAG TIME", row -> row.age().map(Durations::about), ColumnLayout.SPARSE)
            .json("lateAt", ListGroups::lateAt)
            .column(
                    "LAGGING AT",
                    row -> lateAt(row)
                            .map(at -> at.toEpochMilli() == row.group().atMillis() ? "now" : LocalTimeFormat.shown(at)),
                    ColumnLayout.SPARSE.leftOut(10))
            .json("inFlight", row -> figure(row, GroupFigures::getInFlight))
            // Show 0 messages in flight if no consumer is connected, because those messages are only waiting for
            // redelivery.
            .column(
                    "IN FLIGHT",
                    row -> figure(row, known -> known.getClients() == 0 ? 0 : known.getInFlight()),
                    ColumnLayout.SPARSE.leftOut(4))
            .json("pendingRetries", row -> retries(row).map(RetryBacklog::messages))
            .json("dueRetries", row -> retries(row).map(RetryBacklog::due))
            .json("done", row -> figure(row, GroupFigures::getDone))
            .json("deletedUnread", row -> figure(row, GroupFigures::getDeletedUnread))
            .both("CLIENTS", "clients", row -> figure(row, GroupFigures::getClients), ColumnLayout.SPARSE.leftOut(6))
            .both(
                    "DEAD LETTERS",
                    "deadLetters",
                    row -> figure(row, GroupFigures::getDeadLetters),
                    ColumnLayout.SPARSE.leftOut(5))
            .both(
                    "TOPICS",
                    "topics",
                    row -> figure(row, GroupFigures::getTopicsList),
                    ColumnLayout.SPARSE.leftOut(2).wrapped())
            .json("byTopic", row -> figure(row, any -> IN_TOPIC.array(row.byTopic())))
            .json(
                    "refusedFilters",
                    row -> figure(row, known -> DescribeGroup.REFUSED.array(known.getRefusedFiltersList())))
            .json("conflicts", row -> figure(row, known -> DescribeGroup.CONFLICTS.array(known.getConflictsList())))
            .both(
                    "CONSUMED/S",
                    "takenPerSecond",
                    row -> row.rate().map(Rate::taken),
                    ColumnLayout.SPARSE.at(4).leftOut(8))
            .both(
                    "ARRIVING/S",
                    "arrivingPerSecond",
                    row -> row.rate().map(Rate::arriving),
                    ColumnLayout.SPARSE.at(5).leftOut(7))
            .column(
                    "RETRIES",
                    row -> retries(row).filter(RetryBacklog::hasMessages).map(RetryBacklog::messages),
                    ColumnLayout.SPARSE.leftOut(11))
            .column(
                    "BACKOFF SINCE",
                    row -> row.byTopic().stream()
                            .flatMap(topic -> topic.allFailSince().stream())
                            .min(Comparator.naturalOrder())
                            .map(LocalTimeFormat::shown),
                    ColumnLayout.SPARSE.leftOut(9))
            .both(
                    "PAUSED UNTIL",
                    "pausedUntil",
                    row -> row.group().pause().map(pause -> Instant.ofEpochMilli(pause.getUntilMillis())),
                    ColumnLayout.SPARSE)
            .both(
                    "REASON",
                    "pauseReason",
                    row -> row.group().pause().map(PausedGroup::getReason),
                    ColumnLayout.SPARSE.leftOut(3).wrapped());

    @Override
    public ListResult<GroupStatsSample> run(AdminClient admin, BrokerGroupFanOut each) {
        return new ListResult<>(
                "ConsumerGroup",
                each.list(admin, where -> admin.at(where).groups("", true), GroupStatsSample::new),
                FIELDS);
    }

    private static Optional<RetryBacklog> retries(GroupStatsSample row) {
        return RetryBacklog.sum(
                List.of(row.figures()), GroupFigures::hasPendingRetries, GroupFigures::getPendingRetries);
    }

    private static <V> Optional<V> figure(GroupStatsSample row, Function<GroupFigures, V> figure) {
        return row.group().figures().map(figure);
    }

    /**
     * Returns {@code figure} if the broker reports detailed per-topic statistics. Returns empty for an older broker,
     * whose value would be a misleading 0.
     */
    private static Optional<Long> newer(TopicLag topic, long figure) {
        return topic.figures().hasDone() ? Optional.of(figure) : Optional.empty();
    }

    private static Optional<Instant> lateAt(GroupStatsSample row) {
        return row.rate()
                .flatMap(Rate::lateIn)
                .map(Instant.ofEpochMilli(row.group().atMillis())::plus);
    }
}
