package io.argosy.broker.state.topic;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.KafkaSettings;
import io.argosy.broker.state.command.PublishSettings;
import io.argosy.broker.state.command.RetentionGracePeriod;
import io.argosy.broker.state.command.RetentionSizeLimit;
import io.argosy.broker.state.command.StoredQueueList;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.command.TopicReserve;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.wire.batch.MessageGroupPartitioner;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.OrderedTopics;
import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.topic.TopicSetting;
import io.argosy.wire.topic.TopicValues;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * An immutable snapshot of a topic, as applied on this replica.
 *
 * @param topicId the id assigned at creation, which is never reused in the broker group
 * @param retention the minimum time for which messages are retained, or {@link TopicLimits#RETENTION_FOREVER}
 * @param whenFull the policy for when the log is full and the topic has unread messages
 * @param fifoQueueCount the number of queues that message groups are hashed over, or 0 for all. A message group never
 *     moves to an added queue, because new messages could then overtake its older ones
 * @param changedMillis the modification time of the {@link #clusterWideSettings} settings; see
 *     {@link io.argosy.broker.state.command.SettingsTimestamp}
 * @param retentionGracePeriod the previous retention, which applies for a grace period after the retention was shortened
 * @param restorableUntilMillis the restore deadline if the topic is soft-deleted; otherwise 0
 * @param reserveBytes the part of the storage that is set aside for the topic's unread messages; 0 if none
 * @param pinned whether clients identify the queues only by number. Without a map, the topic must stay on this broker group alone
 * @param importEndIndex the log index at which the topic's import from RocketMQ has ended, {@link #IMPORTING} until then, or 0 if the
 *     topic was not imported. Earlier entries can have messages that are older than the entry
 * @param partialChanges the changes that the settings include although they have no modification time; see {@link TopicSettingsMerge}
 */
public record TopicView(
        String name,
        int topicId,
        int queueCount,
        Duration retention,
        FullLogPolicy whenFull,
        TopicType type,
        TopicPermission permission,
        int fifoQueueCount,
        long changedMillis,
        RetentionGracePeriod retentionGracePeriod,
        long restorableUntilMillis,
        long reserveBytes,
        PublishSettings publishSettings,
        boolean pinned,
        RetentionSizeLimit sizeLimit,
        CompactionPolicy compaction,
        StoredQueueList queueList,
        Optional<PartitionMap> partitionMap,
        long importEndIndex,
        TopicSettings partialChanges) {

    public static final long IMPORTING = Long.MAX_VALUE;

    public TopicView {
        if (changedMillis != 0) {
            partialChanges = TopicSettings.NONE;
        }
    }

    /** Returns the topic that has these settings, and the defaults of all others. They must include the retention. */
    public static TopicView of(String name, int topicId, TopicSettings settings) {
        return new TopicView(
                name,
                topicId,
                settings.queueCount().orElse(0),
                settings.retention().orElseThrow(),
                settings.whenFull().orElse(FullLogPolicy.DELETE_OLDEST),
                settings.type().orElse(TopicType.NORMAL),
                settings.permission().orElse(TopicPermission.READ_WRITE),
                settings.fifoQueueCount().orElse(0),
                settings.changedMillis(),
                settings.retentionGracePeriod(),
                settings.restorableUntilMillis(),
                settings.reserveBytesOr(0),
                settings.publishSettings(),
                settings.pinned().orElse(false),
                settings.sizeLimit().orElse(RetentionSizeLimit.NONE),
                settings.compaction(),
                settings.queueList().orElse(StoredQueueList.NONE),
                settings.partitionMap(),
                settings.importEndIndex(),
                settings.partialChanges());
    }

    /** Returns the settings from which {@link #of} makes this topic. */
    private TopicSettings settings() {
        return storedSettings().withRetention(retention).withQueueCount(queueCount);
    }

    /** Returns the value of a {@link TopicSetting#TAGGED} setting, or its default. */
    public long valueOf(TopicSetting setting) {
        return publishSettings.values().get(setting);
    }

    /** Returns every setting. The timestamp type is one of the Kafka settings instead. */
    public TopicValues values() {
        TopicValues all = settings().values().withDefaults();
        return all.filter((setting, value) -> setting != TopicSetting.TIMESTAMP_TYPE);
    }

    /** Returns whether the stored queue list decides the topic's hosts. A partition map takes precedence. */
    public boolean hasListedHosts() {
        return isOrdered() && partitionMap.isEmpty();
    }

    /** Returns why the topic's queues must not change now: a host of its queue list lacks it, and must get its own queues back. */
    public Optional<String> missingHostText(Predicate<String> hasTopic) {
        return hasListedHosts()
                ? OrderedTopics.missingHostText(name, queueList.otherHosts(), hasTopic)
                : Optional.empty();
    }

    /** Returns whether a key keeps its queue while a broker group is down. */
    public boolean isOrdered() {
        return valueOf(TopicSetting.ORDERED) != 0;
    }

    /** Returns whether the broker's time replaces the timestamps of new Kafka records. */
    public boolean usesAppendTime() {
        return TimestampTypes.of(publishSettings.kafka().values()).equals(TimestampTypes.APPEND_TIME);
    }

    /** Returns the time to live of a new message that has none of its own; 0 if such a message does not expire. */
    public long defaultTtlMillis() {
        return valueOf(TopicSetting.TTL);
    }

    /** Returns the size limit of a Kafka batch, and of a body in other protocols. */
    public int maxMessageBytes() {
        int bytes = (int) valueOf(TopicSetting.MAX_MESSAGE_BYTES);
        return bytes == 0 ? Integer.MAX_VALUE : bytes;
    }

    /** Returns how long a message ID that the application chose is deduplicated. */
    public Duration dedupWindow() {
        return Duration.ofMillis(valueOf(TopicSetting.DEDUP_WINDOW));
    }

    /** Returns the settings that are synchronized between all broker groups that host the topic. */
    public TopicSettings clusterWideSettings() {
        return TopicSettings.NONE
                .withWhenFull(whenFull)
                .withRetention(retention)
                .withPermission(permission)
                .withChangeTime(changedMillis)
                .withReserve(Optional.of(TopicReserve.withoutLimits(reserveBytes)))
                .withPublishSettings(publishSettings.asReplacement())
                .withCompaction(compaction.asReplacement())
                .withSizeLimit(Optional.of(RetentionSizeLimit.of(sizeLimit.bytes())));
    }

    /**
     * Returns the synchronized settings of a new copy or part, in which no pending change applies earlier than here. A creation cannot
     * carry a pending retention. The copy gets the old one with an earlier time, so the synchronization starts its grace period.
     */
    public TopicSettings settingsOfNewCopy(long nowMillis) {
        TopicSettings settings = clusterWideSettings()
                .withPublishSettings(publishSettings.withoutDefaults())
                .withSizeLimit(Optional.of(sizeLimit))
                .withCompaction(compaction);
        if (nowMillis >= retentionGracePeriod.untilMillis() || lastChangeMillis() == 0) {
            return settings;
        }
        return settings.withRetention(retentionGracePeriod.retention()).withChangeTime(Math.max(0, changedMillis - 1));
    }

    /** Returns the non-default settings, for the stored row. The row has the retention and the queue count elsewhere. */
    TopicSettings storedSettings() {
        return TopicSettings.NONE
                .withWhenFull(whenFull)
                .withType(type)
                .withPermission(permission)
                .withoutDefaultChoices()
                .withFifoQueueCount(fifoQueueCount)
                .withChangeTime(changedMillis)
                .withRestoreDeadline(restorableUntilMillis)
                .withRetentionGracePeriod(retentionGracePeriod)
                .withReserve(unless(reserveBytes, 0L).map(TopicReserve::withoutLimits))
                .withPublishSettings(publishSettings)
                .withPinned(unless(pinned, false))
                .withSizeLimit(unless(sizeLimit, RetentionSizeLimit.NONE))
                .withCompaction(compaction)
                .withQueueList(unless(queueList, StoredQueueList.NONE))
                .withPartitionMap(partitionMap)
                .withImportEndIndex(importEndIndex)
                .withPartialChanges(partialChanges);
    }

    private static <T> Optional<T> unless(T value, T byDefault) {
        return value.equals(byDefault) ? Optional.empty() : Optional.of(value);
    }

    /** Returns the topic after a change. The number of queues is never reduced. */
    public TopicView withSettings(
            TopicSettings change, int newQueueCount, long newChangedMillis, long entryTimeMillis) {
        TopicType newType = change.type().orElse(type);
        int groupQueues = newQueueCount > queueCount && fifoQueueCount == 0 ? queueCount : fifoQueueCount;
        return new TopicView(
                name,
                topicId,
                Math.max(queueCount, newQueueCount),
                change.retention().orElse(retention),
                change.whenFull().orElse(whenFull),
                newType,
                change.permission().orElse(permission),
                isFifo() && newType == TopicType.FIFO ? groupQueues : 0,
                newChangedMillis,
                retentionGracePeriodAfter(change, entryTimeMillis),
                0,
                change.reserveBytesOr(reserveBytes),
                publishSettings.mergedWith(change.publishSettings()),
                change.pinned().orElse(pinned),
                sizeLimitAfter(change, entryTimeMillis),
                compaction.mergedWith(
                        change.compaction(), change.retentionGracePeriod().untilMillis()),
                queueListAfter(change),
                change.partitionMap().or(() -> partitionMap),
                importEndIndex,
                partialChanges);
    }

    TopicView withPartialChanges(TopicSettings changes) {
        return of(name, topicId, settings().withPartialChanges(changes));
    }

    /** Returns the time of the last change of the synchronized settings, including a partial one; 0 if there was none. */
    public long lastChangeMillis() {
        return Math.max(changedMillis, partialChanges.changedMillis());
    }

    /** Returns why the topic cannot have these settings together. */
    public Optional<String> settingsConflict() {
        int kafkaBytes = Math.max(
                publishSettings.kafka().sizeBytes(),
                partialChanges.publishSettings().kafka().sizeBytes());
        return kafkaBytes > KafkaSettings.BYTES_MAX
                ? Optional.of(KafkaSettings.TOO_LARGE)
                : TopicLimits.compactionConflict(name, type, publishSettings, compaction);
    }

    /** Returns whether the topic is being copied from RocketMQ. It is then closed to clients, and keeps all its messages. */
    public boolean isImporting() {
        return importEndIndex == IMPORTING;
    }

    /** Returns what clients may do now. Unlike the setting, this considers an import. */
    public TopicPermission clientPermission() {
        return isImporting() ? TopicPermission.NONE : permission;
    }

    TopicView withImportEndIndex(long index) {
        return of(name, topicId, settings().withImportEndIndex(index));
    }

    /** Returns whether sends are rejected once the topic's unread messages fill its reserve, or its share if it has none. */
    public boolean rejectsWhenFull() {
        return whenFull == FullLogPolicy.REFUSE && !isDeleted();
    }

    /**
     * Returns whether a consumer group counts as a reader however long it is absent. A retry topic has only one consumer group, and may hold
     * the messages of a topic that rejects sends when it is full.
     */
    public boolean keepsAbsentConsumerGroups() {
        return rejectsWhenFull() || ResourceNames.isRetryTopic(name);
    }

    /** Returns whether the cleanup policy includes compaction, so that each new message needs a key. */
    public boolean isCompacted() {
        return compaction.cleanup().compacts();
    }

    /** Returns whether compaction may remove messages at that time. After it is turned on, it waits for a grace period. */
    public boolean compactsAt(long millis) {
        return !isImporting() && isCompacted() && millis >= compaction.compactsFromMillis();
    }

    private boolean appliesRetentionAt(long millis) {
        return !isImporting() && compaction.cleanup().deletes() && millis >= compaction.deletesFromMillis();
    }

    /** Returns whether a lack of space deletes none of the topic's messages, even if they have been read. */
    public boolean keepsAllWhenFull() {
        return retainsForever() || isCompacted() || isImporting();
    }

    /**
     * Returns the retention at that time, which is forever if the cleanup policy is only compaction. After the retention
     * is shortened, the old one applies for a grace period.
     */
    public Duration retentionAt(long millis) {
        return appliesRetentionAt(millis) ? retentionSettingAt(millis) : TopicLimits.RETENTION_FOREVER;
    }

    private Duration retentionSettingAt(long millis) {
        return millis < retentionGracePeriod.untilMillis() ? retentionGracePeriod.retention() : retention;
    }

    /** Returns whether the retention is set to forever. {@link #retentionAt} also considers the grace period. */
    public boolean retainsForever() {
        return retention.equals(TopicLimits.RETENTION_FOREVER);
    }

    /**
     * Returns the most bytes that each queue keeps at that time, or {@link Long#MAX_VALUE} if there is no limit. After
     * the limit is lowered, the old one applies for a grace period.
     */
    public long retentionBytesAt(long millis) {
        return appliesRetentionAt(millis) ? sizeLimit.bytesAt(millis) : RetentionSizeLimit.UNLIMITED;
    }

    /** Returns the size limit after the change. */
    private RetentionSizeLimit sizeLimitAfter(TopicSettings change, long entryTimeMillis) {
        long untilMillis = change.retentionGracePeriod().untilMillis();
        return change.sizeLimit()
                .map(wanted -> sizeLimit.changedTo(wanted.bytes(), untilMillis, entryTimeMillis))
                .orElse(sizeLimit);
    }

    /** Returns the grace period in which the previous, longer retention still applies after the change. */
    private RetentionGracePeriod retentionGracePeriodAfter(TopicSettings change, long entryTimeMillis) {
        Duration wanted = change.retention().orElse(retention);
        Duration counts = retentionSettingAt(entryTimeMillis);
        long untilMillis = change.retentionGracePeriod().untilMillis();
        if (change.retention().isEmpty() || (untilMillis != 0 && wanted.equals(retention))) {
            return retentionGracePeriod; // A retried command must not prolong the grace period.
        }
        return untilMillis != 0 && wanted.compareTo(counts) < 0
                ? new RetentionGracePeriod(untilMillis, counts)
                : RetentionGracePeriod.NONE;
    }

    /**
     * Returns the internal consumer group that redrives this topic; empty unless the topic is a dead-letter queue. It
     * counts as a reader even before the first redrive creates it.
     */
    public Optional<String> redriveConsumerGroup() {
        return ResourceNames.isDlqTopic(name)
                ? Optional.of(ResourceNames.REDRIVE_PREFIX + name.substring(ResourceNames.DEAD_LETTER_PREFIX.length()))
                : Optional.empty();
    }

    /**
     * Returns whether this is a part of a dead-letter, retry or trace topic. Its map only numbers the queues for Kafka clients:
     * routes ignore it, and each broker group deletes and restores its own part.
     */
    public boolean isIndependentPart() {
        return partitionMap.isPresent()
                && partitionMap.get().permittedGroups().size() > 1
                && ResourceNames.isInternalTopic(name);
    }

    /** Returns whether only the owner of the topic's map can delete or replace it. */
    public boolean changesAsWhole() {
        return partitionMap.isPresent() && !isIndependentPart();
    }

    public boolean isDeleted() {
        return restorableUntilMillis != 0;
    }

    /** Returns a copy with the storage settings that the change specifies. It starts no grace period. */
    public TopicView withStorageSettings(TopicSettings change) {
        return of(
                name,
                topicId,
                settings()
                        .withQueueCount(Math.max(queueCount, change.queueCount().orElse(0)))
                        .withWhenFull(change.whenFull().orElse(whenFull))
                        .withReserve(Optional.of(TopicReserve.withoutLimits(change.reserveBytesOr(reserveBytes))))
                        .withRetention(change.retention().orElse(retention))
                        .withSizeLimit(Optional.of(change.sizeLimit().orElse(sizeLimit)))
                        .withCompaction(compaction.mergedWith(change.compaction(), 0)));
    }

    /** Returns a copy with another retention. It starts no grace period. */
    public TopicView withRetention(Duration newRetention) {
        return of(name, topicId, settings().withRetention(newRetention));
    }

    TopicView asSoftDeletedUntil(long millis) {
        TopicView deleted = of(name, topicId, settings().withRestoreDeadline(millis));
        return isIndependentPart()
                ? deleted.withPin(false, Optional.empty())
                : deleted.withPin(pinned, partitionMap.map(PartitionMap::withoutPending));
    }

    /** Returns this deleted topic as an undelete would restore it. */
    public TopicView asRestored() {
        return of(name, topicId, settings().withRestoreDeadline(0));
    }

    TopicView restoredAs(String newName, long newChangedMillis, ByteString otherHosts) {
        return of(newName, topicId, settings().withChangeTime(newChangedMillis).withRestoreDeadline(0))
                .withQueueList(queueList.withOtherHosts(otherHosts));
    }

    TopicView withQueueList(StoredQueueList list) {
        return of(name, topicId, settings().withQueueList(Optional.of(list)));
    }

    TopicView withPin(boolean pin, Optional<PartitionMap> map) {
        return of(name, topicId, settings().withPinned(Optional.of(pin)).withPartitionMap(map));
    }

    private StoredQueueList queueListAfter(TopicSettings change) {
        StoredQueueList wanted = change.queueList().orElse(queueList);
        return wanted.brokerNames() > 0 ? wanted : queueList.withOtherHosts(wanted.otherHosts());
    }

    public boolean hasQueue(int queueId) {
        return queueId >= 0 && queueId < queueCount;
    }

    /** Returns whether the topic delivers messages with the same ordering key in order. */
    public boolean isFifo() {
        return type == TopicType.FIFO;
    }

    /** Returns whether the topic's queues are priority levels. */
    public boolean isPriority() {
        return type == TopicType.PRIORITY;
    }

    /** Returns the queue of a priority topic that stores the messages of a priority, which must not be negative. */
    public int queueOfPriority(int priority) {
        return Math.min(priority, queueCount - 1);
    }

    /** Returns the id of the queue that stores all messages whose message group (ordering key) has the given hash. */
    public int queueOfMessageGroup(int groupHash) {
        return MessageGroupPartitioner.queueOf(groupHash, effectiveFifoQueueCount());
    }

    /** Returns the number of queues over which message groups (ordering keys) are distributed by hash. */
    public int effectiveFifoQueueCount() {
        return fifoQueueCount == 0 ? queueCount : fifoQueueCount;
    }
}
