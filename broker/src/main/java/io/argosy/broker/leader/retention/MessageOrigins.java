package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.history.MessageScanner;
import io.argosy.broker.log.EditableMessage;
import io.argosy.broker.state.group.OffsetSet;
import io.argosy.broker.state.queue.OutdatedRangeException;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.NotCommittedException;
import io.argosy.raft.RaftNode.TrimmedException;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.wire.name.DeadLetterProperties;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.name.ResourceNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows from which topic each unread message of one dead-letter or retry topic has come. It reads each message once, so it also covers
 * the messages of earlier versions. The lock guards all fields; methods block on the disk.
 */
final class MessageOrigins {

    private static final Logger log = LoggerFactory.getLogger(MessageOrigins.class);

    /** The origin of the messages that name no topic, one that was deleted permanently, or a peer's topic without protection. */
    static final int NONE = 0;

    /** The origin of the messages that name a topic which only a peer hosts, and whose messages may be undeletable there. */
    static final int PROTECTED_ON_PEER = -2;

    /** The origin of the messages that have not been read yet. */
    static final int UNEXAMINED = -1;

    /** Bounds the time of one measurement. Each scan reads a few megabytes. */
    private static final int SCANS_PER_CALL_MAX = 8;

    /** Clients choose the names, so those of topics that are not hosted here are stored only up to this number of origins. */
    private static final int ORIGINS_MAX = 1024;

    /** Stands for the names beyond that number. No topic can have it. */
    private static final String OTHER_ORIGINS = " ";

    /** The examined messages of one origin. */
    private static final class Messages {
        final Map<Integer, OffsetSet> offsetsByQueue = new HashMap<>();
        long count;
        long bytes;
    }

    private final MessageScanner scanner;
    private final TopicTable topics;
    private final Predicate<String> mayBeProtectedOnPeer;

    /** By name, because a topic can be deleted, created again or added to this broker group after its messages were examined. */
    private final Map<String, Messages> messagesByOrigin = new TreeMap<>();

    // By queue ID, the messages in [first, next) are examined.
    private long[] firstOffsets = {};
    private long[] nextOffsets = {};

    MessageOrigins(MessageScanner scanner, Predicate<String> mayBeProtectedOnPeer) {
        this.mayBeProtectedOnPeer = mayBeProtectedOnPeer;
        this.scanner = scanner;
        this.topics = scanner.state().topics();
    }

    /** Returns by the ID of the origin topic which fraction of the unread bytes it has. An origin with an unread message is present. */
    synchronized Map<Integer, Double> fractions(TopicBacklog backlog) {
        TopicView topic = backlog.topic();
        long[] endOffsets = endOffsetsOf(topic);
        forgetReadMessages(backlog, endOffsets);
        examineNewMessages(topic, endOffsets);
        Map<Integer, Double> weights = new TreeMap<>();
        double examinedCount = 0;
        for (Map.Entry<String, Messages> origin : messagesByOrigin.entrySet()) {
            Messages messages = origin.getValue();
            long count = unreadCount(messages, backlog.finished());
            if (count > 0) {
                weights.merge(
                        idOf(topic, origin.getKey()), (double) count * messages.bytes / messages.count, Double::sum);
                examinedCount += count;
            }
        }
        long unexaminedCount = unexaminedCount(endOffsets);
        if (unexaminedCount > 0) {
            double averageBytes = weights.isEmpty() ? 1 : sum(weights) / examinedCount;
            weights.put(UNEXAMINED, unexaminedCount * averageBytes);
        }
        double total = sum(weights);
        weights.replaceAll((origin, weight) -> weight / total);
        return weights;
    }

    private long[] endOffsetsOf(TopicView topic) {
        long[] endOffsets = new long[topic.queueCount()];
        Arrays.setAll(endOffsets, queueId -> scanner.state().queues().maxOffset(topic.topicId(), queueId));
        return endOffsets;
    }

    /** Examines the present messages, up to an unreadable one, and returns whether it has read any. Measurements can run in between. */
    boolean examineRemaining(TopicView topic, BooleanSupplier isWanted) {
        long[] endOffsets = endOffsetsOf(topic);
        boolean hasRead = false;
        while (isWanted.getAsBoolean() && examineNextMessages(topic, endOffsets)) {
            hasRead = true;
        }
        return hasRead;
    }

    private synchronized boolean examineNextMessages(TopicView topic, long[] endOffsets) {
        if (endOffsets.length != nextOffsets.length) {
            return false;
        }
        long before = unexaminedCount(endOffsets);
        examineNewMessages(topic, endOffsets);
        return unexaminedCount(endOffsets) < before;
    }

    private void forgetReadMessages(TopicBacklog backlog, long[] endOffsets) {
        long[] unread = new long[endOffsets.length];
        Arrays.setAll(unread, queueId -> backlog.firstUnreadOffsets().getOrDefault(queueId, endOffsets[queueId]));
        boolean startsAgain = unread.length != firstOffsets.length;
        for (int queueId = 0; queueId < unread.length && !startsAgain; queueId++) {
            startsAgain = unread[queueId] < firstOffsets[queueId];
        }
        if (startsAgain) {
            messagesByOrigin.clear();
            nextOffsets = unread.clone();
        }
        firstOffsets = unread;
        Arrays.setAll(nextOffsets, queueId -> Math.max(nextOffsets[queueId], unread[queueId]));
        for (Messages messages : messagesByOrigin.values()) {
            messages.offsetsByQueue.forEach((queueId, offsets) -> offsets.removeBelow(unread[queueId]));
        }
        messagesByOrigin.values().removeIf(messages -> unreadCount(messages, FinishedMessages.NONE) == 0);
    }

    private void examineNewMessages(TopicView topic, long[] endOffsets) {
        try {
            for (int scans = 0; scans < SCANS_PER_CALL_MAX && unexaminedCount(endOffsets) > 0; scans++) {
                scanner.scan(topic, nextOffsets, (queueId, offset, message) -> add(topic, queueId, offset, message));
            }
        } catch (IOException
                | CorruptEntryException
                | TrimmedException
                | NotCommittedException
                | OutdatedRangeException e) {
            // The messages stay unexamined, which protects them, and the next measurement tries again.
            log.debug("cannot read the origins of messages topic={} cause={}", topic.name(), e.toString());
        }
    }

    private long unexaminedCount(long[] endOffsets) {
        long count = 0;
        for (int queueId = 0; queueId < endOffsets.length; queueId++) {
            count += Math.max(0, endOffsets[queueId] - nextOffsets[queueId]);
        }
        return count;
    }

    private void add(TopicView topic, int queueId, long offset, ByteBuffer bytes) throws IOException {
        int sizeBytes = bytes.remaining();
        EditableMessage message = EditableMessage.parse(bytes);
        String name = ResourceNames.isDlqTopic(topic.name())
                ? message.property(DeadLetterProperties.ORIGIN_TOPIC, "")
                : message.remotingProperty(RemotingProperties.RETRY_TOPIC);
        if (messagesByOrigin.size() >= ORIGINS_MAX
                && !name.isEmpty()
                && find(topic, name).isEmpty()) {
            name = OTHER_ORIGINS;
        }
        Messages messages = messagesByOrigin.computeIfAbsent(name, absent -> new Messages());
        messages.offsetsByQueue.computeIfAbsent(queueId, id -> new OffsetSet()).add(offset, offset + 1);
        messages.count++;
        messages.bytes += Math.max(1, sizeBytes);
    }

    private int idOf(TopicView holder, String name) {
        if (name.isEmpty()) {
            return NONE;
        }
        Optional<TopicView> origin = find(holder, name);
        if (origin.isPresent()) {
            return origin.get().topicId();
        }
        if (name.equals(OTHER_ORIGINS)
                || mayBeProtectedOnPeer.test(name)
                || mayBeProtectedOnPeer.test(Namespaces.join(Namespaces.prefixOf(holder.name()), name))) {
            return PROTECTED_ON_PEER;
        }
        // The ID shows how much a restore of the topic would protect.
        return topics.softDeletedTopics()
                .filter(deleted -> deleted.name().equals(name))
                .findFirst()
                .map(TopicView::topicId)
                .orElse(NONE);
    }

    /** A client that sends a retry itself may not know its namespace. */
    private Optional<TopicView> find(TopicView holder, String name) {
        return topics.topic(Namespaces.join(Namespaces.prefixOf(holder.name()), name))
                .or(() -> topics.topic(name));
    }

    private static long unreadCount(Messages messages, FinishedMessages finished) {
        long count = 0;
        for (Map.Entry<Integer, OffsetSet> queue : messages.offsetsByQueue.entrySet()) {
            OffsetSet done = finished.offsets().get(queue.getKey());
            count += queue.getValue().size()
                    - (done == null ? 0 : queue.getValue().countShared(done));
        }
        return count;
    }

    private static double sum(Map<Integer, Double> weights) {
        return weights.values().stream().mapToDouble(Double::doubleValue).sum();
    }
}
