package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.health.AggregatedGroupStats;
import io.argosy.admin.health.ConsumerGroupHealth;
import io.argosy.admin.health.ConsumerGroupHealthRules;
import io.argosy.admin.health.DeadLetterTotals;
import io.argosy.admin.health.GroupMeasurements;
import io.argosy.admin.health.GroupMeasurements.TopicRates;
import io.argosy.admin.health.GroupStatsSample;
import io.argosy.admin.health.HealthIssue;
import io.argosy.admin.health.HealthIssueKind;
import io.argosy.admin.health.SlidingRateMeter;
import io.argosy.admin.query.DescribeCluster;
import io.argosy.admin.query.ListTopics;
import io.argosy.admin.query.LogUsage;
import io.argosy.client.ClusterDescription;
import io.argosy.wire.name.ResourceNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The console's latest snapshot of the cluster.
 *
 * @param timeMillis when the snapshot was taken
 * @param clusterStatus the cluster status; empty if no server has responded yet
 * @param logUsages the space in the log of each broker group
 * @param deadLetters the counts of all dead-letter queues, including those of deleted consumer groups
 * @param missing the broker groups that did not respond
 * @param lastPollError why the latest poll failed; empty if it succeeded
 * @param clusterDown whether the poll failed because no broker responds
 */
record CachedClusterSnapshot(
        long timeMillis,
        Optional<Status> clusterStatus,
        List<TopicSummary> topics,
        List<LogUsage> logUsages,
        List<GroupSummary> groups,
        List<DeadLetterTotals> deadLetters,
        MissingData missing,
        Optional<String> lastPollError,
        boolean clusterDown) {

    static final CachedClusterSnapshot EMPTY = new CachedClusterSnapshot(
            0, Optional.empty(), List.of(), List.of(), List.of(), List.of(), MissingData.NONE, Optional.empty(), false);

    CachedClusterSnapshot {
        topics = List.copyOf(topics);
        logUsages = List.copyOf(logUsages);
        groups = List.copyOf(groups);
        deadLetters = List.copyOf(deadLetters);
    }

    /** Returns the same data, marked as stale because a poll failed. */
    CachedClusterSnapshot withStaleReason(String reason, boolean noBroker) {
        return new CachedClusterSnapshot(
                timeMillis,
                clusterStatus,
                topics,
                logUsages,
                groups,
                deadLetters,
                missing,
                Optional.of(reason),
                noBroker);
    }

    /** Returns a copy with a newer cluster status, which may be available even if the other queries fail. */
    CachedClusterSnapshot withClusterStatus(Status status) {
        return new CachedClusterSnapshot(
                timeMillis,
                Optional.of(status),
                topics,
                logUsages,
                groups,
                deadLetters,
                missing,
                lastPollError,
                clusterDown);
    }

    List<HealthIssue> clusterIssues() {
        return clusterStatus.map(Status::issues).orElse(List.of());
    }

    /**
     * Returns all health issues, most severe first. If no broker responds, that is the only issue, because the others
     * may be outdated.
     */
    List<HealthIssue> issues() {
        if (clusterDown) {
            return List.of(new HealthIssue(HealthIssueKind.NO_BROKER, "", lastPollError.orElseThrow()));
        }
        List<HealthIssue> all = new ArrayList<>(clusterIssues());
        if (all.stream().noneMatch(issue -> issue.kind().affectsExitCode())) {
            lastPollError
                    .or(() -> missing.isEmpty() ? Optional.empty() : Optional.of(missing.warnings()))
                    .ifPresent(reason -> all.add(new HealthIssue(HealthIssueKind.NOT_KNOWN, "", reason)));
        }
        all.addAll(ConsumerGroupHealthRules.findIssues(
                groups.stream().map(GroupSummary::measurements).toList(), deadLetters));
        return HealthIssue.sortBySeverity(all);
    }

    /**
     * Returns the snapshot restricted to the topics and consumer groups that a user may see.
     *
     * @param seen the cluster status as queried by that user
     * @param seenTopics the topic listing as queried by that user
     * @param seenGroups the consumer group listing as queried by that user, by name
     * @param unseen the broker groups that the user's listings lack
     */
    CachedClusterSnapshot restrictedTo(
            Status seen,
            List<ListTopics.Row> seenTopics,
            Map<String, List<GroupStatsSample>> seenGroups,
            MissingData unseen) {
        Set<String> topicNames =
                seenTopics.stream().map(row -> row.topic().name()).collect(Collectors.toSet());
        return new CachedClusterSnapshot(
                timeMillis,
                Optional.of(seen),
                topics.stream()
                        .filter(topic -> topicNames.contains(topic.name()))
                        .toList(),
                LogUsage.of(seenTopics),
                groups.stream()
                        .filter(group -> seenGroups.containsKey(group.name()))
                        .map(group -> group.redactedLike(seenGroups.getOrDefault(group.name(), List.of())))
                        .toList(),
                deadLetters.stream()
                        .filter(totals -> topicNames.contains(ResourceNames.DEAD_LETTER_PREFIX + totals.group()))
                        .toList(),
                missing.plus(unseen),
                lastPollError,
                clusterDown);
    }

    /** Returns whether all broker groups reported statistics, which cluster-wide totals require. */
    boolean isComplete() {
        return missing.isEmpty()
                && topics.stream().allMatch(topic -> topic.messages.isPresent())
                && groups.stream().allMatch(group -> group.measurements.stats().hasStats());
    }

    /**
     * Sums a message rate over the given topics or consumer groups, skipping new ones that have no rate yet. Returns
     * empty if some broker group did not report statistics.
     */
    <T> OptionalDouble sumRates(List<T> all, Function<T, OptionalDouble> rate) {
        List<OptionalDouble> measured =
                all.stream().map(rate).filter(OptionalDouble::isPresent).toList();
        return isComplete() ? SlidingRateMeter.sum(measured, each -> each) : OptionalDouble.empty();
    }

    /** Returns the total number of dead-letter messages not yet redriven, or empty if it is unknown. */
    OptionalLong pendingDeadLetters() {
        return missing.isEmpty()
                        && deadLetters.stream()
                                .allMatch(totals -> totals.pendingRedriveCount().isPresent())
                ? OptionalLong.of(deadLetters.stream()
                        .mapToLong(DeadLetterTotals::pendingOrZero)
                        .sum())
                : OptionalLong.empty();
    }

    Optional<GroupSummary> group(String name) {
        return groups.stream().filter(group -> group.name().equals(name)).findFirst();
    }

    Optional<TopicSummary> topic(String name) {
        return topics.stream().filter(topic -> topic.name().equals(name)).findFirst();
    }

    Optional<DeadLetterTotals> deadLettersOf(String group) {
        return deadLetters.stream()
                .filter(totals -> totals.group().equals(group))
                .findFirst();
    }

    /**
     * A topic, aggregated over its broker groups.
     *
     * @param rows the listing of the topic in each of its broker groups
     * @param messages the number of stored messages; empty if a broker group did not report it
     * @param writeRate the incoming messages per second; empty until measured
     */
    record TopicSummary(
            String name,
            List<ListTopics.Row> rows,
            int queues,
            OptionalLong messages,
            OptionalDouble writeRate,
            MetricHistory history) {

        /** Returns the listing of the topic in its first broker group. */
        ListTopics.Row firstBrokerGroupRow() {
            return rows.get(0);
        }

        List<String> brokerGroups() {
            return rows.stream().map(ListTopics.Row::brokerGroup).toList();
        }
    }

    /**
     * A consumer group, aggregated over all broker groups.
     *
     * @param measurements the measurements from polling, without the group's description
     * @param allBrokerGroupsResponded whether all broker groups responded
     * @param rows one sample for each broker group in which the group has read
     * @param topicRates the rates for each broker group and topic
     * @param deadLetters the number of dead-letter messages not yet redriven; empty if unknown
     */
    record GroupSummary(
            GroupMeasurements measurements,
            boolean allBrokerGroupsResponded,
            List<GroupStatsSample> rows,
            List<TopicRates> topicRates,
            OptionalLong deadLetters,
            List<String> topics,
            MetricHistory history) {

        String name() {
            return measurements.name();
        }

        /**
         * Returns the consumer group's health. It is never "keeping up" while a broker group is unreachable or a
         * queue has no committed offset, because the consumer group may have lag there.
         */
        ConsumerGroupHealth state() {
            ConsumerGroupHealth state = measurements.healthState();
            if (state != ConsumerGroupHealth.KEEPS) {
                return state;
            }
            if (!allBrokerGroupsResponded) {
                return ConsumerGroupHealth.UNKNOWN;
            }
            return measurements.stats().hasUnknownLag() ? ConsumerGroupHealth.NO_OFFSET : state;
        }

        List<String> brokerGroups() {
            return rows.stream().map(GroupStatsSample::brokerGroup).toList();
        }

        /** Returns the consumer group without the names of the topics that the brokers hide in a user's samples of it. */
        GroupSummary redactedLike(List<GroupStatsSample> seenRows) {
            List<String> seenTopics = seenRows.stream()
                    .flatMap(row -> row.figures().getTopicsList().stream())
                    .distinct()
                    .toList();
            if (seenTopics.containsAll(topics)) {
                return this;
            }
            return new GroupSummary(
                    GroupMeasurements.of(name(), AggregatedGroupStats.of(seenRows))
                            .withRates(
                                    measurements.consumeRate(),
                                    measurements.arrivalRate(),
                                    measurements.measuredSeconds()),
                    allBrokerGroupsResponded,
                    seenRows,
                    topicRates.stream()
                            .filter(rates -> seenTopics.contains(rates.topic()))
                            .toList(),
                    deadLetters,
                    seenTopics,
                    history);
        }

        /** Returns the consumer group with its state and statistics limited to one topic. */
        GroupSummary forTopic(String topic) {
            if (topics.equals(List.of(topic))) {
                return this;
            }
            boolean toldApart =
                    topicRates.stream().noneMatch(speed -> speed.topic().isEmpty());
            List<TopicRates> its = topicRates.stream()
                    .filter(speed -> toldApart && speed.topic().equals(topic))
                    .toList();
            AggregatedGroupStats stats = AggregatedGroupStats.forTopic(rows, topic);
            return new GroupSummary(
                    GroupMeasurements.of(name(), stats).withRates(its),
                    allBrokerGroupsResponded,
                    rows,
                    its,
                    deadLetters,
                    topics,
                    history);
        }
    }

    /**
     * The broker groups and health issues of the cluster.
     *
     * @param json the status document for the cluster page
     */
    record Status(List<ClusterDescription.Group> groups, List<HealthIssue> issues, JsonNode json) {
        static final Status HIDDEN = new Status(List.of(), List.of(), JsonDocuments.newObject());

        static Status of(DescribeCluster.Result status) {
            return new Status(status.cluster().groups(), status.health().issues(), status.document());
        }
    }
}
