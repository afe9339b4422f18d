package io.argosy.broker.leader.cluster;

import io.argosy.broker.leader.cluster.TopicSurveyor.TopicReport;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * A topic in the other broker groups, as one survey found it.
 *
 * @param reports the responses by broker group
 * @param unreachable the broker groups that did not respond, except the absent ones whose last report lacks the topic
 * @param routes the topic's queues according to a name server, which also remembers unreachable broker groups
 * @param immovableHost the broker group that last had it as a FIFO, ordered, compacted or pinned topic
 * @param absent those of {@code unreachable} that are {@linkplain Members.Member#isAbsent absent}, and so have no routes
 * @param downHosts those of {@code unreachable} that host the topic by their routes, their last report or the log, or have never reported
 */
public record TopicCopies(
        String ownGroup,
        SortedMap<String, TopicReport> reports,
        List<String> unreachable,
        List<TopicQueues> routes,
        Optional<String> immovableHost,
        List<String> absent,
        List<String> downHosts) {

    /** Returns the value for a broker group that knows no other. */
    public static TopicCopies none(String ownGroup) {
        return new TopicCopies(ownGroup, new TreeMap<>(), List.of(), List.of(), Optional.empty(), List.of(), List.of());
    }

    public SortedMap<String, TopicCopy> byHost() {
        SortedMap<String, TopicCopy> copies = new TreeMap<>();
        reports.forEach((host, report) -> report.copy().ifPresent(copy -> copies.put(host, copy)));
        return copies;
    }

    /** Returns the copies with their settings. */
    public Stream<TopicView> topics() {
        return reports.values().stream().flatMap(report -> report.topic().stream());
    }

    /** Returns the {@link #immovableHost} if it is absent. */
    public Optional<String> absentHost() {
        return immovableHost.filter(absent::contains);
    }

    /** Returns the copies as they would be if the {@link #absentHost} had been forgotten. */
    public TopicCopies withoutAbsentHost() {
        String host = absentHost().orElse(null);
        if (host == null) {
            return this;
        }
        return new TopicCopies(
                ownGroup,
                reports,
                without(host, unreachable),
                routes,
                Optional.empty(),
                without(host, absent),
                without(host, downHosts));
    }

    private static List<String> without(String omitted, List<String> groups) {
        return groups.stream().filter(group -> !group.equals(omitted)).toList();
    }

    /** Returns the copies as they will be after an earlier step. */
    public TopicCopies after(UnaryOperator<TopicCopy> step) {
        SortedMap<String, TopicReport> changed = new TreeMap<>(reports);
        changed.replaceAll((host, report) -> new TopicReport(
                report.copy().map(step),
                report.claims(),
                report.reasonNotToSpread(),
                report.otherHostQueues(),
                report.isUsed(),
                report.topic(),
                report.readers()));
        return new TopicCopies(ownGroup, changed, unreachable, routes, immovableHost, absent, downHosts);
    }
}
