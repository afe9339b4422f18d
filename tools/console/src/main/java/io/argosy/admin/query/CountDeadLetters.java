package io.argosy.admin.query;

import static io.argosy.wire.name.ResourceNames.DEAD_LETTER_PREFIX;
import static io.argosy.wire.name.ResourceNames.REDRIVE_PREFIX;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.health.AggregatedGroupStats;
import io.argosy.admin.health.DeadLetterTotals;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.admin.BrokerGroupAdmin;
import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedGroup;
import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedTopic;
import io.argosy.proto.v1.ListDeadLettersRequest;
import io.argosy.proto.v1.ListDeadLettersResponse;
import io.argosy.proto.v1.TopicFigures;
import io.argosy.wire.name.DeadLetterProperties;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Counts the dead-letter messages of each consumer group: stored, not yet redriven, and failed again after a redrive.
 *
 * @param group a consumer group, or empty for all
 */
public record CountDeadLetters(String group)
        implements ClusterQuery.Admin<ListResult<CountDeadLetters.DeadLetterCounts>> {

    /**
     * The most pages of a dead-letter queue that are read to count the messages that failed again after a redrive. A
     * page has up to 1,000 messages or 4 MiB.
     */
    private static final int PAGES_MAX = 10;

    /**
     * The dead-letter counts of one consumer group in one broker group.
     *
     * @param pendingRedriveCount the number of messages not yet redriven; empty if there is no leader
     * @param failedAfterRedrive the messages that failed again after a redrive; empty without a leader or without read permission
     */
    public record DeadLetterCounts(
            String group,
            String brokerGroup,
            long total,
            Optional<Long> pendingRedriveCount,
            Optional<RepeatedFailures> failedAfterRedrive) {}

    /**
     * The number of dead-letter messages that failed again after a redrive.
     *
     * @param countIsLowerBound whether the count is only a lower bound
     */
    public record RepeatedFailures(long deadLetters, boolean countIsLowerBound) {
        static final RepeatedFailures NONE = new RepeatedFailures(0, false);

        String formatCell() {
            return deadLetters + (countIsLowerBound ? "+" : "");
        }
    }

    public static final OutputFields<DeadLetterCounts> FIELDS = new OutputFields<DeadLetterCounts>()
            .columnAndJson("GROUP", "name", DeadLetterCounts::group)
            .json("topic", row -> DEAD_LETTER_PREFIX + row.group)
            .columnAndJson("MESSAGES", "letters", DeadLetterCounts::total)
            .columnAndJson(
                    "BROKER GROUP", "brokerGroup", DeadLetterCounts::brokerGroup, ColumnLayout.PLAIN.withHideOrder(1))
            .columnAndJson(
                    "WAITING",
                    "waiting",
                    DeadLetterCounts::pendingRedriveCount,
                    ColumnLayout.PLAIN.withPlaceholder("?"))
            .json("failedAgain", row -> row.failedAfterRedrive.map(RepeatedFailures::deadLetters))
            .json("moreFailedAgain", row -> row.failedAfterRedrive.map(RepeatedFailures::countIsLowerBound))
            .column(
                    "FAILED AGAIN",
                    row -> row.failedAfterRedrive.map(RepeatedFailures::formatCell),
                    ColumnLayout.PLAIN.withPlaceholder("?"));

    @Override
    public ListResult<DeadLetterCounts> run(AdminClient admin, BrokerGroupFanOut fanOut) {
        return new ListResult<>(
                "DeadLetters",
                fanOut.queryRows(
                        admin,
                        brokerGroup -> countInBrokerGroup(admin, brokerGroup),
                        (deadLetters, where) -> deadLetters),
                FIELDS);
    }

    /** Returns the counts in one broker group, ordered by consumer group. */
    List<DeadLetterCounts> countInBrokerGroup(AdminClient admin, Group brokerGroup) {
        List<ListedTopic> topics = admin.forGroup(brokerGroup).topics(DEAD_LETTER_PREFIX, true).stream()
                .filter(topic -> group.isEmpty() || group.equals(group(topic)))
                .toList();
        Map<String, ListedGroup> redriven = new HashMap<>();
        if (!topics.isEmpty()) {
            admin.forGroup(brokerGroup)
                    .groups(REDRIVE_PREFIX, true)
                    .forEach(group -> redriven.put(group.name(), group));
        }
        return topics.stream()
                .map(topic -> count(
                        admin, brokerGroup, topic, Optional.ofNullable(redriven.get(REDRIVE_PREFIX + group(topic)))))
                .toList();
    }

    private static String group(ListedTopic topic) {
        return topic.name().substring(DEAD_LETTER_PREFIX.length());
    }

    private static DeadLetterCounts count(
            AdminClient admin, Group brokerGroup, ListedTopic topic, Optional<ListedGroup> redriven) {
        long all = topic.statistics()
                .map(TopicFigures::getMessages)
                .orElseGet(() -> BrokerGroupAdmin.messageCount(
                        admin.forGroup(brokerGroup).describeTopic(topic.name(), false)));
        if (redriven.isEmpty()) {
            return new DeadLetterCounts(
                    group(topic), brokerGroup.name(), all, Optional.of(all), Optional.of(RepeatedFailures.NONE));
        }
        // Compute how many dead letters have not been sent back to their topics (redriven) yet. An internal consumer
        // group tracks the redrive progress, so this number is that group's lag. Cap the lag at the dead-letter count,
        // which was read earlier. If the dead-letter topic was re-created, nothing in it has been redriven.
        Optional<Long> pending = redriven.get()
                .statistics()
                .map(back -> back.getTopicsList().contains(topic.name()) ? Math.min(all, back.getLag()) : all);
        Optional<RepeatedFailures> failedAgain = pending.flatMap(deadLetters -> deadLetters == 0
                ? Optional.of(RepeatedFailures.NONE)
                : countRepeatedFailures(admin, brokerGroup, group(topic), deadLetters));
        return new DeadLetterCounts(group(topic), brokerGroup.name(), all, pending, failedAgain);
    }

    private static Optional<RepeatedFailures> countRepeatedFailures(
            AdminClient admin, Group brokerGroup, String group, long pending) {
        ListDeadLettersRequest.Builder request = ListDeadLettersRequest.newBuilder()
                .setGroup(group)
                .setSql(DeadLetterProperties.REDRIVE_COUNT + " IS NOT NULL");
        long deadLetters = 0;
        for (int pages = 0; pages < PAGES_MAX; pages++) {
            var readable = CommandFailure.emptyOnFailure(
                    CommandFailure::isRejected,
                    () -> admin.request(brokerGroup, stub -> stub.listDeadLetters(request.build())));
            if (readable.isEmpty()) {
                return Optional.empty();
            }
            ListDeadLettersResponse page = readable.get();
            deadLetters = Math.min(pending, deadLetters + page.getLettersCount());
            int queueId = request.getQueueId();
            if (queueId < page.getEndOffsetsCount() && page.getNextOffset() < page.getEndOffsets(queueId)) {
                request.setFromOffset(page.getNextOffset());
            } else if (queueId + 1 < page.getEndOffsetsCount()) {
                request.setQueueId(queueId + 1).setFromOffset(0);
            } else {
                return Optional.of(new RepeatedFailures(deadLetters, false));
            }
        }
        return Optional.of(new RepeatedFailures(deadLetters, deadLetters < pending));
    }

    /** Sums the per-broker-group counts into one total for each consumer group. */
    public static List<DeadLetterTotals> totalsByGroup(List<DeadLetterCounts> rows) {
        return AggregatedGroupStats.groupBy(rows, DeadLetterCounts::group).values().stream()
                .map(CountDeadLetters::sum)
                .toList();
    }

    private static DeadLetterTotals sum(List<DeadLetterCounts> rows) {
        List<Long> pending =
                rows.stream().flatMap(row -> row.pendingRedriveCount.stream()).toList();
        List<RepeatedFailures> failedAgain =
                rows.stream().flatMap(row -> row.failedAfterRedrive.stream()).toList();
        return new DeadLetterTotals(
                rows.get(0).group,
                rows.stream().map(DeadLetterCounts::brokerGroup).toList(),
                rows.stream().mapToLong(DeadLetterCounts::total).sum(),
                pending.size() < rows.size()
                        ? OptionalLong.empty()
                        : OptionalLong.of(pending.stream().reduce(0L, Long::sum)),
                failedAgain.stream().mapToLong(RepeatedFailures::deadLetters).sum(),
                failedAgain.stream().anyMatch(RepeatedFailures::countIsLowerBound));
    }
}
