package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.format.ClockTimes;
import io.argosy.admin.format.Durations;
import io.argosy.admin.format.Fields;
import io.argosy.admin.format.Look;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.BrokerGroupAdmin.ListedGroup;
import io.argosy.proto.v1.GroupFigures;
import io.argosy.proto.v1.GroupTopicFigures;
import io.argosy.proto.v1.PausedGroup;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Lists the consumer groups, with one row for each broker group that has a consumer group. */
public record ListGroups() implements Query.Admin<Listing<ListGroups.Row>> {

    /**
     * Messages per second.
     *
     * @param lateIn the time until the oldest unread message exceeds the user's age limit; empty if there is no forecast
     */
    public record Rate(double taken, double arriving, Optional<Duration> lateIn) {}

    /** @param rate measured since the previous sample; empty if there was none */
    public record Row(ListedGroup group, String brokerGroup, Optional<Rate> rate) {
        public Row(ListedGroup group, String brokerGroup) {
            this(group, brokerGroup, Optional.empty());
        }

        <V> Optional<V> figure(Function<GroupFigures, V> figure) {
            return group.figures().map(figure);
        }

        Optional<Instant> lateAt() {
            return rate.flatMap(Rate::lateIn).map(Instant.ofEpochMilli(group.atMillis())::plus);
        }

        /** The age of the oldest unread message; empty if there is none. */
        Optional<Duration> age() {
            return group.figures().flatMap(known -> since(known.getOldestUnreadMillis()));
        }

        private Optional<Duration> since(long oldestMillis) {
            return oldestMillis == 0
                    ? Optional.empty()
                    : Optional.of(Duration.ofMillis(Math.max(0, group.atMillis() - oldestMillis)));
        }

        private List<InTopic> byTopic() {
            return group.figures().stream()
                    .flatMap(known -> known.getByTopicList().stream())
                    .map(topic -> new InTopic(
                            topic, since(topic.getOldestUnreadMillis()).orElse(Duration.ZERO)))
                    .toList();
        }
    }

    /** @param age of its oldest unread message */
    private record InTopic(GroupTopicFigures figures, Duration age) {

        /** Older brokers do not tell these. */
        Optional<Long> newer(long figure) {
            return figures.hasDone() ? Optional.of(figure) : Optional.empty();
        }

        /** Empty unless the group waits because everything fails. */
        Optional<Instant> allFailSince() {
            return Optional.of(figures.getAllFailSinceMillis())
                    .filter(millis -> millis > 0)
                    .map(Instant::ofEpochMilli);
        }
    }

    private static final Fields<InTopic> IN_TOPIC = new Fields<InTopic>()
            .json("topic", topic -> topic.figures.getTopic())
            .json("lag", topic -> topic.figures.getLag())
            .json("lagSeconds", topic -> topic.age.toMillis() / 1e3)
            .json("inFlight", topic -> topic.figures.getInFlight())
            .json("subscribed", topic -> topic.figures.getSubscribed())
            .json("done", topic -> topic.newer(topic.figures.getDone()))
            .json("deletedUnread", topic -> topic.newer(topic.figures.getDeletedUnread()))
            .json("failing", topic -> topic.newer(topic.figures.getFailing()))
            .json("absentFilters", topic -> topic.newer(topic.figures.getAbsentFilters()))
            .json("allFailSince", InTopic::allFailSince)
            .json("allFailRefused", topic -> topic.allFailSince().map(any -> topic.figures.getAllFailRefused()));

    public static final Fields<Row> FIELDS = new Fields<Row>()
            .both("GROUP", "name", row -> row.group.name())
            .both(
                    "BROKER GROUP",
                    "brokerGroup",
                    Row::brokerGroup,
                    Look.PLAIN.at(10).leftOut(1))
            .both("LAG", "lag", row -> row.figure(GroupFigures::getLag), Look.SPARSE)
            .json(
                    "lagSeconds",
                    row -> row.figure(any -> row.age().orElse(Duration.ZERO).toMillis() / 1e3))
            .column("LAG TIME", row -> row.age().map(Durations::about), Look.SPARSE)
            .json("lateAt", Row::lateAt)
            .column(
                    "LATE AT",
                    row -> row.lateAt()
                            .map(at -> at.toEpochMilli() == row.group.atMillis() ? "now" : ClockTimes.shown(at)),
                    Look.SPARSE.leftOut(10))
            .json("inFlight", row -> row.figure(GroupFigures::getInFlight))
            // Messages delivered to consumers that have since left are waiting for redelivery.
            .column(
                    "IN FLIGHT",
                    row -> row.figure(known -> known.getClients() == 0 ? 0 : known.getInFlight()),
                    Look.SPARSE.leftOut(4))
            .json("done", row -> row.figure(GroupFigures::getDone))
            .json("deletedUnread", row -> row.figure(GroupFigures::getDeletedUnread))
            .both("CLIENTS", "clients", row -> row.figure(GroupFigures::getClients), Look.SPARSE.leftOut(6))
            .both(
                    "DEAD LETTERS",
                    "deadLetters",
                    row -> row.figure(GroupFigures::getDeadLetters),
                    Look.SPARSE.leftOut(5))
            .both(
                    "TOPICS",
                    "topics",
                    row -> row.figure(GroupFigures::getTopicsList),
                    Look.SPARSE.leftOut(2).broken())
            .json("byTopic", row -> row.figure(any -> IN_TOPIC.array(row.byTopic())))
            .json(
                    "refusedFilters",
                    row -> row.figure(known -> DescribeGroup.REFUSED.array(known.getRefusedFiltersList())))
            .json("conflicts", row -> row.figure(known -> DescribeGroup.CONFLICTS.array(known.getConflictsList())))
            .both(
                    "TAKEN/S",
                    "takenPerSecond",
                    row -> row.rate.map(Rate::taken),
                    Look.SPARSE.at(4).leftOut(8))
            .both(
                    "ARRIVING/S",
                    "arrivingPerSecond",
                    row -> row.rate.map(Rate::arriving),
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
                    row -> row.group.pause().map(pause -> Instant.ofEpochMilli(pause.getUntilMillis())),
                    Look.SPARSE)
            .both(
                    "REASON",
                    "pauseReason",
                    row -> row.group.pause().map(PausedGroup::getReason),
                    Look.SPARSE.leftOut(3).broken());

    @Override
    public Listing<Row> run(AdminClient admin, EachBrokerGroup each) {
        return new Listing<>(
                "ConsumerGroup", each.list(admin, where -> admin.at(where).groups("", true), Row::new), FIELDS);
    }

    static List<ObjectNode> rows(AdminClient admin, Group where) {
        return admin.at(where).groups("", true).stream()
                .map(group -> FIELDS.json(new Row(group, where.name())))
                .toList();
    }
}
