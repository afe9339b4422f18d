package io.argosy.admin.health;

import static io.argosy.admin.format.TextFormatting.count;
import static io.argosy.admin.format.TextFormatting.last;
import static io.argosy.admin.format.TextFormatting.number;
import static io.argosy.admin.format.TextFormatting.pace;
import static io.argosy.admin.format.TextFormatting.rate;
import static io.argosy.admin.format.TextFormatting.span;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.health.AggregatedGroupStats.Backlog;
import io.argosy.admin.health.GroupMeasurements.DisconnectedConsumer;
import io.argosy.proto.v1.AbsentFilter;
import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.FailingMessage;
import io.argosy.proto.v1.GroupFailure;
import io.argosy.proto.v1.PausedGroup;
import io.argosy.proto.v1.RefusedFilter;
import io.argosy.wire.name.ResourceNames;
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

    private static final int FAILING_MAX = 3;

    private final GroupMeasurements facts;
    private final AggregatedGroupStats seen;

    private ConsumerGroupHealthRules(GroupMeasurements facts) {
        this.facts = facts;
        this.seen = facts.seen();
    }

    /** Returns the issues of all given consumer groups and dead-letter queues, largest backlog first. */
    public static List<HealthIssue> of(List<GroupMeasurements> groups, List<DeadLetterTotals> letters) {
        return Stream.concat(
                        groups.stream()
                                .sorted(Comparator.comparingLong(GroupMeasurements::lag)
                                        .reversed())
                                .flatMap(facts -> new ConsumerGroupHealthRules(facts).all().stream()),
                        letters.stream()
                                .filter(each -> each.known() > 0)
                                .sorted(Comparator.comparingLong(DeadLetterTotals::known)
                                        .reversed())
                                .map(ConsumerGroupHealthRules::letters))
                .toList();
    }

    /**
     * Returns the issues of one consumer group, most severe first, or a single entry that says that it keeps up.
     *
     * @param letters the dead-letter counts, which may include other consumer groups
     * @param ofCluster the cluster's issues; only those whose {@code group} field names this consumer group are used
     */
    public static List<HealthIssue> explain(
            GroupMeasurements facts, List<DeadLetterTotals> letters, List<HealthIssue> ofCluster) {
        ConsumerGroupHealthRules rules = new ConsumerGroupHealthRules(facts);
        List<HealthIssue> all = rules.all();
        ofCluster.stream()
                .filter(issue -> issue.figures().path("group").asText().equals(facts.name()))
                .forEach(all::add);
        var own = letters.stream().filter(each -> each.group().equals(facts.name()));
        all.addAll(of(List.of(), own.toList()));
        return all.isEmpty()
                ? List.of(rules.issue(HealthIssueKind.KEEPS, "The consumer group is keeping up.", "", figures()))
                : all;
    }

    private List<HealthIssue> all() {
        List<HealthIssue> issues = new ArrayList<>();
        ofState().ifPresent(issues::add);
        seen.allFail().forEach((topic, waits) -> issues.add(allFail(topic, waits)));
        // Also take rejected filters from the consumer group's description, because older brokers omit them from its
        // statistics.
        Stream.concat(seen.refusedFilters().stream(), described(DescribeGroupResponse::getRefusedFiltersList))
                .map(this::rejected)
                .distinct()
                .forEach(issues::add);
        seen.conflicts()
                .forEach(conflict ->
                        ConsumerConflictIssues.of(facts.name(), conflict).ifPresent(issues::add));
        retrying(DescribeGroupResponse::getFailuresList, GroupFailure::getTopic)
                .limit(FAILING_MAX)
                .forEach(counted -> issues.add(failure(counted)));
        retrying(DescribeGroupResponse::getFailingList, FailingMessage::getTopic)
                .limit(FAILING_MAX)
                .forEach(message -> issues.add(failing(message)));
        if (facts.described().stream().allMatch(group -> group.getFailuresCount() + group.getFailingCount() == 0)) {
            seen.failing().forEach((topic, messages) -> issues.add(failing(topic, messages)));
        }
        seen.retries()
                .filter(RetryBacklog::hasMessages)
                .map(this::pendingRetries)
                .ifPresent(issues::add);
        described(DescribeGroupResponse::getAbsentFiltersList)
                .filter(filter -> filter.getMessages() > 0 || filter.getMore())
                .forEach(filter -> issues.add(absent(filter)));
        if (facts.described().isEmpty()) {
            seen.withoutFilter().forEach((topic, messages) -> issues.add(absent(topic, messages)));
        }
        seen.leftTopics().forEach((topic, unread) -> issues.add(leftTopic(topic, unread)));
        // List a pause first, because it explains the other issues.
        issues.sort(Comparator.comparing((HealthIssue issue) -> issue.kind() != HealthIssueKind.PAUSED)
                .thenComparing(HealthIssue::kind));
        return issues;
    }

    private <T> Stream<T> described(Function<DescribeGroupResponse, List<T>> list) {
        return facts.described().map(list).orElse(List.of()).stream();
    }

    /**
     * Extracts a list about messages that are being retried from the consumer group's description; {@code list} selects
     * which list. Leaves out the topics in which every delivery fails, because such a topic gets one health issue of
     * its own.
     */
    private <T> Stream<T> retrying(Function<DescribeGroupResponse, List<T>> list, Function<T, String> topic) {
        return described(list).filter(each -> !seen.allFail().containsKey(topic.apply(each)));
    }

    private HealthIssue allFail(String topic, AggregatedGroupStats.FailureBackoff waits) {
        String since = waits.since().truncatedTo(ChronoUnit.SECONDS).toString();
        String failure = described(DescribeGroupResponse::getFailuresList)
                .filter(counted -> counted.getTopic().equals(topic))
                .map(counted -> counted.getFailure())
                .findFirst()
                .orElse("");
        return issue(
                HealthIssueKind.ALL_FAIL,
                "All deliveries from " + topic + " have failed since " + since
                        + (waits.refused() ? "" : ": not acknowledged in time")
                        + ". The broker delivers one message every 10 s until a delivery succeeds."
                        + " No messages are lost within the retention period."
                        + (failure.isEmpty() ? "" : " Most frequent error: " + failure),
                "Check the dependencies of the application, such as a database or another service."
                        + (waits.refused() ? "" : " Also check whether processing exceeds the invisible duration.")
                        + " If the messages themselves are bad, move each to the dead-letter queue with"
                        + " 'argosy dlq move', or turn off the backoff with"
                        + " 'argosy group alter --if-all-fail continue " + last(facts.name()) + "'."
                        + " If the outage may outlast the retention period, extend it:"
                        + " argosy topic alter --retention DURATION " + last(topic),
                figures()
                        .put("topic", topic)
                        .put("since", since)
                        .put("refused", waits.refused())
                        .put("failure", failure));
    }

    private Optional<HealthIssue> ofState() {
        return switch (facts.state()) {
            case UNKNOWN, KEEPS, ALL_FAIL, REFUSED_FILTER, CONFLICT, FAILING, ABSENT_FILTER, LEFT_TOPIC ->
                Optional.empty();
            case PAUSED -> seen.pause().map(this::paused);
            case NO_CONSUMER -> Optional.of(noConsumer());
            case GROWS -> Optional.of(grows());
            case STANDS -> Optional.of(stalled());
            case SHRINKS -> Optional.of(shrinks());
            case LATE -> Optional.of(late());
        };
    }

    private HealthIssue issue(HealthIssueKind kind, String what, String next, ObjectNode figures) {
        return new HealthIssue(kind, facts.name(), what, next, figures);
    }

    /** Builds a health issue whose description starts with the consumer group's lag. */
    private HealthIssue behind(HealthIssueKind kind, String what, String next, ObjectNode figures) {
        Backlog wanted = seen.wanted();
        String text = "The lag is " + count(wanted.lag(), "message") + ", and the oldest is " + span(wanted.seconds())
                + " old." + (what.isEmpty() ? "" : " " + what);
        figures.put("lag", wanted.lag()).put("lagSeconds", wanted.seconds());
        return facts.backlogHolder()
                .map(holder -> issue(
                        kind,
                        text + " Consumer " + holder.clientId() + " holds " + count(holder.messages(), "message")
                                + ", which other consumers cannot receive.",
                        "Lower that consumer's prefetch limit and restart it (Argosy Java client: cache; RocketMQ:"
                                + " setMaxCacheMessageCount). " + next,
                        figures.put("holder", holder.clientId()).put("held", holder.messages())))
                .orElseGet(() -> issue(kind, text, next, figures));
    }

    private HealthIssue paused(PausedGroup pause) {
        String until = Instant.ofEpochMilli(pause.getUntilMillis()).toString();
        return issue(
                HealthIssueKind.PAUSED,
                "The consumer group is paused until " + until
                        + (pause.getReason().isEmpty() ? "." : ": " + pause.getReason() + "."),
                "To resume now: argosy group resume " + last(facts.name()),
                figures().put("until", until).put("reason", pause.getReason()));
    }

    private HealthIssue noConsumer() {
        ObjectNode figures = figures();
        String left = "";
        if (!facts.left().isEmpty()) {
            DisconnectedConsumer last = facts.left().get(0);
            figures.put("client", last.clientId()).put("at", last.at().toString());
            left = " The last consumer, " + last.clientId() + ", disconnected at " + time(last) + ".";
        }
        return behind(
                HealthIssueKind.NO_CONSUMER,
                "No consumer is connected." + left,
                "Start a consumer. If the consumer group is no longer needed, delete it: argosy group delete "
                        + last(facts.name()),
                figures);
    }

    private ObjectNode rates() {
        return figures()
                .put("taking", facts.taking().orElse(0))
                .put("arriving", facts.arriving().orElse(0));
    }

    private HealthIssue grows() {
        // Count only consumers that timed out. Those that closed normally were usually replaced in a deployment.
        List<DisconnectedConsumer> lost =
                facts.left().stream().filter(DisconnectedConsumer::silent).toList();
        ObjectNode figures = rates().put("clients", seen.clients()).put("left", lost.size());
        String rates = count(seen.clients(), "consumer") + (seen.clients() == 1 ? " acknowledges " : " acknowledge ")
                + pace(facts.taking().orElse(0)) + ", and producers send "
                + rate(facts.arriving().orElse(0)) + " per second.";
        if (lost.isEmpty()) {
            return behind(
                    HealthIssueKind.GROWS,
                    "The lag is growing: " + rates,
                    "Add consumers, or speed up message processing.",
                    figures);
        }
        DisconnectedConsumer last = lost.get(0);
        return behind(
                HealthIssueKind.FEWER,
                count(lost.size(), "consumer") + " timed out in the last hour, most recently at " + time(last) + ". "
                        + rates,
                "Find out why "
                        + lost.stream()
                                .limit(3)
                                .map(DisconnectedConsumer::clientId)
                                .collect(Collectors.joining(", ")) + " stopped, and restore the number of consumers.",
                figures.put("at", last.at().toString()).put("client", last.clientId()));
    }

    private HealthIssue stalled() {
        long inFlight = seen.wanted().inFlight();
        return behind(
                HealthIssueKind.STANDS,
                "Consumers are connected but are not acknowledging messages. They have " + count(inFlight, "message")
                        + " in flight.",
                inFlight > 0
                        ? "Check the application logs."
                        : "Check whether their filters match any messages in these topics.",
                figures().put("inFlight", inFlight).put("clients", seen.clients()));
    }

    private HealthIssue shrinks() {
        double eta = facts.etaSeconds().orElseThrow();
        double arriving = facts.arriving().orElseThrow();
        return behind(
                HealthIssueKind.SHRINKS,
                "The consumer group will catch up in " + span(eta) + ": it acknowledges "
                        + pace(facts.taking().orElseThrow()) + ", and "
                        + (arriving == 0
                                ? "no new messages are arriving."
                                : "producers send " + rate(arriving) + " per second."),
                "To catch up sooner, add consumers or speed up message processing.",
                rates().put("etaSeconds", eta));
    }

    private HealthIssue late() {
        if (facts.taking().isEmpty()) {
            return behind(
                    HealthIssueKind.LATE,
                    "",
                    "To measure the consumption rate: argosy group explain " + last(facts.name()),
                    figures().putNull("taking").put("seconds", 0));
        }
        double taking = facts.taking().getAsDouble();
        long seconds = Math.round(facts.measuredSeconds());
        ObjectNode figures = figures().put("taking", taking).put("seconds", seconds);
        if (taking > 0) {
            return behind(
                    HealthIssueKind.STAYS,
                    "The lag is not shrinking: consumers only match the produce rate of " + pace(taking) + ".",
                    "Add consumers until the consumer group has caught up.",
                    figures);
        }
        return behind(
                HealthIssueKind.LATE,
                "No message was acknowledged during the " + seconds + " s measurement.",
                "Each message may take long to process. To measure for longer: argosy group explain --for 1m "
                        + last(facts.name()),
                figures);
    }

    private HealthIssue leftTopic(String topic, Backlog unread) {
        return issue(
                HealthIssueKind.LEFT_TOPIC,
                "No consumer subscribes to " + topic + " any longer. The lag on that topic is "
                        + count(unread.lag(), "message") + ".",
                "Start a consumer for the topic, or remove the offsets for it: argosy group forget "
                        + last(facts.name(), topic),
                figures().put("topic", topic).put("messages", unread.lag()));
    }

    private HealthIssue rejected(RefusedFilter filter) {
        return issue(
                HealthIssueKind.REFUSED_FILTER,
                "Client " + filter.getClientId() + " receives no messages from " + filter.getTopic()
                        + ", because its filter was rejected: " + filter.getExpression(),
                filter.getReason(),
                figures()
                        .put("client", filter.getClientId())
                        .put("topic", filter.getTopic())
                        .put("expression", filter.getExpression()));
    }

    private HealthIssue pendingRetries(RetryBacklog retries) {
        String topic = ResourceNames.RETRY_PREFIX + facts.name();
        return issue(
                HealthIssueKind.PENDING_RETRIES,
                count(retries.messages(), "message") + " failed on remoting consumers and "
                        + (retries.messages() == 1 ? "is" : "are") + " waiting for a retry (" + number(retries.due())
                        + " due now).",
                "Check the application logs. Only remoting push consumers receive these retries."
                        + " To list the retries that are not due yet: argosy timer list " + last(topic),
                figures()
                        .put("topic", topic)
                        .put("messages", retries.messages())
                        .put("due", retries.due()));
    }

    private HealthIssue failure(GroupFailure counted) {
        long messages = counted.getMessages();
        boolean more = counted.getMore();
        return issue(
                HealthIssueKind.FAILURE,
                (more ? number(messages) + " or more messages" : count(messages, "message")) + " of "
                        + counted.getTopic() + " failed with " + counted.getFailure(),
                "Fix the cause. After its last delivery attempt, a message moves to the dead-letter queue.",
                figures()
                        .put("topic", counted.getTopic())
                        .put("failure", counted.getFailure())
                        .put("messages", messages)
                        .put("more", more));
    }

    /**
     * Builds the issue for messages that are being retried. Used when only their number is known, not which messages
     * they are.
     */
    private HealthIssue failing(String topic, long messages) {
        return issue(
                HealthIssueKind.FAILING,
                count(messages, "message") + " of " + topic
                        + (messages == 1 ? " has failed and is" : " have failed and are") + " being retried.",
                "To see the messages and their errors: argosy group explain " + last(facts.name()),
                figures().put("topic", topic).put("messages", messages));
    }

    private HealthIssue failing(FailingMessage message) {
        String key = message.getKeysList().stream().findFirst().orElse("");
        return issue(
                HealthIssueKind.FAILING,
                (key.isEmpty() ? "A message" : "Message " + key) + " of " + message.getTopic() + " failed "
                        + message.getAttempts()
                        + " times: queue " + message.getQueueId() + ", offset "
                        + message.getOffset() + ".",
                "On a FIFO topic, this message blocks its message group. If other messages succeed and this"
                        + " one never will, move it to the dead-letter queue: argosy dlq move "
                        + last(
                                facts.name(),
                                message.getTopic(),
                                Integer.toString(message.getQueueId()),
                                Long.toString(message.getOffset())),
                figures()
                        .put("topic", message.getTopic())
                        .put("queueId", message.getQueueId())
                        .put("offset", message.getOffset())
                        .put("key", key)
                        .put("messageId", message.getMessageId())
                        .put("attempts", message.getAttempts())
                        .put("until", until(message)));
    }

    /**
     * Builds the health issue for messages that are waiting because only offline consumers have a filter that matches
     * them. Used when the topic's total backlog is known, but not how much of it matches that filter.
     */
    private HealthIssue absent(String topic, long messages) {
        return issue(
                HealthIssueKind.ABSENT_FILTER,
                "A filter of " + topic + " has no connected consumer, which may be why " + count(messages, "message")
                        + (messages == 1 ? " is" : " are") + " waiting.",
                "To count the messages that match the filter: argosy group explain " + last(facts.name()),
                figures().put("topic", topic).put("messages", messages));
    }

    private HealthIssue absent(AbsentFilter filter) {
        return issue(
                HealthIssueKind.ABSENT_FILTER,
                count(filter.getMessages(), "message") + " of " + filter.getTopic()
                        + (filter.getMessages() == 1 ? " matches" : " match")
                        + " a filter that no connected consumer uses: " + filter.getExpression(),
                "Start a consumer with this filter, or drop the filter: argosy group drop-filter "
                        + last(facts.name(), filter.getTopic(), filter.getExpression()),
                figures()
                        .put("topic", filter.getTopic())
                        .put("expression", filter.getExpression())
                        .put("messages", filter.getMessages()));
    }

    private static HealthIssue letters(DeadLetterTotals letters) {
        long again = letters.failedAgain();
        String wait = count(letters.known(), "dead-letter message")
                + (letters.known() == 1 ? " is pending." : " are pending.");
        String reasons =
                "Run 'argosy dlq reasons " + last(letters.group()) + "' to see the errors. After you fix the cause:"
                        + " argosy dlq redrive --only-this-group " + last(letters.group());
        ObjectNode figures = figures().put("messages", letters.known());
        if (again == 0) {
            return new HealthIssue(HealthIssueKind.LETTERS, letters.group(), wait, reasons, figures);
        }
        return new HealthIssue(
                HealthIssueKind.LETTERS_AGAIN,
                letters.group(),
                wait + (letters.moreFailedAgain() ? " At least " : " ") + number(again)
                        + " failed again after a redrive.",
                reasons,
                figures.put("failedAgain", again).put("moreFailedAgain", letters.moreFailedAgain()));
    }

    private static ObjectNode figures() {
        return JsonDocuments.object();
    }

    private static String time(DisconnectedConsumer left) {
        return left.at().truncatedTo(ChronoUnit.SECONDS).toString();
    }

    /** Returns the time of the next delivery attempt. */
    public static String until(FailingMessage message) {
        return message.getUntilMillis() == 0
                ? "now"
                : Instant.ofEpochMilli(message.getUntilMillis()).toString();
    }
}
