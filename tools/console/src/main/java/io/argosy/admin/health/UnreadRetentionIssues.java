package io.argosy.admin.health;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.proto.v1.DeletedUnread;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.FullTopic;
import io.argosy.proto.v1.TopicRisk;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.name.ShellQuoting;
import io.argosy.wire.text.StorageLimitSetting;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Detects messages that are at risk, were deleted unread, or block new messages. */
public final class UnreadRetentionIssues {

    /** The most topics that are named in issues of one kind, per broker group. The metrics cover the others. */
    private static final int TOPICS_SHOWN_MAX = 10;

    private static final Duration RECENT_LOSS_PERIOD = Duration.ofDays(1);

    private final boolean offloads;

    private UnreadRetentionIssues(boolean offloads) {
        this.offloads = offloads;
    }

    /** @param responses the statuses of the replicas of one broker group */
    public static List<HealthIssue> findIssues(List<DescribeReplicaResponse> responses) {
        boolean offloads = responses.stream()
                .anyMatch(status -> status.getBackup().getOffloading().getEnabled());
        return new UnreadRetentionIssues(offloads).issuesOf(responses);
    }

    private StorageLimitSetting limitSetting(boolean compacted) {
        return StorageLimitSetting.of(offloads && !compacted);
    }

    /** Starts the details of an issue whose remedy names the storage limit. */
    private ObjectNode newDetails(boolean compacted) {
        ObjectNode details = JsonDocuments.newObject();
        return limitSetting(compacted) == StorageLimitSetting.OFFLOADING ? details.put("offloaded", true) : details;
    }

    private List<HealthIssue> issuesOf(List<DescribeReplicaResponse> responses) {
        List<HealthIssue> issues = new ArrayList<>();
        for (DescribeReplicaResponse status : responses) {
            status.getFullTopicsList()
                    .forEach(full -> issues.add(
                            fullTopicIssue(full, status.getDiskState().equals("FULL"))));
            status.getTopicsAtRiskList().stream()
                    .filter(risk -> status.getFullTopicsList().stream()
                            .noneMatch(full -> full.getTopic().equals(risk.getTopic())))
                    .limit(TOPICS_SHOWN_MAX)
                    .forEach(risk -> issues.add(atRiskIssue(risk)));
            status.getRetentionRisksList().stream()
                    .sorted(Comparator.comparingLong(TopicRisk::getRetainedBytes)
                            .reversed())
                    .limit(TOPICS_SHOWN_MAX)
                    .forEach(risk -> issues.add(retentionAtRiskIssue(risk)));
        }
        Map<String, Long> deadLetters = new TreeMap<>();
        List<DeletedUnread> withoutGroup = new ArrayList<>();
        for (DeletedUnread loss : largestDeletedUnreadCounts(responses)) {
            if (isDeadLetterLoss(loss)) {
                deadLetters.merge(loss.getTopic(), loss.getMessages(), Long::sum);
            } else if (loss.getGroup().isEmpty()) {
                withoutGroup.add(loss);
            } else {
                issues.add(lostUnreadIssue(loss));
            }
        }
        deadLetters.forEach((topic, messages) -> issues.add(deletedDeadLettersIssue(topic, messages)));
        withoutGroup.stream()
                .sorted(Comparator.comparingLong(DeletedUnread::getMessages).reversed())
                .limit(TOPICS_SHOWN_MAX)
                .forEach(loss -> issues.add(deletedWithoutConsumerGroupIssue(loss)));
        issues.addAll(recentLossIssues(responses));
        return issues;
    }

    private List<HealthIssue> recentLossIssues(List<DescribeReplicaResponse> responses) {
        Map<String, Long> millisByTopic = new TreeMap<>();
        largestDeletedUnreadCounts(responses)
                .forEach(loss -> millisByTopic.merge(loss.getTopic(), loss.getLastLossMillis(), Math::max));
        long sinceMillis = Instant.now().minus(RECENT_LOSS_PERIOD).toEpochMilli();
        return millisByTopic.entrySet().stream()
                .filter(loss -> loss.getValue() > sinceMillis)
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .limit(TOPICS_SHOWN_MAX)
                .map(loss -> recentLossIssue(loss.getKey(), Instant.ofEpochSecond(loss.getValue() / 1000)))
                .toList();
    }

    private HealthIssue recentLossIssue(String topic, Instant at) {
        return new HealthIssue(
                HealthIssueKind.RECENT_LOSS,
                topic,
                "topic " + topic + " lost unread messages at " + at + ".",
                "If the storage was full, raise " + limitSetting(false).text()
                        + " or set --when-full refuse; if not, increase its retention.",
                newDetails(false).put("topic", topic).put("at", at.toString()));
    }

    /** A replica can lag, and below feature level 17 a restart resets its counts, so the largest count is the best. */
    private static Collection<DeletedUnread> largestDeletedUnreadCounts(List<DescribeReplicaResponse> responses) {
        Map<String, DeletedUnread> most = new TreeMap<>();
        responses.stream()
                .flatMap(status -> Stream.concat(
                        status.getDeletedUnreadList().stream(), status.getDeletedWithoutGroupList().stream()))
                .forEach(unread -> most.merge(
                        unread.getGroup() + "/" + unread.getTopic(),
                        unread,
                        (one, other) -> one.getMessages() >= other.getMessages() ? one : other));
        return most.values();
    }

    /** The first redrive of a dead-letter queue creates an internal consumer group, which then has the count. */
    private static boolean isDeadLetterLoss(DeletedUnread loss) {
        return ResourceNames.isDlqTopic(loss.getTopic())
                && (loss.getGroup().isEmpty() || loss.getGroup().startsWith(ResourceNames.REDRIVE_PREFIX));
    }

    private HealthIssue atRiskIssue(TopicRisk risk) {
        String amounts = (risk.getKeepsForever()
                        ? TextFormatting.formatSize(risk.getRetainedBytes()) + " retained"
                        : TextFormatting.formatSize(risk.getUnreadBytes()) + " unread")
                + "; its share is " + TextFormatting.formatSize(risk.getShareBytes());
        String description = switch (risk.getConsequence()) {
            case CONSEQUENCE_REJECTS_SENDS ->
                risk.getKeepsForever()
                        ? describeKeeping(risk.getCompacted()) + ", and will reject new ones when its share is full ("
                                + amounts + ")."
                        : "will reject new messages when its reserve is full, or its share if it has no reserve ("
                                + amounts + ").";
            case CONSEQUENCE_BLOCKS_TRIM ->
                describeRetentionProtection(risk, amounts)
                        + " Without protection, its unread messages keep a full log from being trimmed, and all topics then reject new messages.";
            default ->
                describeRetentionProtection(risk, amounts)
                        + " Without protection, its unread messages are deleted when the storage is full.";
        };
        String consume =
                risk.getGroup().isEmpty() ? "Start its consumers" : "Start more consumers of " + risk.getGroup();
        boolean hasDeadLetters =
                ResourceNames.isDlqTopic(risk.getTopic()) || risk.getGroup().startsWith(ResourceNames.REDRIVE_PREFIX);
        String reader = hasDeadLetters ? "Redrive its dead letters" : consume;
        return new HealthIssue(
                HealthIssueKind.TOPIC_AT_RISK,
                risk.getTopic(),
                "topic " + risk.getTopic() + " " + description + " " + describeLargestTopic(risk),
                risk.getKeepsForever()
                        ? "Raise " + limitSetting(risk.getCompacted()).text() + " or the --storage of its namespace."
                        : reader + spaceAdvice(risk),
                riskDetails(risk));
    }

    private String spaceAdvice(TopicRisk risk) {
        if (risk.getConsequence() == TopicRisk.Consequence.CONSEQUENCE_REJECTS_SENDS) {
            // A first reserve would replace the topic's share with a lower limit.
            return ", or raise its --reserve if it has one. If not, raise "
                    + limitSetting(risk.getCompacted()).text() + " or the --storage of its namespace.";
        }
        // The backlog of the topic that fills the storage is usually larger than any possible reserve.
        return risk.getLargestTopic().equals(risk.getTopic()) && !risk.getIsProtected()
                ? ", or raise " + limitSetting(risk.getCompacted()).text() + "."
                : ", raise " + limitSetting(risk.getCompacted()).text()
                        + ", or reserve more space: argosy topic alter --reserve SIZE "
                        + ShellQuoting.quoteLastArgument(risk.getTopic());
    }

    private static String describeKeeping(boolean compacted) {
        return compacted ? "is compacted" : "keeps its messages forever";
    }

    private HealthIssue retentionAtRiskIssue(TopicRisk risk) {
        return new HealthIssue(
                HealthIssueKind.RETENTION_AT_RISK,
                risk.getTopic(),
                "topic " + risk.getTopic() + " retains " + TextFormatting.formatSize(risk.getRetainedBytes())
                        + ". Beyond " + TextFormatting.formatSize(risk.getShareBytes())
                        + ", its read messages can be deleted before their retention period ends. "
                        + describeLargestTopic(risk),
                "Raise " + limitSetting(risk.getCompacted()).text()
                        + " or the --storage of its namespace, or shorten the retention of the largest topics.",
                riskDetails(risk));
    }

    private static String describeLargestTopic(TopicRisk risk) {
        return (risk.getLargestTopic().equals(risk.getTopic()) ? "It also" : "Topic " + risk.getLargestTopic())
                + " takes the most space (" + TextFormatting.formatSize(risk.getLargestStoredBytes()) + ").";
    }

    private ObjectNode riskDetails(TopicRisk risk) {
        return newDetails(risk.getCompacted())
                .put("topic", risk.getTopic())
                .put(
                        "group",
                        risk.getKeepsForever()
                                        || risk.getConsequence() == TopicRisk.Consequence.CONSEQUENCE_SHORTENS_RETENTION
                                ? ""
                                : risk.getGroup())
                .put("unreadBytes", risk.getUnreadBytes())
                .put("retainedBytes", risk.getRetainedBytes())
                .put("shareBytes", risk.getShareBytes())
                .put("protected", risk.getIsProtected())
                .put("forever", risk.getKeepsForever())
                .put("compacted", risk.getCompacted())
                .put("consequence", risk.getConsequence().name().replace("CONSEQUENCE_", ""))
                .put("largestTopic", risk.getLargestTopic())
                .put("largestTopicBytes", risk.getLargestStoredBytes());
    }

    private static String describeRetentionProtection(TopicRisk risk, String amounts) {
        return (risk.getIsProtected() ? "is about to lose its protection (" : "is not protected (") + amounts + ").";
    }

    private static HealthIssue deletedDeadLettersIssue(String topic, long messages) {
        String group = topic.substring(ResourceNames.DEAD_LETTER_PREFIX.length());
        return new HealthIssue(
                HealthIssueKind.DEAD_LETTERS_DELETED,
                group,
                TextFormatting.formatCountWithWasOrWere(messages, "dead letter") + " deleted without being redriven.",
                "Redrive dead letters sooner, or increase the retention or the reserve of topic " + topic + ".",
                JsonDocuments.newObject()
                        .put("group", group)
                        .put("topic", topic)
                        .put("messages", messages));
    }

    private HealthIssue deletedWithoutConsumerGroupIssue(DeletedUnread loss) {
        return new HealthIssue(
                HealthIssueKind.DELETED_WITHOUT_GROUP,
                loss.getTopic(),
                "topic " + loss.getTopic() + " lost " + TextFormatting.formatCount(loss.getMessages(), "message")
                        + " that no consumer group had started to read.",
                "Start its consumers. If the storage was full, raise "
                        + limitSetting(false).text() + " or the topic's reserve; if not, increase its retention.",
                newDetails(false).put("topic", loss.getTopic()).put("messages", loss.getMessages()));
    }

    private HealthIssue fullTopicIssue(FullTopic full, boolean stopsAll) {
        String limit = full.getIsNamespaceLimit()
                ? "the --storage of its namespace"
                : full.getIsShare() ? limitSetting(full.getCompacted()).text() : "the topic's --reserve";
        ObjectNode details = newDetails(full.getCompacted())
                .put("group", full.getKeepsForever() ? "" : full.getGroup())
                .put("topic", full.getTopic())
                .put("forever", full.getKeepsForever())
                .put("compacted", full.getCompacted())
                .put("limit", full.getIsNamespaceLimit() ? "namespace" : full.getIsShare() ? "share" : "reserve");
        if (full.getAwaitsCoordinator()) {
            return new HealthIssue(
                    HealthIssueKind.TOPIC_FULL,
                    full.getTopic(),
                    "topic " + full.getTopic()
                            + " rejects new messages, because the storage is full, and its oldest messages"
                            + " belong to a Kafka transaction that its coordinator has not ended.",
                    "Start or reconnect the coordinator's broker group. 'argosy txn list' shows the transaction",
                    details);
        }
        if (full.getKeepsForever()) {
            return new HealthIssue(
                    HealthIssueKind.TOPIC_FULL,
                    full.getTopic(),
                    "topic " + full.getTopic()
                            + " rejects new messages, because it " + describeKeeping(full.getCompacted()) + ", and "
                            + (full.getCompacted() ? "its messages" : "they") + " fill its share of "
                            + TextFormatting.formatSize(full.getReserveBytes()) + ".",
                    "Raise " + limit + ".",
                    details);
        }
        if (!full.getRemedy().isEmpty()) {
            return filledByOtherMessagesIssue(full, limit, details);
        }
        // An older broker reports only the consumer group that redrives the dead letters.
        if (full.getGroup().startsWith(ResourceNames.REDRIVE_PREFIX) && !ResourceNames.isDlqTopic(full.getTopic())) {
            String owner = full.getGroup().substring(ResourceNames.REDRIVE_PREFIX.length());
            return new HealthIssue(
                    HealthIssueKind.TOPIC_FULL,
                    full.getTopic(),
                    "topic " + full.getTopic() + " rejects new messages, because the dead letters of consumer group "
                            + owner + " fill its share of " + TextFormatting.formatSize(full.getReserveBytes()) + ".",
                    "Raise " + limit + ", or redrive them with argosy dlq redrive "
                            + ShellQuoting.quoteLastArgument(owner),
                    details.put("group", owner).put("deadLetters", true));
        }
        boolean hasGroup = !full.getGroup().isEmpty();
        boolean reserveFull = full.getReserveBytes() > 0;
        String unread = "the messages that "
                + (hasGroup ? "consumer group " + full.getGroup() + " has not read" : "no consumer group has read");
        String cause = reserveFull
                ? unread + " fill its " + (full.getIsShare() ? "share" : "reserve") + " of "
                        + TextFormatting.formatSize(full.getReserveBytes())
                : "it must keep " + unread;
        return new HealthIssue(
                HealthIssueKind.TOPIC_FULL,
                full.getTopic(),
                "topic " + full.getTopic() + " rejects new messages, because " + cause
                        + (stopsAll && !reserveFull
                                ? ". Later messages in the log cannot be deleted either, which blocks all topics"
                                : "")
                        + (hasGroup ? "; start more consumers of " + full.getGroup() : "; start a consumer")
                        + (reserveFull ? ", or raise " + limit : ""),
                "",
                details);
    }

    /** Describes a topic whose dead letters, retries or pending messages fill its share. */
    private static HealthIssue filledByOtherMessagesIssue(FullTopic full, String limit, ObjectNode details) {
        String holder = full.getFailedMessageTopic();
        String messages;
        if (holder.isEmpty()) {
            messages = "delayed and transactional messages";
            details.put("group", "").put("pending", full.getMostlyPending());
        } else {
            boolean deadLetters = ResourceNames.isDlqTopic(holder);
            messages = (deadLetters ? "dead letters in " : "retries in ") + holder;
            details.put("failedMessageTopic", holder).put("deadLetters", deadLetters);
            if (full.getGroup().startsWith(ResourceNames.REDRIVE_PREFIX)) {
                details.put("group", full.getGroup().substring(ResourceNames.REDRIVE_PREFIX.length()));
            } else {
                details.put("otherReader", !holder.equals(ResourceNames.RETRY_PREFIX + full.getGroup()));
            }
        }
        String remedy = full.getRemedy();
        return new HealthIssue(
                HealthIssueKind.TOPIC_FULL,
                full.getTopic(),
                "topic " + full.getTopic() + " rejects new messages, because its " + messages + " fill its share of "
                        + TextFormatting.formatSize(full.getReserveBytes()) + ".",
                Character.toUpperCase(remedy.charAt(0)) + remedy.substring(1) + ", or raise " + limit + ".",
                details);
    }

    private static HealthIssue lostUnreadIssue(DeletedUnread lost) {
        return new HealthIssue(
                HealthIssueKind.LOST_UNREAD,
                lost.getGroup(),
                TextFormatting.formatCountWithWasOrWere(lost.getMessages(), "unread message") + " deleted from topic "
                        + lost.getTopic() + ".",
                "argosy group describe " + ShellQuoting.quoteLastArgument(lost.getGroup()) + " shows its offsets.",
                JsonDocuments.newObject()
                        .put("group", lost.getGroup())
                        .put("topic", lost.getTopic())
                        .put("messages", lost.getMessages()));
    }
}
