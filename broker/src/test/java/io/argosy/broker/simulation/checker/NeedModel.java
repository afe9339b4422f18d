package io.argosy.broker.simulation.checker;

import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.broker.state.topic.TopicLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which messages are needed, from the topics' settings and the clients' sends, acknowledgements, commits and aborts. It uses
 * none of the broker's measurements. A request takes effect at an unknown time before its response, so each need has two bounds: the
 * {@linkplain #lowestNeed lowest} decides what may be deleted, and the {@linkplain #highestNeed highest} what may take space.
 */
public final class NeedModel {

    /** With a longer retention, acknowledged messages are needed too. */
    static final Duration SHORT_RETENTION_MAX = Duration.ofDays(10);

    /** A leader may not know of an event that is more recent. */
    static final long DECISION_MILLIS = 2_000;

    static final long NEVER = Long.MAX_VALUE;

    /** A leader looks for inactive consumer groups once a minute, and a job that it has planned before can still be running. */
    private static final long RETURN_NOTICED_MILLIS = 75_000;

    /** The settings of a topic that decide about its messages. */
    public record Settings(Duration retention, boolean refuses) {
        boolean isForever() {
            return retention.equals(TopicLimits.RETENTION_FOREVER);
        }

        boolean protectsUnread() {
            return refuses || isForever();
        }

        boolean keepsForReplays() {
            return retention.compareTo(SHORT_RETENTION_MAX) > 0;
        }
    }

    /** When a client first sent a request, and when it learned of its success. */
    static final class Request {
        long sentMillis = NEVER;
        long confirmedMillis = NEVER;

        boolean isSent() {
            return sentMillis != NEVER;
        }

        boolean isConfirmed() {
            return confirmedMillis != NEVER;
        }
    }

    static final class Transaction {
        final String name;
        final long begunMillis;
        final Request commit = new Request();
        long abortedMillis = NEVER;

        /** A record that was deleted before the producer asked for the commit. */
        @Nullable
        Message deletedRecord;

        Transaction(String name, long begunMillis) {
            this.name = name;
            this.begunMillis = begunMillis;
        }
    }

    static final class Group {
        final String name;
        final Topic topic;
        final Request join = new Request();

        /** The start of the last request that has surely changed its progress. */
        long activeMillis;

        /** When it last came back after it may have expired. */
        long returnedMillis = Long.MIN_VALUE;

        /** Whether it may have been removed while its consumer was idle. The consumer's next request creates it again. */
        boolean mayBeRecreated;

        Group(String name, Topic topic) {
            this.name = name;
            this.topic = topic;
        }
    }

    static final class Topic {
        final String name;
        final Settings settings;
        final Map<String, Group> groups = new TreeMap<>();
        final List<QueueModel> queues = new ArrayList<>();
        long deletedMillis = NEVER;

        Topic(String name, Settings settings) {
            this.name = name;
            this.settings = settings;
        }

        List<Message> retained() {
            return queues.stream()
                    .flatMap(queue -> queue.retained.values().stream())
                    .toList();
        }

        List<Message> messages() {
            return queues.stream().flatMap(queue -> queue.messages.stream()).toList();
        }
    }

    static final class QueueModel {
        /** By offset, including the deleted ones. */
        final List<Message> messages = new ArrayList<>();

        final NavigableMap<Long, Message> retained = new TreeMap<>();
    }

    static final class Message {
        final Topic topic;
        final int queueId;
        final long offset;
        final long bytes;
        final long storedMillis;
        private final Map<String, Request> acksByGroup = new HashMap<>();

        /** The topic to which a producer has sent it. It differs from {@link #topic} for a dead-letter message. */
        Topic origin;

        @Nullable
        Transaction transaction;

        long deletedMillis = NEVER;

        /** Whether a consumer group, or a topic without one, may have counted its deletion. */
        boolean mayBeCounted;

        /** The consumer groups for which it can count as lost even while it is stored. */
        final Set<String> mayBeLostTo = new HashSet<>();

        Message(Topic topic, int queueId, long offset, long bytes, long storedMillis) {
            this.topic = topic;
            this.origin = topic;
            this.queueId = queueId;
            this.offset = offset;
            this.bytes = bytes;
            this.storedMillis = storedMillis;
        }

        Request ackOf(Group group) {
            return acksByGroup.computeIfAbsent(group.name, any -> new Request());
        }

        boolean isDeleted() {
            return deletedMillis != NEVER;
        }

        boolean isSurelyCommitted() {
            return transaction == null || transaction.commit.isConfirmed();
        }

        boolean wasAbortedAt(long millis) {
            return transaction != null && transaction.abortedMillis <= millis;
        }

        /** Returns whether the consumer group must still get it, or else count it. */
        boolean isSurelyUnreadBy(Group group) {
            return isSurelyCommitted() && !ackOf(group).isSent();
        }

        @Override
        public String toString() {
            return topic.name + "/" + queueId + "@" + offset;
        }
    }

    private final LongSupplier now;
    private final Map<String, Topic> topics = new LinkedHashMap<>();
    private final Map<String, Group> groups = new TreeMap<>();
    private final Map<String, Transaction> transactions = new HashMap<>();
    private long groupExpiryMillis = Duration.ofDays(7).toMillis();
    private boolean isExpirySuspended;

    NeedModel(LongSupplier now) {
        this.now = now;
    }

    // ---- settings

    public void setGroupExpiry(Duration expiry) {
        groupExpiryMillis = expiry.toMillis();
    }

    public void addTopic(String name, Settings settings) {
        topics.putIfAbsent(name, new Topic(name, settings));
    }

    /** A shortened script can delete a topic that it has not created. */
    public void onTopicDeleted(String name) {
        Topic topic = topics.get(name);
        if (topic != null) {
            topic.deletedMillis = Math.min(topic.deletedMillis, now.getAsLong());
        }
    }

    /** After a restore, nothing expires. */
    void suspendExpiry() {
        isExpirySuspended = true;
    }

    // ---- producers

    /** Appends a message that takes so many bytes of the log. */
    Message onStored(Queue queue, long entryBytes, long storedMillis) {
        QueueModel model = queue(queue);
        var message = new Message(
                topic(queue.topic()),
                queue.id(),
                model.messages.size(),
                entryBytes + RetentionChecker.FILE_OVERHEAD_BYTES,
                storedMillis);
        model.messages.add(message);
        model.retained.put(message.offset, message);
        return message;
    }

    public void onTransactionBegun(String name) {
        transactions.put(name, new Transaction(name, now.getAsLong()));
    }

    public void onCommitRequested(String transaction) {
        onSent(transaction(transaction).commit);
    }

    // ---- consumers

    /** The first request of a consumer group, which reads all queues of one topic. */
    public void onJoinRequested(String name, String topic) {
        Group group = groups.computeIfAbsent(name, any -> new Group(name, topic(topic)));
        group.topic.groups.put(name, group);
        onSent(group.join);
    }

    public void onJoined(String name) {
        onConfirmed(group(name), group(name).join);
    }

    /** A consumer acknowledges a message, or commits an offset beyond a record that it has received. */
    public void onAckRequested(String group, Queue queue, long offset) {
        onSent(message(queue, offset).ackOf(group(group)));
    }

    public void onAcknowledged(String name, Queue queue, long offset) {
        Group group = group(name);
        onConfirmed(group, message(queue, offset).ackOf(group));
    }

    /** The copy continues the life of the original, which the consumer group has finished. */
    void onDeadLettered(String group, Message original, Message copy) {
        Request ack = original.ackOf(group(group));
        onSent(ack);
        ack.confirmedMillis = Math.min(ack.confirmedMillis, now.getAsLong());
        copy.origin = original.origin;
    }

    private void onSent(Request request) {
        request.sentMillis = Math.min(request.sentMillis, now.getAsLong());
    }

    private void onConfirmed(Group group, Request request) {
        if (request.isConfirmed()) {
            return;
        }
        if (group.join.isConfirmed() && now.getAsLong() >= earliestExpiryMillis(group)) {
            group.returnedMillis = now.getAsLong();
            group.mayBeRecreated = mayBeRemoved(group);
        }
        request.confirmedMillis = now.getAsLong();
        group.activeMillis = Math.max(group.activeMillis, request.sentMillis);
    }

    long earliestExpiryMillis(Group group) {
        return group.activeMillis + groupExpiryMillis;
    }

    /** Returns whether the broker must treat the messages that the consumer group has not acknowledged as unread. */
    private boolean surelyCounts(Group group) {
        long millis = now.getAsLong();
        return group.join.confirmedMillis <= millis - DECISION_MILLIS
                && (group.topic.settings.refuses || !(mayBeExpired(group) || group.mayBeRecreated));
    }

    private boolean mayBeExpired(Group group) {
        long millis = now.getAsLong();
        return millis >= earliestExpiryMillis(group) || group.returnedMillis > millis - RETURN_NOTICED_MILLIS;
    }

    // ---- needs

    /** Returns the lowest need that a leader can know of now. A transaction may be aborted until its producer learns otherwise. */
    Need lowestNeed(Message message) {
        boolean isReleasedByAny = false;
        boolean isAwaited = false;
        for (Group group : message.topic.groups.values()) {
            boolean isAcknowledged = message.ackOf(group).isSent();
            isReleasedByAny |= isAcknowledged || (!group.topic.settings.refuses && mayBeExpired(group));
            isAwaited |= !isAcknowledged && surelyCounts(group);
        }
        return needOf(
                message,
                now.getAsLong() + DECISION_MILLIS,
                !message.isSurelyCommitted(),
                isReleasedByAny && !isAwaited);
    }

    /** Returns the highest need on which a leader can act at the time. Without a consumer group, every message is unread. */
    Need highestNeed(Message message, long millis) {
        long knownMillis = millis - DECISION_MILLIS;
        boolean hasGroup = false;
        boolean isAcknowledgedByAll = true;
        for (Group group : message.topic.groups.values()) {
            hasGroup |= surelyCounts(group);
            isAcknowledgedByAll &= message.ackOf(group).confirmedMillis <= knownMillis && !group.mayBeRecreated;
        }
        Need need = needOf(message, knownMillis, message.wasAbortedAt(knownMillis), hasGroup && isAcknowledgedByAll);
        // A topic with a long retention ranks by its whole size, which includes its aborted records.
        return need == Need.FINISHED && message.topic.settings.keepsForReplays() ? Need.REPLAYABLE : need;
    }

    private Need needOf(Message message, long atMillis, boolean isAborted, boolean isAcknowledged) {
        Settings settings = message.topic.settings;
        if (message.topic.deletedMillis <= atMillis) {
            return Need.DELETED;
        }
        if (!isExpirySuspended
                && !settings.isForever()
                && message.storedMillis + settings.retention.toMillis() <= atMillis) {
            return Need.EXPIRED;
        }
        if (isAborted) {
            return Need.FINISHED;
        }
        if (settings.isForever()) {
            return Need.UNDELETABLE;
        }
        if (isAcknowledged) {
            return settings.keepsForReplays() ? Need.REPLAYABLE : Need.FINISHED;
        }
        return message.origin.settings.protectsUnread() ? Need.UNDELETABLE : Need.UNREAD;
    }

    // ---- deletions

    void onDeleted(Message message) {
        long millis = now.getAsLong();
        Topic topic = message.topic;
        topic.queues.get(message.queueId).retained.remove(message.offset);
        message.deletedMillis = millis;
        message.mayBeCounted |= !message.wasAbortedAt(millis)
                && (topic.groups.isEmpty()
                        || topic.groups.values().stream()
                                .anyMatch(group -> !message.ackOf(group).isConfirmed() || mayBeRemoved(group)));
        Transaction transaction = message.transaction;
        if (transaction != null && !transaction.commit.isSent()) {
            transaction.deletedRecord = message;
        }
    }

    /** An expired consumer group loses its unread messages before a gap at once, although they stay until a job, or for others. */
    void onGapAnnouncedAfter(Message message) {
        for (Group group : message.topic.groups.values()) {
            if (!group.topic.settings.refuses
                    && mayBeExpired(group)
                    && !message.ackOf(group).isConfirmed()) {
                message.mayBeCounted = true;
                message.mayBeLostTo.add(group.name);
            }
        }
    }

    /** Returns whether the consumer group may have expired at a time when it had nothing to read. */
    boolean mayBeRemoved(Group group) {
        long expiryMillis = earliestExpiryMillis(group);
        if (group.mayBeRecreated) {
            return true;
        }
        return !group.topic.settings.refuses
                && expiryMillis <= now.getAsLong()
                && group.topic.messages().stream()
                        .noneMatch(message -> message.isSurelyUnreadBy(group)
                                && message.storedMillis < expiryMillis - DECISION_MILLIS
                                && (message.transaction == null
                                        || message.transaction.commit.confirmedMillis < expiryMillis));
    }

    // ---- lookups

    public long endOffset(Queue queue) {
        return queue(queue).messages.size();
    }

    public boolean isDeleted(String topic) {
        return topic(topic).deletedMillis != NEVER;
    }

    Collection<Topic> topics() {
        return topics.values();
    }

    Collection<Group> groups() {
        return groups.values();
    }

    Topic topic(String name) {
        return Objects.requireNonNull(topics.get(name), name);
    }

    Group group(String name) {
        return Objects.requireNonNull(groups.get(name), name);
    }

    Transaction transaction(String name) {
        return Objects.requireNonNull(transactions.get(name), name);
    }

    QueueModel queue(Queue queue) {
        List<QueueModel> queues = topic(queue.topic()).queues;
        while (queues.size() <= queue.id()) {
            queues.add(new QueueModel());
        }
        return queues.get(queue.id());
    }

    Message message(Queue queue, long offset) {
        return queue(queue).messages.get((int) offset);
    }
}
