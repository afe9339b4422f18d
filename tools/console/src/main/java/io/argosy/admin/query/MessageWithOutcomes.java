package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.OutputFields;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.ExplainMessageRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A message found by a search of all topics, with its delivery outcome in each consumer group.
 *
 * @param outcomes empty if they could not be determined
 */
public record MessageWithOutcomes(DisplayMessage message, Optional<List<MessageDeliveryOutcome>> outcomes) {

    public static final OutputFields<MessageWithOutcomes> FIELDS = new OutputFields<MessageWithOutcomes>()
            .column("ID", found -> found.message.id(), ColumnLayout.HANDLE.atPosition(3))
            .column("TOPIC", found -> found.message.topic())
            .column("STORED", found -> found.message.storedAt(), ColumnLayout.PLAIN.withHideOrder(2))
            .column("OUTCOME", MessageWithOutcomes::outcomeSummary, ColumnLayout.PLAIN.wrapped())
            .column(
                    "BODY",
                    found -> found.message.body(),
                    ColumnLayout.PLAIN.withHideOrder(1).wrapped())
            .json(MessageWithOutcomes::message, DisplayMessage.FIELDS)
            .json("outcomes", found -> found.outcomes.map(MessageDeliveryOutcome.FIELDS::toJsonArray));

    /**
     * Looks up what happened to each message in its consumer groups. Handles one message at a time, because each lookup
     * searches the log. Messages not reached within {@code timeout} get no outcomes.
     */
    public static List<MessageWithOutcomes> fetchDeliveryOutcomes(
            List<DisplayMessage> messages, AdminClient admin, List<Group> asked, Duration timeout) {
        long endNanos = System.nanoTime() + timeout.toNanos();
        Map<String, Group> groups = asked.stream().collect(Collectors.toMap(Group::name, group -> group));
        List<MessageWithOutcomes> all = new ArrayList<>();
        for (DisplayMessage message : messages) {
            Optional<List<MessageDeliveryOutcome>> outcomes = Optional.ofNullable(groups.get(message.brokerGroup()))
                    .filter(group -> System.nanoTime() - endNanos < 0)
                    .flatMap(group -> outcomes(message, admin, group));
            all.add(new MessageWithOutcomes(message, outcomes));
        }
        return all;
    }

    private static Optional<List<MessageDeliveryOutcome>> outcomes(
            DisplayMessage message, AdminClient admin, Group group) {
        ExplainMessageRequest request =
                ExplainMessageRequest.newBuilder().setMessageId(message.id()).build();
        // If the broker group is unreachable, show the message without its delivery outcomes instead of failing the
        // search.
        return CommandFailure.emptyOnFailure(
                        CommandFailure::isUnreachable, () -> admin.request(group, stub -> stub.explainMessage(request)))
                .filter(history -> !history.getPartial())
                .map(history -> MessageDeliveryOutcome.of(history).stream()
                        .filter(outcome -> outcome.topic().equals(message.topic()))
                        .toList());
    }

    /** Summarizes the outcomes for a table cell. Brokers omit the consumer groups that the user may not describe. */
    public String outcomeSummary() {
        if (!message.isInQueue()) {
            return message.location();
        }
        if (message.heldBackBy().isPresent()) {
            return "held back by an open Kafka transaction";
        }
        if (message.isDeadLetter()) {
            return "a dead letter" + MessageTraceFormat.failureSuffix(message.failureText());
        }
        return outcomes.map(known -> known.isEmpty()
                        ? "not read by any consumer group that you may describe"
                        : known.stream().map(MessageDeliveryOutcome::summary).collect(Collectors.joining("; ")))
                .orElse("not known");
    }
}
