package io.argosy.broker.leader.group;

import static java.util.Collections.emptySortedSet;

import io.argosy.broker.leader.group.ConsumerGroupRegistry.RemotingType;
import io.argosy.broker.leader.session.ClientDescription;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.name.ShellQuoting;
import io.argosy.wire.protocol.ClientBehavior;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Explains why an operator command, such as an offset reset, would have no effect on consumers that track their own
 * offsets (pull, Kafka and RocketMQ remoting consumers). Each explanation names an alternative that works. Valid
 * on the leader; thread-safe. See docs/adr/0035.
 */
public final class NoEffectCommandExplainer {

    private static final int LISTED_CLIENTS_MAX = 3;

    private final ConsumerGroupRegistry groups;
    private final ClientRegistry clients;
    private final ConsumerGroupTable groupTable;

    public NoEffectCommandExplainer(
            ConsumerGroupRegistry groups, ClientRegistry clients, ConsumerGroupTable groupTable) {
        this.groups = groups;
        this.clients = clients;
        this.groupTable = groupTable;
    }

    /**
     * Returns whether the consumer group has neither connected consumers nor offsets in the topic. It may then be in
     * broadcast mode, because broadcast consumers store no offsets on the broker.
     */
    public boolean areConsumersUnknown(String group, TopicView topic) {
        return !groupTable.hasProgress(group, topic.topicId())
                && clients.clientsOf(group).isEmpty();
    }

    /** Returns a "try again later" message if consumers may still be reconnecting after a leader change. */
    public Optional<String> explainConsumersStillReconnecting(String group) {
        if (groups.awaitsKafkaMembers(group)) {
            return Optional.of(
                    "a leader has changed, and the coordinator has not reported the Kafka consumers of group " + group
                            + " yet: run this command again in a few seconds");
        }
        return groups.reconnectTimeLeft(group)
                .map(left -> "the leader has just changed, and pull or RocketMQ remoting consumers of group " + group
                        + " may still be reconnecting: run this command again in " + (left.toSeconds() + 1)
                        + " seconds");
    }

    /** Returns why an offset reset would not affect the consumer group, or empty if it would work. */
    public Optional<String> explainIneffectiveOffsetReset(String group, TopicView topic) {
        Set<String> connected = connectedConsumers(group, topic, groupTable.hasProgress(group, topic.topicId()));
        if (isBroadcast(group, connected)) {
            return Optional.of(explainLocalBroadcastOffsets(group));
        }
        List<String> pulling = clients.list("", Integer.MAX_VALUE, group).stream()
                .filter(client -> connected.contains(client.clientId()) && isPullConsumer(client))
                .map(ClientDescription::clientId)
                .limit(LISTED_CLIENTS_MAX)
                .toList();
        boolean kafka = clients.hasKafkaMembers(group);
        return pulling.isEmpty()
                ? explainConsumersStillReconnecting(group)
                : Optional.of((kafka ? "Kafka" : "pull") + " consumers of group " + group + " are connected ("
                        + String.join(", ", pulling)
                        + ") and would overwrite the new offsets: stop them, run this command again and restart them,"
                        + " or call seek() in the application. A killed consumer is considered connected "
                        + (kafka
                                ? "until its session times out, as is a stopped static member"
                                : "for up to 2 minutes"));
    }

    /** Returns why the consumer group would receive a manually dead-lettered message anyway, if it would. */
    public Optional<String> explainIneffectiveDeadLettering(String group, TopicView topic, int queueId, long offset) {
        Set<String> connected = connectedConsumers(group, topic, false);
        if (isBroadcast(group, connected)) {
            return Optional.of(explainLocalBroadcastOffsets(group));
        }
        if (connected.isEmpty() && !commitsOffsets(group, topic, queueId) && !groups.isRecordedAsKafka(group)) {
            return explainConsumersStillReconnecting(group);
        }
        String kind = groups.usesKafkaConsumers(group) ? "Kafka" : "pull or RocketMQ remoting";
        return Optional.of("consumer group " + group + " has " + kind + " consumers"
                + (connected.isEmpty() ? " or has not read this queue since an offset reset" : "")
                + ", so it could still receive the message. To skip it and all earlier messages of its queue, run "
                + ShellQuoting.inSentence("argosy group seek " + ShellQuoting.quote(group) + ' ' + topic.name()
                        + " --queue " + queueId + " --to-offset " + (offset + 1)));
    }

    /** Returns why the consumers would ignore a start position set with {@code --from}, if they would. */
    public Optional<String> explainIneffectiveStartPosition(String group) {
        if (groups.usesKafkaConsumers(group)) {
            return Optional.of(explainIgnoredByKafka(group, "--from: set auto.offset.reset in the application"));
        }
        return groups.isRecordedAsBroadcast(group)
                ? Optional.of("consumer group " + group + " has broadcast consumers, which ignore --from: call"
                        + " setConsumeFromWhere() in the application" + staleBroadcastModeHint(group))
                : Optional.empty();
    }

    /** Returns why a pause would not stop the consumers, if so. A Kafka fetch request names no consumer group. */
    public Optional<String> explainIneffectivePause(String group) {
        return groups.usesKafkaConsumers(group)
                ? Optional.of(explainIgnoredByKafka(group, "a pause: stop them, or call pause() in the application"))
                : Optional.empty();
    }

    /** Returns why the consumers would miss a message that is redriven only to their consumer group, if so. */
    public Optional<String> explainIneffectiveRedriveToGroup(String group) {
        return groups.usesKafkaConsumers(group) && !groups.hasNonKafkaConsumers(group)
                ? Optional.of(explainIgnoredByKafka(
                        group,
                        "messages that are redriven to one consumer group only, as migrated ones always are: omit --only-this-group, or let them read topic "
                                + ResourceNames.DEAD_LETTER_PREFIX + group))
                : Optional.empty();
    }

    private static String explainIgnoredByKafka(String group, String settingAndAlternative) {
        return "consumer group " + group + " has Kafka consumers, which ignore " + settingAndAlternative
                + ". If the consumer group no longer uses Kafka clients, first start one of its new consumers";
    }

    private static String explainLocalBroadcastOffsets(String group) {
        return "consumer group " + group + " has broadcast consumers, which store their offsets locally: stop each"
                + " consumer, edit or delete its offsets.json under ~/.rocketmq_offsets, and restart it"
                + staleBroadcastModeHint(group);
    }

    private static String staleBroadcastModeHint(String group) {
        return ". If the consumer group no longer broadcasts, first start one of its new consumers, or delete it with"
                + " 'argosy group delete " + group + "'";
    }

    /**
     * Returns the client IDs of the consumer group's connected consumers that read the topic by offset.
     *
     * @param includeUndeclared whether to also include consumers that choose their queues themselves, because they may
     *     read the topic without reporting a subscription to it
     */
    private Set<String> connectedConsumers(String group, TopicView topic, boolean includeUndeclared) {
        return clients.pullConsumers(topic.name(), any -> includeUndeclared).getOrDefault(group, emptySortedSet());
    }

    private boolean isBroadcast(String group, Set<String> connected) {
        return connected.isEmpty()
                ? groups.isRecordedAsBroadcast(group)
                : connected.stream().anyMatch(client -> groups.remotingType(group, client) == RemotingType.BROADCAST);
    }

    private boolean isPullConsumer(ClientDescription client) {
        return client.library().client().has(ClientBehavior.REPORTS_ITS_CONSUMER_TYPE)
                || client.library().isKafka()
                || groups.remotingType(client.group(), client.clientId()) == RemotingType.PULL;
    }

    /** Returns whether the consumer group commits offsets in this queue instead of acknowledging messages. */
    private boolean commitsOffsets(String group, TopicView topic, int queueId) {
        Map<Integer, QueueProgress> queues = groupTable.copyProgress(group, topic.topicId());
        QueueProgress queue = queues.get(queueId);
        return (!queues.isEmpty() && queues.values().stream().noneMatch(QueueProgress::hasStartOffset))
                || (queue != null
                        && queue.usesCommittedOffset()
                        && queue.pullOffset().orElse(0) > queue.baseOffset());
    }
}
