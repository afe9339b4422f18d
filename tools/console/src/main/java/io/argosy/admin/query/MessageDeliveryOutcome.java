package io.argosy.admin.query;

import io.argosy.admin.format.OutputFields;
import io.argosy.admin.health.AggregatedGroupStats;
import io.argosy.proto.v1.ExplainMessageResponse;
import io.argosy.proto.v1.LifeEvent;
import io.argosy.proto.v1.MessageFate;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What happened to a message in one consumer group and topic. Each redrive from the dead-letter queue stores another
 * copy of the message with its own delivery state, and this record summarizes all copies.
 *
 * @param fate the delivery state of the most relevant copy, preferring one that is still being delivered
 * @param deadLetterCount how often the message was dead-lettered
 * @param failure the consumer's error text, if the last attempt failed
 * @param previouslyAcknowledged whether the consumer group acknowledged the message earlier, although its current state differs
 * @param willBeRedelivered whether the consumer group has received the message and will receive it again
 */
public record MessageDeliveryOutcome(
        MessageFate fate,
        long deadLetterCount,
        String failure,
        boolean previouslyAcknowledged,
        boolean willBeRedelivered) {

    private static final String UNREAD = "UNREAD";
    private static final String IN_FLIGHT = "IN_WORK";
    private static final String AWAITING_REDELIVERY = "COMES_AGAIN";
    private static final String DONE = "DONE";
    private static final String DEAD_LETTER = "DEAD_LETTER";

    public static final OutputFields<MessageDeliveryOutcome> FIELDS = new OutputFields<MessageDeliveryOutcome>()
            .json(MessageDeliveryOutcome::fate, MessageTraceFormat.DELIVERY_OUTCOME_FIELDS)
            .json("deadLetters", outcome -> Optional.of(outcome.deadLetterCount).filter(count -> count > 0))
            .jsonIfSet("failure", MessageDeliveryOutcome::failure)
            .json("wasDone", outcome -> Optional.of(true).filter(yes -> outcome.previouslyAcknowledged))
            .json("again", outcome -> Optional.of(true).filter(yes -> outcome.willBeRedelivered))
            .json("text", MessageDeliveryOutcome::describe);

    /** Returns the outcomes, ordered by consumer group and topic. */
    public static List<MessageDeliveryOutcome> of(ExplainMessageResponse history) {
        var byReader = AggregatedGroupStats.groupBy(
                history.getFatesList(),
                fate -> List.of(fate.getGroup(), fate.getPlace().getTopic()));
        return byReader.values().stream()
                .map(fates -> of(fates, history.getEventsList()))
                .toList();
    }

    private static MessageDeliveryOutcome of(List<MessageFate> fates, List<LifeEvent> events) {
        MessageFate first = fates.get(0);
        List<LifeEvent> steps = events.stream()
                .filter(event -> event.getGroup().equals(first.getGroup()))
                .toList();
        List<String> states = fates.stream().map(MessageFate::getState).toList();
        long deadLetters = states.stream().filter(DEAD_LETTER::equals).count();
        boolean deadLetterWaits = deadLetters
                > steps.stream()
                        .filter(step -> step.getWhat().equals("SENT_BACK"))
                        .count();
        MessageFate fate = newestInStates(fates, Set.of(IN_FLIGHT, AWAITING_REDELIVERY))
                .or(() -> newestInStates(fates, deadLetterWaits ? Set.of(DONE, DEAD_LETTER) : Set.of(DONE)))
                .or(() -> newestInStates(fates, Set.of(UNREAD)))
                .orElse(fates.get(fates.size() - 1));
        String failure = steps.stream()
                .filter(step -> step.getPlace().equals(fate.getPlace()))
                .reduce((older, newer) -> newer)
                .map(LifeEvent::getFailure)
                .orElse("");
        // Search the message's event history for an acknowledgement too, because an offset rewind erases it from the
        // current state.
        String topic = fate.getPlace().getTopic();
        boolean done = states.contains(DONE)
                || steps.stream()
                        .anyMatch(step -> step.getWhat().equals("ACKNOWLEDGED")
                                && step.getPlace().getTopic().equals(topic));
        boolean isOpen = fate.getState().equals(IN_FLIGHT) || fate.getState().equals(AWAITING_REDELIVERY);
        return new MessageDeliveryOutcome(
                fate,
                deadLetters,
                failure,
                done && !fate.getState().equals(DONE),
                states.contains(UNREAD) && !isOpen && (done || deadLetters > 0));
    }

    private static Optional<MessageFate> newestInStates(List<MessageFate> fates, Set<String> states) {
        return fates.stream().filter(fate -> states.contains(fate.getState())).reduce((older, newer) -> newer);
    }

    String topic() {
        return fate.getPlace().getTopic();
    }

    /** Describes the outcome in full, such as {@code moved to the dead-letter queue 3 times}. */
    public String describe() {
        boolean isDeadLetter = fate.getState().equals(DEAD_LETTER);
        String now = MessageTraceFormat.describe(fate);
        if (isDeadLetter && deadLetterCount > 1) {
            now = "moved to the dead-letter queue " + MessageTraceFormat.formatCount(deadLetterCount);
        } else if (willBeRedelivered && fate.getState().equals(UNREAD)) {
            now = "will be redelivered from " + MessageTraceFormat.formatLocation(fate.getPlace());
        }
        return now
                + detailSuffix()
                + (isDeadLetter || deadLetterCount == 0
                        ? ""
                        : "; it was dead-lettered " + MessageTraceFormat.formatCount(deadLetterCount));
    }

    /** Describes the outcome for a table cell, such as {@code billing: dead letter}. */
    public String summary() {
        String state = switch (fate.getState()) {
            case UNREAD -> willBeRedelivered ? "will be redelivered" : "not read yet";
            case IN_FLIGHT -> "in flight";
            case AWAITING_REDELIVERY ->
                fate.getAttempts() == 0
                        ? "will be redelivered"
                        : "failed " + MessageTraceFormat.formatCount(fate.getAttempts());
            case DONE -> "done";
            case "UNWANTED" -> "filtered out";
            case "PASSED_OVER" -> "skipped";
            case "EXPIRED" -> "expired and discarded";
            case "EXPIRED_PENDING" -> "expired";
            case DEAD_LETTER ->
                "dead letter" + (deadLetterCount == 1 ? "" : " " + MessageTraceFormat.formatCount(deadLetterCount));
            default -> fate.getState();
        };
        return fate.getGroup() + ": " + state + detailSuffix();
    }

    private String detailSuffix() {
        return MessageTraceFormat.failureSuffix(failure)
                + (willBeRedelivered && !fate.getState().equals(UNREAD) ? ", and will be redelivered" : "")
                + (previouslyAcknowledged ? ", was acknowledged before" : "");
    }
}
