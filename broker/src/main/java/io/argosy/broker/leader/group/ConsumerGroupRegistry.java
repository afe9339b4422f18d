package io.argosy.broker.leader.group;

import static io.argosy.broker.leader.core.PerUserLruCache.keyOfUser;
import static io.argosy.server.session.ClientKind.PULL_CONSUMER;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.leader.core.PerUserLruCache;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.group.ReadState.Verdict;
import io.argosy.broker.leader.group.remoting.RemotingGroupRegistry;
import io.argosy.broker.leader.leases.LeaderSubscriptions.GroupTopicKey;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.leader.session.GroupSubscriptions;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.history.DeleteBefore.StartOffset;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.ConsumerMode;
import io.argosy.wire.name.ShellQuoting;
import io.argosy.wire.protocol.ClientBehavior;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Knows who reads each consumer group, and decides whether a further consumer may (docs/adr/0089). Kinds that would
 * overwrite each other's offsets exclude each other, and the first one keeps the topic. The {@link ReadState} is derived
 * from the members and clients on each request, so it cannot differ from them. Valid on the leader. Thread-safe, except
 * that Kafka consumers are admitted on the event loop.
 */
public final class ConsumerGroupRegistry {

    private static final int CLIENTS_MAX = 50_000;

    /**
     * The type of a consumer that uses RocketMQ's remoting protocol. Only a push consumer picks up an operator's offset
     * reset without being restarted.
     */
    enum RemotingType {
        PUSH,
        PULL,
        BROADCAST
    }

    /**
     * The type (push, pull or broadcast) that a RocketMQ remoting consumer declared when it joined its consumer group.
     *
     * @param sequence a number that increases with each join. If several users have joined with the same group and
     *     client ID, the latest join determines the type.
     */
    private record DeclaredType(RemotingType type, long sequence) {}

    private final ProgressLog progress;
    private final ConsumerGroupTable groupTable;
    private final TopicAccessChecker topicAccess;
    private final ClientRegistry clients;
    private final KafkaMembers kafka;
    private final RemotingGroupRegistry remoting;
    private final ConsumeModeTracker consumeModes;

    /** By user, consumer group and client ID. */
    private final PerUserLruCache<DeclaredType> remotingTypes = new PerUserLruCache<>(CLIENTS_MAX);

    private final AtomicLong admissionCounter = new AtomicLong();

    // The IDs of the topics that may have had RocketMQ, Argosy or share consumers at the election. Event loop only.
    private final Map<String, IntPredicate> reconnectingTopicsByGroup = new HashMap<>();
    private long reconnectDeadlineNanos;

    public ConsumerGroupRegistry(
            ProgressLog progress,
            TopicAccessChecker topicAccess,
            ClientRegistry clients,
            KafkaMembers kafka,
            RemotingGroupRegistry remoting,
            ConsumerMetadataReplicator records) {
        this.progress = progress;
        this.groupTable = progress.context().groupTable();
        this.topicAccess = topicAccess;
        this.clients = clients;
        this.kafka = kafka;
        this.remoting = remoting;
        this.consumeModes = new ConsumeModeTracker(records, groupTable::groups, progress.loop()::nanoTime);
    }

    /**
     * Checks that a consumer may read the topics or commit offsets in them.
     *
     * @throws GroupError if a Kafka consumer is rejected
     * @throws BrokerError if another consumer is rejected, or if the consumer must try again
     */
    public void admit(Caller caller, ConsumerKind kind, String group, Collection<String> topics) {
        admit(caller, kind, group, topics, OptionalInt.empty(), ConsumerGroupRegistry::reject);
    }

    /** Like {@link #admit}, for a request about one queue. Its cost does not grow with the topic's queues. */
    public void admitToQueue(Caller caller, ConsumerKind kind, String group, String topic, int queueId) {
        admit(caller, kind, group, List.of(topic), OptionalInt.of(queueId), ConsumerGroupRegistry::reject);
    }

    private static void reject(String topic, RuntimeException error) {
        throw error;
    }

    /** Like {@link #admit}, but admits a Kafka consumer to as many topics as possible, and returns why it may not read the others. */
    public Map<String, String> admitKafkaWherePossible(Caller caller, String group, Collection<String> topics) {
        Map<String, String> reasons = new HashMap<>();
        admit(
                caller,
                ConsumerKind.KAFKA,
                group,
                topics,
                OptionalInt.empty(),
                (topic, error) -> reasons.put(topic, String.valueOf(error.getMessage())));
        return reasons;
    }

    private void admit(
            Caller caller,
            ConsumerKind kind,
            String group,
            Collection<String> topics,
            OptionalInt queueId,
            BiConsumer<String, RuntimeException> onRejected) {
        Readers readers = new Readers(group);
        boolean takesIdleTopic = false;
        for (String topic : topics) {
            ReadState state = readers.stateFor(kind, topic);
            Verdict verdict = state.verdictFor(kind);
            if (verdict == Verdict.REJECT || verdict == Verdict.RETRY) {
                onRejected.accept(topic, rejection(caller, state, group, topic));
            } else if (kind != ConsumerKind.LEASE) {
                Optional<StartOffset> gapEnd = topicAccess
                        .topics()
                        .topic(topic)
                        .flatMap(found -> groupTable.findUnreadBetweenGaps(group, found.topicId(), queueId));
                if (gapEnd.isPresent()) {
                    onRejected.accept(topic, gapRejection(caller, kind, group, topic, gapEnd.get()));
                }
            }
            takesIdleTopic |= state == ReadState.IDLE;
        }
        if (kind == ConsumerKind.KAFKA
                && takesIdleTopic
                && readers.otherClients().isEmpty()) {
            consumeModes.setKafka(caller.identity().user(), group, true);
            consumeModes.setBroadcastMode(caller.identity().user(), group, false);
        }
    }

    /** Returns what {@link #admit} would decide now, for a request that has waited since. */
    public Verdict verdict(ConsumerKind kind, String group, String topic) {
        return new Readers(group).stateFor(kind, topic).verdictFor(kind);
    }

    private RuntimeException gapRejection(
            Caller caller, ConsumerKind kind, String group, String topic, StartOffset gapEnd) {
        String reason =
                "consumer group " + group + " has unacknowledged messages in queue " + gapEnd.queueId() + " of topic "
                        + topic
                        + " that a consumer by offset would skip, because a full storage has deleted acknowledged messages"
                        + " behind them: stop this consumer, and let a push or simple consumer finish them, or skip them in this"
                        + " broker group with "
                        + ShellQuoting.inSentence("argosy group seek --queue " + gapEnd.queueId() + " --to-offset "
                                + gapEnd.offset() + " " + ShellQuoting.quoteLastArgument(group) + " "
                                + ShellQuoting.quote(topic));
        if (kind == ConsumerKind.KAFKA) {
            return new GroupError(GroupError.Reason.INCOMPATIBLE_PROTOCOL, reason);
        }
        return topicAccess
                .revokedPermission(caller, topic, group)
                .orElseGet(() -> new BrokerError(ErrorCode.FORBIDDEN, reason));
    }

    private RuntimeException rejection(Caller caller, ReadState state, String group, String topic) {
        String conflict = "consumer group " + group + " reads topic " + topic + " with ";
        String advice = " consumers: stop them first, or use another consumer group";
        return switch (state) {
            case AWAITING_KAFKA ->
                topicAccess
                        .revokedPermission(caller, topic, group)
                        .orElseGet(() -> new BrokerError(
                                ErrorCode.HA_NOT_AVAILABLE,
                                "a leader has changed, and Kafka consumers of consumer group " + group
                                        + " may still be reading topic " + topic
                                        + ": try again when their coordinator has reported them"));
            case KAFKA ->
                topicAccess
                        .revokedPermission(caller, topic, group)
                        .orElseGet(() -> new BrokerError(ErrorCode.FORBIDDEN, conflict + "Kafka" + advice));
            case REMOTING, LEASED_OR_PULLED ->
                new GroupError(
                        GroupError.Reason.INCOMPATIBLE_PROTOCOL, conflict + "RocketMQ, Argosy or share" + advice);
            case AWAITING_RECONNECTION ->
                new BrokerError(
                        ErrorCode.HA_NOT_AVAILABLE,
                        "the leader has just changed, and RocketMQ, Argosy or share consumers of consumer group "
                                + group
                                + " may still be reconnecting: Kafka consumers wait for up to "
                                + ClientRegistry.NEW_LEADER_GRACE.toSeconds() + " seconds");
            case IDLE -> throw new IllegalArgumentException("an idle topic admits every consumer");
        };
    }

    /** The consumers of one consumer group, during one request. */
    private final class Readers {
        private final String group;
        private @Nullable GroupSubscriptions otherClients;

        Readers(String group) {
            this.group = group;
        }

        /** The later states search all clients, so they are reported as idle to the kinds that they all admit. */
        ReadState stateFor(ConsumerKind kind, String name) {
            if (kafka.isConsuming(group, name)) {
                return ReadState.KAFKA;
            }
            if (kafka.isAwaited(group, name)) {
                return ReadState.AWAITING_KAFKA;
            }
            if (remoting.isConsuming(group, name)) {
                return ReadState.REMOTING;
            }
            if (ReadState.LEASED_OR_PULLED.verdictFor(kind) == Verdict.ADMIT
                    && ReadState.AWAITING_RECONNECTION.verdictFor(kind) == Verdict.ADMIT) {
                return ReadState.IDLE;
            }
            Optional<Integer> topicId = topicAccess.topics().topic(name).map(TopicView::topicId);
            if (otherClients().subscribesTo(name)
                    || topicId.filter(id -> isLeasedOrPulled(name, id)).isPresent()) {
                return ReadState.LEASED_OR_PULLED;
            }
            return topicId.filter(this::awaitsReconnection).isPresent()
                    ? ReadState.AWAITING_RECONNECTION
                    : ReadState.IDLE;
        }

        private boolean isLeasedOrPulled(String name, int topicId) {
            return progress.subscriptions().hasWaiters(new GroupTopicKey(group, topicId))
                    || (otherClients().mightSubscribeTo(name) && groupTable.hasProgress(group, topicId));
        }

        private boolean awaitsReconnection(int topicId) {
            return reconnectingTopicsByGroup.getOrDefault(group, any -> false).test(topicId)
                    && progress.loop().nanoTime() - reconnectDeadlineNanos < 0
                    && groupTable.hasPosition(group, topicId);
        }

        GroupSubscriptions otherClients() {
            if (otherClients == null) {
                otherClients = clients.subscriptionsOfNonKafkaClients(group);
            }
            return otherClients;
        }
    }

    /** Starts waiting for the previous leader's consumers. Event loop only. */
    public void onElected() {
        reconnectingTopicsByGroup.clear();
        for (String group : groupTable.groups()) {
            Set<Integer> leased = Set.copyOf(groupTable.topicIdsReadWithLeases(group));
            // The topics of pull and remoting consumers are not recorded.
            boolean hadPulls = reconnectTimeLeft(group).isPresent();
            if ((hadPulls || !leased.isEmpty()) && !consumeModes.isKafka(group)) {
                reconnectingTopicsByGroup.put(group, topicId -> hadPulls || leased.contains(topicId));
            }
        }
        reconnectDeadlineNanos = progress.loop().nanoTime() + ClientRegistry.NEW_LEADER_GRACE.toNanos();
    }

    /** Returns how much longer the consumer group's pull and remoting consumers may be reconnecting. */
    Optional<Duration> reconnectTimeLeft(String group) {
        return consumeModes.reconnectTimeLeft(group);
    }

    /** Returns whether the consumer group has a waiting receive request, or may have Kafka members. Event loop only. */
    public boolean isInUse(String group) {
        return progress.subscriptions().hasWaiters(group) || kafka.isInUse(group) || awaitsKafkaMembers(group);
    }

    boolean awaitsKafkaMembers(String group) {
        return kafka.isAwaited(group);
    }

    /** Returns whether Kafka members read the topic, or the consumer group was last used by Kafka consumers. */
    public boolean isReadByKafka(String group, int topicId) {
        return consumeModes.isKafka(group)
                || kafka.isConsuming(group, topicAccess.topics().nameOf(topicId));
    }

    /** Returns whether the consumer group {@linkplain #isReadByKafka is read by Kafka consumers}, or remoting members read the topic. */
    public boolean isReadByOffset(String group, int topicId) {
        return isReadByKafka(group, topicId)
                || remoting.isConsuming(group, topicAccess.topics().nameOf(topicId));
    }

    public boolean hasNonKafkaConsumers(String group) {
        return !new Readers(group).otherClients().isEmpty();
    }

    /** Returns whether the last Kafka consumer that joined the consumer group was a share consumer. */
    public boolean isShareGroup(String group) {
        return consumeModes.isShareGroup(group, groupTable.groupId(group));
    }

    /** A share group no longer counts as read by Kafka consumers that commit offsets, even where no share consumer fetches. */
    public void setShareGroup(Caller caller, String group, boolean isShareGroup) {
        if (isShareGroup) {
            consumeModes.setKafka(caller.identity().user(), group, false);
        }
        consumeModes.setShareGroup(caller.identity().user(), group, groupTable.groupId(group), isShareGroup);
    }

    boolean isRecordedAsKafka(String group) {
        return consumeModes.isKafka(group);
    }

    public void onRemotingConsumerAdmitted(Caller caller, String group, ConsumerMode mode) {
        String user = caller.identity().user();
        RemotingType type = mode.getBroadcasting()
                ? RemotingType.BROADCAST
                : mode.getPulling() ? RemotingType.PULL : RemotingType.PUSH;
        remotingTypes.put(
                keyOfUser(user, group, caller.clientId()), new DeclaredType(type, admissionCounter.incrementAndGet()));
        consumeModes.setBroadcastMode(user, group, type == RemotingType.BROADCAST);
        consumeModes.onConnected(user, group);
    }

    RemotingType remotingType(String group, String clientId) {
        return remotingTypes.getOfAllUsers(PerUserLruCache.key(group, clientId).digest()).stream()
                .max(Comparator.comparingLong(DeclaredType::sequence))
                .map(DeclaredType::type)
                .orElse(RemotingType.PUSH);
    }

    /** Returns whether the consumer group has Kafka members, or was last used by Kafka consumers. */
    public boolean usesKafkaConsumers(String group) {
        return consumeModes.isKafka(group) || clients.hasKafkaMembers(group);
    }

    /**
     * Returns whether the consumer group's most recent consumer used broadcast mode. Broadcast consumers keep their
     * offsets locally, so this flag may be all that the broker stores about the group.
     */
    public boolean isRecordedAsBroadcast(String group) {
        return consumeModes.isBroadcast(group);
    }

    /** Replicates which consumer groups broadcast or have consumers, based on the clients connected now. */
    public void replicateConsumeModes() {
        Set<String> remotingGroups = remoting.names();
        Map<String, String> byOffset =
                new HashMap<>(clients.usersByGroup((type, library) -> type == PULL_CONSUMER && !library.isKafka()));
        remotingGroups.forEach(group -> remoting.user(group).ifPresent(user -> byOffset.put(group, user)));
        consumeModes.replaceConnectedGroups(byOffset);
        clients.usersByGroup((type, library) -> !library.isKafka())
                .forEach((group, user) -> consumeModes.setKafka(user, group, false));
        clients.usersByGroup((type, library) ->
                        type != PULL_CONSUMER || library.client().has(ClientBehavior.REPORTS_ITS_CONSUMER_TYPE))
                .forEach((group, user) -> {
                    if (!remotingGroups.contains(group)) {
                        consumeModes.setBroadcastMode(user, group, false);
                    }
                });
    }

    /** Discards the consumer group's records, because a new group of that name may have other consumer types. */
    public void onGroupDeleted(String group) {
        consumeModes.removeGroup(group);
    }
}
