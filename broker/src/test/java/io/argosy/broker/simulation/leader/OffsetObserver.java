package io.argosy.broker.simulation.leader;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.simulation.checker.CompactionChecker.Copy;
import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.broker.simulation.checker.DeletionChecker;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.OffsetInterval;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v2.Message;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.wire.name.ResourceNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Reports the offset of each message to the history checker as soon as the first replica applies it. */
final class OffsetObserver {

    /** From here on the oldest messages go (docs/concepts/retention.md), by whole files of the log. */
    private static final double TRIM_THRESHOLD = 0.70;

    private static final long TRIM_DELAY_MILLIS_MAX = 15_000;
    private static final long READ_INTERVAL_MILLIS = 2_000;

    private static final int MESSAGES_PER_READ = 16;

    private final BrokerSimulation simulation;
    private final Map<Integer, String> topicNames = new TreeMap<>();
    private final Map<String, Long> endOffsets = new TreeMap<>();
    private final Map<String, Long> startOffsets = new TreeMap<>();
    /**
     * By queue, the offset below which messages left the log while it was nearly full. If they were saved, they are
     * deleted later, once they are read.
     */
    private final Map<String, Long> sizeTrimOffsetsByQueue = new TreeMap<>();

    private long logFullAtMillis = Long.MIN_VALUE / 2;
    /** The end of the furthest trim that was proposed while the log was nearly full. */
    private long sizeTrimIndex;

    private long lastCheckedTrimIndex;
    private long lastCheckedAppliedIndex;
    private long lastReadMillis;
    private boolean stopped;

    OffsetObserver(BrokerSimulation simulation) {
        this.simulation = simulation;
    }

    /** Ends the observation, because offsets are about to be undone. */
    void stop() {
        stopped = true;
    }

    void onEndOffsetAdvanced(BrokerProcess process, int topicId, int queueId, long end) {
        TopicView topic =
                process.state().topics().topicIncludingDeleted(topicId).orElseThrow();
        topicNames.put(topicId, topic.name());
        String queue = topic.name() + "/" + queueId;
        long from = endOffsets.getOrDefault(queue, 0L);
        if (stopped || end <= from) {
            return;
        }
        endOffsets.put(queue, end);
        if (isTransactional(topic.name())) {
            simulation.checker().transactions().onStableOffset(new Queue(topic.name(), queueId), end);
            return;
        }
        read(process, topicId, queueId, from, end)
                .forEach(stored -> reportStoredMessage(topic.name(), queueId, stored));
    }

    void onCommitted(LogEntry entry) {
        if (entry.type() != EntryType.COMMAND || Command.kindOf(entry.payload()) != Command.Kind.DELETE_BEFORE) {
            return;
        }
        DeleteBefore command = DeleteBefore.decode(entry.payload().duplicate());
        if (command.cause() == DeleteBefore.Cause.ACKNOWLEDGED) {
            for (DeleteBefore.StartOffset end : command.offsets()) {
                String topic = Objects.requireNonNull(topicNames.get(end.topicId()));
                simulation.checker().onAcknowledgedDeleted(topic, end.queueId(), end.offset());
            }
        }
    }

    /** Returns the retained messages in a range of offsets, up to the first one that the replica cannot read. */
    static List<StoredMessage> read(BrokerProcess process, int topicId, int queueId, long from, long end) {
        QueueReader reader = new QueueReader(
                new MessageLog(process.log()::fullyCachedLog),
                process.state().topics(),
                process.state().queues());
        QueueIndex queues = process.state().queues();
        List<StoredMessage> messages = new ArrayList<>();
        for (long next = from;
                next < end;
                next = messages.get(messages.size() - 1).offset() + 1) {
            List<ConsecutiveMessageRange> ranges;
            try {
                ranges = queues.locate(
                        topicId,
                        queueId,
                        new OffsetInterval(next, end),
                        (int) Math.min(MESSAGES_PER_READ, end - next),
                        Integer.MAX_VALUE,
                        Long.MAX_VALUE);
            } catch (CorruptEntryException unreadable) {
                break;
            }
            // The whole log counts as cached, so only the read of a deleted entry does not complete at once.
            CompletableFuture<List<StoredMessage>> found = reader.read(topicId, queueId, ranges, Long.MAX_VALUE);
            if (found.isCompletedExceptionally() || !messages.addAll(found.getNow(List.of()))) {
                break;
            }
        }
        return messages;
    }

    private List<StoredMessage> readRetained(BrokerProcess replica, int topicId, int queueId, long from, long end) {
        return simulation.offloading().readWithoutDownloads(replica, () -> read(replica, topicId, queueId, from, end));
    }

    static Message parse(StoredMessage stored) {
        try {
            return Message.parseFrom(stored.bytes());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a stored message cannot be read", e);
        }
    }

    private static String idOf(StoredMessage stored) {
        return ReadingClient.idOf(parse(stored));
    }

    private void reportStoredMessage(String topic, int queueId, StoredMessage stored) {
        Message message = parse(stored);
        long entryBytes = simulation.group().entry(stored.logIndex()).frameBytes();
        simulation
                .checker()
                .retention()
                .onStored(
                        ReadingClient.idOf(message),
                        topic,
                        queueId,
                        stored.offset(),
                        entryBytes,
                        simulation.time().millis());
        if (FloodProducer.sendsTo(topic)) {
            return;
        }
        if (isCompacted(topic)) {
            simulation
                    .checker()
                    .compaction()
                    .onStored(
                            new Queue(topic, queueId),
                            stored.offset(),
                            KeyedMessages.writeOf(message),
                            KeyedMessages.formsOf(stored, message));
        } else if (topic.startsWith(ResourceNames.DEAD_LETTER_PREFIX)) {
            reportDeadLetter(topic.substring(ResourceNames.DEAD_LETTER_PREFIX.length()), message);
        } else if (topic.equals(NamedProducer.TOPIC)) {
            simulation.checker().onChosenIdStored(NamedProducer.sendOf(message), stored.offset());
        } else if (topic.equals(KafkaClients.TOPIC)) {
            simulation.checker().kafka().onStored(message.getBody().toStringUtf8());
        } else if (topic.equals(AtomicOutputs.TOPIC)) {
            AtomicOutputs.reportStored(message, simulation.checker());
        } else {
            simulation
                    .checker()
                    .onEnqueued(message.getSystemProperties().getMessageId(), topic, queueId, stored.offset());
        }
    }

    private boolean isCompacted(String topic) {
        return simulation.checker().compaction().isCompacted(topic);
    }

    /** Returns whether only the topic's own readers check it, which also read from followers. */
    private boolean isTransactional(String topic) {
        return simulation.checker().transactions().checks(topic);
    }

    private boolean hasDeliveryRules(String topic) {
        return !FloodProducer.sendsTo(topic) && !isCompacted(topic) && !isTransactional(topic);
    }

    private void reportDeadLetter(String group, Message message) {
        String id = message.getUserPropertiesOrThrow("DLQ_ORIGIN_MESSAGE_ID");
        String reason = message.getUserPropertiesOrThrow("DLQ_REASON");
        if (reason.equals("ttl-expired")) {
            simulation.checker().onDeadLetteredByTtl(group, id);
        } else {
            simulation.checker().onDeadLettered(group, id, reason.equals("expired"));
        }
    }

    /** Permits the deletion of recent messages for a short time, as if the log were nearly full. */
    void allowTrimOfRecentMessages() {
        logFullAtMillis = simulation.time().millis();
    }

    /** Judges a trim when it is proposed, because an outage can hide its effect for any length of time. */
    void onTrimProposed(Machine proposer, long upToIndex) {
        proposer.log().ifPresent(this::observeUsage);
        if (wasRecentlyFull()) {
            sizeTrimIndex = Math.max(sizeTrimIndex, upToIndex);
        }
    }

    /** As {@link #onTrimProposed}, for start offsets. */
    void onDeletionProposed(BrokerProcess proposer, DeleteBefore command) {
        observeUsage(proposer.log());
        if (wasRecentlyFull()) {
            command.offsets()
                    .forEach(start -> proposer.state()
                            .topics()
                            .topicIncludingDeleted(start.topicId())
                            .ifPresent(topic -> sizeTrimOffsetsByQueue.merge(
                                    topic.name() + "/" + start.queueId(), start.offset(), Math::max)));
        }
    }

    private void observeUsage(ReplicaLog log) {
        if (log.storedFraction() >= TRIM_THRESHOLD) {
            allowTrimOfRecentMessages();
        }
    }

    private boolean wasRecentlyFull() {
        return simulation.time().millis() - logFullAtMillis < TRIM_DELAY_MILLIS_MAX;
    }

    /** Checks that only old messages were deleted since the last call, unless the log was nearly full. */
    void checkDeletions() {
        simulation.leader().ifPresent(process -> {
            observeUsage(process.log());
            if (stopped || process.log().appliedIndex() == lastCheckedAppliedIndex) {
                return;
            }
            lastCheckedAppliedIndex = process.log().appliedIndex();
            long trimIndex = process.state().queues().trimIndex();
            boolean wasFull = wasRecentlyFull() || (lastCheckedTrimIndex < trimIndex && trimIndex <= sizeTrimIndex);
            lastCheckedTrimIndex = trimIndex;
            long retainedSinceMillis =
                    simulation.time().millis() - simulation.script().retention().toMillis();
            boolean hasMoved = process.state().queues().movedIndex() > 0;
            TopicTable topics = process.state().topics();
            for (TopicView topic : Stream.concat(topics.all().stream(), topics.softDeletedTopics())
                    .toList()) {
                for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
                    long begin = process.state().queues().minOffset(topic.topicId(), queueId);
                    String queue = topic.name() + "/" + queueId;
                    if (wasFull && !hasMoved) {
                        sizeTrimOffsetsByQueue.merge(
                                queue, process.state().queues().firstOffsetInLog(topic.topicId(), queueId), Math::max);
                    }
                    long keptSinceMillis = wasFull || begin <= sizeTrimOffsetsByQueue.getOrDefault(queue, 0L)
                            ? Long.MAX_VALUE
                            : retainedSinceMillis;
                    Long before = startOffsets.put(queue, begin);
                    if (begin == (before == null ? 0 : before)) {
                        continue;
                    }
                    if (!hasDeliveryRules(topic.name())) {
                        simulation
                                .checker()
                                .retention()
                                .onDeleted(simulation.time().millis(), topic.name(), queueId, begin);
                    } else {
                        simulation.checker().onTrimmed(topic.name(), queueId, begin, keptSinceMillis);
                    }
                }
            }
            if (hasMoved) {
                // After an upgrade, a trim by the earlier rules can follow the raise of the level, but no job.
                simulation.checker().retention().enableHistoryRules();
            }
            if (simulation.script().logBytesMax() < Integer.MAX_VALUE
                    && simulation.time().millis() >= lastReadMillis + READ_INTERVAL_MILLIS) {
                lastReadMillis = simulation.time().millis();
                replicas().forEach(replica -> readQueues(replica, /* withFloods= */ false));
            }
            if (lastCheckedAppliedIndex == simulation.group().lastIndex()) {
                checkReplicas(process);
            }
        });
    }

    private Stream<BrokerProcess> replicas() {
        return simulation.group().machines().stream().flatMap(machine -> machine.process().stream());
    }

    /** Checks the replicas that have applied the whole log, as the leader has. */
    private void checkReplicas(BrokerProcess leader) {
        List<BrokerProcess> replicas = replicas()
                .filter(replica -> replica.log().appliedIndex() == lastCheckedAppliedIndex)
                .toList();
        if (leader.state().queues().trimCount() > 0) {
            for (TopicView topic : leader.state().topics().all()) {
                simulation
                        .checker()
                        .retention()
                        .checkStartOffsets(
                                topic.name(),
                                replicas.stream()
                                        .map(replica -> startOffsetsOf(replica, topic))
                                        .toList());
            }
        }
        if (leader.state().features().isOn(Feature.DELETION_COUNTS)) {
            List<BrokerProcess> counting = leader.state().queues().trimCount() == 0 ? List.of(leader) : replicas;
            for (TopicView topic : leader.state().topics().all()) {
                if (hasDeliveryRules(topic.name())) {
                    simulation
                            .checker()
                            .onDeletionCountsReported(
                                    topic.name(),
                                    counting.stream()
                                            .map(replica -> deletionCounts(replica, topic))
                                            .toList());
                }
            }
        }
    }

    private static List<Long> startOffsetsOf(BrokerProcess replica, TopicView topic) {
        return IntStream.range(0, topic.queueCount())
                .mapToObj(queueId -> replica.state().queues().minOffset(topic.topicId(), queueId))
                .toList();
    }

    private static DeletionChecker.Counts deletionCounts(BrokerProcess replica, TopicView topic) {
        ConsumerGroupTable progress = replica.state().consumerGroups();
        Map<String, Map<Integer, Long>> byGroup = new TreeMap<>();
        for (var reader : progress.subscribers(topic.topicId())) {
            byGroup.put(
                    reader.group(),
                    progress.group(reader.group()).orElseThrow().queues().stream()
                            .filter(queue -> queue.topicId() == topic.topicId())
                            .collect(Collectors.toMap(QueueView::queueId, QueueView::deletedUnreadCount)));
        }
        return new DeletionChecker.Counts(progress.messagesDeletedWithoutConsumerGroup(topic.topicId()), byGroup);
    }

    /**
     * Reads the queues on a replica, because clients notice a missing message only while that replica leads.
     *
     * @param withFloods whether to read the topics of {@link FloodProducer} too, which takes long
     */
    void readQueues(BrokerProcess replica, boolean withFloods) {
        QueueIndex queues = replica.state().queues();
        for (TopicView topic : replica.state().topics().all()) {
            if (isCompacted(topic.name())) {
                readCompactedTopic(replica, topic.topicId());
                continue;
            }
            boolean isRead = !isTransactional(topic.name()) && (withFloods || !FloodProducer.sendsTo(topic.name()));
            for (int queueId = 0; isRead && queueId < topic.queueCount(); queueId++) {
                long start = queues.minOffset(topic.topicId(), queueId);
                long end = queues.maxOffset(topic.topicId(), queueId);
                NavigableMap<Long, String> idsByOffset = new TreeMap<>();
                readRetained(replica, topic.topicId(), queueId, start, end)
                        .forEach(stored -> idsByOffset.put(stored.offset(), idOf(stored)));
                // The read itself may have found a damaged file.
                long readEnd = idsByOffset.isEmpty() ? start : idsByOffset.lastKey() + 1;
                long wantedEnd = replica.log().isBackfilling() ? readEnd : end;
                simulation
                        .checker()
                        .retention()
                        .checkRead(
                                replica.machine().id().toString(),
                                topic.name(),
                                queueId,
                                start,
                                wantedEnd,
                                idsByOffset);
            }
        }
    }

    void readCompactedTopic(BrokerProcess replica, int topicId) {
        QueueIndex queues = replica.state().queues();
        TopicView topic = replica.state().topics().topic(topicId).orElseThrow();
        long appliedIndex = replica.log().appliedIndex();
        for (int queueId = 0; isCompacted(topic.name()) && queueId < topic.queueCount(); queueId++) {
            long start = queues.minOffset(topicId, queueId);
            long end = queues.maxOffset(topicId, queueId);
            List<Copy> copies = readRetained(replica, topicId, queueId, start, end).stream()
                    .map(KeyedMessages::copyOf)
                    .toList();
            long readEnd =
                    copies.isEmpty() ? start : copies.get(copies.size() - 1).offset() + 1;
            simulation
                    .checker()
                    .compaction()
                    .onReplicaRead(
                            replica.machine().id().toString(),
                            appliedIndex,
                            appliedIndex == simulation.group().lastIndex(),
                            new Queue(topic.name(), queueId),
                            start,
                            replica.log().isBackfilling() ? readEnd : end,
                            copies);
        }
    }
}
