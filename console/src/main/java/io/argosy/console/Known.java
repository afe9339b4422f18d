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
 * What the console saw of the cluster last.
 *
 * @param atMillis when
 * @param cluster empty if no server has responded yet
 * @param letters of all consumer groups that have a topic for dead letters, deleted ones as well
 * @param lacks which broker groups have not answered, in the command's words; empty if all have
 * @param problem why newer figures are missing; empty if they are not
 * @param down they are missing because no broker answers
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

    /** The same figures, because newer ones did not come. */
    Known withProblem(String why, boolean noBroker) {
        return new Known(atMillis, cluster, topics, groups, letters, lacks, Optional.of(why), noBroker);
    }

    /** Replicas may tell how they are while nothing else is known. */
    Known withCluster(Status status) {
        return new Known(atMillis, Optional.of(status), topics, groups, letters, lacks, problem, down);
    }

    List<Trouble> ofCluster() {
        return cluster.map(Status::troubles).orElse(List.of());
    }

    /** All there are, the worst first. Without a broker that is the only one: what was seen before may be over. */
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
     * What is left for somebody who may see these topics and consumer groups alone.
     *
     * @param seen as {@code argosy cluster status} tells it to them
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

    /** Whether leaders told the figures of all broker groups: else sums over the cluster are not known. */
    boolean isWhole() {
        return lacks.isEmpty()
                && topics.stream().allMatch(topic -> topic.messages.isPresent())
                && groups.stream().allMatch(group -> group.facts.seen().known());
    }

    /** Of all topics or groups; one that is new has no rate yet, and adds nothing. */
    <T> OptionalDouble sum(List<T> all, Function<T, OptionalDouble> rate) {
        return isWhole()
                ? Rates.sum(
                        all.stream()
                                .filter(each -> rate.apply(each).isPresent())
                                .toList(),
                        rate)
                : OptionalDouble.empty();
    }

    /** Of all consumer groups. */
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
     * A topic in all its broker groups.
     *
     * @param row of the first group in {@code argosy topic list}
     * @param messages that it holds; empty if no leader tells
     * @param rate messages a second that arrive; empty until it is known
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
     * A consumer group in all broker groups.
     *
     * @param facts what is known of it without a question; nothing if its state is unknown
     * @param whole all broker groups have answered
     * @param rows of {@code argosy group list}, one for each broker group where it has read
     * @param speeds of each of its counters
     * @param letters dead letters that have not gone back yet; empty if that is not known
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

        /** Where no server answers, much may wait. */
        GroupState state() {
            GroupState state = facts.state();
            return whole || state != GroupState.KEEPS ? state : GroupState.UNKNOWN;
        }

        List<String> brokerGroups() {
            return rows.stream().map(GroupRow::brokerGroup).toList();
        }

        /** With the state and the figures that it has in one of its topics. */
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

    /** @param json the status for the cluster page */
    record Status(List<ClusterDescription.Group> groups, List<Trouble> troubles, JsonNode json) {
        static final Status HIDDEN = new Status(List.of(), List.of(), Json.object());

        static Status of(DescribeCluster.Result status) {
            return new Status(status.cluster().groups(), status.health().troubles(), status.document());
        }
    }
}
