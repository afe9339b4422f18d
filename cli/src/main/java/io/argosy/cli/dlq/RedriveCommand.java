package io.argosy.cli.dlq;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.EachBrokerGroup.Part;
import io.argosy.admin.Waits;
import io.argosy.admin.format.ControlCharacters;
import io.argosy.admin.format.Json;
import io.argosy.admin.format.Words;
import io.argosy.cli.connection.OnEachGroup;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.BrokerGroupAdmin;
import io.argosy.client.internal.LettersLeft;
import io.argosy.proto.v1.DeadLetter;
import io.argosy.proto.v1.ListDeadLettersRequest;
import io.argosy.proto.v1.ListDeadLettersResponse;
import io.argosy.proto.v1.RedriveRequest;
import io.argosy.wire.name.ResourceNames;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy dlq redrive}: sends a consumer group's dead-letter messages back to their original topics. */
@Command(
        name = "redrive",
        description = {
            "Redrives the dead-letter messages of a consumer group to their original topics.",
            "With --only-this-group, only that consumer group receives the messages. Without the"
                    + " option, every consumer group of the original topics receives the messages again. The"
                    + " command then lists the other consumer groups that are affected.",
            "If a remoting consumer has retried a message, the redrive sends the message to the topic"
                    + " %%RETRY%%GROUP. Only the remoting consumers of GROUP read that topic.",
            "Each message is redriven only once, so you can safely run the command again after an"
                    + " interruption. Messages of one message group keep their order. If a redriven message"
                    + " fails again, it returns to the dead-letter queue until the next redrive.",
            "A copy of each redriven message stays in the dead-letter queue until the queue's"
                    + " retention period ends."
        },
        footer = {
            "argosy dlq redrive billing --only-this-group",
            "argosy dlq redrive billing --only-this-group --tag refund --rate 100",
            "argosy dlq redrive billing --dry-run"
        })
final class RedriveCommand extends OnEachGroup {

    @Parameters(paramLabel = "GROUP", description = "Consumer group that failed to process the messages")
    private String group = "";

    @Option(
            names = "--only-this-group",
            description = "Deliver the messages only to GROUP. All other consumer groups skip the messages")
    private boolean onlyThisGroup;

    @Option(
            names = {"-t", "--tag"},
            paramLabel = "TAGS",
            description = "Redrive only messages with this tag. To match any of several tags, write 'a || b'")
    private String tags = "";

    @Option(
            names = "--where",
            paramLabel = "CONDITION",
            description =
                    "Redrive only messages whose properties match this SQL92 condition, such as \"DLQ_ORIGIN_TOPIC = 'orders'\"")
    private String where = "";

    @Option(names = "--rate", paramLabel = "N", description = "Maximum messages per second (default: no limit)")
    private @Nullable Integer rate;

    @Option(
            names = "--dry-run",
            description = "Show the number of messages and the affected consumer groups, and change nothing")
    private boolean dryRun;

    @Override
    protected void checkWords() {
        CommandFailure.usageIf(rate != null && rate < 1, "--rate must be 1 or more");
        CommandFailure.usageIf(
                !tags.isEmpty() && !where.isEmpty(), "--tag and --where cannot be combined; specify only one of them");
    }

    @Override
    protected void run(AdminClient admin, EachBrokerGroup each) {
        List<Part<LettersLeft>> parts = each.look(admin, each.groups(admin), at -> letters(admin, at));
        long count = 0;
        SortedSet<String> otherGroups = new TreeSet<>();
        long retried = 0;
        // Redrive one broker group at a time, because --rate limits the total rate.
        for (Part<LettersLeft> part : parts) {
            LettersLeft letters = part.answer();
            Set<String> topics = new HashSet<>();
            for (List<DeadLetter> next = letters.next(); !next.isEmpty(); next = letters.next()) {
                for (DeadLetter letter : next) {
                    if (ResourceNames.isRetries(letter.getOriginTopic())) {
                        retried++;
                    } else if (!onlyThisGroup && topics.add(letter.getOriginTopic())) {
                        otherGroups.addAll(otherGroupsOf(admin, part.group(), letter.getOriginTopic()));
                    }
                }
                count += dryRun ? next.size() : redrive(admin, part.group(), next);
            }
        }
        ObjectNode body = Json.object()
                .put("name", group)
                .put("brokerGroup", EachBrokerGroup.names(parts))
                .put("dryRun", dryRun)
                .put("messages", count)
                .put("onlyThisGroup", onlyThisGroup);
        otherGroups.forEach(body.putArray("otherGroups")::add);
        common.tell("DeadLettersRedriven", body, text(count, otherGroups));
        if (retried > 0) {
            common.say("note: the destination of " + retried + " of these messages is " + ResourceNames.RETRY_PREFIX
                    + group + ", which only the remoting consumers of " + group + " read");
        }
    }

    private String text(long count, Set<String> otherGroups) {
        String summary = (dryRun ? "dry run: would redrive " : "redrove ") + Words.count(count, "dead-letter message")
                + " of " + group + (onlyThisGroup ? ", to this consumer group only" : "");
        if (otherGroups.isEmpty()) {
            return summary;
        }
        return summary + System.lineSeparator() + "other consumer groups that " + (dryRun ? "would " : "")
                + "receive the messages again: " + String.join(", ", otherGroups)
                + ". Use --only-this-group to avoid these duplicates";
    }

    /**
     * Returns the topic's other consumer groups. The redrive needs no permission to describe the topic, so a rejection
     * here must not stop it.
     */
    private List<String> otherGroupsOf(AdminClient admin, Group at, String topic) {

        try {
            return admin.at(at).describeTopic(topic, true).getConsumerGroupsList().stream()
                    .filter(name -> !name.equals(group))
                    .toList();
        } catch (CommandFailure e) {
            if (!e.isRefused()) {
                throw e;
            }
            common.say("note: cannot list the other consumer groups of topic " + ControlCharacters.shown(topic) + ": "
                    + e.getMessage());
            return List.of();
        }
    }

    private LettersLeft letters(AdminClient admin, Group at) {
        LettersLeft letters =
                new LettersLeft((queueId, from) -> page(admin, at, queueId, from), LettersLeft.IN_ORDER_MAX);
        if (letters.isUnknown()) {
            admin.at(at).describeGroup(group); // Fails if the consumer group does not exist.
        }
        return letters;
    }

    private ListDeadLettersResponse page(AdminClient admin, Group at, int queueId, long from) {
        ListDeadLettersRequest request = ListDeadLettersRequest.newBuilder()
                .setGroup(group)
                .setTags(tags)
                .setSql(where)
                .build();
        ListDeadLettersResponse page = admin.at(at).deadLetters(request, queueId, from);
        if (dryRun && onlyThisGroup && page.getLettersCount() > 0) {
            CommandFailure.refusedIf(
                    !page.hasRedriveToGroupProblem(),
                    "broker group " + at.name()
                            + " runs an older version that does not support --only-this-group; upgrade that broker group");
            CommandFailure.refusedIf(!page.getRedriveToGroupProblem().isEmpty(), page.getRedriveToGroupProblem());
        }
        return page;
    }

    private long redrive(AdminClient admin, Group at, List<DeadLetter> letters) {
        int batchSize = Math.min(BrokerGroupAdmin.REDRIVE_BATCH_MAX, rate == null ? Integer.MAX_VALUE : rate);
        long startNanos = System.nanoTime();
        // Older brokers use the filter and the maximum instead of the list of messages.
        RedriveRequest template = RedriveRequest.newBuilder()
                .setGroup(group)
                .setTags(tags)
                .setSql(where)
                .setMax(batchSize)
                .build();
        return admin.at(at).redrive(template, onlyThisGroup, letters, batchSize, sent -> {
            if (rate != null) {
                Waits.pace(startNanos, sent, rate);
            }
        });
    }
}
