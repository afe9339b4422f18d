package io.argosy.broker.simulation.leader;

import io.argosy.broker.simulation.checker.CapacityModel;
import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.broker.simulation.checker.SilentLossChecker;
import io.argosy.broker.simulation.checker.SpaceChecker;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.history.AddHistoryFile;
import io.argosy.broker.state.history.CommitHistoryFiles;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.OffsetInterval;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v2.Message;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.wire.name.ResourceNames;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Reports the messages, cuts and jobs of a {@link SpaceWorkload} to the checker, in the order of the log. */
final class SpaceObserver {

    /** The time from the return of a replica until a leader serves again. */
    private static final long RECOVERY_MILLIS = 3_000;

    private record Place(Queue queue, long offset) {}

    private final BrokerSimulation simulation;
    private final Map<Integer, String> topicNames = new HashMap<>();
    private final Set<Long> liveFileIds = new HashSet<>();
    private final Map<String, Place> placesByMessageId = new HashMap<>();
    private final Map<Queue, Long> endOffsets = new HashMap<>();
    private long cleanIndex;
    private long observedIndex;
    private boolean hasUncheckedJob;

    SpaceObserver(BrokerSimulation simulation) {
        this.simulation = simulation;
    }

    private SpaceChecker checker() {
        return simulation.checker().space();
    }

    /** The first replica that applies an entry reports its effects. */
    void onApplied(BrokerProcess replica, List<LogEntry> entries) {
        long index = entries.get(entries.size() - 1).index();
        if (index <= observedIndex) {
            return;
        }
        for (LogEntry entry : entries) {
            hasUncheckedJob |= entry.index() > observedIndex
                    && entry.type() == EntryType.COMMAND
                    && Command.kindOf(entry.payload()) == Command.Kind.COMMIT_FILES;
        }
        observedIndex = index;
        for (TopicView topic : replica.state().topics().allIncludingDeleted()) {
            topicNames.put(topic.topicId(), topic.name());
            for (int id = 0; id < topic.queueCount(); id++) {
                var queue = new Queue(topic.name(), id);
                long from = endOffsets.getOrDefault(queue, 0L);
                long end = replica.state().queues().maxOffset(topic.topicId(), id);
                if (end > from) {
                    endOffsets.put(queue, end);
                    onStored(topic, queue, OffsetObserver.read(replica, topic.topicId(), id, from, end));
                }
            }
        }
        if (hasUncheckedJob && !replica.log().isBackfilling()) {
            checkGaps(replica);
        }
    }

    private void onStored(TopicView topic, Queue queue, List<StoredMessage> messages) {
        messages.stream()
                .collect(Collectors.groupingBy(StoredMessage::logIndex, TreeMap::new, Collectors.toList()))
                .forEach((index, batch) -> {
                    LogEntry entry = simulation.group().entry(index);
                    if (topic.isCompacted()) {
                        checker()
                                .table()
                                .onStored(
                                        batch.stream().map(SpaceObserver::keyOf).toList(),
                                        index,
                                        entry.frameBytes(),
                                        millisOf(entry));
                    } else {
                        batch.forEach(
                                stored -> onStored(queue, stored, entry.frameBytes() / batch.size(), millisOf(entry)));
                    }
                });
    }

    private void onStored(Queue queue, StoredMessage stored, long bytes, long millis) {
        Message message = OffsetObserver.parse(stored);
        if (ResourceNames.isDlqTopic(queue.topic())) {
            String group = queue.topic().substring(ResourceNames.DEAD_LETTER_PREFIX.length());
            Place origin = Objects.requireNonNull(
                    placesByMessageId.get(message.getUserPropertiesOrThrow("DLQ_ORIGIN_MESSAGE_ID")));
            checker().onDeadLettered(group, origin.queue, origin.offset, queue, bytes, millis);
        } else {
            placesByMessageId.put(ReadingClient.idOf(message), new Place(queue, stored.offset()));
            Optional<String> transaction =
                    message.getSystemProperties().getKeysList().stream().findFirst();
            checker().onStored(queue, bytes, millis, transaction);
        }
    }

    /** Lists the offsets that remain after a job. If the replica lacks a file, a later entry repeats that. */
    private void checkGaps(BrokerProcess replica) {
        Map<Queue, Set<Long>> offsetsByQueue = new LinkedHashMap<>();
        try {
            for (TopicView topic : replica.state().topics().all()) {
                for (int id = 0; id < topic.queueCount() && !topic.isCompacted(); id++) {
                    offsetsByQueue.put(
                            new Queue(topic.name(), id),
                            storedOffsets(replica.state().queues(), topic.topicId(), id));
                }
            }
        } catch (CorruptEntryException missingFile) {
            return;
        }
        hasUncheckedJob = false;
        offsetsByQueue.forEach((queue, offsets) -> {
            if (endOffsets.containsKey(queue)) {
                checker().onOffsetsAfterJob(queue, offsets);
            }
        });
    }

    private static Set<Long> storedOffsets(QueueIndex queues, int topicId, int queueId) {
        Set<Long> offsets = new HashSet<>();
        long end = queues.maxOffset(topicId, queueId);
        for (long next = queues.minOffset(topicId, queueId); next < end; ) {
            List<ConsecutiveMessageRange> ranges = queues.locate(
                    topicId,
                    queueId,
                    new OffsetInterval(next, end),
                    (int) (end - next),
                    Integer.MAX_VALUE,
                    Long.MAX_VALUE);
            ranges.forEach(range ->
                    LongStream.range(range.baseOffset(), range.endOffset()).forEach(offsets::add));
            next = ranges.isEmpty() ? end : ranges.get(ranges.size() - 1).endOffset();
        }
        return offsets;
    }

    private static String keyOf(StoredMessage stored) {
        return OffsetObserver.parse(stored).getSystemProperties().getKeys(0);
    }

    private static long millisOf(LogEntry entry) {
        return Command.timestampMillisOf(entry.payload()) - Machine.EPOCH_MILLIS;
    }

    void onCommitted(LogEntry entry) {
        if (entry.type() != EntryType.COMMAND) {
            return;
        }
        ByteBuffer payload = entry.payload().duplicate();
        switch (Command.kindOf(payload)) {
            case DELETE_BEFORE -> onDeletion(DeleteBefore.decode(payload), millisOf(entry));
            case DELETE_TOPIC ->
                simulation
                        .checker()
                        .needs()
                        .onTopicDeleted(DeleteTopic.decode(payload).name());
            case ADD_FILE -> checker().onFileWritten();
            case COMMIT_FILES -> onJob(CommitHistoryFiles.decode(payload));
            default -> {}
        }
    }

    /** Acknowledged messages behind an unfinished one are deleted by later jobs, which {@link #checkGaps} reports. */
    private void onDeletion(DeleteBefore command, long millis) {
        Map<Queue, Long> offsets = new LinkedHashMap<>();
        command.offsets()
                .forEach(start -> offsets.put(new Queue(nameOf(start.topicId()), start.queueId()), start.offset()));
        simulation.checker().recordEvent("a deletion with the cause " + command.cause() + " ends at " + offsets);
        if (command.cause() == DeleteBefore.Cause.ACKNOWLEDGED) {
            simulation.checker().losses().onGapsAnnounced(offsets);
        } else {
            checker().onCut(offsets, millis);
        }
    }

    private String nameOf(int topicId) {
        return Objects.requireNonNull(topicNames.get(topicId));
    }

    private void onJob(CommitHistoryFiles job) {
        liveFileIds.addAll(job.stagedIds());
        job.retiredIds().forEach(liveFileIds::remove);
        // A job that leaves gaps in another topic has a compaction progress too.
        var compaction =
                job.compaction().filter(progress -> nameOf(progress.topicId()).equals(SpaceWorkload.TABLE));
        checker()
                .table()
                .onJob(
                        compaction.isPresent(),
                        files(job.retiredIds())
                                .mapToLong(AddHistoryFile::sizeBytes)
                                .sum(),
                        files(job.stagedIds())
                                .mapToLong(AddHistoryFile::sizeBytes)
                                .sum(),
                        tableExtents(job.stagedIds())
                                .mapToLong(HistoryExtent::endOffset)
                                .max()
                                .orElse(0));
        compaction.filter(progress -> progress.cleanIndex() > cleanIndex).ifPresent(progress -> {
            cleanIndex = progress.cleanIndex();
            long bytes = tableExtents(liveFileIds)
                    .filter(extent -> extent.firstLogIndex() <= cleanIndex)
                    .mapToLong(HistoryExtent::fileBytes)
                    .sum();
            simulation.checker().recordEvent("a compaction pass leaves " + bytes + " bytes");
            checker().table().onPassFinished(cleanIndex, bytes);
        });
    }

    private Stream<AddHistoryFile> files(Collection<Long> ids) {
        return ids.stream()
                .map(id -> AddHistoryFile.decode(
                        simulation.group().entry(id).payload().duplicate()));
    }

    private Stream<HistoryExtent> tableExtents(Collection<Long> fileIds) {
        return files(fileIds)
                .flatMap(file -> file.extents().stream())
                .filter(extent -> nameOf(extent.topicId()).equals(SpaceWorkload.TABLE));
    }

    /** Call it for an outage that is too short for {@link #checkProgress} to see. */
    void onMajorityDown() {
        checker().allowDelay(RECOVERY_MILLIS);
    }

    /** Requires progress while a majority of replicas is reachable and has free space. */
    void checkProgress() {
        long healthyCount = simulation.group().machines().stream()
                .filter(machine -> machine.isUp()
                        && !machine.isIsolated()
                        && machine.sharedDisk().filter(SharedDisk::isNearlyFull).isEmpty())
                .count();
        if (healthyCount <= BrokerSimulation.REPLICAS / 2) {
            onMajorityDown();
        }
        // A replica that starts does not know for how long its disk has been short of space.
        if (simulation.script().hasSharedDisks()
                && !simulation.group().machines().stream().allMatch(Machine::isUp)) {
            checker().allowDelay(CapacityModel.GRACE_PERIOD.toMillis());
        }
        checker().checkProgress();
        simulation.time().schedule(VirtualTime.SECOND, this::checkProgress);
    }

    private void checkCounts(ConsumerGroupTable groups, TopicView topic) {
        SilentLossChecker losses = simulation.checker().losses();
        losses.checkCountOfTopic(topic.name(), groups.messagesDeletedWithoutConsumerGroup(topic.topicId()));
        for (var subscriber : groups.subscribers(topic.topicId())) {
            losses.checkCountOfGroup(
                    subscriber.group(),
                    groups.group(subscriber.group()).orElseThrow().queues().stream()
                            .mapToLong(QueueView::deletedUnreadCount)
                            .sum());
        }
    }

    /** Compares the queues and the loss counts of a replica with the model, if the replica has applied the whole log. */
    void checkReplica(BrokerProcess replica) {
        if (replica.log().appliedIndex() < simulation.group().lastIndex()) {
            return;
        }
        QueueIndex queues = replica.state().queues();
        String name = replica.machine().id().toString();
        for (TopicView topic : replica.state().topics().all()) {
            if (!endOffsets.containsKey(new Queue(topic.name(), 0))) {
                continue;
            }
            if (!topic.isCompacted()) {
                checkCounts(replica.state().consumerGroups(), topic);
            }
            for (int id = 0; id < topic.queueCount(); id++) {
                Stream<StoredMessage> messages = OffsetObserver.read(
                        replica,
                        topic.topicId(),
                        id,
                        queues.minOffset(topic.topicId(), id),
                        queues.maxOffset(topic.topicId(), id))
                        .stream();
                if (topic.isCompacted()) {
                    checker()
                            .table()
                            .checkRead(
                                    name,
                                    messages.collect(Collectors.toMap(StoredMessage::offset, SpaceObserver::keyOf)));
                } else {
                    checker()
                            .checkRead(
                                    name,
                                    new Queue(topic.name(), id),
                                    messages.map(StoredMessage::offset).collect(Collectors.toSet()));
                }
            }
        }
    }
}
