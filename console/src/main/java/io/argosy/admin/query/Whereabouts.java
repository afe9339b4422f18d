package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.Fields;
import io.argosy.admin.format.Look;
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
public record Whereabouts(ShownMessage message, Optional<List<Outcome>> outcomes) {

    public static final Fields<Whereabouts> FIELDS = new Fields<Whereabouts>()
            .column("ID", found -> found.message.id(), Look.HANDLE.at(3))
            .column("TOPIC", found -> found.message.topic())
            .column("STORED", found -> found.message.storedAt(), Look.PLAIN.leftOut(2))
            .column("WHAT BECAME OF IT", Whereabouts::brief, Look.PLAIN.broken())
            .column("BODY", found -> found.message.body(), Look.PLAIN.leftOut(1).broken())
            .json(Whereabouts::message, ShownMessage.FIELDS)
            .json("outcomes", found -> found.outcomes.map(Outcome.FIELDS::array));

    /** Looks up the outcomes until the timeout, one message at a time because each lookup searches the log. */
    public static List<Whereabouts> of(
            List<ShownMessage> messages, AdminClient admin, List<Group> asked, Duration patience) {
        long endNanos = System.nanoTime() + patience.toNanos();
        Map<String, Group> groups = asked.stream().collect(Collectors.toMap(Group::name, group -> group));
        List<Whereabouts> all = new ArrayList<>();
        for (ShownMessage message : messages) {
            Optional<List<Outcome>> outcomes = Optional.ofNullable(groups.get(message.brokerGroup()))
                    .filter(group -> System.nanoTime() - endNanos < 0)
                    .flatMap(group -> outcomes(message, admin, group));
            all.add(new Whereabouts(message, outcomes));
        }
        return all;
    }

    private static Optional<List<Outcome>> outcomes(ShownMessage message, AdminClient admin, Group group) {
        ExplainMessageRequest request =
                ExplainMessageRequest.newBuilder().setMessageId(message.id()).build();
        // The message is worth showing even if its broker group does not respond now.
        return CommandFailure.unless(
                        CommandFailure::isUnreachable, () -> admin.ask(group, stub -> stub.explainMessage(request)))
                .filter(life -> !life.getPartial())
                .map(life -> Outcome.of(life).stream()
                        .filter(outcome -> outcome.topic().equals(message.topic()))
                        .toList());
    }

    /** Summarizes the outcomes for a table cell. Brokers omit the consumer groups that the user may not describe. */
    public String brief() {
        if (!message.isInQueue()) {
            return message.place();
        }
        if (message.isLetter()) {
            return "a dead letter" + LifeWords.because(message.failure());
        }
        return outcomes.map(known -> known.isEmpty()
                        ? "not read by any consumer group that you may describe"
                        : known.stream().map(Outcome::brief).collect(Collectors.joining("; ")))
                .orElse("not known");
    }
}
