package io.argosy.broker.state.topic;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.command.BrokerGroupStage;
import io.argosy.broker.state.command.ChangePart;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.ExtendTopicToBrokerGroup;
import io.argosy.broker.state.command.RestoreOrPurgeDeleted;
import io.argosy.broker.state.command.RetentionGracePeriod;
import io.argosy.broker.state.command.RetentionSizeLimit;
import io.argosy.broker.state.command.SetBrokerGroupStage;
import io.argosy.broker.state.command.SetBrokerNameCount;
import io.argosy.broker.state.command.SettingsTimestamp;
import io.argosy.broker.state.command.StoredQueueList;
import io.argosy.broker.state.command.TopicReserve;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.command.UndoWindow.Result;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.raft.LogEntry;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.route.OrderedTopics;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The topics of the broker group. The applier thread writes; any thread may read. Topic ids start at 1 and are never
 * reused, so leftover data of a deleted topic cannot be mistaken for a new topic's.
 *
 * <p>A soft-deleted topic keeps its row and its queues. Only {@link #topicIncludingDeleted}, {@link #softDeletedTopics} and {@link #retentionRangeAt}
 * include it; all other methods treat it as nonexistent.
 *
 * <p>Listeners run on the applier thread. All except those of {@link #onChange} must be registered before the first
 * log entry is applied.
 *
 * <p>A topic is stored in {@link Family#TOPICS} under its id (4, big endian): version 1 (1), queue count (4), retention
 * in milliseconds (8), name (UTF-8, the rest). Version 2 has {@link TopicSettings} before the name, and is written only
 * for non-default settings. {@link Family#META} stores under {@code topics}: next id (4), version of the table (8),
 * total queue count (8); and under {@code broker-names} the value of {@link SetBrokerNameCount} (4).
 */
public final class TopicTable implements TopicCatalog, CommandApplier {

    /** The maximum number of queues in a broker group, which bounds memory use and the size of routes. */
    public static final long BROKER_GROUP_QUEUES_MAX = 4_000_000;

    private static final byte LAYOUT_VERSION = 1;
    private static final byte LAYOUT_VERSION_WITH_SETTINGS = 2;

    private final ConcurrentHashMap<String, TopicView> byName = new ConcurrentHashMap<>();
    private volatile TopicIdMap<TopicView> byId = new TopicIdMap<>();
    private final BrokerGroupLifecycle lifecycle = new BrokerGroupLifecycle();
    private final PartTable parts = new PartTable(this);
    /** The soft-deleted topics, ordered by restore deadline. They are also in {@link #byId}. */
    private final NavigableSet<TopicView> softDeletedTopics = new ConcurrentSkipListSet<>(
            Comparator.comparingLong(TopicView::restorableUntilMillis).thenComparingInt(TopicView::topicId));

    private volatile int brokerNameCount;
    private final AtomicInteger highestBrokerNameCount = new AtomicInteger();
    private volatile long version;
    private volatile int nextTopicIdAtLoad;
    private volatile long publishedQueueCount;
    private final AtomicLong settingsChangeCount = new AtomicLong();

    // Only the applier thread uses the following fields.
    private volatile int nextId = 1;
    private long totalQueueCount;
    private int deletedCount;
    private int storedBrokerNameCount;
    private long appliedVersion;
    private final List<Change> pendingChanges = new ArrayList<>();
    /** The IDs of the topics whose rows the next store write must rewrite or delete. */
    private final Set<Integer> dirtyIds = new LinkedHashSet<>();

    private final List<Consumer<Change>> listeners = new CopyOnWriteArrayList<>();
    private final List<IntConsumer> deleteListeners = new CopyOnWriteArrayList<>();
    private final List<Consumer<TopicView>> queuesAddedListeners = new CopyOnWriteArrayList<>();
    private final List<Consumer<TopicView>> retentionListeners = new CopyOnWriteArrayList<>();
    private final List<ExtendListener> extendListeners = new CopyOnWriteArrayList<>();
    private final List<RestoreListener> restoreListeners = new CopyOnWriteArrayList<>();

    public TopicTable(StateStore store) {
        load(store);
        lifecycle.publishChanges();
    }

    private void load(StateStore store) {
        store.get(KeyRange.TOPIC_COUNTERS).map(ByteBuffer::wrap).ifPresent(counters -> {
            nextId = counters.getInt();
            appliedVersion = counters.getLong();
            totalQueueCount = counters.getLong();
        });
        lifecycle.load(store);
        storedBrokerNameCount = store.get(KeyRange.BROKER_NAME_COUNT)
                .map(value -> ByteBuffer.wrap(value).getInt())
                .orElse(0);
        brokerNameCount = storedBrokerNameCount;
        nextTopicIdAtLoad = nextId;
        List<TopicView> loaded = new ArrayList<>();
        store.scan(KeyRange.TOPICS, (key, value) -> {
            loaded.add(decode(ByteBuffer.wrap(key).getInt(), value));
            return true;
        });
        // Readers continue during a reload, and must not miss a topic of the version that they see.
        TopicIdMap<TopicView> ids = new TopicIdMap<>();
        loaded.forEach(topic -> ids.put(topic.topicId(), topic));
        byId = ids;
        loaded.forEach(this::put);
        byName.values().removeIf(topic -> !topic.equals(topicOrNull(topic.topicId())));
        parts.load(store);
        publishedQueueCount = totalQueueCount;
        version = appliedVersion;
    }

    // The following methods may be called on any thread.

    @Override
    public Optional<TopicView> topic(String name) {
        return Optional.ofNullable(byName.get(name));
    }

    @Override
    public Optional<TopicView> topic(int topicId) {
        TopicView topic = topicOrNull(topicId);
        return topic == null || topic.isDeleted() ? Optional.empty() : Optional.of(topic);
    }

    /** Omits an importing topic, in which a send that was accepted just before the import would take the offset of a copy. */
    public Optional<TopicView> topicForSends(int topicId) {
        return topic(topicId).filter(topic -> !topic.isImporting());
    }

    @Override
    public Optional<TopicView> topicIncludingDeleted(int topicId) {
        return Optional.ofNullable(topicOrNull(topicId));
    }

    /** Returns all topics by ID. Unlike two separate lists, it cannot miss one that is being deleted or restored. */
    public List<TopicView> allIncludingDeleted() {
        return byId.values();
    }

    /** Returns the soft-deleted topics, earliest restore deadline first. */
    public Stream<TopicView> softDeletedTopics() {
        return softDeletedTopics.stream();
    }

    Optional<TopicView> softDeletedTopic(String name, long restorableUntilMillis) {
        return softDeletedTopics()
                .takeWhile(topic -> topic.restorableUntilMillis() <= restorableUntilMillis)
                .filter(topic -> topic.restorableUntilMillis() == restorableUntilMillis
                        && topic.name().equals(name))
                .findFirst();
    }

    private @Nullable TopicView topicOrNull(int topicId) {
        return byId.get(topicId);
    }

    /** Returns the ID that the next new topic gets. IDs only increase. */
    public int nextTopicId() {
        return nextId;
    }

    /** Returns whether the topic was created since this table was loaded, so the store has no older data of it. */
    public boolean wasCreatedSinceLoad(TopicView topic) {
        return topic.topicId() >= nextTopicIdAtLoad;
    }

    /** Returns the range of the retention periods at the given time, including those of soft-deleted topics. */
    public Optional<RetentionRange> retentionRangeAt(long millis) {
        Duration minRetention = null;
        Duration maxRetention = null;
        for (TopicView topic : byId.values()) {
            Duration retention = topic.retentionAt(millis);
            minRetention = minRetention == null || retention.compareTo(minRetention) < 0 ? retention : minRetention;
            maxRetention = maxRetention == null || retention.compareTo(maxRetention) > 0 ? retention : maxRetention;
        }
        return minRetention == null || maxRetention == null
                ? Optional.empty()
                : Optional.of(new RetentionRange(minRetention, maxRetention));
    }

    /** The shortest and the longest retention among the topics. */
    public record RetentionRange(Duration minRetention, Duration maxRetention) {}

    /** Returns the topics that have a reserve, in no particular order. Scans all topics. */
    public List<TopicView> topicsWithReserve() {
        return topicsMatching(topic -> topic.reserveBytes() > 0);
    }

    /** Returns the topics that pass the test, in no particular order. Scans all topics. */
    public List<TopicView> topicsMatching(Predicate<TopicView> test) {
        return byName.values().stream().filter(test).toList();
    }

    /**
     * Returns why a topic cannot have the reserve, or empty if it can. A reserve that is not raised always fits, so that
     * an operator can lower reserves one by one after a limit has shrunk. Scans all topics.
     *
     * @param name the name of an existing or new topic
     */
    public Optional<TopicCommandOutcome.ReserveTooLarge> validateReserveBytes(String name, TopicReserve wanted) {
        return validateReserveBytes(
                name,
                topic(name).map(TopicView::reserveBytes).orElse(0L),
                wanted,
                this::reservedBytesByNamespacePrefix);
    }

    /** Returns the sum of the topics' reserves for each {@link Namespaces#prefixOf prefix}. Scans all topics. */
    public Map<String, Long> reservedBytesByNamespacePrefix() {
        return topicsWithReserve().stream()
                .collect(Collectors.toMap(
                        topic -> Namespaces.prefixOf(topic.name()), TopicView::reserveBytes, Long::sum));
    }

    /**
     * Applies the rule of {@link #validateReserveBytes(String, TopicReserve)} to any state.
     *
     * @param reservedByPrefix returns the sums of the reserves, which include the topic's {@code currentBytes}
     */
    public static Optional<TopicCommandOutcome.ReserveTooLarge> validateReserveBytes(
            String name, long currentBytes, TopicReserve wanted, Supplier<Map<String, Long>> reservedByPrefix) {
        if (wanted.bytes() <= currentBytes) {
            return Optional.empty();
        }
        Map<String, Long> reserved = reservedByPrefix.get();
        String namespace = Namespaces.prefixOf(name);
        long inPool = reserved.values().stream().mapToLong(Long::longValue).sum() - currentBytes;
        long inNamespace = reserved.getOrDefault(namespace, 0L) - currentBytes;
        // Report the limit that leaves less room.
        var tightest = wanted.namespaceLimitBytes() - inNamespace < wanted.poolLimitBytes() - inPool
                ? new TopicCommandOutcome.ReserveTooLarge(
                        wanted.bytes(), namespace, wanted.namespaceLimitBytes(), inNamespace)
                : new TopicCommandOutcome.ReserveTooLarge(wanted.bytes(), "", wanted.poolLimitBytes(), inPool);
        return wanted.bytes() > tightest.limitBytes() - tightest.bytesReservedByOtherTopics()
                ? Optional.of(tightest)
                : Optional.empty();
    }

    @Override
    public List<TopicView> all() {
        return byName.values().stream()
                .sorted(Comparator.comparing(TopicView::name))
                .toList();
    }

    /** Returns whether more queues fit into the broker group, if necessary after the soft-deleted topics are purged. */
    public boolean hasRoomForQueues(int more) {
        return publishedQueueCount + more <= BROKER_GROUP_QUEUES_MAX
                || byName.values().stream().mapToLong(TopicView::queueCount).sum() + more <= BROKER_GROUP_QUEUES_MAX;
    }

    public boolean isEmpty() {
        return byName.isEmpty();
    }

    /** Returns the topics whose settings are shared with other broker groups, sorted by name. Scans all topics. */
    public List<TopicView> topicsToSync() {
        return byName.values().stream()
                .filter(topic -> topic.lastChangeMillis() != 0)
                .sorted(Comparator.comparing(TopicView::name))
                .toList();
    }

    /**
     * Returns a counter that increases whenever a topic's settings change, or a topic is created or deleted with settings that
     * other broker groups must copy. The counter is reset when the process restarts.
     */
    public long settingsChangeCount() {
        return settingsChangeCount.get();
    }

    @Override
    public long version() {
        return version;
    }

    @Override
    public BrokerGroupStage brokerGroupStage() {
        return lifecycle.current();
    }

    @Override
    public int highestBrokerNameCount() {
        return highestBrokerNameCount.get();
    }

    /** Returns the queue list of a new topic. It has no broker names until the first {@link SetBrokerNameCount}. */
    public StoredQueueList newQueueList() {
        int count = brokerNameCount;
        return new StoredQueueList(count, count > 0, ByteString.EMPTY);
    }

    public PartTable parts() {
        return parts;
    }

    public BrokerGroupLifecycle lifecycle() {
        return lifecycle;
    }

    @Override
    public void onChange(Consumer<Change> listener) {
        listeners.add(listener);
    }

    /** Registers a listener that gets the ID of a topic while its permanent deletion is applied in memory. */
    public void onDelete(IntConsumer listener) {
        deleteListeners.add(listener);
    }

    /** Registers a listener that gets the updated topic before readers can see its new queues. */
    public void onQueuesAdded(Consumer<TopicView> listener) {
        queuesAddedListeners.add(listener);
    }

    /** Registers a listener that gets a topic on the applier thread, just before its retention or cleanup policy is set. */
    public void beforeRetentionChange(Consumer<TopicView> listener) {
        retentionListeners.add(listener);
    }

    /** A listener that is notified when a topic that other broker groups already host is added to this broker group. */
    @FunctionalInterface
    public interface ExtendListener {
        void onExtended(
                int topicId, int queueCount, List<ExtendTopicToBrokerGroup.Subscriber> readers, long entryTimeMillis);
    }

    /** Registers a listener that runs while a topic's extension to this broker group is applied in memory. */
    public void onTopicExtended(ExtendListener listener) {
        extendListeners.add(listener);
    }

    /** A listener for a soft-deleted topic that is restored. */
    @FunctionalInterface
    public interface RestoreListener {
        void onRestored(int topicId, boolean renamed, long entryTimeMillis);
    }

    /** Registers a listener that runs before readers can see the restored topic. */
    public void onRestore(RestoreListener listener) {
        restoreListeners.add(listener);
    }

    // The following methods are called only on the applier thread.

    /**
     * Reloads the topics after the store was restored from a snapshot. Listeners are notified of each topic that was
     * added, changed or removed. All these notifications carry the newest table version, and some may be redundant.
     */
    @Override
    public void reload(StateStore store) {
        List<TopicView> before = all();
        nextId = 1;
        totalQueueCount = 0;
        deletedCount = 0;
        appliedVersion = 0;
        pendingChanges.clear();
        dirtyIds.clear();
        softDeletedTopics.clear();
        load(store);
        settingsChangeCount.incrementAndGet();
        for (TopicView topic : before) {
            if (!byName.containsKey(topic.name())) {
                listeners.forEach(listener -> listener.accept(new Change.Deleted(topic.name(), version)));
            }
        }
        for (TopicView topic : all()) {
            if (!before.contains(topic)) {
                listeners.forEach(listener -> listener.accept(new Change.Created(topic, version)));
            }
        }
        lifecycle.publishChanges();
    }

    @Override
    public Set<Kind> kinds() {
        return Set.of(Kind.CREATE_TOPIC, Kind.DELETE_TOPIC, Kind.DELETED_TOPIC, Kind.CONFIGURE);
    }

    @Override
    public Object applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        Kind kind = Command.kindOf(payload);
        if (kind == Kind.DELETED_TOPIC) {
            return restoreOrPurge(RestoreOrPurgeDeleted.decode(payload), entryTimeMillis);
        }
        if (kind == Kind.CREATE_TOPIC && ExtendTopicToBrokerGroup.isEncodedIn(payload)) {
            var extension = ExtendTopicToBrokerGroup.decode(payload);
            return extendTopicToBrokerGroup(
                    extension, extension.settings().queueCount().orElseThrow(), entryTimeMillis);
        }
        if (kind == Kind.CREATE_TOPIC) {
            CreateTopic creation = CreateTopic.decode(payload);
            return create(newTopic(creation.name(), creation.queueCount(), creation.settings()), creation.reserve());
        }
        if (kind == Kind.CONFIGURE && ChangePart.isEncodedIn(payload)) {
            return parts.apply(ChangePart.decode(payload), entryTimeMillis);
        }
        if (kind == Kind.CONFIGURE && SetBrokerGroupStage.isEncodedIn(payload)) {
            return changeBrokerGroupStage(SetBrokerGroupStage.decode(payload), entry.index());
        }
        if (kind == Kind.CONFIGURE && SetBrokerNameCount.isEncodedIn(payload)) {
            setBrokerNameCount(SetBrokerNameCount.decode(payload).count());
            return NO_RESULT;
        }
        if (kind == Kind.CONFIGURE) {
            ConfigureTopic change = ConfigureTopic.decode(payload);
            return alter(change, change.settings().queueCount().orElse(0), entryTimeMillis);
        }
        DeleteTopic deletion = DeleteTopic.decode(payload);
        Optional<TopicView> part = topic(deletion.name()).filter(TopicView::changesAsWhole);
        return part.isPresent() ? new TopicCommandOutcome.Conflict(PartTable.ownerText(part.get())) : delete(deletion);
    }

    private void setBrokerNameCount(int count) {
        brokerNameCount = count;
        for (TopicView before : allIncludingDeleted()) {
            if (before.queueList().brokerNames() == 0) {
                TopicView after = before.withQueueList(
                        new StoredQueueList(count, false, before.queueList().otherHosts()));
                replace(before, after);
            }
        }
    }

    /** A copy of a cluster must not route its clients to the original. Call it on the applier thread. */
    public void forgetOtherHosts() {
        for (TopicView topic : allIncludingDeleted()) {
            if (!topic.queueList().otherHosts().isEmpty()) {
                replace(topic, topic.withQueueList(topic.queueList().withOtherHosts(ByteString.EMPTY)));
            }
        }
    }

    /** Sets {@link TopicView#importEndIndex}. Call it on the applier thread. */
    public void setImportEndIndex(TopicView topic, long index) {
        replace(topic, topic.withImportEndIndex(index));
    }

    TopicCommandOutcome replace(TopicView before, TopicView after) {
        removeFromDeleted(before);
        put(after);
        dirtyIds.add(after.topicId());
        if (!after.isDeleted()) {
            pendingChanges.add(new Change.Altered(after, ++appliedVersion));
        }
        return new TopicCommandOutcome.Altered(after);
    }

    /** Removal of the broker group purges all topics, so that no later message is stored and acknowledged. */
    private BrokerGroupStage changeBrokerGroupStage(SetBrokerGroupStage command, long logIndex) {
        if (lifecycle.changeStage(command, logIndex)) {
            if (lifecycle.current() == BrokerGroupStage.GONE) {
                all().forEach(topic -> delete(new DeleteTopic(command.timestampMillis(), topic.name())));
                List.copyOf(softDeletedTopics).forEach(this::purge);
            }
            appliedVersion++;
        }
        return lifecycle.current();
    }

    private TopicView newTopic(String name, int queueCount, TopicSettings settings) {
        CompactionPolicy given = settings.compaction();
        CompactionPolicy compaction = parts.isEnabled(Feature.SPREAD_CLEANUP_GRACE)
                ? given.withoutDefaults().startingAt(given.compactsFromMillis(), given.deletesFromMillis())
                : given.withoutDefaults();
        return new TopicView(
                name,
                nextId,
                queueCount,
                settings.retention().orElseThrow(),
                settings.whenFull().orElseThrow(),
                settings.type().orElse(TopicType.NORMAL),
                settings.permission().orElseThrow(),
                0,
                settings.changedMillis(),
                RetentionGracePeriod.NONE,
                0,
                settings.reserveBytesOr(0),
                settings.publishSettings().withoutDefaults(),
                /* pinned= */ settings.partitionMap().isPresent(),
                settings.sizeLimit().orElse(RetentionSizeLimit.NONE),
                compaction,
                newQueueList(),
                settings.partitionMap(),
                /* importEndIndex= */ 0,
                settings.partialChanges());
    }

    TopicCommandOutcome extendTopicToBrokerGroup(
            ExtendTopicToBrokerGroup command, int queueCount, long entryTimeMillis) {
        TopicView topic = newTopic(command.name(), queueCount, command.settings());
        TopicCommandOutcome outcome = create(topic, command.settings().reserve());
        if (outcome instanceof TopicCommandOutcome.Created) {
            extendListeners.forEach(listener ->
                    listener.onExtended(topic.topicId(), topic.queueCount(), command.subscribers(), entryTimeMillis));
        }
        return outcome;
    }

    private TopicCommandOutcome create(TopicView topic, Optional<TopicReserve> reserve) {
        TopicView existing = byName.get(topic.name());
        if (existing != null) {
            return new TopicCommandOutcome.Exists(existing);
        }
        Optional<TopicCommandOutcome> rejection = rejectionOf(topic, reserve);
        if (rejection.isPresent()) {
            return rejection.get();
        }
        if (lifecycle.current() == BrokerGroupStage.GONE || !tryFreeQueueCapacity(topic.queueCount())) {
            return new TopicCommandOutcome.TooManyQueues();
        }
        nextId = Math.incrementExact(nextId);
        totalQueueCount += topic.queueCount();
        addCreatedTopic(topic);
        if (topic.lastChangeMillis() != 0) {
            settingsChangeCount.incrementAndGet();
        }
        return new TopicCommandOutcome.Created(topic);
    }

    private Optional<TopicCommandOutcome> rejectionOf(TopicView topic, Optional<TopicReserve> reserve) {
        return topic.settingsConflict()
                .<TopicCommandOutcome>map(TopicCommandOutcome.Conflict::new)
                .or(() -> reserve.flatMap(wanted -> validateReserveBytes(topic.name(), wanted)));
    }

    private void addCreatedTopic(TopicView topic) {
        put(topic);
        dirtyIds.add(topic.topicId());
        pendingChanges.add(new Change.Created(topic, ++appliedVersion));
    }

    /** Purges the oldest soft-deleted topics. Returns false and purges nothing if that cannot free enough. */
    private boolean tryFreeQueueCapacity(int more) {
        long excess = totalQueueCount + more - BROKER_GROUP_QUEUES_MAX;
        if (excess > 0
                && excess
                        > softDeletedTopics.stream()
                                .mapToLong(TopicView::queueCount)
                                .sum()) {
            return false;
        }
        while (totalQueueCount + more > BROKER_GROUP_QUEUES_MAX) {
            purge(softDeletedTopics.first());
        }
        return true;
    }

    TopicCommandOutcome alter(ConfigureTopic command, int queueCount, long entryTimeMillis) {
        TopicView before = byName.get(command.name());
        if (before == null) {
            return new TopicCommandOutcome.Missing(command.name());
        }
        TopicSettings settings = command.settings();
        if (command.copiedFromOtherBrokerGroup() && !TopicSettingsMerge.isNewer(settings, before)) {
            return new TopicCommandOutcome.Altered(before);
        }
        TopicView after = TopicSettingsMerge.apply(command, before, queueCount, entryTimeMillis);
        Optional<TopicCommandOutcome> rejection = rejectionOf(after, settings.reserve())
                .or(() -> PartTable.conflictOf(before, settings).map(TopicCommandOutcome.Conflict::new));
        if (rejection.isPresent()) {
            return rejection.get();
        }
        int more = Math.max(0, queueCount - before.queueCount());
        if (!tryFreeQueueCapacity(more)) {
            return new TopicCommandOutcome.TooManyQueues();
        }
        if (more > 0) {
            totalQueueCount += more;
            // Let components such as the queue index prepare for the new queues before readers see them.
            queuesAddedListeners.forEach(listener -> listener.accept(after));
        }
        if (settings.retention().isPresent()
                || settings.compaction().givenCleanup().isPresent()) {
            retentionListeners.forEach(listener -> listener.accept(before));
        }
        put(after);
        settingsChangeCount.incrementAndGet();
        dirtyIds.add(after.topicId());
        if (changesRoute(before, after)) {
            pendingChanges.add(new Change.Altered(after, ++appliedVersion));
        }
        return new TopicCommandOutcome.Altered(after);
    }

    private static boolean changesRoute(TopicView before, TopicView after) {
        return before.queueCount() != after.queueCount()
                || before.type() != after.type()
                || before.pinned() != after.pinned()
                || !before.partitionMap().equals(after.partitionMap())
                || before.isOrdered() != after.isOrdered()
                || !before.queueList().equals(after.queueList())
                || before.isCompacted() != after.isCompacted()
                || before.permission() != after.permission();
    }

    TopicCommandOutcome delete(DeleteTopic command) {
        TopicView topic = byName.remove(command.name());
        if (topic == null) {
            return new TopicCommandOutcome.Missing(command.name());
        }
        pendingChanges.add(new Change.Deleted(topic.name(), ++appliedVersion));
        if (topic.lastChangeMillis() != 0) {
            settingsChangeCount.incrementAndGet();
        }
        if (command.restorableUntilMillis() == 0) {
            purge(topic);
        } else {
            put(topic.asSoftDeletedUntil(command.restorableUntilMillis()));
            dirtyIds.add(topic.topicId());
            if (deletedCount > UndoWindow.SOFT_DELETED_MAX) {
                purge(softDeletedTopics.first());
            }
        }
        return new TopicCommandOutcome.Deleted(topic);
    }

    void purge(TopicView topic) {
        removeFromDeleted(topic);
        byId.remove(topic.topicId());
        parts.onReplaced(topic, null);
        totalQueueCount -= topic.queueCount();
        dirtyIds.add(topic.topicId());
        deleteListeners.forEach(listener -> listener.accept(topic.topicId()));
    }

    private void removeFromDeleted(TopicView topic) {
        if (softDeletedTopics.remove(topic)) {
            deletedCount--;
        }
    }

    private Result restoreOrPurge(RestoreOrPurgeDeleted command, long entryTimeMillis) {
        TopicView topic = topicOrNull(command.id());
        if (topic == null || !topic.isDeleted()) {
            return topic != null && topic.name().equals(command.name()) ? Result.DONE : Result.MISSING;
        }
        if (command.action() != UndoWindow.Action.GONE) {
            return restore(topic, command, entryTimeMillis);
        }
        if (topic.restorableUntilMillis() != command.restorableUntilMillis()) {
            return Result.MISSING;
        }
        purge(topic);
        return Result.DONE;
    }

    private Result restore(TopicView topic, RestoreOrPurgeDeleted command, long entryTimeMillis) {
        TopicView other = byName.get(command.name());
        if (other != null && (command.action() == UndoWindow.Action.BACK || other.changesAsWhole())) {
            return Result.NAME_TAKEN;
        }
        removeFromDeleted(topic);
        long changedMillis = topic.changedMillis();
        if (command.action() == UndoWindow.Action.REPLACE) {
            changedMillis = SettingsTimestamp.changeMillisOfReplacement(
                    topic.lastChangeMillis(),
                    other == null ? 0 : other.lastChangeMillis(),
                    command.settingsMillisOrNonce());
            delete(new DeleteTopic(command.timestampMillis(), command.name(), command.restorableUntilMillis()));
        }
        restoreAs(topic, command.name(), changedMillis, entryTimeMillis);
        return Result.DONE;
    }

    /** A part is not deleted if its broker group was restored to a time before the topic got the new name. */
    void restoreAs(TopicView topic, String name, long changedMillis, long entryTimeMillis) {
        removeFromDeleted(topic);
        if (!topic.isDeleted()) {
            byName.remove(topic.name());
            pendingChanges.add(new Change.Deleted(topic.name(), ++appliedVersion));
        }
        boolean renamed = !topic.name().equals(name);
        restoreListeners.forEach(listener -> listener.onRestored(topic.topicId(), renamed, entryTimeMillis));
        boolean keepsHosts = !renamed && topic.hasListedHosts() && parts.isEnabled(Feature.ORDERED_HOST_UUIDS);
        ByteString hosts =
                keepsHosts ? OrderedTopics.awaitingAllHosts(topic.queueList().otherHosts()) : ByteString.EMPTY;
        addCreatedTopic(topic.restoredAs(name, changedMillis, hosts));
        settingsChangeCount.incrementAndGet();
    }

    @Override
    public void writeChanges(StateStore.Batch batch) {
        writeCounters(batch);
        lifecycle.writeChanges(batch);
        parts.writeChanges(batch);
        if (storedBrokerNameCount != brokerNameCount) {
            storedBrokerNameCount = brokerNameCount;
            batch.put(
                    KeyRange.BROKER_NAME_COUNT,
                    ByteBuffer.allocate(4).putInt(storedBrokerNameCount).array());
        }
        for (int topicId : dirtyIds) {
            TopicView topic = topicOrNull(topicId);
            if (topic == null) {
                batch.delete(Family.TOPICS, key(topicId));
            } else {
                batch.put(Family.TOPICS, key(topicId), encode(topic));
            }
        }
        dirtyIds.clear();
    }

    private void writeCounters(StateStore.Batch batch) {
        if (version == appliedVersion && dirtyIds.isEmpty()) {
            return;
        }
        byte[] counterBytes = ByteBuffer.allocate(20)
                .putInt(nextId)
                .putLong(appliedVersion)
                .putLong(totalQueueCount)
                .array();
        batch.put(KeyRange.TOPIC_COUNTERS, counterBytes);
    }

    @Override
    public void publishChanges() {
        if (version == appliedVersion) {
            return;
        }
        publishedQueueCount = totalQueueCount;
        version = appliedVersion;
        for (Change change : pendingChanges) {
            listeners.forEach(listener -> listener.accept(change));
        }
        pendingChanges.clear();
        lifecycle.publishChanges();
    }

    private void put(TopicView topic) {
        highestBrokerNameCount.accumulateAndGet(topic.queueList().brokerNames(), Math::max);
        parts.onReplaced(byId.get(topic.topicId()), topic);
        byId.put(topic.topicId(), topic);
        if (topic.isDeleted()) {
            softDeletedTopics.add(topic);
            deletedCount++;
        } else {
            byName.put(topic.name(), topic);
        }
    }

    private static byte[] key(int topicId) {
        return KeyRange.TOPICS.newKey(4).putInt(topicId).array();
    }

    private static byte[] encode(TopicView topic) {
        byte[] name = topic.name().getBytes(StandardCharsets.UTF_8);
        TopicSettings stored = topic.storedSettings();
        boolean plain = stored.whenFull().isEmpty() && stored.hasOnlyFeatureLevel2Attributes();
        byte[] settings = plain ? new byte[0] : stored.encode();
        return ByteBuffer.allocate(13 + settings.length + name.length)
                .put(plain ? LAYOUT_VERSION : LAYOUT_VERSION_WITH_SETTINGS)
                .putInt(topic.queueCount())
                .putLong(topic.retention().toMillis())
                .put(settings)
                .put(name)
                .array();
    }

    private static TopicView decode(int topicId, byte[] value) {
        if (value.length < 13 || (value[0] != LAYOUT_VERSION && value[0] != LAYOUT_VERSION_WITH_SETTINGS)) {
            throw new IllegalStateException("topic " + topicId + " is stored in an unknown layout");
        }
        ByteBuffer source = ByteBuffer.wrap(value, 1, value.length - 1);
        int queueCount = source.getInt();
        Duration retention = Duration.ofMillis(source.getLong());
        TopicSettings stored =
                value[0] == LAYOUT_VERSION_WITH_SETTINGS ? TopicSettings.decode(source) : TopicSettings.NONE;
        String name = StandardCharsets.UTF_8.decode(source).toString();
        return TopicView.of(name, topicId, stored.withQueueCount(queueCount).withRetention(retention));
    }
}
