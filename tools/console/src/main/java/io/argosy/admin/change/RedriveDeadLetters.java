package io.argosy.admin.change;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.Sleeper;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.admin.BrokerGroupAdmin;
import io.argosy.client.internal.admin.RedriveOrderIterator;
import io.argosy.proto.v1.DeadLetter;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.ListDeadLettersRequest;
import io.argosy.proto.v1.ListDeadLettersResponse;
import io.argosy.proto.v1.RedriveRequest;
import io.argosy.wire.name.DeadLetterProperties;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Redrives a consumer group's dead-letter messages, that is, sends them back to their original topics for another
 * delivery. A filter can limit which messages are sent.
 *
 * @param filter an SQL92 condition on message properties; empty for none
 * @param rate the maximum number of messages per second; null for no limit
 */
public record RedriveDeadLetters(
        String group,
        boolean onlyThisGroup,
        String tags,
        String filter,
        @Nullable Integer rate,
        boolean dryRun) implements ClusterChange {

    public RedriveDeadLetters {
        CommandFailure.throwUsageErrorIf(rate != null && rate < 1, "--rate must be 1 or more");
        CommandFailure.throwUsageErrorIf(
                !tags.isEmpty() && !filter.isEmpty(), "--tag and --where cannot be combined; specify only one of them");
    }

    @Override
    public ChangeResult apply(AdminClient admin, BrokerGroupFanOut fanOut) {
        List<GroupResult<RedriveOrderIterator>> parts =
                fanOut.query(admin, fanOut.groups(admin), brokerGroup -> deadLetters(admin, brokerGroup));
        long count = 0;
        SortedSet<String> otherGroups = new TreeSet<>();
        long retried = 0;
        // Redrive one broker group at a time, because --rate limits the total rate.
        for (GroupResult<RedriveOrderIterator> part : parts) {
            RedriveOrderIterator deadLetters = part.response();
            Map<String, List<String>> otherGroupsByTopic = new HashMap<>();
            for (List<DeadLetter> next = deadLetters.next(); !next.isEmpty(); next = deadLetters.next()) {
                for (DeadLetter deadLetter : next) {
                    if (ResourceNames.isRetryTopic(deadLetter.getOriginTopic())) {
                        retried++;
                        continue;
                    }
                    List<String> others = otherGroupsByTopic.computeIfAbsent(
                            deadLetter.getOriginTopic(), topic -> checkOrigin(admin, fanOut, part.group(), topic));
                    if (deadLetter.getOriginOffset() != DeadLetterProperties.IMPORTED_ORIGIN_OFFSET) {
                        otherGroups.addAll(others);
                    }
                }
                count += dryRun ? next.size() : redrive(admin, part.group(), next);
            }
        }
        ObjectNode body = JsonDocuments.newObject()
                .put("name", group)
                .put("brokerGroup", BrokerGroupFanOut.formatGroupNames(parts))
                .put("dryRun", dryRun)
                .put("messages", count)
                .put("onlyThisGroup", onlyThisGroup);
        otherGroups.forEach(body.putArray("otherGroups")::add);
        List<String> notes = new ArrayList<>();
        if (retried > 0) {
            notes.add("note: the destination of " + TextFormatting.formatNumber(retried) + " of these messages is "
                    + ResourceNames.RETRY_PREFIX + group + ", which only the remoting consumers of " + group + " read");
        }
        return new ChangeResult("DeadLettersRedriven", body, formatSummary(count, otherGroups), notes);
    }

    private String formatSummary(long count, Set<String> otherGroups) {
        String summary = (dryRun ? "dry run: would redrive " : "redrove ")
                + TextFormatting.formatCount(count, "dead-letter message") + " of " + group
                + (onlyThisGroup ? ", to this consumer group only" : "");
        if (otherGroups.isEmpty()) {
            return summary;
        }
        return summary + System.lineSeparator() + "other consumer groups that " + (dryRun ? "would " : "")
                + "receive the messages again: " + String.join(", ", otherGroups)
                + ". Use --only-this-group to avoid these duplicates";
    }

    /**
     * Rejects a compacted topic before the first request, and returns the other consumer groups that will receive the
     * redriven messages too. Does neither if the user may not describe the topic, because redriving does not need that
     * permission.
     */
    private List<String> checkOrigin(AdminClient admin, BrokerGroupFanOut fanOut, Group brokerGroup, String topic) {
        DescribeTopicResponse origin;
        try {
            origin = admin.forGroup(brokerGroup).describeTopic(topic, true);
        } catch (CommandFailure e) {
            if (!e.isRejected()) {
                throw e;
            }
            if (!onlyThisGroup) {
                fanOut.printNote("note: cannot list the other consumer groups of topic "
                        + ControlCharEscaper.escape(topic) + ": " + e.getMessage());
            }
            return List.of();
        }
        CommandFailure.rejectIfPresent(
                TopicPlacementPolicy.isCompacted(origin.getTopic().getCompaction()),
                DeadLetterProperties.compactedOriginText(topic));
        return origin.getConsumerGroupsList().stream()
                .filter(name -> !onlyThisGroup && !name.equals(group))
                .toList();
    }

    private RedriveOrderIterator deadLetters(AdminClient admin, Group brokerGroup) {
        RedriveOrderIterator deadLetters = new RedriveOrderIterator(
                (queueId, from) -> fetchPage(admin, brokerGroup, queueId, from),
                RedriveOrderIterator.SORTED_CHUNK_MESSAGES_MAX);
        if (deadLetters.isDlqMissing()) {
            admin.forGroup(brokerGroup).describeGroup(group); // Fails if the consumer group does not exist.
        }
        return deadLetters;
    }

    private ListDeadLettersResponse fetchPage(AdminClient admin, Group brokerGroup, int queueId, long from) {
        ListDeadLettersRequest request = ListDeadLettersRequest.newBuilder()
                .setGroup(group)
                .setTags(tags)
                .setSql(filter)
                .build();
        ListDeadLettersResponse page = admin.forGroup(brokerGroup).deadLetters(request, queueId, from);
        if (dryRun && onlyThisGroup && page.getLettersCount() > 0) {
            CommandFailure.rejectIfPresent(
                    !page.hasRedriveToGroupProblem(),
                    "broker group " + brokerGroup.name()
                            + " runs an older version that does not support --only-this-group; upgrade that broker group");
            CommandFailure.rejectIfPresent(!page.getRedriveToGroupProblem().isEmpty(), page.getRedriveToGroupProblem());
        }
        return page;
    }

    private long redrive(AdminClient admin, Group brokerGroup, List<DeadLetter> deadLetters) {
        int batchSize = Math.min(BrokerGroupAdmin.REDRIVE_BATCH_MAX, rate == null ? Integer.MAX_VALUE : rate);
        long startNanos = System.nanoTime();
        // Each request lists the dead letters to send back to their topics. Older brokers ignore that list and select
        // the messages themselves, so also include the filter and the batch size.
        RedriveRequest template = RedriveRequest.newBuilder()
                .setGroup(group)
                .setTags(tags)
                .setSql(filter)
                .setMax(batchSize)
                .build();
        return admin.forGroup(brokerGroup).redrive(template, onlyThisGroup, deadLetters, batchSize, sent -> {
            if (rate != null) {
                Sleeper.throttle(startNanos, sent, rate);
            }
        });
    }
}
