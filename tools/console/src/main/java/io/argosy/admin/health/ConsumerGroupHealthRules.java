package io.argosy.admin.health;

import static io.argosy.admin.format.TextFormatting.formatCount;
import static io.argosy.admin.format.TextFormatting.formatMessageRate;
import static io.argosy.admin.format.TextFormatting.formatNumber;
import static io.argosy.admin.format.TextFormatting.formatRate;
import static io.argosy.admin.format.TextFormatting.formatTimeSpan;
import static io.argosy.admin.format.TextFormatting.quoteTrailingShellArgs;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.HeldBackFormat;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.health.AggregatedGroupStats.Backlog;
import io.argosy.admin.health.GroupMeasurements.DisconnectedConsumer;
import io.argosy.proto.v1.AbsentFilter;
import io.argosy.proto.v1.BlockingTransaction;
import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.ExpiredCount;
import io.argosy.proto.v1.FailingMessage;
import io.argosy.proto.v1.GroupFailure;
import io.argosy.proto.v1.KafkaTransaction;
import io.argosy.proto.v1.PausedGroup;
import io.argosy.proto.v1.RefusedFilter;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.TagWildcards;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The rules that detect health issues of consumer groups and their dead-letter queues. The level of detail depends on
 * the available data. One sample of statistics shows lag and failures, and a second sample shows whether the consumer
 * group catches up. A full description of the consumer group also identifies the message or filter at fault.
 */
public final class ConsumerGroupHealthRules {

    private static final int FAILURES_SHOWN_MAX = 3;

    private final GroupMeasurements measurements;
    private final AggregatedGroupStats stats;

    private ConsumerGroupHealthRules(GroupMeasurements measurements) {
        this.measurements = measurements;
        this.stats = measurements.stats();
    }

    /** Returns the issues of all given consumer groups and dead-letter queues, largest backlog first. */
    public static List<HealthIssue> findIssues(List<GroupMeasurements> groups, List<DeadLetterTotals> deadLetters) {
        return Stream.concat(
                        groups.stream()
                                .sorted(Comparator.comparingLong(GroupMeasurements::lag)
                                        .reversed())
                                .flatMap(measurements ->
                                        new ConsumerGroupHealthRules(measurements).allIssues().stream()),
                        deadLetters.stream()
                                .filter(totals -> totals.pendingOrZero() > 0)
                                .sorted(Comparator.comparingLong(DeadLetterTotals::pendingOrZero)
                                        .reversed())
                                .map(ConsumerGroupHealthRules::deadLetterIssue))
                .toList();
    }

    /**
     * Returns the issues of one consumer group, most severe first, or a single entry that says that it keeps up.
     *
     * @param deadLetters the dead-letter counts, which may include other consumer groups
     * @param clusterIssues the cluster's issues; only those whose {@code group} field names this consumer group are used
     */
    public static List<HealthIssue> explain(
            GroupMeasurements measurements, List<DeadLetterTotals> deadLetters, List<HealthIssue> clusterIssues) {
        ConsumerGroupHealthRules rules = new ConsumerGroupHealthRules(measurements);
        List<HealthIssue> all = rules.allIssues();
        clusterIssues.stream()
                .filter(issue -> issue.details().path("group").asText().equals(measurements.name()))
                .forEach(all::add);
        var own = deadLetters.stream().filter(totals -> totals.group().equals(measurements.name()));
        findIssues(List.of(), own.toList()).forEach(issue -> all.add(rules.withExpiryAdvice(issue)));
        rules.unknownLagIssue().ifPresent(all::add);
        return all.isEmpty()
                ? List.of(rules.issue(HealthIssueKind.KEEPS, "The consumer group is keeping up.", "", issueDetails()))
                : all;
    }

    private Optional<HealthIssue> unknownLagIssue() {
        long unknown = itemsOfGroupDescription(DescribeGroupResponse::getQueuesList)
                .filter(queue -> queue.getNoCommittedOffset() && queue.getMaxOffset() > queue.getMinOffset())
                .count();
        boolean stopped = stats.clientCount() == 0;
        return unknown == 0
                ? Optional.empty()
                : Optional.of(issue(
                        HealthIssueKind.KEEPS,
                        "The lag is unknown in " + formatCount(unknown, "queue")
                                + " with messages but no committed offset."
                                + (stopped ? " No consumer is connected." : ""),
                        "To see the queues: argosy group describe " + quoteTrailingShellArgs(measurements.name()),
                        issueDetails().put("queues", unknown).put("stopped", stopped)));
    }

    private List<HealthIssue> allIssues() {
        List<HealthIssue> issues = new ArrayList<>();
        issueForHealthState().ifPresent(issues::add);
        itemsOfGroupDescription(DescribeGroupResponse::getExpiredList)
                .filter(count -> count.getWaiting() > 0)
                .forEach(count -> issues.add(expiredBacklogIssue(count)));
        stats.backoffByTopic().forEach((topic, backoff) -> issues.add(backoffIssue(topic, backoff)));
        // Also take rejected filters from the consumer group's description, because older brokers omit them from its
        // statistics.
        Stream.concat(
                        stats.rejectedFilters().stream(),
                        itemsOfGroupDescription(DescribeGroupResponse::getRefusedFiltersList))
                .map(this::rejectedFilterIssue)
                .distinct()
                .forEach(issues::add);
        Stream.concat(
                        itemsOfGroupDescription(DescribeGroupResponse::getFiltersList)
                                .filter(filter -> !filter.getSql())
                                .map(filter -> wildcardIssue(filter.getTopic(), filter.getExpression())),
                        itemsOfGroupDescription(DescribeGroupResponse::getAbsentFiltersList)
                                .filter(filter -> !filter.getSql())
                                .map(filter -> wildcardIssue(filter.getTopic(), filter.getExpression())))
                .flatMap(Optional::stream)
                .distinct()
                .forEach(issues::add);
        stats.memberConflicts()
                .forEach(conflict -> ConsumerConflictIssues.issueFor(measurements.name(), conflict)
                        .ifPresent(issues::add));
        excludeTopicsInBackoff(DescribeGroupResponse::getFailuresList, GroupFailure::getTopic)
                .limit(FAILURES_SHOWN_MAX)
                .forEach(counted -> issues.add(failureReasonIssue(counted)));
        excludeTopicsInBackoff(DescribeGroupResponse::getFailingList, FailingMessage::getTopic)
                .filter(message ->
                        message.getAttempts() > 1 || !message.getMessageGroup().isEmpty())
                .limit(FAILURES_SHOWN_MAX)
                .forEach(message -> issues.add(failingMessagesIssue(message)));
        if (measurements.description().stream()
                .allMatch(group -> group.getFailuresCount() + group.getFailingCount() == 0)) {
            stats.failingMessagesByTopic()
                    .forEach((topic, messages) -> issues.add(failingMessagesIssue(topic, messages)));
        }
        stats.retries()
                .filter(RetryBacklog::hasMessages)
                .map(this::pendingRetriesIssue)
                .ifPresent(issues::add);
        itemsOfGroupDescription(DescribeGroupResponse::getAbsentFiltersList)
                .filter(filter -> filter.getMessages() > 0 || filter.getMore())
                .forEach(filter -> issues.add(offlineFilterIssue(filter)));
        if (measurements.description().isEmpty()) {
            stats.offlineFilterBacklogByTopic()
                    .forEach((topic, messages) -> issues.add(offlineFilterIssue(topic, messages)));
        }
        stats.abandonedTopics().forEach((topic, unread) -> issues.add(abandonedTopicIssue(topic, unread)));
        stats.starvedLevels().stream()
                .filter(level ->
                        stats.pause().isEmpty() && !stats.backoffByTopic().containsKey(level.topic()))
                .limit(FAILURES_SHOWN_MAX)
                .forEach(level -> issues.add(starvedLevelIssue(level)));
        blockingTransactions().forEach(blocking -> issues.add(blockingTransactionIssue(blocking)));
        // List a pause and an open transaction first, because they explain the other issues.
        issues.sort(Comparator.comparing((HealthIssue issue) -> issue.kind() != HealthIssueKind.PAUSED)
                .thenComparing(issue -> issue.kind() != HealthIssueKind.BLOCKING_TRANSACTION)
                .thenComparing(HealthIssue::kind));
        return issues;
    }

    private <T> Stream<T> itemsOfGroupDescription(Function<DescribeGroupResponse, List<T>> list) {
        return measurements.description().map(list).orElse(List.of()).stream();
    }

    /** Returns details of retried messages, except for topics in backoff, which get their own issue. */
    private <T> Stream<T> excludeTopicsInBackoff(
            Function<DescribeGroupResponse, List<T>> list, Function<T, String> topic) {
        return itemsOfGroupDescription(list)
                .filter(each -> !stats.backoffByTopic().containsKey(topic.apply(each)));
    }

    private HealthIssue backoffIssue(String topic, AggregatedGroupStats.FailureBackoff backoff) {
        String since = backoff.since().truncatedTo(ChronoUnit.SECONDS).toString();
        String failure = itemsOfGroupDescription(DescribeGroupResponse::getFailuresList)
                .filter(counted -> counted.getTopic().equals(topic))
                .map(counted -> counted.getFailure())
                .findFirst()
                .orElse("");
        return issue(
                HealthIssueKind.ALL_FAIL,
                "All deliveries from " + topic + " have failed since " + since
                        + (backoff.lastDeliveryNacked() ? "" : ": not acknowledged in time")
                        + ". The broker delivers one message every 10 s until a delivery succeeds."
                        + " No messages are lost within the retention period."
                        + (failure.isEmpty() ? "" : " Most frequent error: " + failure),
                "Check the dependencies of the application, such as a database or another service."
                        + (backoff.lastDeliveryNacked()
                                ? ""
                                : " Also check whether processing exceeds the invisible duration.")
                        + " If the messages themselves are bad, move each to the dead-letter queue with"
                        + " 'argosy dlq move', or turn off the backoff with"
                        + " 'argosy group alter --if-all-fail continue " + quoteTrailingShellArgs(measurements.name())
                        + "'."
                        + " If the outage may outlast the retention period, extend it:"
                        + " argosy topic alter --retention DURATION " + quoteTrailingShellArgs(topic),
                issueDetails()
                        .put("topic", topic)
                        .put("since", since)
                        .put("refused", backoff.lastDeliveryNacked())
                        .put("failure", failure));
    }

    private Optional<HealthIssue> issueForHealthState() {
        return switch (measurements.healthState()) {
            case UNKNOWN, KEEPS, NO_OFFSET, ALL_FAIL, REFUSED_FILTER, CONFLICT, FAILING, ABSENT_FILTER, LEFT_TOPIC ->
                Optional.empty();
            case PAUSED -> stats.pause().map(this::pausedIssue);
            case NO_CONSUMER -> Optional.of(noConsumerIssue());
            case GROWS -> Optional.of(growingLagIssue());
            case STANDS -> Optional.of(stalledIssue());
            case SHRINKS -> Optional.of(shrinkingLagIssue());
            case LATE -> Optional.of(laggingIssue());
        };
    }

    private HealthIssue issue(HealthIssueKind kind, String description, String next, ObjectNode details) {
        return new HealthIssue(kind, measurements.name(), description, next, details);
    }

    /** Builds a health issue whose description starts with the consumer group's lag. */
    private HealthIssue lagIssue(HealthIssueKind kind, String description, String next, ObjectNode details) {
        Backlog backlog = stats.subscribedBacklog();
        String text = "The lag is " + formatCount(backlog.lag(), "message") + ", and the oldest is "
                + formatTimeSpan(backlog.oldestAgeSeconds()) + " old."
                + (description.isEmpty() ? "" : " " + description);
        details.put("lag", backlog.lag()).put("lagSeconds", backlog.oldestAgeSeconds());
        return measurements
                .consumerHoldingMostBacklog()
                .map(holder -> issue(
                        kind,
                        text + " Consumer " + holder.clientId() + " holds " + formatCount(holder.messages(), "message")
                                + ", which other consumers cannot receive.",
                        "Lower that consumer's prefetch limit and restart it (Argosy Java client: cache; RocketMQ:"
                                + " setMaxCacheMessageCount). " + next,
                        details.put("holder", holder.clientId()).put("held", holder.messages())))
                .or(() -> measurements
                        .unheldBacklog()
                        .map(unheld -> issue(
                                kind,
                                text + " The lag includes " + formatCount(unheld, "delivered message")
                                        + " that no consumer holds.",
                                "Such messages usually wait for a retry, or for space in the dead-letter queue."
                                        + " To check the space: argosy topic list --sort stored",
                                details.put("unheld", unheld))))
                .orElseGet(() -> issue(kind, text, next, details));
    }

    private HealthIssue pausedIssue(PausedGroup pause) {
        String until = Instant.ofEpochMilli(pause.getUntilMillis()).toString();
        return issue(
                HealthIssueKind.PAUSED,
                "The consumer group is paused until " + until
                        + (pause.getReason().isEmpty() ? "." : ": " + pause.getReason() + "."),
                "To resume now: argosy group resume " + quoteTrailingShellArgs(measurements.name()),
                issueDetails().put("until", until).put("reason", pause.getReason()));
    }

    private HealthIssue noConsumerIssue() {
        ObjectNode details = issueDetails();
        String left = "";
        if (!measurements.disconnectedConsumers().isEmpty()) {
            DisconnectedConsumer last = measurements.disconnectedConsumers().get(0);
            details.put("client", last.clientId())
                    .put("at", last.disconnectedAt().toString());
            left = " The last consumer, " + last.clientId() + ", disconnected at " + formatDisconnectTime(last) + ".";
        }
        return lagIssue(
                HealthIssueKind.NO_CONSUMER,
                "No consumer is connected." + left,
                "Start a consumer. If the consumer group is no longer needed, delete it: argosy group delete "
                        + quoteTrailingShellArgs(measurements.name()),
                details);
    }

    private ObjectNode rateDetails() {
        return issueDetails()
                .put("taking", measurements.consumeRate().orElse(0))
                .put("arriving", measurements.arrivalRate().orElse(0));
    }

    private HealthIssue growingLagIssue() {
        // Count only consumers that timed out. Those that closed normally were usually replaced in a deployment.
        List<DisconnectedConsumer> lost = measurements.disconnectedConsumers().stream()
                .filter(DisconnectedConsumer::timedOut)
                .toList();
        ObjectNode details = rateDetails().put("clients", stats.clientCount()).put("left", lost.size());
        String rates = formatCount(stats.clientCount(), "consumer")
                + (stats.clientCount() == 1 ? " acknowledges " : " acknowledge ")
                + formatMessageRate(measurements.consumeRate().orElse(0)) + ", and producers send "
                + formatRate(measurements.arrivalRate().orElse(0)) + " per second.";
        if (lost.isEmpty()) {
            return lagIssue(
                    HealthIssueKind.GROWS,
                    "The lag is growing: " + rates,
                    "Add consumers, or speed up message processing.",
                    details);
        }
        DisconnectedConsumer last = lost.get(0);
        return lagIssue(
                HealthIssueKind.FEWER,
                formatCount(lost.size(), "consumer") + " timed out in the last hour, most recently at "
                        + formatDisconnectTime(last) + ". " + rates,
                "Find out why "
                        + lost.stream()
                                .limit(3)
                                .map(DisconnectedConsumer::clientId)
                                .collect(Collectors.joining(", ")) + " stopped, and restore the number of consumers.",
                details.put("at", last.disconnectedAt().toString()).put("client", last.clientId()));
    }

    private Stream<BlockingTransaction> blockingTransactions() {
        return itemsOfGroupDescription(DescribeGroupResponse::getBlockingTransactionsList)
                .filter(HeldBackFormat::isLasting);
    }

    private HealthIssue stalledIssue() {
        long inFlight = stats.subscribedBacklog().inFlight();
        boolean heldBack = blockingTransactions().findAny().isPresent();
        String idleAdvice = heldBack
                ? "They are waiting for an open Kafka transaction: argosy txn list"
                : "Check whether their filters match any messages in these topics, and whether a Kafka transaction is open: argosy txn list";
        return lagIssue(
                HealthIssueKind.STANDS,
                "Consumers are connected but are not acknowledging messages. They have "
                        + formatCount(inFlight, "message") + " in flight.",
                inFlight > 0 ? "Check the application logs." : idleAdvice,
                issueDetails()
                        .put("inFlight", inFlight)
                        .put("clients", stats.clientCount())
                        .put("heldBack", heldBack));
    }

    private HealthIssue shrinkingLagIssue() {
        double eta = measurements.secondsUntilCaughtUp().orElseThrow();
        double arriving = measurements.arrivalRate().orElseThrow();
        return lagIssue(
                HealthIssueKind.SHRINKS,
                "The consumer group will catch up in " + formatTimeSpan(eta) + ": it acknowledges "
                        + formatMessageRate(measurements.consumeRate().orElseThrow()) + ", and "
                        + (arriving == 0
                                ? "no new messages are arriving."
                                : "producers send " + formatRate(arriving) + " per second."),
                "To catch up sooner, add consumers or speed up message processing.",
                rateDetails().put("etaSeconds", eta));
    }

    private HealthIssue laggingIssue() {
        if (measurements.consumeRate().isEmpty()) {
            return lagIssue(
                    HealthIssueKind.LATE,
                    "",
                    "To measure the consumption rate: argosy group explain "
                            + quoteTrailingShellArgs(measurements.name()),
                    issueDetails().putNull("taking").put("seconds", 0));
        }
        double taking = measurements.consumeRate().getAsDouble();
        long seconds = Math.round(measurements.measuredSeconds());
        ObjectNode details = issueDetails().put("taking", taking).put("seconds", seconds);
        if (taking > 0) {
            return lagIssue(
                    HealthIssueKind.STAYS,
                    "The lag is not shrinking: consumers only match the produce rate of " + formatMessageRate(taking)
                            + ".",
                    "Add consumers until the consumer group has caught up.",
                    details);
        }
        return lagIssue(
                HealthIssueKind.LATE,
                "No message was acknowledged during the " + seconds + " s measurement.",
                "Each message may take long to process. To measure for longer: argosy group explain --for 1m "
                        + quoteTrailingShellArgs(measurements.name()),
                details);
    }

    private HealthIssue abandonedTopicIssue(String topic, Backlog unread) {
        return issue(
                HealthIssueKind.LEFT_TOPIC,
                "No consumer subscribes to " + topic + " any longer. The lag on that topic is "
                        + formatCount(unread.lag(), "message") + ".",
                "Start a consumer for the topic, or remove the offsets for it: argosy group forget "
                        + quoteTrailingShellArgs(measurements.name(), topic),
                issueDetails().put("topic", topic).put("messages", unread.lag()));
    }

    private HealthIssue expiredBacklogIssue(ExpiredCount count) {
        return issue(
                HealthIssueKind.EXPIRED_BACKLOG,
                "The lag on " + count.getTopic() + " includes " + (count.getMoreWaiting() ? "at least " : "")
                        + formatCount(count.getWaiting(), "expired message") + ", which will not be delivered.",
                "Expired messages are removed when a consumer reaches them. They are dead-lettered, unless the"
                        + " consumer group discards them: argosy group alter --if-expired discard "
                        + quoteTrailingShellArgs(measurements.name()),
                issueDetails()
                        .put("topic", count.getTopic())
                        .put("messages", count.getWaiting())
                        .put("more", count.getMoreWaiting()));
    }

    private HealthIssue blockingTransactionIssue(BlockingTransaction blocking) {
        KafkaTransaction open = blocking.getTransaction();
        String id = open.getTransactionalId();
        return issue(
                HealthIssueKind.BLOCKING_TRANSACTION,
                HeldBackFormat.describe(blocking),
                "Wait, or restart its producer. Flink commits only at checkpoints."
                        + (id.isEmpty()
                                ? ""
                                : " To discard its records permanently: argosy txn abort --begin-index "
                                        + open.getBeginIndex() + " "
                                        + ControlCharEscaper.escape(quoteTrailingShellArgs(id))),
                HeldBackFormat.FIELDS.json(blocking));
    }

    private HealthIssue starvedLevelIssue(StarvedLevel starved) {
        return issue(
                HealthIssueKind.STARVED_LEVEL,
                "Priority level " + starved.level() + " of " + starved.topic()
                        + " is starved by higher levels. Its lag is " + formatCount(starved.lag(), "message")
                        + ", and the oldest is " + formatTimeSpan(starved.oldestAgeSeconds()) + " old.",
                "Waiting messages can expire or be deleted by retention. Add consumers, or lower the priority factor:"
                        + " argosy group alter --priority-factor PERCENT "
                        + quoteTrailingShellArgs(measurements.name()),
                issueDetails()
                        .put("topic", starved.topic())
                        .put("priorityLevel", starved.level())
                        .put("lag", starved.lag())
                        .put("lagSeconds", starved.oldestAgeSeconds()));
    }

    private HealthIssue rejectedFilterIssue(RefusedFilter filter) {
        return issue(
                HealthIssueKind.REFUSED_FILTER,
                "Client " + filter.getClientId() + " receives no messages from " + filter.getTopic()
                        + ", because its filter was rejected: " + filter.getExpression(),
                filter.getReason(),
                issueDetails()
                        .put("client", filter.getClientId())
                        .put("topic", filter.getTopic())
                        .put("expression", filter.getExpression()));
    }

    private Optional<HealthIssue> wildcardIssue(String topic, String tagExpression) {
        return TagWildcards.firstIn(tagExpression)
                .map(tag -> issue(
                        HealthIssueKind.WILDCARD_TAG,
                        "A tag filter of " + topic + " contains " + tag + ", which matches only that exact tag."
                                + " Messages that match no filter are skipped.",
                        "For a pattern, use the SQL filter " + TagWildcards.suggestedFilter(tag)
                                + ". To receive skipped messages, rewind with 'argosy group seek'."
                                + " If no consumer uses the tag any more, remove it with 'argosy group drop-filter'.",
                        issueDetails()
                                .put("topic", topic)
                                .put("tag", tag)
                                .put("expression", TagWildcards.suggestedFilter(tag))));
    }

    private HealthIssue pendingRetriesIssue(RetryBacklog retries) {
        String topic = ResourceNames.RETRY_PREFIX + measurements.name();
        return issue(
                HealthIssueKind.PENDING_RETRIES,
                formatCount(retries.messages(), "message") + " failed on remoting consumers and "
                        + (retries.messages() == 1 ? "is" : "are") + " waiting for a retry ("
                        + formatNumber(retries.dueCount())
                        + " due now).",
                "Check the application logs. Only remoting push consumers receive these retries."
                        + " To list the retries that are not due yet: argosy timer list "
                        + quoteTrailingShellArgs(topic),
                issueDetails()
                        .put("topic", topic)
                        .put("messages", retries.messages())
                        .put("due", retries.dueCount()));
    }

    private HealthIssue failureReasonIssue(GroupFailure counted) {
        long messages = counted.getMessages();
        boolean more = counted.getMore();
        return issue(
                HealthIssueKind.FAILURE,
                (more ? formatNumber(messages) + " or more messages" : formatCount(messages, "message")) + " of "
                        + counted.getTopic() + " failed with " + counted.getFailure(),
                "Fix the cause. After its last delivery attempt, a message moves to the dead-letter queue.",
                issueDetails()
                        .put("topic", counted.getTopic())
                        .put("failure", counted.getFailure())
                        .put("messages", messages)
                        .put("more", more));
    }

    /** Builds the issue for messages that are being retried, if only their number is known. */
    private HealthIssue failingMessagesIssue(String topic, long messages) {
        return issue(
                HealthIssueKind.FAILING,
                formatCount(messages, "message") + " of " + topic
                        + (messages == 1 ? " has failed and is" : " have failed and are") + " being retried.",
                "To see the messages and their errors: argosy group explain "
                        + quoteTrailingShellArgs(measurements.name()),
                issueDetails().put("topic", topic).put("messages", messages));
    }

    private HealthIssue failingMessagesIssue(FailingMessage message) {
        String key = message.getKeysList().stream().findFirst().orElse("");
        return issue(
                HealthIssueKind.FAILING,
                (key.isEmpty() ? "A message" : "Message " + key) + " of " + message.getTopic() + " failed "
                        + formatCount(message.getAttempts(), "time") + ": queue " + message.getQueueId() + ", offset "
                        + message.getOffset() + ".",
                (message.getMessageGroup().isEmpty()
                                ? "On a FIFO topic, this message blocks its message group."
                                : "This message blocks message group " + message.getMessageGroup() + ".")
                        + " If other messages succeed and this"
                        + " one never will, move it to the dead-letter queue: argosy dlq move "
                        + quoteTrailingShellArgs(
                                measurements.name(),
                                message.getTopic(),
                                Integer.toString(message.getQueueId()),
                                Long.toString(message.getOffset())),
                issueDetails()
                        .put("topic", message.getTopic())
                        .put("queueId", message.getQueueId())
                        .put("offset", message.getOffset())
                        .put("key", key)
                        .put("messageGroup", message.getMessageGroup())
                        .put("messageId", message.getMessageId())
                        .put("attempts", message.getAttempts())
                        .put("until", nextAttemptTime(message)));
    }

    /**
     * Builds the health issue for messages that are waiting because only offline consumers have a filter that matches
     * them. Used when the topic's total backlog is known, but not how much of it matches that filter.
     */
    private HealthIssue offlineFilterIssue(String topic, long messages) {
        return issue(
                HealthIssueKind.ABSENT_FILTER,
                "A filter of " + topic + " has no connected consumer, which may be why "
                        + formatCount(messages, "message") + (messages == 1 ? " is" : " are") + " waiting.",
                "To count the messages that match the filter: argosy group explain "
                        + quoteTrailingShellArgs(measurements.name()),
                issueDetails().put("topic", topic).put("messages", messages));
    }

    private HealthIssue offlineFilterIssue(AbsentFilter filter) {
        return issue(
                HealthIssueKind.ABSENT_FILTER,
                formatCount(filter.getMessages(), "message") + " of " + filter.getTopic()
                        + (filter.getMessages() == 1 ? " matches" : " match")
                        + " a filter that no connected consumer uses: " + filter.getExpression(),
                "Start a consumer with this filter, or drop the filter: argosy group drop-filter "
                        + quoteTrailingShellArgs(measurements.name(), filter.getTopic(), filter.getExpression()),
                issueDetails()
                        .put("topic", filter.getTopic())
                        .put("expression", filter.getExpression())
                        .put("messages", filter.getMessages()));
    }

    private static HealthIssue deadLetterIssue(DeadLetterTotals deadLetters) {
        long again = deadLetters.failedAfterRedriveCount();
        String wait = formatCount(deadLetters.pendingOrZero(), "dead-letter message")
                + (deadLetters.pendingOrZero() == 1 ? " is pending." : " are pending.");
        String reasons = "Run 'argosy dlq reasons " + quoteTrailingShellArgs(deadLetters.group())
                + "' to see the errors. After you fix the cause:" + " argosy dlq redrive --only-this-group "
                + quoteTrailingShellArgs(deadLetters.group());
        ObjectNode details = issueDetails().put("messages", deadLetters.pendingOrZero());
        if (again == 0) {
            return new HealthIssue(HealthIssueKind.LETTERS, deadLetters.group(), wait, reasons, details);
        }
        return new HealthIssue(
                HealthIssueKind.LETTERS_AGAIN,
                deadLetters.group(),
                wait + (deadLetters.failedAfterRedriveIsLowerBound() ? " At least " : " ") + formatNumber(again)
                        + " failed again after a redrive.",
                reasons,
                details.put("failedAgain", again).put("moreFailedAgain", deadLetters.failedAfterRedriveIsLowerBound()));
    }

    /** Extends a dead-letter issue if messages have expired, because they have no error to fix. */
    private HealthIssue withExpiryAdvice(HealthIssue deadLetters) {
        long expired = itemsOfGroupDescription(DescribeGroupResponse::getExpiredList)
                .mapToLong(ExpiredCount::getDeadLettered)
                .sum();
        if (expired == 0) {
            return deadLetters;
        }
        return issue(
                deadLetters.kind(),
                deadLetters.description() + " So far, expiry has dead-lettered " + formatCount(expired, "message")
                        + ".",
                "Expiry (ttl-expired) is not a consumer error, and a redrive also delivers the stale messages."
                        + " A new or rewound consumer group dead-letters the topic's expired history; to avoid that, set"
                        + " --if-expired discard. If messages keep expiring, add consumers or raise the time to live."
                        + " Other messages may have failed. "
                        + deadLetters.suggestedFix(),
                deadLetters.details().put("expired", expired));
    }

    private static ObjectNode issueDetails() {
        return JsonDocuments.newObject();
    }

    private static String formatDisconnectTime(DisconnectedConsumer left) {
        return left.disconnectedAt().truncatedTo(ChronoUnit.SECONDS).toString();
    }

    public static String nextAttemptTime(FailingMessage message) {
        return message.getUntilMillis() == 0
                ? "now"
                : Instant.ofEpochMilli(message.getUntilMillis()).toString();
    }
}
