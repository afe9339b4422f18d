package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.format.ClockTimes;
import io.argosy.admin.format.Durations;
import io.argosy.admin.format.Fields;
import io.argosy.admin.format.Look;
import io.argosy.admin.health.GroupRow;
import io.argosy.admin.health.GroupRow.InTopic;
import io.argosy.admin.health.GroupRow.Rate;
import io.argosy.proto.v1.GroupFigures;
import io.argosy.proto.v1.PausedGroup;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Function;

/** Lists the consumer groups, with one row for each broker group that has a consumer group. */
public record ListGroups() implements Query.Admin<Listing<GroupRow>> {

    private static final Fields<InTopic> IN_TOPIC = new Fields<InTopic>()
            .json("topic", topic -> topic.figures().getTopic())
            .json("lag", topic -> topic.figures().getLag())
            .json("lagSeconds", InTopic::seconds)
            .json("inFlight", topic -> topic.figures().getInFlight())
            .json("subscribed", topic -> topic.figures().getSubscribed())
            .json("done", topic -> newer(topic, topic.figures().getDone()))
            .json("deletedUnread", topic -> newer(topic, topic.figures().getDeletedUnread()))
            .json("failing", topic -> newer(topic, topic.figures().getFailing()))
            .json("absentFilters", topic -> newer(topic, topic.figures().getAbsentFilters()))
            .json("allFailSince", InTopic::allFailSince)
            .json(
                    "allFailRefused",
                    topic -> topic.allFailSince().map(any -> topic.figures().getAllFailRefused()));

    public static final Fields<GroupRow> FIELDS = new Fields<GroupRow>()
            .both("GROUP", "name", GroupRow::name)
            .both(
                    "BROKER GROUP",
                    "brokerGroup",
                    GroupRow::brokerGroup,
                    Look.PLAIN.at(10).leftOut(1))
            .both("LAG", "lag", row -> figure(row, GroupFigures::getLag), Look.SPARSE)
            .json("lagSeconds", row -> figure(row, any -> row.total().seconds()))
            .column("LAG TIME", row -> row.age().map(Durations::about), Look.SPARSE)
            .json("lateAt", ListGroups::lateAt)
            .column(
                    "LATE AT",
                    row -> lateAt(row)
                            .map(at -> at.toEpochMilli() == row.group().atMillis() ? "now" : ClockTimes.shown(at)),
                    Look.SPARSE.leftOut(10))
            .json("inFlight", row -> figure(row, GroupFigures::getInFlight))
            // Messages delivered to consumers that have since left are waiting for redelivery.
            .column(
                    "IN FLIGHT",
                    row -> figure(row, known -> known.getClients() == 0 ? 0 : known.getInFlight()),
                    Look.SPARSE.leftOut(4))
            .json("done", row -> figure(row, GroupFigures::getDone))
            .json("deletedUnread", row -> figure(row, GroupFigures::getDeletedUnread))
            .both("CLIENTS", "clients", row -> figure(row, GroupFigures::getClients), Look.SPARSE.leftOut(6))
            .both(
                    "DEAD LETTERS",
                    "deadLetters",
                    row -> figure(row, GroupFigures::getDeadLetters),
                    Look.SPARSE.leftOut(5))
            .both(
                    "TOPICS",
                    "topics",
                    row -> figure(row, GroupFigures::getTopicsList),
                    Look.SPARSE.leftOut(2).broken())
            .json("byTopic", row -> figure(row, any -> IN_TOPIC.array(row.byTopic())))
            .json(
                    "refusedFilters",
                    row -> figure(row, known -> DescribeGroup.REFUSED.array(known.getRefusedFiltersList())))
            .json("conflicts", row -> figure(row, known -> DescribeGroup.CONFLICTS.array(known.getConflictsList())))
            .both(
                    "TAKEN/S",
                    "takenPerSecond",
                    row -> row.rate().map(Rate::taken),
                    Look.SPARSE.at(4).leftOut(8))
            .both(
                    "ARRIVING/S",
                    "arrivingPerSecond",
                    row -> row.rate().map(Rate::arriving),
                    Look.SPARSE.at(5).leftOut(7))
            .column(
                    "ALL FAIL SINCE",
                    row -> row.byTopic().stream()
                            .flatMap(topic -> topic.allFailSince().stream())
                            .min(Comparator.naturalOrder())
                            .map(ClockTimes::shown),
                    Look.SPARSE.leftOut(9))
            .both(
                    "PAUSED UNTIL",
                    "pausedUntil",
                    row -> row.group().pause().map(pause -> Instant.ofEpochMilli(pause.getUntilMillis())),
                    Look.SPARSE)
            .both(
                    "REASON",
                    "pauseReason",
                    row -> row.group().pause().map(PausedGroup::getReason),
                    Look.SPARSE.leftOut(3).broken());

    @Override
    public Listing<GroupRow> run(AdminClient admin, EachBrokerGroup each) {
        return new Listing<>(
                "ConsumerGroup", each.list(admin, where -> admin.at(where).groups("", true), GroupRow::new), FIELDS);
    }

    private static <V> Optional<V> figure(GroupRow row, Function<GroupFigures, V> figure) {
        return row.group().figures().map(figure);
    }

    /** Returns a per-topic value, or empty for older brokers, which do not report it. */
    private static Optional<Long> newer(InTopic topic, long figure) {
        return topic.figures().hasDone() ? Optional.of(figure) : Optional.empty();
    }

    private static Optional<Instant> lateAt(GroupRow row) {
        return row.rate()
                .flatMap(Rate::lateIn)
                .map(Instant.ofEpochMilli(row.group().atMillis())::plus);
    }
}
