package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.format.Json;
import io.argosy.admin.health.GroupFacts;
import io.argosy.admin.health.GroupFacts.Speed;
import io.argosy.admin.health.GroupRow;
import io.argosy.admin.health.GroupState;
import io.argosy.admin.health.GroupSum;
import io.argosy.admin.health.GroupTroubles;
import io.argosy.admin.health.LetterSum;
import io.argosy.admin.health.Rates;
import io.argosy.admin.health.Trouble;
import io.argosy.admin.health.TroubleKind;
import io.argosy.admin.query.DescribeCluster;
import io.argosy.admin.query.ListTopics;
import io.argosy.client.ClusterDescription;
import io.argosy.wire.name.ResourceNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;

/**
 * The console's latest snapshot of the cluster.
 *
 * @param atMillis when the snapshot was taken
 * @param cluster the cluster status; empty if no server has responded yet
 * @param letters the counts of all dead-letter queues, including those of deleted consumer groups
 * @param lacks the warnings about broker groups that did not respond; empty if all responded
 * @param problem why the latest poll failed; empty if it succeeded
 * @param down whether the poll failed because no broker responds
 */
record Known(
        long atMillis,
        Optional<Status> cluster,
        List<Topic> topics,
        List<Group> groups,
        List<LetterSum> letters,
        Optional<String> lacks,
        Optional<String> problem,
        boolean down) {

    static final Known NOTHING =
            new Known(0, Optional.empty(), List.of(), List.of(), List.of(), Optional.empty(), Optional.empty(), false);

    Known {
        topics = List.copyOf(topics);
        groups = List.copyOf(groups);
        letters = List.copyOf(letters);
    }

    /** Returns the same data, marked as stale because a poll failed. */
    Known withProblem(String why, boolean noBroker) {
        return new Known(atMillis, cluster, topics, groups, letters, lacks, Optional.of(why), noBroker);
    }

    /** Returns a copy with a newer cluster status, which may be available even if the other queries fail. */
    Known withCluster(Status status) {
        return new Known(atMillis, Optional.of(status), topics, groups, letters, lacks, problem, down);
    }

    List<Trouble> ofCluster() {
        return cluster.map(Status::troubles).orElse(List.of());
    }

    /**
     * Returns all health issues, most severe first. If no broker responds, that is the only issue, because the others
     * may be outdated.
     */
    List<Trouble> troubles() {
        if (down) {
            return List.of(new Trouble(TroubleKind.NO_BROKER, "", problem.orElseThrow()));
        }
        List<Trouble> all = new ArrayList<>(ofCluster());
        if (all.stream().noneMatch(trouble -> trouble.kind().failsStatus())) {
            problem.or(() -> lacks).ifPresent(why -> all.add(new Trouble(TroubleKind.NOT_KNOWN, "", why)));
        }
        all.addAll(GroupTroubles.of(groups.stream().map(Group::facts).toList(), letters));
        return Trouble.worstFirst(all);
    }

    /**
     * Returns the snapshot restricted to the topics and consumer groups that a user may see.
     *
     * @param seen the cluster status as queried by that user
     */
    Known only(Status seen, Set<String> topicNames, Set<String> groupNames) {
        return new Known(
                atMillis,
                Optional.of(seen),
                topics.stream()
                        .filter(topic -> topicNames.contains(topic.name()))
                        .toList(),
                groups.stream()
                        .filter(group -> groupNames.contains(group.name()))
                        .toList(),
                letters.stream()
                        .filter(each -> topicNames.contains(ResourceNames.DEAD_LETTER_PREFIX + each.group()))
                        .toList(),
                lacks,
                problem,
                down);
    }

    /** Returns whether all broker groups reported statistics, which cluster-wide totals require. */
    boolean isWhole() {
        return lacks.isEmpty()
                && topics.stream().allMatch(topic -> topic.messages.isPresent())
                && groups.stream().allMatch(group -> group.facts.seen().known());
    }

    /**
     * Sums a rate over topics or consumer groups, skipping new ones that have no rate yet. Empty if the snapshot is
     * incomplete.
     */
    <T> OptionalDouble sum(List<T> all, Function<T, OptionalDouble> rate) {
        return isWhole()
                ? Rates.sum(
                        all.stream()
                                .filter(each -> rate.apply(each).isPresent())
                                .toList(),
                        rate)
                : OptionalDouble.empty();
    }

    /** Returns the total number of dead-letter messages not yet redriven, or empty if it is unknown. */
    OptionalLong waitingLetters() {
        return lacks.isEmpty()
                        && letters.stream().allMatch(each -> each.waiting().isPresent())
                ? OptionalLong.of(letters.stream().mapToLong(LetterSum::known).sum())
                : OptionalLong.empty();
    }

    Optional<Group> group(String name) {
        return groups.stream().filter(group -> group.name().equals(name)).findFirst();
    }

    Optional<Topic> topic(String name) {
        return topics.stream().filter(topic -> topic.name().equals(name)).findFirst();
    }

    Optional<LetterSum> lettersOf(String group) {
        return letters.stream().filter(each -> each.group().equals(group)).findFirst();
    }

    /**
     * A topic, aggregated over its broker groups.
     *
     * @param row the listing of the topic in its first broker group
     * @param messages the number of stored messages; empty if a broker group did not report it
     * @param rate the incoming messages per second; empty until measured
     */
    record Topic(
            String name,
            ListTopics.Row row,
            List<String> brokerGroups,
            int queues,
            OptionalLong messages,
            OptionalDouble rate,
            Past past) {}

    /**
     * A consumer group, aggregated over all broker groups.
     *
     * @param facts the measurements from polling, without the group's description
     * @param whole whether all broker groups responded
     * @param rows one sample for each broker group in which the group has read
     * @param speeds the rates for each broker group and topic
     * @param letters the number of dead-letter messages not yet redriven; empty if unknown
     */
    record Group(
            GroupFacts facts,
            boolean whole,
            List<GroupRow> rows,
            List<Speed> speeds,
            OptionalLong letters,
            List<String> topics,
            Past past) {

        String name() {
            return facts.name();
        }

        /**
         * Returns the group's health. It never counts as keeping up while a broker group is unreachable, because lag
         * may be hidden there.
         */
        GroupState state() {
            GroupState state = facts.state();
            return whole || state != GroupState.KEEPS ? state : GroupState.UNKNOWN;
        }

        List<String> brokerGroups() {
            return rows.stream().map(GroupRow::brokerGroup).toList();
        }

        /** Returns the consumer group with its state and statistics limited to one topic. */
        Group in(String topic) {
            if (topics.equals(List.of(topic))) {
                return this;
            }
            boolean toldApart = speeds.stream().noneMatch(speed -> speed.topic().isEmpty());
            List<Speed> its = speeds.stream()
                    .filter(speed -> toldApart && speed.topic().equals(topic))
                    .toList();
            GroupSum seen = GroupSum.inTopic(rows, topic);
            return new Group(GroupFacts.of(name(), seen).measured(its), whole, rows, its, letters, topics, past);
        }
    }

    /**
     * The broker groups and health issues of the cluster.
     *
     * @param json the status document for the cluster page
     */
    record Status(List<ClusterDescription.Group> groups, List<Trouble> troubles, JsonNode json) {
        static final Status HIDDEN = new Status(List.of(), List.of(), Json.object());

        static Status of(DescribeCluster.Result status) {
            return new Status(status.cluster().groups(), status.health().troubles(), status.document());
        }
    }
}
