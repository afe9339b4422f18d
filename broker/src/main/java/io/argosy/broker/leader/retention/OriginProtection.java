package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.history.MessageScanner;
import io.argosy.broker.leader.retention.TopicBacklog.Charge;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.group.ConsumerGroupViews.FirstUnreadOffset;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ResourceNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/**
 * Gives dead letters and retries the protection of the topics that they came from (ADR 112). While such a topic has an unread message of
 * an origin with undeletable messages, all its unread messages are undeletable, and each counts against the share of its origin.
 * If the topic has a protection of its own, only protected origins pay. Thread-safe.
 */
final class OriginProtection {

    private static final Map<Integer, Double> ALL_UNEXAMINED = Map.of(MessageOrigins.UNEXAMINED, 1.0);

    private final ReplicatedState state;
    private final Optional<MessageScanner> scanner;
    private final UnaryOperator<TopicView> currentProtection;
    private final Map<Integer, MessageOrigins> originsByTopicId = new ConcurrentHashMap<>();
    private final Map<Integer, Map<Integer, Double>> lastFractionsByTopicId = new ConcurrentHashMap<>();

    private volatile BiPredicate<String, String> peerMayProtect = (peer, topic) -> true;

    /** @param scanner empty if messages cannot be read, so that all count as unexamined */
    OriginProtection(
            ReplicatedState state, Optional<MessageScanner> scanner, UnaryOperator<TopicView> currentProtection) {
        this.state = state;
        this.scanner = scanner;
        this.currentProtection = currentProtection;
    }

    /** Returns whether the topic holds dead letters or retries. */
    static boolean appliesTo(TopicView topic) {
        return (ResourceNames.isDlqTopic(topic.name()) || ResourceNames.isRetryTopic(topic.name()))
                && !topic.isDeleted();
    }

    void retainTopics(Set<Integer> topicIds) {
        originsByTopicId.keySet().retainAll(topicIds);
        lastFractionsByTopicId.keySet().retainAll(topicIds);
    }

    /**
     * Returns the topics against whose shares the unread messages count; none if the messages are deletable.
     *
     * @param readsMessages whether new messages are examined, which blocks on the disk. If not, they are assumed to be like the last ones
     */
    List<Charge> chargesOf(TopicBacklog backlog, boolean readsMessages) {
        TopicView topic = backlog.topic();
        if (!backlog.hasUnread()) {
            lastFractionsByTopicId.remove(topic.topicId());
            return List.of();
        }
        if (readsMessages && scanner.isPresent()) {
            MessageOrigins origins = originsByTopicId.computeIfAbsent(
                    topic.topicId(), id -> new MessageOrigins(scanner.get(), this::mayBeProtectedOnPeer));
            lastFractionsByTopicId.put(topic.topicId(), origins.fractions(backlog));
        }
        Map<Integer, Double> fractions =
                new TreeMap<>(lastFractionsByTopicId.getOrDefault(topic.topicId(), ALL_UNEXAMINED));
        Optional<TopicView> assumedOrigin = fractions.remove(MessageOrigins.UNEXAMINED) == null
                ? Optional.empty()
                : protectedTopicOf(groupOf(topic.name()));
        if (fractions.isEmpty()) {
            return assumedOrigin.map(origin -> new Charge(origin, backlog.unreadBytes())).stream()
                    .toList();
        }
        List<Charge> charges = chargesOfExamined(backlog, fractions);
        if (TopicBacklog.hasUndeletableMessages(topic)) {
            return charges.stream()
                    .filter(charge -> charge.isPaid() && hasProtection(charge.payer()))
                    .toList();
        }
        if (fractions.keySet().stream().anyMatch(this::protects)) {
            return charges;
        }
        // A protected message may follow, but no topic is rejected for a guess that the examined messages contradict.
        return assumedOrigin.isPresent() ? List.of(new Charge(topic, 0)) : List.of();
    }

    /** The unexamined messages are assumed to be like the examined ones. */
    private List<Charge> chargesOfExamined(TopicBacklog backlog, Map<Integer, Double> fractions) {
        TopicView holder = backlog.topic();
        double examined =
                fractions.values().stream().mapToDouble(Double::doubleValue).sum();
        List<Charge> charges = new ArrayList<>();
        fractions.forEach((originId, fraction) -> {
            TopicView payer = state.topics()
                    .topic(originId)
                    .filter(origin -> paysFor(origin, holder))
                    .orElse(holder);
            charges.add(new Charge(payer, Math.round(fraction / examined * backlog.unreadBytes())));
        });
        return charges;
    }

    private boolean protects(int originId) {
        if (originId == MessageOrigins.PROTECTED_ON_PEER) {
            return hasPeers();
        }
        return state.topics().topic(originId).filter(this::hasProtection).isPresent();
    }

    /**
     * Examines the messages that a measurement has left, if any topic could protect them. Returns whether it has read any, so that the
     * measurement is outdated. Blocks on the disk.
     */
    boolean examineRemaining(List<TopicBacklog> backlogs, BooleanSupplier isWanted) {
        if (!hasPeers()
                && backlogs.stream().noneMatch(backlog -> TopicBacklog.hasUndeletableMessages(backlog.topic()))) {
            return false;
        }
        boolean hasRead = false;
        for (TopicBacklog backlog : backlogs) {
            int topicId = backlog.topic().topicId();
            MessageOrigins origins = originsByTopicId.get(topicId);
            if (origins != null
                    && lastFractionsByTopicId.getOrDefault(topicId, Map.of()).containsKey(MessageOrigins.UNEXAMINED)) {
                hasRead |= origins.examineRemaining(backlog.topic(), isWanted);
            }
        }
        return hasRead;
    }

    /** Returns the unread bytes of a dead-letter or retry topic that came from the origin, as last examined. */
    long unreadBytesFrom(TopicView origin, TopicBacklog holder) {
        Map<Integer, Double> fractions =
                lastFractionsByTopicId.getOrDefault(holder.topic().topicId(), Map.of());
        return Math.round(fractions.getOrDefault(origin.topicId(), 0.0) * holder.unreadBytes());
    }

    boolean protectsPendingOf(TopicBacklog backlog) {
        return backlog.pendingBytes() > 0
                && !TopicBacklog.hasUndeletableMessages(backlog.topic())
                && protectedTopicOf(groupOf(backlog.topic().name())).isPresent();
    }

    /** Returns whether a new dead letter of the named origin is protected. */
    boolean protectsCopyOf(String originName) {
        Optional<TopicView> origin = state.topics().topic(originName);
        return origin.isPresent() ? hasProtection(origin.get()) : mayBeProtectedOnPeer(originName);
    }

    void setPeerTopics(BiPredicate<String, String> test) {
        peerMayProtect = test;
    }

    private boolean mayBeProtectedOnPeer(String topic) {
        for (String name : state.directory().peerNames()) {
            if (peerMayProtect.test(name, topic)) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether a dead letter can stay undeletable after its redrive, for its retention or for another reader. */
    boolean keepsRedrivenMessages(TopicView deadLetters) {
        if (deadLetters.keepsAllWhenFull()) {
            return true;
        }
        for (FirstUnreadOffset unread : state.consumerGroups().firstUnreadOffsets(deadLetters.topicId())) {
            if (!unread.group().startsWith(ResourceNames.REDRIVE_PREFIX)
                    && unread.offset() < state.queues().maxOffset(deadLetters.topicId(), unread.queueId())) {
                return true;
            }
        }
        return false;
    }

    private boolean hasPeers() {
        return !state.directory().peerNames().isEmpty();
    }

    /** A client can name any origin in a retry, so a topic pays only for the consumer groups that read it. */
    boolean paysFor(TopicView origin, TopicView holder) {
        return state.consumerGroups().reads(groupOf(holder.name()), origin.topicId());
    }

    /** Returns the consumer group that owns a dead-letter or retry topic. */
    static String groupOf(String topic) {
        String prefix = ResourceNames.isDlqTopic(topic) ? ResourceNames.DEAD_LETTER_PREFIX : ResourceNames.RETRY_PREFIX;
        return topic.substring(prefix.length());
    }

    private Optional<TopicView> protectedTopicOf(String group) {
        return state.consumerGroups().topicIdsOf(group).stream()
                .flatMap(topicId -> state.topics().topic(topicId).stream())
                .filter(this::hasProtection)
                .findFirst();
    }

    boolean hasProtection(TopicView origin) {
        return TopicBacklog.hasUndeletableMessages(currentProtection.apply(origin));
    }
}
