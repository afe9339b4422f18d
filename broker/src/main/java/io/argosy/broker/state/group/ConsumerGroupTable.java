package io.argosy.broker.state.group;

import static java.util.Comparator.comparingInt;
import static java.util.Comparator.comparingLong;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConditionalEnqueue.LeasedMessage;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.ExtendTopicToBrokerGroup.Subscriber;
import io.argosy.broker.state.command.RestoreOrPurgeDeleted;
import io.argosy.broker.state.command.RetainedFilter;
import io.argosy.broker.state.command.SettingsTimestamp;
import io.argosy.broker.state.command.StoreConsumerFilters;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.command.UndoWindow.Result;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.ConsumerProgressStore.StoredGroup;
import io.argosy.broker.state.group.ConsumerProgressStore.StoredQueue;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.queue.QueueOffsetRanges;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.topic.RetryTopics;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.GroupView;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The consumer groups and their progress (acknowledgements, leases and committed offsets), as applied on this replica.
 * The state is held in memory and persisted with each batch of applied log entries.
 *
 * <p>Only the applier thread writes, under this object's lock. Readers, such as admin requests, take the same lock and
 * copy what they need. Handing reads to the applier thread instead would make them wait for its disk writes.
 */
public final class ConsumerGroupTable implements ConsumerGroupViews, CommandApplier {

    private static final int TOMBSTONES_MAX = 1000;

    /** How long push consumers get to acknowledge after a topic is restored. Must be equal on all replicas. */
    private static final long ACK_GRACE_AFTER_RESTORE_MILLIS = 30_000;

    private final Map<String, AppliedGroup> groups = new TreeMap<>();
    /** By ID. Their progress is frozen, except that it is removed for a topic that is deleted permanently. */
    private final Map<Integer, AppliedGroup> softDeletedGroups = new TreeMap<>();

    private final ConsumerGroupLookup lookup = new ConsumerGroupLookup(groups, softDeletedGroups);
    private final GenerationStore generations = new GenerationStore();
    private final StateStore store;
    private final IntPredicate topicExists;
    private final IntPredicate topicVisible;
    private final QueueOffsetRanges offsetRanges;
    private final DeletionCounts deletionCounts;
    private final ConsumerGroupLosses losses;
    private final Predicate<Feature> featureEnabled;
    private Consumer<GroupQueueKey> unstager = queue -> {};
    private volatile Function<String, List<GroupQueueKey>> stagedQueues = group -> List.of();
    private LongSupplier coordinatorEpoch = () -> BrokerGroupDirectory.FIRST_EPOCH;
    private volatile BiPredicate<String, Integer> readByKafka = (group, topicId) -> false;
    private volatile BiPredicate<String, Integer> readByOffset = (group, topicId) -> false;
    private @Nullable RetryTopics retryTopics;
    private int lastGroupId;
    /** The ID of the first consumer group created after acknowledgement timeouts were enabled; 0 if none. */
    private int firstGroupIdWithAckTimeout;
    /** The lowest nonce that a new consumer group accepts. Lower ones may be from a deleted group of that name. */
    private long minValidReceiptNonce;

    // The number of changes to consumer group settings since this process started. The count differs between replicas,
    // so the result of applying a log entry must not depend on it.
    private long settingsChangeCount;
    /** The settings' modification times of recently deleted consumer groups, so that no sync recreates them. */
    private final Map<String, Long> tombstoneMillisByGroup = new LinkedHashMap<>();

    // The following fields hold changes that are not yet written to the store. Only the applier thread uses them.
    private final Set<AppliedQueue> dirtyQueues = new LinkedHashSet<>();
    private final List<AppliedQueue> queuesWithUnwrittenCommits = new ArrayList<>();
    private final Set<AppliedGroup> dirtyGroups = new LinkedHashSet<>();
    private final Set<AppliedGroup> groupsWithDirtyFilters = new LinkedHashSet<>();
    private final Set<Integer> deletedTopics = new LinkedHashSet<>();
    /** The rows of purged or moved consumer groups, which the next write deletes. */
    private final List<StoredGroup> groupRowsToDelete = new ArrayList<>();

    private final List<Integer> purgedGroupIds = new ArrayList<>();
    private final Set<RemovedTopic> removedTopics = new LinkedHashSet<>();
    private boolean firstAckTimeoutGroupIdDirty;
    private boolean countersDirty;

    private record RemovedTopic(int groupId, int topicId) {}

    /**
     * Loads the consumer groups and their progress from the store.
     *
     * @param topicExists whether a topic id exists as of the log entry being applied, including soft-deleted topics
     * @param topicVisible whether a topic id exists and is not soft-deleted; only such topics report lag and failing
     *     messages
     * @param offsetRanges the first and end offsets of each queue, used to report lag to operators
     * @param featureEnabled whether a feature is enabled, as of the log entry being applied
     */
    public ConsumerGroupTable(
            StateStore store,
            IntPredicate topicExists,
            IntPredicate topicVisible,
            QueueOffsetRanges offsetRanges,
            DeletionCounts deletionCounts,
            Predicate<Feature> featureEnabled) {
        this.store = store;
        this.featureEnabled = featureEnabled;
        this.topicExists = topicExists;
        this.topicVisible = topicVisible;
        this.offsetRanges = offsetRanges;
        this.deletionCounts = deletionCounts;
        this.losses = new ConsumerGroupLosses(lookup, dirtyQueues, deletionCounts, offsetRanges, featureEnabled);
        load(store);
    }

    @Override
    public synchronized void reload(StateStore store) {
        groups.clear();
        lastGroupId = 0;
        dirtyQueues.clear();
        dirtyGroups.clear();
        groupsWithDirtyFilters.clear();
        deletedTopics.clear();
        softDeletedGroups.clear();
        groupRowsToDelete.clear();
        purgedGroupIds.clear();
        removedTopics.clear();
        firstAckTimeoutGroupIdDirty = false;
        countersDirty = false;
        settingsChangeCount++;
        load(store);
    }

    private void load(StateStore store) {
        ConsumerProgressStore.GroupCounters counters = ConsumerProgressStore.loadCounters(store);
        lastGroupId = counters.lastGroupId();
        minValidReceiptNonce = counters.minValidReceiptNonce();
        firstGroupIdWithAckTimeout = ConsumerProgressStore.loadFirstAckTimeoutGroupId(store);
        for (StoredGroup stored : ConsumerProgressStore.loadGroups(store)) {
            AppliedGroup group = new AppliedGroup(stored);
            if (stored.restorableUntilMillis() == 0) {
                groups.put(stored.name(), group);
            } else {
                softDeletedGroups.put(stored.groupId(), group);
            }
            lastGroupId = Math.max(lastGroupId, stored.groupId());
            ConsumerProgressStore.loadProgress(
                    store,
                    stored.groupId(),
                    queue -> group.queuesByTopicId
                            .computeIfAbsent(queue.key.topicId(), topic -> new TreeMap<>())
                            .put(queue.key.queueId(), queue),
                    group.filters::put);
        }
        generations.load(store);
        deletionCounts.load(store);
        groups.forEach((name, group) ->
                group.queuesByTopicId.keySet().forEach(id -> deletionCounts.loadConsumerGroup(name, id)));
        if (!deletionCounts.isReplicated()) {
            restartDeletionCounts();
        }
    }

    /**
     * Reduces the counts of deleted messages to those that the progress shows, which all replicas agree on. Applier
     * thread only.
     */
    public synchronized void restartDeletionCounts() {
        deletionCounts.clearCounts();
        lookup.stored()
                .forEach(group -> group.queuesByTopicId.forEach((topicId, queues) ->
                        deletionCounts.startCounting(group.stored.groupId(), topicId, queues.keySet())));
    }

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(
                Command.Kind.CONSUME,
                Command.Kind.DELETE_GROUP,
                Command.Kind.DELETED_GROUP,
                Command.Kind.FORGET_TOPIC,
                Command.Kind.CONFIGURE_GROUP,
                Command.Kind.KEEP_FILTERS,
                Command.Kind.STORE_GENERATION,
                Command.Kind.STORE_MEMBERS);
    }

    @Override
    public Object applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        switch (Command.kindOf(payload)) {
            case DELETE_GROUP -> deleteWithRetryTopic(DeleteConsumerGroup.decode(payload), entryTimeMillis);
            case DELETED_GROUP -> {
                return restoreOrPurgeWithRetryTopic(RestoreOrPurgeDeleted.decode(payload), entryTimeMillis);
            }
            case FORGET_TOPIC -> deleteTopicProgress(DeleteTopicProgress.decode(payload));
            case CONFIGURE_GROUP -> configure(ConfigureConsumerGroup.decode(payload), entryTimeMillis);
            case KEEP_FILTERS -> storeFilters(StoreConsumerFilters.decode(payload));
            case STORE_GENERATION -> {
                StoreGeneration command = StoreGeneration.decode(payload);
                return storeGeneration(command, entry.term(), entryTimeMillis, () -> generations.put(command));
            }
            case STORE_MEMBERS -> {
                StoreMembers command = StoreMembers.decode(payload);
                return storeGeneration(
                        command.changed(), entry.term(), entryTimeMillis, () -> generations.update(command));
            }
            default -> apply(UpdateConsumerProgress.decode(payload), entryTimeMillis);
        }
        return NO_RESULT;
    }

    private synchronized boolean storeGeneration(
            StoreGeneration command, long entryTerm, long entryTimeMillis, Runnable store) {
        if (command.term() != entryTerm || command.epoch() != coordinatorEpoch()) {
            return false;
        }
        if (!groups.containsKey(command.group())) {
            create(command.group(), entryTimeMillis);
        }
        Objects.requireNonNull(groups.get(command.group())).progressChangeCount++;
        store.run();
        return true;
    }

    /** Returns the consumer group's Kafka members. They are deleted with it, and not restored. */
    public synchronized GroupGeneration generation(String name) {
        return generations.get(name, coordinatorEpoch());
    }

    /** Makes all Kafka consumers join again, and continue at the committed offsets. Applier thread only. */
    public synchronized void removeKafkaMembers() {
        generations.removeMembers();
    }

    public synchronized boolean hasGenerations() {
        return !generations.isEmpty();
    }

    /** Returns the epoch in which this broker group coordinates Kafka consumer groups, or {@code NO_EPOCH}. */
    public long coordinatorEpoch() {
        return coordinatorEpoch.getAsLong();
    }

    /**
     * Connects the offsets that open transactions have staged. Call it before the first entry is applied.
     *
     * @param queuesOfGroup returns the queues in which a consumer group has such offsets
     * @param unstage discards those of a queue whose offset is committed, reset or deleted
     */
    public void setStagedOffsets(Function<String, List<GroupQueueKey>> queuesOfGroup, Consumer<GroupQueueKey> unstage) {
        stagedQueues = queuesOfGroup;
        unstager = unstage;
    }

    /** Returns the queues in which an open transaction will commit an offset of the consumer group. */
    public List<GroupQueueKey> stagedQueues(String name) {
        return stagedQueues.apply(name);
    }

    private void deleteStagedOffsets(String name, IntPredicate topicIds) {
        if (featureEnabled.test(Feature.STAGED_OFFSET_DELETION)) {
            stagedQueues(name).stream()
                    .filter(queue -> topicIds.test(queue.topicId()))
                    .forEach(unstager);
        }
    }

    /** Call it before the first entry is applied. */
    public void setRetryTopics(RetryTopics topics) {
        retryTopics = topics;
    }

    /** Call it before the first entry is applied. */
    public void setCoordinatorEpoch(LongSupplier epoch) {
        coordinatorEpoch = epoch;
    }

    /** Sets the test of whether a consumer group reads a topic ID with Kafka consumers. It affects only the views. */
    public void setReadByKafka(BiPredicate<String, Integer> test) {
        readByKafka = test;
    }

    /** Sets the test of whether Kafka or remoting consumers of a consumer group read a topic ID. It is called without the lock. */
    public void setReadByOffset(BiPredicate<String, Integer> test) {
        readByOffset = test;
    }

    /** Returns where a Kafka consumer resumes, whichever protocol has read the queue. May block on the state store. */
    public synchronized Optional<CommittedOffset> committedOffset(GroupQueueKey queue) {
        return lookup.findQueue(queue).flatMap(applied -> applied.committedOffset(store));
    }

    /**
     * Returns a lookup of the offsets that the consumer group's Kafka consumers get. Consumers that acknowledge single
     * messages store nothing for an empty queue, so after them, all that it has now is unread. May block on the state store.
     */
    public Function<GroupQueueKey, Optional<CommittedOffset>> kafkaOffsets(String name) {
        Set<Integer> ackedTopicIds = Set.copyOf(topicIdsWithAnyQueue(name, QueueProgress::hasLeasingStart));
        return queue -> {
            Optional<CommittedOffset> stored = committedOffset(queue);
            return stored.isEmpty() && ackedTopicIds.contains(queue.topicId())
                    ? Optional.of(
                            new CommittedOffset(offsetRanges.contiguousStart(queue.topicId(), queue.queueId()), ""))
                    : stored.filter(offset -> !offset.equals(CommittedOffset.DELETED));
        };
    }

    /** Returns a test for {@link QueueView#lacksOffset}, for use by one thread. May block on the state store. */
    public Predicate<GroupQueueKey> lacksKafkaOffset(String name) {
        var offsets = kafkaOffsets(name);
        Map<Integer, Boolean> isKafkaTopic = new HashMap<>();
        return queue -> isKafkaTopic.computeIfAbsent(queue.topicId(), topicId -> readByKafka.test(name, topicId))
                && offsets.apply(queue).isEmpty();
    }

    private synchronized void configure(ConfigureConsumerGroup command, long entryTimeMillis) {
        boolean isNew = !groups.containsKey(command.name());
        if (isNew) {
            // The leader may have proposed the copy while the deletion was not applied yet.
            if (command.copiedFromOtherBrokerGroup()
                    && featureEnabled.test(Feature.DELETION_PRECEDENCE)
                    && wasDeletedAfter(command.name(), command.settings())) {
                return;
            }
            create(command.name(), entryTimeMillis);
        }
        AppliedGroup group = Objects.requireNonNull(groups.get(command.name()));
        StoredGroup old = group.stored;
        ConsumerGroupSettings requested = command.settings();
        if (command.copiedFromOtherBrokerGroup() && !requested.isNewerThan(old.settings())) {
            return;
        }
        ConsumerGroupSettings settings = command.copiedFromOtherBrokerGroup()
                ? requested
                : old.settings()
                        .mergedWith(requested)
                        .withChangeTime(SettingsTimestamp.afterOperatorChange(
                                old.settings().changedMillis(), requested.changedMillis(), entryTimeMillis));
        group.stored =
                new StoredGroup(old.name(), old.groupId(), old.createdMillis(), old.minValidReceiptNonce(), settings);
        group.createdBySettingsSync = command.copiedFromOtherBrokerGroup() && (isNew || group.createdBySettingsSync);
        settingsChangeCount++;
        dirtyGroups.add(group);
    }

    /** Returns a counter of the changes to any consumer group's settings since this process started. */
    public synchronized long settingsChangeCount() {
        return settingsChangeCount;
    }

    /**
     * Returns whether a consumer group's settings from other brokers should replace the local ones. Returns false if
     * the consumer group was just deleted here, because copying its old settings would recreate it.
     */
    public synchronized boolean shouldSyncSettings(String name, ConsumerGroupSettings theirs, long nowMillis) {
        return groups.containsKey(name)
                ? theirs.isNewerThan(settings(name))
                : theirs.differsFromDefaults(nowMillis)
                        && theirs.changedMillis() > tombstoneMillisByGroup.getOrDefault(name, -1L)
                        && !wasDeletedAfter(name, theirs);
    }

    /** Returns whether a consumer group of this name was soft-deleted after the given settings were made. */
    private boolean wasDeletedAfter(String name, ConsumerGroupSettings settings) {
        long deadlineMillis = settings.changedMillis() + UndoWindow.UNDELETE_PERIOD.toMillis();
        return softDeletedGroups.values().stream()
                .anyMatch(group ->
                        group.stored.name().equals(name) && group.stored.restorableUntilMillis() >= deadlineMillis);
    }

    /**
     * Returns whether the consumer group exists here only because its settings were copied from other brokers. In that
     * case an operator's request to create it here must still succeed, because the copy may have overtaken that
     * request.
     */
    public synchronized boolean existsOnlyThroughSettingsSync(String name) {
        AppliedGroup group = groups.get(name);
        return group != null && group.createdBySettingsSync;
    }

    /**
     * Makes the given consumer groups start at offset 0 of a topic that was just added to this broker group. They
     * already read the topic in other broker groups, and must not miss any message here. Applier thread only.
     */
    public synchronized void onTopicExtendedToBrokerGroup(
            int topicId, int queueCount, List<Subscriber> readers, long entryTimeMillis) {
        for (Subscriber reader : readers) {
            ProgressChange start =
                    reader.usesPullOffsets() ? new ProgressChange.PullCommitted(0) : new ProgressChange.Opened(0);
            List<QueueChange> changes = IntStream.range(0, queueCount)
                    .mapToObj(queueId -> new QueueChange(new GroupQueueKey(reader.group(), topicId, queueId), start))
                    .toList();
            apply(new UpdateConsumerProgress(entryTimeMillis, List.of(reader.group()), changes), entryTimeMillis);
            storeFilters(new StoreConsumerFilters(entryTimeMillis, reader.group(), topicId, reader.filters()));
        }
    }

    /** Starts the readers by offset at the first message of each queue in which they have no offset. Applier thread only. */
    public synchronized void onCopyAdopted(
            int topicId, int queueCount, List<Subscriber> readers, long entryTimeMillis) {
        for (Subscriber reader : readers) {
            if (!reader.usesPullOffsets()) {
                continue;
            }
            var offsets = kafkaOffsets(reader.group());
            List<QueueChange> changes = IntStream.range(0, queueCount)
                    .mapToObj(queueId -> new GroupQueueKey(reader.group(), topicId, queueId))
                    .filter(queue -> offsets.apply(queue).isEmpty())
                    .map(queue -> new QueueChange(
                            queue,
                            new ProgressChange.PullCommitted(offsetRanges.contiguousStart(topicId, queue.queueId()))))
                    .toList();
            apply(new UpdateConsumerProgress(entryTimeMillis, List.of(reader.group()), changes), entryTimeMillis);
        }
    }

    /** Returns the consumer groups that have progress in the topic, sorted by name. */
    public synchronized List<Subscriber> subscribers(int topicId) {
        List<Subscriber> readers = new ArrayList<>();
        groups.forEach((name, group) -> {
            Map<Integer, AppliedQueue> queues = group.queuesOf(topicId);
            if (!queues.isEmpty()) {
                boolean pulls = queues.values().stream().noneMatch(queue -> queue.progress.hasStartOffset());
                readers.add(new Subscriber(name, pulls, retainedFilters(name, topicId)));
            }
        });
        return readers;
    }

    /** Returns the sorted names of the {@link #subscribers}, without visiting other consumer groups. */
    public synchronized List<String> consumerGroupsOf(int topicId) {
        return List.copyOf(deletionCounts.consumerGroupsOf(topicId));
    }

    /** Returns the sorted IDs of the topics in which the consumer group acknowledges individual messages. */
    public synchronized List<Integer> topicIdsWithPerMessageAcks(String name) {
        return topicIdsWithAnyQueue(name, QueueProgress::hasStartOffset);
    }

    /** Like {@link #topicIdsWithPerMessageAcks}, but an offset reset before the first consumer does not count. */
    public synchronized List<Integer> topicIdsReadWithLeases(String name) {
        return topicIdsWithAnyQueue(name, QueueProgress::wasReadWithLeases);
    }

    private synchronized List<Integer> topicIdsWithAnyQueue(String name, Predicate<QueueProgress> matches) {
        return queuesByTopicOf(name).entrySet().stream()
                .filter(topic -> topic.getValue().values().stream().anyMatch(queue -> matches.test(queue.progress)))
                .map(Map.Entry::getKey)
                .toList();
    }

    /**
     * Returns a queue in which the consumer group has leased messages, and has unread ones that are not counted as lost before the
     * {@linkplain QueueOffsetRanges#contiguousStart contiguous start}, with that offset. A reader by offset would skip them.
     *
     * @param onlyQueueId empty to search all queues of the topic
     */
    public Optional<DeleteBefore.StartOffset> findUnreadBetweenGaps(String name, int topicId, OptionalInt onlyQueueId) {
        if (!offsetRanges.hadAcknowledgedGaps(topicId)) {
            return Optional.empty();
        }
        synchronized (this) {
            return losses.findUnreadBetweenGaps(name, topicId, onlyQueueId);
        }
    }

    /**
     * Returns the lowest offset to which the consumer group may be reset. The read messages before the last gap count as deleted, so only
     * an unread one can precede it.
     */
    public long earliestResetOffset(GroupQueueKey key) {
        if (!hasUnreadBetweenGaps(key)) {
            return offsetRanges.contiguousStart(key.topicId(), key.queueId());
        }
        long minOffset = offsetRanges.minOffset(key.topicId(), key.queueId());
        return nextUnacked(key, minOffset);
    }

    /** Returns the offset below which a reset to the given offset must keep the acknowledgements; 0 if it discards all. */
    public long keptEndOffsetOfReset(GroupQueueKey key, long offset) {
        long end = hasUnreadBetweenGaps(key) ? offsetRanges.contiguousStart(key.topicId(), key.queueId()) : 0;
        return offset < end ? end : 0;
    }

    private boolean hasUnreadBetweenGaps(GroupQueueKey key) {
        return findUnreadBetweenGaps(key.group(), key.topicId(), OptionalInt.of(key.queueId()))
                .isPresent();
    }

    /** Returns the sorted IDs of the topics in which the consumer group has progress. */
    public synchronized List<Integer> topicIdsOf(String name) {
        return List.copyOf(queuesByTopicOf(name).keySet());
    }

    public synchronized boolean hasProgress(String name, int topicId) {
        return queuesByTopicOf(name).containsKey(topicId);
    }

    /** Like {@link #hasProgress}, but includes connected consumers by offset that have not committed yet. */
    public boolean reads(String name, int topicId) {
        return hasProgress(name, topicId) || readByOffset.test(name, topicId);
    }

    /** Like {@link #hasProgress}, but a Kafka subscription without a commit does not count. */
    public synchronized boolean hasPosition(String name, int topicId) {
        return lookup.queuesOf(name, topicId).values().stream().anyMatch(queue -> queue.progress.hasPosition());
    }

    /** Like {@link #hasPosition}, but a reset that has omitted queues of an unread topic does not count. */
    public synchronized boolean hasTopicStart(String name, int topicId) {
        return lookup.queuesOf(name, topicId).values().stream().anyMatch(queue -> queue.progress.fixesTopicStart());
    }

    private synchronized void storeFilters(StoreConsumerFilters command) {
        AppliedGroup group = groups.get(command.group());
        if (group != null && topicExists.test(command.topicId())) {
            List<RetainedFilter> changed = RetainedFilterMerger.merge(
                    group.filters.getOrDefault(command.topicId(), List.of()), command.filters());
            group.filters.put(command.topicId(), changed);
            group.topicIdsWithDirtyFilters.add(command.topicId());
            groupsWithDirtyFilters.add(group);
        }
    }

    /** Returns the consumer group's stored filters, which may apply even if no connected consumer uses them. */
    @Override
    public synchronized List<RetainedFilter> retainedFilters(String name, int topicId) {
        return findGroup(name)
                .map(group -> group.filters.getOrDefault(topicId, List.of()))
                .orElse(List.of());
    }

    @Override
    public synchronized ConsumerGroupSettings settings(String name) {
        return findGroup(name).map(group -> group.stored.settings()).orElse(ConsumerGroupSettings.NONE);
    }

    /** Returns whether the broker group's feature level is high enough to support acknowledgement timeouts. */
    public boolean hasAckTimeouts() {
        return featureEnabled.test(Feature.ACK_TIMEOUT);
    }

    /**
     * Returns the consumer group's acknowledgement timeout, or a default if none is configured. In two cases, the
     * default is the maximum timeout. One is FIFO topics, where a timeout can break the order. The other is consumer
     * groups that predate this feature, so that an upgrade causes no redeliveries.
     */
    public synchronized Duration ackTimeout(String name, boolean fifo) {
        AppliedGroup group = groups.get(name);
        boolean predatesFeature = group == null
                ? !featureEnabled.test(Feature.ACK_TIMEOUT)
                : firstGroupIdWithAckTimeout == 0 || group.stored.groupId() < firstGroupIdWithAckTimeout;
        Duration fallback = fifo || predatesFeature
                ? ConsumerGroupSettings.ACK_TIMEOUT_MAX
                : ConsumerGroupSettings.ACK_TIMEOUT_DEFAULT;
        return settings(name).ackTimeout().orElse(fallback);
    }

    /**
     * Acknowledges a delivered message as part of moving it into or out of a dead-letter queue, or as the input of an
     * atomic send. Does nothing unless the message's lease still belongs to the same delivery, which the nonce
     * identifies.
     *
     * @return whether the message was acknowledged
     */
    public synchronized boolean ackLeasedMessage(LeasedMessage settled) {
        AppliedGroup group = groups.get(settled.group());
        Optional<AppliedQueue> queue = findQueueHoldingLease(settled);
        if (group != null && queue.isPresent()) {
            queue.get().apply(new ProgressChange.Acked(settled.offset(), 1));
            group.progressChangeCount++;
            dirtyQueues.add(queue.get());
        }
        return queue.isPresent();
    }

    /**
     * Like {@link #ackLeasedMessage} for the first message and the consecutive ones that share its lease. Counts them as
     * dead-lettered because their time to live has ended.
     *
     * @return the number of acknowledged messages; 0 if the first message's lease has changed
     */
    public synchronized int ackExpiredMessages(List<LeasedMessage> expired) {
        LeasedMessage first = expired.get(0);
        AppliedGroup group = groups.get(first.group());
        AppliedQueue queue = findQueueHoldingLease(first).orElse(null);
        if (group == null || queue == null) {
            return 0;
        }
        long countMax = Math.min(expired.size(), queue.progress.endOfLease(first.offset()) - first.offset());
        int count = 1;
        while (count < countMax
                && expired.get(count)
                        .equals(new LeasedMessage(
                                first.group(),
                                first.topicId(),
                                first.queueId(),
                                first.offset() + count,
                                first.nonce()))) {
            count++;
        }
        queue.progress.countExpired(new ExpiredCounts(count, 0));
        queue.apply(new ProgressChange.Acked(first.offset(), count));
        group.progressChangeCount += count;
        dirtyQueues.add(queue);
        return count;
    }

    @Override
    public synchronized Map<Integer, ExpiredCounts> expiredCounts(String name) {
        Map<Integer, ExpiredCounts> counts = new TreeMap<>();
        queuesOf(name)
                .filter(queue -> !queue.progress.expiredCounts().equals(ExpiredCounts.NONE)
                        && topicVisible.test(queue.key.topicId()))
                .forEach(queue ->
                        counts.merge(queue.key.topicId(), queue.progress.expiredCounts(), ExpiredCounts::plus));
        return counts;
    }

    /** Returns the lowest unacknowledged offset at or above the given one. */
    public synchronized long nextUnacked(GroupQueueKey queue, long from) {
        return lookup.findQueue(queue)
                .map(applied -> applied.progress.nextUnacked(from))
                .orElse(from);
    }

    /** Returns the lowest delivered and unacknowledged offset at or above the given one, or {@link Long#MAX_VALUE}. */
    public synchronized long nextLeased(GroupQueueKey queue, long from) {
        return lookup.findQueue(queue)
                .map(applied -> applied.progress.nextLeased(from))
                .orElse(Long.MAX_VALUE);
    }

    /** Returns whether {@link #ackLeasedMessage} would succeed. */
    public synchronized boolean hasLease(LeasedMessage settled) {
        return findQueueHoldingLease(settled).isPresent();
    }

    private Optional<AppliedQueue> findQueueHoldingLease(LeasedMessage settled) {
        return lookup.findQueue(new GroupQueueKey(settled.group(), settled.topicId(), settled.queueId()))
                .filter(queue -> queue.progress
                        .lease(settled.offset())
                        .filter(lease -> lease.receiptNonce() == settled.nonce())
                        .isPresent());
    }

    /** Changes the topic without this object's lock, which the topic table's listeners do not expect. */
    private void deleteWithRetryTopic(DeleteConsumerGroup command, long entryTimeMillis) {
        if (retryTopics != null && retryTopics.of(command.name()).isPresent()) {
            createIfAbsent(command.name(), entryTimeMillis);
            retryTopics.delete(command.name(), command.timestampMillis(), command.restorableUntilMillis());
        }
        delete(command);
    }

    /** A broker group can have retries but no offsets of a consumer group, which must be stored to be restorable. */
    private synchronized void createIfAbsent(String name, long entryTimeMillis) {
        if (!groups.containsKey(name)) {
            create(name, entryTimeMillis);
        }
    }

    private Result restoreOrPurgeWithRetryTopic(RestoreOrPurgeDeleted command, long entryTimeMillis) {
        RetryTopics retries = retryTopics;
        AppliedGroup group = softDeletedGroups.get(command.id());
        if (retries == null || group == null) {
            return restoreOrPurge(command, entryTimeMillis);
        }
        Optional<TopicView> own = retries.deletedWith(group.stored.name(), group.stored.restorableUntilMillis());
        boolean isPurge = command.action() == UndoWindow.Action.GONE;
        if (!isPurge && own.isPresent() && retries.of(command.name()).isPresent()) {
            if (command.action() == UndoWindow.Action.BACK) {
                return Result.NAME_TAKEN;
            }
            createIfAbsent(command.name(), entryTimeMillis);
        }
        boolean replaces = !isPurge && exists(command.name());
        Result result = restoreOrPurge(command, entryTimeMillis);
        if (result == Result.DONE && isPurge) {
            own.ifPresent(retries::purge);
        } else if (result == Result.DONE) {
            if (replaces) {
                retries.delete(command.name(), command.timestampMillis(), command.restorableUntilMillis());
            }
            own.ifPresent(topic -> retries.restore(topic, command.name(), entryTimeMillis));
        }
        return result;
    }

    private synchronized void delete(DeleteConsumerGroup command) {
        AppliedGroup group = groups.remove(command.name());
        if (group == null) {
            return;
        }
        generations.remove(command.name());
        deleteStagedOffsets(command.name(), topicId -> true);
        minValidReceiptNonce = Math.max(minValidReceiptNonce, command.minValidReceiptNonce());
        group.queuesByTopicId.keySet().forEach(topicId -> deletionCounts.removeConsumerGroup(command.name(), topicId));
        if (command.restorableUntilMillis() == 0) {
            purge(group);
        } else {
            moveGroupRow(group, group.stored.asSoftDeletedUntil(command.restorableUntilMillis()));
            softDeletedGroups.put(group.stored.groupId(), group);
            if (softDeletedGroups.size() > UndoWindow.SOFT_DELETED_MAX) {
                purge(Collections.min(
                        softDeletedGroups.values(), comparingLong(each -> each.stored.restorableUntilMillis())));
            }
        }
        tombstoneMillisByGroup.remove(command.name());
        tombstoneMillisByGroup.put(command.name(), group.stored.settings().changedMillis());
        if (tombstoneMillisByGroup.size() > TOMBSTONES_MAX) {
            tombstoneMillisByGroup.remove(
                    tombstoneMillisByGroup.keySet().iterator().next());
        }
    }

    private void purge(AppliedGroup group) {
        softDeletedGroups.remove(group.stored.groupId());
        group.queuesByTopicId.values().forEach(queues -> dirtyQueues.removeAll(queues.values()));
        group.queuesByTopicId.keySet().forEach(topicId -> deletionCounts.remove(group.stored.groupId(), topicId));
        dirtyGroups.remove(group);
        groupsWithDirtyFilters.remove(group);
        groupRowsToDelete.add(group.stored);
        purgedGroupIds.add(group.stored.groupId());
    }

    /** Moves the row of a soft-deleted or restored consumer group. Its progress rows, keyed by ID, stay in place. */
    private void moveGroupRow(AppliedGroup group, StoredGroup to) {
        groupRowsToDelete.add(group.stored);
        group.stored = to;
        dirtyGroups.add(group);
    }

    private synchronized Result restoreOrPurge(RestoreOrPurgeDeleted command, long entryTimeMillis) {
        AppliedGroup group = softDeletedGroups.get(command.id());
        AppliedGroup other = groups.get(command.name());
        if (group == null) {
            return other != null && other.stored.groupId() == command.id() ? Result.DONE : Result.MISSING;
        }
        StoredGroup old = group.stored;
        if (command.action() == UndoWindow.Action.GONE) {
            if (old.restorableUntilMillis() != command.restorableUntilMillis()) {
                return Result.MISSING;
            }
            purge(group);
            return Result.DONE;
        }
        if (other != null && command.action() == UndoWindow.Action.BACK) {
            return Result.NAME_TAKEN;
        }
        softDeletedGroups.remove(old.groupId());
        ConsumerGroupSettings settings = old.settings();
        if (command.action() == UndoWindow.Action.REPLACE) {
            settings = settings.withChangeTime(SettingsTimestamp.changeMillisOfReplacement(
                    settings.changedMillis(), settings(command.name()).changedMillis(), entryTimeMillis));
            delete(new DeleteConsumerGroup(
                    command.timestampMillis(),
                    command.name(),
                    command.settingsMillisOrNonce(),
                    command.restorableUntilMillis()));
        }
        moveGroupRow(
                group,
                new StoredGroup(
                        command.name(), old.groupId(), old.createdMillis(), command.settingsMillisOrNonce(), settings));
        groups.put(command.name(), group);
        group.queuesByTopicId.keySet().forEach(topicId -> deletionCounts.addConsumerGroup(command.name(), topicId));
        group.progressChangeCount++;
        settingsChangeCount++;
        return Result.DONE;
    }

    /**
     * A soft-deleted consumer group, which can be restored until the deadline.
     *
     * @param topicIds the topics in which the group has progress
     */
    public record DeletedGroup(String name, int groupId, long restorableUntilMillis, List<Integer> topicIds) {}

    /** Returns the soft-deleted consumer groups, sorted by id. */
    public synchronized List<DeletedGroup> deletedGroups() {
        return softDeletedGroups.values().stream()
                .map(group -> new DeletedGroup(
                        group.stored.name(),
                        group.stored.groupId(),
                        group.stored.restorableUntilMillis(),
                        List.copyOf(group.queuesByTopicId.keySet())))
                .toList();
    }

    private Optional<AppliedGroup> findGroup(String name) {
        return Optional.ofNullable(groups.get(name));
    }

    /** Returns a consumer group's queues by topic ID and queue ID; empty if the group does not exist. */
    private Map<Integer, Map<Integer, AppliedQueue>> queuesByTopicOf(String name) {
        return findGroup(name).map(group -> group.queuesByTopicId).orElse(Map.of());
    }

    private Stream<AppliedQueue> queuesOf(String name) {
        return queuesByTopicOf(name).values().stream().flatMap(queues -> queues.values().stream());
    }

    private static GroupQueueKey keyOf(String name, AppliedQueue queue) {
        return new GroupQueueKey(name, queue.key.topicId(), queue.key.queueId());
    }

    private synchronized void deleteTopicProgress(DeleteTopicProgress command) {
        AppliedGroup group = groups.get(command.group());
        if (group != null) {
            deleteTopicProgress(group, command.topicId());
            deleteStagedOffsets(command.group(), topicId -> topicId == command.topicId());
            deletionCounts.removeConsumerGroup(command.group(), command.topicId());
            removedTopics.add(new RemovedTopic(group.stored.groupId(), command.topicId()));
        }
    }

    private void deleteTopicProgress(AppliedGroup group, int topicId) {
        Optional.ofNullable(group.queuesByTopicId.remove(topicId))
                .ifPresent(queues -> dirtyQueues.removeAll(queues.values()));
        deletionCounts.remove(group.stored.groupId(), topicId);
        group.filters.remove(topicId);
        group.topicIdsWithDirtyFilters.remove(topicId);
    }

    public synchronized void apply(UpdateConsumerProgress command, long entryTimeMillis) {
        for (String name : command.groups()) {
            if (!groups.containsKey(name)) {
                create(name, entryTimeMillis);
            }
        }
        for (QueueChange change : command.changes()) {
            // Ignore progress in a topic that no longer exists, because nothing would ever remove it. The leader may
            // have proposed the change before it saw the topic's deletion.
            if (topicExists.test(change.queue().topicId())) {
                apply(change.queue(), change.change());
            }
        }
    }

    private void apply(GroupQueueKey ref, ProgressChange change) {
        AppliedGroup group = groups.get(ref.group());
        if (group == null) {
            throw new IllegalStateException("change for a group that its command does not name: " + ref);
        }
        if (change instanceof CommittedOffset
                || change instanceof ProgressChange.OffsetReset
                || change instanceof ProgressChange.Skipped
                || (change instanceof ProgressChange.PullCommitted
                        && featureEnabled.test(Feature.STAGED_OFFSET_DELETION))) {
            unstager.accept(ref);
        }
        int groupId = group.stored.groupId();
        Map<Integer, AppliedQueue> queues =
                group.queuesByTopicId.computeIfAbsent(ref.topicId(), topic -> new TreeMap<>());
        boolean exactStarts = featureEnabled.test(Feature.KAFKA_START_OFFSETS);
        if (queues.isEmpty()) {
            deletionCounts.addConsumerGroup(ref.group(), ref.topicId());
            if (exactStarts
                    && (change instanceof CommittedOffset || change.equals(ProgressChange.Advanced.SUBSCRIBED))) {
                deletionCounts.startCountingAtEnd(groupId, ref.topicId());
            } else {
                deletionCounts.startCounting(groupId, ref.topicId(), Set.of());
            }
        }
        AppliedQueue queue = queues.get(ref.queueId());
        if (queue == null || (exactStarts && !queue.progress.hasStartOffset() && !queue.progress.hasPosition())) {
            queue = queues.computeIfAbsent(
                    ref.queueId(),
                    id -> new AppliedQueue(new StoredQueue(groupId, ref.topicId(), id), new QueueProgress(), false));
            queue.apply(change);
            if (exactStarts
                    && (change instanceof ProgressChange.OffsetReset || change instanceof ProgressChange.Skipped)) {
                queue.progress.markOnlyReset();
            }
            // A Kafka consumer group can subscribe without an offset. That does not make it start at 0.
            if (queue.progress.resumeOffset().isPresent() || !featureEnabled.test(Feature.KAFKA_PROTOCOL)) {
                deletionCounts.onStartOffsetSet(
                        queue.key, queue.progress.firstUnreadOffset(), featureEnabled.test(Feature.HISTORY_FILES));
            }
        } else {
            deletionCounts.beforeProgressChange(queue.key, queue.progress, change);
            queue.apply(change);
        }
        group.progressChangeCount++;
        dirtyQueues.add(queue);
        if (change instanceof CommittedOffset commit && commit.needsOwnRow()) {
            queuesWithUnwrittenCommits.add(queue);
        }
    }

    @Override
    public void publishChanges() {
        if (!queuesWithUnwrittenCommits.isEmpty()) {
            synchronized (this) {
                queuesWithUnwrittenCommits.forEach(AppliedQueue::onWritten);
            }
            queuesWithUnwrittenCommits.clear();
        }
    }

    @Override
    public synchronized void writeChanges(StateStore.Batch batch) {
        // Delete first, because a new consumer group may already reuse the name of a deleted one.
        groupRowsToDelete.forEach(group -> ConsumerProgressStore.deleteGroupRow(batch, group));
        purgedGroupIds.forEach(groupId -> ConsumerProgressStore.deleteProgress(batch, groupId));
        if (!groupRowsToDelete.isEmpty() || countersDirty) {
            countersDirty = false;
            ConsumerProgressStore.putCounters(
                    batch, new ConsumerProgressStore.GroupCounters(lastGroupId, minValidReceiptNonce));
        }
        groupRowsToDelete.clear();
        purgedGroupIds.clear();
        dirtyGroups.forEach(group -> ConsumerProgressStore.putGroup(batch, group.stored));
        if (firstAckTimeoutGroupIdDirty) {
            ConsumerProgressStore.putFirstAckTimeoutGroupId(batch, firstGroupIdWithAckTimeout);
            firstAckTimeoutGroupIdDirty = false;
        }
        for (int topicId : deletedTopics) {
            lookup.stored().forEach(group -> ConsumerProgressStore.deleteTopic(batch, group.stored.groupId(), topicId));
        }
        removedTopics.forEach(topic -> ConsumerProgressStore.deleteTopic(batch, topic.groupId, topic.topicId));
        removedTopics.clear();
        dirtyQueues.forEach(queue -> queue.persist(batch));
        deletionCounts.writeTo(batch);
        generations.writeTo(batch);
        groupsWithDirtyFilters.forEach(group -> group.persistFilters(batch));
        groupsWithDirtyFilters.clear();
        dirtyGroups.clear();
        dirtyQueues.clear();
        deletedTopics.clear();
    }

    /** Updates the counts and times of losses for a topic's new start offsets. Applier thread only. */
    public synchronized void beforeDeletion(int topicId, Map<Integer, Long> offsetsByQueue, DeleteBefore command) {
        losses.beforeDeletion(topicId, offsetsByQueue, command);
    }

    /** Sets the listener for a consumer group and topic ID whose progress a deletion has changed. It runs on the applier thread. */
    public void onSkippedByDeletion(BiConsumer<String, Integer> listener) {
        losses.setSkipListener(listener);
    }

    /**
     * Returns the lowest offset of a queue that a deletion of acknowledged messages can count as lost; {@link Long#MAX_VALUE} if the topic
     * has no consumer group.
     */
    public synchronized long firstOffsetCountedBeforeGaps(int topicId, int queueId) {
        return losses.firstOffsetCountedBeforeGaps(topicId, queueId);
    }

    /** See {@link io.argosy.broker.state.queue.CutOffsets.LossCounter}. Applier thread only. */
    public synchronized long startOfCountedLoss(int topicId, int queueId, long end, DeleteBefore.Cause cause) {
        return losses.startOfCountedLoss(topicId, queueId, end, cause);
    }

    /** Returns when a consumer group last lost unread messages of the topic, or 0. An empty name stands for no consumer group. */
    public synchronized long lastLossMillis(String name, int topicId) {
        return losses.lastLossMillis(name, topicId);
    }

    /** Returns when the topic last lost unread messages, or 0. */
    public synchronized long lastLossMillis(int topicId) {
        return losses.lastLossMillis(topicId);
    }

    /** Removes all progress in a permanently deleted topic, whose ID is never reused. Applier thread only. */
    public synchronized void onTopicDeleted(int topicId) {
        lookup.stored().forEach(group -> deleteTopicProgress(group, topicId));
        deletionCounts.onTopicDeleted(topicId);
        deletedTopics.add(topicId);
    }

    /**
     * Schedules an early redelivery of a restored topic's messages that are in flight at push consumers. The redelivery
     * does not count as a delivery attempt. Acknowledgements were rejected while the topic was deleted, so these
     * messages would otherwise stay invisible for hours. Applier thread only.
     */
    public synchronized void onTopicRestored(int topicId, long entryTimeMillis) {
        long untilMillis = entryTimeMillis + ACK_GRACE_AFTER_RESTORE_MILLIS;
        for (String name : groups.keySet()) {
            for (AppliedQueue queue : lookup.queuesOf(name, topicId).values()) {
                releaseLeases(queue, untilMillis, lease -> lease.autoRenew() && lease.visibleAtMillis() > untilMillis);
            }
        }
    }

    /**
     * Invalidates every receipt handle whose nonce (delivery number) is below the given one, in all consumer groups.
     * Used after a restore from a backup. The messages that were in flight are redelivered at once, without using up a
     * delivery attempt. Applier thread only.
     */
    public synchronized void invalidateReceiptHandles(long belowNonce, long entryTimeMillis) {
        minValidReceiptNonce = Math.max(minValidReceiptNonce, belowNonce);
        countersDirty = true;
        lookup.stored().forEach(group -> {
            StoredGroup old = group.stored;
            group.stored = new StoredGroup(
                    old.name(),
                    old.groupId(),
                    old.createdMillis(),
                    minValidReceiptNonce,
                    old.settings(),
                    old.restorableUntilMillis());
            dirtyGroups.add(group);
            Predicate<Lease> inFlight = lease -> !lease.clientId().isEmpty();
            for (Map<Integer, AppliedQueue> queues : group.queuesByTopicId.values()) {
                queues.values().forEach(queue -> releaseLeases(queue, entryTimeMillis, inFlight));
            }
        });
    }

    /**
     * Marks all stored filters as used now. After a restore to an earlier day, they would otherwise expire at once, and
     * the first consumer to reconnect would cause the messages of the others to be skipped. Applier thread only.
     */
    public synchronized void markAllFiltersUsed(long entryTimeMillis) {
        lookup.stored().forEach(group -> {
            group.filters.replaceAll((topicId, filters) -> filters.stream()
                    .map(filter -> new RetainedFilter(filter.sql(), filter.expression(), entryTimeMillis))
                    .toList());
            group.topicIdsWithDirtyFilters.addAll(group.filters.keySet());
            groupsWithDirtyFilters.add(group);
        });
    }

    private void releaseLeases(AppliedQueue queue, long atMillis, Predicate<Lease> selected) {
        queue.progress.leaseRanges().forEach(range -> {
            Lease lease = range.lease();
            if (selected.test(lease)) {
                Lease ended =
                        lease.isStaleAfterSeek() ? lease.withVisibleAt(atMillis) : lease.asReleased(false, atMillis);
                queue.apply(new ProgressChange.Leased(range.first(), range.count(), ended));
                dirtyQueues.add(queue);
            }
        });
    }

    /** Returns the lowest valid receipt handle nonce. Lower ones belong to a deleted group of the same name. */
    public synchronized long minValidHandleNonce(String group) {
        return findGroup(group)
                .map(known -> known.stored.minValidReceiptNonce())
                .orElse(minValidReceiptNonce);
    }

    /** Returns a counter that increases with each change of the consumer group's progress; 0 if it does not exist. */
    public synchronized long progressChangeCount(String group) {
        return findGroup(group).map(known -> known.progressChangeCount).orElse(0L);
    }

    /** Returns whether deleting the consumer group's progress would redeliver messages that it has consumed. */
    public boolean hasReadRetainedMessages(String name) {
        // As in group(), look up the offsets outside the lock.
        Map<GroupQueueKey, Long> minOffsets = firstUnreadOffsetsByQueue(name);
        minOffsets.replaceAll((queue, unread) -> offsetRanges.minOffset(queue.topicId(), queue.queueId()));
        synchronized (this) {
            return queuesOf(name)
                    .anyMatch(queue -> queue.progress.hasProgressFrom(minOffsets.getOrDefault(keyOf(name, queue), 0L)));
        }
    }

    /** Returns when the consumer group was created, in epoch milliseconds; 0 if there is no such group. */
    public synchronized long createdMillis(String group) {
        return findGroup(group).map(known -> known.stored.createdMillis()).orElse(0L);
    }

    /** Returns the ID, which survives a deletion and its undoing, and is never reused; 0 if there is no such group. */
    public synchronized int groupId(String group) {
        return findGroup(group).map(known -> known.stored.groupId()).orElse(0);
    }

    public synchronized boolean exists(String group) {
        return groups.containsKey(group);
    }

    /** Returns copies of a consumer group's progress in a topic, by queue id. Queues without progress are omitted. */
    public synchronized Map<Integer, QueueProgress> copyProgress(String group, int topicId) {
        Map<Integer, QueueProgress> copies = new TreeMap<>();
        lookup.queuesOf(group, topicId)
                .forEach((queueId, queue) -> copies.put(queueId, new QueueProgress(queue.progress)));
        return copies;
    }

    public synchronized Optional<QueueProgress> copyProgress(GroupQueueKey queue) {
        return lookup.findQueue(queue).map(applied -> new QueueProgress(applied.progress));
    }

    public synchronized OptionalLong pullOffset(GroupQueueKey queue) {
        return lookup.findQueue(queue)
                .map(applied -> applied.progress.pullOffset())
                .orElse(OptionalLong.empty());
    }

    @Override
    public synchronized List<String> groups() {
        return List.copyOf(groups.keySet());
    }

    @Override
    public Optional<GroupView> group(String name) {
        // Look up the queues' offset ranges outside the lock. The lookup may read the store, and holding the lock
        // meanwhile would block the applier thread.
        Map<GroupQueueKey, Long> unread = firstUnreadOffsetsByQueue(name);
        for (int topicId :
                unread.keySet().stream().map(GroupQueueKey::topicId).distinct().toList()) {
            IntStream.range(0, deletionCounts.queueCount(topicId))
                    .filter(queueId -> offsetRanges.maxOffset(topicId, queueId) > 0)
                    .forEach(queueId -> unread.putIfAbsent(new GroupQueueKey(name, topicId, queueId), 0L));
        }
        Map<GroupQueueKey, Range> readable =
                new TreeMap<>(comparingInt(GroupQueueKey::topicId).thenComparingInt(GroupQueueKey::queueId));
        unread.forEach((queue, first) -> {
            if (topicVisible.test(queue.topicId())) {
                readable.put(queue, readableRange(queue, first));
            }
        });
        return view(
                name,
                readable,
                readable.keySet().stream().filter(lacksKafkaOffset(name)).collect(Collectors.toSet()));
    }

    @Override
    public long messagesDeletedWithoutConsumerGroup(int topicId) {
        // As in group(), look up the offsets outside the lock.
        List<Long> minOffsets = IntStream.range(0, deletionCounts.queueCount(topicId))
                .mapToObj(queueId -> offsetRanges.minOffset(topicId, queueId))
                .toList();
        synchronized (this) {
            return deletionCounts.deletedCountOfTopic(topicId, minOffsets);
        }
    }

    @Override
    public boolean hasReplicatedDeletionCounts() {
        return deletionCounts.isReplicated();
    }

    /** The retained offsets of a queue. If the consumer group has read them all, the first is not looked up, and is 0. */
    private record Range(long first, long end) {}

    private Range readableRange(GroupQueueKey queue, long firstUnread) {
        long end = offsetRanges.maxOffset(queue.topicId(), queue.queueId());
        return new Range(end > firstUnread ? offsetRanges.minOffset(queue.topicId(), queue.queueId()) : 0, end);
    }

    private synchronized Map<GroupQueueKey, Long> firstUnreadOffsetsByQueue(String name) {
        Map<GroupQueueKey, Long> unread = new HashMap<>();
        queuesOf(name).forEach(queue -> unread.put(keyOf(name, queue), queue.progress.firstUnreadOffset()));
        return unread;
    }

    private synchronized Optional<GroupView> view(
            String name, Map<GroupQueueKey, Range> readable, Set<GroupQueueKey> withoutOffset) {
        AppliedGroup group = groups.get(name);
        if (group == null) {
            return Optional.empty();
        }
        List<QueueView> queues = new ArrayList<>();
        Map<String, Long> clients = new HashMap<>();
        readable.forEach((ref, range) -> {
            if (group.queuesByTopicId.containsKey(ref.topicId())) {
                QueueProgress progress =
                        lookup.findQueue(ref).map(queue -> queue.progress).orElseGet(QueueProgress::new);
                progress.leaseRanges()
                        .forEach(leased -> clients.merge(leased.lease().clientId(), (long) leased.count(), Long::sum));
                queues.add(view(
                        new StoredQueue(group.stored.groupId(), ref.topicId(), ref.queueId()),
                        progress,
                        range,
                        withoutOffset.contains(ref)));
            }
        });
        return Optional.of(new GroupView(name, group.stored.groupId(), group.stored.createdMillis(), queues, clients));
    }

    private QueueView view(StoredQueue queue, QueueProgress progress, Range readable, boolean lacksOffset) {
        long base = progress.firstUnreadOffset();
        long next = Math.max(base, readable.first);
        return new QueueView(
                queue.topicId(),
                queue.queueId(),
                base,
                progress.acked().count(base, Long.MAX_VALUE),
                progress.countLeases(0, Long.MAX_VALUE, lease -> true),
                Math.max(0, readable.end - next - progress.acked().count(next, Long.MAX_VALUE)),
                progress.pullOffset(),
                deletionCounts.deletedUnreadCount(queue, progress, readable.first),
                readable.end,
                lacksOffset);
    }

    @Override
    public synchronized List<FailingMessageView> failingMessages(String name, int maxOfQueue) {
        List<FailingMessageView> failing = new ArrayList<>();
        queuesOf(name)
                .filter(queue -> topicVisible.test(queue.key.topicId()))
                .forEach(queue -> queue.progress.leaseRanges().stream()
                        .filter(range -> hasFailed(range.lease()))
                        .flatMap(range -> range.offsets()
                                .mapToObj(offset -> new FailingMessageView(
                                        queue.key.topicId(),
                                        queue.key.queueId(),
                                        offset,
                                        range.lease().attempt(),
                                        range.lease().visibleAtMillis())))
                        .limit(maxOfQueue)
                        .forEach(failing::add));
        return failing;
    }

    /** Counts the unacknowledged messages that were redelivered, or negatively acknowledged with a reason. */
    public synchronized long countFailingMessages(String name, int topicId) {
        return lookup.queuesOf(name, topicId).values().stream()
                .mapToLong(queue -> queue.progress.countLeases(0, Long.MAX_VALUE, ConsumerGroupTable::hasFailed))
                .sum();
    }

    private static boolean hasFailed(Lease lease) {
        return lease.attempt() > 1 || !lease.failure().isEmpty();
    }

    /** A negatively acknowledged message that awaits redelivery, with the failure reason that its consumer gave. */
    public record NackedMessage(int topicId, String failure) {}

    /** Returns up to {@code max} negatively acknowledged messages of the matching topics. */
    public synchronized List<NackedMessage> nackedMessages(String name, IntPredicate ofTopic, int max) {
        List<NackedMessage> rejected = new ArrayList<>();
        queuesByTopicOf(name).entrySet().stream()
                .filter(topic -> topicVisible.test(topic.getKey()) && ofTopic.test(topic.getKey()))
                .flatMap(topic -> topic.getValue().values().stream())
                .forEach(queue -> queue.progress.leaseRanges().stream()
                        .filter(range -> !range.lease().failure().isEmpty())
                        .flatMap(range -> Collections.nCopies(range.count(), range.lease()).stream())
                        .limit(max - rejected.size())
                        .forEach(lease -> rejected.add(new NackedMessage(queue.key.topicId(), lease.failure()))));
        return rejected;
    }

    @Override
    public synchronized List<FirstUnreadOffset> firstUnreadOffsets(int topicId) {
        List<FirstUnreadOffset> unread = new ArrayList<>();
        deletionCounts
                .consumerGroupsOf(topicId)
                .forEach(name -> lookup.queuesOf(name, topicId)
                        .forEach((queueId, queue) ->
                                unread.add(new FirstUnreadOffset(name, queueId, queue.progress.firstUnreadOffset()))));
        return unread;
    }

    /**
     * Returns a new set with the offsets after the first unread one of a queue that all consumer groups have read.
     *
     * @param slowest the consumer group with the lowest first unread offset, and the queue
     * @param isIgnored tests whether a consumer group may lose the messages after the last one that it has received, as a deleted one may
     */
    public OffsetSet readByAllOutOfOrder(GroupQueueKey slowest, Predicate<String> isIgnored) {
        OffsetSet read = acknowledgedByAllOutOfOrder(slowest, isIgnored);
        if (read.size() == 0) {
            return read;
        }
        for (FirstUnreadOffset unread : firstUnreadOffsetsInQueue(slowest.topicId(), slowest.queueId())) {
            // A consumer by offset reads again what earlier consumers of its consumer group have acknowledged.
            if (!isIgnored.test(unread.group()) && readByOffset.test(unread.group(), slowest.topicId())) {
                read.removeFrom(unread.offset());
            }
        }
        return read;
    }

    /** Returns the consumer group that has read the fewest messages from the given offsets on, which are by queue ID. */
    public synchronized Optional<String> mostLaggingGroup(
            int topicId, Map<Integer, Long> fromOffsets, Predicate<String> isIgnored) {
        Optional<String> mostLagging = Optional.empty();
        long fewestRead = Long.MAX_VALUE;
        for (String name : deletionCounts.consumerGroupsOf(topicId)) {
            long read = 0;
            for (AppliedQueue queue : lookup.queuesOf(name, topicId).values()) {
                Long from = fromOffsets.get(queue.key.queueId());
                if (from != null) {
                    read += Math.max(0, queue.progress.firstUnreadOffset() - from)
                            + queue.progress.readOutOfOrder().size();
                }
            }
            if (read < fewestRead && !isIgnored.test(name)) {
                fewestRead = read;
                mostLagging = Optional.of(name);
            }
        }
        return mostLagging;
    }

    private synchronized List<FirstUnreadOffset> firstUnreadOffsetsInQueue(int topicId, int queueId) {
        return losses.firstUnreadOffsetsInQueue(topicId, queueId);
    }

    private synchronized OffsetSet acknowledgedByAllOutOfOrder(GroupQueueKey slowest, Predicate<String> isIgnored) {
        return losses.acknowledgedByAllOutOfOrder(slowest, isIgnored);
    }

    /** Returns a consumer group's first unread offset in each queue in which it has progress, by topic ID. */
    public synchronized Map<Integer, List<FirstUnreadOffset>> unreadByTopic(String name) {
        Map<Integer, List<FirstUnreadOffset>> byTopic = new HashMap<>();
        queuesByTopicOf(name).forEach((topicId, queues) -> {
            List<FirstUnreadOffset> unread = new ArrayList<>(queues.size());
            queues.forEach((queueId, queue) ->
                    unread.add(new FirstUnreadOffset(name, queueId, queue.progress.firstUnreadOffset())));
            byTopic.put(topicId, unread);
        });
        return byTopic;
    }

    private void create(String name, long createdMillis) {
        AppliedGroup group = new AppliedGroup(
                new StoredGroup(name, ++lastGroupId, createdMillis, minValidReceiptNonce, ConsumerGroupSettings.NONE));
        groups.put(name, group);
        dirtyGroups.add(group);
        if (firstGroupIdWithAckTimeout == 0 && featureEnabled.test(Feature.ACK_TIMEOUT)) {
            firstGroupIdWithAckTimeout = lastGroupId;
            firstAckTimeoutGroupIdDirty = true;
        }
    }
}
