package io.argosy.admin.query;

import io.argosy.admin.format.OutputFields;
import io.argosy.proto.v1.LifeEvent;
import io.argosy.proto.v1.MessageFate;
import io.argosy.proto.v1.MessagePlace;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Formats the events in a message's history, and its state in each consumer group, as text and JSON. */
public final class MessageTraceFormat {

    private static final OutputFields<MessagePlace> POSITION_FIELDS = new OutputFields<MessagePlace>()
            .json("topic", MessagePlace::getTopic)
            .json("queueId", MessagePlace::getQueueId)
            .json("queueOffset", place -> place.hasOffset() ? Optional.of(place.getOffset()) : Optional.empty());

    static final OutputFields<LifeEvent> EVENT_FIELDS = new OutputFields<LifeEvent>()
            .json("at", event -> formatTime(event.getMillis()))
            .json("what", LifeEvent::getWhat)
            .json("logIndex", LifeEvent::getLogIndex)
            .json("term", LifeEvent::getTerm)
            .json(LifeEvent::getPlace, POSITION_FIELDS)
            .json("to", event -> event.hasTo() ? Optional.of(POSITION_FIELDS.json(event.getTo())) : Optional.empty())
            .jsonIfSet("group", LifeEvent::getGroup)
            .jsonIfSet("client", LifeEvent::getClient)
            .jsonIfSet("reason", LifeEvent::getReason)
            .jsonIfSet("failure", LifeEvent::getFailure)
            .json("last", event -> Optional.of(true).filter(last -> event.getLast()))
            .json("attempt", event -> Optional.of(event.getAttempt()).filter(count -> count > 0))
            .jsonIfSet("until", event -> formatEndTime(event.getUntilMillis()))
            .json(
                    "majorityBy",
                    event -> event.hasCommittedMillis()
                            ? Optional.of(formatTime(event.getCommittedMillis()))
                            : Optional.empty())
            .json("text", MessageTraceFormat::describe);

    static final OutputFields<MessageFate> DELIVERY_OUTCOME_FIELDS = new OutputFields<MessageFate>()
            .json("name", MessageFate::getGroup)
            .json("state", MessageFate::getState)
            .json(MessageFate::getPlace, POSITION_FIELDS)
            .jsonIfSet("client", MessageFate::getClient)
            .json("attempts", fate -> Optional.of(fate.getAttempts()).filter(count -> count > 0))
            .jsonIfSet("until", fate -> formatEndTime(fate.getUntilMillis()))
            .json("last", fate -> Optional.of(true).filter(last -> fate.getLast()))
            .json("filters", fate -> Optional.of(fate.getFiltersList()).filter(filters -> !filters.isEmpty()))
            .json("text", MessageTraceFormat::describe);

    public static final String PARKED_TRANSACTION_TEXT = "its transaction is parked";

    /** The advice for resolving a transaction that has been open too long (parked). */
    public static final String RESOLVE_HINT =
            "commit it or roll it back; 'argosy txn list --parked' lists the transaction";

    /** The age at which brokers report an open transaction as parked, which means open too long. */
    public static final Duration TRANSACTION_PARKED_AFTER = Duration.ofSeconds(456);

    private MessageTraceFormat() {}

    public static String formatTime(long millis) {
        return Instant.ofEpochMilli(millis).toString();
    }

    private static String formatEndTime(long millis) {
        return millis == 0 ? "" : formatTime(millis);
    }

    /** Returns whether a transaction that was opened at the given time is parked, by this machine's clock. */
    public static boolean isParkedTransaction(Instant stored) {
        return Duration.between(stored, Instant.now()).toMillis() > TRANSACTION_PARKED_AFTER.toMillis();
    }

    static String formatCount(long count) {
        return count + (count == 1 ? " time" : " times");
    }

    /** Formats a consumer's failure text as a parenthesized suffix. */
    static String failureSuffix(String failure) {
        return failure.isEmpty() ? "" : " (" + failure + ")";
    }

    public static String formatLocation(MessagePlace place) {
        return place.getTopic()
                + (place.hasOffset() ? " (queue " + place.getQueueId() + ", offset " + place.getOffset() + ")" : "");
    }

    public static String describe(LifeEvent event) {
        String group = event.getGroup();
        String until = formatEndTime(event.getUntilMillis());
        // Every event in a message's history comes from the committed Raft log. So the text can always say "replicated
        // to a majority", even if the commit time is unknown.
        String safe = "; replicated to a majority"
                + (event.hasCommittedMillis() ? " by " + formatTime(event.getCommittedMillis()) : "");
        String stored = "stored in " + formatLocation(event.getPlace())
                + (event.getReason().equals("COMPACTED") ? ", and later removed by compaction" : "");
        return switch (event.getWhat()) {
            case "STORED" -> stored + safe;
            case "SENT_AGAIN" -> "retried by its producer and deduplicated";
            case "WAITS_FOR_TIME" -> "scheduled for delivery at " + until + safe;
            case "WAITS_FOR_COMMIT" -> "waiting for its transaction to commit" + safe;
            case "CAME_DUE" -> "delivery time reached: " + stored;
            case "COMMITTED" -> "its transaction was committed: " + stored;
            case "WITHDRAWN" -> "recalled, or its transaction was rolled back: it is not delivered";
            case "TAKEN" ->
                group + ": delivered to " + event.getClient() + ", attempt " + event.getAttempt() + ", lease until "
                        + until;
            case "EXTENDED" -> group + ": " + event.getClient() + " extended the lease until " + until;
            case "RETURNED" -> group + ": " + describeNack(event) + failureSuffix(event.getFailure());
            case "ACKNOWLEDGED" -> group + ": acknowledged";
            case "DEAD_LETTER" ->
                group + ": moved to the dead-letter queue, " + event.getReason() + failureSuffix(event.getFailure());
            case "SENT_BACK" -> group + ": redriven from the dead-letter queue to " + formatLocation(event.getTo());
            case "WENT_BACK" -> group + ": offsets were reset, so it will be redelivered";
            case "PASSED_OVER" -> group + ": skipped";
            case "EXPIRED" -> group + ": discarded, because its time to live had ended";
            default -> (group.isEmpty() ? "" : group + ": ") + event.getWhat();
        };
    }

    private static String describeNack(LifeEvent event) {
        String what = event.getFailure().isEmpty() ? "failed or was released" : "failed";
        if (event.getLast()) {
            return what + ", with no attempts left";
        }
        return what + ", and will be redelivered"
                + (event.getUntilMillis() == 0 ? "" : " at or after " + formatTime(event.getUntilMillis()));
    }

    public static String describe(MessageFate fate) {
        String where = " " + formatLocation(fate.getPlace());
        return switch (fate.getState()) {
            case "UNREAD" -> "not yet read from" + where;
            case "IN_WORK" ->
                "in flight to " + fate.getClient() + " until " + formatTime(fate.getUntilMillis()) + ", attempt "
                        + fate.getAttempts();
            case "COMES_AGAIN" ->
                fate.getAttempts() == 0
                        ? "will be redelivered because its consumer disconnected"
                        : "failed " + formatCount(fate.getAttempts())
                                + (fate.getLast()
                                        ? ", and is being moved to the dead-letter queue"
                                        : ", and will be redelivered");
            case "DONE" -> "acknowledged";
            case "UNWANTED" ->
                "filtered out: no filter of the consumer group matches (" + String.join("; ", fate.getFiltersList())
                        + ")";
            case "PASSED_OVER" -> "skipped by an offset reset";
            case "EXPIRED" -> "discarded, because its time to live had ended";
            case "EXPIRED_PENDING" -> "its time to live has ended, so push and simple consumers will not get it";
            case "DEAD_LETTER" -> "moved to the dead-letter queue";
            default -> fate.getState();
        };
    }
}
